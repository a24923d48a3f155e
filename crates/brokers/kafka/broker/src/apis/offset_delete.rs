//! OffsetDelete: deletes committed offsets, except for topics that the group is subscribed to.

use std::rc::Rc;

use sorted::Map;
use trace::{EventId, Partition};
use wire::kafka::ErrorCode;
use wire::kafka::messages::offset_delete_response::{OffsetDeleteResponsePartition, OffsetDeleteResponseTopic};
use wire::kafka::messages::{OffsetDeleteRequest, OffsetDeleteResponse};

use crate::coordinator::groups::GroupCoordinator;
use crate::coordinator::groups::runtime::{delete_from_log, update_group};
use crate::request::{Context, Reply};

/// With KRaft (`has_quorum`), a group left without offsets stays until the next expiration check, as in Kafka 4.
pub async fn handle(
    groups: &Rc<GroupCoordinator>,
    context: Context,
    request: &OffsetDeleteRequest,
    has_quorum: bool,
) -> Reply {
    let mut cause = context.cause;
    let partition_exists = |topic: &str, index: i32| groups.partitions.view.cache().partition(topic, index).is_some();
    let mut partitions = Vec::new();
    for topic in &request.topics {
        let indexes =
            topic.partitions.iter().map(|it| it.partition_index).filter(|index| partition_exists(&topic.name, *index));
        partitions.extend(indexes.map(|index| Partition::new(&topic.name, index)));
    }
    let results = match delete(groups, &request.group_id, &partitions, !has_quorum, &mut cause).await {
        Ok(results) => results,
        Err(error) => return (OffsetDeleteResponse::default().with_error_code(error.code()).into(), cause),
    };
    let topics = request.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|it| {
            let index = it.partition_index;
            let result = partition_exists(&topic.name, index)
                .then(|| results.get(&Partition::new(&topic.name, index)))
                .flatten();
            let error = result.copied().unwrap_or(ErrorCode::UnknownTopicOrPartition);
            OffsetDeleteResponsePartition::default().with_partition_index(index).with_error_code(error.code())
        });
        OffsetDeleteResponseTopic::default().with_name(topic.name.clone()).with_partitions(partitions.collect())
    });
    (OffsetDeleteResponse::default().with_topics(topics.collect()).into(), cause)
}

async fn delete(
    groups: &Rc<GroupCoordinator>,
    group: &str,
    partitions: &[Partition],
    may_remove_group: bool,
    cause: &mut EventId,
) -> Result<Map<Partition, ErrorCode>, ErrorCode> {
    let index = groups.shard_of(group)?;
    let result_and_event = update_group(groups, index, group, *cause, |group, group_context| {
        let results = group.delete_offsets(partitions, group_context)?;
        if may_remove_group {
            group.mark_dead_if_unused(group_context);
        }
        Ok(results)
    });
    let (results, event) = result_and_event.ok_or(ErrorCode::GroupIdNotFound)?;
    let results: Map<Partition, ErrorCode> = results?.into_iter().collect();
    *cause = event;
    let deleted: Vec<Partition> = results.iter().filter(|(_, error)| error.is_none()).map(|(it, _)| *it).collect();
    delete_from_log(groups, index, group, &deleted, event).await?;
    Ok(results)
}
