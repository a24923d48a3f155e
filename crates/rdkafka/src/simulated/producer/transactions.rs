//! What a producer does in transactions, as rdkafka says it.

use std::collections::BTreeMap;
use std::time::Duration;

use ::client::{GroupMetadata, TransactionError};
use trace::Partition;

use super::inner::Sending;
use crate::simulated::blocking::wait;
use crate::simulated::error::{KafkaError, KafkaResult, RDKafkaError, RDKafkaErrorCode, of_outcome};

/// A producer's transactions.
#[doc(hidden)]
pub struct Transacting<'a>(&'a Sending);

impl<'a> Transacting<'a> {
    pub(super) fn new(sending: &'a Sending) -> Transacting<'a> {
        Transacting(sending)
    }

    pub(super) fn init(&self, timeout: Duration) -> KafkaResult<()> {
        said(wait(self.0.kafka().init_transactions(timeout)))
    }

    pub(super) fn begin(&self) -> KafkaResult<()> {
        said(self.0.kafka().begin_transaction())
    }

    pub(super) fn send_offsets(
        &self,
        offsets: &BTreeMap<Partition, ::client::CommitOffset>,
        group: &GroupMetadata,
        timeout: Duration,
    ) -> KafkaResult<()> {
        said(wait(self.0.kafka().send_offsets(offsets, group, timeout)))
    }

    pub(super) fn end(&self, commit: bool, timeout: Duration) -> KafkaResult<()> {
        // What the service has sent may still be on its way to the client.
        if commit && !wait(self.0.flush(timeout)) {
            return said(Err(TransactionError::TimedOut));
        }
        said(wait(async {
            match commit {
                true => self.0.kafka().commit_transaction(timeout).await,
                false => self.0.kafka().abort_transaction(timeout).await,
            }
        }))
    }
}

fn said(result: Result<(), TransactionError>) -> KafkaResult<()> {
    result.map_err(|error| {
        let text = error.to_string();
        KafkaError::Transaction(match error {
            TransactionError::TimedOut => RDKafkaError::new(RDKafkaErrorCode::OperationTimedOut, text).retriable(),
            TransactionError::Failed(why) => RDKafkaError::new(of_outcome(why), text).needs_abort(),
            TransactionError::Over(_) => RDKafkaError::new(RDKafkaErrorCode::Fenced, text).fatal(),
            TransactionError::Misused(_) => RDKafkaError::new(RDKafkaErrorCode::State, text),
            TransactionError::Closed => RDKafkaError::new(RDKafkaErrorCode::BrokerDestroy, text).fatal(),
        })
    })
}
