//! WriteTxnMarkers: appends the commit or abort markers that a transaction coordinator sends to this leader.

use futures_util::future::join_all;
use trace::EventId;
use wire::batch::{EndTransactionMarker, MarkerKind};
use wire::kafka::messages::write_txn_markers_response::{
    WritableTxnMarkerPartitionResult, WritableTxnMarkerResult, WritableTxnMarkerTopicResult,
};
use wire::kafka::messages::{WriteTxnMarkersRequest, WriteTxnMarkersResponse};

use crate::coordinator::transactions::TransactionCoordinator;
use crate::coordinator::transactions::completion::{TRANSACTIONS_V2_TAG, write_marker};
use crate::partitions::append::Marker;
use crate::request::{Context, Reply};
use crate::util::code;

/// Writes a transaction's markers to all its partitions at once, and responds when all are replicated.
pub async fn handle(
    transactions: &TransactionCoordinator,
    context: Context,
    request: &WriteTxnMarkersRequest,
) -> Reply {
    let (mut cause, mut markers) = (context.cause, Vec::new());
    for requested in &request.markers {
        let kind = if requested.transaction_result { MarkerKind::Commit } else { MarkerKind::Abort };
        let record = EndTransactionMarker { kind, coordinator_epoch: requested.coordinator_epoch };
        let marker =
            Marker { record, has_new_epoch: requested.unknown_tagged_fields.contains_key(&TRANSACTIONS_V2_TAG) };
        let producer = (requested.producer_id.0, requested.producer_epoch);
        let indexes =
            requested.topics.iter().flat_map(|topic| topic.partition_indexes.iter().map(move |index| (topic, *index)));
        let writes = indexes.map(|(topic, index)| async move {
            let replica = transactions.partitions.find_or_error(&topic.name, index)?;
            write_marker(transactions, replica.partition, producer, marker, context.cause).await
        });
        let results = join_all(writes).await;
        cause = results.iter().flatten().copied().fold(cause, EventId::max);
        let (mut results, mut topics) = (results.iter(), Vec::new());
        for topic in &requested.topics {
            let partitions = topic.partition_indexes.iter().zip(&mut results).map(|(index, result)| {
                WritableTxnMarkerPartitionResult::default().with_partition_index(*index).with_error_code(code(result))
            });
            let topic_response = WritableTxnMarkerTopicResult::default().with_name(topic.name.clone());
            topics.push(topic_response.with_partitions(partitions.collect()));
        }
        markers.push(WritableTxnMarkerResult::default().with_producer_id(requested.producer_id).with_topics(topics));
    }
    (WriteTxnMarkersResponse::default().with_markers(markers).into(), cause)
}
