//! Implements the producers' transactional calls, and converts their errors to rdkafka's.

use std::collections::BTreeMap;
use std::time::Duration;

use ::client::{GroupMetadata, TransactionError};
use trace::Partition;

use super::inner::ProducerInner;
use crate::simulated::blocking::block_on;
use crate::simulated::error::{KafkaError, KafkaResult, RDKafkaError, RDKafkaErrorCode, delivery_error_code};

/// The transactional calls of one producer.
#[doc(hidden)]
pub struct Transacting<'a>(&'a ProducerInner);

impl<'a> Transacting<'a> {
    pub(super) fn new(inner: &'a ProducerInner) -> Transacting<'a> {
        Transacting(inner)
    }

    pub(super) fn init(&self, timeout: Duration) -> KafkaResult<()> {
        to_kafka_result(block_on(self.0.kafka().init_transactions(timeout)))
    }

    pub(super) fn begin(&self) -> KafkaResult<()> {
        to_kafka_result(self.0.kafka().begin_transaction())
    }

    pub(super) fn send_offsets(
        &self,
        offsets: &BTreeMap<Partition, ::client::CommitOffset>,
        group: &GroupMetadata,
        timeout: Duration,
    ) -> KafkaResult<()> {
        to_kafka_result(block_on(self.0.kafka().send_offsets(offsets, group, timeout)))
    }

    pub(super) fn end(&self, commit: bool, timeout: Duration) -> KafkaResult<()> {
        // Records may still be queued on their way to the underlying producer.
        if commit && !block_on(self.0.flush(timeout)) {
            return to_kafka_result(Err(TransactionError::TimedOut));
        }
        to_kafka_result(block_on(async {
            match commit {
                true => self.0.kafka().commit_transaction(timeout).await,
                false => self.0.kafka().abort_transaction(timeout).await,
            }
        }))
    }
}

fn to_kafka_result(result: Result<(), TransactionError>) -> KafkaResult<()> {
    result.map_err(|error| {
        let text = error.to_string();
        KafkaError::Transaction(match error {
            TransactionError::TimedOut => RDKafkaError::new(RDKafkaErrorCode::OperationTimedOut, text).retriable(),
            TransactionError::Failed(reason) => RDKafkaError::new(delivery_error_code(reason), text).needs_abort(),
            TransactionError::Over(_) => RDKafkaError::new(RDKafkaErrorCode::Fenced, text).fatal(),
            TransactionError::Misused(_) => RDKafkaError::new(RDKafkaErrorCode::State, text),
            TransactionError::Closed => RDKafkaError::new(RDKafkaErrorCode::BrokerDestroy, text).fatal(),
        })
    })
}
