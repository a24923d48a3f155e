//! Reads the file in which a running node reports its own view. `status.erl` writes it.
//!
//! ```text
//! process 17                 the node's process id
//! nodes 3                    the nodes that it is connected to, and itself
//! member / follower 2 40     a Raft member: queue or `/` for the metadata store, role, term, applied index
//! queue mail 1,2,3           a queue in the metadata, with its brokers
//! leader mail 12             a queue that this node serves, with its depth
//! ```

use sorted::Map;
use trace::{BrokerList, Name, QuorumRole};

use crate::machines::Machines;

/// The file's name in a machine's folder.
pub const FILE: &str = "status";

/// One node's view.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Status {
    pub process: u32,
    pub nodes: usize,
    /// The node's member of the metadata store. RabbitMQ 3.10 has none.
    pub metadata: Option<Member>,
    pub queues: Map<Name, BrokerList>,
    /// The node's members of quorum queues.
    pub members: Map<Name, Member>,
    /// The depth of each queue that the node serves.
    pub led: Map<Name, usize>,
}

/// A member of a Raft group.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Member {
    pub role: QuorumRole,
    /// The term of the last applied entry.
    pub term: u64,
    pub applied: u64,
}

impl Status {
    /// The latest status of a machine's running process; `None` until that process has finished starting.
    pub fn read(machines: &Machines, name: &str) -> Option<Status> {
        let text = std::fs::read_to_string(machines.folder(name).join(FILE)).ok()?;
        let status = Status::parse(&text).unwrap_or_else(|| panic!("{name} wrote an invalid status: {text}"));
        (machines.process_id(name) == Some(status.process)).then_some(status)
    }

    pub fn parse(text: &str) -> Option<Status> {
        let mut status = Status::default();
        for line in text.lines() {
            match line.split_whitespace().collect::<Vec<_>>()[..] {
                ["process", id] => status.process = id.parse().ok()?,
                ["nodes", count] => status.nodes = count.parse().ok()?,
                ["queue", name, brokers] => _ = status.queues.insert(Name::new(name), parse_brokers(brokers)?),
                ["leader", name, depth] => _ = status.led.insert(Name::new(name), depth.parse().ok()?),
                ["member", name, role, term, applied] => {
                    let member =
                        Member { role: parse_role(role), term: term.parse().ok()?, applied: applied.parse().ok()? };
                    match name {
                        "/" => status.metadata = Some(member),
                        _ => _ = status.members.insert(Name::new(name), member),
                    }
                }
                _ => return None,
            }
        }
        Some(status)
    }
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
        assert!(Status::parse("process 7\nqueue mail 1,2\nmember / pre_vote 1 2\n").is_some());
        for line in
            ["alarm disk", "queue mail 0", "queue mail 1,2,3,4,5,6,7,8,9", "leader mail", "member mail leader 1 x"]
        {
            assert_eq!(Status::parse(line), None, "{line}");
        }
    }
}
