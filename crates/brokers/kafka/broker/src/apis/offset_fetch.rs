//! OffsetFetch: returns committed offsets from the coordinator's memory.

use std::rc::Rc;

use sorted::Map;
use trace::{EventId, EventKind, Name, Partition};
use wire::kafka::messages::offset_fetch_request::OffsetFetchRequestGroup;
use wire::kafka::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartition, OffsetFetchResponsePartitions, OffsetFetchResponseTopic,
    OffsetFetchResponseTopics,
};
use wire::kafka::messages::{OffsetFetchRequest, OffsetFetchResponse};
use wire::kafka::{ErrorCode, StrBytes};

use crate::Flaw;
use crate::coordinator::groups::GroupCoordinator;
use crate::coordinator::groups::records::OffsetValue;
use crate::request::{Context, Reply};
use crate::util::{code, is_legal_topic, topic_name};

/// The requested partitions by topic; `None` for all that have a committed offset.
type RequestedTopics = Option<Vec<(String, Vec<i32>)>>;

/// A partition's committed offset, if any, or an error.
type OffsetResult = Result<Option<OffsetValue>, ErrorCode>;

/// A topic's name and the result for each partition.
type TopicOffsets = (String, Vec<(i32, OffsetResult)>);

/// Handles one group, or several from version 8. With `require_stable`, an offset that an open transaction may change
/// is refused, so that no consumer reprocesses that transaction's input (KIP-447).
pub fn handle(groups: &Rc<GroupCoordinator>, context: Context, request: &OffsetFetchRequest) -> Reply {
    let mut cause = context.cause;
    if context.version >= 8 {
        let groups = request.groups.iter().map(|requested| {
            let topics = requested.topics.as_ref();
            let requested_topics = topics.map(|topics| {
                topics.iter().map(|it| (it.name.to_string(), it.partition_indexes.clone())).collect::<Vec<_>>()
            });
            let group = OffsetFetchResponseGroup::default().with_group_id(requested.group_id.clone());
            let options = (requested.group_id.as_str(), request.require_stable);
            match check_member(groups, requested)
                .and_then(|()| fetch(groups, context, options, requested_topics, &mut cause))
            {
                Ok(found) => group.with_topics(found.into_iter().map(group_topic_response).collect()),
                Err(error) => group.with_error_code(error.code()),
            }
        });
        return (OffsetFetchResponse::default().with_groups(groups.collect()).into(), cause);
    }
    let requested_topics: RequestedTopics = request
        .topics
        .as_ref()
        .map(|topics| topics.iter().map(|it| (it.name.to_string(), it.partition_indexes.clone())).collect::<Vec<_>>());
    let response = OffsetFetchResponse::default();
    let requested = (request.group_id.as_str(), request.require_stable);
    let response = match fetch(groups, context, requested, requested_topics.clone(), &mut cause) {
        Ok(found) => response.with_topics(found.into_iter().map(topic).collect()),
        // Version 1 has only per-partition errors.
        Err(error) if context.version < 2 => {
            let refused =
                |(name, indexes): (String, Vec<i32>)| (name, indexes.into_iter().map(|it| (it, Err(error))).collect());
            let topics = requested_topics.unwrap_or_default().into_iter().map(|it| topic(refused(it)));
            response.with_topics(topics.collect())
        }
        Err(error) => response.with_error_code(error.code()),
    };
    (response.into(), cause)
}

/// Checks the member id and epoch that members of a consumer group send from version 9 (KIP-848).
fn check_member(groups: &GroupCoordinator, request: &OffsetFetchRequestGroup) -> Result<(), ErrorCode> {
    groups.with_group(&request.group_id, |group| match group.and_then(|it| it.consumer.as_ref()) {
        Some(group) => group.check_fetch(request.member_id.as_deref().unwrap_or_default(), request.member_epoch),
        None => Ok(()),
    })?
}

