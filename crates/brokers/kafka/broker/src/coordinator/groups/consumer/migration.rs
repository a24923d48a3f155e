//! Converts a classic group to a consumer group and back, while its members keep running. The offsets stay.

use std::time::Duration;

use trace::{EventKind, GroupState, GroupType};
use wire::kafka::ErrorCode;
use wire::kafka::consumer_protocol::{decode_assignment, decode_subscription};

use super::classic_members::{classic_metadata, partition_ids};
use super::config::ConsumerConfig;
use super::group::ConsumerGroup;
use super::heartbeat::{HeartbeatError, HeartbeatRequest};
use super::member::{ClassicMetadata, ConsumerMember, CurrentAssignment, MemberMetadata};
use crate::coordinator::groups::classic::Group;
use crate::coordinator::groups::context::{Effect, GroupContext, JoinGroupResult};
use crate::coordinator::groups::member::Member;
use crate::coordinator::groups::protocol::CONSUMER;
use crate::coordinator::groups::records::GroupValue;
use crate::coordinator::groups::requests::{JoinRequest, LeavingMember};
use crate::metadata::cache::MetadataCache;

impl Group {
    /// Makes this classic group a consumer group for the member that sent `request`. The generation becomes every epoch.
    pub(super) fn upgrade(
        &mut self,
        request: &HeartbeatRequest,
        config: ConsumerConfig,
        cache: &MetadataCache,
        context: &mut GroupContext,
    ) -> Result<(), HeartbeatError> {
        let mut group = ConsumerGroup::new(self.name, config);
        if !self.members.is_empty() {
            let refused = |reason| {
                (ErrorCode::GroupIdNotFound, format!("Cannot upgrade classic group {}, because {reason}.", self.name))
            };
            if !group.config.allows_upgrade {
                return Err(refused("group.consumer.migration.policy does not allow it"));
            }
            if self.protocol_type() != Some(CONSUMER) {
                return Err(refused("its members are not consumers"));
            }
            for member in self.members.values() {
                group.members.insert(member.id.clone(), self.upgrade_member(member, cache).map_err(refused)?);
            }
            group.check_size(&request.member, request.instance.as_deref())?;
            (group.epoch, group.assignment_epoch) = (self.generation.max(1), self.generation.max(1));
            group.refresh_topics(cache);
            group.metadata_hash = group.compute_metadata_hash();
            group.start_timeouts(context.now);
        }
        context.effects.push(Effect::Converted(self.to_record_with_assignments()));
        self.members.values_mut().for_each(|it| it.fail_requests(ErrorCode::RebalanceInProgress, context));
        group.announcement().into_iter().for_each(|event| context.emit(event));
        self.become_consumer_group(Box::new(group));
        Ok(())
    }

