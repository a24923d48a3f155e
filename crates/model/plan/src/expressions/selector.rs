//! Parses selectors, and resolves them to the nodes that a fault hits when it fires.

use std::fmt;

use super::call::{Call, quote_name};
use super::vocabulary::{NameKind, Vocabulary};
use crate::Problem;

/// Names nodes by their role at the moment a fault fires; resolved by [`Selector::resolve`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Selector {
    /// One node by name, such as `broker-1`.
    Node(String),
    /// All of a group: `brokers`, `zookeepers`, `clients`, or a client's name.
    Group(String),
    /// The leader of a topic's partition.
    Leader(String, u32),
    /// One random follower of a topic's partition; `all(follower(T/P))` selects every one.
    Follower(String, u32),
    /// The active controller.
    Controller,
    /// The leader of the ZooKeeper ensemble.
    ZkLeader,
    /// The leader of KRaft's metadata quorum.
    QuorumLeader,
    /// The coordinator of a consumer group.
    GroupCoordinator(String),
    /// The coordinator of a transactional id.
    TransactionCoordinator(String),
    /// One random node of the inner selector.
    Any(Box<Selector>),
    /// All nodes of the inner selector.
    All(Box<Selector>),
    /// The nodes of the inner selector, except those that `from` resolved to.
    Other(Box<Selector>),
    /// A random largest minority of the inner selector's nodes.
    Minority(Box<Selector>),
    /// A random smallest majority of the inner selector's nodes.
    Majority(Box<Selector>),
    /// The union of several selectors.
    List(Vec<Selector>),
    /// The leader of a queue, or the broker that holds a classic queue.
    QueueLeader(String),
    /// One random follower or mirror of a queue; `all(follower(QUEUE))` selects every one.
    QueueFollower(String),
    /// The leader of a queue broker's metadata store.
    MetadataLeader,
    /// The ActiveMQ broker that has the store's lock.
    Primary,
    /// One random ActiveMQ broker that is not the primary; `all(standby)` selects every one.
    Standby,
    /// The share coordinator of a share group's partition: the group, the topic and the partition.
    ShareCoordinator(String, String, u32),
    /// All nodes of a zone, as [`Plan::zones`](crate::Plan::zones) lists them.
    Zone(String),
}

/// The view of the running cluster on which selectors are resolved. Node names are those of `Plan::nodes`.
pub trait ClusterView {
    /// All nodes of a group, up or down: `brokers`, `zookeepers`, `clients`, or a client's name.
    fn nodes(&self, group: &str) -> Vec<String>;
    /// All nodes of a zone, up or down.
    fn zone(&self, _zone: &str) -> Vec<String> {
        Vec::new()
    }
    /// The partition's leader, if it has one.
    fn leader(&self, topic: &str, partition: u32) -> Option<String>;
    /// The partition's replicas except its leader, in assignment order.
    fn followers(&self, topic: &str, partition: u32) -> Vec<String>;
    /// The active controller.
    fn controller(&self) -> Option<String>;
    /// The ensemble's leader.
    fn zk_leader(&self) -> Option<String>;
    /// The leader of KRaft's metadata quorum.
    fn quorum_leader(&self) -> Option<String> {
        None
    }
    /// The broker that coordinates a group.
    fn group_coordinator(&self, group: &str) -> Option<String>;
    /// The broker that stores a share group's state of a partition.
    fn share_coordinator(&self, _group: &str, _topic: &str, _partition: u32) -> Option<String> {
        None
    }
    /// The broker that coordinates a transactional id.
    fn transaction_coordinator(&self, transactional_id: &str) -> Option<String>;
    /// The queue's leader, if it has one.
    fn queue_leader(&self, _queue: &str) -> Option<String> {
        None
    }
    /// The queue's members except its leader.
    fn queue_followers(&self, _queue: &str) -> Vec<String> {
        Vec::new()
    }
    /// The leader of a queue broker's metadata store.
    fn metadata_leader(&self) -> Option<String> {
        None
    }
    /// ActiveMQ's primary. While an old one that is cut off still runs, the one that became the primary last.
    fn primary(&self) -> Option<String> {
        None
    }
}

