//! Turns rows into the topics and clients of a scenario.

use std::collections::{BTreeMap, BTreeSet};

use deployment::kafka::Topic;

use super::clients::Clients;
use super::shape::{Brokers, replication};
use crate::subject::RowSpec;
use crate::{Error, Failure};

/// One simulated topic with its producer and its group.
#[derive(Clone, Debug)]
pub(super) struct Workload {
    /// The name of the topic in the scenario, and the beginning of the names of its clients.
    pub name: String,
    /// The indexes of the rows that this workload stands for.
    pub rows: Vec<usize>,
    /// The user's topics and clients, for a comment.
    pub label: String,
    pub topic: Topic,
    pub clients: Clients,
}

impl Workload {
    pub fn producer(&self) -> String {
        format!("{}-producer", self.name)
    }

    pub fn consumer(&self) -> String {
        format!("{}-consumer", self.name)
    }

    pub fn group(&self) -> String {
        format!("{}-group", self.name)
    }

    pub fn replication(&self) -> usize {
        replication(&self.topic)
    }

    /// Records per second. More of them are needed to have some unreplicated when a leader fails.
    pub fn rate(&self) -> u64 {
        if self.clients.waits_for_replicas() { 2 } else { 8 }
    }
}

/// The workloads for a failure. Rows that differ only in properties without an effect on that failure share one.
pub(super) fn workloads(brokers: &Brokers<'_>, failure: Failure, rows: &[RowSpec]) -> Result<Vec<Workload>, Error> {
    let topics: BTreeMap<&str, &Topic> = brokers.cluster.topics.iter().map(|topic| (&*topic.name, topic)).collect();
    let mut workloads: Vec<Workload> = Vec::new();
    let (mut known, mut names) = (BTreeMap::new(), BTreeSet::new());
    for (index, row) in rows.iter().enumerate() {
        let topic = row.topics.first().and_then(|name| topics.get(name.as_str()));
        let topic = *topic.ok_or_else(|| Error::Unsupported("a row of the table has no topic".into()))?;
        let clients = Clients::of(brokers.cluster, row)?;
        let retention = brokers.short_retention(topic).filter(|_| failure == Failure::Weekend);
        let key = (brokers.shape(topic), retention, clients.producer_keys(), clients.consumer_keys());
        let position = *known.entry(key).or_insert(workloads.len());
        if position == workloads.len() {
            let mut name = format!("{}-{}", identifier(&topic.name), identifier(&row.clients).to_ascii_lowercase());
            while !names.insert(name.clone()) {
                name = format!("{name}-{position}");
            }
            let label = format!("{} and topics of the same shape, with the clients of {}", topic.name, row.clients);
            workloads.push(Workload { name, rows: Vec::new(), label, topic: topic.clone(), clients });
        }
        workloads[position].rows.push(index);
    }
    Ok(workloads)
}

/// A short name that is valid for topics and services, and in conditions.
fn identifier(text: &str) -> String {
    let words: Vec<&str> = text.split(|it: char| !it.is_ascii_alphanumeric()).filter(|it| !it.is_empty()).collect();
    let name: String = words.join("_").chars().take(30).collect();
    if name.starts_with(|it: char| it.is_ascii_alphabetic()) { name } else { format!("t{name}") }
}
