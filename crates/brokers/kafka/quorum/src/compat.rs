//! Deprecated names of renamed items, kept so that existing programs compile.

use std::time::Duration;

use crate::{ElectionState, OffsetAndEpoch, Replica, ReplicaContext, VoteRequest, VoteResponse};

/// Deprecated name of [`VoteResponse`].
#[deprecated(since = "0.3.0", note = "renamed to `VoteResponse`")]
pub type Answer = VoteResponse;

/// Deprecated name of [`VoteRequest`].
#[deprecated(since = "0.3.0", note = "renamed to `VoteRequest`")]
pub type Ballot = VoteRequest;

/// Deprecated name of [`OffsetAndEpoch`].
#[deprecated(since = "0.3.0", note = "renamed to `OffsetAndEpoch`")]
pub type End = OffsetAndEpoch;

/// Deprecated name of [`ReplicaContext`].
#[deprecated(since = "0.3.0", note = "renamed to `ReplicaContext`")]
pub type Now = ReplicaContext;

/// Deprecated name of [`ElectionState`].
#[deprecated(since = "0.3.0", note = "renamed to `ElectionState`")]
pub type Stored = ElectionState;

impl Replica {
    /// Deprecated name of [`Replica::follows_live_leader`].
    #[deprecated(since = "0.3.0", note = "renamed to `follows_live_leader`")]
    pub fn trusts_its_leader(&self, now: Duration) -> bool {
        self.follows_live_leader(now)
    }

    /// Deprecated name of [`Replica::is_leader`].
    #[deprecated(since = "0.3.0", note = "renamed to `is_leader`")]
    pub fn leads(&self) -> bool {
        self.is_leader()
    }

    /// Deprecated name of [`Replica::election_state`].
    #[deprecated(since = "0.3.0", note = "renamed to `election_state`")]
    pub fn stored(&self) -> ElectionState {
        self.election_state()
    }

    /// Deprecated name of [`Replica::next_deadline`].
    #[deprecated(since = "0.3.0", note = "renamed to `next_deadline`")]
    pub fn wakes_at(&self) -> Option<Duration> {
        self.next_deadline()
    }

    /// Deprecated name of [`Replica::pending_vote_request`].
    #[deprecated(since = "0.3.0", note = "renamed to `pending_vote_request`")]
    pub fn ballot(&self, end: OffsetAndEpoch) -> Option<(VoteRequest, Vec<i32>)> {
        self.pending_vote_request(end)
    }

    /// Deprecated name of [`Replica::handle_vote_request`].
    #[deprecated(since = "0.3.0", note = "renamed to `handle_vote_request`")]
    pub fn vote(&mut self, request: &VoteRequest, now: ReplicaContext) -> VoteResponse {
        self.handle_vote_request(request, now)
    }

    /// Deprecated name of [`Replica::handle_vote_response`].
    #[deprecated(since = "0.3.0", note = "renamed to `handle_vote_response`")]
    pub fn answered(&mut self, voter: i32, request: &VoteRequest, response: VoteResponse, now: ReplicaContext) {
        self.handle_vote_response(voter, request, response, now);
    }

    /// Deprecated name of [`Replica::observe_epoch`].
    #[deprecated(since = "0.3.0", note = "renamed to `observe_epoch`")]
    pub fn learn(&mut self, epoch: i32, leader: Option<i32>, now: ReplicaContext) -> bool {
        self.observe_epoch(epoch, leader, now)
    }

    /// Deprecated name of [`Replica::handle_fetch_response`].
    #[deprecated(since = "0.3.0", note = "renamed to `handle_fetch_response`")]
    pub fn fetched(&mut self, now: Duration) {
        self.handle_fetch_response(now);
    }

    /// Deprecated name of [`Replica::update_end_offset`].
    #[deprecated(since = "0.3.0", note = "renamed to `update_end_offset`")]
    pub fn reached(&mut self, replica: i32, end_offset: i64, now: Duration) -> bool {
        self.update_end_offset(replica, end_offset, now)
    }

    /// Deprecated name of [`Replica::high_watermark`].
    #[deprecated(since = "0.3.0", note = "renamed to `high_watermark`")]
    pub fn committed(&self) -> Option<i64> {
        self.high_watermark()
    }

    /// Deprecated name of [`Replica::poll_begin_quorum_epoch`].
    #[deprecated(since = "0.3.0", note = "renamed to `poll_begin_quorum_epoch`")]
    pub fn announce(&mut self, now: Duration) -> Vec<i32> {
        self.poll_begin_quorum_epoch(now)
    }

    /// Deprecated name of [`Replica::handle_begin_quorum_epoch_response`].
    #[deprecated(since = "0.3.0", note = "renamed to `handle_begin_quorum_epoch_response`")]
    pub fn acknowledged(&mut self, voter: i32, epoch: i32) {
        self.handle_begin_quorum_epoch_response(voter, epoch);
    }

    /// Deprecated name of [`Replica::handle_end_quorum_epoch`].
    #[deprecated(since = "0.3.0", note = "renamed to `handle_end_quorum_epoch`")]
    pub fn abandoned(&mut self, epoch: i32, backoff: Duration, now: ReplicaContext) {
        self.handle_end_quorum_epoch(epoch, backoff, now);
    }

    /// Deprecated name of [`Replica::preferred_successors`].
    #[deprecated(since = "0.3.0", note = "renamed to `preferred_successors`")]
    pub fn resignation(&self) -> Option<&[i32]> {
        self.preferred_successors()
    }
}
