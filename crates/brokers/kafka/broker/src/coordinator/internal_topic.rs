//! Reads and writes the coordinators' internal topics. A write takes effect only once it is replicated.

use std::time::Duration;

use bytes::Bytes;
use trace::EventId;
use wire::batch::{Batch, batches};
use wire::kafka::ErrorCode;

use crate::metadata::view::MetadataView;
use crate::partitions::append::{AppendInfo, Entry};
use crate::partitions::replica::Replica;
use crate::partitions::table::Partitions;

/// The destination and the acknowledgement options of an append.
#[derive(Clone, Copy, Debug)]
pub struct AppendTarget<'a> {
    pub topic: &'a str,
    pub index: i32,
    /// -1 waits for all in-sync replicas.
    pub acks: i16,
    /// How long to wait for replication.
    pub timeout: Duration,
    /// If set, the append fails in any other leader epoch.
    pub required_leader_epoch: Option<i32>,
}

/// Appends a batch and, with `acks` -1, waits until it is replicated. Also returns the event that completed it.
///
/// # Errors
/// Those of Produce.
pub async fn append(
    partitions: &Partitions,
    to: AppendTarget<'_>,
    batch: Bytes,
    cause: EventId,
) -> Result<(AppendInfo, EventId), ErrorCode> {
    let host = &partitions.local.host;
    let replica = partitions.find_or_error(to.topic, to.index)?;
    let written =
        partitions.append(&replica, Entry::Coordinator(batch, to.required_leader_epoch), to.acks, cause).await?;
    if to.acks != -1 {
        return Ok((written, written.event));
    }
    let force_timeout = host.buggify("broker/commit-times-out", cause);
    let timeout = if force_timeout { Duration::ZERO } else { to.timeout };
    Ok((written, await_replicas(partitions, &replica, written, timeout).await?))
}

/// Waits until an append is replicated, and returns the event that completed it.
///
/// # Errors
/// `REQUEST_TIMED_OUT`, or those of Produce.
pub async fn await_replicas(
    partitions: &Partitions,
    replica: &Replica,
    written: AppendInfo,
    timeout: Duration,
) -> Result<EventId, ErrorCode> {
    let host = &partitions.local.host;
    let watch = partitions.produce_purgatory.watch(vec![replica.partition]);
    let times_out = host.buggify("errors/coordinator-replication", written.event);
    let deadline = if times_out { host.now() } else { host.now() + timeout };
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

/// Reads a whole partition and calls `on_batch` for each batch. Skips unreadable batches, as Kafka does. Returns false
/// if the load is obsolete or the disk failed.
pub async fn read(
    partitions: &Partitions,
    replica: &Replica,
    max_bytes: usize,
    cause: EventId,
    is_current: impl Fn() -> bool,
    mut on_batch: impl FnMut(Batch),
) -> bool {
    let host = &partitions.local.host;
    let mut from = 0;
    loop {
        // Lets other tasks run between reads. Leadership may move meanwhile.
        host.yield_now().await;
        if !is_current() {
            return false;
        }
        let (start, end) = (replica.log_start(), replica.log_end());
        from = from.max(start);
        if from >= end {
            return true;
        }
        let read = match replica.read(from, max_bytes, end, true) {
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
        batches(read.bytes).filter_map(Result::ok).for_each(&mut on_batch);
    }
}

/// The number of a topic's partitions in the broker's metadata; `None` if the topic is not there.
pub fn partition_count(view: &MetadataView, topic: &str) -> Option<i32> {
    view.cache().topic(topic).map(|topic| i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX))
}

/// The partition that owns a group id or transactional id: Java's `abs(key.hashCode()) % partitions`.
pub fn partition_for(key: &str, partitions: i32) -> i32 {
    let hash = key.encode_utf16().fold(0i32, |hash, unit| hash.wrapping_mul(31).wrapping_add(i32::from(unit)));
    // Like Kafka's `Utils.abs`, which maps `i32::MIN` to 0.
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
