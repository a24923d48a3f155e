//! Opens replicas on disk: all existing ones at startup, and new ones when the controller assigns them.

use std::cell::RefCell;
use std::io;
use std::rc::Rc;

use futures_util::future::join_all;
use host::{Disk, Open};
use log::Log;
use log::checkpoint::{self, Offsets};
use trace::{EventId, EventKind, Name, Partition};
use uuid::Uuid;

use super::replica::Replica;
use super::table::{DELETED_SUFFIX, Partitions};
use crate::Flaw;
use crate::config::TopicSettings;
use crate::fatal::FatalError;

/// The default of `index.interval.bytes`.
const INDEX_INTERVAL_BYTES: usize = 4096;

/// The checkpointed offsets of one or all log directories.
#[derive(Default)]
struct Checkpoints {
    high_watermarks: Offsets,
    log_start_offsets: Offsets,
    cleaned: Offsets,
    recovery_points: Offsets,
}

impl Partitions {
    /// Loads every log in the online log directories.
    ///
    /// # Errors
    /// If every log directory fails, so that the broker cannot start.
    pub async fn load(&self, cause: EventId) -> io::Result<()> {
        let mut checkpoints = Checkpoints::default();
        for directory_index in self.directories.online() {
            if let Err(error) = self.load_directory(directory_index, &mut checkpoints, cause).await {
                self.directories.try_take_offline(directory_index, error, cause)?;
                let offline = self.all().into_iter().filter(|replica| replica.directory == directory_index);
                offline.for_each(|replica| self.take_offline(&replica, cause));
            }
        }
        *self.log_starts.lock().await = checkpoints.log_start_offsets;
        self.checkpoint_log_starts().await?;
        // Rewrite stale checkpoint entries before new records reach those offsets and make them look valid
        // (KAFKA-3330).
        if checkpoints.cleaned != self.first_dirty_offsets() {
            self.checkpoint_cleaned().await?;
        }
        if checkpoints.recovery_points.keys().any(|partition| self.get(*partition).is_none()) {
            self.checkpoint_recovery_points().await?;
        }
        if self.local.flaws.is_on(Flaw::CleanShutdownMarkerLateDelete) {
            for directory_index in self.directories.online() {
                checkpoint::take_clean_shutdown(&self.local.host.disk(), self.directories.path(directory_index))
                    .await?;
            }
        }
        Ok(())
    }

    async fn load_directory(
        &self,
        directory_index: usize,
        checkpoints: &mut Checkpoints,
        cause: EventId,
    ) -> io::Result<()> {
        let (disk, directory_path) = (self.local.host.disk(), self.directories.path(directory_index));
        disk.create_dir_all(directory_path)?;
        disk.sync_dir("").await?;
        // Delete the marker before touching any log, so that a crash while loading does not count as a clean shutdown
        // (KAFKA-10471).
        let clean = match self.local.flaws.is_on(Flaw::CleanShutdownMarkerLateDelete) {
            true => checkpoint::is_clean_shutdown(&disk, directory_path),
            false => checkpoint::take_clean_shutdown(&disk, directory_path).await?,
        };
        // A corrupt checkpoint counts as missing: high watermarks and recovery points then start from 0.
        let read =
            |file: &str| checkpoint::read_offsets(&disk, &format!("{directory_path}/{file}")).unwrap_or_default();
        let stored = Checkpoints {
            high_watermarks: read(checkpoint::REPLICATION_OFFSET_CHECKPOINT),
            recovery_points: read(checkpoint::RECOVERY_POINT_CHECKPOINT),
            cleaned: read(checkpoint::CLEANER_OFFSET_CHECKPOINT),
            log_start_offsets: read(checkpoint::LOG_START_OFFSET_CHECKPOINT),
        };
        let mut partitions = Vec::new();
        for entry in disk.list(directory_path)? {
            if entry.name.ends_with(DELETED_SUFFIX) {
                disk.delete_dir_all(&format!("{directory_path}/{}", entry.name))?;
            }
            partitions.extend(partition_of(&entry.name).filter(|_| entry.directory));
        }
        let threads = self.local.settings.recovery_threads().min(partitions.len());
        let queue = RefCell::new(partitions.into_iter());
        let next = || queue.borrow_mut().next();
        let run_thread = async || -> io::Result<()> {
            while let Some(partition) = next() {
                self.load_log((partition, directory_index), &stored, clean, cause).await?;
            }
            Ok(())
        };
        join_all((0..threads).map(|_| run_thread())).await.into_iter().collect::<io::Result<()>>()?;
        checkpoints.log_start_offsets.extend(stored.log_start_offsets);
        checkpoints.cleaned.extend(stored.cleaned);
        checkpoints.recovery_points.extend(stored.recovery_points);
        Ok(())
    }

