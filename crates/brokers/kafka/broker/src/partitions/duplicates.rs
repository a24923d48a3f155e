//! Finds partitions that have a log in two log directories, and deletes such logs by their topic id.
//!
//! A failed directory keeps the log of a topic that is deleted meanwhile. If the topic is created again, the new log
//! goes into another directory, and the broker finds both after the repair (KAFKA-16157).

use std::io;

use log::checkpoint;
use sorted::Map;
use trace::Partition;
use uuid::Uuid;

use super::load::partition_of;
use super::table::{DELETED_SUFFIX, Partitions};

/// One of several logs of a partition on this broker.
pub struct DuplicateLog {
    pub partition: Partition,
    /// Nil if the broker stopped before it wrote the id. The log is empty then.
    pub topic_id: Uuid,
    directory: usize,
}

impl Partitions {
    /// Lists the duplicate logs on disk. A directory that cannot be read is skipped, since [`Partitions::load`] takes
    /// it offline.
    pub fn find_duplicate_logs(&self) -> Vec<DuplicateLog> {
        if !self.directories.has_multiple() {
            return Vec::new();
        }
        let disk = self.local.host.disk();
        let mut directories_by_partition: Map<Partition, Vec<usize>> = Map::new();
        for directory in self.directories.online() {
            let entries = disk.list(self.directories.path(directory)).unwrap_or_default();
            for partition in entries.iter().filter(|it| it.directory).filter_map(|it| partition_of(&it.name)) {
                directories_by_partition.entry(partition).or_default().push(directory);
            }
        }
        let mut logs = Vec::new();
        for (partition, directories) in directories_by_partition.into_iter().filter(|(_, it)| it.len() > 1) {
            for directory in directories {
                if let Ok(topic_id) = checkpoint::read_topic_id(&disk, &self.log_path(partition, directory)) {
                    logs.push(DuplicateLog { partition, topic_id: topic_id.unwrap_or(Uuid::nil()), directory });
                }
            }
        }
        logs
    }

    /// Renames a log's directory, so that [`Partitions::load`] deletes it.
    ///
    /// # Errors
    /// If the last online log directory fails.
    pub async fn discard_duplicate_log(&self, log: &DuplicateLog) -> io::Result<()> {
        let disk = self.local.host.disk();
        let path = self.log_path(log.partition, log.directory);
        let renamed = async {
            disk.rename(&path, &format!("{path}{DELETED_SUFFIX}"))?;
            disk.sync_dir(self.directories.path(log.directory)).await
        };
        renamed.await.or_else(|error| self.directories.try_take_offline(log.directory, error, self.local.started))
    }
}
