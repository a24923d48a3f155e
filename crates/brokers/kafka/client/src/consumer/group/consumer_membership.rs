//! The state machine of a member with the consumer protocol (KIP-848), without I/O: schedules heartbeats, interprets
//! their responses, and reconciles the owned partitions with the coordinator's assignment.

use std::time::Duration;

use host::Time;
use sorted::{Map, Set};
use trace::{EventId, Name, Partition};
use uuid::Uuid;
use wire::kafka::ErrorCode;

use super::membership::{HeartbeatAction, RebalanceStep};
use crate::backoff::Backoff;
use crate::config::Library;
use crate::error::{CommitError, GroupError};

/// The member epoch with which a member joins.
const JOIN_EPOCH: i32 = 0;

/// The member epoch of a consumer that is neither in the group nor joining it.
const NO_EPOCH: i32 = -1;

/// The longest time that the background thread of Java's consumer sleeps, and so does not check the poll timer.
const JAVA_MAX_SLEEP: Duration = Duration::from_secs(5);

/// Partition indexes by topic id, as in the protocol.
pub(crate) type PartitionsById = Map<Uuid, Set<i32>>;

/// The topics that a member wants to read.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Subscription {
    pub(crate) topics: Set<Name>,
    /// A regular expression that the coordinator matches.
    pub(crate) regex: Option<String>,
}

/// The contents of a heartbeat. `None` stands for "unchanged since the last heartbeat".
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Heartbeat {
    pub(crate) epoch: i32,
    /// Whether the member's settings are included, which makes the coordinator repeat the assignment.
    pub(crate) is_full: bool,
    pub(crate) subscription: Option<Subscription>,
    pub(crate) owned: Option<PartitionsById>,
}

/// A successful heartbeat response.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct HeartbeatResult {
    pub(crate) epoch: i32,
    pub(crate) interval: Duration,
    /// `None` if the assignment has not changed.
    pub(crate) assignment: Option<PartitionsById>,
}

/// The progress from the coordinator's assignment to the owned partitions. Starts anew with each join.
#[derive(Default)]
struct Reconciliation {
    /// The last assignment received.
    target: Option<PartitionsById>,
    /// Whether `target` has changed since it was last applied.
    is_pending: bool,
    /// Whether a heartbeat without a response has reported that the member lacks partitions of `target`. The
    /// coordinator may then have given them to another member.
    is_target_in_doubt: bool,
    /// The names of the topics in `target`, as far as they are known.
    names: Map<Uuid, Name>,
    /// The part of a target that was last applied.
    applied: PartitionsById,
    /// Whether `applied` has yet to be sent.
    is_acknowledgement_due: bool,
    /// Whether the poll returns fetched records before it takes the next step.
    is_deferred: bool,
}

impl Reconciliation {
    /// The part of the target whose topic names are known.
    fn resolved(&self) -> PartitionsById {
        let known = self.target.iter().flatten().filter(|(id, _)| self.names.contains_key(*id));
        known.map(|(id, indexes)| (*id, indexes.clone())).collect()
    }

    fn with_names(&self, resolved: &PartitionsById) -> Set<Partition> {
        let topics = resolved.iter().filter_map(|(id, indexes)| Some((*self.names.get(id)?, indexes)));
        topics
            .flat_map(|(topic, indexes)| indexes.iter().map(move |index| Partition { topic, index: *index }))
            .collect()
    }

    fn set_target(&mut self, target: PartitionsById) {
        if self.target.as_ref() != Some(&target) {
            self.names.retain(|id, _| target.contains_key(id));
            (self.target, self.is_pending) = (Some(target), true);
        }
    }
}

/// One consumer's membership in a group with the consumer protocol.
pub(crate) struct ConsumerMembership {
    /// The member id, which the consumer keeps for its whole life (KIP-1082).
    member: Name,
    library: Library,
    max_poll_interval: Duration,
    backoff: Backoff,
    epoch: i32,
    /// The last epoch that the coordinator gave, kept after the member was fenced or has left; -1 before the first.
    last_epoch: i32,
    subscription: Subscription,
    /// The subscription in the last heartbeat; `None` if the next heartbeat must be a full one.
    sent_subscription: Option<Subscription>,
    owned: Set<Partition>,
    reconciliation: Reconciliation,
    failure: Option<GroupError>,
    failures: u32,
    /// Incremented to invalidate a heartbeat in flight.
    attempt: u64,
    is_polling: bool,
    last_poll: Time,
    /// The time at which the heartbeat in flight was sent.
    in_flight_since: Option<Time>,
    next_heartbeat: Time,
    cause: EventId,
}

