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
/// The history of a record that the checks cannot forget.
const BYTES_PER_HISTORY: f64 = 200.0;
/// A record in a log and in the final read, without its value.
const BYTES_PER_RECORD: f64 = 150.0;
const BYTES_PER_BATCH: f64 = 1_000.0;
/// The memory for each stored byte of a value: the log, and the buffers that it has outgrown.
const BYTES_PER_STORED_BYTE: f64 = 1.5;
/// A replica without records: its files, and its state in the broker, the clients and the checks.
const BYTES_PER_REPLICA: f64 = 40_000.0;
/// The most that the requests and responses of the final read hold at one time.
const MAX_BUFFERED_BYTES: f64 = 48.0 * MIB;

pub(crate) fn estimate(plan: &Plan) -> Estimate {
    let mut estimate = Estimate::idle(plan, IDLE_EVENTS * f64::from(plan.machines().brokers));
    let replicas = plan.topics().iter().map(|topic| f64::from(topic.partitions) * f64::from(topic.replication));
    estimate.bytes += replicas.sum::<f64>() * BYTES_PER_REPLICA;
    let mut value_bytes = 0.0;
    for (name, load) in loads(plan) {
        // The calls of a `direct` producer have no topic.
        let topic = plan.topics().iter().find(|topic| topic.name == name);
        let (readers, replicas) = (readers(plan, name), topic.map_or(1.0, |topic| f64::from(topic.replication)));
        let batches = load.batches(plan);
        estimate.events += load.records * EVENTS_PER_RECORD * (1.0 + readers)
            + batches * (replicas * BATCH_EVENTS_PER_REPLICA + readers * BATCH_EVENTS_PER_READER);
        if readers == 0.0 || !has_only_plain_clients(plan) {
            estimate.bytes += load.records * BYTES_PER_HISTORY;
        }
        if let Some(topic) = topic.filter(|topic| has_predictable_size(plan, topic)) {
            let share = retained_share(plan, topic, load);
            let values = share * load.stored_bytes * BYTES_PER_STORED_BYTE;
            estimate.bytes += share * (load.records * BYTES_PER_RECORD + batches * BYTES_PER_BATCH) + values;
            estimate.reserved_bytes += values / 2.0;
        }
        value_bytes += load.value_bytes;
    }
    estimate.bytes += value_bytes.min(MAX_BUFFERED_BYTES);
    estimate
}

/// The largest share of a topic's records that is on the disks at one time, by the settings of the first broker.
fn retained_share(plan: &Plan, topic: &Topic, load: Load) -> f64 {
    let broker = plan.machines().broker_config(1);
    let config = topic.config.over_broker(&broker);
    let sending_time = seconds(plan.phases.producers_stop());
    let bytes_per_second = load.value_bytes.max(1.0) / f64::from(topic.partitions) / sending_time;
    // The time in seconds after which a partition reaches the first of two limits. A negative limit is none.
    let time_until = |age: &str, size: &str| {
        let limits = [config.integer(age) as f64 / 1e3, config.integer(size) as f64 / bytes_per_second];
        limits.into_iter().filter(|limit| *limit >= 0.0).fold(f64::INFINITY, f64::min)
    };
    let lifetime = time_until("segment.ms", "segment.bytes")
        + time_until("retention.ms", "retention.bytes")
        + seconds(broker.duration("log.retention.check.interval.ms"))
        + seconds(config.duration("file.delete.delay.ms"));
    (lifetime / sending_time).min(1.0)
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

/// Whether the checks forget each record once it has been read.
fn has_only_plain_clients(plan: &Plan) -> bool {
    !plan.has_programs() && plan.consumers.iter().all(|it| it.output.is_none() && it.share_group().is_none())
}

/// Whether the topic is neither compacted, compressed nor deleted.
fn has_predictable_size(plan: &Plan, topic: &Topic) -> bool {
    let reduces_stored_bytes = |config: Config| {
        config.given().any(|(name, _)| ["cleanup.policy", "compression"].iter().any(|it| name.contains(it)))
    };
    let brokers = (1..=plan.machines().brokers).map(|id| plan.machines().broker_config(id));
    let versions = plan.versions(topic).map(|topic| topic.config);
    let producers = plan.producers.iter().map(|producer| producer.config.clone());
    let processors = plan.consumers.iter().filter_map(|it| Some(it.output.as_ref()?.config.clone()));
    !plan.faults.iter().any(|fault| matches!(fault.kind, FaultKind::DeleteTopic { .. }))
        && !brokers.chain(versions).chain(producers).chain(processors).any(reduces_stored_bytes)
}
