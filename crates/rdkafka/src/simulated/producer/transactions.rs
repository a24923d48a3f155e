//! Implements the producers' transactional calls.

use std::collections::BTreeMap;
use std::time::Duration;

use ::client::{GroupMetadata, TransactionError};
use trace::Partition;

use super::errors::transaction_error;
use super::inner::ProducerInner;
use crate::simulated::blocking::block_on;
use crate::simulated::error::{KafkaError, KafkaResult, RDKafkaError, RDKafkaErrorCode};

/// The transactional calls of one producer.
#[doc(hidden)]
pub struct Transacting<'a>(pub(super) &'a ProducerInner);

impl Transacting<'_> {
    #[track_caller]
    pub(super) fn init(&self, timeout: Duration) -> KafkaResult<()> {
        self.call(self.0.kafka().init_transactions(timeout))
    }

    pub(super) fn begin(&self) -> KafkaResult<()> {
        self.call(async { self.0.kafka().begin_transaction() })
    }

    #[track_caller]
    pub(super) fn send_offsets(
        &self,
        offsets: &BTreeMap<Partition, ::client::CommitOffset>,
        group: &GroupMetadata,
        timeout: Duration,
    ) -> KafkaResult<()> {
        self.call(self.0.kafka().send_offsets(offsets, group, timeout))
    }

    /// As in rdkafka, the flush and the commit each get the whole timeout.
    #[track_caller]
    pub(super) fn commit(&self, timeout: Duration) -> KafkaResult<()> {
        self.0.flush(timeout)?;
        self.call(self.0.kafka().commit_transaction(timeout))
    }

    /// librdkafka waits until the delivery reports have been served, and rdkafka does not poll meanwhile.
    #[track_caller]
    pub(super) fn abort(&self, timeout: Duration) -> KafkaResult<()> {
        let (host, kafka) = (self.0.host(), self.0.kafka());
        self.call(async {
            let deadline = host.now() + timeout;
            kafka.prepare_abort()?;
            host.timeout(timeout, self.0.all_served()).await.map_err(|_| TransactionError::TimedOut)?;
            kafka.abort_transaction(deadline - host.now().min(deadline)).await
        })
    }

    #[track_caller]
    fn call(&self, call: impl Future<Output = Result<(), TransactionError>>) -> KafkaResult<()> {
        if !self.0.is_transactional() {
            let error = RDKafkaError::new(RDKafkaErrorCode::NotConfigured, "transactions need a transactional.id");
            return Err(KafkaError::Transaction(error));
        }
        let result = block_on(call);
        self.0.collect();
        result.map_err(transaction_error)
    }
}
