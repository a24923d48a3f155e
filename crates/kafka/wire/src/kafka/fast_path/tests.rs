//! Checks that the fast path either agrees with kafka-protocol or falls back to it.

use std::collections::BTreeMap;

use kafka_protocol::messages::fetch_response::{EpochEndOffset, SnapshotId};
use kafka_protocol::messages::{BrokerId, ProducerId, TopicName, TransactionalId, fetch_response, produce_response};
use kafka_protocol::protocol::StrBytes;
use proptest::prelude::*;

use super::*;

fn text(text: &'static str) -> StrBytes {
    StrBytes::from_static_str(text)
}

fn tag(tag: i32) -> BTreeMap<i32, Bytes> {
    BTreeMap::from([(tag, Bytes::from_static(b"own"))])
}

/// Adjacent fields have different values, so that a wrong field order is detected.
fn requests() -> Vec<(Request, i16)> {
    let data = |records| PartitionProduceData::default().with_index(3).with_records(records);
    let partitions = vec![data(Some(vec![7; 130].into())), data(None)];
    let topic = TopicProduceData::default().with_name(TopicName(text("mail"))).with_partition_data(partitions);
    let produce = ProduceRequest::default().with_acks(-1).with_timeout_ms(9).with_topic_data(vec![topic]);
    let partition = FetchPartition::default().with_partition(1).with_current_leader_epoch(2).with_fetch_offset(3);
    let partition = partition.with_last_fetched_epoch(4).with_log_start_offset(5).with_partition_max_bytes(6);
    let topic = FetchTopic::default().with_topic(TopicName(text("mail"))).with_partitions(vec![partition]);
    let fetch = FetchRequest::default()
        .with_replica_id(BrokerId(2))
        .with_max_wait_ms(500)
        .with_min_bytes(1)
        .with_session_id(8)
        .with_topics(vec![topic.with_unknown_tagged_fields(tag(104))])
        .with_forgotten_topics_data(vec![ForgottenTopic::default().with_partitions(vec![4, 5])])
        .with_rack_id(text("a"))
        .with_unknown_tagged_fields(tag(103));
    let transactional = produce.clone().with_transactional_id(Some(TransactionalId(text("billing"))));
    vec![(produce.into(), 9), (transactional.into(), 12), (fetch.into(), 12)]
}

fn responses() -> Vec<(Response, i16)> {
    let error = BatchIndexAndErrorMessage::default().with_batch_index(2).with_batch_index_error_message(Some(text("")));
    let partition = PartitionProduceResponse::default().with_index(1).with_error_code(87).with_base_offset(5);
    let partition =
        partition.with_log_start_offset(3).with_record_errors(vec![error]).with_error_message(Some(text("no")));
    let aborted = AbortedTransaction::default().with_producer_id(ProducerId(6)).with_first_offset(2);
    let data = PartitionData::default().with_partition_index(1).with_high_watermark(9).with_last_stable_offset(8);
    let data = data.with_log_start_offset(7).with_records(Some(vec![7; 130].into()));
    let both = vec![data.clone().with_aborted_transactions(None), data.with_aborted_transactions(Some(vec![aborted]))];
    vec![(produced(partition.clone()).into(), 9), (produced(partition).into(), 12), (fetched(both).into(), 12)]
}

fn produced(partition: PartitionProduceResponse) -> ProduceResponse {
    let topic = TopicProduceResponse::default().with_name(TopicName(text("mail")));
    ProduceResponse::default()
        .with_responses(vec![topic.with_partition_responses(vec![partition])])
        .with_throttle_time_ms(4)
}

fn fetched(partitions: Vec<PartitionData>) -> FetchResponse {
    let topic = FetchableTopicResponse::default().with_topic(TopicName(text("mail"))).with_partitions(partitions);
    FetchResponse::default().with_throttle_time_ms(1).with_session_id(8).with_responses(vec![topic])
}

fn written(write: impl FnOnce(&mut Writer) -> bool) -> Option<Bytes> {
    let mut writer = Writer::default();
    let is_written = write(&mut writer);
    assert!(is_written || writer.bytes.is_empty());
    is_written.then(|| writer.bytes.into())
}

#[test]
fn common_messages_are_encoded_and_decoded_like_kafka_protocol() {
    for (request, version) in requests() {
        let bytes = written(|to| request.write(to, version).is_ok()).unwrap();
        assert_eq!(written(|to| write_request(&request, version, to)).as_ref(), Some(&bytes));
        assert_eq!(read_request(request.api(), &bytes, version), Some(request));
    }
    for (response, version) in responses() {
        let bytes = written(|to| response.write(to, version).is_ok()).unwrap();
        assert_eq!(written(|to| write_response(&response, version, to)).as_ref(), Some(&bytes));
        assert_eq!(read_response(response.api(), &bytes, version), Some(response));
    }
}

#[test]
fn kafkas_tagged_fields_fall_back_to_kafka_protocol() {
    let (data, partition) = (PartitionData::default, PartitionProduceResponse::default);
    let responses: [Response; 5] = [
        fetched(vec![data().with_diverging_epoch(EpochEndOffset::default().with_epoch(0))]).into(),
        fetched(vec![data().with_current_leader(fetch_response::LeaderIdAndEpoch::default().with_leader_epoch(0))])
            .into(),
        fetched(vec![data().with_snapshot_id(SnapshotId::default().with_end_offset(0))]).into(),
        produced(partition().with_current_leader(produce_response::LeaderIdAndEpoch::default().with_leader_epoch(0)))
            .into(),
        produced(partition()).with_node_endpoints(vec![produce_response::NodeEndpoint::default()]).into(),
    ];
    for response in responses {
        assert_eq!(written(|to| write_response(&response, 12, to)), None, "{response:?}");
        let bytes = written(|to| response.write(to, 12).is_ok()).unwrap();
        assert_eq!(read_response(response.api(), &bytes, 12), None, "{response:?}");
    }
    let request = Request::from(FetchRequest::default().with_cluster_id(Some(text("c"))));
    assert_eq!(written(|to| write_request(&request, 12, to)), None);
}

fn damaged(bytes: &[u8], changes: &[(prop::sample::Index, u8)]) -> Bytes {
    let mut bytes = bytes.to_vec();
    changes.iter().for_each(|(index, byte)| *index.get_mut(&mut bytes) = *byte);
    bytes.into()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2000))]

    #[test]
    fn mutated_bytes_decode_like_kafka_protocol_or_fall_back(
        changes in prop::collection::vec((any::<prop::sample::Index>(), prop_oneof![0..4u8, any::<u8>()]), 1..4),
    ) {
        for (request, version) in requests() {
            let bytes = damaged(&written(|to| write_request(&request, version, to)).unwrap(), &changes);
            if let Some(read) = read_request(request.api(), &bytes, version) {
                prop_assert_eq!(Request::read(request.api(), bytes, version), Ok(read));
            }
        }
        for (response, version) in responses() {
            let bytes = damaged(&written(|to| write_response(&response, version, to)).unwrap(), &changes);
            if let Some(read) = read_response(response.api(), &bytes, version) {
                prop_assert_eq!(Response::read(response.api(), bytes, version), Ok(read));
            }
        }
    }
}
