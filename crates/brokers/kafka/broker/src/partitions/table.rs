//! The table of this broker's replicas: lookup, role changes, stopping and deletion.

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
use crate::file_deletion::remove_replicas_later;
use crate::local::LocalNode;
use crate::metadata::view::MetadataView;

/// The replicas of a broker, like Kafka's `ReplicaManager`.
pub struct Partitions {
    pub local: Rc<LocalNode>,
    /// The broker's copy of the cluster metadata.
    pub view: Rc<MetadataView>,
    pub(super) canary: Canary,
    /// The replication rates of throttled replicas.
    pub(super) throttles: Throttles,
    pub directories: Rc<Directories>,
    /// Partitions whose local replica was in a failed log directory.
    offline: RefCell<Set<Partition>>,
    pub(super) table: RefCell<Map<Partition, Rc<Replica>>>,
    /// Limits concurrent background work (`background.threads`).
    pub(super) background_threads: Semaphore,
    /// Produce requests that wait for the high watermark to advance.
    pub produce_purgatory: Purgatory,
    /// Follower fetches that wait for the log end to advance.
    pub follower_fetch_purgatory: Purgatory,
    /// Consumer fetches that wait for the high watermark to advance.
    pub consumer_fetch_purgatory: Purgatory,
    /// DeleteRecords requests that wait for the followers' log starts to advance.
    pub delete_records_purgatory: Purgatory,
    isr_changes: mpsc::UnboundedSender<Proposal>,
    pub(super) last_responses: RefCell<Map<i32, EventId>>,
    pub(super) high_watermark_checkpoint_lock: Mutex<()>,
    pub(super) recovery_point_checkpoint_lock: Mutex<()>,
    pub(super) cleaner_checkpoint_lock: Mutex<()>,
    /// The contents of the log start offset checkpoint.
    pub(super) log_starts: Mutex<Offsets>,
    pub(super) cleaner_started: Cell<bool>,
    pub(super) closing: Cell<bool>,
    /// The renamed directories of deleted replicas, by log directory index.
    pending_deletes: RefCell<Map<usize, Vec<String>>>,
    deletion_lock: Mutex<()>,
}

/// Kafka's default of `background.threads`.
const BACKGROUND_THREADS: usize = 10;

/// The suffix of a directory that is about to be deleted.
pub(super) const DELETED_SUFFIX: &str = ".deleted";

impl Partitions {
    /// Creates an empty table, and the receiver of the ISR changes that its leaders propose.
    pub fn new(
        local: Rc<LocalNode>,
        data: String,
        view: Rc<MetadataView>,
    ) -> (Rc<Partitions>, mpsc::UnboundedReceiver<Proposal>) {
        let (isr_changes, proposals) = mpsc::unbounded_channel();
        let paths = directories::paths(&data, local.settings.log_dirs.len());
        let partitions = Partitions {
            throttles: Throttles::default(),
            canary: Canary::new(&local.host, local.flaws),
            directories: Rc::new(Directories::new(local.host.clone(), paths)),
            offline: RefCell::default(),
            local,
            view,
            table: RefCell::default(),
            background_threads: Semaphore::new(BACKGROUND_THREADS),
            produce_purgatory: Purgatory::default(),
            follower_fetch_purgatory: Purgatory::default(),
            consumer_fetch_purgatory: Purgatory::default(),
            delete_records_purgatory: Purgatory::default(),
            isr_changes,
            last_responses: RefCell::default(),
            high_watermark_checkpoint_lock: Mutex::new(()),
            recovery_point_checkpoint_lock: Mutex::new(()),
            cleaner_checkpoint_lock: Mutex::new(()),
            log_starts: Mutex::default(),
            cleaner_started: Cell::new(false),
            closing: Cell::new(false),
            pending_deletes: RefCell::default(),
            deletion_lock: Mutex::new(()),
        };
        (Rc::new(partitions), proposals)
    }

    /// Looks up a replica by a topic name from a request, without interning the name.
    pub fn find(&self, topic: &str, index: i32) -> Option<Rc<Replica>> {
        self.get(Partition { topic: Name::known(topic)?, index })
    }

    pub fn get(&self, partition: Partition) -> Option<Rc<Replica>> {
        self.table.borrow().get(&partition).cloned()
    }

    pub fn all(&self) -> Vec<Rc<Replica>> {
        self.table.borrow().values().cloned().collect()
    }

    /// Looks up a replica, or returns the error code for the response.
    ///
    /// # Errors
    /// `KAFKA_STORAGE_ERROR` if its log directory has failed, `NOT_LEADER_OR_FOLLOWER` if the partition is on other
    /// brokers, `UNKNOWN_TOPIC_OR_PARTITION` if it is not in the metadata.
    pub fn find_or_error(&self, topic: &str, index: i32) -> Result<Rc<Replica>, ErrorCode> {
        self.find(topic, index).ok_or_else(|| match self.view.cache().partition(topic, index) {
            Some(_) if self.is_offline(topic, index) => ErrorCode::KafkaStorageError,
            Some(_) => ErrorCode::NotLeaderOrFollower,
            None => ErrorCode::UnknownTopicOrPartition,
        })
    }

