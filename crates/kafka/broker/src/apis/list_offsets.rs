//! ListOffsets: a log's start, its end as the asker may see it, or the first offset from a time on.

use trace::{EventId, EventKind, Partition};
use wire::kafka::ErrorCode;
use wire::kafka::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use wire::kafka::messages::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use wire::kafka::messages::{ListOffsetsRequest, ListOffsetsResponse};

use super::fetch::READ_COMMITTED;
use crate::Flaw;
use crate::partitions::table::Partitions;
use crate::request::{Context, Reply};
use crate::util::{EARLIEST, LATEST, repeated};

/// Asks for the record with the greatest timestamp (KIP-734).
const MAX_TIMESTAMP: i64 = -3;
/// Asks for the start of what is not in tiered storage (KIP-405), which is all there is here.
const EARLIEST_LOCAL: i64 = -4;
/// Asks for the end of what is in tiered storage.
const LATEST_TIERED: i64 = -5;

/// Who asks, which decides what the end is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Reader {
    Follower,
    /// With `isolation.level=read_committed`.
    OfCommitted,
    OfAll,
}

/// What was found.
struct Found {
    offset: i64,
    timestamp: i64,
    leader_epoch: i32,
}

/// Answers for each partition asked; one that is named twice is refused, since a look for a time reads the log.
pub fn handle(partitions: &Partitions, context: Context, request: &ListOffsetsRequest) -> Reply {
    let follower = request.replica_id.0 >= 0;
    let reader = match request.isolation_level {
        _ if follower => Reader::Follower,
        READ_COMMITTED => Reader::OfCommitted,
        _ => Reader::OfAll,
    };
    let mut cause = context.cause;
    let all = request.topics.iter().flat_map(|topic| topic.partitions.iter().map(move |asked| name(topic, asked)));
    let repeated = repeated(all);
    let topics = request.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|asked| {
            let found = match repeated.contains(&name(topic, asked)) {
                true => Err(ErrorCode::InvalidRequest),
                false => lookup(partitions, topic.name.as_str(), asked, reader),
            };
            if let (false, Ok(found)) = (follower, &found) {
                cause =
                    told(partitions, context, Partition::new(topic.name.as_str(), asked.partition_index), asked, found);
            }
            respond(context, asked.partition_index, found)
        });
        ListOffsetsTopicResponse::default().with_name(topic.name.clone()).with_partitions(partitions.collect())
    });
    (ListOffsetsResponse::default().with_topics(topics.collect()).into(), cause)
}

fn name<'a>(topic: &'a ListOffsetsTopic, asked: &ListOffsetsPartition) -> (&'a str, i32) {
    (topic.name.as_str(), asked.partition_index)
}

/// Says in the trace what a client is told.
fn told(
    partitions: &Partitions,
    context: Context,
    partition: Partition,
    asked: &ListOffsetsPartition,
    found: &Found,
) -> EventId {
    let (asked, offset, leader_epoch) = (asked.timestamp, found.offset, found.leader_epoch);
    let listed = EventKind::OffsetListed { partition, asked, offset, leader_epoch, client: context.peer };
    partitions.local.host.emit(context.cause, listed)
}

fn lookup(
    partitions: &Partitions,
    topic: &str,
    asked: &ListOffsetsPartition,
    reader: Reader,
) -> Result<Found, ErrorCode> {
    let replica = partitions.find_or_error(topic, asked.partition_index)?;
    let offsets = replica.as_leader(asked.current_leader_epoch)?;
    let follower = reader == Reader::Follower;
    let bound = match reader {
        Reader::Follower => offsets.log_end,
        Reader::OfCommitted => offsets.last_stable,
        Reader::OfAll => offsets.high_watermark,
    };
    // A new leader's high watermark lags what its predecessor showed: not before it is past the epoch's start may
    // anybody hear of it (KIP-207).
    let lagging = !follower && offsets.high_watermark < offsets.epoch_start;
    let lagging = lagging && !partitions.local.flaws.has(Flaw::HwBackwardListOffsets);
    let (offset, timestamp) = match asked.timestamp {
        LATEST if lagging => return Err(ErrorCode::OffsetNotAvailable),
        LATEST => (bound, -1),
        EARLIEST | EARLIEST_LOCAL => (offsets.log_start, -1),
        LATEST_TIERED => return Ok(Found { offset: -1, timestamp: -1, leader_epoch: -1 }),
        MAX_TIMESTAMP => match replica.offset_of_max_timestamp()?.filter(|(offset, _)| *offset < bound) {
            Some(found) => found,
            None => return Ok(Found { offset: -1, timestamp: -1, leader_epoch: -1 }),
        },
        timestamp if timestamp < 0 => return Err(ErrorCode::UnsupportedForMessageFormat),
        timestamp => match replica.offset_for_timestamp(timestamp)?.filter(|(offset, _)| *offset < bound) {
            Some(found) => found,
            None if lagging => return Err(ErrorCode::OffsetNotAvailable),
            None => return Ok(Found { offset: -1, timestamp: -1, leader_epoch: -1 }),
        },
    };
    let leader_epoch = if asked.timestamp == LATEST { offsets.leader_epoch } else { replica.epoch_of(offset) };
    Ok(Found { offset, timestamp, leader_epoch })
}

fn respond(context: Context, index: i32, found: Result<Found, ErrorCode>) -> ListOffsetsPartitionResponse {
    let response = ListOffsetsPartitionResponse::default().with_partition_index(index);
    match found {
        Ok(found) => {
            let response = response.with_offset(found.offset).with_timestamp(found.timestamp);
            if context.version >= 4 { response.with_leader_epoch(found.leader_epoch) } else { response }
        }
        Err(error) => {
            // Clients before version 5 do not know this one, and retry that one.
            let old = context.version < 5 && error == ErrorCode::OffsetNotAvailable;
            let error = if old { ErrorCode::LeaderNotAvailable } else { error };
            response.with_error_code(error.code()).with_offset(-1).with_timestamp(-1)
        }
    }
}
