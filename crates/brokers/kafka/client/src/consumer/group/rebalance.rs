//! Drives rebalances from inside poll: joins the group, and revokes and assigns partitions. As in Java's client, a
//! rebalance makes progress only while the application polls.

use std::time::Duration;

use host::Time;
use sorted::{Map, Set};
use tokio::sync::oneshot;
use tokio::sync::oneshot::error::TryRecvError;
use trace::{EventKind, Name, Partition};
use wire::kafka::{ErrorCode, Response};

use super::super::{PolledRecord, Shared};
use super::coordinator::{CommitFailure, Group, RequestContext};
use super::member::GroupMember;
use super::membership::{JoinError, RebalanceStep};
use super::protocol::{join_request, parse_assignment, parse_join_response, sync_request};
use crate::config::{GroupProtocol, Library};
use crate::error::GroupError;
use crate::network::Reply;
use crate::race::race;
use assignor::{Assignment, assign};

/// The result of [`Consumer::poll_group`](crate::Consumer::poll_group).
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Polled {
    /// Fetched records; empty if the poll timed out.
    Records(Vec<PolledRecord>),
    /// These partitions were added to the assignment, as in `onPartitionsAssigned`. Only with librdkafka can the
    /// list be empty.
    Assigned(Vec<Partition>),
    /// The next poll will revoke these partitions, as in `onPartitionsRevoked`. Until then the member owns them and can
    /// finish and commit its work. No more of their records are returned.
    Revoking(Vec<Partition>),
    /// These partitions were lost, as in `onPartitionsLost`. Other members may already own them, and a commit would
    /// fail.
    Lost(Vec<Partition>),
}

/// The progress of revoking partitions.
#[derive(Default)]
pub(super) enum Revocation {
    #[default]
    None,
    /// No more records of the partitions are returned, and the application has yet to be notified.
    Started(Set<Partition>),
    /// The partitions' positions are being committed.
    Committing {
        partitions: Set<Partition>,
        outcome: oneshot::Receiver<Result<(), CommitFailure>>,
        /// The time of the next attempt after a retriable failure.
        retry_at: Option<Time>,
        /// The end of the rebalance timeout, after which the group stops waiting for this member.
        deadline: Time,
    },
    /// Poll has returned [`Polled::Revoking`].
    Notified(Set<Partition>),
    /// The application has polled again, so the partitions can be dropped.
    Confirmed(Set<Partition>),
}

impl Revocation {
    fn covers(&self, expected: &Set<Partition>) -> bool {
        match self {
            Revocation::None => false,
            Revocation::Committing { partitions, .. }
            | Revocation::Started(partitions)
            | Revocation::Notified(partitions)
            | Revocation::Confirmed(partitions) => partitions == expected,
        }
    }
}

/// The progress of the auto-commit that a cooperative member makes before it rejoins.
#[derive(Default)]
pub(super) enum PreJoinCommit {
    /// The commit was not sent yet.
    #[default]
    Due,
    Committing {
        outcome: oneshot::Receiver<Result<(), CommitFailure>>,
        /// The time of the next attempt after a retriable failure.
        retry_at: Option<Time>,
        /// The end of the rebalance timeout, after which the group stops waiting for this member.
        deadline: Time,
    },
}

/// The next action of a poll that has advanced the rebalance as far as possible.
enum RebalanceProgress {
    /// Return this to the application.
    Return(Polled),
    /// Nothing is due before this time.
    Wait(Time),
}

/// Marks the application as inside a poll until dropped.
struct PollGuard<'a>(&'a Shared, &'a Group);

impl<'a> PollGuard<'a> {
    fn begin(shared: &'a Shared, group: &'a Group) -> PollGuard<'a> {
        group.membership.borrow_mut().set_polling(shared.host.now(), true);
        PollGuard(shared, group)
    }
}

impl Drop for PollGuard<'_> {
    fn drop(&mut self) {
        self.1.membership.borrow_mut().set_polling(self.0.host.now(), false);
        self.1.wake.notify_one();
    }
}