    fn upgrade_member(&self, member: &Member, cache: &MetadataCache) -> Result<ConsumerMember, &'static str> {
        let selected = self.protocol().and_then(|it| member.metadata(it));
        let subscription = selected.or(member.protocols.first().map(|(_, it)| it)).cloned().unwrap_or_default();
        let subscription = decode_subscription(subscription).map_err(|_| "a subscription is malformed")?;
        let assignment = decode_assignment(member.assignment.clone()).map_err(|_| "an assignment is malformed")?;
        if assignment.user_data.is_some_and(|it| !it.is_empty()) {
            return Err("its assignor puts user data into assignments");
        }
        let partitions =
            partition_ids(assignment.assigned_partitions.iter().map(|it| (&it.topic, &it.partitions)), cache);
        let classic = ClassicMetadata { session_timeout: member.session_timeout, protocols: member.protocols.clone() };
        let epoch = self.generation;
        let assigned = partitions.iter().map(|it| (*it, epoch)).collect();
        Ok(ConsumerMember {
            metadata: MemberMetadata {
                instance: member.instance.clone(),
                client_id: member.client_id.clone(),
                client_host: member.client_host.clone(),
                rebalance_timeout: member.rebalance_timeout,
                ..classic_metadata(&subscription, classic)
            },
            current: CurrentAssignment { epoch, previous_epoch: epoch, assigned, ..CurrentAssignment::default() },
            target: Some(partitions),
            ..ConsumerMember::default()
        })
    }

    fn to_record_with_assignments(&self) -> GroupValue {
        self.to_record(&self.members.iter().map(|(id, it)| (id.clone(), it.assignment.clone())).collect())
    }

    /// Replaces the classic members with a consumer group.
    pub fn become_consumer_group(&mut self, group: Box<ConsumerGroup>) {
        self.replace_membership(Group { consumer: Some(group), ..Group::new("") });
    }

    /// Takes everything from `other` except the name, the offsets and the last event.
    pub(super) fn replace_membership(&mut self, other: Group) {
        let offsets = std::mem::take(&mut self.offsets);
        *self = Group { name: self.name, offsets, last_event: self.last_event, ..other };
    }

    /// Makes an empty consumer group an empty classic group, which removes its records from the log.
    pub fn dissolve_consumer_group(&mut self, context: &mut GroupContext) {
        if self.consumer.take().is_some() {
            context.effects.push(Effect::Converted(GroupValue::default()));
            context.emit(EventKind::GroupTypeChanged { group: self.name, group_type: GroupType::Classic });
        }
    }

    /// Handles a JoinGroup in a group of either type.
    pub fn join_any(&mut self, join: JoinRequest, cache: &MetadataCache, context: &mut GroupContext) {
        if self.state() == GroupState::Empty && join.member.is_empty() {
            self.dissolve_consumer_group(context);
        }
        let Some(group) = &mut self.consumer else { return self.join(join, context) };
        let (request_id, member) = (join.request_id, join.member.clone());
        let holder = join.instance.as_ref().and_then(|it| group.static_member_id(it));
        let replaces_consumer = member.is_empty() && holder.is_some_and(|id| !group.members[id].is_classic());
        let result = if group.members.is_empty() {
            Err(ErrorCode::UnknownMemberId)
        } else {
            group.classic_join(join, cache, context)
        };
        if replaces_consumer && group.can_downgrade(context) {
            let needs_rebalance = group.state() != GroupState::Stable;
            self.downgrade(needs_rebalance, context);
        }
        context.complete_join(request_id, result.unwrap_or_else(|error| JoinGroupResult::from_error(&member, error)));
    }

    /// Handles one member of a LeaveGroup in a consumer group.
    pub fn leave_consumer_group(&mut self, leave: &LeavingMember, context: &mut GroupContext) -> Result<(), ErrorCode> {
        self.consumer.as_mut().ok_or(ErrorCode::UnknownMemberId)?.classic_leave(leave, context)?;
        self.after_consumer_removal(context);
        Ok(())
    }

    /// Handles the timeouts of a consumer group that are due.
    pub fn expire_consumer_members(&mut self, context: &mut GroupContext) {
        if self.consumer.as_mut().is_some_and(|group| group.remove_expired(context)) {
            self.after_consumer_removal(context);
        }
    }

    /// Downgrades a consumer group that has only classic members left, or else raises its epoch.
    pub(super) fn after_consumer_removal(&mut self, context: &mut GroupContext) {
        match &mut self.consumer {
            Some(group) if group.can_downgrade(context) => self.downgrade(true, context),
            Some(group) => group.after_removal(context),
            None => {}
        }
    }

    /// Makes this consumer group a stable classic group, whose generation is the group epoch.
    fn downgrade(&mut self, needs_rebalance: bool, context: &mut GroupContext) {
        let Some(group) = self.consumer.take() else { return };
        let mut classic = Group::new("");
        for (id, member) in &group.members {
            let MemberMetadata { instance, client_id, client_host, rebalance_timeout, .. } = member.metadata.clone();
            let (session_timeout, protocols) = member
                .metadata
                .classic
                .clone()
                .map_or((Duration::ZERO, Vec::new()), |it| (it.session_timeout, it.protocols));
            classic.static_members.extend(instance.clone().map(|it| (it, id.clone())));
            let member = Member {
                id: id.clone(),
                instance,
                client_id,
                client_host,
                rebalance_timeout,
                session_timeout,
                protocols,
                assignment: group.encode_assignment(member.target.iter().flatten()),
                is_new: false,
                awaiting_join: None,
                awaiting_sync: None,
                session_deadline: context.now + session_timeout,
            };
            classic.members.insert(id.clone(), member);
        }
        (classic.state, classic.state_since, classic.generation) =
            (GroupState::Stable, Some(context.wall), group.epoch);
        (classic.protocol_type, classic.protocol) = (Some(CONSUMER.to_owned()), classic.select_protocol());
        classic.leader = classic.members.keys().next().cloned();
        self.replace_membership(classic);
        context.effects.push(Effect::Converted(self.to_record_with_assignments()));
        context.emit(EventKind::GroupTypeChanged { group: self.name, group_type: GroupType::Classic });
        if needs_rebalance {
            return self.prepare_rebalance(context);
        }
        context.emit(self.state_event());
        self.members.keys().for_each(|id| self.emit_member_assigned(id, context));
    }
}

impl ConsumerGroup {
    fn can_downgrade(&self, context: &GroupContext) -> bool {
        self.config.allows_downgrade
            && (1..=context.config.max_size).contains(&self.members.len())
            && self.members.values().all(ConsumerMember::is_classic)
    }
}
