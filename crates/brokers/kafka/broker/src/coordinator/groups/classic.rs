//! A group of the classic protocol: its members, generations and rebalances. The request handlers are in
//! [`requests`](super::requests).

use std::time::Duration;

use bytes::Bytes;
use host::Time;
use sorted::{Map, Set};
use trace::{EventId, EventKind, GroupState, Name, Partition};
use wire::kafka::ErrorCode;

use super::consumer::group::ConsumerGroup;
use super::context::{AfterStore, Effect, GroupContext, JoinGroupResult, JoinedMember, Replacement, SyncGroupResult};
use super::member::Member;
use super::offsets::Offsets;
use super::protocol::{self, CONSUMER};
use super::records::{GroupValue, OffsetValue};
use crate::Flaw;

/// A group with its offsets. Classic, like Kafka's `ClassicGroup`, unless `consumer` is set.
#[derive(Clone, PartialEq, Debug)]
pub struct Group {
    pub name: Name,
    pub(super) state: GroupState,
    pub(super) generation: i32,
    pub(super) protocol_type: Option<String>,
    pub(super) protocol: Option<String>,
    pub(super) leader: Option<String>,
    pub(super) members: Map<String, Member>,
    /// Member ids that were handed out and have not joined yet (KIP-394), and when they expire.
    pub(super) pending_members: Map<String, Time>,
    /// The member id of each `group.instance.id`.
    pub(super) static_members: Map<String, String>,
    /// The time of the last state change in ms since 1970, if known.
    pub(super) state_since: Option<i64>,
    pub(super) rebalance: Option<Rebalance>,
    /// Whether a member has joined since the initial rebalance was last delayed.
    pub(super) new_member_added: bool,
    /// Members that got their JoinGroup response and have not sent SyncGroup yet.
    pub(super) pending_sync_members: Set<String>,
    pub(super) sync_deadline: Option<Time>,
    /// The members and epochs of a consumer group (KIP-848), whose classic fields are those of a new group.
    pub consumer: Option<Box<ConsumerGroup>>,
    pub offsets: Offsets,
    /// The group's last event, which is the cause of its timeouts.
    pub last_event: EventId,
}

/// A rebalance that waits for members.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Rebalance {
    /// The deadline for joining.
    due: Time,
    /// For the initial rebalance of an empty group, which waits until `due` even if all have joined: how much longer it
    /// may still be delayed.
    remaining_delay: Option<Duration>,
}

impl Group {
    /// An empty group.
    pub fn new(name: &str) -> Group {
        Group {
            name: Name::bounded(name),
            state: GroupState::Empty,
            generation: 0,
            protocol_type: None,
            protocol: None,
            leader: None,
            members: Map::new(),
            pending_members: Map::new(),
            static_members: Map::new(),
            state_since: None,
            rebalance: None,
            new_member_added: false,
            pending_sync_members: Set::new(),
            sync_deadline: None,
            consumer: None,
            offsets: Offsets::default(),
            last_event: EventId::ROOT,
        }
    }

    /// Restores a group from its record. A group with members is stable, and their sessions restart.
    pub fn restore(name: &str, value: GroupValue, now: Time) -> Group {
        let mut group = Group::new(name);
        group.generation = value.generation;
        group.protocol_type = Some(value.protocol_type).filter(|it| !it.is_empty());
        group.state_since = Some(value.state_since).filter(|at| *at >= 0);
        let protocol = value.protocol.clone().unwrap_or_default();
        for member in value.members {
            let member = Member::restore(member, &protocol, now);
            if let Some(instance) = &member.instance {
                group.static_members.insert(instance.clone(), member.id.clone());
            }
            group.members.insert(member.id.clone(), member);
        }
        group.protocol = value.protocol;
        if !group.members.is_empty() {
            group.state = GroupState::Stable;
            group.leader = value.leader;
        }
        group
    }

    pub fn state(&self) -> GroupState {
        self.consumer.as_ref().map_or(self.state, |group| group.state())
    }

