//! Sample messages of share groups (KIP-932) and of the consumer protocol (KIP-848).

use odradek_wire::kafka::messages::*;
use odradek_wire::kafka::{Api, Request, Response, share, share_offsets};
use uuid::Uuid;

use super::samples::{When, batch, text, topic};

const ID: Uuid = Uuid::from_u128(7);

/// Builds one of the library's structs, which cannot be written as literals.
macro_rules! sample {
    ($type:ty { $($field:ident: $value:expr),* $(,)? }) => {{
        let mut sample = <$type>::default();
        $(sample.$field = $value;)*
        sample
    }};
}

fn group() -> GroupId {
    GroupId(text("jobs"))
}

pub fn request(api: Api, version: i16) -> Request {
    // The requests to the share coordinator differ only in their types and in the fields of a partition.
    macro_rules! state {
        ($module:ident, $request:ident, $topic:ident, $($field:ident: $value:expr),*) => {{
            let partition = sample!($module::PartitionData { partition: 1, $($field: $value),* });
            let topic = sample!($module::$topic { topic_id: ID, partitions: vec![partition] });
            sample!($request { group_id: group().0, topics: vec![topic] }).into()
        }};
    }
    match api {
        Api::ConsumerGroupHeartbeat => sample!(ConsumerGroupHeartbeatRequest {
            group_id: GroupId(text("billing")),
            member_id: text("a"),
            instance_id: Some(text("billing-0")),
            rebalance_timeout_ms: 30_000,
            subscribed_topic_names: Some(vec![topic()]),
            server_assignor: Some(text("range")),
            topic_partitions: Some(Vec::new()),
        })
        .when(version >= 1, |request| request.with_subscribed_topic_regex(Some(text("ord.*"))))
        .into(),
        Api::ConsumerGroupDescribe => {
            let group_ids = vec![GroupId(text("billing")), group()];
            sample!(ConsumerGroupDescribeRequest { group_ids: group_ids, include_authorized_operations: true }).into()
        }
        Api::ShareGroupHeartbeat => sample!(ShareGroupHeartbeatRequest {
            group_id: group(),
            member_id: text("a"),
            rack_id: Some(text("rack-1")),
            subscribed_topic_names: Some(vec![topic()]),
        })
        .into(),
        Api::ShareGroupDescribe => {
            sample!(ShareGroupDescribeRequest { group_ids: vec![group()], include_authorized_operations: true }).into()
        }
        Api::ShareFetch => share_fetch_request(version).into(),
        Api::ShareAcknowledge => share_acknowledge_request(version).into(),
        Api::InitializeShareGroupState => state!(
            initialize_share_group_state_request, InitializeShareGroupStateRequest, InitializeStateData,
            state_epoch: 2, start_offset: 40
        ),
        Api::ReadShareGroupState => {
            state!(read_share_group_state_request, ReadShareGroupStateRequest, ReadStateData, leader_epoch: 3)
        }
        Api::WriteShareGroupState => {
            let batch = sample!(write_share_group_state_request::StateBatch { last_offset: 49, delivery_state: 2 });
            state!(
                write_share_group_state_request, WriteShareGroupStateRequest, WriteStateData,
                state_epoch: 2, leader_epoch: 3, start_offset: 40, state_batches: vec![batch]
            )
        }
        Api::DeleteShareGroupState => {
            state!(delete_share_group_state_request, DeleteShareGroupStateRequest, DeleteStateData,)
        }
        Api::ReadShareGroupStateSummary => state!(
            read_share_group_state_summary_request, ReadShareGroupStateSummaryRequest, ReadStateSummaryData,
            leader_epoch: 3
        ),
        Api::DescribeShareGroupOffsets => {
            use describe_share_group_offsets_request::*;
            let topic = sample!(DescribeShareGroupOffsetsRequestTopic { topic_name: topic(), partitions: vec![0, 9] });
            let group = sample!(DescribeShareGroupOffsetsRequestGroup { group_id: group(), topics: Some(vec![topic]) });
            let base = sample!(DescribeShareGroupOffsetsRequest { groups: vec![group] });
            share_offsets::DescribeShareGroupOffsetsRequest { base }.into()
        }
        Api::AlterShareGroupOffsets => {
            use alter_share_group_offsets_request::*;
            let partition = sample!(AlterShareGroupOffsetsRequestPartition { start_offset: 1 });
            let topic =
                sample!(AlterShareGroupOffsetsRequestTopic { topic_name: topic(), partitions: vec![partition] });
            sample!(AlterShareGroupOffsetsRequest { group_id: group(), topics: vec![topic] }).into()
        }
        Api::DeleteShareGroupOffsets => {
            use delete_share_group_offsets_request::*;
            let topic = sample!(DeleteShareGroupOffsetsRequestTopic { topic_name: topic() });
            sample!(DeleteShareGroupOffsetsRequest { group_id: group(), topics: vec![topic] }).into()
        }
        other => panic!("no sample of {other:?}"),
    }
}

fn share_fetch_request(version: i16) -> share::ShareFetchRequest {
    use share_fetch_request::{AcknowledgementBatch, FetchPartition, FetchTopic, ForgottenTopic};
    let batch = sample!(AcknowledgementBatch { first_offset: 40, last_offset: 41, acknowledge_types: vec![1, 2] });
    let partition = sample!(FetchPartition { partition_index: 1, acknowledgement_batches: vec![batch] });
    let base = sample!(ShareFetchRequest {
        group_id: Some(group()),
        member_id: Some(text("a")),
        share_session_epoch: 3,
        max_wait_ms: 500,
        min_bytes: 1,
        max_records: 10,
        batch_size: 11,
        topics: vec![sample!(FetchTopic { topic_id: ID, partitions: vec![partition] })],
        forgotten_topics_data: vec![sample!(ForgottenTopic { topic_id: ID, partitions: vec![2] })],
    });
    share::ShareFetchRequest { base, share_acquire_mode: i8::from(version >= 2), is_renew_ack: false }
}

