//! Defines a log's settings, named after Kafka's.

use wire::batch::Compression;

/// Historical bugs that can be switched on in the log. All are off by default.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct LogFlaws {
    /// A flush syncs files but not their directories, so a power loss removes whole segments (KAFKA-3968).
    pub no_dir_fsync: bool,
    /// Opening a log rebuilds its epoch cache without epoch 0 (KAFKA-10432).
    pub epoch_zero_lost_in_recovery: bool,
    /// Recovery checks only batch headers and no CRCs, even after an unclean shutdown.
    pub torn_batch_kept: bool,
    /// A retried batch is rejected as out of order instead of being deduplicated (Redpanda #3039).
    pub no_dedup: bool,
    /// The sequence numbers of an aborted transaction carry over to the next one (Redpanda 8cd0bc66ed).
    pub sequences_outlive_aborts: bool,
    /// A transaction marker does not update the producer's last timestamp, so the producer expires too early
    /// (KAFKA-9144).
    pub markers_are_no_life: bool,
}

/// The source of a record's timestamp (`message.timestamp.type`).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum TimestampType {
    /// The producer's clock when the record was created.
    #[default]
    CreateTime,
    /// The leader's clock when it appended the batch.
    LogAppendTime,
}

/// A log's settings; the defaults are Kafka's.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LogConfig {
    /// A segment is rolled before it would exceed this many bytes (`segment.bytes`).
    pub segment_bytes: u32,
    /// A segment is rolled when a batch's timestamp is more than this many ms after its first batch's (`segment.ms`).
    pub segment_ms: i64,
    /// Bytes between two entries of the offset index (`index.interval.bytes`).
    pub index_interval_bytes: u32,
    /// The largest batch a leader accepts, in bytes (`max.message.bytes`).
    pub max_message_bytes: u32,
    /// A flush is due when this many messages are unflushed (`flush.messages`); `u64::MAX` means never.
    pub flush_messages: u64,
    /// A flush is due this many ms after the last (`flush.ms`), if there is anything to flush; `u64::MAX` means never.
    pub flush_ms: u64,
    /// An idle producer's state expires after this many ms (`producer.id.expiration.ms`).
    pub producer_id_expiration_ms: i64,
    /// The source of record timestamps (`message.timestamp.type`).
    pub timestamp_type: TimestampType,
    /// The compression of stored batches (`compression.type`). `None` keeps the producer's.
    pub compression: Option<Compression>,
    /// Whether `cleanup.policy` includes `compact`. A compacted log rejects records without a key.
    pub compact: bool,
    /// The dirty ratio at which the log is cleaned (`min.cleanable.dirty.ratio`), in thousandths.
    pub min_cleanable_dirty_permille: u64,
    /// Records newer than this many ms are not compacted (`min.compaction.lag.ms`).
    pub min_compaction_lag_ms: i64,
    /// A log with a dirty record older than this many ms is cleaned regardless of its dirty ratio
    /// (`max.compaction.lag.ms`).
    pub max_compaction_lag_ms: i64,
    /// A tombstone is retained for this many ms after its first cleaning (`delete.retention.ms`).
    pub delete_retention_ms: i64,
    /// The historical bugs that are switched on.
    pub flaws: LogFlaws,
}

impl Default for LogConfig {
    fn default() -> LogConfig {
        LogConfig {
            segment_bytes: 1 << 30,
            segment_ms: 7 * 24 * 3_600_000,
            index_interval_bytes: 4096,
            max_message_bytes: 1_048_588,
            flush_messages: u64::MAX,
            flush_ms: u64::MAX,
            producer_id_expiration_ms: 24 * 3_600_000,
            timestamp_type: TimestampType::CreateTime,
            compression: None,
            compact: false,
            min_cleanable_dirty_permille: 500,
            min_compaction_lag_ms: 0,
            max_compaction_lag_ms: i64::MAX,
            delete_retention_ms: 24 * 3_600_000,
            flaws: LogFlaws::default(),
        }
    }
}
