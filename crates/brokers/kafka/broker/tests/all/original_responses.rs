//! Responses that Kafka 4.3.2 gave to the seeded requests of tests/external/originals/sequences.

use broker::Flaws;
use bytes::Bytes;
use wire::batch::BatchBuilder;
use wire::kafka::messages::create_topics_request::{CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig};
use wire::kafka::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use wire::kafka::messages::delete_topics_request::DeleteTopicState;
use wire::kafka::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use wire::kafka::messages::produce_request::{PartitionProduceData, TopicProduceData};
use wire::kafka::messages::produce_response::PartitionProduceResponse;
use wire::kafka::messages::txn_offset_commit_request::{TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic};
use wire::kafka::messages::*;
use wire::kafka::{ErrorCode, Response};

use crate::support::*;

const SETTINGS: &[(&str, &str)] = &[
    ("inter.broker.protocol.version", "4.3"),
    ("offsets.topic.num.partitions", "1"),
    ("offsets.topic.replication.factor", "1"),
    ("offset.metadata.max.bytes", "4"),
    ("transaction.state.log.num.partitions", "1"),
    ("transaction.state.log.replication.factor", "1"),
    ("transaction.state.log.min.isr", "1"),
];
/// The wall clock at the start of a simulation, in ms.
const START: i64 = 1_700_000_000_000;
const MINUTE: i64 = 60_000;

type Producer = (i64, i16);

/// Sends a request to broker 1, and returns the response of the named API.
macro_rules! call {
    ($cluster:expr, $api:ident, $version:expr, $request:expr) => {
        match $cluster.call(1, $version, $request).await {
            Some(Response::$api(response)) => response,
            other => panic!("{other:?}"),
        }
    };
}

/// Runs a test on one broker with a topic, and with both coordinators loaded.
fn with_broker(test: impl AsyncFnOnce(&mut Cluster) + Send + 'static) {
    simulate(1, async |world| {
        let mut cluster = Cluster::start_with_controller(world, 1, SETTINGS, Flaws::NONE).await;
        cluster.create_topic(1, 1, &[]).await;
        for key_type in [0, 1] {
            cluster.call(1, 3, FindCoordinatorRequest::default().with_key_type(key_type).with_key(text("x"))).await;
        }
        cluster.world.sleep(2 * SECOND).await;
        test(&mut cluster).await;
    });
}

fn batch_at(timestamps: &[i64], prepare: impl FnOnce(&mut BatchBuilder)) -> Bytes {
    let mut builder = BatchBuilder::default();
    prepare(&mut builder);
    for timestamp in timestamps {
        builder.append(*timestamp, None, Some(b"value"), &[]);
    }
    builder.build(0, -1)
}

async fn send(cluster: &Cluster, version: i16, batch: Bytes) -> PartitionProduceResponse {
    let partition = PartitionProduceData::default().with_records(Some(batch));
    let topic = TopicProduceData::default().with_name(topic_name(TOPIC)).with_partition_data(vec![partition]);
    let request = ProduceRequest::default().with_transactional_id(Some(TransactionalId(text("x"))));
    let request = request.with_acks(-1).with_timeout_ms(1000).with_topic_data(vec![topic]);
    call!(cluster, Produce, version, request).responses.remove(0).partition_responses.remove(0)
}

async fn send_in_transaction(cluster: &Cluster, version: i16, (id, epoch): Producer, sequence: i32) -> ErrorCode {
    let batch = batch_at(&[START], |it| _ = it.producer(id, epoch, sequence).transactional());
    ErrorCode::from_code(send(cluster, version, batch).await.error_code)
}

async fn init_producer(cluster: &Cluster, (id, epoch): Producer) -> (ErrorCode, Producer) {
    let request = InitProducerIdRequest::default().with_transactional_id(Some(TransactionalId(text("x"))));
    let request = request.with_transaction_timeout_ms(60_000).with_producer_id(ProducerId(id));
    let response = call!(cluster, InitProducerId, 5, request.with_producer_epoch(epoch));
    (ErrorCode::from_code(response.error_code), (response.producer_id.0, response.producer_epoch))
}