impl Shared {
    pub(in crate::consumer) async fn poll_group(&self, max_wait: Duration) -> Result<Polled, GroupError> {
        let group = self.group.as_ref().ok_or(GroupError::NoGroup)?;
        let _polling = PollGuard::begin(self, group);
        let deadline = self.host.now() + max_wait;
        let previous = group.revocation.replace(Revocation::None);
        group.revocation.replace(match previous {
            Revocation::Notified(partitions) => Revocation::Confirmed(partitions),
            other => other,
        });
        self.maybe_auto_commit(group);
        let paced_limit = self.pace.as_ref().map_or(usize::MAX, |pace| pace.borrow_mut().begin_poll(self.host.now()));
        // The timer commits the positions, which must not be ahead of the record in progress.
        let limit =
            if self.commit_timer_interval().is_some() { 1 } else { paced_limit.min(self.config.max_poll_records) };
        loop {
            let poll_wakeup = self.poll_wakeup.notified();
            let wake_at = match self.advance_rebalance(group)? {
                RebalanceProgress::Return(polled) => return Ok(polled),
                RebalanceProgress::Wait(at) => at,
            };
            let records = self.collect_records(limit, |it| it.to_record());
            if !records.is_empty() || self.host.now() >= deadline {
                if let Some(pace) = &self.pace {
                    pace.borrow_mut().on_returned(self.host.now(), records.len());
                }
                return Ok(Polled::Records(records));
            }
            race(poll_wakeup, self.host.sleep_until(wake_at.min(deadline))).await;
        }
    }

    fn advance_rebalance(&self, group: &Group) -> Result<RebalanceProgress, GroupError> {
        if group.is_rebalance_suspended.get() {
            return Ok(RebalanceProgress::Wait(Time::NEVER));
        }
        loop {
            let now = self.host.now();
            self.handle_rebalance_responses(group);
            self.check_topic_metadata(group);
            let next_step = group.membership.borrow_mut().next_step(now);
            match next_step {
                RebalanceStep::Idle(at) => return Ok(RebalanceProgress::Wait(at)),
                RebalanceStep::Fail(error) => return Err(error),
                RebalanceStep::Join => match self.commit_before_join(group) {
                    Some(at) => return Ok(RebalanceProgress::Wait(at)),
                    None => self.join_group(group),
                },
                RebalanceStep::Sync => {
                    if !self.send_sync_group(group) {
                        return Ok(RebalanceProgress::Wait(Time::NEVER));
                    }
                }
                RebalanceStep::Assign(added) => {
                    self.apply_assignment(group, &added);
                    if !added.is_empty() || self.config.client.library == Library::Librdkafka {
                        return Ok(RebalanceProgress::Return(Polled::Assigned(added.into_iter().collect())));
                    }
                }
                RebalanceStep::Revoke { partitions, lost: true } => {
                    group.revocation.replace(Revocation::None);
                    self.drop_partitions(group, &partitions, true);
                    return Ok(RebalanceProgress::Return(Polled::Lost(partitions.into_iter().collect())));
                }
                RebalanceStep::Revoke { partitions, lost: false } => {
                    if let Some(progress) = self.revoke_partitions(group, partitions) {
                        return Ok(progress);
                    }
                }
            }
        }
    }

    /// Revokes partitions in three steps: auto-commits them if enabled, notifies the application, and drops them at its
    /// next poll. Returns `None` once they are dropped.
    fn revoke_partitions(&self, group: &Group, partitions: Set<Partition>) -> Option<RebalanceProgress> {
        let now = self.host.now();
        let mut revocation = group.revocation.replace(Revocation::None);
        if !revocation.covers(&partitions) {
            let deadline = now + group.config.max_poll_interval;
            let commits = group.membership.borrow().commits_before_revocation();
            revocation = match commits {
                true => self.commit_before_revoke(group, &partitions, deadline),
                false => Revocation::None,
            };
            // KAFKA-14196: the commit would not cover records returned while it is in flight.
            if !self.config.flaws.fetch_during_revocation_commit {
                self.mark_revoking(&partitions);
            }
            if matches!(revocation, Revocation::None) && group.membership.borrow().defers_steps() {
                group.revocation.replace(Revocation::Started(partitions));
                return Some(RebalanceProgress::Wait(now));
            }
        }
        match revocation {
            Revocation::Confirmed(_) => {
                self.drop_partitions(group, &partitions, false);
                return None;
            }
            Revocation::Committing { partitions, mut outcome, retry_at, deadline } if now < deadline => {
                let retry_at = match (outcome.try_recv(), retry_at) {
                    (Err(TryRecvError::Empty), _) => {
                        group.revocation.replace(Revocation::Committing { partitions, outcome, retry_at, deadline });
                        return Some(RebalanceProgress::Wait(deadline));
                    }
                    (Ok(Err(CommitFailure::Retriable(_))), _) => Some(now + self.network.config().retry_backoff),
                    (Err(TryRecvError::Closed), retry_at) => retry_at,
                    (Ok(_), _) => None,
                };
                match retry_at {
                    Some(at) if at > now => {
                        let retry_at = Some(at);
                        group.revocation.replace(Revocation::Committing { partitions, outcome, retry_at, deadline });
                        return Some(RebalanceProgress::Wait(at));
                    }
                    Some(_) => {
                        let next = self.commit_before_revoke(group, &partitions, deadline);
                        if matches!(next, Revocation::Committing { .. }) {
                            group.revocation.replace(next);
                            return Some(RebalanceProgress::Wait(deadline));
                        }
                    }
                    None => {}
                }
            }
            Revocation::None | Revocation::Started(_) | Revocation::Notified(_) | Revocation::Committing { .. } => {}
        }
        self.mark_revoking(&partitions);
        let revoked = partitions.iter().copied().collect();
        group.revocation.replace(Revocation::Notified(partitions));
        Some(RebalanceProgress::Return(Polled::Revoking(revoked)))
    }