    /// The generation id; 0 if the group never had members.
    pub fn generation(&self) -> i32 {
        self.generation
    }

    pub fn protocol_type(&self) -> Option<&str> {
        if self.consumer.is_some() { Some(CONSUMER) } else { self.protocol_type.as_deref() }
    }

    /// The selected protocol, such as `range`.
    pub fn protocol(&self) -> Option<&str> {
        self.protocol.as_deref()
    }

    pub fn members(&self) -> impl Iterator<Item = &Member> {
        self.members.values()
    }

    /// A `GroupStateChanged` event with the current state.
    pub fn state_event(&self) -> EventKind {
        if let Some(group) = &self.consumer {
            return group.state_event();
        }
        EventKind::GroupStateChanged {
            group: self.name,
            state: self.state,
            generation: self.generation,
            members: u32::try_from(self.members.len()).unwrap_or(u32::MAX),
        }
    }

    pub(super) fn transition_to(&mut self, state: GroupState, context: &mut GroupContext) {
        self.state = state;
        self.state_since = Some(context.wall);
        context.emit(self.state_event());
    }

    /// The time of the group's next timeout.
    pub fn deadline(&self) -> Option<Time> {
        if let Some(group) = &self.consumer {
            return group.deadline();
        }
        let sessions = self.members.values().filter_map(Member::deadline);
        let rebalance = self.rebalance.map(|it| it.due);
        sessions.chain(self.pending_members.values().copied()).chain(self.sync_deadline).chain(rebalance).min()
    }

    /// Handles the session, sync and rebalance timeouts that are due.
    pub fn expire(&mut self, context: &mut GroupContext) {
        if self.consumer.is_some() {
            return self.expire_consumer_members(context);
        }
        let now = context.now;
        self.pending_members.retain(|_, due| *due > now);
        self.try_complete_join(context);
        let is_expired = |member: &&Member| member.deadline().is_some_and(|at| at <= now);
        let expired: Vec<String> = self.members.values().filter(is_expired).map(|it| it.id.clone()).collect();
        for id in expired {
            self.remove(&id, "session-timeout", context);
            self.after_removal(context);
        }
        if self.sync_deadline.is_some_and(|at| at <= now) {
            self.sync_deadline = None;
            let missing = std::mem::take(&mut self.pending_sync_members);
            if !missing.is_empty() {
                missing.iter().for_each(|id| self.remove(id, "rebalance-timeout", context));
                self.prepare_rebalance(context);
            }
        }
        if let Some(rebalance) = self.rebalance.filter(|it| it.due <= now) {
            match rebalance.remaining_delay.filter(|rest| self.new_member_added && !rest.is_zero()) {
                Some(rest) => {
                    self.new_member_added = false;
                    let delay = context.config.initial_rebalance_delay.min(rest);
                    self.rebalance = Some(Rebalance { due: now + delay, remaining_delay: Some(rest - delay) });
                }
                None => self.complete_join(context),
            }
        }
    }

    /// The largest rebalance timeout among the members.
    fn rebalance_timeout(&self) -> Duration {
        self.members.values().map(|it| it.rebalance_timeout).max().unwrap_or_default()
    }

    pub(super) fn maybe_prepare_rebalance(&mut self, context: &mut GroupContext) {
        if matches!(self.state, GroupState::Empty | GroupState::Stable | GroupState::CompletingRebalance) {
            self.prepare_rebalance(context);
        }
    }

