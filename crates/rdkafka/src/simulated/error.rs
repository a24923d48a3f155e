//! rdkafka's error types, and the mapping from the errors of Odradek's client to librdkafka's codes.

use std::error::Error;
use std::fmt;

use ::client::{ClientError, CommitError, ConsumerError, GroupError, SendError};
use trace::Name;
use wire::kafka::ErrorCode;

pub use super::types::{RDKafkaConfRes, RDKafkaErrorCode};

/// The result of a Kafka client call.
pub type KafkaResult<T> = Result<T, KafkaError>;

/// An error code with a description, and flags that say how to recover.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RDKafkaError {
    code: RDKafkaErrorCode,
    text: String,
    fatal: bool,
    retriable: bool,
    requires_abort: bool,
}

impl RDKafkaError {
    pub(super) fn new(code: RDKafkaErrorCode, text: impl Into<String>) -> RDKafkaError {
        let fatal = code == RDKafkaErrorCode::Fatal;
        RDKafkaError { code, text: text.into(), fatal, retriable: false, requires_abort: false }
    }

    pub(super) fn fatal(self) -> RDKafkaError {
        RDKafkaError { fatal: true, ..self }
    }

    pub(super) fn retriable(self) -> RDKafkaError {
        RDKafkaError { retriable: true, ..self }
    }

    pub(super) fn needs_abort(self) -> RDKafkaError {
        RDKafkaError { requires_abort: true, ..self }
    }

    /// Returns the error code.
    pub fn code(&self) -> RDKafkaErrorCode {
        self.code
    }

    /// Returns the name of the error code.
    pub fn name(&self) -> String {
        format!("{:?}", self.code)
    }

    /// Returns a human-readable description.
    pub fn string(&self) -> String {
        self.text.clone()
    }

    /// Whether the client can no longer be used.
    pub fn is_fatal(&self) -> bool {
        self.fatal
    }

    /// Whether the operation may succeed if it is retried.
    pub fn is_retriable(&self) -> bool {
        self.retriable
    }

    /// Whether the current transaction must be aborted.
    pub fn txn_requires_abort(&self) -> bool {
        self.requires_abort
    }
}

impl fmt::Display for RDKafkaError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl Error for RDKafkaError {}

macro_rules! errors {
    ($($(#[$about:meta])* $name:ident($($field:ident: $type:ty),*) $text:literal;)*) => {
        /// An error of a Kafka client.
        #[derive(Clone, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum KafkaError {
            $($(#[$about])* $name($($type),*),)*
            /// The client was dropped before the operation completed.
            Canceled,
            /// No message arrived before the timeout.
            NoMessageReceived,
        }

        impl fmt::Display for KafkaError {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    $(KafkaError::$name($($field),*) => {
                        f.write_str($text)?;
                        $(write!(f, " {}", DebugAsDisplay($field))?;)*
                        Ok(())
                    })*
                    KafkaError::Canceled => f.write_str("the client was dropped"),
                    KafkaError::NoMessageReceived => f.write_str("no message came within the poll interval"),
                }
            }
        }
    };
}

/// Displays an error's field in its `Debug` format.
struct DebugAsDisplay<'a, T>(&'a T);

impl<T: fmt::Debug> fmt::Display for DebugAsDisplay<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.0)
    }
}

errors! {
    /// An admin operation could not be created.
    AdminOpCreation(reason: String) "cannot create the admin operation:";
    /// An admin operation failed.
    AdminOp(code: RDKafkaErrorCode) "admin operation error:";
    /// A setting is unknown or invalid. Holds the kind of error, a description, the key and the value.
    ClientConfig(kind: RDKafkaConfRes, reason: String, key: String, value: String) "client config error:";
    /// The client could not be created.
    ClientCreation(reason: String) "client creation error:";
    /// An offset commit failed.
    ConsumerCommit(code: RDKafkaErrorCode) "consumer commit error:";
    /// The consumer could not be closed.
    ConsumerQueueClose(code: RDKafkaErrorCode) "consumer queue close error:";
    /// A flush timed out with records still in flight.
    Flush(code: RDKafkaErrorCode) "flush error:";
    /// An error that concerns the whole client.
    Global(code: RDKafkaErrorCode) "global error:";
    /// The list of groups could not be fetched.
    GroupListFetch(code: RDKafkaErrorCode) "group list fetch error:";
    /// Consuming from a partition failed.
    MessageConsumption(code: RDKafkaErrorCode) "message consumption error:";
    /// The consumer failed and cannot continue.
    MessageConsumptionFatal(code: RDKafkaErrorCode) "fatal message consumption error:";
    /// A record was not acknowledged. Depending on the code, it may still have been written.
    MessageProduction(code: RDKafkaErrorCode) "message production error:";
    /// Metadata or watermarks could not be fetched.
    MetadataFetch(code: RDKafkaErrorCode) "metadata fetch error:";
    /// Offsets could not be fetched.
    OffsetFetch(code: RDKafkaErrorCode) "offset fetch error:";
    /// The consumer reached the end of this partition.
    PartitionEOF(partition: i32) "end of partition";
    /// Partitions could not be paused or resumed.
    PauseResume(reason: String) "pause/resume error:";
    /// A rebalance failed.
    Rebalance(code: RDKafkaErrorCode) "rebalance error:";
    /// A seek failed.
    Seek(reason: String) "seek error:";
    /// An offset could not be set in a topic partition list.
    SetPartitionOffset(code: RDKafkaErrorCode) "set partition offset error:";
    /// An offset could not be stored.
    StoreOffset(code: RDKafkaErrorCode) "store offset error:";
    /// The consumer could not subscribe.
    Subscription(reason: String) "subscription error:";
    /// A transactional operation failed.
    Transaction(error: RDKafkaError) "transaction error:";
}

