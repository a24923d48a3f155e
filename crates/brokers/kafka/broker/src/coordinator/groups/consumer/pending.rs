//! The state of a consumer group's writes: the group that the log has, and the operations that wait.

use tokio::sync::oneshot;
use trace::EventId;
use wire::kafka::ErrorCode;

use super::group::ConsumerGroup;
use crate::coordinator::groups::context::{Effect, JoinGroupResult, SyncGroupResult};
use crate::coordinator::groups::records::GroupValue;

/// The writes of one group, which happen one at a time. Exists while the group is a consumer group in memory or in the
/// log.
#[derive(Default)]
pub struct WriteState {
    /// The consumer group that the leader's log has.
    pub stored: Option<Box<ConsumerGroup>>,
    /// The operations since the running write began. `None` if no write is running.
    pub next: Option<PendingWrite>,
}

/// The operations that wait for one write.
#[derive(Default)]
pub struct PendingWrite {
    pub effects: Vec<Effect>,
    /// The cause of the last operation with effects.
    pub cause: Option<EventId>,
    /// The waiting ConsumerGroupHeartbeat requests.
    pub waiters: Vec<oneshot::Sender<Result<EventId, ErrorCode>>>,
}

impl PendingWrite {
    /// The classic side of the last conversion.
    pub fn classic_record(&self) -> Option<&GroupValue> {
        self.effects.iter().rev().find_map(|effect| match effect {
            Effect::Converted(value) => Some(value),
            _ => None,
        })
    }

    /// Fails the waiting heartbeats, and returns the error responses to JoinGroup and SyncGroup.
    pub fn fail(self, error: ErrorCode) -> impl Iterator<Item = Effect> {
        self.waiters.into_iter().for_each(|waiter| _ = waiter.send(Err(error)));
        self.effects.into_iter().filter_map(move |effect| match effect {
            Effect::Joined(request_id, _) => Some(Effect::Joined(request_id, JoinGroupResult::from_error("", error))),
            Effect::Synced(request_id, _) => Some(Effect::Synced(request_id, SyncGroupResult::from_error(error))),
            _ => None,
        })
    }
}
