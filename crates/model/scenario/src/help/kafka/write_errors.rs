//! Lists the errors of writes, for `failed(...)` and `refused(...)` in conditions.

/// An error of a write.
#[derive(Debug)]
pub struct WriteError {
    /// The name in traces: Kafka's error code, or the name of a client-side error.
    pub name: &'static str,
    /// Whether a broker returns the error. Otherwise the client raises it.
    pub by_broker: bool,
    /// The description in `odradek explain`.
    pub meaning: &'static str,
}

const fn broker(name: &'static str, meaning: &'static str) -> WriteError {
    WriteError { name, by_broker: true, meaning }
}

const fn client(name: &'static str, meaning: &'static str) -> WriteError {
    WriteError { name, by_broker: false, meaning }
}

/// All errors of writes: the brokers' first, then the client's.
#[rustfmt::skip] // one row per line
pub static WRITE_ERRORS: &[WriteError] = &[
    broker("NOT_ENOUGH_REPLICAS", "The ISR is smaller than min.insync.replicas; nothing was stored."),
    broker("NOT_ENOUGH_REPLICAS_AFTER_APPEND", "The ISR became smaller than min.insync.replicas after the leader had stored the batch."),
    broker("NOT_LEADER_OR_FOLLOWER", "The broker is not, or is no longer, the partition's leader."),
    broker("REQUEST_TIMED_OUT", "The leader stored the batch, but the other replicas did not store it in time."),
    broker("UNKNOWN_TOPIC_OR_PARTITION", "The broker does not know the partition, or not yet."),
    broker("INVALID_TOPIC_EXCEPTION", "Clients may not write to this topic."),
    broker("KAFKA_STORAGE_ERROR", "The broker could not write the batch to disk."),
    broker("MESSAGE_TOO_LARGE", "The batch is larger than max.message.bytes."),
    broker("RECORD_LIST_TOO_LARGE", "The batch is larger than a segment."),
    broker("CORRUPT_MESSAGE", "The batch does not match its checksum."),
    broker("INVALID_RECORD", "The batch violates a rule of its topic, such as a missing key in a compacted topic."),
    broker("INVALID_TIMESTAMP", "A record's timestamp is further ahead of the broker's clock than message.timestamp.after.max.ms."),
    broker("INVALID_REQUIRED_ACKS", "The producer sent an invalid value for acks."),
    broker("UNSUPPORTED_FOR_MESSAGE_FORMAT", "The batch has an old format."),
    broker("OUT_OF_ORDER_SEQUENCE_NUMBER", "A batch of an idempotent producer arrived before its predecessor."),
    broker("CONCURRENT_TRANSACTIONS", "The producer's previous transaction is still completing; the producer retries the batch."),
    broker("INVALID_PRODUCER_ID_MAPPING", "The coordinator no longer knows the transactional.id (transactional.id.expiration.ms)."),
    broker("INVALID_PRODUCER_EPOCH", "A newer producer with the same id has fenced this one."),
    broker("UNKNOWN_SERVER_ERROR", "The broker failed, and no more specific error applies."),
    client("DELIVERY_TIMEOUT", "The record was not acknowledged within delivery.timeout.ms."),
    client("METADATA_TIMEOUT", "The partition's leader was still unknown after max.block.ms."),
    client("BUFFER_EXHAUSTED", "buffer.memory stayed full for max.block.ms."),
    client("RECORD_TOO_LARGE", "The record is larger than max.request.size or buffer.memory."),
    client("NO_SUCH_PARTITION", "The topic has no such partition."),
    client("PRODUCER_CLOSED", "The producer closed before the record was acknowledged."),
    client("IN_DOUBT_AT_EPOCH_BUMP", "The producer bumped its epoch, and it is unknown whether the record was stored."),
];
