//! Carries out the fault `error-response` on the frames of a program, so that it works with original brokers too.
//!
//! The broker gets ApiVersions in place of a refused request, and the program the error in place of that response. The responses of a
//! connection thereby keep their order and their latency.

use std::collections::BTreeMap;

use bytes::Bytes;
use wire::kafka::messages::offset_commit_response::{OffsetCommitResponsePartition, OffsetCommitResponseTopic};
use wire::kafka::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartition, OffsetFetchResponseTopic,
};
use wire::kafka::messages::produce_response::{PartitionProduceResponse, TopicProduceResponse};
use wire::kafka::messages::txn_offset_commit_response::{
    TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
};
use wire::kafka::messages::{
    ConsumerGroupHeartbeatResponse, EndTxnResponse, HeartbeatResponse, InitProducerIdResponse, JoinGroupResponse,
    OffsetCommitResponse, OffsetFetchRequest, OffsetFetchResponse, ProduceResponse, SyncGroupResponse,
    TxnOffsetCommitResponse,
};
use wire::kafka::{
    Api, ErrorCode, Request, RequestHeader, Response, Slices, decode_request, encode_request, encode_response,
};

/// The retriable errors with which Kafka refuses a request without carrying it out, the fault's default first.
pub(crate) fn possible_errors(request: &Request) -> &'static [ErrorCode] {
    use ErrorCode::*;
    match request {
        Request::Produce(request) if request.acks == -1 => &[NotEnoughReplicas, NotLeaderOrFollower],
        Request::Produce(request) if request.acks == 1 => &[NotLeaderOrFollower],
        // Without a transactional id, any broker responds, and fails only while it has no block of producer ids.
        Request::InitProducerId(request) if request.transactional_id.is_none() => &[CoordinatorLoadInProgress],
        // A coordinator that is loading gives these two no error of its own.
        Request::SyncGroup(_) | Request::Heartbeat(_) => &[NotCoordinator, CoordinatorNotAvailable],
        Request::OffsetCommit(_)
        | Request::OffsetFetch(_)
        | Request::JoinGroup(_)
        | Request::ConsumerGroupHeartbeat(_)
        | Request::InitProducerId(_)
        | Request::TxnOffsetCommit(_)
        | Request::EndTxn(_) => &[NotCoordinator, CoordinatorLoadInProgress, CoordinatorNotAvailable],
        _ => &[],
    }
}

/// The topics of a response, with the error for each partition of the request's.
macro_rules! failed_topics {
    ($topics:expr, $topic:ty, $partition:ty, $code:expr) => {{
        let failed = |index| <$partition>::default().with_partition_index(index).with_error_code($code);
        let topics = $topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|it| failed(it.partition_index));
            <$topic>::default().with_name(topic.name.clone()).with_partitions(partitions.collect())
        });
        topics.collect()
    }};
}

fn error_response(request: &Request, version: i16, code: i16) -> Response {
    match request {
        Request::Produce(request) => {
            let failed = |index| {
                PartitionProduceResponse::default().with_index(index).with_error_code(code).with_base_offset(-1)
            };
            let topics = request.topic_data.iter().map(|topic| {
                let partitions = topic.partition_data.iter().map(|it| failed(it.index)).collect();
                TopicProduceResponse::default().with_name(topic.name.clone()).with_partition_responses(partitions)
            });
            Response::Produce(ProduceResponse::default().with_responses(topics.collect()))
        }
        Request::OffsetCommit(request) => {
            let topics = failed_topics!(request.topics, OffsetCommitResponseTopic, OffsetCommitResponsePartition, code);
            Response::OffsetCommit(OffsetCommitResponse::default().with_topics(topics))
        }
        Request::TxnOffsetCommit(request) => {
            let topics =
                failed_topics!(request.topics, TxnOffsetCommitResponseTopic, TxnOffsetCommitResponsePartition, code);
            Response::TxnOffsetCommit(TxnOffsetCommitResponse::default().with_topics(topics))
        }
        Request::OffsetFetch(request) => Response::OffsetFetch(failed_offset_fetch(request, version, code)),
        Request::JoinGroup(request) => Response::JoinGroup(
            JoinGroupResponse::default().with_error_code(code).with_member_id(request.member_id.clone()),
        ),
        Request::SyncGroup(_) => Response::SyncGroup(SyncGroupResponse::default().with_error_code(code)),
        Request::Heartbeat(_) => Response::Heartbeat(HeartbeatResponse::default().with_error_code(code)),
        Request::ConsumerGroupHeartbeat(_) => {
            Response::ConsumerGroupHeartbeat(ConsumerGroupHeartbeatResponse::default().with_error_code(code))
        }
        Request::InitProducerId(_) => {
            Response::InitProducerId(InitProducerIdResponse::default().with_error_code(code).with_producer_epoch(-1))
        }
        Request::EndTxn(_) => Response::EndTxn(EndTxnResponse::default().with_error_code(code)),
        other => unreachable!("{} has no possible errors", other.api().name()),
    }
}

