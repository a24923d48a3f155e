//! A share group's state machine. A member gets its target assignment with its next heartbeat; nothing is revoked
//! first, because members may share a partition.

use std::time::Duration;

use host::Time;
use sorted::{Map, Set};
use trace::{EventId, EventKind, GroupState, GroupType, Name, Partition};
use uuid::Uuid;
use wire::kafka::ErrorCode;

use super::assignor::{Assignment, assign};
use crate::config::GroupSettings;
use crate::metadata::cache::{MetadataCache, TopicView};

/// The member epoch with which a member joins.
pub const JOIN_EPOCH: i32 = 0;
/// The member epoch with which a member leaves.
pub const LEAVE_EPOCH: i32 = -1;

/// The time after which an unfinished initialisation is repeated (`group.share.initialize.retry.interval.ms`).
const INITIALIZE_RETRY_INTERVAL: Duration = Duration::from_secs(30);

/// The inputs of an operation on a group, and the events that it emits.
pub struct ShareGroupContext<'a> {
    /// The group's id.
    pub group: &'a str,
    pub settings: GroupSettings,
    /// `group.share.max.size`.
    pub max_size: usize,
    pub metadata: &'a MetadataCache,
    pub now: Time,
    /// The wall-clock time in ms since 1970.
    pub wall: i64,
    pub events: Vec<EventKind>,
}

impl ShareGroupContext<'_> {
    fn named(&self, assignment: &Assignment) -> Box<[Partition]> {
        let named =
            |(id, index): &(Uuid, i32)| Some(Partition { topic: self.metadata.topic_by_id(*id)?.name, index: *index });
        assignment.iter().filter_map(named).collect::<Set<_>>().iter().copied().collect()
    }
}

/// A member's own description.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct MemberMetadata {
    pub rack: Option<String>,
    pub client_id: String,
    pub client_host: String,
    /// The names of the subscribed topics.
    pub topics: Set<String>,
}

#[derive(Clone, PartialEq, Debug, Default)]
pub struct Member {
    pub metadata: MemberMetadata,
    pub epoch: i32,
    /// The epoch that the member still has if the last response was lost.
    pub previous_epoch: i32,
    pub assigned: Assignment,
    pub target: Assignment,
    /// The end of the session and the event of the heartbeat that began it. Not stored.
    pub session: Option<(Time, EventId)>,
}

/// The fields of a ShareGroupHeartbeat request. `None` means unchanged.
#[derive(Clone, Debug)]
pub struct Heartbeat {
    pub member: String,
    pub epoch: i32,
    pub rack: Option<String>,
    pub topics: Option<Set<String>>,
    pub client_id: String,
    pub client_host: String,
    pub cause: EventId,
}

/// The result of a heartbeat.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct HeartbeatResult {
    pub epoch: i32,
    /// `None` if the member has its assignment already.
    pub assignment: Option<Assignment>,
    pub is_new_member: bool,
    /// The partitions whose state the share coordinator must create, and their state epoch.
    pub initialize: (Assignment, i32),
}

#[derive(Clone, PartialEq, Debug, Default)]
pub struct ShareGroup {
    pub epoch: i32,
    /// A hash of the subscribed topics' ids and partition counts.
    pub metadata_hash: i64,
    pub assignment_epoch: i32,
    /// The time of the last target assignment, in ms since 1970.
    pub assignment_timestamp: i64,
    pub members: Map<String, Member>,
    /// The partitions that wait for the share coordinator, each with the time of the next attempt.
    pub initializing: Map<(Uuid, i32), Time>,
    /// The partitions with a state in the share coordinator. Only these are assigned.
    pub initialized: Assignment,
    /// The topics whose state is being deleted.
    pub deleting: Set<Uuid>,
}

impl ShareGroup {
    /// Creates an empty group. As in Kafka, its first member gets epoch 2.
    pub fn create(context: &mut ShareGroupContext) -> ShareGroup {
        context
            .events
            .push(EventKind::GroupTypeChanged { group: Name::bounded(context.group), group_type: GroupType::Share });
        ShareGroup { epoch: 1, assignment_epoch: 1, ..ShareGroup::default() }
    }

