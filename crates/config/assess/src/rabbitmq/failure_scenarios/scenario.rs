//! Writes a scenario as TOML.

use deployment::rabbitmq::{Cluster, QueueType};
use toml::{Table, Value, toml};

use super::faults::Script;
use super::{MESSAGE_BYTES, RATE, Subject};
use crate::Failure;
use crate::queues::SIMULATED_WEEKEND_SECONDS;

/// The simulated version that is nearest to the cluster's.
pub(super) fn version(cluster: &Cluster) -> &'static str {
    if cluster.is_before_4() { "3.10" } else { "4.2" }
}

pub(super) fn write(cluster: &Cluster, failure: Failure, script: &Script, subjects: &[Subject]) -> String {
    let nodes = cluster.nodes.value;
    let from_leader: Vec<u32> = (1..=nodes).collect();
    let leader_last: Vec<u32> = (2..=nodes).chain([1]).collect();
    let order = |prefers_leader: bool| if prefers_leader { from_leader.clone() } else { leader_last.clone() };
    let (mut queues, mut producers, mut consumers) = (Vec::new(), Vec::new(), Vec::new());
    for subject in subjects {
        let Subject { name, shape, clients, .. } = subject;
        let queue = queue(subject, failure);
        // A queue is created on the node of the client that declares it.
        let is_on_leader = queue.contains_key("owner");
        queues.push(queue);
        queues.extend(
            shape.dead_letter_queue.map(|kind| toml! { name = (dead_letter_queue(subject)) type = (kind.name()) }),
        );
        let mut producer = toml! {
            name = (subject.publisher())
            queue = (name.clone())
            rate = (format!("{RATE}/s"))
            value = (format!("{MESSAGE_BYTES}B"))
            mandatory = false
            brokers = (order(script.publishers_on_leader))
        };
        producer.extend(clients.publisher_keys());
        producers.push(producer);
        let mut consumer = toml! {
            name = (subject.consumer())
            queues = [(name.clone())]
            process = (if failure == Failure::PoisonMessage { "100ms" } else { "20ms" })
            brokers = (order(is_on_leader))
        };
        if failure == Failure::PoisonMessage && !shape.holds_dead_letters {
            consumer.insert("fails".into(), vec![10].into());
        }
        consumer.extend(clients.consumer_keys());
        consumers.push(consumer);
    }
    let setting = |text: &str| text.parse().map_or_else(|_| text.into(), timeout);
    let config: Table = cluster.settings.entries.iter().map(|(name, it)| (name.clone(), setting(&it.value))).collect();
    let mut scenario = toml! {
        schema = 1
        intent = (format!("{}.", script.event))
        queue = queues
        producer = producers
        consumer = consumers

        [cluster]
        system = "rabbitmq"
        version = (version(cluster))
        brokers = nodes
        config = config

        [phases]
        warmup = "5s"
        chaos = (format!("{}s", script.seconds + 5))
        // Publishers stop halfway, and the consumers then need the rest for the backlog of an outage.
        settle = (format!("{}s", 20 + script.outage.unwrap_or(0) / 10))
    };
    if !script.faults.is_empty() {
        scenario.insert("fault".into(), script.faults.clone().into());
    }
    scenario.to_string()
}

/// A timeout of a year is a common way to turn it off, and exceeds the range of a scenario.
fn timeout(value: i64) -> Value {
    value.min(u32::MAX.into()).into()
}

fn dead_letter_queue(subject: &Subject) -> String {
    format!("{}-dead", subject.name)
}

fn queue(subject: &Subject, failure: Failure) -> Table {
    let shape = if subject.is_erased { &subject.shape.transient() } else { &subject.shape };
    let mut arguments = Table::new();
    let mut set = |name: &str, value: Option<Value>| arguments.extend(value.map(|value| (name.to_owned(), value)));
    let consumer_leaves = matches!(failure, Failure::ConsumerRestart | Failure::Weekend);
    for (limit, &value) in shape.limits.iter().filter(|(limit, _)| consumer_leaves || limit.argument != "x-expires") {
        let scaled = value.min(SIMULATED_WEEKEND_SECONDS / 3 * limit.per_second);
        set(limit.argument, Value::try_from(if failure == Failure::Weekend { scaled } else { value }).ok());
    }
    set("x-overflow", shape.overflow.clone().map(Value::from));
    set("x-delivery-limit", shape.delivery_limit.map(Value::from));
    set("x-consumer-timeout", shape.consumer_timeout.map(timeout));
    set("x-quorum-initial-group-size", (shape.kind == QueueType::Quorum).then(|| shape.copies.into()));
    set("x-dead-letter-exchange", shape.dead_letter_queue.map(|_| "".into()));
    set("x-dead-letter-routing-key", shape.dead_letter_queue.map(|_| dead_letter_queue(subject).into()));
    set("x-dead-letter-strategy", shape.dead_letters_at_least_once.then(|| "at-least-once".into()));
    // The end of a run would delete an auto-delete queue together with a poison message that it still holds.
    let auto_delete = shape.auto_delete && failure != Failure::PoisonMessage;
    let can_disappear = !shape.durable || auto_delete || arguments.contains_key("x-expires");
    let mut queue = toml! {
        name = (subject.name.clone())
        type = (shape.kind.name())
        durable = (shape.durable)
        auto_delete = auto_delete
        arguments = arguments
    };
    if can_disappear {
        queue.insert("owner".into(), subject.consumer().into());
    }
    queue
}