/// The error is in each partition before version 2, and in each group from version 8 on.
fn failed_offset_fetch(request: &OffsetFetchRequest, version: i16, code: i16) -> OffsetFetchResponse {
    let response = OffsetFetchResponse::default();
    match version {
        ..2 => {
            let partition = OffsetFetchResponsePartition::default().with_committed_offset(-1).with_error_code(code);
            let topics = request.topics.iter().flatten().map(|topic| {
                let partitions = topic.partition_indexes.iter().map(|it| partition.clone().with_partition_index(*it));
                OffsetFetchResponseTopic::default().with_name(topic.name.clone()).with_partitions(partitions.collect())
            });
            response.with_topics(topics.collect())
        }
        2..8 => response.with_error_code(code),
        8.. => {
            let group = OffsetFetchResponseGroup::default().with_error_code(code);
            response
                .with_groups(request.groups.iter().map(|it| group.clone().with_group_id(it.group_id.clone())).collect())
        }
    }
}

/// The errors that one process has yet to get, by connection and correlation id.
#[derive(Default)]
pub(super) struct PendingErrors(BTreeMap<(u32, i32), Bytes>);

impl PendingErrors {
    /// Returns the substitute of a request for which `refuse` chooses one of the possible codes.
    pub fn on_request(
        &mut self,
        connection: u32,
        frame: &Bytes,
        min_insync: impl Fn(&str) -> i64,
        refuse: impl FnOnce(Api, &[u16]) -> Option<u16>,
    ) -> Option<Bytes> {
        let (RequestHeader { api_key, api_version, correlation_id, client_id }, request) =
            decode_request(frame.clone()).ok()?;
        // The leader itself is always in sync, so `Partition.appendRecordsToLeader` refuses only if more replicas are required.
        let needs_followers =
            matches!(&request, Request::Produce(it) if it.topic_data.iter().all(|topic| min_insync(&topic.name) > 1));
        let errors =
            possible_errors(&request).iter().filter(|it| needs_followers || **it != ErrorCode::NotEnoughReplicas);
        let codes: Vec<u16> = errors.map(|error| error.code() as u16).collect();
        let response = error_response(&request, api_version, refuse(request.api(), &codes)? as i16);
        let response = encode_response(api_key, api_version, correlation_id, &response).map(Slices::join);
        self.0.insert((connection, correlation_id), response.expect("each version has the fields of an error"));
        let header = RequestHeader::new(Api::ApiVersions, 0, correlation_id, client_id);
        Some(
            encode_request(&header, &Request::ApiVersions(Default::default()))
                .expect("the request has no fields")
                .join(),
        )
    }

    /// Returns the error that replaces this response.
    pub fn on_response(&mut self, connection: u32, frame: &Bytes) -> Option<Bytes> {
        self.0.remove(&(connection, super::correlation_of(frame)?))
    }
}

#[cfg(test)]
mod tests {
    use wire::kafka::decode_response;
    use wire::kafka::messages::ProduceRequest;

    use super::*;

    #[test]
    fn a_topic_that_requires_one_replica_never_lacks_replicas() {
        let request =
            Request::Produce(ProduceRequest::default().with_acks(-1).with_topic_data(vec![Default::default()]));
        let frame = encode_request(&RequestHeader::new(Api::Produce, 9, 7, None), &request).unwrap().join();
        for (min_insync, expected) in [(1, &[6][..]), (2, &[19, 6])] {
            let mut possible = Vec::new();
            PendingErrors::default().on_request(
                1,
                &frame,
                |_| min_insync,
                |_, codes| {
                    possible = codes.to_vec();
                    None
                },
            );
            assert_eq!(possible, expected);
        }
    }

    #[test]
    fn a_refused_request_of_each_version_becomes_api_versions_and_gets_one_response_of_its_own_api() {
        for request in [
            Request::Produce(ProduceRequest::default().with_acks(-1)),
            Request::OffsetCommit(Default::default()),
            Request::TxnOffsetCommit(Default::default()),
            Request::OffsetFetch(Default::default()),
            Request::JoinGroup(Default::default()),
            Request::SyncGroup(Default::default()),
            Request::Heartbeat(Default::default()),
            Request::ConsumerGroupHeartbeat(Default::default()),
            Request::InitProducerId(Default::default()),
            Request::EndTxn(Default::default()),
        ] {
            let (api, mut errors) = (request.api(), PendingErrors::default());
            let encode = |version| {
                Some((version, encode_request(&RequestHeader::new(api, version, 7, None), &request).ok()?.join()))
            };
            let frames: Vec<_> = (0..20).filter_map(encode).collect();
            assert!(frames.len() > 1, "{api:?}");
            for (version, frame) in frames {
                let substitute = errors.on_request(1, &frame, |_| 2, |_, codes| codes.first().copied()).unwrap();
                assert_eq!(decode_request(substitute).unwrap().1.api(), Api::ApiVersions);
                let of_broker = Bytes::from_static(&[0, 0, 0, 4, 0, 0, 0, 7]);
                let response = errors.on_response(1, &of_broker).unwrap();
                assert_eq!(decode_response(api.key(), version, response).unwrap().0, 7);
                assert_eq!(errors.on_response(1, &of_broker), None);
            }
        }
    }
}
