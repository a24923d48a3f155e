//! DescribeShareGroupOffsets, AlterShareGroupOffsets and DeleteShareGroupOffsets: the start offsets of a share group.

use sorted::Map;
use trace::EventId;
use uuid::Uuid;
use wire::kafka::messages::alter_share_group_offsets_response::{
    AlterShareGroupOffsetsResponsePartition as AlteredPartition, AlterShareGroupOffsetsResponseTopic as AlteredTopic,
};
use wire::kafka::messages::delete_share_group_offsets_response::DeleteShareGroupOffsetsResponseTopic as DeletedTopic;
use wire::kafka::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup;
use wire::kafka::messages::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponseGroup as DescribedGroup,
    DescribeShareGroupOffsetsResponsePartition as DescribedPartition,
    DescribeShareGroupOffsetsResponseTopic as DescribedTopic,
};
use wire::kafka::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use wire::kafka::messages::{
    AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse, DeleteShareGroupOffsetsRequest,
    DeleteShareGroupOffsetsResponse, ListOffsetsRequest,
};
use wire::kafka::share_offsets::{DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse};
use wire::kafka::{Api, BrokerId, ErrorCode, Response, TopicName};

use crate::coordinator::groups::GroupCoordinator;
use crate::coordinator::share_groups::admin;
use crate::coordinator::share_groups::records::by_topic_id;
use crate::coordinator::share_groups::runtime::{shard_of, state_key};
use crate::coordinator::share_state::{Persister, SharePartitionKey};
use crate::request::{Context, Reply};
use crate::util::{LATEST, code, topic_name};

fn topic_id(groups: &GroupCoordinator, name: &str) -> Option<Uuid> {
    groups.partitions.view.cache().topic(name).map(|topic| topic.id)
}

fn has_partition(groups: &GroupCoordinator, topic: &str, index: i32) -> bool {
    groups.partitions.view.cache().partition(topic, index).is_some()
}

/// Responds with the start offsets of the requested partitions, or of all that a group has.
pub async fn describe(
    groups: &GroupCoordinator,
    persister: &Persister,
    Context { mut cause, .. }: Context,
    request: &DescribeShareGroupOffsetsRequest,
) -> Reply {
    let mut response = DescribeShareGroupOffsetsResponse::default();
    for group in &request.base.groups {
        let topics = describe_group(groups, persister, group, &mut response.lags, &mut cause).await;
        let result = DescribedGroup::default().with_group_id(group.group_id.clone()).with_error_code(code(&topics));
        response.base.groups.push(result.with_topics(topics.unwrap_or_default()));
    }
    (response.into(), cause)
}

async fn describe_group(
    groups: &GroupCoordinator,
    persister: &Persister,
    request: &DescribeShareGroupOffsetsRequestGroup,
    lags: &mut Vec<i64>,
    cause: &mut EventId,
) -> Result<Vec<DescribedTopic>, ErrorCode> {
    let name = request.group_id.as_str();
    let initialized =
        shard_of(groups, name)?.groups.entries().get(name).map(|it| it.initialized.clone()).unwrap_or_default();
    let named =
        |(id, indexes)| Some((topic_name(groups.partitions.view.cache().topic_by_id(id)?.name.as_str()), indexes));
    let requested: Vec<(TopicName, Vec<i32>)> = match &request.topics {
        Some(topics) => topics.iter().map(|topic| (topic.topic_name.clone(), topic.partitions.clone())).collect(),
        None => by_topic_id(&initialized).into_iter().filter_map(named).collect(),
    };
    let mut topics = Vec::new();
    for (topic, indexes) in requested {
        let id = topic_id(groups, &topic).unwrap_or_default();
        let mut partitions = Vec::new();
        for index in indexes {
            let (key, mut summary) = (state_key(name, (id, index)), Ok((-1, -1)));
            if initialized.contains(&(id, index)) {
                (summary, *cause) = persister.summary(&key, *cause).await;
            }
            let (start_offset, leader_epoch) = summary.unwrap_or((-1, -1));
            let lag = if start_offset < 0 { None } else { lag(groups, persister, &topic, &key, cause).await };
            lags.push(lag.unwrap_or(-1));
            let partition = DescribedPartition::default().with_partition_index(index).with_error_code(code(&summary));
            partitions.push(partition.with_start_offset(start_offset).with_leader_epoch(leader_epoch));
        }
        topics.push(DescribedTopic::default().with_topic_name(topic).with_topic_id(id).with_partitions(partitions));
    }
    Ok(topics)
}