impl ConsumerMembership {
    pub(crate) fn new(member: Name, library: Library, max_poll_interval: Duration, backoff: Backoff) -> Self {
        ConsumerMembership {
            member,
            library,
            max_poll_interval,
            backoff,
            epoch: NO_EPOCH,
            last_epoch: NO_EPOCH,
            subscription: Subscription::default(),
            sent_subscription: None,
            owned: Set::new(),
            reconciliation: Reconciliation::default(),
            failure: None,
            failures: 0,
            attempt: 0,
            is_polling: false,
            last_poll: Time::ZERO,
            in_flight_since: None,
            next_heartbeat: Time::NEVER,
            cause: EventId::ROOT,
        }
    }

    pub(crate) fn id(&self) -> Name {
        self.member
    }

    /// The member id, while the consumer is in the group.
    pub(crate) fn member(&self) -> Option<Name> {
        (self.epoch > JOIN_EPOCH).then_some(self.member)
    }

    /// The member epoch, or -1 while the consumer is not in the group.
    pub(crate) fn generation(&self) -> i32 {
        if self.epoch > JOIN_EPOCH { self.epoch } else { NO_EPOCH }
    }

    /// The last member epoch, or -1.
    pub(crate) fn assigned_generation(&self) -> i32 {
        self.last_epoch
    }

    /// The member id, once the consumer has been in the group.
    pub(crate) fn assigned_member_id(&self) -> Option<Name> {
        (self.last_epoch > JOIN_EPOCH).then_some(self.member)
    }

    pub(crate) fn topics(&self) -> &Set<Name> {
        &self.subscription.topics
    }

    pub(crate) fn has_subscription(&self) -> bool {
        !self.subscription.topics.is_empty() || self.subscription.regex.is_some()
    }

    pub(crate) fn owned(&self) -> &Set<Partition> {
        &self.owned
    }

    /// The event that made the next step necessary.
    pub(crate) fn cause(&self) -> EventId {
        self.cause
    }

    pub(crate) fn attempt(&self) -> u64 {
        self.attempt
    }

    pub(crate) fn failure(&self) -> Option<GroupError> {
        self.failure
    }

    /// Whether the consumer is in the group or joining it, regardless of its current subscription.
    pub(crate) fn is_member(&self) -> bool {
        self.epoch != NO_EPOCH || !self.owned.is_empty()
    }

    /// Whether the member has applied the last assignment.
    pub(crate) fn is_steady(&self) -> bool {
        self.reconciliation.target.is_some() && !self.reconciliation.is_pending
    }

    // ---- reconciliation, called by the application

    /// Replaces the subscribed topic names.
    pub(crate) fn subscribe(&mut self, topics: Set<Name>) {
        self.subscription.topics = topics;
    }

    pub(crate) fn set_regex(&mut self, regex: Option<String>) {
        self.subscription.regex = regex;
    }

    /// Records the start or end of a poll. Only the time between polls counts toward `max.poll.interval.ms`.
    pub(crate) fn set_polling(&mut self, now: Time, is_polling: bool) {
        (self.is_polling, self.last_poll) = (is_polling, now);
    }

    pub(crate) fn restart_poll_interval(&mut self, now: Time) {
        self.last_poll = now;
    }

    /// Looks up the names of the assigned topics. Returns whether all are known.
    pub(crate) fn resolve_topics(&mut self, name_of: impl Fn(Uuid) -> Option<Name>) -> bool {
        let Reconciliation { target: Some(target), names, is_pending, .. } = &mut self.reconciliation else {
            return true;
        };
        for id in target.keys() {
            if !names.contains_key(id)
                && let Some(name) = name_of(*id)
            {
                names.insert(*id, name);
                *is_pending = true;
            }
        }
        names.len() == target.len()
    }

