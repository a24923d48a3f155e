//! Replicas from the disk: all of them at start, one when the controller assigns a new partition.

use std::io;
use std::rc::Rc;

use host::{Disk, Open};
use log::Log;
use log::checkpoint::{self, Offsets};
use trace::{EventId, EventKind, Name, Partition};
use uuid::Uuid;

use super::replica::Replica;
use super::table::{DELETED, Partitions};
use crate::Flaw;
use crate::config::TopicSettings;
use crate::fatal::FatalError;

/// What checkpoints said of the logs in all log directories.
#[derive(Default)]
struct Found {
    starts: Offsets,
    cleaned: Offsets,
    recovery_points: Offsets,
}

impl Partitions {
    /// Loads every log in the log directories that work.
    ///
    /// # Errors
    /// Of the disk, if no directory works: the broker cannot start.
    pub async fn load(&self, cause: EventId) -> io::Result<()> {
        let mut found = Found::default();
        for place in self.directories.working() {
            if let Err(error) = self.load_directory(place, &mut found, cause).await {
                self.directories.survive(place, error, cause)?;
                let lost = self.all().into_iter().filter(|replica| replica.directory == place);
                lost.for_each(|replica| self.lose(&replica, cause));
            }
        }
        *self.log_starts.lock().await = found.starts;
        self.checkpoint_log_starts().await?;
        // What is there only in the file is rewritten before it can come true by new records (KAFKA-3330).
        if found.cleaned != self.cleaned() {
            self.checkpoint_cleaned().await?;
        }
        if found.recovery_points.keys().any(|partition| self.get(*partition).is_none()) {
            self.checkpoint_recovery_points().await?;
        }
        if self.local.flaws.has(Flaw::CleanShutdownMarkerLateDelete) {
            for place in self.directories.working() {
                checkpoint::take_clean_shutdown(&self.local.host.disk(), self.directories.path(place)).await?;
            }
        }
        Ok(())
    }

