//! The Raft consensus of Kafka's metadata log: elections, leadership and the high watermark.
//!
//! [`Replica`] is a state machine without I/O. Followers fetch from the leader, as in the rest of Kafka, and a leader
//! resigns when a majority stops fetching (KIP-595). A replica holds a pre-vote before it raises the epoch, so that it
//! does not disrupt a working leader (KIP-996).

mod compat;
mod epoch_election;
mod leader_state;
mod replica;

use std::time::Duration;

#[allow(deprecated)]
pub use compat::{Answer, Ballot, End, Now, Stored};
pub use replica::{ElectionState, LeaderConflict, Replica, ReplicaContext, Role, VoteRequest, VoteResponse};

/// A log's end offset and last epoch. Ordered by epoch, then by offset: a log that ends in a later epoch is more up to
/// date, even if it is shorter.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct OffsetAndEpoch {
    /// The epoch of the last record, 0 if there is none.
    pub epoch: i32,
    /// The offset of the next record.
    pub offset: i64,
}

/// Historical bugs that can be switched on in a replica. All are off by default.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Flaws {
    /// A leader does not resign when a majority stops fetching (KAFKA-15489).
    pub isolated_leader_stays: bool,
    /// The leader of a single-voter quorum resigns because it receives no fetches (KAFKA-16144).
    pub lone_voter_resigns: bool,
}

/// A replica's configured timeouts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Timing {
    /// How long a follower waits for a successful fetch before it starts a pre-vote
    /// (`controller.quorum.fetch.timeout.ms`).
    pub fetch: Duration,
}
