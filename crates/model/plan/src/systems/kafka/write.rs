//! Writes the topics, services and groups of a plan for Kafka.

use crate::keys::{AnyKey, Writer};
use crate::tables::consumer::{self, kafka_source, processor};
use crate::tables::failures::Source;
use crate::tables::kafka::{client, quorum};
use crate::tables::producer::{self, kafka_destination, workload};
use crate::values::toml::text;
use crate::write::{program, service};
use crate::{Consumer, Output, Plan, Producer, Quorum};

pub(super) fn cluster_keys(out: &mut Writer, plan: &Plan) {
    let quorum = plan.quorum();
    if quorum.combined {
        out.literal(quorum::keys::CONTROLLERS, text(Quorum::COMBINED));
    }
    out.omit(if quorum.controllers > 0 { quorum::keys::ZOOKEEPERS } else { quorum::keys::CONTROLLERS });
    out.fields(&quorum);
}

pub(super) fn deployment(out: &mut Writer, plan: &Plan) {
    out.tables("topic", plan.topics());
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
    out.tables("group", plan.groups());
}

fn write_producer(out: &mut Writer, producer: &Producer) {
    service::begin(out, "producer", &producer.name, producer.count);
    if producer.direct.is_some() {
        out.omit(kafka_destination::TOPIC);
        out.keys(producer, &[kafka_destination::DIRECT]);
    } else {
        out.keys(producer, &[kafka_destination::TOPIC]);
    }
    if let Some(program) = &producer.program {
        return program::write(out, program);
    }
    service::write_workload(out, producer);
    out.keys(producer, &[workload::BURSTS, producer::kafka::TIMESTAMP_AGE]);
    out.fields_except(producer, &[producer::kafka::RESENDS, producer::kafka::CONFIG]);
    if let Some(transactions) = &producer.transactions {
        out.fields(transactions);
    }
    out.keys(producer, &[producer::kafka::RESENDS]);
    out.key(client::keys::CLIENT, &producer.config.library());
    out.fields(producer);
}

fn write_consumer(out: &mut Writer, consumer: &Consumer) {
    service::begin(out, "consumer", &consumer.name, consumer.count);
    let group_key = if consumer.is_share { kafka_source::SHARE_GROUP } else { kafka_source::GROUP };
    out.optional(group_key, consumer.group.as_ref());
    out.keys(consumer, &[kafka_source::REGEX, kafka_source::PATTERN]);
    if consumer.pattern.is_none() && consumer.regex.is_none() {
        out.keys(consumer, &[kafka_source::TOPICS]);
    } else {
        out.omit(kafka_source::TOPICS);
    }
    if let Some(program) = &consumer.program {
        return program::write(out, program);
    }
    write_processing(out, consumer, consumer::kafka::RESTART, consumer::kafka::CONFIG);
}

fn write_processor(out: &mut Writer, consumer: &Consumer, output: &Output) {
    service::begin(out, "processor", &consumer.name, consumer.count);
    out.keys(consumer, &[processor::GROUP, processor::FROM]);
    out.keys(output, &[processor::TO]);
    if let Some(program) = &consumer.program {
        return program::write(out, program);
    }
    out.fields_except(output, &[processor::PRODUCER]);
    write_processing(out, consumer, processor::RESTART, processor::CONSUMER);
    out.fields(output);
}

/// Writes the keys of a built-in consumer or processor, which each have their own `restart` and key of settings.
fn write_processing(out: &mut Writer, consumer: &Consumer, restart: &dyn AnyKey, config: &dyn AnyKey) {
    out.fields_except(consumer, &[restart, config]);
    if consumer.failures.can_fail() {
        service::write_failure_policy(out, &consumer.failures, Source::Topics);
    }
    out.keys(consumer, &[restart]);
    out.key(client::keys::CLIENT, &consumer.config.library());
    out.keys(consumer, &[config]);
}