/// The number of offsets up to the high watermark that are not finished (KIP-1226); `None` if a broker does not respond.
async fn lag(
    groups: &GroupCoordinator,
    persister: &Persister,
    topic: &TopicName,
    key: &SharePartitionKey,
    cause: &mut EventId,
) -> Option<i64> {
    // A read without a leader epoch fences nobody.
    let (state, event) = persister.read(key, -1, *cause).await;
    *cause = event;
    let (state, view) = (state.ok()?, &groups.partitions.view);
    let leader = view.cache().partition(topic, key.partition)?.leader;
    let address = view.cache().alive().get(&leader)?.address;
    let partition = ListOffsetsPartition::default().with_partition_index(key.partition).with_timestamp(LATEST);
    let topics = vec![ListOffsetsTopic::default().with_name(topic.clone()).with_partitions(vec![partition])];
    let request = ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(topics).into();
    let response = persister.send(address, &request, Api::ListOffsets.range().default_version(), cause).await?;
    let Response::ListOffsets(response) = response else { return None };
    let end = response.topics.first()?.partitions.first().filter(|it| it.error_code == 0)?.offset;
    Some(end.saturating_sub(state.start_offset).saturating_sub(state.delivery_complete_count()).max(0))
}

/// Resets the start offsets of an empty group.
pub async fn alter(
    groups: &GroupCoordinator,
    persister: &Persister,
    Context { mut cause, .. }: Context,
    request: &AlterShareGroupOffsetsRequest,
) -> Reply {
    let (mut offsets, mut topics) = (Map::new(), Vec::new());
    for topic in &request.topics {
        let id = topic_id(groups, &topic.topic_name).unwrap_or_default();
        let partitions = topic.partitions.iter().map(|partition| {
            let error = if !has_partition(groups, &topic.topic_name, partition.partition_index) {
                ErrorCode::UnknownTopicOrPartition
            } else if partition.start_offset < 0 {
                ErrorCode::InvalidRequest
            } else {
                offsets.insert((id, partition.partition_index), partition.start_offset);
                ErrorCode::None
            };
            AlteredPartition::default().with_partition_index(partition.partition_index).with_error_code(error.code())
        });
        let altered = AlteredTopic::default().with_topic_name(topic.topic_name.clone()).with_topic_id(id);
        topics.push(altered.with_partitions(partitions.collect()));
    }
    let name = request.group_id.as_str();
    let reset = async { admin::reset_offsets(&*shard_of(groups, name)?, persister, name, &offsets, &mut cause).await };
    let response = match reset.await {
        Ok(()) => AlterShareGroupOffsetsResponse::default().with_responses(topics),
        Err(error) => AlterShareGroupOffsetsResponse::default().with_error_code(error.code()),
    };
    (response.into(), cause)
}

/// Deletes an empty group's state of whole topics.
pub async fn delete(
    groups: &GroupCoordinator,
    persister: &Persister,
    Context { mut cause, .. }: Context,
    request: &DeleteShareGroupOffsetsRequest,
) -> Reply {
    let name = request.group_id.as_str();
    let delete_all = async {
        let shard = shard_of(groups, name)?;
        shard.update(name, &mut cause, |group, _| group.check_empty()).await?;
        let mut topics = Vec::new();
        for topic in &request.topics {
            let id = topic_id(groups, &topic.topic_name).unwrap_or_default();
            let result = admin::delete_offsets(&shard, persister, name, id, &mut cause).await;
            let deleted = DeletedTopic::default().with_topic_name(topic.topic_name.clone()).with_topic_id(id);
            topics.push(deleted.with_error_code(code(&result)));
        }
        Ok(topics)
    };
    let topics = delete_all.await;
    let response = DeleteShareGroupOffsetsResponse::default().with_error_code(code(&topics));
    (response.with_responses(topics.unwrap_or_default()).into(), cause)
}
