//! Defines the records of queues and bindings.

use amqp::v091::FieldTable;

/// Identifies a node; the same number as in its Raft groups.
pub type NodeId = rabbitmq_raft::MemberId;

/// Identifies one lifetime of a queue: the index of the log entry that declared it.
pub type QueueId = u64;

/// The way in which a queue is stored.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum QueueKind {
    /// On its home node.
    #[default]
    Classic,
    /// In a Raft group.
    Quorum,
}

/// The declaration of a queue. Messages and consumers are not metadata.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Queue {
    /// The queue's id. The store sets it, and ignores the value in a command.
    pub id: QueueId,
    /// The virtual host.
    pub vhost: String,
    /// The name, unique in the virtual host.
    pub name: String,
    /// Whether the queue survives a restart of its node.
    pub durable: bool,
    /// Whether the queue is deleted with its last consumer.
    pub auto_delete: bool,
    /// The id of the connection that owns an exclusive queue, unique in the cluster.
    pub owner: Option<u64>,
    /// The arguments of the declaration.
    pub arguments: FieldTable,
    /// The queue's type.
    pub kind: QueueKind,
    /// The nodes that hold the queue: a classic queue's home node, or a quorum queue's members with the first leader first.
    pub members: Vec<NodeId>,
    /// Identifies the run of the home node in which the queue was declared. A transient queue ends with that run.
    pub incarnation: u64,
}

impl Queue {
    /// The home node of a classic queue, or the first leader of a quorum queue.
    ///
    /// # Panics
    /// If `members` is empty. The store has no such queue.
    pub fn home(&self) -> NodeId {
        self.members[0]
    }

    /// Returns whether the queue ends with its node's process, because it is exclusive or not durable.
    pub fn is_transient(&self) -> bool {
        !self.durable || self.owner.is_some()
    }
}

/// The receiving end of a binding.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Destination {
    /// The queue with this name.
    Queue(String),
    /// The exchange with this name.
    Exchange(String),
}

impl Destination {
    /// The name of the queue or exchange.
    pub fn name(&self) -> &str {
        let (Destination::Queue(name) | Destination::Exchange(name)) = self;
        name
    }
}

/// A binding. Two bindings are the same only if all fields are equal.
#[derive(Clone, PartialEq, Debug)]
pub struct Binding {
    /// The virtual host of both ends.
    pub vhost: String,
    /// The name of the exchange whose messages are routed.
    pub source: String,
    /// The receiver of matching messages.
    pub destination: Destination,
    /// The binding key; for a topic exchange, a pattern.
    pub routing_key: String,
    /// The arguments; for a headers exchange, the headers to match.
    pub arguments: FieldTable,
}