    /// Loads a partition's log from the log directory with this index. `clean` is whether that has a clean shutdown marker.
    async fn load_log(
        &self,
        (partition, directory_index): (Partition, usize),
        stored: &Checkpoints,
        clean: bool,
        cause: EventId,
    ) -> io::Result<()> {
        if self.get(partition).is_some() {
            // As in Kafka, an operator must decide which of the two to delete.
            FatalError::DuplicateLogDirs(partition).exit(&self.local.host, cause);
            return Err(io::Error::other(format!("{partition} is in two log directories")));
        }
        let disk = self.local.host.disk();
        let recovery_point = stored.recovery_points.get(&partition).copied().unwrap_or(0);
        let high_watermark = stored.high_watermarks.get(&partition).copied().unwrap_or(0);
        let directory = self.log_path(partition, directory_index);
        let topic_id = checkpoint::read_topic_id(&disk, &directory)?.unwrap_or(Uuid::nil());
        let settings = self.view.topic_settings(partition.topic.as_str());
        let config = self.log_config(&settings);
        // After a clean stop, Kafka reads only the last segment, from the last entry of its index.
        let unflushed = unflushed_bytes(&disk, &directory, recovery_point)?;
        admit_reads(&disk, if clean { unflushed.min(INDEX_INTERVAL_BYTES) } else { unflushed }).await;
        let mut log =
            Log::open(&disk, &directory, config, clean, recovery_point, high_watermark, self.local.host.wall())
                .map_err(io::Error::other)?;
        if let Some(start) = stored.log_start_offsets.get(&partition) {
            log.restore_start(*start).map_err(io::Error::other)?;
        }
        if let Some(cleaned) = stored.cleaned.get(&partition) {
            log.set_first_dirty_offset(*cleaned);
        }
        let loaded = EventKind::LogLoaded {
            partition,
            log_start: log.start_offset(),
            log_end: log.end_offset(),
            high_watermark: log.high_watermark(),
            clean,
        };
        let loaded = self.local.host.emit(cause, loaded);
        let epochs = log.epochs().entries().iter().map(|entry| (entry.epoch, entry.start_offset)).collect();
        self.local.host.emit(loaded, EventKind::EpochsLoaded { partition, epochs });
        let replica = self.insert(self.replica((partition, directory_index), topic_id, settings, log));
        if !topic_id.is_nil() {
            let _ = replica.topic_id_written.set(());
        }
        Ok(())
    }

    /// Returns the replica of an assigned partition. Creates a missing one in the log directory with the fewest
    /// replicas.
    ///
    /// # Errors
    /// If the last online log directory fails.
    pub async fn get_or_create(
        self: &Rc<Self>,
        partition: Partition,
        topic_id: Uuid,
        settings: Rc<TopicSettings>,
    ) -> io::Result<Rc<Replica>> {
        if let Some(replica) = self.get(partition) {
            // A crash can leave a new log without its topic id. As in Kafka, it takes that of its next assignment.
            if replica.topic_id.get().is_nil() {
                replica.topic_id.set(topic_id);
            }
            return Ok(replica);
        }
        let disk = self.local.host.disk();
        let replica = loop {
            let directory_index = self.least_loaded_directory();
            let (directory, config) = (self.log_path(partition, directory_index), self.log_config(&settings));
            match Log::open(&disk, &directory, config, true, 0, 0, self.local.host.wall()) {
                Ok(log) => break self.insert(self.replica((partition, directory_index), topic_id, settings, log)),
                Err(error) => {
                    self.directories.try_take_offline(directory_index, io::Error::other(error), self.local.started)?
                }
            }
        };
        // Written in the background, as in Kafka, because one request may create thousands of logs.
        let (partitions, new_replica) = (self.clone(), replica.clone());
        self.local.host.spawn("topic-id", async move {
            let _thread = partitions.background_threads.acquire().await;
            if partitions.write_topic_id(&new_replica).await.is_err() {
                partitions.disk_failed(&new_replica, partitions.local.started);
            }
        });
        // The cleaner checkpoint may still have an entry for a deleted log of the same name.
        let path = format!("{}/{}", self.directories.path(replica.directory), checkpoint::CLEANER_OFFSET_CHECKPOINT);
        if checkpoint::read_offsets(&disk, &path).unwrap_or_default().contains_key(&partition) {
            self.checkpoint_cleaned().await?;
        }
        self.correct_log_start(partition).await?;
        Ok(replica)
    }