    /// Starts a rebalance. Members learn of it from `REBALANCE_IN_PROGRESS` in SyncGroup and Heartbeat responses.
    pub(super) fn prepare_rebalance(&mut self, context: &mut GroupContext) {
        if self.state == GroupState::CompletingRebalance {
            self.reset_assignments(ErrorCode::RebalanceInProgress, context);
        }
        self.sync_deadline = None;
        self.pending_sync_members.clear();
        let timeout = self.rebalance_timeout();
        let (delay, remaining_delay) = match self.state {
            GroupState::Empty => {
                let delay = context.config.initial_rebalance_delay;
                (delay, Some(timeout.saturating_sub(delay)))
            }
            _ => (timeout, None),
        };
        self.new_member_added = false;
        self.rebalance = Some(Rebalance { due: context.now + delay, remaining_delay });
        self.transition_to(GroupState::PreparingRebalance, context);
        self.try_complete_join(context);
    }

    /// Starts the next generation if all members have joined.
    pub(super) fn try_complete_join(&mut self, context: &mut GroupContext) {
        let is_awaiting_members = self.rebalance.is_some_and(|it| it.remaining_delay.is_none());
        if is_awaiting_members
            && self.pending_members.is_empty()
            && self.members.values().all(|it| it.awaiting_join.is_some())
        {
            self.complete_join(context);
        }
    }

    /// Ends the join phase. Removes the dynamic members that have not rejoined; static members stay until their
    /// sessions expire.
    fn complete_join(&mut self, context: &mut GroupContext) {
        let late = |it: &&Member| it.awaiting_join.is_none() && it.instance.is_none();
        let late: Vec<String> = self.members.values().filter(late).map(|it| it.id.clone()).collect();
        late.iter().for_each(|id| self.remove(id, "rebalance-timeout", context));
        if !self.elect_joined_leader() && !self.members.is_empty() {
            // Only static members that have not rejoined are left, so waits for their sessions to expire.
            let due = context.now + self.rebalance_timeout().max(Duration::from_secs(1));
            self.rebalance = Some(Rebalance { due, remaining_delay: None });
            return;
        }
        self.rebalance = None;
        self.generation += 1;
        self.pending_sync_members.clear();
        if self.members.is_empty() {
            self.protocol = None;
            self.transition_to(GroupState::Empty, context);
            context.effects.push(Effect::Store(self.to_record(&Map::new()), AfterStore::Nothing));
            return;
        }
        self.protocol = self.select_protocol();
        self.transition_to(GroupState::CompletingRebalance, context);
        for id in self.members.keys().cloned().collect::<Vec<_>>() {
            let result = self.join_result(&id, self.is_leader(&id));
            let member = self.members.get_mut(&id).expect("the member exists");
            if let Some(request_id) = member.awaiting_join.take() {
                context.complete_join(request_id, result);
            }
            member.is_new = false;
            member.renew_session(context.now);
            self.pending_sync_members.insert(id);
        }
        if !context.config.flaws.is_on(Flaw::SyncNeverArrives) {
            self.sync_deadline = Some(context.now + self.rebalance_timeout());
        }
    }

    /// Makes a member that has joined the leader. Returns false if none has.
    fn elect_joined_leader(&mut self) -> bool {
        let has_joined = |id: &String| self.members.get(id).is_some_and(|it| it.awaiting_join.is_some());
        if self.leader.as_ref().is_some_and(has_joined) {
            return true;
        }
        let joined = self.members.values().find(|it| it.awaiting_join.is_some()).map(|it| it.id.clone());
        let found = joined.is_some();
        self.leader = joined.or(self.leader.take());
        found
    }

    pub(super) fn is_leader(&self, id: &str) -> bool {
        self.leader.as_deref() == Some(id)
    }

    /// The protocols that all members support. Uses sets, because a member may list very many.
    pub(super) fn common_protocols(&self) -> Set<&str> {
        let protocols = self.members.values().map(|it| &it.protocols);
        let names = protocols.map(|all| all.iter().map(|(name, _)| name.as_str()).collect::<Set<_>>());
        names.reduce(|common, own| common.intersection(&own).copied().collect()).unwrap_or_default()
    }

