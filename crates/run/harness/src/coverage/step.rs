//! Abstracts a rare event to its subject, its kind and the few fields that have a small range.

use trace::{Event, EventKind, Impact, Name, NodeName};

use super::reached::{Subject, bucket, hash, hash_text};

/// Whether coverage reads this kind: not traffic, a service's own output or a finding.
#[inline]
pub fn is_rare(kind: &EventKind) -> bool {
    use EventKind as K;
    match kind {
        K::FrameHeld(_)
        | K::VoteGranted { .. }
        | K::MetadataSnapshotTaken { .. }
        | K::ControlledShutdownBegan { .. }
        | K::EligibleReplicasStored { .. } => true,
        K::ShareRecordReceived { .. }
        | K::ShareRecordProcessed { .. }
        | K::Did { .. }
        | K::ProgramPrinted { .. }
        | K::HttpRequested { .. }
        | K::QueryRan { .. }
        | K::CallSent { .. }
        | K::CallEnded { .. }
        | K::MayHaveDone { .. }
        | K::StepReached { .. }
        | K::FaultWithoutEffect { .. }
        | K::NoteShown { .. }
        | K::Violation { .. }
        | K::RunEnded => false,
        _ => kind.impact() == Impact::Anything,
    }
}

pub fn subject_of(event: &Event) -> Subject {
    use EventKind as K;
    match &event.kind {
        kind if kind.is_client_event() => Subject::Client(event.node),
        K::PartitionCreated { partition, .. }
        | K::ReplicasPlaced { partition, .. }
        | K::EligibleReplicasStored { partition, .. }
        | K::LeadershipDecided { partition, .. } => Subject::Partition(*partition),
        K::BrokerFenced { broker, .. }
        | K::BrokerUnfenced { broker, .. }
        | K::ControlledShutdownBegan { broker, .. } => Subject::Broker(trace::broker_name(*broker)),
        K::GroupStateChanged { group, .. }
        | K::GroupTypeChanged { group, .. }
        | K::MemberJoined { group, .. }
        | K::MemberLeft { group, .. }
        | K::MemberSynced { group, .. }
        | K::MemberAssigned { group, .. }
        | K::MemberReconciled { group, .. }
        | K::TargetAssigned { group, .. }
        | K::OffsetCommitRefused { group, .. }
        | K::OffsetForgotten { group, .. }
        | K::OffsetServed { group, .. } => Subject::Group(*group),
        K::TransactionStored { id, .. } | K::TransactionTimedOut { id, .. } => Subject::Transaction(*id),
        K::SharePartitionLoaded { group, partition, .. }
        | K::ShareRecordsAcquired { group, partition, .. }
        | K::ShareRecordsSettled { group, partition, .. }
        | K::ShareLocksRenewed { group, partition, .. }
        | K::ShareStateStored { group, partition, .. } => Subject::SharePartition(*group, *partition),
        K::QueueDeclared { queue, .. }
        | K::QueueDeleted { queue, .. }
        | K::QueueLeaderStarted { queue, .. }
        | K::QueueLeaderStopped { queue }
        | K::QueueRecovered { queue, .. }
        | K::ConsumerAdded { queue, .. }
        | K::ConsumerRemoved { queue, .. }
        | K::MessageRemoved { queue, .. }
        | K::DuplicateSuppressed { queue, .. } => Subject::Queue(*queue),
        K::RaftRoleChanged { group, .. } => Subject::RaftMember(event.node, *group),
        K::StoreLockChanged { .. } | K::PrimaryChanged { .. } => Subject::Lock,
        kind => kind.partition().map_or_else(|| subject_of_node(event.node), |it| Subject::Replica(event.node, it)),
    }
}

fn subject_of_node(node: Name) -> Subject {
    match NodeName::of(node).group() {
        NodeName::BROKER => Subject::Broker(node),
        NodeName::CONTROLLER | NodeName::ZOOKEEPER => Subject::QuorumMember(node),
        NodeName::STORE => Subject::Lock,
        _ => Subject::Client(node),
    }
}

