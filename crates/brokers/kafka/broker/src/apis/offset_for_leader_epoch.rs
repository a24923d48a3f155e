//! OffsetForLeaderEpoch: returns an epoch's end offset in the leader's log, so that a follower can truncate diverging
//! records (KIP-101).

use wire::kafka::ErrorCode;
use wire::kafka::messages::offset_for_leader_epoch_request::OffsetForLeaderPartition;
use wire::kafka::messages::offset_for_leader_epoch_response::{EpochEndOffset, OffsetForLeaderTopicResult};
use wire::kafka::messages::{OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse};

use crate::Flaw;
use crate::partitions::table::Partitions;

/// Responds for each partition with the largest epoch up to the requested one, and its end offset.
pub fn handle(partitions: &Partitions, request: &OffsetForLeaderEpochRequest) -> OffsetForLeaderEpochResponse {
    let topics = request.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|requested| {
            let response = EpochEndOffset::default().with_partition(requested.partition);
            match epoch_end(partitions, topic.topic.as_str(), requested) {
                Ok((epoch, end)) => response.with_leader_epoch(epoch).with_end_offset(end),
                Err(error) => response.with_error_code(error.code()).with_leader_epoch(-1).with_end_offset(-1),
            }
        });
        OffsetForLeaderTopicResult::default().with_topic(topic.topic.clone()).with_partitions(partitions.collect())
    });
    OffsetForLeaderEpochResponse::default().with_topics(topics.collect())
}

fn epoch_end(
    partitions: &Partitions,
    topic: &str,
    requested: &OffsetForLeaderPartition,
) -> Result<(i32, i64), ErrorCode> {
    let replica = partitions.find_or_error(topic, requested.partition)?;
    replica.leader_offsets(requested.current_leader_epoch)?;
    let end = replica.epoch_end(requested.leader_epoch);
    // Before KIP-279 the response had no epoch, so a follower assumed that the end offset belonged to the requested
    // epoch.
    let epoch = if partitions.local.flaws.is_on(Flaw::FastFailoverDivergence) { -1 } else { end.epoch };
    Ok((epoch, end.end_offset))
}
