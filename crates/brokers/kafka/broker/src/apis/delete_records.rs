//! DeleteRecords: deletes the records below an offset on the leader, and responds once every live replica has done so
//! (KIP-107).

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use trace::EventId;
use wire::kafka::ErrorCode;
use wire::kafka::messages::delete_records_response::{DeleteRecordsPartitionResult, DeleteRecordsTopicResult};
use wire::kafka::messages::{DeleteRecordsRequest, DeleteRecordsResponse, TopicName};

use crate::partitions::replica::Replica;
use crate::partitions::table::Partitions;
use crate::request::{Context, Reply};
use crate::util::is_internal;

/// One partition of the request, with the log start offset that every replica must reach.
struct PartitionDeletion<'a> {
    topic: &'a TopicName,
    index: i32,
    deleted: Result<(Rc<Replica>, i64), ErrorCode>,
}

impl PartitionDeletion<'_> {
    /// The partition's low watermark once it has reached that offset, or its error. `None` while followers are behind.
    fn outcome(&self, partitions: &Partitions) -> Option<Result<i64, ErrorCode>> {
        match &self.deleted {
            Err(error) => Some(Err(*error)),
            Ok((replica, required)) => match partitions.low_watermark(replica) {
                Ok(low) if low < *required => None,
                outcome => Some(outcome),
            },
        }
    }
}

pub async fn handle(partitions: &Partitions, context: Context, request: &DeleteRecordsRequest) -> Reply {
    let requested =
        request.topics.iter().flat_map(|topic| topic.partitions.iter().map(move |part| (&topic.name, part)));
    let parts: Vec<PartitionDeletion> = requested
        .map(|(topic, part)| {
            let deleted = delete(partitions, topic, (part.partition_index, part.offset), context.cause);
            PartitionDeletion { topic, index: part.partition_index, deleted }
        })
        .collect();
    let (outcomes, cause) = await_low_watermarks(partitions, &parts, request.timeout_ms, context.cause).await;
    let mut topics: BTreeMap<&TopicName, Vec<DeleteRecordsPartitionResult>> = BTreeMap::new();
    for (part, outcome) in parts.iter().zip(outcomes) {
        let result = DeleteRecordsPartitionResult::default().with_partition_index(part.index);
        topics.entry(part.topic).or_default().push(match outcome {
            Ok(low_watermark) => result.with_low_watermark(low_watermark),
            Err(error) => result.with_low_watermark(-1).with_error_code(error.code()),
        });
    }
    let topics = topics.into_iter().map(|(name, partitions)| {
        DeleteRecordsTopicResult::default().with_name(name.clone()).with_partitions(partitions)
    });
    (DeleteRecordsResponse::default().with_topics(topics.collect()).into(), cause)
}

fn delete(
    partitions: &Partitions,
    topic: &TopicName,
    (index, offset): (i32, i64),
    cause: EventId,
) -> Result<(Rc<Replica>, i64), ErrorCode> {
    if is_internal(topic.as_str()) {
        return Err(ErrorCode::InvalidTopic);
    }
    let replica = partitions.find_or_error(topic.as_str(), index)?;
    let start = partitions.delete_records(&replica, offset, cause)?;
    Ok((replica, start))
}

/// Waits until every partition has an outcome or the request times out. Also returns the event that ended the wait.
async fn await_low_watermarks(
    partitions: &Partitions,
    parts: &[PartitionDeletion<'_>],
    timeout_ms: i32,
    mut cause: EventId,
) -> (Vec<Result<i64, ErrorCode>>, EventId) {
    let host = &partitions.local.host;
    let watched = parts.iter().filter_map(|part| Some(part.deleted.as_ref().ok()?.0.partition));
    let watch = partitions.delete_records_purgatory.watch(watched.collect());
    let deadline = host.now() + Duration::from_millis(u64::try_from(timeout_ms).unwrap_or(0));
    loop {
        let outcomes: Vec<Option<_>> = parts.iter().map(|part| part.outcome(partitions)).collect();
        let is_complete = outcomes.iter().all(Option::is_some);
        if is_complete || host.now() >= deadline {
            let outcomes = outcomes.into_iter().map(|outcome| outcome.unwrap_or(Err(ErrorCode::RequestTimedOut)));
            return (outcomes.collect(), cause);
        }
        if let Ok(changed) = host.timeout(deadline - host.now(), watch.changed()).await {
            cause = changed;
        }
    }
}
