//! A consumer group: its members, epochs, timeouts and events.

use host::Time;
use sorted::{Map, Set};
use trace::{EventKind, GroupState, GroupType, Name, Partition};
use uuid::Uuid;

use super::config::ConsumerConfig;
use super::member::{ConsumerMember, CurrentAssignment, MemberState, PartitionId};
use crate::coordinator::groups::context::{Effect, GroupContext};

/// A topic as the assignors see it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TopicMetadata {
    pub name: Name,
    pub partitions: i32,
}

/// The topics that match a regular expression (ConsumerGroupRegularExpressionValue).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ResolvedRegex {
    pub topics: Set<String>,
    /// Identifies the cluster's topics at the time of the resolution.
    pub version: i64,
    /// The time of the resolution in ms since 1970.
    pub timestamp: i64,
}

/// A group of the consumer protocol, like Kafka's `ConsumerGroup`.
#[derive(Clone, PartialEq, Debug)]
pub struct ConsumerGroup {
    pub name: Name,
    /// The settings as of the last heartbeat or load.
    pub config: ConsumerConfig,
    /// The group epoch, which every change of members, subscriptions or topics raises.
    pub epoch: i32,
    /// The hash of the subscribed topics' ids and partition counts in this epoch (KIP-1101).
    pub metadata_hash: i64,
    /// The group epoch for which the target assignment was computed.
    pub assignment_epoch: i32,
    /// The time of that computation in ms since 1970, or 0.
    pub assignment_timestamp: i64,
    pub members: Map<String, ConsumerMember>,
    pub regexes: Map<String, ResolvedRegex>,
    /// The existing topics that members subscribe to or own, as of the last heartbeat or load.
    pub topics: Map<Uuid, TopicMetadata>,
    /// The last `GroupStateChanged` event.
    reported: Option<EventKind>,
}

impl ConsumerGroup {
    /// An empty group. Epoch 1 has the empty assignment, so the first member gets epoch 2.
    pub fn new(name: Name, config: ConsumerConfig) -> ConsumerGroup {
        ConsumerGroup {
            name,
            config,
            epoch: 1,
            metadata_hash: 0,
            assignment_epoch: 1,
            assignment_timestamp: 0,
            members: Map::new(),
            regexes: Map::new(),
            topics: Map::new(),
            reported: None,
        }
    }

    pub fn state(&self) -> GroupState {
        if self.members.is_empty() {
            GroupState::Empty
        } else if self.epoch > self.assignment_epoch {
            GroupState::Assigning
        } else if self.members.values().all(|it| it.current.is_reconciled_to(self.assignment_epoch)) {
            GroupState::Stable
        } else {
            GroupState::Reconciling
        }
    }

    /// A `GroupStateChanged` event with the current state.
    pub fn state_event(&self) -> EventKind {
        let members = u32::try_from(self.members.len()).unwrap_or(u32::MAX);
        EventKind::GroupStateChanged { group: self.name, state: self.state(), generation: self.epoch, members }
    }

    /// Ends an operation: emits the group's state if it has changed.
    pub(super) fn report_state(&mut self, context: &mut GroupContext) {
        let event = self.state_event();
        if self.reported.as_ref() != Some(&event) {
            self.reported = Some(event.clone());
            context.emit(event);
        }
    }

    /// The events that announce a created, converted or loaded group with all its assignments.
    pub fn announcement(&self) -> Vec<EventKind> {
        let mut events = vec![EventKind::GroupTypeChanged { group: self.name, group_type: GroupType::Consumer }];
        for id in self.members.keys() {
            events.extend([self.target_event(id), self.assignment_event(id)]);
        }
        events
    }

    pub(super) fn target_event(&self, id: &str) -> EventKind {
        let partitions = self.with_names(self.members[id].target.iter().flatten());
        let (group, member) = (self.name, Name::bounded(id));
        EventKind::TargetAssigned { group, member, epoch: self.assignment_epoch, partitions }
    }

    pub(super) fn assignment_event(&self, id: &str) -> EventKind {
        let current = &self.members[id].current;
        EventKind::MemberReconciled {
            group: self.name,
            member: Name::bounded(id),
            epoch: current.epoch,
            assigned: self.with_names(current.assigned.keys()),
            revoking: self.with_names(current.revoking.keys()),
        }
    }