    /// Auto-commits before a cooperative member rejoins. As in Java's consumer, the member keeps consuming all its
    /// partitions meanwhile, and does not commit again those that the next generation revokes. Returns the next wakeup
    /// time, or `None` once the member may join.
    fn commit_before_join(&self, group: &Group) -> Option<Time> {
        if group.membership.borrow().commits_before_revocation() || group.config.auto_commit.is_none() {
            return None;
        }
        let now = self.host.now();
        let (mut outcome, retry_at, deadline) = match group.pre_join_commit.take() {
            PreJoinCommit::Due => (self.commit_all(group)?, None, now + group.config.max_poll_interval),
            PreJoinCommit::Committing { outcome, retry_at, deadline } => (outcome, retry_at, deadline),
        };
        if now >= deadline {
            return None;
        }
        let retry_at = match (outcome.try_recv(), retry_at) {
            (Err(TryRecvError::Empty), _) => None,
            (Ok(Err(CommitFailure::Retriable(_))), _) => Some(now + self.network.config().retry_backoff),
            (Err(TryRecvError::Closed), Some(at)) => Some(at),
            (Ok(_) | Err(TryRecvError::Closed), _) => return None,
        };
        if retry_at.is_some_and(|at| at <= now) {
            let outcome = self.commit_all(group)?;
            group.pre_join_commit.replace(PreJoinCommit::Committing { outcome, retry_at: None, deadline });
            return Some(deadline);
        }
        group.pre_join_commit.replace(PreJoinCommit::Committing { outcome, retry_at, deadline });
        Some(retry_at.unwrap_or(deadline))
    }

    /// Commits the current positions. Returns `None` if there are none or the member cannot commit.
    fn commit_all(&self, group: &Group) -> Option<oneshot::Receiver<Result<(), CommitFailure>>> {
        let offsets = self.consumed_offsets();
        let (result_sender, outcome) = oneshot::channel();
        (!offsets.is_empty() && self.queue_commit(group, offsets, Some(result_sender)).is_ok()).then_some(outcome)
    }

    /// Starts the auto-commit before a revocation. Returns [`Revocation::None`] if there is nothing to commit.
    fn commit_before_revoke(&self, group: &Group, partitions: &Set<Partition>, deadline: Time) -> Revocation {
        if group.config.auto_commit.is_none() {
            return Revocation::None;
        }
        let mut offsets = self.consumed_offsets();
        offsets.retain(|partition, _| partitions.contains(partition));
        if offsets.is_empty() {
            return Revocation::None;
        }
        let (result_sender, outcome) = oneshot::channel();
        match self.queue_commit(group, offsets, Some(result_sender)) {
            Ok(()) => Revocation::Committing { partitions: partitions.clone(), outcome, retry_at: None, deadline },
            Err(_) => Revocation::None,
        }
    }

    fn mark_revoking(&self, partitions: &Set<Partition>) {
        for state in self.partitions.borrow_mut().values_mut() {
            state.revoking = partitions.contains(&state.partition);
        }
    }

