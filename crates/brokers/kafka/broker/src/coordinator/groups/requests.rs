//! Handles JoinGroup, SyncGroup, Heartbeat, LeaveGroup, commits and deletions on one group, like Kafka 3's coordinator.

use std::time::Duration;

use bytes::Bytes;
use sorted::Map;
use trace::{EventKind, GroupState, Name, Partition};
use wire::kafka::ErrorCode;

use super::classic::Group;
use super::context::{AfterStore, Effect, GroupContext, JoinGroupResult, Replacement, RequestId, SyncGroupResult};
use super::member::Member;
use super::protocol::CONSUMER;
use crate::{Flaw, Flaws};

/// How long a new member may wait for its first generation, during which it cannot send heartbeats.
const NEW_MEMBER_TIMEOUT: Duration = Duration::from_secs(5 * 60);

/// The fields of a JoinGroup request.
#[derive(Clone, Debug)]
pub struct JoinRequest {
    /// Identifies the request for its response.
    pub request_id: RequestId,
    /// The member id; empty for a new member.
    pub member: String,
    /// The member id that a new member would get.
    pub new_id: String,
    /// The `group.instance.id`.
    pub instance: Option<String>,
    pub client_id: String,
    pub client_host: String,
    pub session_timeout: Duration,
    pub rebalance_timeout: Duration,
    /// For example `consumer`.
    pub protocol_type: String,
    /// The supported protocols in order of preference.
    pub protocols: Vec<(String, Bytes)>,
    /// Whether a new member must rejoin with its assigned id (KIP-394).
    pub needs_id: bool,
    /// Whether the client supports `skip_assignment` (KIP-814).
    pub supports_skip_assignment: bool,
}

/// The fields of a SyncGroup request.
#[derive(Clone, Debug)]
pub struct SyncRequest {
    /// Identifies the request for its response.
    pub request_id: RequestId,
    pub member: String,
    /// The `group.instance.id`.
    pub instance: Option<String>,
    pub generation: i32,
    /// The protocol type, from version 5 on.
    pub protocol_type: Option<String>,
    /// The protocol, from version 5 on.
    pub protocol: Option<String>,
    /// Each member's assignment. Only the leader sends these.
    pub assignments: Map<String, Bytes>,
}

/// One member in a LeaveGroup request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LeavingMember {
    /// The member id; empty if an administrator removes a static member by its instance id.
    pub member: String,
    /// The `group.instance.id`.
    pub instance: Option<String>,
}

impl Group {
    /// Handles a JoinGroup.
    pub fn join(&mut self, join: JoinRequest, context: &mut GroupContext) {
        if !self.has_room_for(&join.member, context) {
            self.remove(&join.member, "removed", context);
            context.complete_join(join.request_id, JoinGroupResult::from_error("", ErrorCode::GroupMaxSizeReached));
        } else if self.state == GroupState::Dead {
            context.complete_join(
                join.request_id,
                JoinGroupResult::from_error(&join.member, ErrorCode::CoordinatorNotAvailable),
            );
        } else if !self.supports_protocols(&join) {
            context.complete_join(
                join.request_id,
                JoinGroupResult::from_error(&join.member, ErrorCode::InconsistentGroupProtocol),
            );
        } else if join.member.is_empty() {
            self.join_new(join, context);
        } else if self.pending_members.contains_key(&join.member) {
            self.add_member(join.member.clone(), join, context);
        } else {
            self.rejoin(join, context);
        }
        if self.state == GroupState::PreparingRebalance {
            self.try_complete_join(context);
        }
    }

    fn has_room_for(&self, member: &str, context: &GroupContext) -> bool {
        let known = self.members.get(member);
        match self.state {
            GroupState::Assigning | GroupState::Reconciling => unreachable!("a classic group has no such state"),
            GroupState::Empty | GroupState::Dead => true,
            GroupState::PreparingRebalance => {
                let waiting = self.members.values().filter(|it| it.awaiting_join.is_some()).count();
                known.is_some_and(|it| it.awaiting_join.is_some()) || waiting < context.config.max_size
            }
            GroupState::CompletingRebalance | GroupState::Stable => {
                known.is_some() || self.members.len() < context.config.max_size
            }
        }
    }

