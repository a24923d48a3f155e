//! rdkafka's error types, and the mapping from the errors of Odradek's client to librdkafka's codes.

use std::error::Error;
use std::ffi::NulError;
use std::fmt;

use ::client::{ClientError, CommitError, ConsumerError, GroupError, RequestError};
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
                    KafkaError::Canceled => f.write_str("KafkaError (Client dropped)"),
                    KafkaError::NoMessageReceived => f.write_str("No message received within the given poll interval"),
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
    AdminOpCreation(reason: String) "Admin operation creation error:";
    /// An admin operation failed.
    AdminOp(code: RDKafkaErrorCode) "Admin operation error:";
    /// A setting is unknown or invalid. Holds the kind of error, a description, the key and the value.
    ClientConfig(kind: RDKafkaConfRes, reason: String, key: String, value: String) "Client config error:";
    /// The client could not be created.
    ClientCreation(reason: String) "Client creation error:";
    /// An offset commit failed.
    ConsumerCommit(code: RDKafkaErrorCode) "Consumer commit error:";
    /// The consumer could not be closed.
    ConsumerQueueClose(code: RDKafkaErrorCode) "Consumer queue close error:";
    /// A flush timed out with records still in flight.
    Flush(code: RDKafkaErrorCode) "Flush error:";
    /// An error that concerns the whole client.
    Global(code: RDKafkaErrorCode) "Global error:";
    /// The list of groups could not be fetched.
    GroupListFetch(code: RDKafkaErrorCode) "Group list fetch error:";
    /// Consuming from a partition failed.
    MessageConsumption(code: RDKafkaErrorCode) "Message consumption error:";
    /// The consumer failed and cannot continue.
    MessageConsumptionFatal(code: RDKafkaErrorCode) "(Fatal) Message consumption error:";
    /// A record was not acknowledged. Depending on the code, it may still have been written.
    MessageProduction(code: RDKafkaErrorCode) "Message production error:";
    /// Metadata or watermarks could not be fetched.
    MetadataFetch(code: RDKafkaErrorCode) "Meta data fetch error:";
    /// A string contains a zero byte, which librdkafka cannot take.
    Nul(error: NulError) "A string contains a zero byte:";
    /// Offsets could not be fetched.
    OffsetFetch(code: RDKafkaErrorCode) "Offset fetch error:";
    /// The consumer reached the end of this partition.
    PartitionEOF(partition: i32) "Partition EOF:";
    /// Partitions could not be paused or resumed.
    PauseResume(reason: String) "Pause/resume error:";
    /// A rebalance failed.
    Rebalance(code: RDKafkaErrorCode) "Rebalance error:";
    /// A seek failed.
    Seek(reason: String) "Seek error:";
    /// An offset could not be set in a topic partition list.
    SetPartitionOffset(code: RDKafkaErrorCode) "Set partition offset error:";
    /// An offset could not be stored.
    StoreOffset(code: RDKafkaErrorCode) "Store offset error:";
    /// The consumer could not subscribe.
    Subscription(reason: String) "Subscription error:";
    /// A transactional operation failed.
    Transaction(error: RDKafkaError) "Transaction error:";
}

impl fmt::Debug for KafkaError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "KafkaError ({self})")
    }
}

impl Error for KafkaError {}

impl From<NulError> for KafkaError {
    fn from(error: NulError) -> KafkaError {
        KafkaError::Nul(error)
    }
}

impl KafkaError {
    /// Returns the error code, if this variant has one.
    pub fn rdkafka_error_code(&self) -> Option<RDKafkaErrorCode> {
        match self {
            KafkaError::ConsumerCommit(code)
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

/// librdkafka's code for an admin request that got no response.
pub(super) fn request_error_code(error: RequestError) -> RDKafkaErrorCode {
    match error {
        RequestError::TimedOut => RDKafkaErrorCode::OperationTimedOut,
        RequestError::Disconnected => RDKafkaErrorCode::BrokerTransportFailure,
        RequestError::Unsupported => RDKafkaErrorCode::UnsupportedFeature,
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
