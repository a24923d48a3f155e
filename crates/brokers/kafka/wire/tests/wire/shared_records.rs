//! Checks that frames share large records, and still have the bytes of a contiguous frame.

use bytes::Bytes;
use odradek_wire::kafka::messages::fetch_response::{FetchableTopicResponse, PartitionData};
use odradek_wire::kafka::messages::produce_request::{PartitionProduceData, TopicProduceData};
use odradek_wire::kafka::messages::{FetchResponse, ProduceRequest};
use odradek_wire::kafka::{
    Api, Request, RequestHeader, Response, decode_request, decode_response, encode_request, encode_response,
};

use crate::samples::all_versions;

/// The indexes of the large records in [`records`].
const LARGE: [usize; 3] = [0, 3, 5];

/// The records of six partitions. The first and the last are the same memory.
fn records() -> Vec<Option<Bytes>> {
    let large = Bytes::from(vec![1; 100_000]);
    let small = Bytes::from(vec![2; 100]);
    vec![Some(large.clone()), Some(small), None, Some(vec![3; 5000].into()), Some(Bytes::new()), Some(large)]
}

fn versions_of(api: Api) -> impl Iterator<Item = i16> {
    all_versions().filter(move |(other, _)| *other == api).map(|(_, version)| version)
}

fn assert_large_records_are_shared(sent: &[Option<Bytes>], received: &[&Option<Bytes>]) {
    let address = |records: &Option<Bytes>| records.as_ref().map(|bytes| bytes.as_ptr());
    for index in LARGE {
        assert_eq!(address(received[index]), address(&sent[index]), "partition {index}");
    }
}

#[test]
fn a_produce_request_with_large_records_is_decoded_without_a_copy_and_from_its_joined_bytes() {
    let sent = records();
    let partitions = sent.iter().map(|records| PartitionProduceData::default().with_records(records.clone()));
    let topic = TopicProduceData::default().with_partition_data(partitions.collect());
    let request = Request::Produce(ProduceRequest::default().with_topic_data(vec![topic]));
    for version in versions_of(Api::Produce) {
        let frame = encode_request(&RequestHeader::new(Api::Produce, version, 1, None), &request).unwrap();
        assert_eq!(decode_request(frame.clone().join()).unwrap().1, request);
        let (_, decoded) = decode_request(frame).unwrap();
        assert_eq!(decoded, request);
        let Request::Produce(produce) = decoded else { unreachable!("it equals the request") };
        let received: Vec<_> = produce.topic_data[0].partition_data.iter().map(|it| &it.records).collect();
        assert_large_records_are_shared(&sent, &received);
    }
}

#[test]
fn a_fetch_response_with_large_records_is_decoded_without_a_copy_and_from_its_joined_bytes() {
    let sent = records();
    let partitions = sent.iter().map(|records| PartitionData::default().with_records(records.clone()));
    let topic = FetchableTopicResponse::default().with_partitions(partitions.collect());
    let response = Response::Fetch(FetchResponse::default().with_responses(vec![topic]));
    for version in versions_of(Api::Fetch) {
        let frame = encode_response(Api::Fetch.key(), version, 1, &response).unwrap();
        assert_eq!(decode_response(Api::Fetch.key(), version, frame.clone().join()).unwrap().1, response);
        let (_, decoded) = decode_response(Api::Fetch.key(), version, frame).unwrap();
        assert_eq!(decoded, response);
        let Response::Fetch(fetch) = decoded else { unreachable!("it equals the response") };
        let received: Vec<_> = fetch.responses[0].partitions.iter().map(|it| &it.records).collect();
        assert_large_records_are_shared(&sent, &received);
    }
}