    /// Kafka's name of the group's state.
    pub fn state_name(&self) -> &'static str {
        if self.members.is_empty() { "Empty" } else { "Stable" }
    }

    pub fn state_event(&self, group: &str) -> EventKind {
        let state = if self.members.is_empty() { GroupState::Empty } else { GroupState::Stable };
        let members = u32::try_from(self.members.len()).unwrap_or(u32::MAX);
        EventKind::GroupStateChanged { group: Name::bounded(group), state, generation: self.epoch, members }
    }

    pub fn bump_epoch(&mut self, context: &mut ShareGroupContext) {
        self.epoch += 1;
        context.events.push(self.state_event(context.group));
    }

    /// Handles a heartbeat, which may also join or leave.
    ///
    /// # Errors
    /// `UNKNOWN_MEMBER_ID`, `FENCED_MEMBER_EPOCH`, `GROUP_MAX_SIZE_REACHED`.
    pub fn heartbeat(
        &mut self,
        request: Heartbeat,
        context: &mut ShareGroupContext,
    ) -> Result<HeartbeatResult, ErrorCode> {
        let is_new_member = self.check_member(&request, context.max_size)?;
        if request.epoch == LEAVE_EPOCH {
            self.remove_member(&request.member, "left", context);
            return Ok(HeartbeatResult { epoch: LEAVE_EPOCH, ..HeartbeatResult::default() });
        }
        let (group, name) = (Name::bounded(context.group), Name::bounded(&request.member));
        if is_new_member {
            let (instance, client) = (Name::new(""), Name::new(&request.client_host));
            context.events.push(EventKind::MemberJoined {
                group,
                member: name,
                instance,
                client,
                generation: self.epoch,
            });
        }
        let is_full_request = request.topics.is_some();
        let member = self.members.entry(request.member.clone()).or_default();
        member.session = Some((context.now + context.settings.share_session_timeout, request.cause));
        let topics = request.topics.unwrap_or_else(|| member.metadata.topics.clone());
        let has_new_topics = topics != member.metadata.topics;
        let rack = request.rack.or(member.metadata.rack.take());
        member.metadata =
            MemberMetadata { rack, client_id: request.client_id, client_host: request.client_host, topics };

        let subscribed = self.subscribed_topics(context.metadata);
        let hash = metadata_hash(&subscribed);
        if is_new_member || has_new_topics || hash != self.metadata_hash {
            self.metadata_hash = hash;
            self.bump_epoch(context);
        }
        let initialize = (self.start_initializing(&subscribed, context), self.epoch);
        let interval = i64::try_from(context.settings.share_assignment_interval.as_millis()).unwrap_or(i64::MAX);
        let is_too_early = interval > 0 && context.wall.saturating_sub(self.assignment_timestamp) < interval;
        if self.epoch > self.assignment_epoch && (self.assignment_timestamp == 0 || !is_too_early) {
            self.compute_target(&subscribed, context);
        }

        let member = self.members.entry(request.member).or_default();
        if member.epoch != self.assignment_epoch {
            (member.previous_epoch, member.epoch) = (member.epoch, self.assignment_epoch);
            member.assigned = member.target.clone();
            let (epoch, assigned, revoking) = (member.epoch, context.named(&member.assigned), Box::default());
            context.events.push(EventKind::MemberReconciled { group, member: name, epoch, assigned, revoking });
        }
        let assignment = (is_full_request || request.epoch != member.epoch).then(|| member.assigned.clone());
        Ok(HeartbeatResult { epoch: member.epoch, assignment, is_new_member, initialize })
    }

    /// Checks the member's id and epoch, and returns whether the member is new.
    fn check_member(&self, request: &Heartbeat, max_size: usize) -> Result<bool, ErrorCode> {
        match self.members.get(&request.member) {
            None if request.epoch != JOIN_EPOCH => Err(ErrorCode::UnknownMemberId),
            None if self.members.len() >= max_size => Err(ErrorCode::GroupMaxSizeReached),
            None => Ok(true),
            Some(member) if [JOIN_EPOCH, LEAVE_EPOCH, member.epoch, member.previous_epoch].contains(&request.epoch) => {
                Ok(false)
            }
            Some(_) => Err(ErrorCode::FencedMemberEpoch),
        }
    }

    /// Removes a member. Its partitions move with the next heartbeat of another member.
    pub fn remove_member(&mut self, member: &str, reason: &str, context: &mut ShareGroupContext) {
        self.members.remove(member);
        if self.members.is_empty() {
            // As in Kafka, the next member does not wait for the assignment interval.
            self.assignment_timestamp = 0;
        }
        let (group, member, reason) = (Name::bounded(context.group), Name::bounded(member), Name::new(reason));
        context.events.push(EventKind::MemberLeft { group, member, reason, generation: self.epoch });
        self.metadata_hash = metadata_hash(&self.subscribed_topics(context.metadata));
        self.bump_epoch(context);
    }

    fn subscribed_topics<'a>(&self, metadata: &'a MetadataCache) -> Vec<&'a TopicView> {
        let names: Set<&String> = self.members.values().flat_map(|member| member.metadata.topics.iter()).collect();
        names.iter().filter_map(|name| metadata.topic(name)).collect()
    }

    /// Returns the subscribed partitions that have no state and no recent attempt to create it.
    fn start_initializing(&mut self, subscribed: &[&TopicView], context: &ShareGroupContext) -> Assignment {
        let all = subscribed.iter().flat_map(|topic| topic.partitions.keys().map(|index| (topic.id, *index)));
        let is_due = |partition: &(Uuid, i32)| self.initializing.get(partition).is_none_or(|due| *due <= context.now);
        let missing: Assignment = all.filter(|it| !self.initialized.contains(it) && is_due(it)).collect();
        for partition in &missing {
            self.deleting.remove(&partition.0);
            self.initializing.insert(*partition, context.now + INITIALIZE_RETRY_INTERVAL);
        }
        missing
    }

    /// Makes partitions assignable whose state the share coordinator has created.
    pub fn on_initialized(&mut self, partitions: &Assignment, context: &mut ShareGroupContext) {
        let before = self.initialized.len();
        for partition in partitions {
            if self.initializing.remove(partition).is_some() {
                self.initialized.insert(*partition);
            }
        }
        if self.initialized.len() > before {
            self.bump_epoch(context);
        }
    }

    /// Assigns all partitions together if all members have the same subscription, and otherwise topic by topic.
    fn compute_target(&mut self, subscribed: &[&TopicView], context: &mut ShareGroupContext) {
        let subscribes = |member: &Member, topic: &TopicView| member.metadata.topics.contains(topic.name.as_str());
        let is_uniform = self.members.values().all(|member| subscribed.iter().all(|topic| subscribes(member, topic)));
        let mut targets: Map<String, Assignment> = Map::new();
        for topics in subscribed.chunks(if is_uniform { subscribed.len().max(1) } else { 1 }) {
            let partitions = self.initialized.iter().filter(|(id, _)| topics.iter().any(|topic| topic.id == *id));
            let members = self.members.iter().filter(|(_, member)| subscribes(member, topics[0]));
            let (ids, current): (Vec<&String>, Vec<&Assignment>) = members.map(|(id, it)| (id, &it.target)).unzip();
            for (id, assigned) in ids.into_iter().zip(assign(&partitions.copied().collect(), &current)) {
                targets.entry(id.clone()).or_default().extend(assigned);
            }
        }
        (self.assignment_epoch, self.assignment_timestamp) = (self.epoch, context.wall);
        for (id, member) in self.members.iter_mut() {
            member.target = targets.remove(id).unwrap_or_default();
            let (group, partitions) = (Name::bounded(context.group), context.named(&member.target));
            context.events.push(EventKind::TargetAssigned {
                group,
                member: Name::bounded(id),
                epoch: self.epoch,
                partitions,
            });
        }
    }

    /// Checks that the group has no member, as every change by an administrator requires.
    ///
    /// # Errors
    /// `NON_EMPTY_GROUP`.
    pub fn check_empty(&self) -> Result<(), ErrorCode> {
        if self.members.is_empty() { Ok(()) } else { Err(ErrorCode::NonEmptyGroup) }
    }

    /// The topics of which the share coordinator may have a state.
    pub fn topics_with_state(&self) -> Set<Uuid> {
        let partitions = self.initialized.iter().chain(self.initializing.keys());
        partitions.map(|(id, _)| *id).chain(self.deleting.iter().copied()).collect()
    }

    /// Stops assigning a topic, because its state is about to be deleted.
    pub fn start_deleting(&mut self, topic: Uuid) {
        self.initialized.retain(|(id, _)| *id != topic);
        self.initializing.retain(|(id, _), _| *id != topic);
        self.deleting.insert(topic);
    }
}

/// FNV-1a over the topics' ids and partition counts; 0 without topics.
fn metadata_hash(topics: &[&TopicView]) -> i64 {
    let bytes =
        topics.iter().flat_map(|it| it.id.into_bytes().into_iter().chain((it.partitions.len() as u32).to_be_bytes()));
    strings::fnv::hash64_from(0, bytes) as i64
}