/// A source of random numbers. Implemented for every `FnMut(usize) -> usize`.
pub trait Draw {
    /// A number below `bound`, which is never 0.
    fn below(&mut self, bound: usize) -> usize;
}

impl<F: FnMut(usize) -> usize> Draw for F {
    fn below(&mut self, bound: usize) -> usize {
        self(bound)
    }
}

impl Selector {
    /// Converts a call, which may use the roles of `vocabulary`.
    pub(crate) fn from_call(vocabulary: &dyn Vocabulary, call: &Call) -> Result<Self, Problem> {
        if let Some(of_system) = vocabulary.parse_role(call)? {
            return Ok(of_system);
        }
        if !call.has_parentheses {
            let name = call.name.clone();
            return Ok(if is_node_name(&name) { Selector::Node(name) } else { Selector::Group(name) });
        }
        let argument = call.only_argument()?;
        let inner = || Self::from_call(vocabulary, argument).map(Box::new);
        Ok(match call.name.as_str() {
            "any" => Selector::Any(inner()?),
            "all" => Selector::All(inner()?),
            "other" => Selector::Other(inner()?),
            "minority" => Selector::Minority(inner()?),
            "majority" => Selector::Majority(inner()?),
            "zone" => Selector::Zone(argument.word()?),
            "rack" | "az" => {
                let help = format!("write `zone({})`, which selects all nodes of that rack", argument.name);
                return Err(Problem::with_help(format!("unknown selector `{}`", call.name), help));
            }
            name => return Err(unknown(vocabulary, name)),
        })
    }

    /// The nodes selected now, without duplicates; empty when there is no such node at this moment.
    ///
    /// `from` are the nodes that the fault's `from` (or, for `isolate`, `node`) resolved to, which `other` leaves out.
    pub fn resolve(&self, view: &dyn ClusterView, draw: &mut dyn Draw, from: &[String]) -> Vec<String> {
        match self {
            Selector::Follower(..) | Selector::QueueFollower(_) | Selector::Standby => {
                sample(self.candidates(view, draw, from), 1, draw)
            }
            _ => self.candidates(view, draw, from),
        }
    }

    /// All nodes that the selector can resolve to.
    fn candidates(&self, view: &dyn ClusterView, draw: &mut dyn Draw, from: &[String]) -> Vec<String> {
        match self {
            Selector::Node(name) => vec![name.clone()],
            Selector::Group(name) => view.nodes(name),
            Selector::Zone(name) => view.zone(name),
            Selector::Leader(topic, partition) => view.leader(topic, *partition).into_iter().collect(),
            Selector::Follower(topic, partition) => view.followers(topic, *partition),
            Selector::Controller => view.controller().into_iter().collect(),
            Selector::ZkLeader => view.zk_leader().into_iter().collect(),
            Selector::QuorumLeader => view.quorum_leader().into_iter().collect(),
            Selector::GroupCoordinator(group) => view.group_coordinator(group).into_iter().collect(),
            Selector::ShareCoordinator(group, topic, partition) => {
                view.share_coordinator(group, topic, *partition).into_iter().collect()
            }
            Selector::TransactionCoordinator(id) => view.transaction_coordinator(id).into_iter().collect(),
            Selector::QueueLeader(queue) => view.queue_leader(queue).into_iter().collect(),
            Selector::QueueFollower(queue) => view.queue_followers(queue),
            Selector::MetadataLeader => view.metadata_leader().into_iter().collect(),
            Selector::Primary => view.primary().into_iter().collect(),
            Selector::Standby => {
                let primary = view.primary();
                view.nodes("brokers").into_iter().filter(|name| Some(name) != primary.as_ref()).collect()
            }
            Selector::Any(inner) => sample(inner.candidates(view, draw, from), 1, draw),
            Selector::All(inner) => inner.candidates(view, draw, from),
            Selector::Other(inner) => {
                inner.candidates(view, draw, from).into_iter().filter(|name| !from.contains(name)).collect()
            }
            Selector::Minority(inner) => {
                let all = inner.candidates(view, draw, from);
                let size = all.len().saturating_sub(1) / 2;
                sample(all, size, draw)
            }
            Selector::Majority(inner) => {
                let all = inner.candidates(view, draw, from);
                let size = if all.is_empty() { 0 } else { all.len() / 2 + 1 };
                sample(all, size, draw)
            }
            Selector::List(parts) => {
                let mut all: Vec<String> = Vec::new();
                for name in parts.iter().flat_map(|part| part.resolve(view, draw, from)) {
                    if !all.contains(&name) {
                        all.push(name);
                    }
                }
                all
            }
        }
    }

