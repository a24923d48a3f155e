//! Whether a partition is in the transaction that a batch belongs to, before the leader takes its first batch (KIP-890). One that comes too
//! late, when the transaction has ended, would open another that no one ends.

use std::rc::Rc;
use std::time::Duration;

use trace::{EventId, Partition};
use wire::kafka::messages::AddPartitionsToTxnRequest;
use wire::kafka::messages::add_partitions_to_txn_request::{AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction};
use wire::kafka::{Api, ErrorCode, ProducerId, Response, StrBytes, TransactionalId};

use super::joining::{Admission, admit};
use super::table::Transactions;
use super::transaction::Producer;
use crate::config::milliseconds;
use crate::partitions::replica::Replica;
use crate::util::topic_name;

/// With version 2 a producer may write before its last transaction has ended everywhere. The leader asks again that often, and that long, as
/// `add.partitions.to.txn.retry.backoff.ms` and its maximum say in Kafka.
const AGAIN: Duration = Duration::from_millis(20);
const PATIENCE: Duration = Duration::from_millis(100);

/// Asks the coordinator before a batch opens a transaction here, if it must be asked. Returns the event that allows the batch.
///
/// # Errors
/// Why the leader may not take the batch, as a client of `generic` errors or an older one understands it. `NOT_ENOUGH_REPLICAS`, at which clients
/// try again, if the coordinator cannot say so now.
pub async fn verify(
    all: &Rc<Transactions>,
    replica: &Replica,
    (id, producer): (&str, Producer),
    admission: Admission,
    cause: EventId,
) -> Result<EventId, ErrorCode> {
    let must_ask = admission == Admission::Join || all.partitions.verifies_transactions();
    if !must_ask || replica.has_open_transaction(producer) {
        return Ok(cause);
    }
    // The marker of this transaction takes it away again: then the answer is outdated. With version 2 it has the next epoch, and one of this epoch
    // is still that of the last transaction.
    let ended_by = producer.1.saturating_add(i16::from(admission == Admission::Join));
    replica.verified.borrow_mut().insert(producer.0, ended_by);
    let deadline = all.local.host.now() + PATIENCE;
    let allowed = loop {
        match ask(all, id, producer, replica.partition, admission, cause).await {
            Err(ErrorCode::ConcurrentTransactions)
                if admission == Admission::Join && all.local.host.now() < deadline =>
            {
                all.local.host.sleep(AGAIN).await;
            }
            answer => break answer,
        }
    };
    allowed.map_err(|error| {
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

async fn ask(
    all: &Rc<Transactions>,
    id: &str,
    producer: Producer,
    partition: Partition,
    admission: Admission,
    cause: EventId,
) -> Result<EventId, ErrorCode> {
    let (leader, address) = {
        let (home, cache) = (all.partition_for(id), all.partitions.view.cache());
        let leader = cache.partition(home.topic.as_str(), home.index).map_or(-1, |known| known.leader);
        (leader, cache.address(leader))
    };
    if leader == all.local.id {
        return admit(all, id, producer, partition, admission, cause).await;
    }
    let peer = all.peer(leader, address.ok_or(ErrorCode::CoordinatorNotAvailable)?);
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
    let (version, patience) = (Api::AddPartitionsToTxn.range().maximum, all.local.settings.request_timeout_ms);
    let answer = peer.lock().await.call_at_version(cause, &request, version, milliseconds(patience)).await;
    let Ok(answer) = answer else {
        all.forget_peer(leader);
        return Err(ErrorCode::NetworkException);
    };
    let Response::AddPartitionsToTxn(response) = answer.response else { return Err(ErrorCode::UnknownServerError) };
    let results = response.results_by_transaction.iter().flat_map(|it| &it.topic_results);
    let mut codes = results.flat_map(|topic| &topic.results_by_partition).map(|it| it.partition_error_code);
    match ErrorCode::from_code(codes.next().unwrap_or(response.error_code)) {
        ErrorCode::None => Ok(answer.cause),
        error => Err(error),
    }
}
