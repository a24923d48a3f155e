//! Groups queues into rows, and gives each row a publisher and a consumer.

use std::collections::BTreeMap;

use deployment::rabbitmq::{Cluster, Queue};
use plan::ClientLibrary;
use toml::{Table, Value};

use super::shape::Shape;
use crate::subject::RowSpec;

/// The prefetch of a scenario's consumer that sets none.
const ASSUMED_PREFETCH: u32 = 10;

/// Queues with one shape and the same clients share their rows, and each of those clients is in at least one.
pub(super) fn rows(cluster: &Cluster) -> Vec<RowSpec> {
    let (mut groups, mut indices) = (Vec::new(), BTreeMap::new());
    for queue in &cluster.queues {
        let consumers = consumers(cluster, queue);
        let index = *indices.entry((Shape::new(cluster, queue), consumers.clone())).or_insert_with(|| {
            let publishers = if queue.holds_dead_letters { 0 } else { cluster.publishers.len() };
            groups.push((Vec::new(), publishers, consumers));
            groups.len() - 1
        });
        groups[index].0.push(queue.label.clone());
    }
    let mut rows = Vec::new();
    for (topics, publishers, consumers) in groups {
        for index in 0..publishers.max(consumers.len()).max(1) {
            let producer = index.checked_rem(publishers);
            let consumer = index.checked_rem(consumers.len()).map(|index| consumers[index]);
            let publisher_name = producer.map(|index| cluster.publishers[index].name.as_str());
            let mut names = Vec::from_iter(publisher_name);
            names.extend(consumer.map(|index| cluster.consumers[index].name.as_str()));
            names.dedup();
            let clients = if names.is_empty() { "AMQP 0-9-1".into() } else { names.join(" and ") };
            // RabbitMQ's scenarios have one kind of client, so the library is not used.
            let assumed_library = ClientLibrary::Java;
            rows.push(RowSpec { topics: topics.clone(), clients, producer, consumer, assumed_library });
        }
    }
    rows
}

/// The indices of a queue's consumers. Only an application that names a queue for dead letters reads it.
fn consumers(cluster: &Cluster, queue: &Queue) -> Vec<usize> {
    let reads = |names: &[String]| names.contains(&queue.name) || names.is_empty() && !queue.holds_dead_letters;
    (0..cluster.consumers.len()).filter(|index| reads(&cluster.consumers[*index].queues)).collect()
}

/// The behaviour of a row's publisher and consumer.
#[derive(Clone, Copy)]
pub(super) struct Clients {
    /// Whether a file describes the publisher.
    pub has_publisher: bool,
    pub confirms: bool,
    persistent: bool,
    pub auto_ack: bool,
    prefetch: u32,
    requeues: bool,
}

impl Clients {
    pub fn of(cluster: &Cluster, row: &RowSpec) -> Clients {
        let publisher = row.producer.and_then(|index| cluster.publishers.get(index));
        let consumer = row.consumer.and_then(|index| cluster.consumers.get(index));
        Clients {
            has_publisher: publisher.is_some(),
            confirms: publisher.is_none_or(|it| it.confirms.value),
            persistent: publisher.is_none_or(|it| it.persistent.value),
            auto_ack: consumer.is_some_and(|it| it.auto_ack.value),
            prefetch: consumer.map_or(ASSUMED_PREFETCH, |it| it.prefetch.value.min(u16::MAX.into())),
            requeues: consumer.is_none_or(|it| it.requeues.value),
        }
    }

    /// The keys in which the publisher differs from a scenario's default.
    pub fn publisher_keys(&self) -> Table {
        keys([(!self.confirms, "confirms", false.into()), (!self.persistent, "persistent", false.into())])
    }

    /// The keys in which the consumer differs from a scenario's default. Without acknowledgements, the others are void.
    pub fn consumer_keys(&self) -> Table {
        keys([
            (self.auto_ack, "ack", "auto".into()),
            (!self.auto_ack && self.prefetch != ASSUMED_PREFETCH, "prefetch", self.prefetch.into()),
            (!self.auto_ack && !self.requeues, "on_failure", "reject".into()),
        ])
    }
}

fn keys<const N: usize>(candidates: [(bool, &str, Value); N]) -> Table {
    candidates.into_iter().filter(|(differs, ..)| *differs).map(|(_, key, value)| (key.to_owned(), value)).collect()
}