    /// Exits because the last log directory has failed.
    pub fn halt(&self, cause: EventId) {
        FatalError::LogDirsFailed.exit(&self.local.host, cause);
    }

    /// Takes the replica's log directory offline, or exits if it was the last one.
    pub fn disk_failed(&self, replica: &Replica, cause: EventId) {
        self.directories.fail(replica.directory, cause);
    }

    /// Removes a replica whose log directory has failed. The next start may find its files again.
    pub fn take_offline(&self, replica: &Replica, cause: EventId) {
        let partition = replica.partition;
        let event = self.local.host.emit(cause, EventKind::ReplicaStopped { partition, deleted: false });
        replica.state_mut().role = Role::Idle;
        replica.deleted.set(true);
        self.table.borrow_mut().remove(&partition);
        self.offline.borrow_mut().insert(partition);
        self.wake(partition, event);
    }

    /// Whether the partition's replica was in a failed log directory.
    pub fn is_offline(&self, topic: &str, index: i32) -> bool {
        let matches = |offline: &Partition| offline.index == index && offline.topic.as_str() == topic;
        self.offline.borrow().iter().any(matches)
    }

    /// Forgets that a deleted partition was offline, so that a new topic of its name gets a log (KAFKA-16157).
    pub fn forget_offline(&self, partition: Partition) {
        self.offline.borrow_mut().remove(&partition);
    }

    /// Returns whether an assigned replica is offline. Marks it offline if it is missing and not new while a log
    /// directory has failed, since it can only be in that directory.
    pub fn detect_offline(&self, partition: Partition, is_new: bool) -> bool {
        if self.get(partition).is_some() || self.directories.failed().is_empty() {
            return false;
        }
        if !is_new {
            self.offline.borrow_mut().insert(partition);
        }
        self.offline.borrow().contains(&partition)
    }

    /// Whether the logs are being closed. Appends must then be rejected: they could follow the last flush, and the
    /// clean shutdown marker promises that none did.
    pub fn is_closing(&self) -> bool {
        self.closing.get()
    }

    fn is_isr_eligible(&self, broker: i32) -> bool {
        self.view.cache().is_isr_eligible(broker) || self.local.flaws.is_on(Flaw::FencedJoinsIsr)
    }