    /// The protocol that most members prefer among those that all support.
    pub(super) fn select_protocol(&self) -> Option<String> {
        let common = self.common_protocols();
        let mut votes: Map<&str, usize> = Map::new();
        for member in self.members.values() {
            let best = member.protocols.iter().map(|(name, _)| name.as_str()).find(|name| common.contains(name));
            *votes.entry(best?).or_default() += 1;
        }
        let max_votes = votes.values().max().copied()?;
        votes.into_iter().find(|(_, count)| *count == max_votes).map(|(name, _)| name.to_owned())
    }

    /// A member's JoinGroup result for the current generation.
    pub(super) fn join_result(&self, id: &str, with_members: bool) -> JoinGroupResult {
        let protocol = self.protocol.as_deref().unwrap_or_default();
        let to_joined_member = |it: &Member| JoinedMember {
            id: it.id.clone(),
            instance: it.instance.clone(),
            metadata: it.metadata(protocol).cloned().unwrap_or_default(),
        };
        JoinGroupResult {
            error: ErrorCode::None,
            generation: self.generation,
            protocol_type: self.protocol_type.clone(),
            protocol: self.protocol.clone(),
            leader: self.leader.clone().unwrap_or_default(),
            skip_assignment: false,
            member: id.to_owned(),
            members: if with_members { self.members.values().map(to_joined_member).collect() } else { Vec::new() },
        }
    }

    pub(super) fn sync_result(&self, id: &str) -> SyncGroupResult {
        SyncGroupResult {
            error: ErrorCode::None,
            protocol_type: self.protocol_type.clone(),
            protocol: self.protocol.clone(),
            assignment: self.members.get(id).map(|it| it.assignment.clone()).unwrap_or_default(),
        }
    }

    /// Clears all assignments and fails the waiting SyncGroup requests.
    pub(super) fn reset_assignments(&mut self, error: ErrorCode, context: &mut GroupContext) {
        for member in self.members.values_mut() {
            member.assignment = Bytes::new();
            if let Some(request_id) = member.awaiting_sync.take() {
                context.complete_sync(request_id, SyncGroupResult::from_error(error));
                member.renew_session(context.now);
            }
        }
    }

    /// Removes a member. Call [`Group::after_removal`] afterwards if a rebalance should follow.
    pub(super) fn remove(&mut self, id: &str, reason: &str, context: &mut GroupContext) {
        self.pending_members.remove(id);
        self.pending_sync_members.remove(id);
        let Some(mut member) = self.members.remove(id) else { return };
        member.fail_requests(ErrorCode::UnknownMemberId, context);
        if let Some(instance) = &member.instance
            && self.static_members.get(instance).is_some_and(|holder| holder == id)
        {
            self.static_members.remove(instance);
        }
        if self.is_leader(id) {
            self.leader = self.members.keys().next().cloned();
        }
        self.emit_member_left(id, reason, context);
    }

    pub(super) fn emit_member_left(&self, id: &str, reason: &str, context: &mut GroupContext) {
        let (group, member, reason) = (self.name, Name::bounded(id), Name::new(reason));
        context.emit(EventKind::MemberLeft { group, member, reason, generation: self.generation });
    }

    /// Starts or advances a rebalance after a member was removed.
    pub(super) fn after_removal(&mut self, context: &mut GroupContext) {
        match self.state {
            GroupState::Stable | GroupState::CompletingRebalance => self.prepare_rebalance(context),
            GroupState::PreparingRebalance => self.try_complete_join(context),
            GroupState::Assigning | GroupState::Reconciling => unreachable!("a classic group has no such state"),
            GroupState::Empty | GroupState::Dead => {}
        }
    }

    /// The group's record, with these assignments.
    pub(super) fn to_record(&self, assignments: &Map<String, Bytes>) -> GroupValue {
        let protocol = self.protocol.as_deref();
        let member = |it: &Member| it.to_record(protocol, assignments.get(&it.id).cloned().unwrap_or_default());
        GroupValue {
            protocol_type: self.protocol_type.clone().unwrap_or_default(),
            generation: self.generation,
            protocol: self.protocol.clone(),
            leader: self.leader.clone(),
            state_since: self.state_since.unwrap_or(-1),
            members: self.members.values().map(member).collect(),
        }
    }

