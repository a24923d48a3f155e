//! Reads the lines in which a running node reports its own view. `status.erl` writes them.
//!
//! ```text
//! process 17                      the node's process id
//! nodes 3                         the nodes that it is connected to, and itself
//! peer 2                          another broker that it counts as running
//! alarm disk                      an alarm that this node has raised
//! member / follower 2 40          a Raft member: queue or `/` for the metadata store, role, term, applied index
//! queue mail 1,2,3 quorum true    a queue in the metadata: its brokers, its type, and whether it is durable
//! leader mail 12                  a queue that this node serves, with its depth
//! stopped minority                the node does not serve: because of `pause_minority`, or for an `other` reason
//! ```
//!
//! The names of queues are percent-encoded.

use sorted::{Map, Set};
use trace::{BrokerList, Name, QueueType, QuorumRole, broker_name};

/// The Erlang expressions that start the reports.
pub const SCRIPT: &str = include_str!("status.erl");

/// One node's view.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Status {
    /// The id of the node's process.
    pub process: u32,
    /// The number of nodes that it is connected to, and itself.
    pub nodes: usize,
    /// Whether each other broker counts as running. A report names only those that do.
    pub(super) peers: Map<Name, bool>,
    pub(super) alarms: Set<Name>,
    pub(super) is_stopped: bool,
    pub(super) is_in_minority: bool,
    /// The node's member of the metadata store. A cluster with Mnesia has none.
    pub(super) metadata: Option<Member>,
    pub(super) queues: Map<Name, Queue>,
    /// The node's members of quorum queues.
    pub(super) members: Map<Name, Member>,
    /// The depth of each queue that the node serves.
    pub(super) led: Map<Name, usize>,
}

/// A queue in the metadata.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Queue {
    pub brokers: BrokerList,
    pub queue_type: QueueType,
    pub durable: bool,
}

/// A member of a Raft group.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Member {
    pub role: QuorumRole,
    /// The term of the last applied entry.
    pub term: u64,
    pub applied: u64,
}

impl Status {
    /// Returns `None` for a text with an unknown or malformed line.
    pub fn parse(text: &str) -> Option<Status> {
        let mut status = Status::default();
        for line in text.lines() {
            match line.split_whitespace().collect::<Vec<_>>()[..] {
                ["process", id] => status.process = id.parse().ok()?,
                ["nodes", count] => status.nodes = count.parse().ok()?,
                ["peer", id] => status.peers.extend(parse_brokers(id)?.iter().map(|id| (broker_name(id), true))),
                ["alarm", resource] => _ = status.alarms.insert(Name::new(resource)),
                ["stopped", reason] => (status.is_stopped, status.is_in_minority) = (true, reason == "minority"),
                ["queue", name, brokers, kind @ ("classic" | "quorum"), durable] => {
                    let queue_type = if kind == "quorum" { QueueType::Quorum } else { QueueType::Classic };
                    let queue = Queue { brokers: parse_brokers(brokers)?, queue_type, durable: durable.parse().ok()? };
                    status.queues.insert(parse_name(name)?, queue);
                }
                ["leader", name, depth] => _ = status.led.insert(parse_name(name)?, depth.parse().ok()?),
                ["member", name, role, term, applied] => {
                    let member =
                        Member { role: parse_role(role), term: term.parse().ok()?, applied: applied.parse().ok()? };
                    match name {
                        "/" => status.metadata = Some(member),
                        _ => _ = status.members.insert(parse_name(name)?, member),
                    }
                }
                _ => return None,
            }
        }
        Some(status)
    }
}

fn parse_name(encoded: &str) -> Option<Name> {
    let mut parts = encoded.split('%');
    let mut bytes = parts.next()?.as_bytes().to_vec();
    for part in parts {
        let (digits, rest) = part.split_at_checked(2)?;
        bytes.push(u8::from_str_radix(digits, 16).ok()?);
        bytes.extend(rest.bytes());
    }
    Some(Name::new(&String::from_utf8_lossy(&bytes)))
}

fn parse_brokers(list: &str) -> Option<BrokerList> {
    let ids: Vec<i32> =
        list.split(',').map(|id| id.parse().ok().filter(|id| (1..=255).contains(id))).collect::<Option<_>>()?;
    (ids.len() <= BrokerList::CAPACITY).then(|| BrokerList::new(ids))
}

/// Ra's other states, such as `await_condition` and `receive_snapshot`, are those of a follower.
fn parse_role(state: &str) -> QuorumRole {
    match state {
        "leader" => QuorumRole::Leader,
        "candidate" => QuorumRole::Candidate,
        "pre_vote" => QuorumRole::Prospective,
        _ => QuorumRole::Follower,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_status_with_an_unknown_or_malformed_line_is_refused() {
        assert!(Status::parse("process 7\nqueue mail 1,2 quorum true\nmember / pre_vote 1 2\n").is_some());
        let queues = ["queue mail 0 classic true", "queue mail 1,2,3,4,5,6,7,8,9 quorum true", "queue mail 1"];
        for line in queues.into_iter().chain(["load 3", "leader mail", "leader a%2 1", "member mail leader 1 x"]) {
            assert_eq!(Status::parse(line), None, "{line}");
        }
    }

    #[test]
    fn the_name_of_a_queue_is_decoded() {
        let status = Status::parse("leader a%20%C3%A4%2F 1").unwrap();
        assert_eq!(status.led.keys().map(|it| it.as_str()).collect::<Vec<_>>(), ["a ä/"]);
    }

    #[test]
    fn no_shortened_or_changed_status_makes_the_parser_panic() {
        let text = "peer 2\nqueue m%C3%A4 1,2 quorum true\nmember m leader 1 2\nleader m 3\nstopped other";
        for (index, inserted) in (0..text.len()).flat_map(|index| ["", "%", "ä", " ", ",", "-"].map(|it| (index, it)))
        {
            let is_valid = |text: &str| Status::parse(text).is_some();
            assert!(!is_valid(&format!("{}{inserted}{}\nx", &text[..index], &text[index + 1..])));
        }
    }
}
