//! ListOffsets: looks up a log's start, its end as visible to the requester, or the first offset at or after a
//! timestamp.

use trace::{EventId, EventKind, Partition};
use wire::kafka::ErrorCode;
use wire::kafka::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use wire::kafka::messages::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use wire::kafka::messages::{ListOffsetsRequest, ListOffsetsResponse};

use super::fetch::READ_COMMITTED;
use crate::Flaw;
use crate::partitions::table::Partitions;
use crate::request::{Context, Reply};
use crate::util::{EARLIEST, LATEST, duplicates};

/// Requests the record with the largest timestamp (KIP-734).
const MAX_TIMESTAMP: i64 = -3;
/// Requests the start of the local log (KIP-405). There is no tiered storage here, so that is the log start.
const EARLIEST_LOCAL: i64 = -4;
/// Requests the last offset in tiered storage.
const LATEST_TIERED: i64 = -5;

/// The kind of requester, which determines the visible end of the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Requester {
    Follower,
    /// A consumer with `isolation.level=read_committed`.
    ReadCommitted,
    ReadUncommitted,
}

struct TimestampAndOffset {
    offset: i64,
    timestamp: i64,
    leader_epoch: i32,
}

/// Looks up each partition. A partition listed twice is rejected, because each timestamp lookup reads the log.
pub fn handle(partitions: &Partitions, context: Context, request: &ListOffsetsRequest) -> Reply {
    let follower = request.replica_id.0 >= 0;
    let requester = match request.isolation_level {
        _ if follower => Requester::Follower,
        READ_COMMITTED => Requester::ReadCommitted,
        _ => Requester::ReadUncommitted,
    };
    let mut cause = context.cause;
    let all =
        request.topics.iter().flat_map(|topic| topic.partitions.iter().map(move |requested| name(topic, requested)));
    let repeated = duplicates(all);
    let topics = request.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|requested| {
            let found = match repeated.contains(&name(topic, requested)) {
                true => Err(ErrorCode::InvalidRequest),
                false if !is_supported(requested.timestamp, context.version) => Err(ErrorCode::UnsupportedVersion),
                false => lookup(partitions, topic.name.as_str(), requested, requester),
            };
            if let (false, Ok(found)) = (follower, &found) {
                cause = emit_listed(
                    partitions,
                    context,
                    Partition::new(topic.name.as_str(), requested.partition_index),
                    requested,
                    found,
                );
            }
            respond(context, requested.partition_index, found)
        });
        ListOffsetsTopicResponse::default().with_name(topic.name.clone()).with_partitions(partitions.collect())
    });
    (ListOffsetsResponse::default().with_topics(topics.collect()).into(), cause)
}

/// Whether this version of the request can carry the timestamp, of which the negative ones have special meanings.
fn is_supported(timestamp: i64, version: i16) -> bool {
    match timestamp {
        0.. | LATEST | EARLIEST => true,
        MAX_TIMESTAMP => version >= 7,
        EARLIEST_LOCAL => version >= 8,
        LATEST_TIERED => version >= 9,
        _ => false,
    }
}

fn name<'a>(topic: &'a ListOffsetsTopic, requested: &ListOffsetsPartition) -> (&'a str, i32) {
    (topic.name.as_str(), requested.partition_index)
}

/// Emits the `OffsetListed` event for a client's lookup.
fn emit_listed(
    partitions: &Partitions,
    context: Context,
    partition: Partition,
    requested: &ListOffsetsPartition,
    found: &TimestampAndOffset,
) -> EventId {
    let (timestamp, offset, leader_epoch) = (requested.timestamp, found.offset, found.leader_epoch);
    let listed = EventKind::OffsetListed { partition, asked: timestamp, offset, leader_epoch, client: context.peer };
    partitions.local.host.emit(context.cause, listed)
}

fn lookup(
    partitions: &Partitions,
    topic: &str,
    requested: &ListOffsetsPartition,
    requester: Requester,
) -> Result<TimestampAndOffset, ErrorCode> {
    let replica = partitions.find_or_error(topic, requested.partition_index)?;
    let offsets = replica.leader_offsets(requested.current_leader_epoch)?;
    let follower = requester == Requester::Follower;
    let bound = match requester {
        Requester::Follower => offsets.log_end,
        Requester::ReadCommitted => offsets.last_stable,
        Requester::ReadUncommitted => offsets.high_watermark,
    };
    // A new leader's high watermark may be lower than the one its predecessor exposed. Clients must not see it until it
    // has reached the start of the epoch (KIP-207).
    let lagging = !follower && offsets.high_watermark < offsets.epoch_start;
    let lagging = lagging && !partitions.local.flaws.is_on(Flaw::HwBackwardListOffsets);
    let (offset, timestamp) = match requested.timestamp {
        LATEST if lagging => return Err(ErrorCode::OffsetNotAvailable),
        LATEST => (bound, -1),
        EARLIEST | EARLIEST_LOCAL => (offsets.log_start, -1),
        LATEST_TIERED => return Ok(TimestampAndOffset { offset: -1, timestamp: -1, leader_epoch: -1 }),
        MAX_TIMESTAMP => match replica.offset_of_max_timestamp()?.filter(|(offset, _)| *offset < bound) {
            Some(found) => found,
            None => return Ok(TimestampAndOffset { offset: -1, timestamp: -1, leader_epoch: -1 }),
        },
        timestamp => match replica.offset_for_timestamp(timestamp)?.filter(|(offset, _)| *offset < bound) {
            Some(found) => found,
            None if lagging => return Err(ErrorCode::OffsetNotAvailable),
            None => return Ok(TimestampAndOffset { offset: -1, timestamp: -1, leader_epoch: -1 }),
        },
    };
    let leader_epoch = if requested.timestamp == LATEST { offsets.leader_epoch } else { replica.epoch_of(offset) };
    Ok(TimestampAndOffset { offset, timestamp, leader_epoch })
}

fn respond(context: Context, index: i32, found: Result<TimestampAndOffset, ErrorCode>) -> ListOffsetsPartitionResponse {
    let response = ListOffsetsPartitionResponse::default().with_partition_index(index);
    match found {
        Ok(found) => {
            let response = response.with_offset(found.offset).with_timestamp(found.timestamp);
            if context.version >= 4 { response.with_leader_epoch(found.leader_epoch) } else { response }
        }
        Err(error) => {
            // Clients before version 5 do not know `OFFSET_NOT_AVAILABLE`, but retry on `LEADER_NOT_AVAILABLE`.
            let needs_downgrade = context.version < 5 && error == ErrorCode::OffsetNotAvailable;
            let error = if needs_downgrade { ErrorCode::LeaderNotAvailable } else { error };
            response.with_error_code(error.code()).with_offset(-1).with_timestamp(-1)
        }
    }
}