    /// The partitions by topic name, without those of deleted topics.
    pub fn with_names<'a>(&self, partitions: impl IntoIterator<Item = &'a PartitionId>) -> Box<[Partition]> {
        let named = |(id, index): &PartitionId| Some(Partition { topic: self.topics.get(id)?.name, index: *index });
        let sorted: Set<Partition> = partitions.into_iter().filter_map(named).collect();
        sorted.into_iter().collect()
    }

    /// The id of the member that holds a `group.instance.id`.
    pub(super) fn static_member_id(&self, instance: &str) -> Option<&String> {
        self.members.iter().find(|(_, it)| it.metadata.instance.as_deref() == Some(instance)).map(|(id, _)| id)
    }

    pub(super) fn member_mut(&mut self, id: &str) -> &mut ConsumerMember {
        self.members.get_mut(id).expect("the member exists")
    }

    pub(super) fn renew_session(&mut self, id: &str, now: Time) {
        let timeout = self.config.session_timeout;
        self.member_mut(id).renew_session(timeout, now);
    }

    /// Starts the timeouts of a group that was loaded or converted.
    pub fn start_timeouts(&mut self, now: Time) {
        for member in self.members.values_mut() {
            member.renew_session(self.config.session_timeout, now);
            member.restart_revocation_timeout(now);
        }
    }

    /// Moves a member one step towards its target, and returns whether its assignment changed in any field.
    pub(super) fn reconcile(
        &mut self,
        id: &str,
        owned: Option<&Set<PartitionId>>,
        has_new_subscription: bool,
        context: &mut GroupContext,
    ) -> bool {
        let member = &self.members[id];
        let is_reconciled = member.current.is_reconciled_to(self.assignment_epoch);
        if is_reconciled && !has_new_subscription {
            return false;
        }
        let topics = self.subscribed_topic_ids(&member.metadata);
        let mut next = member.current.clone();
        if !is_reconciled {
            let target = member.target.iter().flatten().filter(|(topic, _)| topics.contains(topic)).copied().collect();
            next = next.next((self.assignment_epoch, &target), owned, |it| self.is_free_for(id, it));
        }
        if has_new_subscription {
            next.revoke_unsubscribed(&topics, owned);
        }
        self.set_assignment(id, next, context)
    }

    fn is_free_for(&self, id: &str, partition: PartitionId) -> bool {
        self.members.iter().all(|(other, it)| other == id || it.current.epoch_of(partition).is_none())
    }

    /// Stores a member's assignment, and returns whether it differs from the previous one.
    pub(super) fn set_assignment(&mut self, id: &str, next: CurrentAssignment, context: &mut GroupContext) -> bool {
        let current = &mut self.member_mut(id).current;
        if *current == next {
            return false;
        }
        let is_visible =
            (current.epoch, &current.assigned, &current.revoking) != (next.epoch, &next.assigned, &next.revoking);
        *current = next;
        context.effects.push(Effect::Write);
        if is_visible {
            context.emit(self.assignment_event(id));
        }
        true
    }

    /// Whether a member's target has a partition that another member still owns.
    pub(super) fn waits_for_release(&self, id: &str) -> bool {
        let member = &self.members[id];
        member.current.state == MemberState::UnreleasedPartitions
            && member.target.iter().flatten().any(|it| !self.is_free_for(id, *it))
    }

    /// Removes a member and frees its partitions. Call [`ConsumerGroup::after_removal`] afterwards.
    pub(super) fn remove(&mut self, id: &str, reason: &str, context: &mut GroupContext) -> Option<ConsumerMember> {
        let removed = self.members.remove(id)?;
        let (group, member, reason) = (self.name, Name::bounded(id), Name::new(reason));
        context.emit(EventKind::MemberLeft { group, member, reason, generation: self.epoch });
        context.effects.push(Effect::Write);
        Some(removed)
    }

    /// Raises the group epoch after members were removed. Another member's heartbeat computes the target assignment.
    pub(super) fn after_removal(&mut self, context: &mut GroupContext) {
        self.remove_unused_regexes();
        self.bump_epoch(context);
        if self.members.is_empty() {
            (self.assignment_epoch, self.assignment_timestamp) = (self.epoch, 0);
        }
        self.report_state(context);
    }

    /// The time of the group's next timeout.
    pub fn deadline(&self) -> Option<Time> {
        self.members.values().flat_map(|it| [it.session_deadline, it.rebalance_deadline]).flatten().min()
    }

    /// Removes the members whose session or rebalance timeout is due, and returns whether there were any.
    pub(super) fn remove_expired(&mut self, context: &mut GroupContext) -> bool {
        let now = context.now;
        let is_due = |deadline: Option<Time>| deadline.is_some_and(|at| at <= now);
        let reason = |member: &ConsumerMember| {
            let rebalance = is_due(member.rebalance_deadline).then_some("rebalance-timeout");
            is_due(member.session_deadline).then_some("session-timeout").or(rebalance)
        };
        let expired: Vec<_> = self.members.iter().filter_map(|(id, it)| Some((id.clone(), reason(it)?))).collect();
        for (id, reason) in &expired {
            self.remove(id, reason, context);
        }
        !expired.is_empty()
    }
}
