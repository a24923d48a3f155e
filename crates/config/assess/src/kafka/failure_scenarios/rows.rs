//! Groups the topics of the same shape and clients into rows.

use std::collections::BTreeMap;

use deployment::kafka::{Client, Cluster};
use plan::{ClientLibrary, OFFSETS_TOPIC, TRANSACTIONS_TOPIC};

use super::shape::Brokers;
use crate::subject::RowSpec;

/// The rows, in the order of their first topics.
pub(super) fn rows(cluster: &Cluster) -> Vec<RowSpec> {
    let brokers = Brokers::new(cluster);
    let (producers, consumers) = (ClientIndex::new(&cluster.producers), ClientIndex::new(&cluster.consumers));
    let mut rows: Vec<RowSpec> = Vec::new();
    let mut known = BTreeMap::new();
    for topic in cluster.topics.iter().filter(|topic| ![OFFSETS_TOPIC, TRANSACTIONS_TOPIC].contains(&&*topic.name)) {
        let shape = (brokers.shape(topic), brokers.short_retention(topic).is_some());
        for row in pair_clients(cluster, &producers.of(&topic.name), &consumers.of(&topic.name)) {
            let key = (shape.clone(), row.producer, row.consumer, row.assumed_library.name());
            let index = *known.entry(key).or_insert(rows.len());
            if index == rows.len() {
                rows.push(row);
            }
            rows[index].topics.push(topic.name.clone());
        }
    }
    rows
}

/// Rows without topics, in which each client appears at least once.
fn pair_clients(cluster: &Cluster, producers: &[usize], consumers: &[usize]) -> Vec<RowSpec> {
    let row = |clients, producer, consumer, assumed_library| RowSpec {
        topics: Vec::new(),
        clients,
        producer,
        consumer,
        assumed_library,
    };
    if producers.is_empty() && consumers.is_empty() {
        let assumed = [("Java", ClientLibrary::Java), ("librdkafka", ClientLibrary::Librdkafka)];
        return assumed.map(|(name, library)| row(name.to_owned(), None, None, library)).into();
    }
    let pair = |index: usize| {
        let pick = |clients: &[usize]| clients.get(index).or(clients.last()).copied();
        let (producer, consumer) = (pick(producers), pick(consumers));
        let sides = [producer.map(|it| &cluster.producers[it]), consumer.map(|it| &cluster.consumers[it])];
        let mut names: Vec<&str> = sides.iter().flatten().map(|client| client.name.as_str()).collect();
        names.dedup();
        let library = sides.iter().flatten().next().map(|client| client.library.value);
        row(names.join(" to "), producer, consumer, library.unwrap_or_default())
    };
    (0..producers.len().max(consumers.len())).map(pair).collect()
}

/// The clients of each topic.
struct ClientIndex<'a> {
    of_all: Vec<usize>,
    by_topic: BTreeMap<&'a str, Vec<usize>>,
}

impl<'a> ClientIndex<'a> {
    fn new(clients: &'a [Client]) -> ClientIndex<'a> {
        let mut index = ClientIndex { of_all: Vec::new(), by_topic: BTreeMap::new() };
        for (position, client) in clients.iter().enumerate() {
            index.of_all.extend(client.topics.is_empty().then_some(position));
            client.topics.iter().for_each(|topic| index.by_topic.entry(topic).or_default().push(position));
        }
        index
    }

    fn of(&self, topic: &str) -> Vec<usize> {
        let mut clients: Vec<usize> = self.by_topic.get(topic).into_iter().flatten().copied().collect();
        clients.extend(&self.of_all);
        clients.sort_unstable();
        clients.dedup();
        clients
    }
}
