//! Indexes who sent records to which broker and when, for the flows on the map.
//!
//! Built-in clients report their own records. Programs and the clients of `odradek serve` do not, so their records are
//! taken from the events of the brokers.

mod kafka;
mod queue;
mod series;
mod summary;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::OnceLock;

use state::ClusterState;
use trace::{Event, EventKind, FrameInfo, Name, NodeName, Partition, Protocol};

pub(crate) use series::{Counter, Steps};
use summary::Summary;

/// The most causes that are followed in search of the request behind a broker's event.
const MAX_CAUSES: usize = 64;

/// A partition or a queue.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Channel {
    /// A Kafka partition.
    Partition(Partition),
    /// A queue, or one of ActiveMQ's subscriptions.
    Queue(Name),
}

impl Channel {
    /// The channel as a [`super::Wait`] names it.
    pub(crate) fn as_partition(self) -> Partition {
        match self {
            Channel::Partition(partition) => partition,
            Channel::Queue(topic) => Partition { topic, index: 0 },
        }
    }

    /// Whether the channel is a partition of one of Kafka's own topics.
    pub(crate) fn is_internal(self) -> bool {
        matches!(self, Channel::Partition(partition) if state::is_internal(partition.topic))
    }
}

impl std::fmt::Display for Channel {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Channel::Partition(partition) => partition.fmt(f),
            Channel::Queue(name) => name.fmt(f),
        }
    }
}

/// The broker through which a client's records passed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Via {
    pub broker: Name,
    /// The channel's leader at that time. Differs from `broker` with a stale leader, or when a follower is fetched from.
    pub leader: Option<Name>,
}

/// The records between two ends over time.
#[derive(Default)]
pub(crate) struct Route {
    pub passed: Counter,
    pub via: Steps<Via>,
    /// Whether the client uses the route. A consumer keeps a partition until another member gets it, also while it is down.
    pub is_open: Steps<bool>,
    /// The group in which a consumer of Kafka reads.
    pub group: Option<Name>,
}

/// The replicas of a channel over time.
#[derive(Default)]
pub(crate) struct Placement {
    /// The brokers that had a replica at any time.
    pub holders: Vec<Name>,
    /// The broker that last began to lead. Stays while the channel has no leader.
    pub leaders: Steps<Name>,
    /// The records that leaders stored.
    pub stored: Counter,
}

impl Placement {
    fn add_holder(&mut self, broker: Name) {
        if !self.holders.contains(&broker) {
            self.holders.push(broker);
        }
    }
}

/// The index of flows.
#[derive(Default)]
pub struct Traffic {
    pub(crate) channels: BTreeMap<Channel, Placement>,
    /// By producer and channel.
    pub(crate) writes: BTreeMap<(Name, Channel), Route>,
    /// By consumer and channel.
    pub(crate) reads: BTreeMap<(Name, Channel), Route>,
    /// By publisher and exchange. The default exchange is in `writes`.
    pub(crate) publishes: BTreeMap<(Name, Name), Route>,
    /// The broker to which each client of a queue broker sends its messages. It forwards them to the queue's leader.
    pub(crate) publisher_brokers: BTreeMap<Name, Steps<Name>>,
    /// The messages that queues took, by exchange and queue.
    pub(crate) bindings: BTreeMap<(Name, Name), Counter>,
    /// Direct calls and HTTP requests, by caller and callee.
    pub(crate) calls: BTreeMap<(Name, Name), Route>,
    /// The TCP and HTTP frames from the side that connects to the side that accepts.
    pub(crate) connections: BTreeMap<(Name, Name), Route>,
    /// The requests that each caller sent.
    pub(crate) requests: BTreeMap<Name, Counter>,
    /// The facts that each node reported. Those of an SMTP stub are its mails.
    pub(crate) facts: BTreeMap<Name, Counter>,
    /// Whether each node is `starting`, `recovering` or `ready`. Only a server becomes ready.
    pub(crate) readiness: BTreeMap<Name, Steps<&'static str>>,
    /// The clients that are not nodes of the trace, under names made of their group or address, each with the
    /// index of its first event.
    pub(crate) outside: BTreeMap<Name, usize>,
    /// The group that each of those clients represents, if it represents one.
    pub(crate) outside_groups: BTreeMap<Name, Name>,
    kafka: kafka::Pending,
    queue: queue::Pending,
    summary: OnceLock<Summary>,
}

