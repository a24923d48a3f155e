//! Estimates the size of a run on Kafka. Replicas share their bytes, and a share group costs as much as a consumer group.

use std::collections::{BTreeMap, BTreeSet};

use plan::{Config, FaultKind, Plan, Topic};

use super::{Estimate, Load, MIB, seconds};

/// The heartbeats and empty fetches of one broker in a second.
const IDLE_EVENTS: f64 = 70.0;
/// The events of a record at its producer, and again at each reader.
const EVENTS_PER_RECORD: f64 = 2.0;
const BATCH_EVENTS_PER_REPLICA: f64 = 10.0;
const BATCH_EVENTS_PER_READER: f64 = 16.0;
const BYTES_PER_RECORD: f64 = 300.0;
const BYTES_PER_BATCH: f64 = 1_000.0;
/// The memory for each byte of a value: the log, and the buffers that it has outgrown.
const BYTES_PER_VALUE_BYTE: f64 = 1.5;
/// The buffer of a large simulated file has this capacity at first, and then grows fourfold.
const FIRST_FILE_CAPACITY: f64 = 16.5 * MIB;
/// The size of the larger partitions relative to the average, since keys are not spread evenly.
const PARTITION_SKEW: f64 = 1.1;

pub(crate) fn estimate(plan: &Plan) -> Estimate {
    let events = IDLE_EVENTS * f64::from(plan.machines().brokers) * seconds(plan.phases.end());
    let mut estimate = Estimate { events, ..Estimate::default() };
    for (name, load) in loads(plan) {
        // The calls of a `direct` producer have no topic.
        let topic = plan.topics().iter().find(|topic| topic.name == name);
        let (readers, replicas) = (readers(plan, name), topic.map_or(1.0, |topic| f64::from(topic.replication)));
        let batches = load.batches(plan);
        estimate.events += load.records * EVENTS_PER_RECORD * (1.0 + readers)
            + batches * (replicas * BATCH_EVENTS_PER_REPLICA + readers * BATCH_EVENTS_PER_READER);
        estimate.bytes += load.records * BYTES_PER_RECORD + batches * BYTES_PER_BATCH;
        if let Some(topic) = topic.filter(|topic| keeps_all_bytes(plan, topic)) {
            let resident = load.value_bytes * BYTES_PER_VALUE_BYTE;
            estimate.bytes += resident;
            estimate.reserved_bytes += (log_capacity(plan, topic, load.value_bytes) - resident).max(0.0);
        }
    }
    estimate
}

/// The load of each topic. A processor passes on the load of producers and of the processors before it in the file.
fn loads(plan: &Plan) -> BTreeMap<&str, Load> {
    let mut loads: BTreeMap<&str, Load> = BTreeMap::new();
    for producer in &plan.producers {
        loads.entry(&producer.topic).or_default().add(Load::of(plan, producer), 1.0);
    }
    for consumer in plan.consumers.iter().filter(|it| it.program.is_none()) {
        let Some(output) = &consumer.output else { continue };
        for topic in &consumer.topics {
            let input = loads.get(topic.as_str()).copied().unwrap_or_default();
            loads.entry(&output.to).or_default().add(input, 1.0);
        }
    }
    loads
}

/// The number of times that each record is read: once by each group, and by each node without one.
fn readers(plan: &Plan, topic: &str) -> f64 {
    let consumers = plan.consumers.iter().filter(|it| it.topics.iter().any(|read| read == topic));
    let groups: BTreeSet<&String> = consumers.clone().filter_map(|it| it.group.as_ref()).collect();
    groups.len() as f64 + consumers.filter(|it| it.group.is_none()).map(|it| f64::from(it.count)).sum::<f64>()
}

/// The address space of the topic's large segments, with the buffers that they have outgrown.
fn log_capacity(plan: &Plan, topic: &Topic, bytes: f64) -> f64 {
    let capacity = |size: f64| {
        let outgrown =
            std::iter::successors(Some(FIRST_FILE_CAPACITY), |it| Some(it * 4.0)).take_while(|it| *it < size);
        outgrown.map(|capacity| capacity * 4.0).sum::<f64>()
    };
    let partitions = f64::from(plan.max_partitions(topic));
    let size = bytes / partitions * if partitions > 1.0 { PARTITION_SKEW } else { 1.0 };
    let segment = topic.effective_config(plan.machines()).integer("segment.bytes").max(1) as f64;
    partitions * ((size / segment).floor() * capacity(segment) + capacity(size % segment))
}

/// Whether the topic's records are neither deleted nor compressed.
fn keeps_all_bytes(plan: &Plan, topic: &Topic) -> bool {
    let reduces_stored_bytes = |config: Config| {
        config
            .given()
            .any(|(name, _)| ["retention", "cleanup.policy", "compression"].iter().any(|it| name.contains(it)))
    };
    let brokers = (1..=plan.machines().brokers).map(|id| plan.machines().broker_config(id));
    let versions = plan.versions(topic).map(|topic| topic.config);
    let producers = plan.producers.iter().map(|producer| producer.config.clone());
    let processors = plan.consumers.iter().filter_map(|it| Some(it.output.as_ref()?.config.clone()));
    !plan.faults.iter().any(|fault| matches!(fault.kind, FaultKind::DeleteTopic { .. }))
        && !brokers.chain(versions).chain(producers).chain(processors).any(reduces_stored_bytes)
}
