//! Caches the brokers, topics and leaders that this broker returns in Metadata responses.

use host::Address;
use sorted::{Map, Set};
use trace::Name;
use uuid::Uuid;

/// A broker as clients see it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Node {
    pub address: Address,
    pub rack: Option<String>,
}

/// A partition as clients see it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PartitionView {
    /// The leader's broker id, or -1.
    pub leader: i32,
    pub leader_epoch: i32,
    /// The in-sync replicas.
    pub isr: Vec<i32>,
    /// All replicas, preferred leader first.
    pub replicas: Vec<i32>,
    /// Replicas on dead brokers or in failed log directories.
    pub offline: Vec<i32>,
    /// Eligible leader replicas (ELR): they may lead although they left the ISR (KIP-966). KRaft only.
    pub eligible: Vec<i32>,
    /// The last known ELR. KRaft only.
    pub last_known: Vec<i32>,
}

/// A topic as clients see it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TopicView {
    pub name: Name,
    pub id: Uuid,
    pub partitions: Map<i32, PartitionView>,
}

/// The cluster as the controller last reported it.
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

    /// The controller's address, if known.
    pub fn controller_address(&self) -> Option<Address> {
        self.controller.and_then(|id| self.address(id))
    }

    pub fn alive(&self) -> &Map<i32, Node> {
        &self.alive
    }

    /// Whether the controller last reported the broker as alive.
    pub fn is_alive(&self, broker: i32) -> bool {
        self.alive.contains_key(&broker)
    }

    /// Brokers that are registered but fenced. KRaft only.
    pub fn fenced(&self) -> &Map<i32, Node> {
        &self.fenced
    }

    /// Whether a replica on the broker may join an ISR.
    pub fn is_isr_eligible(&self, broker: i32) -> bool {
        self.is_alive(broker) && !self.stopping.contains(&broker)
    }

    /// A broker's last known address, even if the broker is dead.
    pub fn address(&self, broker: i32) -> Option<Address> {
        self.addresses.get(&broker).copied()
    }

    /// All topics by name.
    pub fn topics(&self) -> &Map<String, TopicView> {
        &self.topics
    }

    pub fn topic(&self, name: &str) -> Option<&TopicView> {
        self.topics.get(name)
    }

    pub fn topic_by_id(&self, id: Uuid) -> Option<&TopicView> {
        self.topics.values().find(|topic| topic.id == id)
    }

    pub fn partition(&self, topic: &str, index: i32) -> Option<&PartitionView> {
        self.topics.get(topic)?.partitions.get(&index)
    }

    /// Records a leader's address from LeaderAndIsr, which may arrive before UpdateMetadata.
    pub fn set_address(&mut self, broker: i32, address: Address) {
        self.addresses.insert(broker, address);
    }

    /// Replaces the controller id and the live brokers.
    pub fn set_brokers(&mut self, controller: Option<i32>, alive: impl Iterator<Item = (i32, Node)>) {
        self.controller = controller;
        self.alive = alive.collect();
        self.addresses.extend(self.alive.iter().map(|(id, node)| (*id, node.address)));
    }

    /// Replaces the fenced brokers.
    pub fn set_fenced(&mut self, fenced: impl Iterator<Item = (i32, Node)>) {
        self.fenced = fenced.collect();
        self.addresses.extend(self.fenced.iter().map(|(id, node)| (*id, node.address)));
    }

    /// Replaces the brokers that are in controlled shutdown.
    pub fn set_stopping(&mut self, stopping: impl Iterator<Item = i32>) {
        self.stopping = stopping.collect();
    }

    /// Inserts or replaces a partition, and updates its topic's id.
    pub fn set_partition(&mut self, topic: &str, id: Uuid, index: i32, view: PartitionView) {
        let new = || TopicView { name: Name::new(topic), id, partitions: Map::new() };
        let topic = self.topics.entry(topic.to_owned()).or_insert_with(new);
        topic.id = id;
        topic.partitions.insert(index, view);
    }

    /// Removes a partition, and its topic if no partition is left.
    pub fn remove(&mut self, topic: &str, index: i32) {
        if let Some(view) = self.topics.get_mut(topic) {
            view.partitions.remove(&index);
            if view.partitions.is_empty() {
                self.topics.remove(topic);
            }
        }
    }
}