    fn supports_protocols(&self, join: &JoinRequest) -> bool {
        if self.state == GroupState::Empty {
            return !join.protocol_type.is_empty() && !join.protocols.is_empty();
        }
        let has_same_protocol_type = self.protocol_type() == Some(&join.protocol_type);
        let common = self.common_protocols();
        let is_common = |name: &str| self.members.is_empty() || common.contains(name);
        has_same_protocol_type && join.protocols.iter().any(|(name, _)| is_common(name))
    }

    /// The member id that holds a `group.instance.id`.
    fn static_member_id(&self, instance: &str, flaws: Flaws) -> Option<&String> {
        self.static_members.get(instance).filter(|_| !flaws.is_on(Flaw::StaticDuplicateInstance))
    }

    fn join_new(&mut self, join: JoinRequest, context: &mut GroupContext) {
        let holder = join.instance.as_ref().and_then(|it| self.static_member_id(it, context.config.flaws)).cloned();
        match holder {
            Some(old) => self.replace_static_member(old, join, context),
            None if join.instance.is_none() && join.needs_id => {
                self.pending_members.insert(join.new_id.clone(), context.now + join.session_timeout);
                context.complete_join(
                    join.request_id,
                    JoinGroupResult::from_error(&join.new_id, ErrorCode::MemberIdRequired),
                );
            }
            None => self.add_member(join.new_id.clone(), join, context),
        }
    }

    fn add_member(&mut self, id: String, join: JoinRequest, context: &mut GroupContext) {
        self.pending_members.remove(&id);
        if self.state == GroupState::PreparingRebalance && self.generation == 0 {
            self.new_member_added = true;
        }
        if self.members.is_empty() {
            self.protocol_type = Some(join.protocol_type);
        }
        if self.leader.is_none() {
            self.leader = Some(id.clone());
        }
        if let Some(instance) = &join.instance {
            self.static_members.insert(instance.clone(), id.clone());
        }
        let member = Member {
            id: id.clone(),
            instance: join.instance,
            client_id: join.client_id,
            client_host: join.client_host,
            rebalance_timeout: join.rebalance_timeout,
            session_timeout: join.session_timeout,
            protocols: join.protocols,
            assignment: Bytes::new(),
            is_new: true,
            awaiting_join: Some(join.request_id),
            awaiting_sync: None,
            session_deadline: context.now + NEW_MEMBER_TIMEOUT,
        };
        self.emit_member_joined(&member, context);
        self.members.insert(id, member);
        self.maybe_prepare_rebalance(context);
    }

    /// Handles a known member's JoinGroup. If its protocols are unchanged, and it is a follower in a stable group or
    /// may have lost its response, it gets the current generation. Otherwise the group rebalances.
    fn rejoin(&mut self, join: JoinRequest, context: &mut GroupContext) {
        if let Err(error) = self.check_member(&join.member, join.instance.as_deref()) {
            return context.complete_join(join.request_id, JoinGroupResult::from_error(&join.member, error));
        }
        let id = join.member.clone();
        let unchanged = self.members[&id].protocols == join.protocols;
        match self.state {
            GroupState::CompletingRebalance if unchanged => {
                context.complete_join(join.request_id, self.join_result(&id, self.is_leader(&id)));
            }
            GroupState::Stable if unchanged && !self.is_leader(&id) => {
                context.complete_join(join.request_id, self.join_result(&id, false));
            }
            GroupState::Assigning | GroupState::Reconciling => unreachable!("a classic group has no such state"),
            GroupState::Empty | GroupState::Dead => {
                context.complete_join(join.request_id, JoinGroupResult::from_error(&id, ErrorCode::UnknownMemberId));
            }
            GroupState::PreparingRebalance | GroupState::CompletingRebalance | GroupState::Stable => {
                self.update_member(&id, &join, context);
                self.maybe_prepare_rebalance(context);
            }
        }
    }