async fn commit(cluster: &Cluster, index: i32, generation: i32, metadata: &str) -> ErrorCode {
    let partition = OffsetCommitRequestPartition::default().with_partition_index(index);
    let partitions = vec![partition.with_committed_metadata(Some(text(metadata)))];
    let topic = OffsetCommitRequestTopic::default().with_name(topic_name(TOPIC)).with_partitions(partitions);
    let request = OffsetCommitRequest::default().with_group_id(GroupId(text("g"))).with_topics(vec![topic]);
    let response = call!(cluster, OffsetCommit, 8, request.with_generation_id_or_member_epoch(generation));
    ErrorCode::from_code(response.topics[0].partitions[0].error_code)
}

#[test]
fn a_timestamp_more_than_an_hour_ahead_is_refused() {
    with_broker(async |cluster| {
        let refused = send(cluster, 12, batch_at(&[START, START + 61 * MINUTE], |_| {})).await;
        assert_eq!(refused.error_code, ErrorCode::InvalidTimestamp.code());
        assert_eq!(refused.record_errors.iter().map(|it| it.batch_index).collect::<Vec<_>>(), [1]);
        assert_eq!(send(cluster, 12, batch_at(&[START + 59 * MINUTE], |_| {})).await.base_offset, 0);
    });
}

#[test]
fn the_response_to_a_duplicate_has_the_largest_timestamp_of_its_batch() {
    with_broker(async |cluster| {
        let batch = batch_at(&[START + 7, START], |it| _ = it.producer(9, 0, 0));
        assert_eq!(send(cluster, 12, batch.clone()).await.log_append_time_ms, -1);
        assert_eq!(send(cluster, 12, batch).await.log_append_time_ms, START + 7);
    });
}

#[test]
fn a_lookup_by_time_skips_deleted_records() {
    with_broker(async |cluster| {
        send(cluster, 12, batch_at(&[START + 8, START + 11], |_| {})).await;
        let partitions = vec![DeleteRecordsPartition::default().with_offset(1)];
        let topic = DeleteRecordsTopic::default().with_name(topic_name(TOPIC)).with_partitions(partitions);
        call!(cluster, DeleteRecords, 2, DeleteRecordsRequest::default().with_topics(vec![topic]));
        assert_eq!(cluster.list_offset(1, 0, 10).await, Ok(1));
    });
}

#[test]
fn a_special_timestamp_needs_the_version_that_introduced_it() {
    with_broker(async |cluster| {
        for (timestamp, version) in [(-3, 7), (-4, 8), (-5, 9)] {
            assert!(cluster.list_offset(1, timestamp, version).await.is_ok());
            assert_eq!(cluster.list_offset(1, timestamp, version - 1).await, Err(ErrorCode::UnsupportedVersion));
        }
        assert_eq!(cluster.list_offset(1, -9, 10).await, Err(ErrorCode::UnsupportedVersion));
    });
}

#[test]
fn a_fetch_with_any_negative_leader_epoch_is_not_fenced() {
    with_broker(async |cluster| {
        let mut request = fetch_request(0, 0);
        request.topics[0].partitions[0].current_leader_epoch = -2;
        assert_eq!(call!(cluster, Fetch, 12, request).responses[0].partitions[0].error_code, 0);
    });
}

#[test]
fn with_transactions_version_2_a_producer_begins_at_sequence_zero() {
    with_broker(async |cluster| {
        let (_, producer) = init_producer(cluster, (-1, -1)).await;
        assert_eq!(send_in_transaction(cluster, 12, producer, 1).await, ErrorCode::OutOfOrderSequenceNumber);
        assert_eq!(send_in_transaction(cluster, 12, producer, 0).await, ErrorCode::None);
    });
}

#[test]
fn a_batch_cannot_overtake_one_whose_verification_failed() {
    with_broker(async |cluster| {
        let (_, producer) = init_producer(cluster, (-1, -1)).await;
        assert_eq!(send_in_transaction(cluster, 11, producer, 0).await, ErrorCode::TransactionAbortable);
        let topic = add_partitions_to_txn_request::AddPartitionsToTxnTopic::default().with_name(topic_name(TOPIC));
        let request = AddPartitionsToTxnRequest::default()
            .with_v3_and_below_transactional_id(TransactionalId(text("x")))
            .with_v3_and_below_producer_id(ProducerId(producer.0))
            .with_v3_and_below_topics(vec![topic.with_partitions(vec![0])]);
        call!(cluster, AddPartitionsToTxn, 3, request);
        assert_eq!(send_in_transaction(cluster, 11, producer, 1).await, ErrorCode::OutOfOrderSequenceNumber);
        for sequence in [0, 1] {
            assert_eq!(send_in_transaction(cluster, 11, producer, sequence).await, ErrorCode::None);
        }
    });
}