    /// Removes partitions from the assignment and emits `PartitionsRevoked`.
    pub(super) fn drop_partitions(&self, group: &Group, partitions: &Set<Partition>, lost: bool) {
        if self.config.flaws.store_offset_after_revoke {
            let mut consumed_offsets = self.consumed_offsets();
            consumed_offsets.retain(|partition, _| partitions.contains(partition));
            group.revoked_offsets.borrow_mut().extend(consumed_offsets);
        }
        self.partitions.borrow_mut().retain(|partition, _| !partitions.contains(partition));
        let mut membership = group.membership.borrow_mut();
        let event = EventKind::PartitionsRevoked {
            group: group.config.id,
            member: membership.assigned_member_id().unwrap_or(Name::new("")),
            generation: membership.assigned_generation(),
            lost,
            partitions: partitions.iter().copied().collect(),
        };
        self.host.emit(membership.cause(), event);
        membership.on_partitions_revoked(partitions);
    }

    fn apply_assignment(&self, group: &Group, added: &Set<Partition>) {
        let mut membership = group.membership.borrow_mut();
        let event = EventKind::PartitionsAssigned {
            group: group.config.id,
            member: membership.member().unwrap_or(Name::new("")),
            generation: membership.generation(),
            partitions: added.iter().copied().collect(),
        };
        self.host.emit(membership.cause(), event);
        membership.on_partitions_assigned();
        drop(membership);
        group.revocation.replace(Revocation::None);
        // A changed subscription may have kept partitions that were about to be revoked.
        self.mark_revoking(&Set::new());
        added.iter().for_each(|partition| self.add_partition(*partition));
        self.apply_metadata();
        self.wake.notify_one();
        if group.config.protocol != GroupProtocol::Classic {
            // The background task sends the acknowledgement.
            group.wake.notify_one();
        }
        if self.config.flaws.store_offset_after_revoke {
            let mut stored_offsets = group.revoked_offsets.borrow_mut();
            let revoked_offsets =
                added.iter().filter_map(|partition| Some((*partition, stored_offsets.remove(partition)?))).collect();
            drop(stored_offsets);
            // A failure is reported as a `CommitFailed` event.
            let _ = self.queue_commit(group, revoked_offsets, None);
        }
    }

    fn join_group(&self, group: &Group) {
        group.pre_join_commit.take();
        match &mut *group.membership.borrow_mut() {
            GroupMember::Classic(membership) => {
                membership.on_join_sent();
                let request = join_request(&group.config, membership, self.config.rack);
                group.enqueue_request(membership.cause(), request, RequestContext::Join(membership.attempt()));
            }
            GroupMember::Consumer(membership) => {
                membership.join(self.host.now());
                group.wake.notify_one();
            }
        }
    }

    /// Sends SyncGroup; the leader first computes the assignment. Returns false if it must wait for metadata.
    fn send_sync_group(&self, group: &Group) -> bool {
        let mut member = group.membership.borrow_mut();
        let membership = member.classic();
        let (mut assignment, mut snapshot) = (Assignment::new(), None);
        if let Some(members) = membership.members_to_assign() {
            let topics: Set<Name> = members.iter().flat_map(|member| member.topics.iter().copied()).collect();
            let Some(counts) = self.partition_counts(group, &topics) else { return false };
            let known_counts = counts.iter().filter_map(|(topic, count)| Some((*topic, (*count)?))).collect();
            let trust_stale_claims = self.config.flaws.sticky_double_ownership;
            assignment = assign(membership.strategy(), members, &known_counts, trust_stale_claims);
            snapshot = Some(counts);
            // librdkafka's group leader requests metadata from the coordinator for every assignment. So it learns of new
            // partition leaders even while another Metadata request waits for a broker that has vanished.
            if self.config.client.library == Library::Librdkafka {
                group.enqueue_request(membership.cause(), self.network.metadata_request(), RequestContext::Metadata);
            }
        }
        let request = sync_request(&group.config, membership, &assignment);
        membership.on_sync_sent(snapshot);
        group.enqueue_request(membership.cause(), request, RequestContext::Sync(membership.attempt()));
        true
    }

