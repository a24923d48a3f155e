//! Estimates the size of a run on a broker with queues. Each queue that a message reaches has a copy of it.

use std::collections::BTreeMap;

use plan::{ActiveMqClient, Consumer, Plan, Producer, Queue, QueueType};

use super::{Estimate, Load, MIB, seconds};

/// The number of a producer's keys whose routes stand for all.
const SAMPLED_KEYS: usize = 64;

/// The costs that depend on the broker, and not on the type of a queue.
pub(crate) struct BrokerCosts {
    /// The heartbeats from one broker to another in a second.
    pub(crate) idle_events_per_peer: f64,
    /// The events of a message between its publisher and the broker.
    pub(crate) publish_events: f64,
    /// Whether the copies of a message in several queues share one body.
    pub(crate) shares_bodies: bool,
}

/// The cost of the messages in one queue.
struct Costs {
    events_per_message: f64,
    events_per_batch: f64,
    /// The memory for each byte of a body that stays in the queue, until the final read has it.
    per_waiting_byte: f64,
    /// The number of logs that keep a consumed body until they are compacted: in memory, and in files.
    logs_in_memory: f64,
    logs_in_files: f64,
}

/// The history of a message in one queue, and its state in the broker.
const BYTES_PER_MESSAGE: f64 = 1_100.0;
/// The bytes of consumed bodies beyond which compaction keeps the memory constant.
const MAX_CONSUMED_BYTES: f64 = 150.0 * MIB;
/// The same limit for small bodies, as a number of messages.
const MAX_CONSUMED_MESSAGES: f64 = 50_000.0;

impl Costs {
    fn of(plan: &Plan, queue: &Queue) -> Costs {
        let brokers = i64::from(plan.machines().brokers);
        match queue.queue_type {
            QueueType::Classic => Costs::of_rabbitmq(1),
            QueueType::Mirrored => Costs::of_rabbitmq(brokers),
            QueueType::Quorum => {
                let default = || plan.machines().config.integer("quorum_queue.initial_cluster_size");
                let members = queue.integer("x-quorum-initial-group-size").unwrap_or_else(default).min(brokers);
                Costs { logs_in_memory: members as f64, logs_in_files: members as f64, ..Costs::of_rabbitmq(members) }
            }
            QueueType::Shared => Costs {
                events_per_message: 11.0,
                events_per_batch: 13.0,
                per_waiting_byte: 3.0,
                logs_in_memory: 0.0,
                logs_in_files: 1.0,
            },
        }
    }

    fn of_rabbitmq(members: i64) -> Costs {
        let (members, followers) = (members as f64, members as f64 - 1.0);
        Costs {
            events_per_message: 14.0 + 7.0 * followers,
            events_per_batch: 10.0 * followers,
            per_waiting_byte: 3.3 * members,
            logs_in_memory: 0.0,
            logs_in_files: 0.0,
        }
    }
}

pub(crate) fn estimate(plan: &Plan, broker: &BrokerCosts) -> Estimate {
    let brokers = f64::from(plan.machines().brokers);
    let peers = brokers * (brokers - 1.0);
    let published: f64 = plan.producers.iter().map(|producer| sent(plan, producer).records).sum();
    let mut estimate = Estimate::idle(plan, broker.idle_events_per_peer * peers);
    estimate.events += published * broker.publish_events;
    let forgets = has_only_plain_clients(plan);
    for (name, load) in loads(plan, broker) {
        let Some(queue) = plan.queueing().queue(name) else { continue };
        let (costs, waiting_share) = (Costs::of(plan, queue), waiting_share(plan, queue, load));
        let uncompacted = MAX_CONSUMED_MESSAGES.min(MAX_CONSUMED_BYTES * load.records / load.value_bytes.max(1.0));
        let consumed_share = (1.0 - waiting_share).min(uncompacted / load.records.max(1.0));
        let in_logs = load.value_bytes * costs.logs_in_memory + load.stored_bytes * costs.logs_in_files;
        let bodies = waiting_share * load.value_bytes * costs.per_waiting_byte + consumed_share * in_logs;
        let share_with_history = if forgets { waiting_share + consumed_share } else { 1.0 };
        estimate.events += load.records * costs.events_per_message + load.batches(plan) * costs.events_per_batch;
        estimate.bytes += share_with_history * load.records * BYTES_PER_MESSAGE + bodies;
        estimate.reserved_bytes += bodies / 2.0;
    }
    estimate
}

