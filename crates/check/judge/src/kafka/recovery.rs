//! The settings from which the deadlines of recoveries follow.

use sorted::{Map, Set};
use trace::Name;

/// The nodes of a Kafka cluster, and the longest time for each step of a recovery. All times are in nanoseconds.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct RecoverySpec {
    /// The brokers.
    pub brokers: Vec<Name>,
    /// The members of the ZooKeeper ensemble, or KRaft's controllers.
    pub voters: Vec<Name>,
    /// The time that is added to every deadline for round trips, syncs and buggify's delays.
    pub margin_ns: u64,
    /// The time for a connected majority of voters to elect a leader.
    pub election_ns: u64,
    /// The time after a broker's last heartbeat at which its session ends.
    pub session_ns: u64,
    /// The time for a broker to find the controller or the ensemble, and to register.
    pub registration_ns: u64,
    /// The time until a lost request between a broker and the controller is retried.
    pub control_retry_ns: u64,
    /// The time until a follower's lost fetch is retried.
    pub fetch_retry_ns: u64,
    /// The time until a leader removes a follower that does not catch up from the ISR.
    pub isr_shrink_ns: u64,
    /// The time until the controller learns of an ISR change. Only before Kafka 2.7 is that not immediate.
    pub isr_notification_ns: u64,
    /// The time until a lost or blocked WriteTxnMarkers request is retried.
    pub marker_retry_ns: u64,
    /// The time until a coordinator aborts an open transaction; `None` if the producers' timeouts are unknown.
    pub transaction_ns: Option<u64>,
    /// The highest `min.insync.replicas` that each topic has during the run.
    pub max_min_insync: Map<Name, i32>,
    /// The ids of the `isolate` faults that leave some nodes reachable.
    pub partial_isolations: Set<Name>,
    /// The topic of each `reassign` fault with a throttle, by the fault's id.
    pub throttles: Map<Name, Name>,
    /// The consumers that do nothing but fetch from leaders, each with the time until it gives up on one broker.
    pub readers: Map<Name, u64>,
}

impl RecoverySpec {
    /// Drops the deadlines that depend on the settings of clients, which a user's service chooses itself.
    pub fn ignore_client_settings(&mut self) {
        self.transaction_ns = None;
        self.readers.clear();
    }
}
