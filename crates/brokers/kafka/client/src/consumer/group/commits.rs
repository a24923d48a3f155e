//! Commits offsets, fetches committed offsets and leaves the group.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::sync::oneshot;
use trace::{EventKind, Name, Partition};
use wire::kafka::ErrorCode;

use super::super::Shared;
use super::super::position::PartitionState;
use super::coordinator::{Commit, CommitFailure, Group, RequestContext};
use super::offsets::{CommitOffset, commit_request, fetch_request};
use crate::config::{GroupProtocol, Library};
use crate::error::{ClientError, CommitError, GroupError};
use crate::network::timeout_at;

/// The number of times that librdkafka repeats a request other than Produce.
const LIBRDKAFKA_RETRIES: u32 = 2;

fn consumed_offset(state: &PartitionState) -> Option<(Partition, CommitOffset)> {
    let position = state.consumed()?;
    Some((state.partition, CommitOffset { offset: position.offset, leader_epoch: position.epoch.unwrap_or(-1) }))
}

impl Shared {
    /// The current position of each partition: just after the last record that poll returned.
    pub(in crate::consumer) fn consumed_offsets(&self) -> BTreeMap<Partition, CommitOffset> {
        self.partitions.borrow().values().filter_map(consumed_offset).collect()
    }

    /// The offsets of a commit that names none. Java's consumer commits every position. librdkafka leaves out those that are
    /// committed already (`rd_kafka_topic_partition_list_set_offsets`), so it never renews the offset of a quiet partition.
    fn offsets_to_commit(&self) -> BTreeMap<Partition, CommitOffset> {
        if self.config.client.library != Library::Librdkafka {
            return self.consumed_offsets();
        }
        let has_moved = |state: &&PartitionState| state.consumed().map(|position| position.offset) != state.committed;
        self.partitions.borrow().values().filter(has_moved).filter_map(consumed_offset).collect()
    }

    /// With `enable.auto.commit`, commits the records returned by earlier polls once the interval has passed.
    /// librdkafka does not commit in a poll; see [`Shared::run_commit_timer`].
    pub(in crate::consumer) fn maybe_auto_commit(&self, group: &Group) {
        let Some(interval) = group.config.auto_commit.filter(|_| self.commit_timer_interval().is_none()) else {
            return;
        };
        let now = self.host.now();
        if now < group.next_auto_commit.get() || !group.membership.borrow().can_auto_commit() {
            return;
        }
        group.next_auto_commit.set(now + interval);
        self.auto_commit(group);
    }

    /// `auto.commit.interval.ms` of a consumer that imitates librdkafka and has `enable.auto.commit`.
    pub(in crate::consumer) fn commit_timer_interval(&self) -> Option<Duration> {
        self.group.as_ref()?.config.auto_commit.filter(|_| self.config.client.library == Library::Librdkafka)
    }

    /// Commits in the background, except during a rebalance. librdkafka stores a record's offset when a poll returns the
    /// record (`enable.auto.offset.store`), so the commit covers the record that is still in progress.
    pub(in crate::consumer) async fn run_commit_timer(&self, interval: Duration) {
        let group = self.group.as_ref().expect("auto-commit needs a group.id");
        loop {
            self.host.sleep(interval).await;
            let is_steady = !group.is_subscribed() || group.membership.borrow().is_steady();
            if is_steady && group.membership.borrow().can_auto_commit() {
                self.auto_commit(group);
            }
        }
    }

    fn auto_commit(&self, group: &Group) {
        let mut offsets = self.offsets_to_commit();
        // Partitions being revoked were committed already, or must not be committed any more.
        offsets.retain(|partition, _| self.partitions.borrow().get(partition).is_some_and(|state| !state.revoking));
        // A failure is reported as a `CommitFailed` event.
        let _ = self.queue_commit(group, offsets, None);
    }

    /// Queues a commit for the background task.
    ///
    /// # Errors
    /// If the member cannot commit in its current state.
    pub(super) fn queue_commit(
        &self,
        group: &Group,
        offsets: BTreeMap<Partition, CommitOffset>,
        result_sender: Option<oneshot::Sender<Result<(), CommitFailure>>>,
    ) -> Result<(), CommitError> {
        if offsets.is_empty() {
            let _ = result_sender.map(|result_sender| result_sender.send(Ok(())));
            return Ok(());
        }
        self.handle_sync_responses(group);
        let commit_identity = group.membership.borrow().commit_identity();
        let (member, generation) = match commit_identity {
            Ok(commit_identity) => commit_identity,
            Err(error) => {
                let name = if error == CommitError::Rebalancing { "REBALANCE_IN_PROGRESS" } else { "NOT_A_MEMBER" };
                let generation = group.membership.borrow().generation();
                self.emit_commit_failed(group, &Commit { offsets, generation, result_sender: None }, name);
                return Err(error);
            }
        };
        let request = commit_request(&group.config, member, generation, &offsets);
        group.enqueue_request(
            group.latest_cause(),
            request,
            RequestContext::Commit(Commit { offsets, generation, result_sender }),
        );
        Ok(())
    }

