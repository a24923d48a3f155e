//! A member of a consumer group, and the reconciliation of its assignment with its target.

use std::time::Duration;

use bytes::Bytes;
use host::Time;
use sorted::{Map, Set};
use uuid::Uuid;

/// The member epoch with which a member leaves.
pub const LEAVE_EPOCH: i32 = -1;
/// The member epoch of a static member that has left and keeps its partitions until its session ends.
pub const STATIC_LEAVE_EPOCH: i32 = -2;

/// A topic id and a partition index.
pub type PartitionId = (Uuid, i32);

/// Partitions, each with the member epoch at which it was assigned (KIP-1251).
pub type AssignedPartitions = Map<PartitionId, i32>;

/// The progress of a member towards its target, with the values that Kafka stores.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum MemberState {
    /// The member has the whole target of its epoch.
    #[default]
    Stable = 0,
    /// The member must revoke partitions before it gets the next epoch.
    UnrevokedPartitions = 1,
    /// The member waits for partitions that other members still own.
    UnreleasedPartitions = 2,
}

/// The fields that a member sends about itself (ConsumerGroupMemberMetadataValue).
#[derive(Clone, PartialEq, Debug, Default)]
pub struct MemberMetadata {
    /// The `group.instance.id`.
    pub instance: Option<String>,
    pub rack: Option<String>,
    pub client_id: String,
    pub client_host: String,
    /// The topics that the member subscribes to by name.
    pub topics: Set<String>,
    /// The subscribed regular expression; empty for none.
    pub regex: String,
    /// The time that the member has to revoke partitions.
    pub rebalance_timeout: Duration,
    /// The `group.remote.assignor`.
    pub assignor: Option<String>,
    /// Set for a member that uses the classic protocol.
    pub classic: Option<ClassicMetadata>,
}

/// The fields of a classic member's JoinGroup that a downgrade needs.
#[derive(Clone, PartialEq, Debug)]
pub struct ClassicMetadata {
    pub session_timeout: Duration,
    /// The supported protocols in order of preference, each with the member's subscription.
    pub protocols: Vec<(String, Bytes)>,
}

/// A member's epoch and partitions (ConsumerGroupCurrentMemberAssignmentValue).
#[derive(Clone, PartialEq, Debug, Default)]
pub struct CurrentAssignment {
    pub epoch: i32,
    /// The epoch that the member still has if the last response was lost.
    pub previous_epoch: i32,
    pub state: MemberState,
    pub assigned: AssignedPartitions,
    /// The partitions whose revocation the member has not acknowledged.
    pub revoking: AssignedPartitions,
}

/// A member of a consumer group.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct ConsumerMember {
    pub metadata: MemberMetadata,
    pub current: CurrentAssignment,
    /// The member's part of the target assignment; `None` if it joined after that was computed.
    pub target: Option<Set<PartitionId>>,
    pub session_deadline: Option<Time>,
    /// The deadline for revoking partitions or, for a classic member, for the next JoinGroup or SyncGroup.
    pub rebalance_deadline: Option<Time>,
}

impl ConsumerMember {
    /// Restarts the session timeout. A classic member has its own, and any other has the group's.
    pub fn renew_session(&mut self, group_timeout: Duration, now: Time) {
        let timeout = self.metadata.classic.as_ref().map_or(group_timeout, |it| it.session_timeout);
        self.session_deadline = Some(now + timeout);
    }

    /// Restarts the rebalance timeout if the member must revoke partitions, and otherwise cancels it.
    pub fn restart_revocation_timeout(&mut self, now: Time) {
        let is_revoking = !self.current.revoking.is_empty();
        self.rebalance_deadline = is_revoking.then(|| now + self.metadata.rebalance_timeout);
    }

    pub fn is_classic(&self) -> bool {
        self.metadata.classic.is_some()
    }
}

impl CurrentAssignment {
    /// Whether the member has the whole target of this assignment epoch.
    pub fn is_reconciled_to(&self, assignment_epoch: i32) -> bool {
        self.state == MemberState::Stable && self.epoch == assignment_epoch
    }

    /// The epoch at which the member got a partition that it still owns.
    pub fn epoch_of(&self, partition: PartitionId) -> Option<i32> {
        self.assigned.get(&partition).or_else(|| self.revoking.get(&partition)).copied()
    }

    /// Takes one step towards `target`. `owned` is the member's report of its partitions, if it sent one, and `is_free`
    /// accepts the partitions that no other member owns.
    pub fn next(
        &self,
        (target_epoch, target): (i32, &Set<PartitionId>),
        owned: Option<&Set<PartitionId>>,
        is_free: impl Fn(PartitionId) -> bool,
    ) -> CurrentAssignment {
        if self.state == MemberState::UnrevokedPartitions && may_own_any(owned, &self.revoking) {
            return self.clone();
        }
        let (mut assigned, revoking) = split(&self.assigned, |it| target.contains(&it));
        let previous_epoch = self.epoch;
        if !revoking.is_empty() && may_own_any(owned, &revoking) {
            let state = MemberState::UnrevokedPartitions;
            return CurrentAssignment { epoch: self.epoch, previous_epoch, state, assigned, revoking };
        }
        let missing = target.iter().filter(|it| !self.assigned.contains_key(*it));
        assigned.extend(missing.filter(|it| is_free(**it)).map(|it| (*it, target_epoch)));
        let state = if assigned.len() < target.len() { MemberState::UnreleasedPartitions } else { MemberState::Stable };
        CurrentAssignment { epoch: target_epoch, previous_epoch, state, assigned, revoking: Map::new() }
    }

    /// Revokes the partitions of unsubscribed topics without waiting for the next target assignment.
    pub fn revoke_unsubscribed(&mut self, topics: &Set<Uuid>, owned: Option<&Set<PartitionId>>) {
        let (assigned, unsubscribed) = split(&self.assigned, |(topic, _)| topics.contains(&topic));
        self.assigned = assigned;
        if !unsubscribed.is_empty() && may_own_any(owned, &unsubscribed) {
            self.revoking.extend(unsubscribed);
            self.state = MemberState::UnrevokedPartitions;
        }
    }
}

fn may_own_any(owned: Option<&Set<PartitionId>>, partitions: &AssignedPartitions) -> bool {
    owned.is_none_or(|owned| owned.iter().any(|it| partitions.contains_key(it)))
}

/// Returns the partitions that `keep` accepts, and the others.
fn split(all: &AssignedPartitions, keep: impl Fn(PartitionId) -> bool) -> (AssignedPartitions, AssignedPartitions) {
    all.iter().map(|(partition, epoch)| (*partition, *epoch)).partition(|(partition, _)| keep(*partition))
}

/// Groups sorted partitions by topic, as requests and records list them.
pub fn by_topic<'a>(partitions: impl IntoIterator<Item = &'a PartitionId>) -> Vec<(Uuid, Vec<i32>)> {
    let mut topics: Vec<(Uuid, Vec<i32>)> = Vec::new();
    for (topic, index) in partitions {
        match topics.last_mut() {
            Some((last, indexes)) if last == topic => indexes.push(*index),
            _ => topics.push((*topic, vec![*index])),
        }
    }
    topics
}