/// The hash of the event's error. The event's kind names the API, unless the event has a field for it.
pub fn error_of(kind: &EventKind) -> Option<u64> {
    use EventKind as K;
    Some(match kind {
        K::ControlRefused { api, error, .. } => hash(&[api.digest(), hash_text(error.as_str())]),
        K::RequestTimedOut { api, .. } => api.digest(),
        K::ShareAcknowledged { error, .. } if error.as_str().is_empty() => return None,
        K::ProduceRefused { error, .. }
        | K::OffsetCommitRefused { error, .. }
        | K::CommitFailed { error, .. }
        | K::RecordFailed { error, .. }
        | K::RecordUnknown { error, .. }
        | K::ClientFailed { error }
        | K::FetchStopped { error, .. }
        | K::FatalError { error, .. }
        | K::ShareAcknowledged { error, .. }
        | K::AmqpError { condition: error, .. } => hash_text(error.as_str()),
        K::AmqpException { code, .. } => u64::from(*code),
        K::PublishFailed { reason, will_retry, .. } => hash(&[*reason as u64, u64::from(*will_retry)]),
        _ => return None,
    })
}

/// The hash of the event's role, reason or API.
pub fn detail_of(kind: &EventKind) -> u64 {
    use EventKind as K;
    match kind {
        K::NodeStopped { reason } => *reason as u64,
        K::FrameHeld(frame) => hash(&[frame.api.digest(), u64::from(frame.response)]),
        K::ZabRoleChanged { role, .. } => *role as u64,
        K::QuorumRoleChanged { role, .. } | K::RaftRoleChanged { role, .. } => *role as u64,
        K::ControlApplied { api, .. } => api.digest(),
        K::LeadershipDecided { leader, unclean, .. } => hash(&[u64::from(*leader < 0), u64::from(*unclean)]),
        K::ReplicasPlaced { adding, removing, .. } => hash(&[bucket(adding.len(), 1), bucket(removing.len(), 1)]),
        K::Truncated { to, from, .. } => u64::from(to < from),
        K::UnsyncedLost { pages_lost, entries_lost, .. } => {
            hash(&[(*pages_lost).min(1).into(), (*entries_lost).min(1).into()])
        }
        K::GroupStateChanged { state, .. } => *state as u64,
        K::GroupTypeChanged { group_type, .. } => *group_type as u64,
        K::MemberJoined { instance, .. } => u64::from(instance.as_str().is_empty()),
        K::MemberReconciled { revoking, .. } => bucket(revoking.len(), 1),
        K::TransactionStored { state, .. } => *state as u64,
        K::ShareRecordsSettled { outcome, .. } | K::ShareAcknowledged { outcome, .. } => *outcome as u64,
        K::MessageRemoved { reason, dead_letter, .. } => hash(&[*reason as u64, *dead_letter as u64]),
        K::PeerStatusChanged { detector, reachable, .. } => hash(&[*detector as u64, u64::from(*reachable)]),
        K::QueueRecovered { entries, .. } => bucket(entries.len(), 1),
        K::Mark { mark: text }
        | K::MemberLeft { reason: text, .. }
        | K::OffsetForgotten { reason: text, .. }
        | K::PositionReset { reason: text, .. }
        | K::SubscriptionEnded { reason: text, .. }
        | K::QueueDeleted { reason: text, .. }
        | K::StoreLockChanged { reason: text, .. } => hash_text(text.as_str()),
        K::SessionEnded { expired: flag, .. }
        | K::LogLoaded { clean: flag, .. }
        | K::ReplicaStopped { deleted: flag, .. }
        | K::PartitionsRevoked { lost: flag, .. }
        | K::TransactionMarked { committed: flag, .. }
        | K::TransactionEnded { committed: flag, .. }
        | K::PublisherBlocked { blocked: flag }
        | K::AlarmChanged { active: flag, .. }
        | K::MinorityPauseChanged { paused: flag }
        | K::PrimaryChanged { is_primary: flag } => u64::from(*flag),
        _ => 0,
    }
}