    /// Applies new topic settings to a replica and its log.
    pub fn configure(&self, replica: &Replica, settings: Rc<TopicSettings>) {
        replica.state_mut().log.set_config(self.log_config(&settings));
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
            // Only the background flusher flushes by time.
            flush_ms: u64::MAX,
            producer_id_expiration_ms: self.local.settings.producer_id_expiration_ms,
            compression: topic.compression(),
            compact: topic.is_compacted(),
            min_cleanable_dirty_permille: (topic.min_cleanable_dirty_ratio * 1000.0).round() as u64,
            min_compaction_lag_ms: topic.min_compaction_lag_ms,
            max_compaction_lag_ms: topic.max_compaction_lag_ms,
            timestamp_type: match topic.uses_log_append_time() {
                true => TimestampType::LogAppendTime,
                false => TimestampType::CreateTime,
            },
            delete_retention_ms: topic.delete_retention_ms,
            flaws: LogFlaws {
                no_dir_fsync: self.local.flaws.is_on(Flaw::NoDirFsync),
                epoch_zero_lost_in_recovery: self.local.flaws.is_on(Flaw::EpochZeroLostInRecovery),
                torn_batch_kept: self.local.flaws.is_on(Flaw::TornBatchKept),
                no_dedup: self.local.flaws.is_on(Flaw::NoDedupEpochBump),
                sequences_outlive_aborts: self.local.flaws.is_on(Flaw::SeqReuseAcrossAbort),
                markers_are_no_life: self.local.flaws.is_on(Flaw::ProducerExpiryRevertsCoordinatorEpoch),
            },
        }
    }

    /// Advances a leader's high watermark if possible, and wakes the requests that wait for it.
    pub fn advance_high_watermark(&self, replica: &Replica, cause: EventId) -> Option<EventId> {
        let (lag_max, alive) = (self.local.settings.replica_lag_time_max(), |id| self.is_isr_eligible(id));
        let moved = replica.advance_high_watermark(&self.local.host, lag_max, alive, self.local.flaws, cause)?;
        self.produce_purgatory.changed(replica.partition, moved);
        self.consumer_fetch_purgatory.changed(replica.partition, moved);
        Some(moved)
    }

    /// Records a follower's fetch at `offset`, which may expand the ISR and advance the high watermark.
    pub fn on_follower_fetch(&self, replica: &Rc<Replica>, follower: i32, offset: i64, cause: EventId) {
        let Some(moved) = replica.on_follower_fetch(follower, offset, self.local.host.now()) else { return };
        if let Some(change) = replica.maybe_expand_isr(follower, |id| self.is_isr_eligible(id), self.local.flaws) {
            self.propose(replica, change, cause);
        }
        if moved {
            self.advance_high_watermark(replica, cause);
        }
    }

    /// Records the last response sent to a follower. That event becomes the cause if the follower is later removed from
    /// an ISR.
    pub fn on_follower_response_sent(&self, follower: i32, sent: EventId) {
        self.last_responses.borrow_mut().insert(follower, sent);
    }

    pub(super) fn propose(&self, replica: &Rc<Replica>, change: IsrChange, cause: EventId) {
        let proposed = EventKind::IsrProposed {
            partition: replica.partition,
            isr: crate::util::broker_list(&change.isr),
            leader_epoch: change.leader_epoch,
            partition_epoch: change.partition_epoch,
        };
        let event = self.local.host.emit(cause, proposed);
        // The receiver is dropped only when the broker shuts down.
        let _ = self.isr_changes.send(Proposal { replica: replica.clone(), change, event });
    }

    /// Makes the replica a leader.
    pub fn become_leader(
        &self,
        replica: &Rc<Replica>,
        assignment: &Assignment,
        cause: EventId,
    ) -> Result<(), ErrorCode> {
        let event = replica
            .become_leader(&self.local.host, self.local.id, assignment, self.local.flaws, cause)
            .map_err(|_| {
                self.disk_failed(replica, cause);
                ErrorCode::KafkaStorageError
            })?;
        self.advance_high_watermark(replica, event);
        self.wake(replica.partition, event);
        Ok(())
    }

    /// Makes the replica a follower; returns the event.
    pub fn become_follower(&self, replica: &Replica, assignment: &Assignment, cause: EventId) -> EventId {
        let event = replica.become_follower(&self.local.host, assignment.leader, assignment.leader_epoch, cause);
        self.wake(replica.partition, event);
        event
    }

    fn wake(&self, partition: Partition, cause: EventId) {
        for purgatory in [
            &self.produce_purgatory,
            &self.follower_fetch_purgatory,
            &self.consumer_fetch_purgatory,
            &self.delete_records_purgatory,
        ] {
            purgatory.changed(partition, cause);
        }
    }

    /// Stops a replica. With `delete`, also removes it from the table and renames its directory for
    /// [`Partitions::delete_stopped_logs`].
    pub fn stop(&self, partition: Partition, delete: bool, cause: EventId) -> Result<(), ErrorCode> {
        let Some(replica) = self.get(partition) else { return Ok(()) };
        let event = self.local.host.emit(cause, EventKind::ReplicaStopped { partition, deleted: delete });
        let epoch = replica.leader_epoch();
        replica.state_mut().role = Role::Idle;
        if delete {
            self.table.borrow_mut().remove(&partition);
            replica.deleted.set(true);
            let renamed = format!("{}/{}{DELETED_SUFFIX}", self.directories.path(replica.directory), event.0);
            if self.local.host.disk().rename(&self.log_path(partition, replica.directory), &renamed).is_err() {
                self.disk_failed(&replica, event);
                return Err(ErrorCode::KafkaStorageError);
            }
            self.pending_deletes.borrow_mut().entry(replica.directory).or_default().push(renamed);
        }
        assert_eq!(replica.leader_epoch(), epoch, "a stopped replica keeps its epoch");
        self.wake(partition, event);
        Ok(())
    }

    /// Schedules the removal of the files of stopped replicas. Syncs their renames first, or a power loss could restore them under their
    /// old names for a recreated topic to find.
    ///
    /// # Errors
    /// If the last online log directory fails.
    pub async fn delete_stopped_logs(&self) -> io::Result<()> {
        // A retried request must not complete before the first deletion has.
        let _one_at_a_time = self.deletion_lock.lock().await;
        let pending_deletes = self.pending_deletes.take();
        if pending_deletes.is_empty() {
            return Ok(());
        }
        let disk = self.local.host.disk();
        let delay_ms = self.view.settings().log_segment_delete_delay_ms;
        for (index, pending_deletes) in pending_deletes {
            match disk.sync_dir(self.directories.path(index)).await {
                Ok(()) => remove_replicas_later(&self.local.host, pending_deletes, delay_ms),
                Err(error) => self.directories.try_take_offline(index, error, self.local.started)?,
            }
        }
        // A new log must not inherit the old one's checkpoints either.
        self.checkpoint_log_starts().await?;
        self.checkpoint_recovery_points().await
    }

    /// The path of a partition's log in a log directory.
    pub(super) fn log_path(&self, partition: Partition, directory: usize) -> String {
        format!("{}/{}-{}", self.directories.path(directory), partition.topic, partition.index)
    }
}