/// Whether the node is a broker or a metadata node. Those of an original talk to each other over plain TCP.
fn is_in_cluster(node: Name) -> bool {
    trace::broker_id(node).is_some() || NodeName::of(node).is_metadata_node()
}

impl Traffic {
    /// Indexes an event that `state` already reflects. `events` are the earlier ones.
    pub(super) fn push(&mut self, events: &[Event], index: usize, event: &Event, state: &ClusterState) {
        self.summary.take();
        self.push_application(index, event);
        match event.kind {
            EventKind::HttpRequested { client, .. } => self.push_call(client, index, event),
            EventKind::FrameSent(frame) => self.push_sent_frame(index, event.node, frame),
            EventKind::FrameDelivered(frame) => self.queue.on_frame(frame, state),
            trace::queue_events!() => self.push_queue(events, index, event, state),
            _ => self.push_kafka(events, index, event, state),
        }
    }

    fn push_application(&mut self, index: usize, event: &Event) {
        match event.kind {
            EventKind::FrameSent(FrameInfo {
                peer, protocol: Protocol::Tcp | Protocol::Http, response: false, ..
            }) if !(is_in_cluster(event.node) && is_in_cluster(peer)) => {
                open(&mut self.connections, (event.node, peer), index).passed.add(event.at, 1);
            }
            EventKind::CallSent { .. } => self.requests.entry(event.node).or_default().add(event.at, 1),
            EventKind::Did { .. } => self.facts.entry(event.node).or_default().add(event.at, 1),
            EventKind::NodeStarted { incarnation } => {
                let readiness = if incarnation == 0 { "starting" } else { "recovering" };
                self.readiness.entry(event.node).or_default().set(index, readiness);
            }
            EventKind::ServerReady => self.readiness.entry(event.node).or_default().set(index, "ready"),
            _ => {}
        }
    }

    fn push_call(&mut self, caller: Name, index: usize, event: &Event) {
        open(&mut self.calls, (caller, event.node), index).passed.add(event.at, 1);
    }

    fn placement(&mut self, channel: Channel) -> &mut Placement {
        self.channels.entry(channel).or_default()
    }

    fn via(&self, channel: Channel, broker: Name) -> Via {
        Via { broker, leader: self.channels.get(&channel).and_then(|it| it.leaders.last()) }
    }

    /// The map's name for the peer of a broker. `label` names a peer that the trace knows only by its address.
    fn client_name(&mut self, peer: Name, index: usize, label: impl FnOnce() -> String) -> Name {
        if !is_address(peer) {
            return peer;
        }
        let name = Name::new(&label());
        self.outside.entry(name).or_insert(index);
        name
    }

    /// The name of a group's member. All members outside the trace share one.
    fn member_name(&mut self, peer: Name, index: usize, group: Name) -> Name {
        let name = self.client_name(peer, index, || format!("group {group}"));
        if name != peer {
            self.outside_groups.insert(name, group);
        }
        name
    }
}

/// Returns a route, and marks it as in use from the event `index` on.
fn open<K: Ord>(routes: &mut BTreeMap<K, Route>, key: K, index: usize) -> &mut Route {
    let route = routes.entry(key).or_default();
    route.is_open.set(index, true);
    route
}

fn is_address(peer: Name) -> bool {
    peer.as_str().parse::<IpAddr>().is_ok()
}

/// Whether a client records its own sends and polls.
fn is_built_in(client: Name, state: &ClusterState) -> bool {
    state.clients.contains_key(&client)
}

/// The nearest causes of an event, starting with the direct one. `events` are the earlier events.
fn causes<'a>(events: &'a [Event], event: &'a Event) -> impl Iterator<Item = &'a Event> {
    let cause = |event: &Event| {
        let index = event.cause.0.checked_sub(events.first()?.id.0)?;
        events.get(usize::try_from(index).ok()?)
    };
    std::iter::successors(cause(event), move |event| cause(event)).take(MAX_CAUSES)
}

fn delivered_frame(event: &Event) -> Option<FrameInfo> {
    match event.kind {
        EventKind::FrameDelivered(frame) => Some(frame),
        _ => None,
    }
}
