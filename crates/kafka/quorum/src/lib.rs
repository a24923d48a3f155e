//! The consensus behind Kafka's metadata log: who leads, what is committed, and when to stand for election.
//!
//! [`Replica`] is a plain struct without I/O. Followers fetch from the leader, as in the rest of Kafka, and a leader that a majority does
//! not fetch from resigns (KIP-595). A replica asks whether it would be elected before it disturbs a working leader (KIP-996).

mod epoch_election;
mod leader_state;
mod replica;

use std::time::Duration;

pub use replica::{Answer, Ballot, LeaderConflict, Now, Replica, Role, Stored};

/// Where a log ends. One that ends in a later epoch is ahead, however short it is.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct End {
    /// The epoch of the last record, 0 if there is none.
    pub epoch: i32,
    /// The offset of the next record.
    pub offset: i64,
}

/// What is wrong with a replica.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Flaws {
    /// A leader that no majority fetches from goes on leading (KAFKA-15489).
    pub isolated_leader_stays: bool,
    /// The only voter resigns as well when no one fetches from it (KAFKA-16144).
    pub lone_voter_resigns: bool,
}

/// How long a replica waits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Timing {
    /// `controller.quorum.fetch.timeout.ms`: for the leader's answer, before it doubts the leader.
    pub fetch: Duration,
}
