//! Verifies that a partition is part of the producer's transaction before its leader appends the first batch (KIP-890).
//! A batch that arrives after its transaction has ended would otherwise start a hanging transaction.

use std::rc::Rc;
use std::time::Duration;

use trace::{EventId, EventKind, Partition};
use wire::kafka::messages::AddPartitionsToTxnRequest;
use wire::kafka::messages::add_partitions_to_txn_request::{AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction};
use wire::kafka::{Api, ErrorCode, ProducerId, Response, StrBytes, TransactionalId};

use super::add_partitions::{Admission, admit};
use super::coordinator::TransactionCoordinator;
use super::transaction::Producer;
use crate::config::milliseconds;
use crate::partitions::replica::Replica;
use crate::util::topic_name;

/// With version 2 a producer may write before its last transaction has completed. The leader then retries with the
/// defaults of `add.partitions.to.txn.retry.backoff.ms` and `add.partitions.to.txn.retry.backoff.max.ms`.
const RETRY_BACKOFF: Duration = Duration::from_millis(20);
const RETRY_TIMEOUT: Duration = Duration::from_millis(100);

/// Whether the producer's next batch would open a transaction in this partition, and the coordinator must allow that.
pub fn needs_verification(
    coordinator: &TransactionCoordinator,
    replica: &Replica,
    producer: Producer,
    admission: Admission,
) -> bool {
    let is_required = admission == Admission::Join || coordinator.partitions.verifies_transactions();
    is_required && !replica.has_open_transaction(producer)
}

/// Checks with the coordinator, if required, before a batch opens a transaction in this partition. Returns the event
/// that allows the batch.
///
/// # Errors
/// The reason to reject the batch, or the retriable `NOT_ENOUGH_REPLICAS` if the coordinator is unavailable.
pub async fn verify(
    coordinator: &Rc<TransactionCoordinator>,
    replica: &Replica,
    (id, producer): (&str, Producer),
    admission: Admission,
    cause: EventId,
) -> Result<EventId, ErrorCode> {
    if !needs_verification(coordinator, replica, producer, admission) {
        return Ok(cause);
    }
    // This transaction's marker removes the entry, which invalidates the verification. With version 2 that marker has
    // the next epoch; a marker with the current epoch belongs to the previous transaction.
    let marker_epoch = producer.1.saturating_add(i16::from(admission == Admission::Join));
    replica.verified.borrow_mut().insert(producer.0, marker_epoch);
    let deadline = coordinator.local.host.now() + RETRY_TIMEOUT;
    let allowed = loop {
        match query_coordinator(coordinator, id, producer, replica.partition, admission, cause).await {
            Err(ErrorCode::ConcurrentTransactions)
                if admission == Admission::Join && coordinator.local.host.now() < deadline =>
            {
                coordinator.local.host.sleep(RETRY_BACKOFF).await;
            }
            reply => break reply,
        }
    };
    let verified = EventKind::TransactionVerified { partition: replica.partition, producer_id: producer.0 };
    allowed.map(|cause| coordinator.local.host.emit(cause, verified)).map_err(|error| {
        replica.verified.borrow_mut().remove(&producer.0);
        match error {
            ErrorCode::ProducerFenced | ErrorCode::InvalidProducerEpoch => ErrorCode::InvalidProducerEpoch,
            ErrorCode::TransactionAbortable | ErrorCode::InvalidTxnState | ErrorCode::InvalidProducerIdMapping => error,
            // Only producers with version 2 are known to retry after this error.
            ErrorCode::ConcurrentTransactions if admission == Admission::Join => error,
            _ => ErrorCode::NotEnoughReplicas,
        }
    })
}

async fn query_coordinator(
    coordinator: &Rc<TransactionCoordinator>,
    id: &str,
    producer: Producer,
    partition: Partition,
    admission: Admission,
    cause: EventId,
) -> Result<EventId, ErrorCode> {
    let (leader, address) = {
        let (coordinator_partition, cache) = (coordinator.partition_for(id), coordinator.partitions.view.cache());
        let leader = cache
            .partition(coordinator_partition.topic.as_str(), coordinator_partition.index)
            .map_or(-1, |known| known.leader);
        (leader, cache.address(leader))
    };
    if leader == coordinator.local.id {
        return admit(coordinator, id, producer, partition, admission, cause).await;
    }
    let peer = coordinator.peer(leader, address.ok_or(ErrorCode::CoordinatorNotAvailable)?);
    let topic = AddPartitionsToTxnTopic::default()
        .with_name(topic_name(partition.topic.as_str()))
        .with_partitions(vec![partition.index]);
    let transaction = AddPartitionsToTxnTransaction::default()
        .with_transactional_id(TransactionalId(StrBytes::from_string(id.to_owned())))
        .with_producer_id(ProducerId(producer.0))
        .with_producer_epoch(producer.1)
        .with_verify_only(admission == Admission::Verify)
        .with_topics(vec![topic]);
    let request = AddPartitionsToTxnRequest::default().with_transactions(vec![transaction]).into();
    let (version, timeout) = (Api::AddPartitionsToTxn.range().maximum, coordinator.local.settings.request_timeout_ms);
    let reply = peer.lock().await.call_at_version(cause, &request, version, milliseconds(timeout)).await;
    let Ok(reply) = reply else {
        coordinator.disconnect(leader);
        return Err(ErrorCode::NetworkException);
    };
    let Response::AddPartitionsToTxn(response) = reply.response else { return Err(ErrorCode::UnknownServerError) };
    let results = response.results_by_transaction.iter().flat_map(|it| &it.topic_results);
    let mut codes = results.flat_map(|topic| &topic.results_by_partition).map(|it| it.partition_error_code);
    match ErrorCode::from_code(codes.next().unwrap_or(response.error_code)) {
        ErrorCode::None => Ok(reply.cause),
        error => Err(error),
    }
}