    /// Whether this selector itself, and not one inside it, names queue brokers.
    pub fn names_brokers(&self) -> bool {
        match self {
            Selector::Node(name) => name.rsplit_once('-').is_some_and(|(stem, _)| stem == "broker"),
            Selector::Group(name) => name == "brokers",
            Selector::QueueLeader(_) | Selector::QueueFollower(_) | Selector::MetadataLeader => true,
            _ => matches!(self, Selector::Primary | Selector::Standby),
        }
    }

    /// Calls `visit` on this selector and all those inside it.
    pub fn walk(&self, visit: &mut dyn FnMut(&Selector)) {
        visit(self);
        match self {
            Selector::Any(inner)
            | Selector::All(inner)
            | Selector::Other(inner)
            | Selector::Minority(inner)
            | Selector::Majority(inner) => inner.walk(visit),
            Selector::List(parts) => parts.iter().for_each(|part| part.walk(visit)),
            _ => {}
        }
    }
}

/// Keeps `size` random elements of `nodes`, in their original order.
fn sample(mut nodes: Vec<String>, size: usize, draw: &mut dyn Draw) -> Vec<String> {
    while nodes.len() > size {
        nodes.remove(draw.below(nodes.len()));
    }
    nodes
}

fn is_node_name(name: &str) -> bool {
    name.rsplit_once('-').is_some_and(|(stem, number)| {
        !stem.is_empty() && !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit())
    })
}

fn unknown(vocabulary: &dyn Vocabulary, name: &str) -> Problem {
    let names = vocabulary.selectors().iter().map(|selector| selector.name);
    vocabulary.explain(NameKind::Selector, name, crate::diagnostics::diagnostic::unknown("selector", name, names))
}

impl fmt::Display for Selector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Selector::Node(name) | Selector::Group(name) => f.write_str(name),
            Selector::Leader(topic, partition) => write!(f, "leader({topic}/{partition})"),
            Selector::Follower(topic, partition) => write!(f, "follower({topic}/{partition})"),
            Selector::Zone(name) => write!(f, "zone({name})"),
            Selector::Controller => f.write_str("controller"),
            Selector::ZkLeader => f.write_str("zk-leader"),
            Selector::QuorumLeader => f.write_str("quorum-leader"),
            Selector::GroupCoordinator(group) => write!(f, "group-coordinator({group})"),
            Selector::ShareCoordinator(group, topic, partition) => {
                write!(f, "share-coordinator({group}, {topic}/{partition})")
            }
            Selector::TransactionCoordinator(id) => write!(f, "transaction-coordinator({id})"),
            Selector::QueueLeader(queue) => write!(f, "leader({})", quote_name(queue)),
            Selector::QueueFollower(queue) => write!(f, "follower({})", quote_name(queue)),
            Selector::MetadataLeader => f.write_str("metadata-leader"),
            Selector::Primary => f.write_str("primary"),
            Selector::Standby => f.write_str("standby"),
            Selector::Any(inner) => write!(f, "any({inner})"),
            Selector::All(inner) => write!(f, "all({inner})"),
            Selector::Other(inner) => write!(f, "other({inner})"),
            Selector::Minority(inner) => write!(f, "minority({inner})"),
            Selector::Majority(inner) => write!(f, "majority({inner})"),
            Selector::List(parts) => {
                let parts: Vec<String> = parts.iter().map(Selector::to_string).collect();
                f.write_str(&parts.join(", "))
            }
        }
    }
}
