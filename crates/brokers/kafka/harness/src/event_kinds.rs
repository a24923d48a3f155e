//! Names the events of a Kafka cluster as `events(KIND)` does.

use trace::{EventKind, GroupState, QuorumRole, TransactionState, ZabRole};

/// The event's kind in Kafka's catalogue, if it has one. `is_metadata_node` is asked about the event's node.
pub fn kind_of(kind: &EventKind, is_metadata_node: impl Fn() -> bool) -> Option<&'static str> {
    use EventKind as K;
    Some(match kind {
        K::QuorumRoleChanged { role: QuorumRole::Prospective | QuorumRole::Candidate, .. }
        | K::ZabRoleChanged { role: ZabRole::Looking, .. } => "candidacy",
        K::VoteGranted { .. } => "vote",
        K::QuorumRoleChanged { role: QuorumRole::Leader, .. } | K::ZabRoleChanged { role: ZabRole::Leading, .. } => {
            "quorum-election"
        }
        // Brokers copy the metadata log too.
        K::MetadataAppended { .. } if is_metadata_node() => "metadata-append",
        K::MetadataFlushed { .. } if is_metadata_node() => "metadata-flush",
        K::MetadataCommitted { .. } if is_metadata_node() => "metadata-commit",
        K::MetadataTruncated { .. } => "metadata-truncation",
        K::MetadataSnapshotTaken { .. } => "snapshot",
        K::MetadataSnapshotLoaded { .. } => "snapshot-load",
        K::ZnodeChanged { .. } => "znode-change",
        K::ControllerElected { .. } => "controller-election",
        K::BrokerRegistered { .. } => "registration",
        K::BrokerFenced { .. } | K::SessionEnded { expired: true, .. } => "fencing",
        K::BrokerUnfenced { .. } => "unfencing",
        K::LeadershipDecided { .. } => "leader-election",
        K::BecameLeader { .. } => "become-leader",
        K::BecameFollower { .. } => "become-follower",
        K::Appended { leading: true, .. } => "append",
        K::Appended { leading: false, .. } => "replication",
        K::HighWatermarkMoved { leading: true, .. } => "high-watermark",
        K::ProduceAcked { .. } => "produce-ack",
        K::Truncated { .. } => "truncation",
        K::IsrProposed { .. } => "isr-proposal",
        K::IsrChanged { .. } => "isr-change",
        K::LogLoaded { .. } => "log-recovery",
        K::LogCleaned { .. } => "log-cleaning",
        K::ControlledShutdownBegan { .. } => "controlled-shutdown",
        K::LogsClosed => "logs-closed",
        K::ReplicasPlaced { .. } => "reassignment",
        K::PartitionCreated { .. } => "partition-creation",
        K::TopicDeleted { .. } => "topic-deletion",
        K::CoordinatorLoaded { .. } => "coordinator-load",
        K::GroupStateChanged { state: GroupState::PreparingRebalance | GroupState::Assigning, .. } => "rebalance-start",
        K::GroupStateChanged { state: GroupState::CompletingRebalance, .. } => "generation",
        K::GroupStateChanged { state: GroupState::Stable, .. } => "rebalance-end",
        K::MemberJoined { .. } => "member-join",
        K::MemberSynced { .. } => "member-sync",
        K::MemberLeft { .. } => "member-leave",
        K::TargetAssigned { .. } => "target-assignment",
        K::MemberReconciled { .. } => "reconciliation",
        K::OffsetCommitted { .. } => "offset-commit",
        K::TransactionStored { state, .. } => match state {
            TransactionState::Empty => "transaction-init",
            TransactionState::Ongoing => "transaction-ongoing",
            TransactionState::PrepareCommit => "prepare-commit",
            TransactionState::PrepareAbort => "prepare-abort",
            TransactionState::CompleteCommit => "complete-commit",
            TransactionState::CompleteAbort => "complete-abort",
        },
        K::OffsetsStaged { .. } => "transaction-offsets",
        K::TransactionMarked { .. } => "marker",
        K::SharePartitionLoaded { .. } => "share-load",
        K::ShareRecordsAcquired { .. } => "share-acquire",
        K::ShareRecordsSettled { .. } => "share-settle",
        K::ShareStateStored { .. } => "share-state",
        K::RecordSent { .. } => "send",
        K::RecordAcked { .. } => "ack",
        K::RecordPolled { .. } | K::ShareRecordReceived { .. } => "poll",
        K::RecordProcessed { .. } | K::ShareRecordProcessed { .. } => "process",
        K::CommitAcked { .. } => "commit-ack",
        K::PartitionsAssigned { .. } => "assignment",
        K::PartitionsRevoked { .. } => "revocation",
        K::TransactionEnded { .. } => "transaction-end",
        _ => return None,
    })
}
