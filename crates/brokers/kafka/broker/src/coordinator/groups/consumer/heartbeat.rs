//! Handles ConsumerGroupHeartbeat on one group: joining, fencing, reconciling and leaving.

use std::time::Duration;

use sorted::{Map, Set};
use trace::{EventKind, Name};
use wire::kafka::ErrorCode;

use super::config::ConsumerConfig;
use super::group::ConsumerGroup;
use super::member::{CurrentAssignment, LEAVE_EPOCH, MemberMetadata, PartitionId, STATIC_LEAVE_EPOCH};
use crate::Flaw;
use crate::coordinator::groups::classic::Group;
use crate::coordinator::groups::context::{Effect, GroupContext};
use crate::metadata::cache::MetadataCache;

/// The fields of a ConsumerGroupHeartbeat request. `None` means unchanged since the last heartbeat.
#[derive(Clone, Debug, Default)]
pub struct HeartbeatRequest {
    pub member: String,
    /// The member epoch: 0 to join, -1 to leave, -2 for a static member that will return.
    pub epoch: i32,
    /// The `group.instance.id`.
    pub instance: Option<String>,
    pub rack: Option<String>,
    pub client_id: String,
    pub client_host: String,
    pub rebalance_timeout: Option<Duration>,
    pub topics: Option<Set<String>>,
    pub regex: Option<String>,
    pub assignor: Option<String>,
    /// The partitions that the member owns.
    pub owned: Option<Set<PartitionId>>,
}

/// The fields of a successful ConsumerGroupHeartbeat response.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HeartbeatResult {
    pub epoch: i32,
    /// The partitions that the member may use, if it may not know them.
    pub assignment: Option<Set<PartitionId>>,
}

/// An error code with the message for the client.
pub type HeartbeatError = (ErrorCode, String);

impl HeartbeatRequest {
    /// Whether the member sent all fields, as it does after an error or a timeout.
    fn is_full(&self) -> bool {
        self.rebalance_timeout.is_some() && (self.topics.is_some() || self.regex.is_some()) && self.owned.is_some()
    }

    fn apply_to(&self, old: MemberMetadata) -> MemberMetadata {
        MemberMetadata {
            instance: self.instance.clone().or(old.instance),
            rack: self.rack.clone().or(old.rack),
            client_id: self.client_id.clone(),
            client_host: self.client_host.clone(),
            topics: self.topics.clone().unwrap_or(old.topics),
            regex: self.regex.clone().unwrap_or(old.regex),
            rebalance_timeout: self.rebalance_timeout.unwrap_or(old.rebalance_timeout),
            assignor: self.assignor.clone().or(old.assignor),
            classic: None,
        }
    }
}

impl Group {
    /// Handles a ConsumerGroupHeartbeat. A member that joins a classic group converts it.
    pub fn consumer_heartbeat(
        &mut self,
        request: &HeartbeatRequest,
        config: ConsumerConfig,
        cache: &MetadataCache,
        context: &mut GroupContext,
    ) -> Result<HeartbeatResult, HeartbeatError> {
        if self.consumer.is_none() && request.epoch == 0 {
            self.upgrade(request, config.clone(), cache, context)?;
        }
        let Some(group) = &mut self.consumer else {
            return Err((ErrorCode::GroupIdNotFound, format!("Group {} is not a consumer group.", self.name)));
        };
        group.config = config;
        if request.epoch != LEAVE_EPOCH && request.epoch != STATIC_LEAVE_EPOCH {
            return group.heartbeat(request, cache, context);
        }
        group.check_identity(&request.member, request.instance.as_deref())?;
        if request.epoch == STATIC_LEAVE_EPOCH {
            group.leave_temporarily(&request.member, context);
        } else {
            group.remove(&request.member, "left", context);
            self.after_consumer_removal(context);
        }
        Ok(HeartbeatResult { epoch: request.epoch, assignment: None })
    }
}

impl ConsumerGroup {
    fn heartbeat(
        &mut self,
        request: &HeartbeatRequest,
        cache: &MetadataCache,
        context: &mut GroupContext,
    ) -> Result<HeartbeatResult, HeartbeatError> {
        let (id, instance) = (request.member.as_str(), request.instance.as_deref());
        self.check_size(id, instance)?;
        if request.epoch == 0 {
            self.check_instance_is_released(instance, context)?;
            self.admit(id, instance, &request.client_host, context);
            if context.config.flaws.is_on(Flaw::RejoinRefused) {
                self.check_epoch(request)?;
            }
        } else {
            self.check_identity(id, instance)?;
            self.check_epoch(request)?;
        }
        let before = self.members[id].current.assigned.clone();
        let metadata = request.apply_to(self.members[id].metadata.clone());
        if self.update_member(id, metadata, request.owned.as_ref(), cache, context) {
            self.member_mut(id).restart_revocation_timeout(context.now);
        }
        self.renew_session(id, context.now);
        self.resolve_regexes(cache, context);
        self.report_state(context);
        let current = &self.members[id].current;
        // A full request may follow a lost response.
        let resends = request.is_full() && !context.config.flaws.is_on(Flaw::AssignmentNotResent);
        let sends_assignment = request.epoch == 0 || resends || current.assigned != before;
        let assignment = sends_assignment.then(|| current.assigned.keys().copied().collect());
        Ok(HeartbeatResult { epoch: current.epoch, assignment })
    }