    /// Continues after the write of the group's record has succeeded or failed.
    pub fn on_stored(&mut self, then: AfterStore, error: ErrorCode, context: &mut GroupContext) {
        match then {
            AfterStore::Nothing => {}
            AfterStore::Assign { generation, assignments } => self.assign(generation, &assignments, error, context),
            AfterStore::Replace(replacement) if error.is_none() => self.complete_replacement(&replacement, context),
            AfterStore::Replace(replacement) => self.undo_replacement(*replacement, error, context),
        }
    }

    fn assign(
        &mut self,
        generation: i32,
        assignments: &Map<String, Bytes>,
        error: ErrorCode,
        context: &mut GroupContext,
    ) {
        // Another rebalance may have started during the write.
        if self.state != GroupState::CompletingRebalance || self.generation != generation {
            return;
        }
        if !error.is_none() {
            self.reset_assignments(error, context);
            return self.prepare_rebalance(context);
        }
        self.transition_to(GroupState::Stable, context);
        for id in self.members.keys().cloned().collect::<Vec<_>>() {
            let member = self.members.get_mut(&id).expect("the member exists");
            member.assignment = assignments.get(&id).cloned().unwrap_or_default();
            self.emit_member_assigned(&id, context);
        }
        for id in self.members.keys().cloned().collect::<Vec<_>>() {
            let result = self.sync_result(&id);
            let member = self.members.get_mut(&id).expect("the member exists");
            if let Some(request_id) = member.awaiting_sync.take() {
                context.complete_sync(request_id, result);
                member.renew_session(context.now);
            }
        }
    }

    /// Emits `MemberAssigned` for a consumer.
    pub(super) fn emit_member_assigned(&self, id: &str, context: &mut GroupContext) {
        let Some(member) = self.members.get(id).filter(|_| self.protocol_type() == Some(CONSUMER)) else { return };
        if let Ok(partitions) = protocol::assigned_partitions(&member.assignment) {
            context.emit(EventKind::MemberAssigned {
                group: self.name,
                member: Name::bounded(id),
                generation: self.generation,
                partitions: partitions.into_boxed_slice(),
            });
        }
    }

    /// Sends a static member that rejoined a stable group its new id. A leader must not compute an assignment, which
    /// would be ignored. So before version 9 the response names its old id as the leader, and later versions set
    /// `skip_assignment` (KIP-814).
    pub(super) fn complete_replacement(&mut self, replacement: &Replacement, context: &mut GroupContext) {
        let id = &replacement.new;
        // If a rebalance has started meanwhile, it completes this JoinGroup.
        if self.state != GroupState::Stable || !self.members.contains_key(id) {
            return;
        }
        self.emit_member_assigned(id, context);
        let skip_assignment = replacement.supports_skip_assignment && self.is_leader(id);
        let mut result = self.join_result(id, skip_assignment);
        result.skip_assignment = skip_assignment;
        if !replacement.supports_skip_assignment {
            result.leader = replacement.leader.clone();
        }
        let member = self.members.get_mut(id).expect("the member exists");
        if let Some(request_id) = member.awaiting_join.take() {
            context.complete_join(request_id, result);
            member.renew_session(context.now);
        }
    }

    fn undo_replacement(&mut self, replacement: Replacement, error: ErrorCode, context: &mut GroupContext) {
        let Replacement { instance, old, new, client, protocols, session_timeout, rebalance_timeout, .. } = replacement;
        let Some(member) = self.members.get_mut(&new).filter(|_| self.state == GroupState::Stable) else { return };
        member.protocols = protocols;
        (member.session_timeout, member.rebalance_timeout) = (session_timeout, rebalance_timeout);
        let request_id = member.awaiting_join.take();
        self.change_member_id(&instance, (&new, &old), client, context);
        if let Some(request_id) = request_id {
            context.complete_join(request_id, JoinGroupResult { error, ..self.join_result("", false) });
        }
    }

