//! DescribeTopicPartitions: lists partitions with their eligible leader replicas, one page per response (KIP-966).

use wire::kafka::messages::describe_topic_partitions_response::{
    Cursor, DescribeTopicPartitionsResponsePartition, DescribeTopicPartitionsResponseTopic,
};
use wire::kafka::messages::{DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse};
use wire::kafka::{BrokerId, ErrorCode};

use crate::metadata::cache::{MetadataCache, PartitionView, TopicView};
use crate::util::{AclResource, is_internal, is_legal_topic, topic_name};

/// `max.request.partition.size.limit`.
const MAX_PARTITIONS_PER_RESPONSE: usize = 2_000;

/// Responds from the metadata cache, sorted by topic name. A full response has a cursor to the next partition.
pub fn handle(cache: &MetadataCache, request: &DescribeTopicPartitionsRequest) -> DescribeTopicPartitionsResponse {
    let mut remaining_partitions =
        usize::try_from(request.response_partition_limit).unwrap_or(0).clamp(1, MAX_PARTITIONS_PER_RESPONSE);
    let (from, first) = request.cursor.as_ref().map_or(("", 0), |it| (it.topic_name.as_str(), it.partition_index));
    let mut names: Vec<&str> = match request.topics.is_empty() {
        true => cache.topics().keys().map(String::as_str).collect(),
        false => request.topics.iter().map(|topic| topic.name.as_str()).collect(),
    };
    names.retain(|name| *name >= from);
    sorted::sort(&mut names);
    names.dedup();
    let mut response = DescribeTopicPartitionsResponse::default();
    for name in names {
        let Some(view) = cache.topic(name) else {
            response.topics.push(unknown_topic_response(name));
            continue;
        };
        let first = if name == from { first } else { 0 };
        let mut rest = view.partitions.range(first..);
        let page =
            rest.by_ref().take(remaining_partitions).map(|(index, it)| partition(*index, it)).collect::<Vec<_>>();
        remaining_partitions -= page.len();
        response.topics.push(topic(view).with_partitions(page));
        if let Some((next, _)) = rest.next() {
            let cursor = Cursor::default().with_topic_name(topic_name(name)).with_partition_index(*next);
            return response.with_next_cursor(Some(cursor));
        }
    }
    response
}

fn unknown_topic_response(name: &str) -> DescribeTopicPartitionsResponseTopic {
    let error = if is_legal_topic(name) { ErrorCode::UnknownTopicOrPartition } else { ErrorCode::InvalidTopic };
    DescribeTopicPartitionsResponseTopic::default().with_name(Some(topic_name(name))).with_error_code(error.code())
}

fn topic(view: &TopicView) -> DescribeTopicPartitionsResponseTopic {
    DescribeTopicPartitionsResponseTopic::default()
        .with_name(Some(topic_name(view.name.as_str())))
        .with_topic_id(view.id)
        .with_is_internal(is_internal(view.name.as_str()))
        .with_topic_authorized_operations(AclResource::Topic.authorized_operations())
}

fn partition(index: i32, view: &PartitionView) -> DescribeTopicPartitionsResponsePartition {
    let ids = |ids: &[i32]| ids.iter().map(|id| BrokerId(*id)).collect::<Vec<_>>();
    let error = if view.leader >= 0 { ErrorCode::None } else { ErrorCode::LeaderNotAvailable };
    DescribeTopicPartitionsResponsePartition::default()
        .with_error_code(error.code())
        .with_partition_index(index)
        .with_leader_id(BrokerId(view.leader))
        .with_leader_epoch(view.leader_epoch)
        .with_replica_nodes(ids(&view.replicas))
        .with_isr_nodes(ids(&view.isr))
        .with_eligible_leader_replicas(Some(ids(&view.eligible)))
        .with_last_known_elr(Some(ids(&view.last_known)))
        .with_offline_replicas(ids(&view.offline))
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;
    use wire::kafka::messages::describe_topic_partitions_request::{Cursor as RequestCursor, TopicRequest};

    use super::*;

    fn cluster() -> MetadataCache {
        let mut cache = MetadataCache::default();
        for (topic, partitions) in [("a", 3), ("b", 2)] {
            for index in 0..partitions {
                let view = PartitionView {
                    leader: 1,
                    leader_epoch: 4,
                    isr: vec![1],
                    replicas: vec![1, 2, 3],
                    offline: vec![3],
                    eligible: vec![2],
                    last_known: vec![3],
                };
                cache.set_partition(topic, Uuid::from_u128(7), index, view);
            }
        }
        cache
    }

    fn listed_partitions(response: &DescribeTopicPartitionsResponse) -> Vec<(String, i32)> {
        let topics = response.topics.iter();
        let partitions_of = |topic: &DescribeTopicPartitionsResponseTopic| {
            let name = topic.name.as_ref().unwrap().to_string();
            topic.partitions.iter().map(|it| (name.clone(), it.partition_index)).collect::<Vec<_>>()
        };
        topics.flat_map(partitions_of).collect()
    }

    #[test]
    fn a_full_response_has_a_cursor_to_the_next_partition() {
        let (cache, mut request) = (cluster(), DescribeTopicPartitionsRequest::default());
        request.response_partition_limit = 2;
        let mut all = Vec::new();
        loop {
            let response = handle(&cache, &request);
            assert!(listed_partitions(&response).len() <= 2);
            all.extend(listed_partitions(&response));
            let Some(next) = response.next_cursor else { break };
            let from =
                RequestCursor::default().with_topic_name(next.topic_name).with_partition_index(next.partition_index);
            request.cursor = Some(from);
        }
        let expected = [("a", 0), ("a", 1), ("a", 2), ("b", 0), ("b", 1)].map(|(name, index)| (name.to_owned(), index));
        assert_eq!(all, expected);
    }

    #[test]
    fn eligible_leader_replicas_are_listed_and_unknown_topics_are_errors() {
        let names = ["b", "none", "b"].map(|name| TopicRequest::default().with_name(topic_name(name)));
        let request = DescribeTopicPartitionsRequest::default().with_topics(names.into());
        let response = handle(&cluster(), &request.with_response_partition_limit(2_000));
        let partition = &response.topics[0].partitions[1];
        assert_eq!(partition.eligible_leader_replicas, Some(vec![BrokerId(2)]));
        assert_eq!(partition.last_known_elr, Some(vec![BrokerId(3)]));
        let errors: Vec<i16> = response.topics.iter().map(|topic| topic.error_code).collect();
        assert_eq!(errors, [0, ErrorCode::UnknownTopicOrPartition.code()]);
    }
}