    /// Stores a member's metadata, updates the group epoch and the target assignment, and reconciles the member. Returns
    /// whether its assignment changed.
    pub(super) fn update_member(
        &mut self,
        id: &str,
        metadata: MemberMetadata,
        owned: Option<&Set<PartitionId>>,
        cache: &MetadataCache,
        context: &mut GroupContext,
    ) -> bool {
        let (old, old_assignor) = (&self.members[id].metadata, self.assignor());
        let (has_new_topics, has_new_regex) = (old.topics != metadata.topics, old.regex != metadata.regex);
        // A regular expression that is not resolved yet raises the epoch when it is.
        let is_resolved = metadata.regex.is_empty() || self.regexes.contains_key(&metadata.regex);
        if *old != metadata {
            self.member_mut(id).metadata = metadata;
            context.effects.push(Effect::Write);
        }
        let has_changed = has_new_topics || (has_new_regex && is_resolved) || self.assignor() != old_assignor;
        self.update_epoch(has_changed, cache, context);
        self.update_target(context);
        self.reconcile(id, owned, has_new_topics || has_new_regex, context)
    }

    /// Checks `group.consumer.max.size` for a member that would enlarge the group.
    pub(super) fn check_size(&self, id: &str, instance: Option<&str>) -> Result<(), HeartbeatError> {
        let is_known = self.members.contains_key(id) || instance.is_some_and(|it| self.static_member_id(it).is_some());
        let limit = self.config.max_size;
        if is_known || self.members.len() < limit {
            return Ok(());
        }
        let message = format!("The consumer group has reached its maximum capacity of {limit} members.");
        Err((ErrorCode::GroupMaxSizeReached, message))
    }

    /// Checks that the instance's previous member has left. A classic member cannot say so, and is replaced at once.
    fn check_instance_is_released(&self, instance: Option<&str>, context: &GroupContext) -> Result<(), HeartbeatError> {
        let Some((instance, id)) = instance.and_then(|it| Some((it, self.static_member_id(it)?))) else {
            return Ok(());
        };
        let holder = &self.members[id];
        let is_replaceable = holder.is_classic() && !context.config.flaws.is_on(Flaw::StaticUpgradeRefused);
        if is_replaceable || holder.current.epoch == STATIC_LEAVE_EPOCH {
            return Ok(());
        }
        let message = format!("Static member {id} with instance id {instance} has not left the group.");
        Err((ErrorCode::UnreleasedInstanceId, message))
    }

    /// Checks that the member exists and that no other member holds its instance id.
    pub(super) fn check_identity(&self, id: &str, instance: Option<&str>) -> Result<(), HeartbeatError> {
        match instance.map(|it| (it, self.static_member_id(it))) {
            None if self.members.contains_key(id) => Ok(()),
            None => Err((ErrorCode::UnknownMemberId, format!("Member {id} is not a member of group {}.", self.name))),
            Some((_, Some(holder))) if holder == id => Ok(()),
            Some((instance, Some(holder))) => {
                Err((ErrorCode::FencedInstanceId, format!("Instance id {instance} belongs to member {holder}.")))
            }
            Some((instance, None)) => Err((ErrorCode::UnknownMemberId, format!("Instance id {instance} is unknown."))),
        }
    }

    /// Accepts the member's epoch. Also accepts the previous one, whose response may have been lost, if the member owns
    /// nothing outside its assignment.
    fn check_epoch(&self, request: &HeartbeatRequest) -> Result<(), HeartbeatError> {
        let current = &self.members[&request.member].current;
        let owns_only_assigned = |owned: &Set<PartitionId>| owned.iter().all(|it| current.assigned.contains_key(it));
        let missed_response = request.epoch < current.epoch
            && request.epoch == current.previous_epoch
            && request.owned.as_ref().is_some_and(owns_only_assigned);
        if request.epoch == current.epoch || missed_response {
            return Ok(());
        }
        let message = format!(
            "The member has epoch {}, but the coordinator has {}. The member must abandon its partitions and rejoin.",
            request.epoch, current.epoch
        );
        Err((ErrorCode::FencedMemberEpoch, message))
    }

    /// Adds a member unless it exists. A static member takes over the subscription and partitions of its instance.
    pub(super) fn admit(&mut self, id: &str, instance: Option<&str>, client_host: &str, context: &mut GroupContext) {
        let holder = instance.and_then(|it| self.static_member_id(it)).cloned();
        if holder.is_none() && self.members.contains_key(id) {
            return;
        }
        let mut member = holder.and_then(|old| self.remove(&old, "replaced", context)).unwrap_or_default();
        (member.current.epoch, member.current.previous_epoch, member.rebalance_deadline) = (0, 0, None);
        let has_target = member.target.is_some();
        self.members.insert(id.to_owned(), member);
        context.effects.push(Effect::Write);
        context.emit(EventKind::MemberJoined {
            group: self.name,
            member: Name::bounded(id),
            instance: Name::bounded(instance.unwrap_or_default()),
            client: Name::new(client_host),
            generation: self.epoch,
        });
        if has_target {
            context.emit(self.target_event(id));
        }
    }

    /// Keeps a static member's partitions for its instance until its session ends. The next member starts at epoch 0,
    /// so the partitions count as assigned since then.
    fn leave_temporarily(&mut self, id: &str, context: &mut GroupContext) {
        let member = self.member_mut(id);
        member.rebalance_deadline = None;
        let assigned = member.current.assigned.keys().map(|it| (*it, 0)).collect();
        let left = CurrentAssignment { epoch: STATIC_LEAVE_EPOCH, assigned, revoking: Map::new(), ..member.current };
        self.set_assignment(id, left, context);
        self.report_state(context);
    }
}