    fn update_member(&mut self, id: &str, join: &JoinRequest, context: &mut GroupContext) {
        let member = self.members.get_mut(id).expect("the member exists");
        member.protocols = join.protocols.clone();
        (member.session_timeout, member.rebalance_timeout) = (join.session_timeout, join.rebalance_timeout);
        member.wait_to_join(join.request_id, context);
    }

    /// Gives a new member id to a static member that rejoined without one (KIP-345).
    fn replace_static_member(&mut self, old: String, join: JoinRequest, context: &mut GroupContext) {
        let instance = join.instance.clone().expect("only static members are replaced");
        let new = join.new_id.clone();
        let leader = self.leader.clone().unwrap_or_default();
        let client =
            self.change_member_id(&instance, (&old, &new), (join.client_id.clone(), join.client_host.clone()), context);
        let member = &self.members[&new];
        let replacement = Replacement {
            instance,
            old,
            new: new.clone(),
            client,
            protocols: member.protocols.clone(),
            session_timeout: member.session_timeout,
            rebalance_timeout: member.rebalance_timeout,
            leader,
            supports_skip_assignment: join.supports_skip_assignment,
        };
        self.update_member(&new, &join, context);
        match self.state {
            GroupState::Stable if self.select_protocol() == self.protocol => {
                self.store_replacement(replacement, context)
            }
            GroupState::Stable => self.prepare_rebalance(context),
            // The leader may be assigning to the old id, so the group must rebalance (KAFKA-9801).
            GroupState::CompletingRebalance if context.config.flaws.is_on(Flaw::StaticJoinDuringCompleting) => {
                let result = JoinGroupResult { leader: replacement.leader, ..self.join_result(&new, false) };
                self.members.get_mut(&new).expect("the member exists").awaiting_join = None;
                context.complete_join(join.request_id, result);
            }
            GroupState::CompletingRebalance => self.prepare_rebalance(context),
            GroupState::Assigning | GroupState::Reconciling => unreachable!("a classic group has no such state"),
            GroupState::PreparingRebalance | GroupState::Empty | GroupState::Dead => {}
        }
    }

    /// Stores a static member's new id without a rebalance, so that the next coordinator knows it (KAFKA-10284).
    fn store_replacement(&mut self, replacement: Replacement, context: &mut GroupContext) {
        if context.config.flaws.is_on(Flaw::StaticRejoinNotPersisted) {
            return self.complete_replacement(&replacement, context);
        }
        let assignments = self.members.iter().map(|(id, it)| (id.clone(), it.assignment.clone())).collect();
        context.effects.push(Effect::Store(self.to_record(&assignments), AfterStore::Replace(Box::new(replacement))));
    }

    /// Checks that the member exists and that no other member holds its instance id.
    fn check_member(&self, member: &str, instance: Option<&str>) -> Result<(), ErrorCode> {
        let known = self.members.get(member);
        let Some(instance) = instance else { return known.map(|_| ()).ok_or(ErrorCode::UnknownMemberId) };
        match known {
            Some(known) if known.instance.as_deref() == Some(instance) => Ok(()),
            _ if self.static_members.contains_key(instance) => Err(ErrorCode::FencedInstanceId),
            _ => Err(ErrorCode::UnknownMemberId),
        }
    }

    fn check_generation(&self, member: &str, instance: Option<&str>, generation: i32) -> Result<(), ErrorCode> {
        if self.state == GroupState::Dead {
            return Err(ErrorCode::CoordinatorNotAvailable);
        }
        self.check_member(member, instance)?;
        if generation == self.generation { Ok(()) } else { Err(ErrorCode::IllegalGeneration) }
    }

    /// Handles a SyncGroup.
    pub fn sync(&mut self, sync: SyncRequest, context: &mut GroupContext) {
        if let Some(group) = &mut self.consumer {
            let result = group.classic_sync(&sync, context).unwrap_or_else(SyncGroupResult::from_error);
            return context.complete_sync(sync.request_id, result);
        }
        match self.check_sync(&sync) {
            Err(error) => context.complete_sync(sync.request_id, SyncGroupResult::from_error(error)),
            Ok(()) if self.state == GroupState::CompletingRebalance => self.sync_completing(sync, context),
            Ok(()) => {
                self.mark_synced(&sync.member, context);
                context.complete_sync(sync.request_id, self.sync_result(&sync.member));
                self.renew_session(&sync.member, context);
            }
        }
    }