    pub(crate) fn next_step(&mut self, now: Time) -> RebalanceStep {
        if self.epoch == NO_EPOCH {
            if !self.owned.is_empty() {
                return RebalanceStep::Revoke { partitions: self.owned.clone(), lost: true };
            }
            return match self.failure {
                Some(error) => RebalanceStep::Fail(error),
                None if self.has_subscription() => RebalanceStep::Join,
                None => RebalanceStep::Idle(Time::NEVER),
            };
        }
        // An unsubscribed consumer gives up its partitions without waiting for the coordinator.
        if !self.has_subscription() && self.reconciliation.target.as_ref().is_some_and(|it| !it.is_empty()) {
            self.reconciliation.set_target(Map::new());
            self.sent_subscription = None;
        }
        let reconciliation = &mut self.reconciliation;
        if !reconciliation.is_pending {
            return RebalanceStep::Idle(Time::NEVER);
        }
        if std::mem::take(&mut reconciliation.is_deferred) {
            return RebalanceStep::Idle(now);
        }
        let assigned = reconciliation.with_names(&reconciliation.resolved());
        let partitions: Set<_> = self.owned.difference(&assigned).copied().collect();
        let added: Set<_> = assigned.difference(&self.owned).copied().collect();
        if !partitions.is_empty() {
            RebalanceStep::Revoke { partitions, lost: false }
        } else if reconciliation.is_target_in_doubt && !added.is_empty() {
            RebalanceStep::Idle(Time::NEVER)
        } else {
            RebalanceStep::Assign(added)
        }
    }

    /// Makes the next heartbeat join the group.
    pub(crate) fn join(&mut self, now: Time) {
        (self.epoch, self.next_heartbeat) = (JOIN_EPOCH, now);
    }

    /// Whether the steps of a revocation each take a poll while fetched records are waiting. Java's consumer hands every
    /// step from the application's thread to its background thread and back.
    pub(crate) fn defers_steps(&self) -> bool {
        self.library != Library::Librdkafka
    }

    pub(crate) fn on_partitions_revoked(&mut self, partitions: &Set<Partition>) {
        self.owned.retain(|partition| !partitions.contains(partition));
        self.reconciliation.is_deferred = self.reconciliation.is_pending && self.defers_steps();
    }

    /// Makes the assignment the owned one, which the next heartbeat acknowledges without delay.
    pub(crate) fn on_partitions_assigned(&mut self) {
        let reconciliation = &mut self.reconciliation;
        reconciliation.applied = reconciliation.resolved();
        self.owned = reconciliation.with_names(&reconciliation.applied);
        (reconciliation.is_pending, reconciliation.is_acknowledgement_due) = (false, true);
    }

    /// Leaves the group. Returns the member id if the coordinator must be notified.
    pub(crate) fn leave(&mut self, cause: EventId) -> Option<Name> {
        let member = (self.epoch != NO_EPOCH).then_some(self.member);
        self.reset_epoch(cause);
        member
    }

    // ---- heartbeats, called by the background task

    pub(crate) fn heartbeat_action(&self, now: Time) -> HeartbeatAction {
        if self.epoch == NO_EPOCH {
            return HeartbeatAction::Wait(Time::NEVER);
        }
        let is_librdkafka = self.library == Library::Librdkafka;
        let is_urgent = self.reconciliation.is_acknowledgement_due
            || (is_librdkafka && self.sent_subscription.as_ref() != Some(&self.subscription));
        let send_at = match self.in_flight_since {
            Some(_) => Time::NEVER,
            None if is_urgent && self.failures == 0 => now,
            None => self.next_heartbeat,
        };
        let poll_deadline = self.last_poll + self.max_poll_interval;
        let leave_at = match (self.is_polling, is_librdkafka) {
            (true, _) => Time::NEVER,
            (false, true) => poll_deadline,
            (false, false) => send_at.clamp(poll_deadline, poll_deadline + JAVA_MAX_SLEEP),
        };
        if now >= leave_at {
            HeartbeatAction::Leave
        } else if now >= send_at {
            HeartbeatAction::Send
        } else {
            HeartbeatAction::Wait(leave_at.min(send_at))
        }
    }