fn share_acknowledge_request(version: i16) -> share::ShareAcknowledgeRequest {
    use share_acknowledge_request::{AcknowledgePartition, AcknowledgeTopic, AcknowledgementBatch};
    let batch = sample!(AcknowledgementBatch { first_offset: 40, last_offset: 49, acknowledge_types: vec![4] });
    let partition = sample!(AcknowledgePartition { partition_index: 1, acknowledgement_batches: vec![batch] });
    let base = sample!(ShareAcknowledgeRequest {
        group_id: Some(group()),
        member_id: Some(text("a")),
        share_session_epoch: 3,
        topics: vec![sample!(AcknowledgeTopic { topic_id: ID, partitions: vec![partition] })],
    });
    share::ShareAcknowledgeRequest { base, is_renew_ack: version >= 2 }
}

pub fn response(api: Api, version: i16) -> Response {
    macro_rules! state {
        ($module:ident, $response:ident, $topic:ident) => {{
            let partition = sample!($module::PartitionResult { partition: 1, error_code: 124 });
            let topic = sample!($module::$topic { topic_id: ID, partitions: vec![partition] });
            sample!($response { results: vec![topic] }).into()
        }};
    }
    macro_rules! heartbeat {
        ($module:ident, $response:ident) => {{
            let topic = sample!($module::TopicPartitions { topic_id: ID, partitions: vec![0, 1] });
            let assignment = sample!($module::Assignment { topic_partitions: vec![topic] });
            sample!($response { member_id: Some(text("a")), member_epoch: 2, assignment: Some(assignment) }).into()
        }};
    }
    macro_rules! describe {
        ($module:ident, $response:ident) => {{
            let member = sample!($module::Member { member_id: text("a"), subscribed_topic_names: vec![topic()] });
            let group = sample!($module::DescribedGroup { group_id: group(), group_epoch: 2, members: vec![member] });
            sample!($response { groups: vec![group] }).into()
        }};
    }
    match api {
        Api::ConsumerGroupHeartbeat => heartbeat!(consumer_group_heartbeat_response, ConsumerGroupHeartbeatResponse),
        Api::ConsumerGroupDescribe => describe!(consumer_group_describe_response, ConsumerGroupDescribeResponse),
        Api::ShareGroupHeartbeat => heartbeat!(share_group_heartbeat_response, ShareGroupHeartbeatResponse),
        Api::ShareGroupDescribe => describe!(share_group_describe_response, ShareGroupDescribeResponse),
        Api::ShareFetch => {
            use share_fetch_response::{AcquiredRecords, PartitionData, ShareFetchableTopicResponse};
            let acquired = sample!(AcquiredRecords { last_offset: 1, delivery_count: 2 });
            let partition = sample!(PartitionData { records: Some(batch()), acquired_records: vec![acquired] });
            let topic = sample!(ShareFetchableTopicResponse { topic_id: ID, partitions: vec![partition] });
            let base = sample!(ShareFetchResponse { acquisition_lock_timeout_ms: 30_000, responses: vec![topic] });
            share::ShareFetchResponse { base }.into()
        }
        Api::ShareAcknowledge => {
            use share_acknowledge_response::{PartitionData, ShareAcknowledgeTopicResponse};
            let partition = sample!(PartitionData { partition_index: 1, error_code: 121 });
            let topic = sample!(ShareAcknowledgeTopicResponse { topic_id: ID, partitions: vec![partition] });
            let base = sample!(ShareAcknowledgeResponse { error_message: Some(text("late")), responses: vec![topic] });
            let acquisition_lock_timeout_ms = if version >= 2 { 30_000 } else { 0 };
            share::ShareAcknowledgeResponse { base, acquisition_lock_timeout_ms }.into()
        }
        Api::InitializeShareGroupState => {
            state!(initialize_share_group_state_response, InitializeShareGroupStateResponse, InitializeStateResult)
        }
        Api::ReadShareGroupState => {
            state!(read_share_group_state_response, ReadShareGroupStateResponse, ReadStateResult)
        }
        Api::WriteShareGroupState => {
            state!(write_share_group_state_response, WriteShareGroupStateResponse, WriteStateResult)
        }
        Api::DeleteShareGroupState => {
            state!(delete_share_group_state_response, DeleteShareGroupStateResponse, DeleteStateResult)
        }
        Api::ReadShareGroupStateSummary => {
            state!(read_share_group_state_summary_response, ReadShareGroupStateSummaryResponse, ReadStateSummaryResult)
        }
        Api::DescribeShareGroupOffsets => {
            use describe_share_group_offsets_response::*;
            let group = sample!(DescribeShareGroupOffsetsResponseGroup { group_id: group(), error_code: 69 });
            let base = sample!(DescribeShareGroupOffsetsResponse { groups: vec![group] });
            share_offsets::DescribeShareGroupOffsetsResponse { base, lags: Vec::new() }.into()
        }
        Api::AlterShareGroupOffsets => sample!(AlterShareGroupOffsetsResponse { error_code: 68 }).into(),
        Api::DeleteShareGroupOffsets => sample!(DeleteShareGroupOffsetsResponse { error_code: 68 }).into(),
        other => panic!("no sample of {other:?}"),
    }
}