    fn check_sync(&self, sync: &SyncRequest) -> Result<(), ErrorCode> {
        self.check_generation(&sync.member, sync.instance.as_deref(), sync.generation)?;
        let differs = |requested: &Option<String>, own: &Option<String>| requested.is_some() && requested != own;
        if differs(&sync.protocol_type, &self.protocol_type) || differs(&sync.protocol, &self.protocol) {
            return Err(ErrorCode::InconsistentGroupProtocol);
        }
        match self.state {
            GroupState::Empty => Err(ErrorCode::UnknownMemberId),
            GroupState::PreparingRebalance => Err(ErrorCode::RebalanceInProgress),
            GroupState::Assigning | GroupState::Reconciling => unreachable!("a classic group has no such state"),
            GroupState::CompletingRebalance | GroupState::Stable | GroupState::Dead => Ok(()),
        }
    }

    fn sync_completing(&mut self, sync: SyncRequest, context: &mut GroupContext) {
        self.members.get_mut(&sync.member).expect("the member exists").wait_to_sync(sync.request_id, context);
        self.mark_synced(&sync.member, context);
        if self.is_leader(&sync.member) {
            // Stores the assignment before any member receives it, so that the next coordinator knows it.
            let value = self.to_record(&sync.assignments);
            let then = AfterStore::Assign { generation: self.generation, assignments: sync.assignments };
            context.effects.push(Effect::Store(value, then));
        }
    }

    fn mark_synced(&mut self, member: &str, context: &mut GroupContext) {
        if self.pending_sync_members.remove(member) {
            context.emit(EventKind::MemberSynced { group: self.name, member: Name::bounded(member) });
        }
    }

    /// Handles a Heartbeat.
    pub fn heartbeat(
        &mut self,
        member: &str,
        instance: Option<&str>,
        generation: i32,
        context: &mut GroupContext,
    ) -> Result<(), ErrorCode> {
        if let Some(group) = &mut self.consumer {
            return group.classic_heartbeat(member, instance, generation, context);
        }
        self.check_generation(member, instance, generation)?;
        self.renew_session(member, context);
        match self.state {
            GroupState::PreparingRebalance => Err(ErrorCode::RebalanceInProgress),
            GroupState::Assigning | GroupState::Reconciling => unreachable!("a classic group has no such state"),
            GroupState::Empty | GroupState::Dead => Err(ErrorCode::UnknownMemberId),
            GroupState::CompletingRebalance | GroupState::Stable => Ok(()),
        }
    }

    fn renew_session(&mut self, member: &str, context: &GroupContext) {
        if let Some(member) = self.members.get_mut(member) {
            member.renew_session(context.now);
        }
    }

    /// Handles one member of a LeaveGroup.
    pub fn leave(&mut self, leave: &LeavingMember, context: &mut GroupContext) -> Result<(), ErrorCode> {
        if self.state == GroupState::Dead {
            return Err(ErrorCode::CoordinatorNotAvailable);
        }
        if self.consumer.is_some() {
            return self.leave_consumer_group(leave, context);
        }
        let instance = leave.instance.as_deref();
        if leave.member.is_empty() {
            let holder = instance.and_then(|it| self.static_members.get(it)).cloned();
            self.remove(&holder.ok_or(ErrorCode::UnknownMemberId)?, "removed", context);
        } else if self.pending_members.remove(&leave.member).is_none() {
            self.check_member(&leave.member, instance)?;
            self.remove(&leave.member, "left", context);
        } else if self.state != GroupState::PreparingRebalance {
            return Ok(());
        }
        self.after_removal(context);
        Ok(())
    }