    /// Emits `CommitFailed` for a commit that was never sent.
    pub(super) fn emit_commit_failed(&self, group: &Group, commit: &Commit, error: &str) {
        let (name, generation, error) = (group.config.id, commit.generation, Name::new(error));
        for (partition, CommitOffset { offset, .. }) in &commit.offsets {
            let (partition, offset) = (*partition, *offset);
            let event = EventKind::CommitFailed { group: name, partition, offset, generation, error };
            self.host.emit(group.latest_cause(), event);
        }
    }

    pub(in crate::consumer) async fn commit_sync(
        &self,
        offsets: Option<BTreeMap<Partition, CommitOffset>>,
        timeout: Duration,
    ) -> Result<(), CommitError> {
        let group = self.group.as_ref().ok_or(GroupError::NoGroup)?;
        let deadline = self.host.now() + timeout;
        let offsets = offsets.unwrap_or_else(|| self.offsets_to_commit());
        let mut failures = 0;
        loop {
            let (result_sender, outcome) = oneshot::channel();
            self.queue_commit(group, offsets.clone(), Some(result_sender))?;
            match timeout_at(&self.host, deadline, outcome).await {
                None => return Err(CommitError::TimedOut),
                Some(Err(_)) => return Err(GroupError::Closed.into()),
                Some(Ok(Ok(()))) => return Ok(()),
                Some(Ok(Err(CommitFailure::Fatal(error)))) => return Err(error),
                Some(Ok(Err(CommitFailure::Retriable(error)))) if self.ends_commit(group, error, failures) => {
                    return Err(CommitError::Refused(error));
                }
                Some(Ok(Err(CommitFailure::Retriable(_)))) => failures += 1,
            }
            let wait = self.network.config().retry_policy().delay(failures, self.network.random());
            if self.host.now() + wait >= deadline {
                return Err(CommitError::TimedOut);
            }
            self.host.sleep(wait).await;
        }
    }

    /// Whether the application's own commit fails with an error after which an auto-commit is retried.
    fn ends_commit(&self, group: &Group, error: ErrorCode, failures: u32) -> bool {
        match error {
            ErrorCode::StaleMemberEpoch => true,
            ErrorCode::CoordinatorLoadInProgress => {
                self.config.client.library == Library::Librdkafka
                    && group.config.protocol != GroupProtocol::Classic
                    && failures >= LIBRDKAFKA_RETRIES
            }
            _ => false,
        }
    }

    pub(in crate::consumer) fn commit_async(
        &self,
        offsets: Option<BTreeMap<Partition, CommitOffset>>,
    ) -> Result<(), CommitError> {
        let group = self.group.as_ref().ok_or(GroupError::NoGroup)?;
        self.queue_commit(group, offsets.unwrap_or_else(|| self.offsets_to_commit()), None)
    }

    pub(in crate::consumer) async fn committed_offsets(
        &self,
        partitions: &[Partition],
        timeout: Duration,
    ) -> Result<BTreeMap<Partition, CommitOffset>, ClientError> {
        let Some(group) = &self.group else { return Ok(BTreeMap::new()) };
        let retry_loop = async {
            let mut failures = 0;
            loop {
                let (result_sender, response) = oneshot::channel();
                let identity = group.membership.borrow().fetch_identity();
                let request = fetch_request(&group.config, identity, partitions.iter().copied());
                group.enqueue_request(group.latest_cause(), request, RequestContext::Committed(result_sender));
                let fetched = response.await.map_err(|_| ClientError::Closed)?;
                let offsets = fetched.and_then(|fetched| {
                    fetched
                        .into_iter()
                        .map(|(partition, offset)| Ok((partition, offset?)))
                        .collect::<Result<Vec<_>, _>>()
                });
                match offsets {
                    Ok(offsets) => {
                        return Ok(offsets
                            .into_iter()
                            .filter_map(|(partition, offset)| Some((partition, offset?)))
                            .collect());
                    }
                    Err(error) if error.retriable() => failures += 1,
                    Err(error) => return Err(ClientError::Broker(error)),
                }
                self.host.sleep(self.network.config().retry_policy().delay(failures, self.network.random())).await;
            }
        };
        let deadline = self.host.now() + timeout;
        timeout_at(&self.host, deadline, retry_loop).await.unwrap_or(Err(ClientError::TimedOut))
    }

    /// Leaves the group and waits up to `timeout` for the coordinator's response.
    pub(in crate::consumer) async fn leave_group(&self, timeout: Duration) {
        let Some(group) = &self.group else { return };
        let deadline = self.host.now() + timeout;
        if group.config.auto_commit.is_some() {
            // A failure is reported as a `CommitFailed` event.
            let _ = self.commit_sync(None, timeout).await;
        }
        let owned = group.membership.borrow().owned().clone();
        if !owned.is_empty() {
            let lost = group.membership.borrow().generation() < 0;
            self.drop_partitions(group, &owned, lost);
        }
        let cause = group.latest_cause();
        let member = group.membership.borrow_mut().leave(cause);
        if let Some(member) = member {
            let (result_sender, response) = oneshot::channel();
            group.send_leave_group(member, cause, "the consumer is being closed", Some(result_sender));
            // The member leaves even if the coordinator does not respond.
            let _ = timeout_at(&self.host, deadline, response).await;
        }
    }
}
