//! The inputs and outputs of an operation on a group: settings, time, effects and results.

use std::time::Duration;

use bytes::Bytes;
use host::Time;
use sorted::Map;
use trace::EventKind;
use wire::kafka::ErrorCode;

use super::records::GroupValue;
use crate::Flaws;
use crate::config::{Settings, milliseconds};

/// Identifies a waiting request or a pending commit.
pub type RequestId = u64;

/// The broker settings that apply to groups.
#[derive(Clone, Debug)]
pub struct GroupConfig {
    /// `group.initial.rebalance.delay.ms`.
    pub initial_rebalance_delay: Duration,
    /// `group.max.size`.
    pub max_size: usize,
    /// `offsets.retention.minutes`, in ms.
    pub offsets_retention_ms: i64,
    pub flaws: Flaws,
}

impl GroupConfig {
    pub fn new(settings: &Settings, flaws: Flaws) -> GroupConfig {
        GroupConfig {
            initial_rebalance_delay: milliseconds(settings.group_initial_rebalance_delay_ms),
            max_size: usize::try_from(settings.group_max_size).unwrap_or(usize::MAX),
            offsets_retention_ms: settings.offsets_retention_minutes.saturating_mul(60_000),
            flaws,
        }
    }
}

/// The context of one operation on a group: provides the settings and the time, and collects the effects.
#[derive(Debug)]
pub struct GroupContext<'a> {
    pub config: &'a GroupConfig,
    /// The monotonic time.
    pub now: Time,
    /// The wall-clock time in ms since 1970.
    pub wall: i64,
    /// The effects to perform, in order.
    pub effects: Vec<Effect>,
}

/// An action that the runtime performs for a group.
#[derive(Clone, PartialEq, Debug)]
pub enum Effect {
    /// Emits a trace event.
    Emit(EventKind),
    /// Responds to a JoinGroup.
    Joined(RequestId, JoinGroupResult),
    /// Responds to a SyncGroup.
    Synced(RequestId, SyncGroupResult),
    /// Writes the group's record, and then calls `Group::on_stored` with the result.
    Store(GroupValue, AfterStore),
    /// Writes a consumer group's changed records. The operation's other effects wait until those are replicated.
    Write,
    /// Like `Write`, for a change of the group's type. Has the classic group before the upgrade or after the downgrade.
    Converted(GroupValue),
}

/// The step that follows the write of a group's record.
#[derive(Clone, PartialEq, Debug)]
pub enum AfterStore {
    Nothing,
    /// Sends the members their assignments.
    Assign {
        /// The generation that the assignments are for.
        generation: i32,
        /// The assignments by member id.
        assignments: Map<String, Bytes>,
    },
    /// Sends a static member its new id.
    Replace(Box<Replacement>),
}

/// A static member's change of id, with the previous values to restore if the write fails.
#[derive(Clone, PartialEq, Debug)]
pub struct Replacement {
    /// The `group.instance.id`.
    pub instance: String,
    /// The previous member id.
    pub old: String,
    /// The new member id.
    pub new: String,
    /// The previous client id and host.
    pub client: (String, String),
    /// The previous protocols.
    pub protocols: Vec<(String, Bytes)>,
    /// The previous session timeout.
    pub session_timeout: Duration,
    /// The previous rebalance timeout.
    pub rebalance_timeout: Duration,
    /// The group's previous leader.
    pub leader: String,
    /// Whether the client supports `skip_assignment` (KIP-814).
    pub supports_skip_assignment: bool,
}

/// The fields of a JoinGroup response.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct JoinGroupResult {
    pub error: ErrorCode,
    /// The generation, -1 with an error.
    pub generation: i32,
    pub protocol_type: Option<String>,
    /// The selected protocol.
    pub protocol: Option<String>,
    /// The leader's member id.
    pub leader: String,
    /// Whether the leader must skip computing an assignment (KIP-814).
    pub skip_assignment: bool,
    /// The requester's member id.
    pub member: String,
    /// All members, for the leader.
    pub members: Vec<JoinedMember>,
}

/// A member as listed in the leader's JoinGroup response.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct JoinedMember {
    pub id: String,
    /// The `group.instance.id`.
    pub instance: Option<String>,
    /// The member's metadata for the selected protocol.
    pub metadata: Bytes,
}

impl JoinGroupResult {
    pub fn from_error(member: &str, error: ErrorCode) -> JoinGroupResult {
        JoinGroupResult {
            error,
            generation: -1,
            protocol_type: None,
            protocol: None,
            leader: String::new(),
            skip_assignment: false,
            member: member.to_owned(),
            members: Vec::new(),
        }
    }
}

/// The fields of a SyncGroup response.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SyncGroupResult {
    pub error: ErrorCode,
    pub protocol_type: Option<String>,
    /// The selected protocol.
    pub protocol: Option<String>,
    pub assignment: Bytes,
}

impl SyncGroupResult {
    pub fn from_error(error: ErrorCode) -> SyncGroupResult {
        SyncGroupResult { error, protocol_type: None, protocol: None, assignment: Bytes::new() }
    }
}

impl<'a> GroupContext<'a> {
    pub fn new(config: &'a GroupConfig, now: Time, wall: i64) -> GroupContext<'a> {
        GroupContext { config, now, wall, effects: Vec::new() }
    }

    /// Queues a trace event.
    pub fn emit(&mut self, kind: EventKind) {
        self.effects.push(Effect::Emit(kind));
    }

    /// Queues a JoinGroup response.
    pub fn complete_join(&mut self, request_id: RequestId, result: JoinGroupResult) {
        self.effects.push(Effect::Joined(request_id, result));
    }

    /// Queues a SyncGroup response.
    pub fn complete_sync(&mut self, request_id: RequestId, result: SyncGroupResult) {
        self.effects.push(Effect::Synced(request_id, result));
    }
}
