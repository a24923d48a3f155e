//! Stores offsets and commits them. All commits go through one queue, so none overtakes another.

use std::rc::{Rc, Weak};
use std::time::Duration;

use ::client::{CommitError, CommitOffset};
use host::Host;
use tokio::sync::oneshot;
use trace::Partition;

use super::CommitMode;
use super::inner::{ConsumerEvent, ConsumerInner};
use super::offset_store::Offsets;
use crate::simulated::blocking::block_on;
use crate::simulated::error::{KafkaError, KafkaResult, RDKafkaErrorCode, commit_error_code};
use crate::simulated::topic_partition_list::{Offset, TopicPartitionList};

/// An entry of the commit queue.
pub enum QueuedCommit {
    /// A commit of the application. rdkafka calls no callback for it.
    Manual(Offsets, Option<oneshot::Sender<KafkaResult<()>>>),
    /// A periodic commit, or one of unassigned partitions. The result goes to the context.
    Automatic(Offsets),
    /// Runs when all earlier commits have completed.
    Barrier(fn(&Rc<ConsumerInner>)),
}

impl ConsumerInner {
    /// Stores the offset of the next record to consume.
    pub fn store(&self, partition: Partition, offset: CommitOffset) -> Result<(), RDKafkaErrorCode> {
        self.offsets.borrow_mut().get_mut(partition)?.stored = Some(offset);
        Ok(())
    }

    /// See [`Consumer::store_offsets`](super::Consumer::store_offsets).
    pub fn store_list(&self, list: &TopicPartitionList) -> KafkaResult<()> {
        if self.settings.auto_store {
            return Err(KafkaError::StoreOffset(RDKafkaErrorCode::InvalidArgument));
        }
        let results = list.apply(|partition, offset| match offset {
            Offset::Offset(offset) => self.store(partition, CommitOffset { offset, leader_epoch: -1 }),
            _ => self.offsets.borrow_mut().get_mut(partition).map(|offsets| offsets.stored = None).or(Ok(())),
        });
        match results.last() {
            Some(Err(code)) if results.iter().all(Result::is_err) => Err(KafkaError::StoreOffset(*code)),
            _ => Ok(()),
        }
    }

    /// Commits `offsets`, or with `None` the stored ones. An asynchronous commit reports no failure.
    #[track_caller]
    pub fn commit(self: &Rc<Self>, offsets: Option<Offsets>, mode: CommitMode) -> KafkaResult<()> {
        if !self.has_group() {
            return Err(KafkaError::ConsumerCommit(RDKafkaErrorCode::UnknownGroup));
        }
        let offsets = match offsets {
            None if self.is_assignment_lost() => Err(RDKafkaErrorCode::AssignmentLost),
            None => Ok(self.offsets.borrow().uncommitted()),
            Some(offsets) => Ok(offsets),
        };
        let offsets = offsets.and_then(|it| if it.is_empty() { Err(RDKafkaErrorCode::NoOffset) } else { Ok(it) });
        match (mode, offsets) {
            (CommitMode::Sync, Err(code)) => Err(KafkaError::ConsumerCommit(code)),
            (CommitMode::Sync, Ok(offsets)) => {
                let (sender, result) = oneshot::channel();
                self.queue_commit(QueuedCommit::Manual(offsets, Some(sender)));
                block_on(result).unwrap_or(Err(KafkaError::Canceled))
            }
            (CommitMode::Async, Err(_)) => Ok(()),
            (CommitMode::Async, Ok(offsets)) => {
                self.queue_commit(QueuedCommit::Manual(offsets, None));
                Ok(())
            }
        }
    }

    /// Commits if `enable.auto.commit` is on and the assignment is not lost.
    pub fn auto_commit(self: &Rc<Self>, offsets: Offsets) {
        if self.settings.auto_commit && !offsets.is_empty() && !self.is_assignment_lost() {
            self.queue_commit(QueuedCommit::Automatic(offsets));
        }
    }

    pub fn queue_commit(self: &Rc<Self>, commit: QueuedCommit) {
        self.commit_queue.borrow_mut().push(commit);
        if !self.is_committing.replace(true) {
            self.host.spawn("rdkafka commits", self.clone().run_commits());
        }
    }

    /// Empties the queue. librdkafka has many commits in flight on one connection. Here those that wait are merged into
    /// one request, which keeps up as well and is retried without changing their order.
    async fn run_commits(self: Rc<Self>) {
        loop {
            let commits = self.commit_queue.take();
            if commits.is_empty() {
                return self.is_committing.set(false);
            }
            let mut merged = Offsets::new();
            for commit in &commits {
                if let QueuedCommit::Manual(offsets, _) | QueuedCommit::Automatic(offsets) = commit {
                    merged.extend(offsets);
                }
            }
            let result = self.send_commit(merged).await;
            for commit in commits {
                match commit {
                    QueuedCommit::Manual(_, sender) => drop(sender.map(|sender| sender.send(result.clone()))),
                    QueuedCommit::Automatic(offsets) => {
                        let offsets = offsets.iter().map(|(partition, it)| (*partition, Offset::Offset(it.offset)));
                        let offsets = TopicPartitionList::from_offsets(offsets);
                        self.push_event(ConsumerEvent::Committed(result.clone(), offsets));
                    }
                    QueuedCommit::Barrier(then) => then(&self),
                }
            }
        }
    }

    async fn send_commit(&self, offsets: Offsets) -> KafkaResult<()> {
        let result = self.kafka.commit_sync(Some(offsets.clone()), self.settings.commit_timeout).await;
        result.map_err(|error| match error {
            CommitError::TimedOut => KafkaError::ConsumerCommit(RDKafkaErrorCode::WaitingForCoordinator),
            error => KafkaError::ConsumerCommit(commit_error_code(error)),
        })?;
        self.offsets.borrow_mut().on_committed(&offsets);
        Ok(())
    }
}

/// Commits the stored offsets every `interval`, except during a rebalance.
pub async fn run_auto_commit(inner: Weak<ConsumerInner>, host: Host, interval: Duration) {
    loop {
        host.sleep(interval).await;
        let Some(inner) = inner.upgrade() else { return };
        if !inner.kafka.is_rebalancing() {
            let offsets = inner.offsets.borrow().uncommitted();
            inner.auto_commit(offsets);
        }
    }
}
