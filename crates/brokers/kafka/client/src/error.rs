//! The errors that the clients return.

use thiserror::Error;
use trace::{Name, Partition};
use wire::kafka::ErrorCode;

/// An admin or offset request failed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum ClientError {
    /// No conclusive response arrived in time. The request may or may not have taken effect.
    #[error("no answer in time")]
    TimedOut,
    /// A broker returned a non-retriable error.
    #[error("{0}")]
    Broker(ErrorCode),
    /// A broker returned an error for a topic: a non-retriable one, or the last one before the timeout.
    #[error("{topic}: {error}")]
    Topic {
        /// The topic that the error applies to.
        topic: Name,
        /// The broker's error code.
        error: ErrorCode,
    },
    /// A partition cannot be read any further.
    #[error("{partition}: {error}")]
    Consumer {
        /// The partition that stopped.
        partition: Partition,
        /// The reason why it stopped.
        error: ConsumerError,
    },
    /// The client was closed.
    #[error("the client is closed")]
    Closed,
}

/// The producer did not accept a record.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum SendError {
    /// The topic's metadata did not arrive within `max.block.ms`, or librdkafka's `topic.metadata.propagation.max.ms`.
    #[error("topic {0} not present in metadata after max.block.ms")]
    Metadata(Name),
    /// `buffer.memory` stayed full for `max.block.ms`.
    #[error("buffer.memory stayed full for max.block.ms")]
    BufferExhausted,
    /// The record is larger than `max.request.size` or `buffer.memory`. Holds its estimated size in bytes.
    #[error("record too large: {0} bytes exceed max.request.size or buffer.memory")]
    TooLarge(usize),
    /// The requested partition does not exist.
    #[error("{0} does not exist")]
    NoPartition(Partition),
    /// The producer is closed.
    #[error("the producer is closed")]
    Closed,
    /// No transaction can accept records now, or the producer has a fatal error ([`TransactionError::Over`]).
    #[error("{0}")]
    Transaction(TransactionError),
}

/// A transactional operation failed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum TransactionError {
    /// No conclusive response arrived in time. Retry the call.
    #[error("no answer in time")]
    TimedOut,
    /// An abortable error occurred: abort the transaction and redo its work.
    #[error("the transaction can only be aborted: {0}")]
    Failed(Name),
    /// A fatal error occurred, such as being fenced by another producer with this `transactional.id`: close the
    /// producer.
    #[error("this producer is over: {0}")]
    Over(Name),
    /// The call is not allowed in the transaction's current state.
    #[error("{0}")]
    Misused(&'static str),
    /// The producer is closed.
    #[error("the producer is closed")]
    Closed,
}

impl TransactionError {
    /// The error's name in events.
    pub(crate) fn name(self) -> Name {
        match self {
            TransactionError::TimedOut => Name::new("TRANSACTION_TIMED_OUT"),
            TransactionError::Failed(reason) | TransactionError::Over(reason) => reason,
            TransactionError::Misused(_) => Name::new("NO_TRANSACTION"),
            TransactionError::Closed => Name::new("PRODUCER_CLOSED"),
        }
    }
}

impl SendError {
    /// The error's name in events.
    pub(crate) fn name(self) -> Name {
        Name::new(match self {
            SendError::Metadata(_) => "METADATA_TIMEOUT",
            SendError::BufferExhausted => "BUFFER_EXHAUSTED",
            SendError::TooLarge(_) => "RECORD_TOO_LARGE",
            SendError::NoPartition(_) => "NO_SUCH_PARTITION",
            SendError::Closed => "PRODUCER_CLOSED",
            SendError::Transaction(error) => return error.name(),
        })
    }
}

/// An error that stops a consumer from fetching a partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum ConsumerError {
    /// There is no position, and `auto.offset.reset` is `none`.
    #[error("no position and no reset policy")]
    NoOffset,
    /// The position is outside the log, and `auto.offset.reset` is `none`.
    #[error("offset {0} is out of range and there is no reset policy")]
    OutOfRange(i64),
    /// The log was truncated below the position (KIP-320), and `auto.offset.reset` is `none`.
    #[error("the log was truncated below position {position}; it diverged at {diverging:?}")]
    LogTruncation {
        /// The consumer's position.
        position: i64,
        /// The offset at which the leader's log diverges from the records consumed, if the leader knows it.
        diverging: Option<i64>,
    },
    /// A batch at or after this offset is malformed or fails its CRC check.
    #[error("corrupt batch at or after offset {0}")]
    Corrupt(i64),
    /// A broker returned a non-retriable error.
    #[error("{0}")]
    Broker(ErrorCode),
}

impl ConsumerError {
    /// The error's name in events, modelled on the Java client's exception.
    pub(crate) fn name(self) -> Name {
        Name::new(match self {
            ConsumerError::NoOffset => "NO_OFFSET_FOR_PARTITION",
            ConsumerError::OutOfRange(_) => "OFFSET_OUT_OF_RANGE",
            ConsumerError::LogTruncation { .. } => "LOG_TRUNCATION",
            ConsumerError::Corrupt(_) => "CORRUPT_MESSAGE",
            ConsumerError::Broker(error) => error.name(),
        })
    }
}

/// A fatal error of a group member.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum GroupError {
    /// Another member has the same `group.instance.id` (KIP-345).
    #[error("fenced: another member has this group.instance.id")]
    Fenced,
    /// The coordinator returned a non-retriable error.
    #[error("the group coordinator returned a fatal error: {0}")]
    Refused(ErrorCode),
    /// The consumer has no `group.id`.
    #[error("the consumer has no group.id")]
    NoGroup,
    /// The consumer is closed.
    #[error("the consumer is closed")]
    Closed,
}

impl GroupError {
    /// The error's name in events.
    pub fn name(self) -> Name {
        Name::new(match self {
            GroupError::Fenced => ErrorCode::FencedInstanceId.name(),
            GroupError::Refused(error) => error.name(),
            GroupError::NoGroup => ErrorCode::InvalidGroupId.name(),
            GroupError::Closed => "CONSUMER_CLOSED",
        })
    }
}

/// An offset commit failed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum CommitError {
    /// No conclusive response arrived in time. The offsets may still have been committed.
    #[error("offset commit timed out")]
    TimedOut,
    /// The consumer is no longer a member of the group, and its partitions are or will be reassigned. Poll to rejoin.
    #[error("the consumer is not a member of the group")]
    NotAMember,
    /// A rebalance is in progress. Poll until it ends, then commit the partitions that are still assigned.
    #[error("the group is rebalancing")]
    Rebalancing,
    /// The coordinator returned a non-retriable error.
    #[error("{0}")]
    Refused(ErrorCode),
    /// The member has a fatal error.
    #[error("{0}")]
    Group(#[from] GroupError),
}

/// An invalid configuration.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum ConfigError {
    /// The client has no setting of this name.
    #[error("`{0}` is no setting of this client")]
    Unknown(String),
    /// The value is of the wrong type or out of range.
    #[error("`{value}` is no value for `{name}`: {expected}")]
    Value {
        /// The setting's name.
        name: String,
        /// The rejected value.
        value: String,
        /// A description of the valid values.
        expected: &'static str,
    },
    /// Settings contradict each other, by Kafka's rules.
    #[error("{0}")]
    Conflict(&'static str),
}
