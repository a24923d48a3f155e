//! Handles JoinGroup, SyncGroup, Heartbeat and LeaveGroup in a consumer group. A classic member's generation is its
//! member epoch, and each of its JoinGroup requests is one step of its reconciliation.

use bytes::Bytes;
use sorted::{Map, Set};
use trace::{EventKind, Name};
use wire::kafka::consumer_protocol::{decode_subscription, encode_assignment};
use wire::kafka::messages::consumer_protocol_assignment::TopicPartition;
use wire::kafka::messages::{ConsumerProtocolAssignment, ConsumerProtocolSubscription};
use wire::kafka::{ErrorCode, TopicName};

use super::group::ConsumerGroup;
use super::member::{ClassicMetadata, MemberMetadata, MemberState, PartitionId};
use crate::coordinator::groups::context::{GroupContext, JoinGroupResult, SyncGroupResult};
use crate::coordinator::groups::protocol::CONSUMER;
use crate::coordinator::groups::requests::{JoinRequest, LeavingMember, SyncRequest};
use crate::metadata::cache::MetadataCache;
use crate::util::topic_name;

/// The ids of partitions that are listed by topic name, without those of unknown topics.
pub(super) fn partition_ids<'a>(
    topics: impl Iterator<Item = (&'a TopicName, &'a Vec<i32>)>,
    cache: &MetadataCache,
) -> Set<PartitionId> {
    let known = topics.filter_map(|(name, indexes)| Some((cache.topic(name)?.id, indexes)));
    known.flat_map(|(id, indexes)| indexes.iter().map(move |index| (id, *index))).collect()
}

/// The metadata of a classic member, apart from its identity and rebalance timeout.
pub(super) fn classic_metadata(
    subscription: &ConsumerProtocolSubscription,
    classic: ClassicMetadata,
) -> MemberMetadata {
    MemberMetadata {
        rack: subscription.rack_id.as_ref().map(ToString::to_string),
        topics: subscription.topics.iter().map(ToString::to_string).collect(),
        classic: Some(classic),
        ..MemberMetadata::default()
    }
}

impl ConsumerGroup {
    /// Handles a JoinGroup at once. The response names no leader, so no member computes an assignment.
    pub(super) fn classic_join(
        &mut self,
        join: JoinRequest,
        cache: &MetadataCache,
        context: &mut GroupContext,
    ) -> Result<JoinGroupResult, ErrorCode> {
        let is_new = join.member.is_empty();
        let (id, instance) = (if is_new { &join.new_id } else { &join.member }, join.instance.as_deref());
        self.check_size(id, instance).map_err(|(error, _)| error)?;
        let is_supported = join.protocols.iter().any(|(name, _)| self.classic_members_support(name));
        if join.protocol_type != CONSUMER || !is_supported {
            return Err(ErrorCode::InconsistentGroupProtocol);
        }
        if is_new && join.needs_id {
            return Ok(JoinGroupResult::from_error(id, ErrorCode::MemberIdRequired));
        }
        let (protocol, subscription) = join.protocols[0].clone();
        let subscription = decode_subscription(subscription).map_err(|_| ErrorCode::InconsistentGroupProtocol)?;
        if is_new || instance.is_none() {
            self.admit(id, instance, &join.client_host, context);
        } else {
            self.check_identity(id, instance).map_err(|(error, _)| error)?;
        }
        let classic = ClassicMetadata { session_timeout: join.session_timeout, protocols: join.protocols };
        let metadata = MemberMetadata {
            instance: join.instance,
            client_id: join.client_id,
            client_host: join.client_host,
            rebalance_timeout: join.rebalance_timeout,
            ..classic_metadata(&subscription, classic)
        };
        let owned = partition_ids(subscription.owned_partitions.iter().map(|it| (&it.topic, &it.partitions)), cache);
        self.update_member(id, metadata, Some(&owned), cache, context);
        self.renew_session(id, context.now);
        self.member_mut(id).rebalance_deadline = Some(context.now + join.rebalance_timeout);
        self.report_state(context);
        Ok(JoinGroupResult {
            generation: self.members[id].current.epoch,
            protocol_type: Some(CONSUMER.to_owned()),
            protocol: Some(protocol),
            ..JoinGroupResult::from_error(id, ErrorCode::None)
        })
    }

