//! Writes the topics, services and groups of a plan for Kafka.

use crate::keys::Writer;
use crate::tables::cluster;
use crate::tables::consumer::{self, kafka_source, processor};
use crate::tables::failures::Source;
use crate::tables::kafka::{client, groups, topic};
use crate::tables::producer::{self, kafka_destination, workload};
use crate::values::toml::text;
use crate::write::{program, service};
use crate::{Cluster, Consumer, Output, Plan, Producer, Topic};

pub(super) fn cluster_keys(out: &mut Writer, plan: &Plan) {
    let cluster = &plan.cluster;
    if cluster.combined {
        out.literal(cluster::kafka::CONTROLLERS, text(Cluster::COMBINED));
    } else if cluster.controllers > 0 {
        out.key(cluster::kafka::CONTROLLERS, &cluster.controllers);
    } else {
        out.key(cluster::kafka::ZOOKEEPERS, &cluster.zookeepers);
    }
}

pub(super) fn deployment(out: &mut Writer, plan: &Plan) {
    for topic in &plan.topics {
        write_topic(out, topic);
    }
    for producer in &plan.producers {
        write_producer(out, plan, producer);
    }
    for consumer in plan.consumers.iter().filter(|consumer| consumer.output.is_none()) {
        write_consumer(out, plan, consumer);
    }
    for consumer in &plan.consumers {
        if let Some(output) = &consumer.output {
            write_processor(out, plan, consumer, output);
        }
    }
    for group in &plan.groups {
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

fn write_producer(out: &mut Writer, plan: &Plan, producer: &Producer) {
    let name = &producer.name;
    service::begin(out, "producer", name, producer.count);
    if let Some(called) = &producer.direct {
        out.key(kafka_destination::DIRECT, called);
    } else if !producer.topic.is_empty() {
        out.key(kafka_destination::TOPIC, &producer.topic);
    }
    if let Some(program) = plan.program(name) {
        return program::write(out, program);
    }
    service::write_workload(out, plan, producer);
    service::write_bursts(out, workload::BURSTS, plan.bursts_of(name));
    out.optional(producer::kafka::TIMESTAMP_AGE, plan.timestamp_ages.get(name));
    out.optional(producer::kafka::DELAY, plan.producer_delays.get(name));
    out.optional(producer::kafka::TOMBSTONES, plan.tombstones.get(name));
    if let Some(transactions) = &producer.transactions {
        out.key(producer::kafka::TRANSACTION, &transactions.records);
        out.key(producer::kafka::ABORTS, &transactions.aborted);
    }
    out.key(producer::kafka::RESENDS, &producer.resends);
    out.key(client::keys::CLIENT, &producer.config.library());
    out.config(producer::kafka::CONFIG, &producer.config);
}

fn write_consumer(out: &mut Writer, plan: &Plan, consumer: &Consumer) {
    let options = plan.options_of(&consumer.name);
    service::begin(out, "consumer", &consumer.name, consumer.count);
    let group_key = if options.is_share { kafka_source::SHARE_GROUP } else { kafka_source::GROUP };
    out.optional(group_key, consumer.group.as_ref());
    out.optional(kafka_source::REGEX, options.regex.as_ref());
    out.optional(kafka_source::PATTERN, consumer.pattern.as_ref());
    if consumer.pattern.is_none() && options.regex.is_none() {
        out.key(kafka_source::TOPICS, &consumer.topics);
    }
    if let Some(program) = plan.program(&consumer.name) {
        return program::write(out, program);
    }
    out.fields(consumer);
    out.key(consumer::kafka::COMMIT, &consumer.commit);
    out.key(consumer::kafka::COMMIT_OFFSET, &options.commit_offset);
    out.optional(consumer::kafka::RENEW_EVERY, options.renew_every.as_ref());
    if let Some(policy) = plan.failure_policies.get(&consumer.name) {
        service::write_failure_policy(out, policy, Source::Topics);
    }
    out.optional(consumer::kafka::RESTART, consumer.restart.as_ref());
    out.key(client::keys::CLIENT, &consumer.config.library());
    out.config(consumer::kafka::CONFIG, &consumer.config);
}

fn write_processor(out: &mut Writer, plan: &Plan, consumer: &Consumer, output: &Output) {
    service::begin(out, "processor", &consumer.name, consumer.count);
    out.optional(processor::GROUP, consumer.group.as_ref());
    out.key(processor::FROM, &consumer.topics);
    out.key(processor::TO, &output.to);
    if let Some(program) = plan.program(&consumer.name) {
        return program::write(out, program);
    }
    out.fields(output);
    out.fields(consumer);
    if let Some(policy) = plan.failure_policies.get(&consumer.name) {
        service::write_failure_policy(out, policy, Source::Topics);
    }
    out.key(processor::RESTART, &consumer.restart.unwrap_or(Consumer::RESTART));
    out.key(client::keys::CLIENT, &consumer.config.library());
    out.config(processor::CONSUMER, &consumer.config);
    out.config(processor::PRODUCER, &output.config);
}
