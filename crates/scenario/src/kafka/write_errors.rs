//! The errors that writes meet, for `failed(...)` and `refused(...)` in conditions.

/// An error of a write.
#[derive(Debug)]
pub struct WriteError {
    /// Its name in the trace: Kafka's own, or that of the producer's client.
    pub name: &'static str,
    /// Whether a broker answers with it; otherwise the client gives up by itself.
    pub by_broker: bool,
    /// What it means.
    pub meaning: &'static str,
}

const fn broker(name: &'static str, meaning: &'static str) -> WriteError {
    WriteError { name, by_broker: true, meaning }
}

const fn client(name: &'static str, meaning: &'static str) -> WriteError {
    WriteError { name, by_broker: false, meaning }
}

/// All of them.
#[rustfmt::skip] // a table reads best by the line
pub static WRITE_ERRORS: &[WriteError] = &[
    broker("NOT_ENOUGH_REPLICAS", "The ISR is smaller than min.insync.replicas; nothing was stored."),
    broker("NOT_ENOUGH_REPLICAS_AFTER_APPEND", "The ISR became smaller than min.insync.replicas after the leader had stored the batch."),
    broker("NOT_LEADER_OR_FOLLOWER", "The broker does not lead the partition, or no longer."),
    broker("REQUEST_TIMED_OUT", "The other replicas did not store the batch in time; the leader has."),
    broker("UNKNOWN_TOPIC_OR_PARTITION", "The broker knows no such partition, or not yet."),
    broker("INVALID_TOPIC_EXCEPTION", "Clients may not write to this topic."),
    broker("KAFKA_STORAGE_ERROR", "The broker's disk refused the batch."),
    broker("MESSAGE_TOO_LARGE", "The batch is larger than max.message.bytes."),
    broker("RECORD_LIST_TOO_LARGE", "The batch is larger than a segment."),
    broker("CORRUPT_MESSAGE", "The batch does not match its checksum."),
    broker("INVALID_RECORD", "The batch breaks a rule of its topic, such as a missing key where logs are compacted."),
    broker("INVALID_REQUIRED_ACKS", "The producer asked for acks that do not exist."),
    broker("UNSUPPORTED_FOR_MESSAGE_FORMAT", "The batch has an old format."),
    broker("OUT_OF_ORDER_SEQUENCE_NUMBER", "A batch of an idempotent producer came before the one that precedes it."),
    broker("CONCURRENT_TRANSACTIONS", "The producer's last transaction is still ending; it sends the batch again."),
    broker("INVALID_PRODUCER_ID_MAPPING", "The coordinator no longer knows the transactional.id (transactional.id.expiration.ms)."),
    broker("INVALID_PRODUCER_EPOCH", "A newer producer has taken this producer's id over."),
    broker("UNKNOWN_SERVER_ERROR", "The broker failed without a better reason."),
    client("DELIVERY_TIMEOUT", "The record was not acknowledged within delivery.timeout.ms."),
    client("METADATA_TIMEOUT", "No broker named the partition's leader within max.block.ms."),
    client("BUFFER_EXHAUSTED", "buffer.memory stayed full for max.block.ms."),
    client("RECORD_TOO_LARGE", "The record is larger than max.request.size or buffer.memory."),
    client("NO_SUCH_PARTITION", "The topic has no such partition."),
    client("PRODUCER_CLOSED", "The producer ended before the record was acknowledged."),
    client("IN_DOUBT_AT_EPOCH_BUMP", "The producer began a new epoch, and no one knows whether the record was stored."),
];