/// Whether the checks forget each message once it has been consumed.
fn has_only_plain_clients(plan: &Plan) -> bool {
    !plan.has_programs()
        && plan.producers.iter().flat_map(|it| &it.publisher).all(|publisher| publisher.confirms)
        && plan.consumers.iter().flat_map(|it| &it.receiver).all(|receiver| receiver.selector.is_none())
}

/// The mean time in seconds of a request that ActiveMQ answers after a write: four frames and a sync.
fn synced_request_time(plan: &Plan) -> f64 {
    // The mean of a latency with the default spread is 1.6 times its median.
    1.6 * (4.0 * seconds(plan.network.worst_latency().p50) + seconds(plan.disk.sync.p50))
}

/// The load that a producer can send. A JMS client waits for each response.
fn sent(plan: &Plan, producer: &Producer) -> Load {
    let is_blocking = producer.activemq_client == ActiveMqClient::Jms
        && producer.publisher.as_ref().is_some_and(|publisher| publisher.confirms);
    let share =
        if is_blocking { (seconds(producer.rate.interval()) / synced_request_time(plan)).min(1.0) } else { 1.0 };
    let mut load = Load::default();
    load.add(Load::of(plan, producer), share);
    load
}

/// The load of each queue.
fn loads<'p>(plan: &'p Plan, broker: &BrokerCosts) -> BTreeMap<&'p str, Load> {
    let mut loads: BTreeMap<&str, Load> = BTreeMap::new();
    for producer in &plan.producers {
        let Some(publisher) = &producer.publisher else { continue };
        let (load, keys) = (sent(plan, producer), publisher.examined_keys(producer.keys).take(SAMPLED_KEYS));
        let share = 1.0 / keys.len() as f64;
        for k in keys {
            let queues =
                plan.queueing().route(&publisher.exchange, &publisher.routing_key_for(k), &publisher.headers_for(k));
            let sharers = if broker.shares_bodies { queues.len() as f64 } else { 1.0 };
            let copy =
                Load { value_bytes: load.value_bytes / sharers, stored_bytes: load.stored_bytes / sharers, ..load };
            queues.into_iter().for_each(|queue| loads.entry(queue).or_default().add(copy, share));
        }
    }
    loads
}

/// The share of the messages that the consumers have not reached when the producers stop; 0 if a limit may bound it.
fn waiting_share(plan: &Plan, queue: &Queue, load: Load) -> f64 {
    let is_limit =
        |name: &str| ["max-length", "ttl", "Usage", "watermark", "max_message"].iter().any(|it| name.contains(it));
    let is_bounded = queue.arguments.keys().any(|name| is_limit(name))
        || plan.machines().config.given().any(|(name, _)| is_limit(name))
        || plan.producers.iter().flat_map(|it| &it.publisher).any(|publisher| publisher.expiration.is_some());
    let consumers = plan.consumers.iter().filter(|consumer| consumer.topics.contains(&queue.name));
    let is_persistent = plan.producers.iter().flat_map(|it| &it.publisher).all(|publisher| publisher.persistent);
    let is_in_store = queue.queue_type == QueueType::Shared && queue.durable && is_persistent;
    let time_per_message = |consumer: &Consumer| {
        // ActiveMQ gives an AMQP consumer one stored message for each sync.
        let waits_for_sync = is_in_store && consumer.activemq_client == ActiveMqClient::Amqp;
        seconds(consumer.process).max(if waits_for_sync { synced_request_time(plan) } else { 0.0 })
    };
    let rate: f64 = consumers.map(|consumer| f64::from(consumer.count) / time_per_message(consumer)).sum();
    let consumed = rate * seconds(plan.phases.producers_stop());
    if is_bounded || consumed >= load.records { 0.0 } else { 1.0 - consumed / load.records }
}
