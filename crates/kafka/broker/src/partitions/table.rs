//! All replicas of this broker: how they are found, what they become, and how they go.

use std::cell::{Cell, RefCell};
use std::io;
use std::rc::Rc;

use log::checkpoint::Offsets;
use log::{LogConfig, LogFlaws, TimestampType};
use sorted::{Map, Set};
use tokio::sync::{Mutex, Semaphore, mpsc};
use trace::{EventId, EventKind, Name, Partition};
use wire::kafka::ErrorCode;

use super::assignment::Assignment;
use super::canary::Canary;
use super::directories::{self, Directories};
use super::leader::IsrChange;
use super::proposal::Proposal;
use super::purgatory::Purgatory;
use super::replica::{Replica, Role};
use super::throttle::Throttles;
use crate::Flaw;
use crate::config::TopicSettings;
use crate::fatal::FatalError;
use crate::local::Local;
use crate::metadata::view::View;

/// The replicas of a broker.
pub struct Partitions {
    /// The broker.
    pub local: Rc<Local>,
    /// What it knows of the cluster.
    pub view: Rc<View>,
    pub(super) canary: Canary,
    /// What was copied of logs whose copying an operator limits.
    pub(super) copied: Throttles,
    /// Where their logs are.
    pub directories: Rc<Directories>,
    /// Partitions whose replicas here were in a directory that failed.
    lost: RefCell<Set<Partition>>,
    pub(super) table: RefCell<Map<Partition, Rc<Replica>>>,
    pub(super) names: RefCell<Map<String, Name>>,
    /// For what no request waits for.
    pub(super) background: Semaphore,
    /// Produce requests that wait for a high watermark.
    pub produced: Purgatory,
    /// Followers' fetches that wait for a log end.
    pub replicated: Purgatory,
    /// Consumers' fetches that wait for a high watermark.
    pub consumed: Purgatory,
    /// DeleteRecords requests that wait for the log starts of followers.
    pub trimmed: Purgatory,
    isr_changes: mpsc::UnboundedSender<Proposal>,
    pub(super) answers: RefCell<Map<i32, EventId>>,
    pub(super) high_watermarks: Mutex<()>,
    pub(super) recovery_points: Mutex<()>,
    pub(super) cleaner_offsets: Mutex<()>,
    /// What the checkpoint of log starts holds.
    pub(super) log_starts: Mutex<Offsets>,
    pub(super) cleaner_runs: Cell<bool>,
    pub(super) closing: Cell<bool>,
    /// Directories of deleted replicas, under names that are no partition's, by the log directory that they are in.
    doomed: RefCell<Map<usize, Vec<String>>>,
    sweeping: Mutex<()>,
}

/// Kafka's default of `background.threads`.
const BACKGROUND_THREADS: usize = 10;

/// How the name of a directory ends that is to be deleted.
pub(super) const DELETED: &str = ".deleted";

impl Partitions {
    /// No replica yet; ISR changes that leaders want go to the receiver.
    pub fn new(local: Rc<Local>, data: String, view: Rc<View>) -> (Rc<Partitions>, mpsc::UnboundedReceiver<Proposal>) {
        let (isr_changes, proposals) = mpsc::unbounded_channel();
        let paths = directories::paths(&data, local.settings.log_dirs.len());
        let partitions = Partitions {
            copied: Throttles::default(),
            canary: Canary::new(&local.host, local.flaws),
            directories: Rc::new(Directories::new(local.host.clone(), paths)),
            lost: RefCell::default(),
            local,
            view,
            table: RefCell::default(),
            names: RefCell::default(),
            background: Semaphore::new(BACKGROUND_THREADS),
            produced: Purgatory::default(),
            replicated: Purgatory::default(),
            consumed: Purgatory::default(),
            trimmed: Purgatory::default(),
            isr_changes,
            answers: RefCell::default(),
            high_watermarks: Mutex::new(()),
            recovery_points: Mutex::new(()),
            cleaner_offsets: Mutex::new(()),
            log_starts: Mutex::default(),
            cleaner_runs: Cell::new(false),
            closing: Cell::new(false),
            doomed: RefCell::default(),
            sweeping: Mutex::new(()),
        };
        (Rc::new(partitions), proposals)
    }

    /// The replica of a partition, by a name that may be anything.
    pub fn find(&self, topic: &str, index: i32) -> Option<Rc<Replica>> {
        let topic = *self.names.borrow().get(topic)?;
        self.get(Partition { topic, index })
    }

    /// The replica of a partition.
    pub fn get(&self, partition: Partition) -> Option<Rc<Replica>> {
        self.table.borrow().get(&partition).cloned()
    }

    /// All replicas.
    pub fn all(&self) -> Vec<Rc<Replica>> {
        self.table.borrow().values().cloned().collect()
    }