impl fmt::Debug for KafkaError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "KafkaError ({self})")
    }
}

impl Error for KafkaError {}

impl KafkaError {
    /// Returns the error code, if this variant has one.
    pub fn rdkafka_error_code(&self) -> Option<RDKafkaErrorCode> {
        match self {
            KafkaError::AdminOp(code)
            | KafkaError::ConsumerCommit(code)
            | KafkaError::ConsumerQueueClose(code)
            | KafkaError::Flush(code)
            | KafkaError::Global(code)
            | KafkaError::GroupListFetch(code)
            | KafkaError::MessageConsumption(code)
            | KafkaError::MessageConsumptionFatal(code)
            | KafkaError::MessageProduction(code)
            | KafkaError::MetadataFetch(code)
            | KafkaError::OffsetFetch(code)
            | KafkaError::Rebalance(code)
            | KafkaError::SetPartitionOffset(code)
            | KafkaError::StoreOffset(code) => Some(*code),
            KafkaError::Transaction(error) => Some(error.code()),
            _ => None,
        }
    }
}

fn broker_error_code(error: ErrorCode) -> RDKafkaErrorCode {
    RDKafkaErrorCode::from_code(i32::from(error.code()))
}

/// librdkafka's code for a failed admin or metadata request.
pub(super) fn client_error_code(error: ClientError) -> RDKafkaErrorCode {
    match error {
        ClientError::TimedOut => RDKafkaErrorCode::OperationTimedOut,
        ClientError::Broker(error) | ClientError::Topic { error, .. } => broker_error_code(error),
        ClientError::Consumer { error, .. } => consumer_error_code(error),
        ClientError::Closed => RDKafkaErrorCode::BrokerDestroy,
    }
}

/// librdkafka's code for an error that stops the consumption of a partition.
pub(super) fn consumer_error_code(error: ConsumerError) -> RDKafkaErrorCode {
    match error {
        ConsumerError::NoOffset | ConsumerError::OutOfRange(_) => RDKafkaErrorCode::AutoOffsetReset,
        ConsumerError::LogTruncation { .. } => RDKafkaErrorCode::LogTruncation,
        ConsumerError::Corrupt(_) => RDKafkaErrorCode::BadMessage,
        ConsumerError::Broker(error) => broker_error_code(error),
    }
}

/// librdkafka's code for a failed offset commit.
pub(super) fn commit_error_code(error: CommitError) -> RDKafkaErrorCode {
    match error {
        CommitError::TimedOut => RDKafkaErrorCode::RequestTimedOut,
        CommitError::NotAMember => RDKafkaErrorCode::UnknownMemberId,
        CommitError::Rebalancing => RDKafkaErrorCode::RebalanceInProgress,
        CommitError::Refused(error) => broker_error_code(error),
        CommitError::Group(error) => group_error_code(error),
    }
}

/// librdkafka's code for a fatal error of a group member.
pub(super) fn group_error_code(error: GroupError) -> RDKafkaErrorCode {
    match error {
        GroupError::Fenced => RDKafkaErrorCode::FencedInstanceId,
        GroupError::Refused(error) => broker_error_code(error),
        GroupError::NoGroup => RDKafkaErrorCode::UnknownGroup,
        GroupError::Closed => RDKafkaErrorCode::BrokerDestroy,
    }
}

/// librdkafka's code for a record that the producer did not accept.
pub(super) fn send_error_code(error: SendError) -> RDKafkaErrorCode {
    match error {
        SendError::Metadata(_) => RDKafkaErrorCode::MessageTimedOut,
        SendError::BufferExhausted => RDKafkaErrorCode::QueueFull,
        SendError::TooLarge(_) => RDKafkaErrorCode::MessageSizeTooLarge,
        SendError::NoPartition(_) => RDKafkaErrorCode::UnknownPartition,
        SendError::Closed => RDKafkaErrorCode::BrokerDestroy,
        SendError::Transaction(_) => RDKafkaErrorCode::State,
    }
}

/// librdkafka's code for a failed delivery, given the error's name as the client's events record it.
pub(super) fn delivery_error_code(name: Name) -> RDKafkaErrorCode {
    let kafka_error = ErrorCode::ALL.iter().find(|error| error.name() == name.as_str());
    match (kafka_error, name.as_str()) {
        (Some(ErrorCode::RequestTimedOut), _) | (_, "DELIVERY_TIMEOUT") => RDKafkaErrorCode::MessageTimedOut,
        (Some(error), _) => broker_error_code(*error),
        (None, "PRODUCER_CLOSED") => RDKafkaErrorCode::PurgeQueue,
        (None, _) => RDKafkaErrorCode::Fail,
    }
}