    /// Whether every classic member supports this protocol.
    pub(super) fn classic_members_support(&self, protocol: &str) -> bool {
        let mut classic = self.members.values().filter_map(|it| it.metadata.classic.as_ref());
        classic.all(|it| it.protocols.iter().any(|(name, _)| name == protocol))
    }

    fn check_classic_member(&self, id: &str, instance: Option<&str>, generation: i32) -> Result<(), ErrorCode> {
        self.check_identity(id, instance).map_err(|(error, _)| error)?;
        match &self.members[id] {
            member if !member.is_classic() => Err(ErrorCode::UnknownMemberId),
            member if member.current.epoch != generation => Err(ErrorCode::IllegalGeneration),
            _ => Ok(()),
        }
    }

    /// Handles a SyncGroup, whose response has the member's current assignment.
    pub fn classic_sync(
        &mut self,
        sync: &SyncRequest,
        context: &mut GroupContext,
    ) -> Result<SyncGroupResult, ErrorCode> {
        let id = sync.member.as_str();
        self.check_classic_member(id, sync.instance.as_deref(), sync.generation)?;
        let member = &self.members[id];
        let protocol = member.metadata.classic.as_ref().and_then(|it| it.protocols.first()).map(|(name, _)| name);
        if sync.protocol_type.as_ref().is_some_and(|it| it != CONSUMER)
            || sync.protocol.as_ref().is_some_and(|it| Some(it) != protocol)
        {
            return Err(ErrorCode::InconsistentGroupProtocol);
        }
        // A member that must revoke partitions learns which from this response.
        if self.assignment_epoch > member.current.epoch && member.current.state != MemberState::UnrevokedPartitions {
            return Err(ErrorCode::RebalanceInProgress);
        }
        let assignment = self.encode_assignment(member.current.assigned.keys());
        self.member_mut(id).rebalance_deadline = None;
        self.renew_session(id, context.now);
        context.emit(EventKind::MemberSynced { group: self.name, member: Name::bounded(id) });
        let (protocol_type, protocol) = (sync.protocol_type.clone(), sync.protocol.clone());
        Ok(SyncGroupResult { error: ErrorCode::None, protocol_type, protocol, assignment })
    }

    /// Encodes partitions as the leader of a classic group would.
    pub(super) fn encode_assignment<'a>(&self, partitions: impl IntoIterator<Item = &'a PartitionId>) -> Bytes {
        let mut topics: Map<Name, Vec<i32>> = Map::new();
        for partition in self.with_names(partitions) {
            topics.entry(partition.topic).or_default().push(partition.index);
        }
        let topics = topics.into_iter().map(|(name, indexes)| {
            TopicPartition::default().with_topic(topic_name(name.as_str())).with_partitions(indexes)
        });
        let assignment = ConsumerProtocolAssignment::default().with_user_data(None);
        encode_assignment(&assignment.with_assigned_partitions(topics.collect()))
    }

    /// Handles a Heartbeat. `REBALANCE_IN_PROGRESS` makes a member rejoin when it can take a step towards its target.
    pub fn classic_heartbeat(
        &mut self,
        id: &str,
        instance: Option<&str>,
        generation: i32,
        context: &GroupContext,
    ) -> Result<(), ErrorCode> {
        self.check_classic_member(id, instance, generation)?;
        self.renew_session(id, context.now);
        let current = &self.members[id].current;
        let is_blocked = current.state == MemberState::Stable || self.waits_for_release(id);
        if current.epoch >= self.assignment_epoch && is_blocked {
            return Ok(());
        }
        let member = self.member_mut(id);
        member.rebalance_deadline.get_or_insert(context.now + member.metadata.rebalance_timeout);
        Err(ErrorCode::RebalanceInProgress)
    }

    /// Removes one member of a LeaveGroup, which administrators also send for members of the consumer protocol.
    pub(super) fn classic_leave(&mut self, leave: &LeavingMember, context: &mut GroupContext) -> Result<(), ErrorCode> {
        let instance = leave.instance.as_deref();
        if leave.member.is_empty() {
            let holder = instance.and_then(|it| self.static_member_id(it)).cloned();
            self.remove(&holder.ok_or(ErrorCode::UnknownMemberId)?, "removed", context);
        } else {
            self.check_identity(&leave.member, instance).map_err(|(error, _)| error)?;
            self.remove(&leave.member, "left", context);
        }
        Ok(())
    }
}
