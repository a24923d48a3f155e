//! Sample requests and responses of the transaction APIs.

use odradek_wire::kafka::messages::*;
use odradek_wire::kafka::{Api, Request, Response, versions};

use super::samples::{When, text};
use super::share_samples;

fn id() -> TransactionalId {
    TransactionalId(text("payments"))
}

fn topic() -> TopicName {
    TopicName(text("orders"))
}

pub fn request(api: Api, version: i16) -> Request {
    match api {
        Api::AddPartitionsToTxn => {
            use add_partitions_to_txn_request::*;
            let topic = AddPartitionsToTxnTopic::default().with_name(topic()).with_partitions(vec![0, 2]);
            if version >= versions::ADD_PARTITIONS_MIN_BROKER_VERSION {
                let transaction = AddPartitionsToTxnTransaction::default()
                    .with_transactional_id(id())
                    .with_producer_id(ProducerId(7))
                    .with_producer_epoch(1)
                    .with_verify_only(true)
                    .with_topics(vec![topic]);
                return AddPartitionsToTxnRequest::default().with_transactions(vec![transaction]).into();
            }
            AddPartitionsToTxnRequest::default()
                .with_v3_and_below_transactional_id(id())
                .with_v3_and_below_producer_id(ProducerId(7))
                .with_v3_and_below_producer_epoch(1)
                .with_v3_and_below_topics(vec![topic])
                .into()
        }
        Api::AddOffsetsToTxn => AddOffsetsToTxnRequest::default()
            .with_transactional_id(id())
            .with_producer_id(ProducerId(7))
            .with_producer_epoch(1)
            .with_group_id(GroupId(text("billing")))
            .into(),
        Api::EndTxn => EndTxnRequest::default()
            .with_transactional_id(id())
            .with_producer_id(ProducerId(7))
            .with_producer_epoch(1)
            .with_committed(true)
            .into(),
        Api::WriteTxnMarkers => {
            use write_txn_markers_request::*;
            let topic = WritableTxnMarkerTopic::default().with_name(topic()).with_partition_indexes(vec![0, 2]);
            let marker = WritableTxnMarker::default()
                .with_producer_id(ProducerId(7))
                .with_producer_epoch(1)
                .with_transaction_result(true)
                .with_topics(vec![topic])
                .with_coordinator_epoch(3);
            WriteTxnMarkersRequest::default().with_markers(vec![marker]).into()
        }
        Api::TxnOffsetCommit => {
            use txn_offset_commit_request::*;
            let partition = TxnOffsetCommitRequestPartition::default()
                .with_partition_index(2)
                .with_committed_offset(40)
                .with_committed_metadata(Some(text("by hand")));
            let topic = TxnOffsetCommitRequestTopic::default().with_name(topic()).with_partitions(vec![partition]);
            TxnOffsetCommitRequest::default()
                .with_transactional_id(id())
                .with_group_id(GroupId(text("billing")))
                .with_producer_id(ProducerId(7))
                .with_producer_epoch(1)
                .with_topics(vec![topic])
                .into()
        }
        Api::DescribeProducers => {
            use describe_producers_request::*;
            let topic = TopicRequest::default().with_name(topic()).with_partition_indexes(vec![0, 2]);
            DescribeProducersRequest::default().with_topics(vec![topic]).into()
        }
        Api::DescribeTransactions => DescribeTransactionsRequest::default().with_transactional_ids(vec![id()]).into(),
        Api::ListTransactions => ListTransactionsRequest::default()
            .with_state_filters(vec![text("Ongoing")])
            .with_producer_id_filters(vec![ProducerId(7)])
            .into(),
        other => share_samples::request(other, version),
    }
}

pub fn response(api: Api, version: i16) -> Response {
    match api {
        Api::AddPartitionsToTxn => {
            use add_partitions_to_txn_response::*;
            let partition =
                AddPartitionsToTxnPartitionResult::default().with_partition_index(2).with_partition_error_code(51);
            let topic =
                AddPartitionsToTxnTopicResult::default().with_name(topic()).with_results_by_partition(vec![partition]);
            if version >= versions::ADD_PARTITIONS_MIN_BROKER_VERSION {
                let transaction =
                    AddPartitionsToTxnResult::default().with_transactional_id(id()).with_topic_results(vec![topic]);
                return AddPartitionsToTxnResponse::default().with_results_by_transaction(vec![transaction]).into();
            }
            AddPartitionsToTxnResponse::default().with_results_by_topic_v3_and_below(vec![topic]).into()
        }
        Api::AddOffsetsToTxn => AddOffsetsToTxnResponse::default().with_error_code(51).into(),
        Api::EndTxn => EndTxnResponse::default()
            .with_error_code(51)
            .when(version >= 5, |response| response.with_producer_id(ProducerId(7)).with_producer_epoch(2))
            .into(),
        Api::WriteTxnMarkers => {
            use write_txn_markers_response::*;
            let partition = WritableTxnMarkerPartitionResult::default().with_partition_index(2).with_error_code(6);
            let topic = WritableTxnMarkerTopicResult::default().with_name(topic()).with_partitions(vec![partition]);
            let marker = WritableTxnMarkerResult::default().with_producer_id(ProducerId(7)).with_topics(vec![topic]);
            WriteTxnMarkersResponse::default().with_markers(vec![marker]).into()
        }
        Api::TxnOffsetCommit => {
            use txn_offset_commit_response::*;
            let partition = TxnOffsetCommitResponsePartition::default().with_partition_index(2).with_error_code(25);
            let topic = TxnOffsetCommitResponseTopic::default().with_name(topic()).with_partitions(vec![partition]);
            TxnOffsetCommitResponse::default().with_topics(vec![topic]).into()
        }
        Api::DescribeProducers => {
            use describe_producers_response::*;
            let producer = ProducerState::default()
                .with_producer_id(ProducerId(7))
                .with_producer_epoch(1)
                .with_last_sequence(9)
                .with_last_timestamp(1_700_000_000_000)
                .with_coordinator_epoch(3)
                .with_current_txn_start_offset(40);
            let partition = PartitionResponse::default().with_partition_index(2).with_active_producers(vec![producer]);
            let topic = TopicResponse::default().with_name(topic()).with_partitions(vec![partition]);
            DescribeProducersResponse::default().with_topics(vec![topic]).into()
        }
        Api::DescribeTransactions => {
            use describe_transactions_response::*;
            let state = TransactionState::default()
                .with_transactional_id(id())
                .with_transaction_state(text("Ongoing"))
                .with_transaction_timeout_ms(60_000)
                .with_transaction_start_time_ms(1_700_000_000_000)
                .with_producer_id(ProducerId(7))
                .with_producer_epoch(1)
                .with_topics(vec![TopicData::default().with_topic(topic()).with_partitions(vec![0, 2])]);
            DescribeTransactionsResponse::default().with_transaction_states(vec![state]).into()
        }
        Api::ListTransactions => {
            use list_transactions_response::*;
            let state = TransactionState::default()
                .with_transactional_id(id())
                .with_producer_id(ProducerId(7))
                .with_transaction_state(text("Ongoing"));
            ListTransactionsResponse::default()
                .with_unknown_state_filters(vec![text("Sleeping")])
                .with_transaction_states(vec![state])
                .into()
        }
        other => share_samples::response(other, version),
    }
}