    /// Writes the topic id into a new log's directory, once. Must precede the first append, or records on disk would
    /// have no topic id.
    ///
    /// # Errors
    /// If the disk fails.
    pub(super) async fn write_topic_id(&self, replica: &Replica) -> io::Result<()> {
        if replica.topic_id.get().is_nil() {
            return Ok(());
        }
        let write = async || {
            let (id, directory) = (replica.topic_id.get(), self.log_path(replica.partition, replica.directory));
            if replica.deleted.get() {
                return Ok(());
            }
            let written = checkpoint::write_topic_id(&self.local.host.disk(), &directory, id).await;
            written.or_else(|error| if replica.deleted.get() { Ok(()) } else { Err(error) })
        };
        replica.topic_id_written.get_or_try_init(write).await.copied()
    }

    /// The online directory with the fewest replicas; the first one on a tie.
    fn least_loaded_directory(&self) -> usize {
        let online = self.directories.online();
        if let [only] = online[..] {
            return only;
        }
        let count = |directory_index: &usize| {
            self.table.borrow().values().filter(|replica| replica.directory == *directory_index).count()
        };
        online.into_iter().min_by_key(count).expect("a running broker has an online log directory")
    }

    fn replica(&self, at: (Partition, usize), topic_id: Uuid, settings: Rc<TopicSettings>, log: Log) -> Replica {
        Replica::new(at, topic_id, settings, self.local.settings.caps_min_insync(), log)
    }

    fn insert(&self, replica: Replica) -> Rc<Replica> {
        let replica = Rc::new(replica);
        self.table.borrow_mut().insert(replica.partition, replica.clone());
        replica
    }
}

/// Waits for the disk to read `bytes`. The reads are small, so that the recovery threads share the bandwidth.
async fn admit_reads(disk: &Disk, bytes: usize) {
    /// Linux's default read-ahead.
    const READ_BYTES: usize = 128 << 10;
    for _ in 0..bytes / READ_BYTES {
        disk.admit(READ_BYTES).await;
    }
    disk.admit(bytes % READ_BYTES).await;
}

/// The size of the segments that Kafka's `LogLoader.recoverLog` reads: the one with the recovery point, and all later ones.
fn unflushed_bytes(disk: &Disk, directory: &str, recovery_point: i64) -> io::Result<usize> {
    let mut bytes = 0;
    // The names are base offsets of equal width, so the list is in their order.
    for entry in disk.list(directory)?.iter().rev() {
        let Some(base) = entry.name.strip_suffix(".log").and_then(|base| base.parse::<i64>().ok()) else { continue };
        bytes += disk.open(&format!("{directory}/{}", entry.name), Open::Existing)?.len();
        if base <= recovery_point {
            break;
        }
    }
    Ok(usize::try_from(bytes).unwrap_or(usize::MAX))
}

/// Parses a directory name such as `orders-0`.
pub(super) fn partition_of(directory: &str) -> Option<Partition> {
    let (topic, index) = directory.rsplit_once('-')?;
    let index = index.parse().ok().filter(|index| *index >= 0)?;
    crate::util::is_legal_topic(topic).then(|| Partition { topic: Name::new(topic), index })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directory_names_are_parsed_as_partitions() {
        assert_eq!(partition_of("mail-2024-0"), Some(Partition::new("mail-2024", 0)));
        for other in ["mail", "mail-", "mail-x", "mail--1x", "-1"] {
            assert_eq!(partition_of(other), None, "{other}");
        }
    }
}
