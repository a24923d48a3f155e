//! Writes the topics, services and groups of a plan for Kafka.

use crate::keys::Writer;
use crate::tables::cluster;
use crate::tables::consumer::{self, kafka_source, processor};
use crate::tables::failures::Source;
use crate::tables::kafka::{client, groups, topic};
use crate::tables::producer::{self, kafka_destination, workload};
use crate::values::toml::text;
use crate::write::{program, service};
use crate::{Consumer, Machines, Output, Plan, Producer, Topic};

pub(super) fn cluster_keys(out: &mut Writer, plan: &Plan) {
    let cluster = plan.machines();
    if cluster.combined {
        out.literal(cluster::kafka::CONTROLLERS, text(Machines::COMBINED));
    } else if cluster.controllers > 0 {
        out.key(cluster::kafka::CONTROLLERS, &cluster.controllers);
    } else {
        out.key(cluster::kafka::ZOOKEEPERS, &cluster.zookeepers);
    }
}

pub(super) fn deployment(out: &mut Writer, plan: &Plan) {
    for topic in plan.topics() {
        write_topic(out, topic);
    }
    for producer in &plan.producers {
        write_producer(out, producer);
    }
    for consumer in plan.consumers.iter().filter(|consumer| consumer.output.is_none()) {
        write_consumer(out, consumer);
    }
    for consumer in &plan.consumers {
        if let Some(output) = &consumer.output {
            write_processor(out, consumer, output);
        }
    }
    for group in plan.groups() {
        out.header("group");
        out.key(groups::keys::NAME, &group.name);
        out.config(groups::keys::CONFIG, &group.config);
        out.fields(group);
    }
}

fn write_topic(out: &mut Writer, topic: &Topic) {
    out.header("topic");
    out.key(topic::keys::NAME, &topic.name);
    out.key(topic::keys::PARTITIONS, &topic.partitions);
    out.key(topic::keys::REPLICATION, &topic.replication);
    out.optional(topic::keys::ASSIGNMENT, topic.assignment.as_ref());
    out.config(topic::keys::CONFIG, &topic.config);
    out.fields(topic);
}

fn write_producer(out: &mut Writer, producer: &Producer) {
    service::begin(out, "producer", &producer.name, producer.count);
    if let Some(called) = &producer.direct {
        out.key(kafka_destination::DIRECT, called);
    } else if !producer.topic.is_empty() {
        out.key(kafka_destination::TOPIC, &producer.topic);
    }
    if let Some(program) = &producer.program {
        return program::write(out, program);
    }
    service::write_workload(out, producer);
    service::write_bursts(out, workload::BURSTS, &producer.bursts);
    out.key(producer::kafka::TIMESTAMP_AGE, &producer.timestamp_age);
    out.fields(producer);
    if let Some(transactions) = &producer.transactions {
        out.key(producer::kafka::TRANSACTION, &transactions.records);
        out.key(producer::kafka::ABORTS, &transactions.aborted);
    }
    out.key(producer::kafka::RESENDS, &producer.resends);
    out.key(client::keys::CLIENT, &producer.config.library());
    out.config(producer::kafka::CONFIG, &producer.config);
}

fn write_consumer(out: &mut Writer, consumer: &Consumer) {
    service::begin(out, "consumer", &consumer.name, consumer.count);
    let group_key = if consumer.is_share { kafka_source::SHARE_GROUP } else { kafka_source::GROUP };
    out.optional(group_key, consumer.group.as_ref());
    out.optional(kafka_source::REGEX, consumer.regex.as_ref());
    out.optional(kafka_source::PATTERN, consumer.pattern.as_ref());
    if consumer.pattern.is_none() && consumer.regex.is_none() {
        out.key(kafka_source::TOPICS, &consumer.topics);
    }
    if let Some(program) = &consumer.program {
        return program::write(out, program);
    }
    out.key(consumer::keys::PROCESS, &consumer.process);
    out.key(consumer::kafka::COMMIT, &consumer.commit);
    out.fields(consumer);
    if consumer.failures.can_fail() {
        service::write_failure_policy(out, &consumer.failures, Source::Topics);
    }
    out.optional(consumer::kafka::RESTART, consumer.restart.as_ref());
    out.key(client::keys::CLIENT, &consumer.config.library());
    out.config(consumer::kafka::CONFIG, &consumer.config);
}

fn write_processor(out: &mut Writer, consumer: &Consumer, output: &Output) {
    service::begin(out, "processor", &consumer.name, consumer.count);
    out.optional(processor::GROUP, consumer.group.as_ref());
    out.key(processor::FROM, &consumer.topics);
    out.key(processor::TO, &output.to);
    if let Some(program) = &consumer.program {
        return program::write(out, program);
    }
    out.fields(output);
    out.fields(consumer);
    if consumer.failures.can_fail() {
        service::write_failure_policy(out, &consumer.failures, Source::Topics);
    }
    out.key(processor::RESTART, &consumer.restart.unwrap_or(Consumer::RESTART));
    out.key(client::keys::CLIENT, &consumer.config.library());
    out.config(processor::CONSUMER, &consumer.config);
    out.config(processor::PRODUCER, &output.config);
}