fn fetch(
    groups: &GroupCoordinator,
    context: Context,
    (group, require_stable): (&str, bool),
    requested_topics: RequestedTopics,
    cause: &mut EventId,
) -> Result<Vec<TopicOffsets>, ErrorCode> {
    let found = groups.with_group(group, |group| {
        let value = |topic: &str, index: i32| -> OffsetResult {
            let group = group.filter(|_| is_legal_topic(topic));
            let Some((group, topic)) = group.zip(Name::known(topic)) else { return Ok(None) };
            let partition = Partition { topic, index };
            let require_stable = require_stable && !groups.local.flaws.is_on(Flaw::EosZombieByRebalance);
            if require_stable && group.offsets.is_unstable(partition) {
                return Err(ErrorCode::UnstableOffsetCommit);
            }
            Ok(group.offsets.get(partition).map(|committed| committed.value.clone()))
        };
        match requested_topics {
            Some(topics) => {
                let fetch_topic = |(topic, indexes): (String, Vec<i32>)| {
                    let found = indexes.iter().map(|index| (*index, value(&topic, *index))).collect();
                    (topic, found)
                };
                topics.into_iter().map(fetch_topic).collect::<Vec<_>>()
            }
            None => {
                let mut all: Map<String, Vec<(i32, OffsetResult)>> = Map::new();
                for partition in group.iter().flat_map(|group| group.offsets.all().keys()) {
                    let found = (partition.index, value(partition.topic.as_str(), partition.index));
                    all.entry(partition.topic.to_string()).or_default().push(found);
                }
                all.into_iter().collect()
            }
        }
    })?;
    for (topic, partitions) in found.iter().filter(|(topic, _)| is_legal_topic(topic)) {
        for (index, value) in partitions.iter().filter_map(|(index, known)| Some((index, known.as_ref().ok()?))) {
            let (group, partition) = (Name::bounded(group), Partition { topic: Name::bounded(topic), index: *index });
            let offset = value.as_ref().map_or(-1, |it| it.offset);
            *cause = groups
                .local
                .host
                .emit(*cause, EventKind::OffsetServed { group, partition, offset, client: context.peer });
            if require_stable {
                groups.local.host.emit(*cause, EventKind::StableOffsetServed { group, partition });
            }
        }
    }
    Ok(found)
}

/// The offset, leader epoch, metadata and error code for the response.
fn response_fields(known: OffsetResult) -> (i64, i32, Option<StrBytes>, i16) {
    match known {
        Ok(Some(it)) => (it.offset, it.leader_epoch, Some(StrBytes::from_string(it.metadata)), 0),
        known => (-1, -1, Some(StrBytes::default()), code(&known)),
    }
}

fn topic((name, partitions): TopicOffsets) -> OffsetFetchResponseTopic {
    let partition = |(index, value)| {
        let (offset, leader_epoch, metadata, error) = response_fields(value);
        OffsetFetchResponsePartition::default()
            .with_partition_index(index)
            .with_committed_offset(offset)
            .with_committed_leader_epoch(leader_epoch)
            .with_metadata(metadata)
            .with_error_code(error)
    };
    let partitions = partitions.into_iter().map(partition).collect();
    OffsetFetchResponseTopic::default().with_name(topic_name(&name)).with_partitions(partitions)
}

fn group_topic_response((name, partitions): TopicOffsets) -> OffsetFetchResponseTopics {
    let partition = |(index, value)| {
        let (offset, leader_epoch, metadata, error) = response_fields(value);
        OffsetFetchResponsePartitions::default()
            .with_partition_index(index)
            .with_committed_offset(offset)
            .with_committed_leader_epoch(leader_epoch)
            .with_metadata(metadata)
            .with_error_code(error)
    };
    let partitions = partitions.into_iter().map(partition).collect();
    OffsetFetchResponseTopics::default().with_name(topic_name(&name)).with_partitions(partitions)
}