    /// Checks that a commit comes from a member of the current generation or, in an empty group, from a standalone
    /// client.
    pub fn check_commit(
        &mut self,
        member: &str,
        instance: Option<&str>,
        generation: i32,
        context: &mut GroupContext,
    ) -> Result<(), ErrorCode> {
        if self.state == GroupState::Dead {
            return Err(ErrorCode::CoordinatorNotAvailable);
        }
        if generation < 0 && self.state == GroupState::Empty {
            return Ok(());
        }
        if self.accepts_previous_generation(generation, context) {
            return self.check_member(member, instance);
        }
        self.check_generation(member, instance, generation)?;
        if self.state == GroupState::CompletingRebalance {
            return Err(ErrorCode::RebalanceInProgress);
        }
        self.renew_session(member, context);
        Ok(())
    }

    /// The flaw `former-generation-commits`: accepts the previous generation for 2 s after a state change.
    fn accepts_previous_generation(&self, generation: i32, context: &GroupContext) -> bool {
        let is_within_grace_period = self.state_since.is_some_and(|since| context.wall < since.saturating_add(2_000));
        is_within_grace_period
            && generation.checked_add(1) == Some(self.generation)
            && context.config.flaws.is_on(Flaw::FormerGenerationCommits)
    }

    /// Deletes these partitions' offsets unless a member subscribes to their topics. Returns each partition's error
    /// code.
    pub fn delete_offsets(
        &mut self,
        partitions: &[Partition],
        context: &mut GroupContext,
    ) -> Result<Vec<(Partition, ErrorCode)>, ErrorCode> {
        let is_consumer = self.protocol_type() == Some(CONSUMER);
        match self.state {
            GroupState::Dead => return Err(ErrorCode::GroupIdNotFound),
            GroupState::Empty => {}
            _ if is_consumer => {}
            _ => return Err(ErrorCode::NonEmptyGroup),
        }
        let mut results = Vec::new();
        for partition in partitions {
            let is_subscribed = self.state() != GroupState::Empty && self.is_subscribed_to(partition.topic.as_str());
            if !is_subscribed {
                self.remove_offset(*partition, "deleted", context);
            }
            results.push((*partition, if is_subscribed { ErrorCode::GroupSubscribedToTopic } else { ErrorCode::None }));
        }
        Ok(results)
    }

    /// Removes a partition's offset and pending commits. Returns whether the log needs a tombstone.
    pub fn remove_offset(&mut self, partition: Partition, reason: &str, context: &mut GroupContext) -> bool {
        let is_known = self.offsets.contains(partition);
        if let Some(removed) = self.offsets.remove(partition) {
            let (group, offset, reason) = (self.name, removed.value.offset, Name::new(reason));
            context.emit(EventKind::OffsetForgotten { group, partition, offset, reason });
        }
        is_known
    }

    /// Deletes an empty group with all its offsets. Returns the partitions that had offsets.
    pub fn delete(&mut self, context: &mut GroupContext) -> Result<Vec<Partition>, ErrorCode> {
        match self.state() {
            GroupState::Empty => {}
            GroupState::Dead => return Err(ErrorCode::GroupIdNotFound),
            _ => return Err(ErrorCode::NonEmptyGroup),
        }
        // Includes pending commits, which must not restore an offset later.
        let partitions = self.offsets.partitions();
        for partition in &partitions {
            self.remove_offset(*partition, "deleted", context);
        }
        self.dissolve_consumer_group(context);
        self.transition_to(GroupState::Dead, context);
        Ok(partitions)
    }

    /// Removes expired offsets and returns their partitions. An empty group without offsets becomes dead.
    pub fn clean_up(&mut self, context: &mut GroupContext) -> Vec<Partition> {
        let expired = self.expired_offsets(context);
        for partition in &expired {
            self.remove_offset(*partition, "expired", context);
        }
        self.mark_dead_if_unused(context);
        expired
    }

    /// Marks the group as dead if it has no members and no offsets.
    pub fn mark_dead_if_unused(&mut self, context: &mut GroupContext) {
        if self.state() == GroupState::Empty && self.pending_members.is_empty() && self.offsets.is_empty() {
            self.dissolve_consumer_group(context);
            self.transition_to(GroupState::Dead, context);
        }
    }
}
