//! Validates a consumer group's offset commits and fetches by member epoch.

use trace::Partition;
use wire::kafka::ErrorCode;

use super::group::ConsumerGroup;
use super::member::ConsumerMember;

/// The first version of OffsetCommit that carries a member epoch.
const MEMBER_EPOCH_VERSION: i16 = 9;

/// The request that commits offsets.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CommitKind {
    /// OffsetCommit in this version.
    Plain(i16),
    /// TxnOffsetCommit.
    Transactional,
}

impl ConsumerGroup {
    /// Checks a commit. An older epoch is valid for the partitions that the member has owned ever since (KIP-1251).
    pub fn check_commit(
        &self,
        id: &str,
        epoch: i32,
        mut partitions: impl Iterator<Item = Partition>,
        kind: CommitKind,
    ) -> Result<(), ErrorCode> {
        if epoch < 0 && self.members.is_empty() {
            return Ok(());
        }
        let member = self.members.get(id).ok_or(ErrorCode::UnknownMemberId)?;
        if !member.is_classic() && matches!(kind, CommitKind::Plain(version) if version < MEMBER_EPOCH_VERSION) {
            return Err(ErrorCode::UnsupportedVersion);
        }
        let was_assigned = |partition: Partition| {
            let topic = self.topics.iter().find(|(_, it)| it.name == partition.topic);
            topic.and_then(|(id, _)| member.current.epoch_of((*id, partition.index))).is_some_and(|it| it <= epoch)
        };
        if epoch == member.current.epoch || (epoch < member.current.epoch && partitions.all(was_assigned)) {
            return Ok(());
        }
        Err(if kind == CommitKind::Transactional { ErrorCode::IllegalGeneration } else { stale_epoch_error(member) })
    }

    /// Checks an OffsetFetch. A request without a member id and epoch comes from outside the group.
    pub fn check_fetch(&self, id: &str, epoch: i32) -> Result<(), ErrorCode> {
        if id.is_empty() && epoch < 0 {
            return Ok(());
        }
        let member = self.members.get(id).ok_or(ErrorCode::UnknownMemberId)?;
        if epoch == member.current.epoch { Ok(()) } else { Err(stale_epoch_error(member)) }
    }
}

fn stale_epoch_error(member: &ConsumerMember) -> ErrorCode {
    if member.is_classic() { ErrorCode::IllegalGeneration } else { ErrorCode::StaleMemberEpoch }
}
