//! A membership with either group protocol, and the operations that both protocols have.

use host::Time;
use sorted::Set;
use trace::{EventId, Name, Partition};
use wire::kafka::ErrorCode;

use super::consumer_membership::ConsumerMembership;
use super::membership::{HeartbeatAction, Membership, RebalanceStep};
use crate::error::{CommitError, GroupError};

/// The state machine that `group.protocol` selects. With the consumer protocol, a generation is a member epoch.
pub(super) enum GroupMember {
    Classic(Membership),
    Consumer(ConsumerMembership),
}

/// Defines methods that call the method of the same name in either state machine.
macro_rules! delegate {
    ($(fn $name:ident($self:ident: $receiver:ty $(, $argument:ident: $type:ty)*) $(-> $result:ty)?;)*) => {$(
        pub(super) fn $name($self: $receiver $(, $argument: $type)*) $(-> $result)? {
            match $self {
                GroupMember::Classic(membership) => membership.$name($($argument),*),
                GroupMember::Consumer(membership) => membership.$name($($argument),*),
            }
        }
    )*};
}

#[allow(clippy::needless_arbitrary_self_type, reason = "the macro takes the receiver as a type")]
impl GroupMember {
    delegate! {
        fn member(self: &Self) -> Option<Name>;
        fn generation(self: &Self) -> i32;
        fn assigned_member_id(self: &Self) -> Option<Name>;
        fn assigned_generation(self: &Self) -> i32;
        fn topics(self: &Self) -> &Set<Name>;
        fn has_subscription(self: &Self) -> bool;
        fn owned(self: &Self) -> &Set<Partition>;
        fn cause(self: &Self) -> EventId;
        fn attempt(self: &Self) -> u64;
        fn failure(self: &Self) -> Option<GroupError>;
        fn is_member(self: &Self) -> bool;
        fn is_steady(self: &Self) -> bool;
        fn subscribe(self: &mut Self, topics: Set<Name>);
        fn set_polling(self: &mut Self, now: Time, is_polling: bool);
        fn restart_poll_interval(self: &mut Self, now: Time);
        fn next_step(self: &mut Self, now: Time) -> RebalanceStep;
        fn on_partitions_revoked(self: &mut Self, partitions: &Set<Partition>);
        fn on_partitions_assigned(self: &mut Self);
        fn leave(self: &mut Self, cause: EventId) -> Option<Name>;
        fn heartbeat_action(self: &Self, now: Time) -> HeartbeatAction;
        fn commit_identity(self: &Self) -> Result<(Option<Name>, i32), CommitError>;
        fn handle_commit_error(self: &mut Self, generation: i32, error: ErrorCode, cause: EventId) -> CommitError;
    }

    /// Whether auto-commit commits before each revocation. A classic cooperative member commits before it joins.
    pub(super) fn commits_before_revocation(&self) -> bool {
        match self {
            GroupMember::Classic(membership) => membership.is_eager(),
            GroupMember::Consumer(_) => true,
        }
    }

    /// Whether a periodic commit may be sent. Lost partitions are not committed.
    pub(super) fn can_auto_commit(&self) -> bool {
        self.commit_identity().is_ok_and(|(member, generation)| member.is_none() || generation >= 0)
    }

    /// See [`ConsumerMembership::defers_steps`].
    pub(super) fn defers_steps(&self) -> bool {
        matches!(self, GroupMember::Consumer(membership) if membership.defers_steps())
    }

    /// The member id and epoch to put into an OffsetFetch. Only the consumer protocol has them.
    pub(super) fn fetch_identity(&self) -> Option<(Name, i32)> {
        match self {
            GroupMember::Classic(_) => None,
            GroupMember::Consumer(membership) => Some((membership.member()?, membership.generation())),
        }
    }

    /// The state machine of a member that sends JoinGroup, SyncGroup and Heartbeat.
    pub(super) fn classic(&mut self) -> &mut Membership {
        match self {
            GroupMember::Classic(membership) => membership,
            GroupMember::Consumer(_) => unreachable!("the member uses the consumer protocol"),
        }
    }
}
