//! The fixed times within recoveries, in nanoseconds.

pub(super) use judge::RecoveryTimeouts;

pub(super) const SECOND: u64 = 1_000_000_000;
/// The time for which ActiveMQ's store keeps the lock of a silent broker, with the time that it needs to notice the silence.
pub(super) const LEASE: u64 = 96 * SECOND;
/// The time that a broker needs to give up one attempt to reach the store.
pub(super) const STORE_CONNECT: u64 = 16 * SECOND;
/// Erlang's `net_setuptime`, and the pause between two attempts to connect.
pub(super) const NODE_CONNECT: u64 = 8 * SECOND;
/// `quorum_tick_interval`, at which a follower restarts an election that a late message has cancelled.
const RAFT_TICK: u64 = 5 * SECOND;
/// `khepri_default_timeout`, for which a change waits if a deposed leader of the metadata store has taken it.
pub(super) const METADATA_TIMEOUT: u64 = 30 * SECOND;
/// The time beyond the net tick for which a synchronous command waits if a deposed leader of a quorum queue has taken it.
pub(super) const COMMAND_TIMEOUT_MARGIN: u64 = 5 * SECOND;
/// The longest sequence of election timeouts: the wait for the leader, a pre-vote of a member with a short log, and a lost request.
const ELECTION_ROUNDS: u64 = 3;

/// The time from the suspicion of a leader to the election of the next.
pub(super) fn election(timeouts: &RecoveryTimeouts) -> u64 {
    RAFT_TICK + ELECTION_ROUNDS * (timeouts.poll_interval + SECOND)
}