    /// The replica of a partition, or what to answer.
    ///
    /// # Errors
    /// `KAFKA_STORAGE_ERROR` if its log directory has failed, `NOT_LEADER_OR_FOLLOWER` if the partition is elsewhere,
    /// `UNKNOWN_TOPIC_OR_PARTITION` if no one knows it.
    pub fn find_or_error(&self, topic: &str, index: i32) -> Result<Rc<Replica>, ErrorCode> {
        self.find(topic, index).ok_or_else(|| match self.view.cache().partition(topic, index) {
            Some(_) if self.is_lost(topic, index) => ErrorCode::KafkaStorageError,
            Some(_) => ErrorCode::NotLeaderOrFollower,
            None => ErrorCode::UnknownTopicOrPartition,
        })
    }

    /// Ends the broker, whose last log directory has failed.
    pub fn halt(&self, cause: EventId) {
        FatalError::LogDirsFailed.exit(&self.local.host, cause);
    }

    /// The disk failed under a replica: its log directory is given up, and the broker ends if that was the only one.
    pub fn disk_failed(&self, replica: &Replica, cause: EventId) {
        self.directories.fail(replica.directory, cause);
    }

    /// Takes a replica off the table whose log directory has failed. Its files may be found by the next start.
    pub fn lose(&self, replica: &Replica, cause: EventId) {
        let partition = replica.partition;
        let event = self.local.host.emit(cause, EventKind::ReplicaStopped { partition, deleted: false });
        replica.change().role = Role::Idle;
        replica.deleted.set(true);
        self.table.borrow_mut().remove(&partition);
        self.lost.borrow_mut().insert(partition);
        self.wake(partition, event);
    }

    /// Whether the replica of a partition was in a log directory that has failed.
    pub fn is_lost(&self, topic: &str, index: i32) -> bool {
        let is_it = |lost: &Partition| lost.index == index && lost.topic.as_str() == topic;
        self.lost.borrow().iter().any(is_it)
    }

    /// Whether a replica that this broker is to have cannot be had: it is not new, and can only be in a log directory that has failed.
    pub fn lacks(&self, partition: Partition, is_new: bool) -> bool {
        if self.get(partition).is_some() || self.directories.failed().is_empty() {
            return false;
        }
        if !is_new {
            self.lost.borrow_mut().insert(partition);
        }
        self.lost.borrow().contains(&partition)
    }

    /// Whether the logs are being closed. What would be appended now might come after their last flush, and the marker of a clean
    /// shutdown says that nothing did.
    pub fn is_closing(&self) -> bool {
        self.closing.get()
    }

    fn is_alive(&self, broker: i32) -> bool {
        self.view.cache().joins_isrs(broker) || self.local.flaws.has(Flaw::FencedJoinsIsr)
    }

    /// Lets a replica obey other settings from now on.
    pub fn configure(&self, replica: &Replica, settings: Rc<TopicSettings>) {
        replica.change().log.set_config(self.log_config(&settings));
        replica.settings.replace(settings);
    }

    pub(super) fn log_config(&self, topic: &TopicSettings) -> LogConfig {
        let bytes = |value: i64| u32::try_from(value).unwrap_or(u32::MAX);
        let interval = |value: i64| if value == i64::MAX { u64::MAX } else { u64::try_from(value).unwrap_or(u64::MAX) };
        LogConfig {
            segment_bytes: bytes(topic.segment_bytes),
            segment_ms: topic.segment_ms,
            index_interval_bytes: bytes(topic.index_interval_bytes),
            max_message_bytes: bytes(topic.max_message_bytes),
            flush_messages: interval(topic.flush_messages),
            // By time logs are flushed in the background alone.
            flush_ms: u64::MAX,
            producer_id_expiration_ms: self.local.settings.producer_id_expiration_ms,
            compression: topic.compression(),
            compact: topic.is_compacted(),
            min_cleanable_dirty_permille: (topic.min_cleanable_dirty_ratio * 1000.0).round() as u64,
            min_compaction_lag_ms: topic.min_compaction_lag_ms,
            max_compaction_lag_ms: topic.max_compaction_lag_ms,
            timestamp_type: match topic.stamps_at_append() {
                true => TimestampType::LogAppendTime,
                false => TimestampType::CreateTime,
            },
            delete_retention_ms: topic.delete_retention_ms,
            flaws: LogFlaws {
                no_dir_fsync: self.local.flaws.has(Flaw::NoDirFsync),
                epoch_zero_lost_in_recovery: self.local.flaws.has(Flaw::EpochZeroLostInRecovery),
                torn_batch_kept: self.local.flaws.has(Flaw::TornBatchKept),
                no_dedup: self.local.flaws.has(Flaw::NoDedupEpochBump),
                sequences_outlive_aborts: self.local.flaws.has(Flaw::SeqReuseAcrossAbort),
                markers_are_no_life: self.local.flaws.has(Flaw::ProducerExpiryRevertsCoordinatorEpoch),
            },
        }
    }