    /// Returns the partition counts of the group's topics. If one is unknown, returns `None` until the metadata has
    /// been refreshed.
    fn partition_counts(&self, group: &Group, topics: &Set<Name>) -> Option<Map<Name, Option<i32>>> {
        let cause = group.latest_cause();
        topics.iter().for_each(|topic| self.network.track_topic(*topic, cause));
        let counts: Map<_, _> = topics.iter().map(|topic| (*topic, self.partition_count(*topic))).collect();
        if counts.values().any(Option::is_none) {
            let version = self.network.with_metadata(|metadata| metadata.version());
            let since = group.metadata_wait_version.get().unwrap_or(version);
            group.metadata_wait_version.set(Some(since));
            if version == since {
                self.network.request_refresh_once(cause);
                return None;
            }
        }
        group.metadata_wait_version.set(None);
        Some(counts)
    }

    /// Returns `None` if the topic is unknown or was missing from the last Metadata response.
    fn partition_count(&self, topic: Name) -> Option<i32> {
        self.network.with_metadata(|metadata| metadata.partition_count(topic).filter(|_| !metadata.is_missing(topic)))
    }

    /// Updates a pattern subscription from the metadata, and checks the partition counts or the assigned topic ids.
    fn check_topic_metadata(&self, group: &Group) {
        let mut membership = group.membership.borrow_mut();
        if let Some(pattern) = &*group.pattern.borrow() {
            let known_topics: Vec<Name> = self.network.with_metadata(|metadata| metadata.topics().collect());
            let matching = known_topics.into_iter().filter(|topic| pattern.matches(topic.as_str()));
            membership.subscribe(matching.filter(|topic| self.partition_count(*topic).is_some()).collect());
        }
        match &mut *membership {
            GroupMember::Classic(membership) => {
                membership.check_partition_counts(|topic| self.partition_count(topic), group.latest_cause());
            }
            GroupMember::Consumer(membership) => self.resolve_topics(membership),
        }
        if membership.topics().iter().any(|topic| self.partition_count(*topic).is_none()) {
            self.network.request_refresh_once(group.latest_cause());
        }
    }

    fn handle_rebalance_responses(&self, group: &Group) {
        while self.handle_rebalance_response(group, |_| true) {}
    }

    /// Handles SyncGroup responses outside a poll, so that a commit made between polls carries the new generation.
    pub(super) fn handle_sync_responses(&self, group: &Group) {
        while self.handle_rebalance_response(group, |context| matches!(context, RequestContext::Sync(_))) {}
    }

    /// Handles the next JoinGroup or SyncGroup response. Returns false if there is none or `is_wanted` rejects it.
    fn handle_rebalance_response(&self, group: &Group, is_wanted: impl FnOnce(&RequestContext) -> bool) -> bool {
        let next = group.rebalance_responses.borrow_mut().pop_front_if(|(context, _)| is_wanted(context));
        let Some((context, result)) = next else { return false };
        let (now, random) = (self.host.now(), self.network.random());
        let mut member = group.membership.borrow_mut();
        let membership = member.classic();
        let (response, cause) = match result {
            Ok(Reply { response, cause }) => (response, cause),
            Err(failure) => (None, failure.cause),
        };
        match (context, response) {
            (RequestContext::Join(attempt), Some(Response::JoinGroup(response))) => {
                let parsed = parse_join_response(&response, &group.config.strategies);
                let cause = match &parsed {
                    Ok(joined) if attempt == membership.attempt() => {
                        let event = EventKind::GroupJoined {
                            group: group.config.id,
                            member: joined.member,
                            generation: joined.generation,
                            leads: joined.is_leader,
                            protocol: Name::new(joined.strategy.name()),
                        };
                        self.host.emit(cause, event)
                    }
                    _ => cause,
                };
                membership.handle_join_response(now, random, attempt, parsed, cause);
            }
            (RequestContext::Join(attempt), _) => {
                let join_error = JoinError { error: ErrorCode::NetworkException, member: None };
                membership.handle_join_response(now, random, attempt, Err(join_error), cause);
            }
            (RequestContext::Sync(attempt), Some(Response::SyncGroup(response))) => {
                let parsed = match ErrorCode::from_code(response.error_code) {
                    ErrorCode::None => parse_assignment(response.assignment),
                    error => Err(error),
                };
                membership.handle_sync_response(now, random, attempt, parsed, cause);
            }
            (RequestContext::Sync(attempt), _) => {
                membership.handle_sync_response(now, random, attempt, Err(ErrorCode::NetworkException), cause);
            }
            _ => unreachable!("only JoinGroup and SyncGroup responses wait for a poll"),
        }
        true
    }
}
