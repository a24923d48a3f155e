//! Defines the content of the map, which has no positions and is the same for every kind of broker.

use trace::Name;

pub use crate::model::Channel;

/// The instant and the selection for which the map is built.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct MapQuery {
    /// The index of the last event that has happened.
    pub event: usize,
    /// The time in ns, which lies between two events during playback.
    pub time: u64,
    /// The selected partition or queue, which always gets chips of its own.
    pub selected: Option<Channel>,
    /// The most chips that fit into one broker, at least 2. Any further ones are merged into summary chips.
    pub max_chips: usize,
}

/// The content of the map. The lists of nodes and exchanges are the same at every instant of a trace, so that nothing jumps.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct MapContent {
    /// ZooKeeper servers, dedicated KRaft controllers, or ActiveMQ's store.
    pub metadata: Vec<Node>,
    /// Callers, followed by the clients that only write and the services that do not only read.
    pub producers: Vec<Client>,
    /// RabbitMQ's exchanges and ActiveMQ's topics, which stand between producers and brokers.
    pub exchanges: Vec<Exchange>,
    /// The brokers, by zone and id.
    pub brokers: Vec<Broker>,
    /// Clients that read, including processors, followed by servers and stubs.
    pub consumers: Vec<Client>,
    /// The lines between them.
    pub flows: Vec<Flow>,
    /// The pairs of nodes whose link a fault affects.
    pub cuts: Vec<Cut>,
    /// The latest change of leader of each channel that has had one.
    pub moves: Vec<LeaderMove>,
}

/// The state of a node's process.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Status {
    /// Running.
    Up,
    /// Running, but cut off from all other nodes.
    Isolated,
    /// Paused.
    Paused,
    /// Stopped by a fault or an error.
    Down,
    /// Not started yet, or exited normally.
    Absent,
}

/// A process.
#[derive(Clone, PartialEq, Debug)]
pub struct Node {
    /// The node's name, such as `broker-1`.
    pub name: Name,
    /// The state of the node's process.
    pub status: Status,
    /// The node's role in the cluster, such as `controller`, `primary`, `standby` or `lock: broker-1`.
    pub role: Option<String>,
    /// The node's fault or alarm in a few words, such as `crashed`, `cut off` or `disk full`.
    pub trouble: Option<String>,
    /// The time that follows the trouble where there is room, such as `4 s ago` or `for 4 s`.
    pub duration: Option<String>,
}

impl Node {
    /// Appends [`Node::duration`] to the words for the node's trouble.
    pub fn with_duration(&self, trouble: &str) -> String {
        match &self.duration {
            Some(duration) => format!("{trouble} {duration}"),
            None => trouble.to_owned(),
        }
    }
}

/// A broker with its partitions or queues.
#[derive(Clone, PartialEq, Debug)]
pub struct Broker {
    /// The process.
    pub node: Node,
    /// The zone, if the broker has one. The brokers of a zone are adjacent.
    pub zone: Option<Name>,
    /// At most [`MapQuery::max_chips`], the same ones in the same order at every instant.
    pub chips: Vec<Chip>,
    /// The number of partitions or queues that the broker leads, over all its chips.
    pub leads: usize,
}

/// Identifies a chip within its broker.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ChipKey {
    /// One partition or queue.
    Channel(Channel),
    /// The partitions of this topic that have no chip of their own.
    Topic(Name),
    /// All that has no other chip.
    Others,
}

/// The role of a broker's replica.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ChipRole {
    /// The leader, the home of a classic queue, or ActiveMQ's primary.
    Leader,
    /// Acts as leader although another broker has been elected.
    StaleLeader,
    /// A follower that is in sync, or a standby.
    Follower,
    /// A follower that is out of sync.
    Behind,
    /// The broker is down, or the replica is unavailable or does not exist at this instant.
    Offline,
    /// Several replicas.
    Summary,
}

/// A broker's replica of a partition or queue, or a summary of several.
#[derive(Clone, PartialEq, Debug)]
pub struct Chip {
    /// The subject.
    pub key: ChipKey,
    /// The name, such as `email/0` or `orders (12)`.
    pub name: String,
    /// The role.
    pub role: ChipRole,
    /// The role in plain words, such as `leader`, `in sync`, `behind`, `was leader` or `leads 4`.
    pub role_text: String,
    /// Whether the broker is down, and led the channel when it stopped.
    pub was_leader: bool,
    /// The log end offset or the queue's depth, such as `1,204` or `37 ready`. May be empty.
    pub figure: String,
    /// The lines of the tooltip.
    pub details: Vec<String>,
}

/// A producer, a consumer, a processor, a caller, a service, a server or a stub.
#[derive(Clone, PartialEq, Debug)]
pub struct Client {
    /// The process.
    pub node: Node,
    /// The service that the node is an instance of. Instances are adjacent, and are merged if they do not fit.
    pub service: Name,
    /// Records per second, over the last two seconds.
    pub rate: f32,
    /// A producer's records without a response, or the records that wait for a consumer.
    pub backlog: u64,
    /// The wait in progress, such as `waits for email/0`, and its length so far in ns.
    pub wait: Option<(String, u64)>,
    /// A shorter form of the node's trouble for a narrow card, if it has one.
    pub brief_trouble: Option<&'static str>,
}

/// An exchange or a topic.
#[derive(Clone, PartialEq, Debug)]
pub struct Exchange {
    /// The name.
    pub name: Name,
    /// The type, such as `fanout`.
    pub kind: String,
}

/// One end of a flow.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum End {
    /// A client, a metadata node or a whole broker.
    Node(Name),
    /// An exchange.
    Exchange(Name),
    /// A chip of this broker.
    Chip(Name, ChipKey),
}

/// The meaning of a flow.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FlowKind {
    /// From a client to a leader or an exchange, or to another client that it calls.
    Produce,
    /// From an exchange to a queue.
    Binding,
    /// From a leader to a follower. Only the selected channel has these.
    Replicate,
    /// From a broker to a consumer.
    Consume,
    /// From ActiveMQ's store to the broker that holds its lock.
    Lock,
}

/// A steady line.
#[derive(Clone, PartialEq, Debug)]
pub struct Flow {
    /// The source of the records.
    pub from: End,
    /// The destination of the records.
    pub to: End,
    /// The meaning.
    pub kind: FlowKind,
    /// Records per second, smoothed so that a steady load gives a steady figure.
    pub rate: f32,
    /// Whether records wait for this flow and none passes.
    pub is_stalled: bool,
    /// The routing key of a binding. May be empty.
    pub label: String,
}

/// A link that a fault affects.
#[derive(Clone, PartialEq, Debug)]
pub struct Cut {
    /// The two nodes. A one-way fault affects the frames from the first to the second.
    pub nodes: (Name, Name),
    /// The effect, such as `cut`, `cut one way` or `slow`.
    pub text: &'static str,
    /// Whether nothing passes in at least one direction.
    pub is_blocked: bool,
}

/// A change of leader.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct LeaderMove {
    /// The partition or queue.
    pub channel: Channel,
    /// The previous leader.
    pub from: Name,
    /// The new leader.
    pub to: Name,
    /// The time of the change, in ns.
    pub at: u64,
}