    /// Moves a leader's high watermark if it can, and wakes who waits for it.
    pub fn advance(&self, replica: &Replica, cause: EventId) -> Option<EventId> {
        let (lag_max, alive) = (self.local.settings.replica_lag_time_max(), |id| self.is_alive(id));
        let moved = replica.advance(&self.local.host, lag_max, alive, self.local.flaws, cause)?;
        self.produced.changed(replica.partition, moved);
        self.consumed.changed(replica.partition, moved);
        Some(moved)
    }

    /// A follower's fetch shows that it has all before `offset`: it may join the ISR, and the high watermark may move.
    pub fn follower_fetched(&self, replica: &Rc<Replica>, follower: i32, offset: i64, cause: EventId) {
        let Some(moved) = replica.follower_fetched(follower, offset, self.local.host.now()) else { return };
        if let Some(change) = replica.expand(follower, |id| self.is_alive(id), self.local.flaws) {
            self.propose(replica, change, cause);
        }
        if moved {
            self.advance(replica, cause);
        }
    }

    /// A follower was sent an answer: what a leader that puts it out of the ISR has waited on since.
    pub fn follower_answered(&self, follower: i32, sent: EventId) {
        self.answers.borrow_mut().insert(follower, sent);
    }

    pub(super) fn propose(&self, replica: &Rc<Replica>, change: IsrChange, cause: EventId) {
        let proposed = EventKind::IsrProposed {
            partition: replica.partition,
            isr: crate::util::broker_list(&change.isr),
            leader_epoch: change.leader_epoch,
            partition_epoch: change.partition_epoch,
        };
        let event = self.local.host.emit(cause, proposed);
        // Without its receiver the broker is ending.
        let _ = self.isr_changes.send(Proposal { replica: replica.clone(), change, event });
    }

    /// Makes the replica a leader.
    pub fn become_leader(&self, replica: &Rc<Replica>, by: &Assignment, cause: EventId) -> Result<(), ErrorCode> {
        let event = replica.lead(&self.local.host, self.local.id, by, self.local.flaws, cause).map_err(|_| {
            self.disk_failed(replica, cause);
            ErrorCode::KafkaStorageError
        })?;
        self.advance(replica, event);
        self.wake(replica.partition, event);
        Ok(())
    }

    /// Makes the replica a follower; returns the event.
    pub fn become_follower(&self, replica: &Replica, by: &Assignment, cause: EventId) -> EventId {
        let event = replica.follow(&self.local.host, by.leader, by.leader_epoch, cause);
        self.wake(replica.partition, event);
        event
    }

    fn wake(&self, partition: Partition, cause: EventId) {
        for purgatory in [&self.produced, &self.replicated, &self.consumed, &self.trimmed] {
            purgatory.changed(partition, cause);
        }
    }

    /// Takes a replica off the table, and off the disk if asked: its files go with [`Partitions::sweep`].
    pub fn stop(&self, partition: Partition, delete: bool, cause: EventId) -> Result<(), ErrorCode> {
        let Some(replica) = self.get(partition) else { return Ok(()) };
        let event = self.local.host.emit(cause, EventKind::ReplicaStopped { partition, deleted: delete });
        let epoch = replica.leader_epoch();
        replica.change().role = Role::Idle;
        if delete {
            self.table.borrow_mut().remove(&partition);
            replica.deleted.set(true);
            let doomed = format!("{}/{}{DELETED}", self.directories.path(replica.directory), event.0);
            if self.local.host.disk().rename(&self.log_path(partition, replica.directory), &doomed).is_err() {
                self.disk_failed(&replica, event);
                return Err(ErrorCode::KafkaStorageError);
            }
            self.doomed.borrow_mut().entry(replica.directory).or_default().push(doomed);
        }
        assert_eq!(replica.leader_epoch(), epoch, "a stopped replica keeps its epoch");
        self.wake(partition, event);
        Ok(())
    }

    /// Deletes the files of stopped replicas, once no power loss can bring these back under their names: a topic created again would
    /// find them there.
    ///
    /// # Errors
    /// Of the disk.
    pub async fn sweep(&self) -> io::Result<()> {
        // Who asks again is not answered before the first is done.
        let _one_at_a_time = self.sweeping.lock().await;
        let doomed = self.doomed.take();
        if doomed.is_empty() {
            return Ok(());
        }
        let disk = self.local.host.disk();
        for (place, doomed) in doomed {
            let deleted = async {
                disk.sync_dir(self.directories.path(place)).await?;
                doomed.iter().try_for_each(|directory| disk.delete_dir_all(directory))
            };
            if let Err(error) = deleted.await {
                self.directories.survive(place, error, self.local.started)?;
            }
        }
        // Nor may a new log inherit what was flushed of the old one.
        self.checkpoint_log_starts().await?;
        self.checkpoint_recovery_points().await
    }

    /// Where a partition's log is in a log directory.
    pub(super) fn log_path(&self, partition: Partition, directory: usize) -> String {
        format!("{}/{}-{}", self.directories.path(directory), partition.topic, partition.index)
    }
}
