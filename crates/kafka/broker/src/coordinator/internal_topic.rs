//! A topic in which coordinators keep what they know: appended like any producer's batch, and replicated before it counts.

use std::time::Duration;

use bytes::Bytes;
use trace::EventId;
use wire::batch::{Batch, batches};
use wire::kafka::ErrorCode;

use crate::metadata::view::View;
use crate::partitions::append::{AppendInfo, Entry};
use crate::partitions::replica::Replica;
use crate::partitions::table::Partitions;

/// Where a batch goes, and how long it may take until it is replicated.
#[derive(Clone, Copy, Debug)]
pub struct Target<'a> {
    /// The topic.
    pub topic: &'a str,
    /// The partition's index.
    pub index: i32,
    /// -1 to wait until all that are in sync have it.
    pub acks: i16,
    /// How long to wait for them.
    pub patience: Duration,
    /// The leader epoch in which the batch was decided, if it must not be written in another.
    pub decided_in: Option<i32>,
}

/// Appends a batch and waits until it is replicated. Returns also the event that made it so.
///
/// # Errors
/// As Produce would answer.
pub async fn append(
    partitions: &Partitions,
    to: Target<'_>,
    batch: Bytes,
    cause: EventId,
) -> Result<(AppendInfo, EventId), ErrorCode> {
    let host = &partitions.local.host;
    let replica = partitions.find_or_error(to.topic, to.index)?;
    let written = partitions.append(&replica, Entry::Coordinator(batch, to.decided_in), to.acks, cause).await?;
    if to.acks != -1 {
        return Ok((written, written.event));
    }
    let hasty = host.buggify("broker/commit-times-out", cause);
    let patience = if hasty { Duration::ZERO } else { to.patience };
    Ok((written, await_replicas(partitions, &replica, written, patience).await?))
}

/// Waits until what was written is replicated; returns the event that made it so.
///
/// # Errors
/// `REQUEST_TIMED_OUT`, or as Produce would answer.
pub async fn await_replicas(
    partitions: &Partitions,
    replica: &Replica,
    written: AppendInfo,
    patience: Duration,
) -> Result<EventId, ErrorCode> {
    let host = &partitions.local.host;
    let watch = partitions.produce_purgatory.watch(vec![replica.partition]);
    let deadline = host.now() + patience;
    let mut event = written.event;
    loop {
        match replica.ack_outcome(written.last_offset + 1, written.first_epoch) {
            Some(ErrorCode::None) => return Ok(event),
            Some(error) => return Err(error),
            None => match host.timeout(deadline - host.now(), watch.changed()).await {
                Ok(changed) => event = changed,
                Err(_elapsed) => return Err(ErrorCode::RequestTimedOut),
            },
        }
    }
}

/// Reads a partition from its start to its end, and gives `take` each batch; one that cannot be read is left out, as Kafka does. False if no
/// one waits for it any more, or the disk failed.
pub async fn read(
    partitions: &Partitions,
    replica: &Replica,
    most: usize,
    cause: EventId,
    is_awaited: impl Fn() -> bool,
    mut take: impl FnMut(Batch),
) -> bool {
    let host = &partitions.local.host;
    let mut from = 0;
    loop {
        // Others have their turn between two reads; the log may be another broker's then.
        host.yield_now().await;
        if !is_awaited() {
            return false;
        }
        let (start, end) = (replica.log_start(), replica.log_end());
        from = from.max(start);
        if from >= end {
            return true;
        }
        let read = match replica.read(from, most, end, true) {
            Ok(read) => read,
            Err(ErrorCode::OffsetOutOfRange) => return true,
            Err(_) => {
                partitions.disk_failed(replica, cause);
                return false;
            }
        };
        let Some(last) = read.batches.last() else { return true };
        from = last.last_offset + 1;
        host.disk().admit(read.bytes.len()).await;
        batches(read.bytes).filter_map(Result::ok).for_each(&mut take);
    }
}

/// The number of a topic's partitions in the broker's metadata; none if the topic is not there.
pub fn partition_count(view: &View, topic: &str) -> Option<i32> {
    view.cache().topic(topic).map(|topic| i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX))
}

/// The partition of such a topic that keeps a key: Java's `abs(key.hashCode()) % partitions`.
pub fn partition_for(key: &str, partitions: i32) -> i32 {
    let hash = key.encode_utf16().fold(0i32, |hash, unit| hash.wrapping_mul(31).wrapping_add(i32::from(unit)));
    // Kafka's Utils.abs: the sign bit is dropped for the one number that has no absolute value.
    let positive = if hash == i32::MIN { 0 } else { hash.abs() };
    positive % partitions.max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_keys_partition_is_javas_hash_code() {
        // "mail".hashCode() is 3343799, "polygenelubricants".hashCode() is the smallest integer.
        for (key, partitions, expected) in [("", 50, 0), ("mail", 50, 49), ("a", 50, 47), ("polygenelubricants", 50, 0)]
        {
            assert_eq!(partition_for(key, partitions), expected, "{key}");
        }
    }
}
