//! Converts the errors of Odradek's producer to librdkafka's.

use ::client::{SendError, TransactionError};
use trace::Name;
use wire::kafka::ErrorCode;

use crate::simulated::error::{KafkaError, RDKafkaError, RDKafkaErrorCode};

/// The code for a record that the producer did not accept.
pub(super) fn send_error_code(error: SendError) -> RDKafkaErrorCode {
    match error {
        SendError::Metadata(_) => RDKafkaErrorCode::UnknownTopic,
        SendError::BufferExhausted => RDKafkaErrorCode::QueueFull,
        SendError::TooLarge(_) => RDKafkaErrorCode::MessageSizeTooLarge,
        SendError::NoPartition(_) => RDKafkaErrorCode::UnknownPartition,
        SendError::Closed => RDKafkaErrorCode::BrokerDestroy,
        SendError::Transaction(TransactionError::Over(_)) => RDKafkaErrorCode::Fatal,
        SendError::Transaction(_) => RDKafkaErrorCode::State,
    }
}

/// The code for a failed delivery, given the error's name as the client's events record it.
pub(super) fn delivery_error_code(name: Name) -> RDKafkaErrorCode {
    match name.as_str() {
        "DELIVERY_TIMEOUT" | "IN_DOUBT_AT_EPOCH_BUMP" => RDKafkaErrorCode::MessageTimedOut,
        "NETWORK_EXCEPTION" => RDKafkaErrorCode::BrokerTransportFailure,
        "NO_SUCH_PARTITION" => RDKafkaErrorCode::UnknownPartition,
        "PURGE_QUEUE" | "TRANSACTION_ABORTED" | "PRODUCER_CLOSED" => RDKafkaErrorCode::PurgeQueue,
        "PURGE_INFLIGHT" => RDKafkaErrorCode::PurgeInflight,
        name => match ErrorCode::ALL.iter().find(|error| error.name() == name) {
            Some(error) => RDKafkaErrorCode::from_code(i32::from(error.code())),
            None => RDKafkaErrorCode::Fail,
        },
    }
}

/// The code of the cause of a fatal error.
pub(super) fn fatal_error_code(name: Name) -> RDKafkaErrorCode {
    match name.as_str() {
        "INVALID_PRODUCER_EPOCH" | "PRODUCER_FENCED" => RDKafkaErrorCode::Fenced,
        "GAPLESS_GUARANTEE" => RDKafkaErrorCode::GaplessGuarantee,
        _ => delivery_error_code(name),
    }
}

/// The error of a transactional call.
pub(super) fn transaction_error(error: TransactionError) -> KafkaError {
    let with_code = |code| RDKafkaError::new(code, error.to_string());
    KafkaError::Transaction(match error {
        TransactionError::TimedOut => with_code(RDKafkaErrorCode::OperationTimedOut).retriable(),
        TransactionError::Failed(reason) => match reason.as_str() {
            // An abort has begun and timed out.
            "TRANSACTION_ABORTED" => with_code(RDKafkaErrorCode::State),
            "TRANSACTION_TIMED_OUT" => with_code(RDKafkaErrorCode::OperationTimedOut).needs_abort(),
            "DELIVERY_TIMEOUT" | "PURGE_QUEUE" | "PURGE_INFLIGHT" | "NO_SUCH_PARTITION" => {
                with_code(RDKafkaErrorCode::Inconsistent).needs_abort()
            }
            _ => with_code(delivery_error_code(reason)).needs_abort(),
        },
        TransactionError::Over(reason) => with_code(fatal_error_code(reason)).fatal(),
        TransactionError::Misused(_) => with_code(RDKafkaErrorCode::State),
        TransactionError::Closed => with_code(RDKafkaErrorCode::BrokerDestroy).fatal(),
    })
}
