use bytes::Bytes;
use host::Entropy;
use steps::Step;
use wire::batch::BatchBuilder;
use wire::kafka::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use wire::kafka::messages::produce_request::{PartitionProduceData, TopicProduceData};
use wire::kafka::messages::produce_response::{PartitionProduceResponse, TopicProduceResponse};
use wire::kafka::messages::{
    EndTxnRequest, OffsetCommitRequest, OffsetCommitResponse, ProduceRequest, ProduceResponse,
};
use wire::kafka::{
    Api, ErrorCode, Request, RequestHeader, StrBytes, TopicName, TransactionalId, encode_request, encode_response,
};

/// Each frame with whether the program sends it.
type Frames = Vec<(bool, Bytes)>;

fn read(frames: &Frames) -> Vec<String> {
    let mut reader = super::readers()("broker");
    let steps =
        frames.iter().flat_map(|(is_sent, it)| if *is_sent { reader.on_sent(it) } else { reader.on_received(it) });
    let describe = |step: Step| {
        let covers: String = step.covers.iter().map(|cover| format!(" {:?}", cover.indexes)).collect();
        format!("{}{covers}", step.name)
    };
    steps.map(describe).collect()
}

fn conversation() -> Frames {
    let (topic, id) = (TopicName(StrBytes::from_static_str("a")), TransactionalId(StrBytes::from_static_str("t")));
    let sent = |it: Request| (true, encode_request(&RequestHeader::new(it.api(), 3, 1, None), &it).unwrap().join());
    let mut batch = BatchBuilder::default();
    _ = batch.append(0, None, Some(b"o-1"), &[]);
    let data = PartitionProduceData::default().with_records(Some(batch.build(0, 0)));
    let data = TopicProduceData::default().with_name(topic.clone()).with_partition_data(vec![data]);
    let produce = ProduceRequest::default().with_transactional_id(Some(id.clone())).with_topic_data(vec![data]);
    let end = EndTxnRequest::default().with_transactional_id(id);
    let offsets = vec![OffsetCommitRequestPartition::default().with_committed_offset(5)];
    let offsets = OffsetCommitRequestTopic::default().with_name(topic).with_partitions(offsets);
    let commit = sent(OffsetCommitRequest::default().with_topics(vec![offsets]).into());
    let committed =
        encode_response(Api::OffsetCommit.key(), 3, 1, &OffsetCommitResponse::default().into()).unwrap().join();
    vec![
        sent(produce.clone().into()),
        sent(end.clone().into()),
        sent(produce.into()),
        sent(end.with_committed(true).into()),
        commit.clone(),
        (false, committed),
        commit,
    ]
}

#[test]
fn an_end_covers_only_its_own_transaction_and_a_repeated_offset_commit_is_routine() {
    let expected = [
        "Produce to a",
        "EndTxn abort 1..=1",
        "Produce to a",
        "EndTxn commit 3..=3",
        "OffsetCommit 0..=4",
        "response to OffsetCommit 5..=5",
    ];
    assert_eq!(read(&conversation()), expected);
}

#[test]
fn mutated_frames_give_printable_names_and_never_panic() {
    let (mut entropy, frames) = (Entropy::new(1, &["mutations"]), conversation());
    for round in 0..300 {
        let ppm = if round % 10 == 0 { 1_000_000 } else { 10_000 };
        let mut mutate = |byte: &u8| if entropy.chance(ppm) { entropy.below(256) as u8 } else { *byte };
        let mutated = frames.iter().map(|(is_sent, frame)| (*is_sent, frame.iter().map(&mut mutate).collect()));
        assert!(read(&mutated.collect()).iter().all(|step| !step.contains(char::is_control)));
    }
}

#[test]
fn of_the_errors_of_a_produce_only_that_for_invalid_acks_is_a_protocol_error() {
    let error_of = |code: ErrorCode| {
        let partition = PartitionProduceResponse::default().with_error_code(code.code());
        let topic = TopicProduceResponse::default().with_name(TopicName(StrBytes::from_static_str("a")));
        let response = ProduceResponse::default().with_responses(vec![topic.with_partition_responses(vec![partition])]);
        let mut batch = BatchBuilder::default();
        _ = batch.append(0, None, Some(b"o-1"), &[]);
        let data = PartitionProduceData::default().with_records(Some(batch.build(0, 0)));
        let data =
            TopicProduceData::default().with_name(response.responses[0].name.clone()).with_partition_data(vec![data]);
        let request = Request::from(ProduceRequest::default().with_acks(2).with_topic_data(vec![data]));
        let mut reader = super::readers()("broker");
        reader.on_sent(&encode_request(&RequestHeader::new(Api::Produce, 3, 1, None), &request).unwrap().join());
        reader.on_received(&encode_response(Api::Produce.key(), 3, 1, &response.into()).unwrap().join())[0]
            .protocol_error
    };
    assert_eq!(error_of(ErrorCode::InvalidRequiredAcks), Some(steps::ProtocolError::InvalidAcks));
    assert_eq!([ErrorCode::OutOfOrderSequenceNumber, ErrorCode::InvalidTxnState].map(error_of), [None; 2]);
}
