//! What this broker answers Metadata requests with: brokers, topics and leaders as they were announced last.

use host::Address;
use sorted::{Map, Set};
use trace::Name;
use uuid::Uuid;

/// A broker as clients see it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Node {
    /// Where it is reached.
    pub address: Address,
    /// Its rack.
    pub rack: Option<String>,
}

/// A partition as clients see it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PartitionView {
    /// The leader's broker id, or -1.
    pub leader: i32,
    /// The leader epoch.
    pub leader_epoch: i32,
    /// The in-sync replicas.
    pub isr: Vec<i32>,
    /// All replicas, preferred leader first.
    pub replicas: Vec<i32>,
    /// Replicas on dead brokers.
    pub offline: Vec<i32>,
    /// Replicas that may lead although they left the ISR (KIP-966); only KRaft knows such.
    pub eligible: Vec<i32>,
    /// The last ones that were known to be eligible.
    pub last_known: Vec<i32>,
}

/// A topic as clients see it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TopicView {
    /// Its name.
    pub name: Name,
    /// Its id.
    pub id: Uuid,
    /// Its partitions.
    pub partitions: Map<i32, PartitionView>,
}

/// The cluster as it was announced last.
#[derive(Clone, Debug, Default)]
pub struct MetadataCache {
    controller: Option<i32>,
    alive: Map<i32, Node>,
    fenced: Map<i32, Node>,
    stopping: Set<i32>,
    addresses: Map<i32, Address>,
    topics: Map<String, TopicView>,
}

impl MetadataCache {
    /// The controller's broker id, if known.
    pub fn controller(&self) -> Option<i32> {
        self.controller
    }

    /// Where the controller is reached, if known.
    pub fn controller_address(&self) -> Option<Address> {
        self.controller.and_then(|id| self.address(id))
    }

    /// Live brokers.
    pub fn alive(&self) -> &Map<i32, Node> {
        &self.alive
    }

    /// Whether the broker is alive, as far as was announced.
    pub fn is_alive(&self, broker: i32) -> bool {
        self.alive.contains_key(&broker)
    }

    /// Brokers that are registered, but may lead nothing now; only KRaft knows such.
    pub fn fenced(&self) -> &Map<i32, Node> {
        &self.fenced
    }

    /// Whether a replica on the broker may join an ISR.
    pub fn joins_isrs(&self, broker: i32) -> bool {
        self.is_alive(broker) && !self.stopping.contains(&broker)
    }

    /// Where a broker is, or was last, reached.
    pub fn address(&self, broker: i32) -> Option<Address> {
        self.addresses.get(&broker).copied()
    }

    /// All topics by name.
    pub fn topics(&self) -> &Map<String, TopicView> {
        &self.topics
    }

    /// A topic.
    pub fn topic(&self, name: &str) -> Option<&TopicView> {
        self.topics.get(name)
    }

    /// The topic with this id.
    pub fn topic_by_id(&self, id: Uuid) -> Option<&TopicView> {
        self.topics.values().find(|topic| topic.id == id)
    }

    /// A partition.
    pub fn partition(&self, topic: &str, index: i32) -> Option<&PartitionView> {
        self.topics.get(topic)?.partitions.get(&index)
    }

    /// Remembers where a broker is reached: its leaderships may be known before the metadata.
    pub fn learn_address(&mut self, broker: i32, address: Address) {
        self.addresses.insert(broker, address);
    }

    /// Takes over which brokers are alive, and which is the controller.
    pub fn set_brokers(&mut self, controller: Option<i32>, alive: impl Iterator<Item = (i32, Node)>) {
        self.controller = controller;
        self.alive = alive.collect();
        self.addresses.extend(self.alive.iter().map(|(id, node)| (*id, node.address)));
    }

    /// Takes over which brokers are fenced.
    pub fn set_fenced(&mut self, fenced: impl Iterator<Item = (i32, Node)>) {
        self.fenced = fenced.collect();
        self.addresses.extend(self.fenced.iter().map(|(id, node)| (*id, node.address)));
    }

    /// Takes over which brokers are about to stop.
    pub fn set_stopping(&mut self, stopping: impl Iterator<Item = i32>) {
        self.stopping = stopping.collect();
    }

    /// Takes over a partition of the topic that has this id now.
    pub fn set_partition(&mut self, topic: &str, id: Uuid, index: i32, view: PartitionView) {
        let new = || TopicView { name: Name::new(topic), id, partitions: Map::new() };
        let topic = self.topics.entry(topic.to_owned()).or_insert_with(new);
        topic.id = id;
        topic.partitions.insert(index, view);
    }

    /// Forgets a partition, and its topic with the last one.
    pub fn remove(&mut self, topic: &str, index: i32) {
        if let Some(view) = self.topics.get_mut(topic) {
            view.partitions.remove(&index);
            if view.partitions.is_empty() {
                self.topics.remove(topic);
            }
        }
    }
}