    async fn load_directory(&self, place: usize, found: &mut Found, cause: EventId) -> io::Result<()> {
        let (disk, data) = (self.local.host.disk(), self.directories.path(place));
        disk.create_dir_all(data)?;
        disk.sync_dir("").await?;
        // Gone before the first log is touched: a crash while loading is no clean shutdown (KAFKA-10471).
        let clean = match self.local.flaws.has(Flaw::CleanShutdownMarkerLateDelete) {
            true => checkpoint::is_clean_shutdown(&disk, data),
            false => checkpoint::take_clean_shutdown(&disk, data).await?,
        };
        // A damaged checkpoint counts as none: high watermarks and recovery points then start from 0.
        let read = |file: &str| checkpoint::read_offsets(&disk, &format!("{data}/{file}")).unwrap_or_default();
        let high_watermarks = read(checkpoint::REPLICATION_OFFSET_CHECKPOINT);
        let recovery_points = read(checkpoint::RECOVERY_POINT_CHECKPOINT);
        let cleaned = read(checkpoint::CLEANER_OFFSET_CHECKPOINT);
        let starts = read(checkpoint::LOG_START_OFFSET_CHECKPOINT);
        for entry in disk.list(data)? {
            if entry.name.ends_with(DELETED) {
                disk.delete_dir_all(&format!("{data}/{}", entry.name))?;
            }
            let Some(partition) = partition_of(&entry.name).filter(|_| entry.directory) else { continue };
            if self.get(partition).is_some() {
                // As Kafka's: no one but a person can say which of the two is to go.
                FatalError::DuplicateLogDirs(partition).exit(&self.local.host, cause);
                return Err(io::Error::other(format!("{partition} is in two log directories")));
            }
            let point = recovery_points.get(&partition).copied().unwrap_or(0);
            let high_watermark = high_watermarks.get(&partition).copied().unwrap_or(0);
            let directory = self.log_path(partition, place);
            let topic_id = checkpoint::read_topic_id(&disk, &directory)?.unwrap_or(Uuid::nil());
            let settings = self.view.topic_settings(partition.topic.as_str());
            let config = self.log_config(&settings);
            // Reading a log takes its time, if the disk is slow.
            disk.admit(size_of(&disk, &directory)?).await;
            let mut log = Log::open(&disk, &directory, config, clean, point, high_watermark, self.local.host.wall())
                .map_err(io::Error::other)?;
            if let Some(start) = starts.get(&partition) {
                log.restore_start(*start).map_err(io::Error::other)?;
            }
            if let Some(cleaned) = cleaned.get(&partition) {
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
            let replica = self.insert(self.replica((partition, place), topic_id, settings, log));
            let _ = replica.id_written.set(());
        }
        found.starts.extend(starts);
        found.cleaned.extend(cleaned);
        found.recovery_points.extend(recovery_points);
        Ok(())
    }

    /// The replica of a partition that this broker was assigned. One that is new is created in the directory with the fewest.
    ///
    /// # Errors
    /// Of the only disk that was left.
    pub async fn ensure(
        self: &Rc<Self>,
        partition: Partition,
        topic_id: Uuid,
        settings: Rc<TopicSettings>,
    ) -> io::Result<Rc<Replica>> {
        if let Some(replica) = self.get(partition) {
            return Ok(replica);
        }
        let disk = self.local.host.disk();
        let replica = loop {
            let place = self.roomiest_directory();
            let (directory, config) = (self.log_path(partition, place), self.log_config(&settings));
            match Log::open(&disk, &directory, config, true, 0, 0, self.local.host.wall()) {
                Ok(log) => break self.insert(self.replica((partition, place), topic_id, settings, log)),
                Err(error) => self.directories.survive(place, io::Error::other(error), self.local.started)?,
            }
        };
        // In the background, as Kafka does: a request may create thousands of logs.
        let (partitions, written) = (self.clone(), replica.clone());
        self.local.host.spawn("topic-id", async move {
            let _thread = partitions.background.acquire().await;
            if partitions.write_topic_id(&written).await.is_err() {
                partitions.disk_failed(&written, partitions.local.started);
            }
        });
        // A new log was never cleaned, whatever the checkpoint says of a deleted one of its name.
        let path = format!("{}/{}", self.directories.path(replica.directory), checkpoint::CLEANER_OFFSET_CHECKPOINT);
        if checkpoint::read_offsets(&disk, &path).unwrap_or_default().contains_key(&partition) {
            self.checkpoint_cleaned().await?;
        }
        self.correct_log_start(partition).await?;
        Ok(replica)
    }

    /// Writes the topic's id beside a new log, unless that is done: before any record is there, which would otherwise belong to no topic.
    ///
    /// # Errors
    /// Of the disk.
    pub(super) async fn write_topic_id(&self, replica: &Replica) -> io::Result<()> {
        let write = async || {
            let (id, directory) = (replica.topic_id.get(), self.log_path(replica.partition, replica.directory));
            if id.is_nil() || replica.deleted.get() {
                return Ok(());
            }
            let written = checkpoint::write_topic_id(&self.local.host.disk(), &directory, id).await;
            written.or_else(|error| if replica.deleted.get() { Ok(()) } else { Err(error) })
        };
        replica.id_written.get_or_try_init(write).await.copied()
    }

    /// The directory that works with the fewest replicas, the first of several.
    fn roomiest_directory(&self) -> usize {
        let working = self.directories.working();
        if let [only] = working[..] {
            return only;
        }
        let count = |place: &usize| self.table.borrow().values().filter(|replica| replica.directory == *place).count();
        working.into_iter().min_by_key(count).expect("a broker without a directory has ended")
    }

    fn replica(&self, at: (Partition, usize), topic_id: Uuid, settings: Rc<TopicSettings>, log: Log) -> Replica {
        Replica::new(at, topic_id, settings, self.local.settings.caps_min_insync(), log)
    }

    fn insert(&self, replica: Replica) -> Rc<Replica> {
        let replica = Rc::new(replica);
        let Partition { topic, .. } = replica.partition;
        self.names.borrow_mut().insert(topic.to_string(), topic);
        self.table.borrow_mut().insert(replica.partition, replica.clone());
        replica
    }
}

/// How many bytes of segments a directory holds.
fn size_of(disk: &Disk, directory: &str) -> io::Result<usize> {
    let segments = disk.list(directory)?.into_iter().filter(|entry| entry.name.ends_with(".log"));
    let lengths = segments.map(|entry| Ok(disk.open(&format!("{directory}/{}", entry.name), Open::Existing)?.len()));
    lengths.sum::<io::Result<u64>>().map(|bytes| usize::try_from(bytes).unwrap_or(usize::MAX))
}

/// The partition whose log is in a directory of this name.
fn partition_of(directory: &str) -> Option<Partition> {
    let (topic, index) = directory.rsplit_once('-')?;
    let index = index.parse().ok().filter(|index| *index >= 0)?;
    crate::util::is_legal_topic(topic).then(|| Partition { topic: Name::new(topic), index })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directories_name_their_partition() {
        assert_eq!(partition_of("mail-2024-0"), Some(Partition::new("mail-2024", 0)));
        for other in ["mail", "mail-", "mail-x", "mail--1x", "-1"] {
            assert_eq!(partition_of(other), None, "{other}");
        }
    }
}
