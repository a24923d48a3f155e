//! The share coordinator's APIs, which brokers send to each other: InitializeShareGroupState, ReadShareGroupState,
//! WriteShareGroupState, DeleteShareGroupState and ReadShareGroupStateSummary.

use wire::kafka::messages::{
    DeleteShareGroupStateRequest, DeleteShareGroupStateResponse, InitializeShareGroupStateRequest,
    InitializeShareGroupStateResponse, ReadShareGroupStateRequest, ReadShareGroupStateResponse,
    ReadShareGroupStateSummaryRequest, ReadShareGroupStateSummaryResponse, WriteShareGroupStateRequest,
    WriteShareGroupStateResponse, delete_share_group_state_response as deleted,
    initialize_share_group_state_response as initialized, read_share_group_state_response as state,
    read_share_group_state_summary_response as summary, write_share_group_state_response as written,
};

use crate::coordinator::share_state::state::UNSET_OFFSET;
use crate::coordinator::share_state::{ShareCoordinator, SharePartitionKey, StateBatch, StateUpdate};
use crate::request::{Context, Reply};
use crate::util::code;

/// Evaluates `$result` for each partition of a request, and collects the results in a `$topic` for each topic.
macro_rules! for_each_partition {
    ($request:ident, $topic:ty, |$key:ident, $data:ident| $result:expr) => {{
        let mut topics = Vec::new();
        for topic in &$request.topics {
            let mut partitions = Vec::new();
            for $data in &topic.partitions {
                let group = $request.group_id.to_string();
                let $key = SharePartitionKey { group, topic_id: topic.topic_id, partition: $data.partition };
                partitions.push($result.with_partition($data.partition));
            }
            topics.push(<$topic>::default().with_topic_id(topic.topic_id).with_partitions(partitions));
        }
        topics
    }};
}

pub async fn initialize(
    coordinator: &ShareCoordinator,
    Context { mut cause, .. }: Context,
    request: &InitializeShareGroupStateRequest,
) -> Reply {
    let results = for_each_partition!(request, initialized::InitializeStateResult, |key, data| {
        let result = coordinator.initialize(&key, data.state_epoch, data.start_offset, &mut cause).await;
        initialized::PartitionResult::default().with_error_code(code(&result))
    });
    (InitializeShareGroupStateResponse::default().with_results(results).into(), cause)
}

pub async fn read(
    coordinator: &ShareCoordinator,
    Context { mut cause, .. }: Context,
    request: &ReadShareGroupStateRequest,
) -> Reply {
    let to_wire = |batch: &StateBatch| {
        state::StateBatch::default()
            .with_first_offset(batch.first_offset)
            .with_last_offset(batch.last_offset)
            .with_delivery_state(batch.delivery_state)
            .with_delivery_count(batch.delivery_count)
    };
    let results = for_each_partition!(request, state::ReadStateResult, |key, data| {
        match coordinator.read(&key, data.leader_epoch, &mut cause).await {
            Ok(stored) => state::PartitionResult::default()
                .with_state_epoch(stored.state_epoch)
                .with_start_offset(stored.start_offset)
                .with_state_batches(stored.batches.iter().map(to_wire).collect()),
            Err(error) => state::PartitionResult::default().with_error_code(error.code()),
        }
    });
    (ReadShareGroupStateResponse::default().with_results(results).into(), cause)
}

pub async fn write(
    coordinator: &ShareCoordinator,
    Context { mut cause, .. }: Context,
    request: &WriteShareGroupStateRequest,
) -> Reply {
    let results = for_each_partition!(request, written::WriteStateResult, |key, data| {
        let batches = data.state_batches.iter().map(|batch| StateBatch {
            first_offset: batch.first_offset,
            last_offset: batch.last_offset,
            delivery_state: batch.delivery_state,
            delivery_count: batch.delivery_count,
        });
        let update = StateUpdate {
            state_epoch: data.state_epoch,
            leader_epoch: data.leader_epoch,
            start_offset: data.start_offset,
            batches: batches.collect(),
        };
        let result = coordinator.write(&key, &update, &mut cause).await;
        written::PartitionResult::default().with_error_code(code(&result))
    });
    (WriteShareGroupStateResponse::default().with_results(results).into(), cause)
}

pub async fn delete(
    coordinator: &ShareCoordinator,
    Context { mut cause, .. }: Context,
    request: &DeleteShareGroupStateRequest,
) -> Reply {
    let results = for_each_partition!(request, deleted::DeleteStateResult, |key, data| {
        let result = coordinator.delete(&key, &mut cause).await;
        deleted::PartitionResult::default().with_error_code(code(&result))
    });
    (DeleteShareGroupStateResponse::default().with_results(results).into(), cause)
}

pub async fn read_summary(
    coordinator: &ShareCoordinator,
    Context { mut cause, .. }: Context,
    request: &ReadShareGroupStateSummaryRequest,
) -> Reply {
    let results = for_each_partition!(request, summary::ReadStateSummaryResult, |key, data| {
        let result = summary::PartitionResult::default().with_start_offset(UNSET_OFFSET).with_leader_epoch(-1);
        match coordinator.summary(&key, &mut cause).await {
            Ok(Some(stored)) => result
                .with_state_epoch(stored.state.state_epoch)
                .with_leader_epoch(stored.leader_epoch)
                .with_start_offset(stored.state.start_offset),
            Ok(None) => result,
            Err(error) => result.with_error_code(error.code()),
        }
    });
    (ReadShareGroupStateSummaryResponse::default().with_results(results).into(), cause)
}
