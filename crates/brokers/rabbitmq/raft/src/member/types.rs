//! Defines the configuration, the inputs and the outputs of a member.

use std::time::Duration;

use host::Time;

use crate::{Entry, MemberId, Message, Position, Record, Snapshot};

/// The settings of one member.
#[derive(Clone, Debug)]
pub struct Config {
    /// This member's id.
    pub id: MemberId,
    /// All members of the group, including this one.
    pub members: Vec<MemberId>,
    /// The interval at which a leader probes followers that are behind: 5 s in quorum queues, 1 s in Khepri.
    pub tick_interval: Duration,
    /// The failure detector's poll interval, which a long election timeout must exceed.
    pub poll_interval: Duration,
    /// The fewest applied entries between two snapshots, unless the entries are large (Ra's `min_snapshot_interval`).
    pub snapshot_interval: u64,
    /// The most entries in one AppendEntries (Ra's `max_append_entries_rpc_batch_size`).
    pub batch_entries: u64,
    /// The flaw `raft-log-divergence`: a follower adopts the leader's commit index without comparing the logs.
    pub commits_unmatched_entries: bool,
}

impl Config {
    /// Returns the settings of a quorum queue's member.
    pub fn new(id: MemberId, members: Vec<MemberId>) -> Config {
        let tick_interval = Duration::from_secs(5);
        Config {
            id,
            members,
            tick_interval,
            poll_interval: crate::POLL_INTERVAL,
            snapshot_interval: 4096,
            batch_entries: 128,
            commits_unmatched_entries: false,
        }
    }
}

/// The time of an input, and a random number for any timeout that the input starts.
#[derive(Clone, Copy, Debug)]
pub struct Now {
    /// The node's monotonic clock.
    pub time: Time,
    /// A fresh number, uniform over all 64 bits.
    pub random: u64,
}

/// A member's role in its term.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Role {
    /// The member accepts entries from a leader.
    Follower,
    /// The member runs a pre-vote round, without raising its term.
    Prospective,
    /// The member has raised its term and requests votes.
    Candidate,
    /// The member accepts commands.
    Leader,
}

/// The node's view of another member.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PeerStatus {
    /// The connection is established, or the failure detector has withdrawn its suspicion.
    Up,
    /// The failure detector suspects the peer's node. Followers of that peer start an election after 5 to 6 s.
    Suspected,
    /// The connection to the peer's node has ended. Followers of that peer start an election after 0.1 to 0.6 s.
    Down,
    /// The peer has announced a clean stop. Followers of that peer start an election within 0.1 s.
    Stopped,
}

/// An action that the node must carry out, in order.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Output {
    /// Send a message. The transport may drop it if there is no connection.
    Send {
        /// The receiver.
        to: MemberId,
        /// The message.
        message: Message,
    },
    /// Append a record to the write-ahead log, and call [`Member::on_written`](crate::Member::on_written) after the fsync.
    Write {
        /// The number of this write since the member was created, from 1.
        sequence: u64,
        /// The change.
        record: Record,
    },
    /// Apply a committed entry to the state machine. A leader's state is current once it has applied its own noop.
    Apply {
        /// The entry's index, which follows that of the previous `Apply` or `Restore`.
        index: u64,
        /// The entry.
        entry: Entry,
    },
    /// Replace the state machine's state: after a restart, or with the leader's snapshot.
    Restore(Snapshot),
    /// The member's role or term changed.
    RoleChanged {
        /// The new role.
        role: Role,
        /// The current term.
        term: u64,
        /// The end of the member's log.
        last: Position,
    },
    /// The member that accepts commands changed. Commands that are not applied yet may be lost.
    LeaderChanged(Option<MemberId>),
}

/// The error of a proposal to a member that is not the leader, or is transferring its leadership.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("this member is not the leader of its Raft group")]
pub struct NotLeader {
    /// The leader, if the member knows one.
    pub leader: Option<MemberId>,
}
