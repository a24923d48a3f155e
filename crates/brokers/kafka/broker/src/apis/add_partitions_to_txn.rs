//! AddPartitionsToTxn: adds partitions to a producer's transaction. Leaders also send it to verify a producer's first
//! batch (KIP-890).

use std::rc::Rc;

use trace::Partition;
use wire::kafka::ErrorCode;
use wire::kafka::messages::add_partitions_to_txn_response::{
    AddPartitionsToTxnPartitionResult, AddPartitionsToTxnResult, AddPartitionsToTxnTopicResult,
};
use wire::kafka::messages::{AddPartitionsToTxnRequest, AddPartitionsToTxnResponse};
use wire::kafka::versions::ADD_PARTITIONS_MIN_BROKER_VERSION;

use super::transactional::downgrade_fenced;
use crate::coordinator::transactions::TransactionCoordinator;
use crate::coordinator::transactions::add_partitions::{Admission, add_partitions, admit};
use crate::request::{Context, Reply};

/// Adds all partitions, or none if one of them does not exist.
pub async fn handle(
    transactions: &Rc<TransactionCoordinator>,
    context: Context,
    request: &AddPartitionsToTxnRequest,
) -> Reply {
    if context.version >= ADD_PARTITIONS_MIN_BROKER_VERSION {
        return handle_from_leader(transactions, context, request).await;
    }
    let cache = transactions.partitions.view.cache().clone();
    let exists = |topic: &str, index: i32| cache.partition(topic, index).is_some();
    let requested = request.v3_and_below_topics.iter();
    let requested: Vec<(&str, i32)> =
        requested.flat_map(|topic| topic.partitions.iter().map(|index| (topic.name.as_str(), *index))).collect();
    let producer = (request.v3_and_below_producer_id.0, request.v3_and_below_producer_epoch);
    let id = request.v3_and_below_transactional_id.as_str();
    let result = if requested.iter().all(|(topic, index)| exists(topic, *index)) {
        let partitions = requested.iter().map(|(topic, index)| Partition::new(topic, *index)).collect();
        add_partitions(transactions, id, producer, partitions, context.cause).await
    } else {
        Err(ErrorCode::OperationNotAttempted)
    };
    let (error, cause) = match result {
        Ok(event) => (ErrorCode::None, event),
        Err(error) => (downgrade_fenced(error, context.version, 2), context.cause),
    };
    let topics = request.v3_and_below_topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|index| {
            let missing = !exists(topic.name.as_str(), *index);
            let error = if missing { ErrorCode::UnknownTopicOrPartition } else { error };
            AddPartitionsToTxnPartitionResult::default()
                .with_partition_index(*index)
                .with_partition_error_code(error.code())
        });
        AddPartitionsToTxnTopicResult::default()
            .with_name(topic.name.clone())
            .with_results_by_partition(partitions.collect())
    });
    let response = AddPartitionsToTxnResponse::default().with_results_by_topic_v3_and_below(topics.collect());
    (response.into(), cause)
}

/// Handles the request versions that partition leaders send. Each partition succeeds or fails separately.
async fn handle_from_leader(
    transactions: &Rc<TransactionCoordinator>,
    context: Context,
    request: &AddPartitionsToTxnRequest,
) -> Reply {
    let (mut cause, mut results) = (context.cause, Vec::new());
    for transaction in &request.transactions {
        let (id, producer) =
            (transaction.transactional_id.as_str(), (transaction.producer_id.0, transaction.producer_epoch));
        let admission = if transaction.verify_only { Admission::Verify } else { Admission::Join };
        let mut topics = Vec::new();
        for topic in &transaction.topics {
            let mut partitions = Vec::new();
            for index in &topic.partitions {
                let name = topic.name.as_str();
                let exists = transactions.partitions.view.cache().partition(name, *index).is_some();
                let admitted = match exists {
                    true => admit(transactions, id, producer, Partition::new(name, *index), admission, cause).await,
                    false => Err(ErrorCode::UnknownTopicOrPartition),
                };
                let error = admitted.map_or_else(
                    |error| error,
                    |event| {
                        cause = event;
                        ErrorCode::None
                    },
                );
                let result = AddPartitionsToTxnPartitionResult::default().with_partition_index(*index);
                partitions.push(result.with_partition_error_code(error.code()));
            }
            let result = AddPartitionsToTxnTopicResult::default().with_name(topic.name.clone());
            topics.push(result.with_results_by_partition(partitions));
        }
        let result = AddPartitionsToTxnResult::default().with_transactional_id(transaction.transactional_id.clone());
        results.push(result.with_topic_results(topics));
    }
    (AddPartitionsToTxnResponse::default().with_results_by_transaction(results).into(), cause)
}