#[test]
fn a_producer_that_initialises_during_its_own_transaction_gets_the_next_epoch() {
    with_broker(async |cluster| {
        let (_, producer) = init_producer(cluster, (-1, -1)).await;
        send_in_transaction(cluster, 12, producer, 0).await;
        assert_eq!(init_producer(cluster, producer).await.0, ErrorCode::ConcurrentTransactions);
        cluster.world.sleep(SECOND).await;
        assert_eq!(init_producer(cluster, producer).await, (ErrorCode::None, (producer.0, 1)));
    });
}

#[test]
fn only_the_commits_of_known_partitions_reach_the_group() {
    with_broker(async |cluster| {
        assert_eq!(commit(cluster, 7, -1, "").await, ErrorCode::UnknownTopicOrPartition);
        assert_eq!(call!(cluster, ListGroups, 5, ListGroupsRequest::default()).groups, []);
        assert_eq!(commit(cluster, 0, 1, "too long").await, ErrorCode::IllegalGeneration);
        assert_eq!(commit(cluster, 0, -1, "too long").await, ErrorCode::OffsetMetadataTooLarge);
    });
}

#[test]
fn a_transactional_commit_of_an_unknown_partition_begins_no_transaction() {
    with_broker(async |cluster| {
        let (_, producer) = init_producer(cluster, (-1, -1)).await;
        let partitions = vec![TxnOffsetCommitRequestPartition::default().with_partition_index(7)];
        let topic = TxnOffsetCommitRequestTopic::default().with_name(topic_name(TOPIC)).with_partitions(partitions);
        let request = TxnOffsetCommitRequest::default()
            .with_transactional_id(TransactionalId(text("x")))
            .with_producer_id(ProducerId(producer.0))
            .with_group_id(GroupId(text("g")))
            .with_topics(vec![topic]);
        for version in [4, 5] {
            let response = call!(cluster, TxnOffsetCommit, version, request.clone());
            assert_eq!(response.topics[0].partitions[0].error_code, ErrorCode::UnknownTopicOrPartition.code());
        }
        let listed = call!(cluster, ListTransactions, 1, ListTransactionsRequest::default());
        assert_eq!(listed.transaction_states[0].transaction_state.as_str(), "Empty");
    });
}

#[test]
fn a_topic_that_is_being_created_automatically_is_unknown() {
    with_broker(async |cluster| {
        let first = cluster.metadata(1, &["new"]).await.unwrap();
        assert_eq!(first.topics[0].error_code, ErrorCode::UnknownTopicOrPartition.code());
    });
}

#[test]
fn a_new_topic_cannot_have_a_null_setting_or_both_a_count_and_an_assignment() {
    with_broker(async |cluster| {
        let topic = |name| CreatableTopic::default().with_name(topic_name(name)).with_replication_factor(-1);
        let setting = CreatableTopicConfig::default().with_name(text("retention.ms")).with_value(None);
        let assignment = CreatableReplicaAssignment::default().with_broker_ids(vec![BrokerId(1)]);
        let topics = [topic("a").with_configs(vec![setting]), topic("b").with_assignments(vec![assignment])];
        let request = CreateTopicsRequest::default().with_topics(topics.map(|it| it.with_num_partitions(1)).into());
        let errors: Vec<i16> = call!(cluster, CreateTopics, 7, request).topics.iter().map(|it| it.error_code).collect();
        assert_eq!(errors, [ErrorCode::InvalidConfig.code(), ErrorCode::InvalidRequest.code()]);
    });
}

#[test]
fn a_topic_that_is_deleted_by_name_is_reported_with_its_id() {
    with_broker(async |cluster| {
        let id = cluster.metadata(1, &[TOPIC]).await.unwrap().topics[0].topic_id;
        let topics = vec![DeleteTopicState::default().with_name(Some(topic_name(TOPIC)))];
        let request = DeleteTopicsRequest::default().with_topics(topics).with_timeout_ms(1000);
        assert_eq!(call!(cluster, DeleteTopics, 6, request).responses[0].topic_id, id);
    });
}