    /// Gives a static member a new member id and client, and fences the requests that wait under the old id. Returns
    /// the previous client id and host.
    pub(super) fn change_member_id(
        &mut self,
        instance: &str,
        (old, new): (&str, &str),
        (client_id, client_host): (String, String),
        context: &mut GroupContext,
    ) -> (String, String) {
        let mut member = self.members.remove(old).expect("a static member's id belongs to a member");
        member.fail_requests(ErrorCode::FencedInstanceId, context);
        member.id = new.to_owned();
        let client = (
            std::mem::replace(&mut member.client_id, client_id),
            std::mem::replace(&mut member.client_host, client_host),
        );
        member.renew_session(context.now);
        if self.is_leader(old) {
            self.leader = Some(new.to_owned());
        }
        if self.pending_sync_members.remove(old) {
            self.pending_sync_members.insert(new.to_owned());
        }
        self.emit_member_left(old, "replaced", context);
        self.emit_member_joined(&member, context);
        self.static_members.insert(instance.to_owned(), new.to_owned());
        self.members.insert(new.to_owned(), member);
        client
    }

    pub(super) fn emit_member_joined(&self, member: &Member, context: &mut GroupContext) {
        context.emit(EventKind::MemberJoined {
            group: self.name,
            member: Name::bounded(&member.id),
            instance: Name::bounded(member.instance.as_deref().unwrap_or_default()),
            client: Name::new(&member.client_host),
            generation: self.generation,
        });
    }

    /// Fails the waiting requests with `NOT_COORDINATOR`, because the group has moved to another broker.
    pub fn unload(&mut self, context: &mut GroupContext) {
        for member in self.members.values_mut() {
            member.fail_requests(ErrorCode::NotCoordinator, context);
        }
        self.state = GroupState::Dead;
    }

    /// Whether any member subscribes to this topic. True if the subscriptions cannot be decoded.
    pub(super) fn is_subscribed_to(&self, topic: &str) -> bool {
        if let Some(group) = &self.consumer {
            return group.subscribed_topics().contains(topic);
        }
        let (Some(protocol), Some(CONSUMER)) = (&self.protocol, self.protocol_type()) else {
            return !self.members.is_empty();
        };
        let subscriptions = self.members.values().filter_map(|it| it.metadata(protocol));
        let mut topics = subscriptions.map(protocol::subscribed_topics);
        topics.any(|topics| topics.map_or(true, |topics| topics.contains(topic)))
    }

    /// The offsets unused for `offsets.retention.minutes` (KIP-211). The time counts from when an empty group became
    /// empty, and otherwise from each commit. A stable group's offsets expire only in topics without a subscriber,
    /// and so do those of a consumer group in any state.
    pub(super) fn expired_offsets(&self, context: &GroupContext) -> Vec<Partition> {
        let (wall, retention) = (context.wall, context.config.offsets_retention_ms);
        let committed = |it: &OffsetValue| it.commit_timestamp;
        let is_managed = self.protocol_type.is_some() && !context.config.flaws.is_on(Flaw::OffsetsExpireWhileLive);
        match self.state {
            _ if self.consumer.is_some() => {
                self.offsets.expired(wall, retention, committed, |it| self.is_subscribed_to(it.topic.as_str()))
            }
            _ if !is_managed => self.offsets.expired(wall, retention, committed, |_| false),
            GroupState::Empty => {
                let since = self.state_since;
                self.offsets.expired(wall, retention, |it| since.unwrap_or(it.commit_timestamp), |_| false)
            }
            GroupState::Stable if self.protocol_type() == Some(CONSUMER) => {
                self.offsets.expired(wall, retention, committed, |it| self.is_subscribed_to(it.topic.as_str()))
            }
            _ => Vec::new(),
        }
    }
}