    /// Returns the heartbeat to send now.
    pub(crate) fn begin_heartbeat(&mut self, now: Time) -> Heartbeat {
        self.in_flight_since = Some(now);
        let previous = self.sent_subscription.replace(self.subscription.clone());
        let is_full = previous.is_none();
        let reconciliation = &mut self.reconciliation;
        let reports_owned = std::mem::take(&mut reconciliation.is_acknowledgement_due) || is_full;
        reconciliation.is_target_in_doubt |=
            reports_owned && reconciliation.target.as_ref() != Some(&reconciliation.applied);
        Heartbeat {
            epoch: self.epoch,
            is_full,
            subscription: (previous.as_ref() != Some(&self.subscription)).then(|| self.subscription.clone()),
            owned: reports_owned.then(|| reconciliation.applied.clone()),
        }
    }

    /// Applies the result of a heartbeat, unless `attempt` is stale.
    pub(crate) fn handle_heartbeat_response(
        &mut self,
        now: Time,
        random: u64,
        attempt: u64,
        result: Result<HeartbeatResult, ErrorCode>,
        cause: EventId,
    ) {
        let Some(sent_at) = self.in_flight_since.take_if(|_| attempt == self.attempt) else { return };
        match result {
            Ok(HeartbeatResult { epoch, interval, assignment }) => {
                (self.epoch, self.last_epoch) = (epoch, epoch);
                (self.failures, self.next_heartbeat) = (0, sent_at + interval);
                self.reconciliation.is_target_in_doubt = false;
                if let Some(assignment) = assignment {
                    self.reconciliation.set_target(assignment);
                    self.cause = cause;
                }
            }
            Err(ErrorCode::UnknownMemberId | ErrorCode::FencedMemberEpoch) => {
                let was_joining = self.epoch == JOIN_EPOCH;
                self.reset_epoch(cause);
                // A member with partitions joins only after a poll has reported their loss.
                if self.owned.is_empty() && self.has_subscription() {
                    self.join(now);
                    if was_joining {
                        self.back_off(now, random);
                    }
                }
            }
            Err(error) if error.retriable() => self.back_off(now, random),
            Err(error) => {
                self.reset_epoch(cause);
                let is_fenced = error == ErrorCode::FencedInstanceId;
                self.failure = Some(if is_fenced { GroupError::Fenced } else { GroupError::Refused(error) });
            }
        }
    }

    /// Schedules a full heartbeat, since the coordinator may or may not have handled the last one.
    fn back_off(&mut self, now: Time, random: u64) {
        self.failures += 1;
        (self.sent_subscription, self.next_heartbeat) = (None, now + self.backoff.delay(self.failures, random));
    }

    /// Gives up the epoch. The owned partitions then count as lost.
    fn reset_epoch(&mut self, cause: EventId) {
        (self.epoch, self.cause, self.failures) = (NO_EPOCH, cause, 0);
        (self.sent_subscription, self.in_flight_since) = (None, None);
        self.reconciliation = Reconciliation::default();
        self.attempt += 1;
    }

    // ---- commits

    /// The member id and epoch to put into a commit.
    pub(crate) fn commit_identity(&self) -> Result<(Option<Name>, i32), CommitError> {
        match self.failure {
            Some(error) => Err(error.into()),
            None if self.epoch > JOIN_EPOCH => Ok((Some(self.member), self.epoch)),
            // With manual assignment, the group only stores offsets.
            None if !self.has_subscription() => Ok((None, NO_EPOCH)),
            None if self.library == Library::Librdkafka => Err(CommitError::NotAMember),
            // Java's consumer sends the commit without an epoch, which only a group without members accepts.
            None => Ok((Some(self.member), NO_EPOCH)),
        }
    }

    /// Returns the caller's error for a non-retriable error of a commit. Only heartbeats change the membership.
    pub(crate) fn handle_commit_error(&mut self, _epoch: i32, error: ErrorCode, _cause: EventId) -> CommitError {
        match error {
            ErrorCode::UnknownMemberId | ErrorCode::FencedMemberEpoch => CommitError::NotAMember,
            error => CommitError::Refused(error),
        }
    }
}

#[cfg(test)]
#[path = "consumer_membership_tests.rs"]
mod tests;
