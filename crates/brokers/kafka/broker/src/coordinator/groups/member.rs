//! A group member's state: its session, its protocols and its waiting requests.

use std::time::Duration;

use bytes::Bytes;
use host::Time;
use wire::kafka::ErrorCode;

use super::context::{GroupContext, JoinGroupResult, RequestId, SyncGroupResult};
use super::records::MemberValue;

/// A member of a group.
#[derive(Clone, PartialEq, Debug)]
pub struct Member {
    pub id: String,
    /// The `group.instance.id` of a static member (KIP-345).
    pub instance: Option<String>,
    pub client_id: String,
    pub client_host: String,
    /// How long a rebalance waits for the member to rejoin.
    pub rebalance_timeout: Duration,
    /// How long the member may go without a heartbeat.
    pub session_timeout: Duration,
    /// The supported protocols in order of preference, each with the member's metadata.
    pub protocols: Vec<(String, Bytes)>,
    pub assignment: Bytes,
    /// Whether the member's first JoinGroup is still waiting.
    pub is_new: bool,
    /// The waiting JoinGroup request.
    pub awaiting_join: Option<RequestId>,
    /// The waiting SyncGroup request.
    pub awaiting_sync: Option<RequestId>,
    /// The time at which the session expires without a heartbeat.
    pub session_deadline: Time,
}

impl Member {
    /// The member's metadata for a protocol.
    pub fn metadata(&self, protocol: &str) -> Option<&Bytes> {
        self.protocols.iter().find(|(name, _)| name == protocol).map(|(_, metadata)| metadata)
    }

    pub fn renew_session(&mut self, now: Time) {
        self.session_deadline = now + self.session_timeout;
    }

    /// The session's deadline. `None` while a request waits, because the member cannot send heartbeats then. A new
    /// member always has one, because its client may have died and left its first JoinGroup behind.
    pub fn deadline(&self) -> Option<Time> {
        (self.is_new || (self.awaiting_join.is_none() && self.awaiting_sync.is_none())).then_some(self.session_deadline)
    }

    /// Parks a JoinGroup. An older one fails with `REBALANCE_IN_PROGRESS`.
    pub fn wait_to_join(&mut self, request_id: RequestId, context: &mut GroupContext) {
        if let Some(older) = self.awaiting_join.replace(request_id) {
            context.complete_join(older, JoinGroupResult::from_error(&self.id, ErrorCode::RebalanceInProgress));
        }
    }

    /// Parks a SyncGroup. An older one fails with `REBALANCE_IN_PROGRESS`.
    pub fn wait_to_sync(&mut self, request_id: RequestId, context: &mut GroupContext) {
        if let Some(older) = self.awaiting_sync.replace(request_id) {
            context.complete_sync(older, SyncGroupResult::from_error(ErrorCode::RebalanceInProgress));
        }
    }

    /// Fails the member's waiting requests.
    pub fn fail_requests(&mut self, error: ErrorCode, context: &mut GroupContext) {
        if let Some(request_id) = self.awaiting_join.take() {
            context.complete_join(request_id, JoinGroupResult::from_error(&self.id, error));
        }
        if let Some(request_id) = self.awaiting_sync.take() {
            context.complete_sync(request_id, SyncGroupResult::from_error(error));
        }
    }

    /// The member's entry in the group's record.
    pub fn to_record(&self, protocol: Option<&str>, assignment: Bytes) -> MemberValue {
        let milliseconds = |duration: Duration| i32::try_from(duration.as_millis()).unwrap_or(i32::MAX);
        MemberValue {
            id: self.id.clone(),
            instance: self.instance.clone(),
            client_id: self.client_id.clone(),
            client_host: self.client_host.clone(),
            rebalance_timeout_ms: milliseconds(self.rebalance_timeout),
            session_timeout_ms: milliseconds(self.session_timeout),
            subscription: protocol.and_then(|it| self.metadata(it)).cloned().unwrap_or_default(),
            assignment,
        }
    }

    /// Restores a member from the group's record, with a new session.
    pub fn restore(value: MemberValue, protocol: &str, now: Time) -> Member {
        let duration = |ms: i32| Duration::from_millis(u64::try_from(ms).unwrap_or(0));
        let session_timeout = duration(value.session_timeout_ms);
        Member {
            id: value.id,
            instance: value.instance,
            client_id: value.client_id,
            client_host: value.client_host,
            rebalance_timeout: duration(value.rebalance_timeout_ms),
            session_timeout,
            protocols: vec![(protocol.to_owned(), value.subscription)],
            assignment: value.assignment,
            is_new: false,
            awaiting_join: None,
            awaiting_sync: None,
            session_deadline: now + session_timeout,
        }
    }
}
