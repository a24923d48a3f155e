//! The state of a node and its cluster, as far as requests read it.

use std::collections::BTreeMap;

use rabbitmq_definitions::{Kind, Version};
use rabbitmq_metadata::{Accounts, DEFAULT_VHOST, Metadata, NodeId, QueueId, VirtualHost};

/// The state that a request reads.
pub struct View<'a> {
    /// The node's copy of the metadata.
    pub metadata: &'a Metadata,
    /// The node's users.
    pub accounts: Accounts<'a>,
    /// The name by which clients know the stored virtual host `/`; `None` if the node does not offer it.
    pub root_vhost: Option<&'a str>,
    /// The release that the node imitates.
    pub version: Version,
    /// The setting `default_queue_type`.
    pub default_queue_type: Kind,
    /// The node that got the request.
    pub id: NodeId,
    /// All nodes of the cluster.
    pub nodes: Vec<NodeStatus>,
    /// The ports of the node that got the request.
    pub ports: Ports,
    /// The result of [`Action::CollectStatistics`](crate::Action::CollectStatistics).
    pub statistics: Option<&'a Statistics>,
}

/// A node as the one that got the request sees it.
#[derive(Clone, Copy, Debug, Default)]
pub struct NodeStatus {
    /// The node's number.
    pub id: NodeId,
    /// Whether the two nodes are connected.
    pub is_running: bool,
    /// Whether the node has a memory alarm.
    pub has_memory_alarm: bool,
    /// Whether the node has a disk alarm.
    pub has_disk_alarm: bool,
}

/// A node's ports as its clients see them.
#[derive(Clone, Copy, Debug, Default)]
pub struct Ports {
    /// The port for AMQP.
    pub amqp: u16,
    /// The port of the management API.
    pub management: u16,
    /// Whether both ports require TLS.
    pub tls: bool,
}

impl Ports {
    /// Creates the ports for AMQP and for the management API.
    pub fn new(amqp: u16, management: u16, tls: bool) -> Ports {
        Ports { amqp, management, tls }
    }
}

/// The counts of one node, or the sum over several.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Statistics {
    /// The open connections of clients.
    pub connections: u32,
    /// Their AMQP 0-9-1 channels.
    pub channels: u32,
    /// The queues that the nodes lead.
    pub queues: BTreeMap<QueueId, QueueCounts>,
}

/// The size of a queue.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct QueueCounts {
    /// The node that leads the queue.
    pub leader: NodeId,
    /// The messages that wait for a consumer.
    pub ready: u32,
    /// The messages that consumers hold.
    pub unacknowledged: u32,
    /// The at-least-once dead letters that are not confirmed yet.
    pub dead_letters: u32,
    /// The consumers.
    pub consumers: u32,
}

/// The name of a node in the API.
pub(crate) fn node_name(id: NodeId) -> String {
    format!("rabbit@broker-{id}")
}

impl<'a> View<'a> {
    /// The name under which a virtual host is stored; `None` if a client cannot use `name`.
    pub(crate) fn stored_name<'n>(&self, name: &'n str) -> Option<&'n str> {
        if self.root_vhost == Some(name) { Some(DEFAULT_VHOST) } else { Some(name).filter(|it| *it != DEFAULT_VHOST) }
    }

    pub(crate) fn vhost(&self, name: &str) -> Option<Vhost<'a>> {
        self.offered(self.metadata.vhost(self.stored_name(name)?)?)
    }

    /// The virtual hosts that clients can use, ordered by name.
    pub(crate) fn vhosts(&self) -> Vec<Vhost<'a>> {
        let mut vhosts: Vec<_> = self.metadata.vhosts().filter_map(|stored| self.offered(stored)).collect();
        vhosts.sort_by_key(|vhost| vhost.name);
        vhosts
    }

    fn offered(&self, stored: &'a VirtualHost) -> Option<Vhost<'a>> {
        Some(Vhost { name: if stored.name() == DEFAULT_VHOST { self.root_vhost? } else { stored.name() }, stored })
    }

    pub(crate) fn is_running(&self, id: NodeId) -> bool {
        self.nodes.iter().any(|node| node.id == id && node.is_running)
    }

    pub(crate) fn release(&self) -> &'static str {
        if self.version == Version::V3_10 { "3.10.8" } else { "4.2.5" }
    }
}

/// A virtual host with the name by which clients know it.
#[derive(Clone, Copy)]
pub(crate) struct Vhost<'a> {
    pub name: &'a str,
    pub stored: &'a VirtualHost,
}
