//! Reads whole partitions, for checks of what they contain at the end of a run.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use host::{Address, BoxFuture, Host};
use trace::{Name, Partition};

use crate::config::{ConsumerConfig, Isolation, OffsetReset};
use crate::consumer::{BorrowedRecord, Consumer, PolledRecord};
use crate::error::ClientError;

/// Short, because control records at the end of a log advance the position without making poll return.
const POLL_TIMEOUT: Duration = Duration::from_millis(50);

/// Limits the capacity reserved per partition, since a compacted partition has fewer records than offsets.
const MAX_RESERVED_RECORDS: i64 = 1 << 16;

/// Reads a partition from its start to its end offset at the time of the call. Every record is traced as polled by this
/// host.
///
/// # Errors
/// If the end is not reached within `timeout`, or fetching stops with an error.
pub async fn read_all(
    host: &Host,
    bootstrap: Vec<Address>,
    partition: Partition,
    timeout: Duration,
) -> Result<Vec<PolledRecord>, ClientError> {
    let (records, error) = read_until_error(host, bootstrap, partition, timeout).await;
    error.map_or(Ok(records), Err)
}

/// Reads many partitions to their ends with one consumer. Omits the partitions that stop with an error, or are
/// unfinished after `timeout` without progress.
pub fn read_partitions<'a>(
    host: &'a Host,
    bootstrap: Vec<Address>,
    partitions: &'a [Partition],
    timeout: Duration,
) -> BoxFuture<'a, BTreeMap<Partition, Vec<PolledRecord>>> {
    read_partitions_as(host, bootstrap, partitions, timeout, PolledRecord::clone)
}

/// Like [`read_partitions`], but returns `convert` of each record.
pub fn read_partitions_as<'a, T: 'a>(
    host: &'a Host,
    bootstrap: Vec<Address>,
    partitions: &'a [Partition],
    timeout: Duration,
    convert: fn(&PolledRecord) -> T,
) -> BoxFuture<'a, BTreeMap<Partition, Vec<T>>> {
    read_with(host, bootstrap, partitions, timeout, move |it| convert(&it.to_record()))
}

/// Like [`read_partitions`], but returns each record's [`PolledRecord::identity`].
pub fn read_identities<'a>(
    host: &'a Host,
    bootstrap: Vec<Address>,
    partitions: &'a [Partition],
    timeout: Duration,
) -> BoxFuture<'a, BTreeMap<Partition, Vec<Identity>>> {
    read_with(host, bootstrap, partitions, timeout, |it| (it.receipt.offset, it.receipt.producer, it.receipt.sequence))
}

/// Offset, producer and sequence number, as in [`PolledRecord::identity`].
type Identity = (i64, Name, u64);

fn read_with<'a, T: 'a>(
    host: &'a Host,
    bootstrap: Vec<Address>,
    partitions: &'a [Partition],
    timeout: Duration,
    convert: impl Fn(&BorrowedRecord<'_>) -> T + Copy + 'a,
) -> BoxFuture<'a, BTreeMap<Partition, Vec<T>>> {
    Box::pin(async move {
        let config = ConsumerConfig {
            auto_offset_reset: OffsetReset::Earliest,
            max_poll_records: 10_000,
            ..ConsumerConfig::default()
        };
        let consumer = Consumer::new(host.clone(), bootstrap, config);
        let Ok(ends) = consumer.end_offsets(partitions, timeout).await else { return BTreeMap::new() };
        consumer.assign_partitions(partitions);
        let mut records_by_partition: BTreeMap<Partition, Vec<T>> =
            partitions.iter().map(|partition| (*partition, Vec::new())).collect();
        let mut unfinished: BTreeSet<Partition> = partitions.iter().copied().collect();
        let mut deadline = host.now() + timeout;
        loop {
            let unfinished_before = unfinished.len();
            unfinished
                .retain(|partition| consumer.position(*partition).is_none_or(|position| position < ends[partition]));
            let failed = consumer.errors();
            if unfinished.iter().all(|partition| failed.iter().any(|(other, _)| other == partition))
                || host.now() >= deadline
            {
                break;
            }
            let with_offset =
                |record: &BorrowedRecord<'_>| (record.receipt.partition, record.receipt.offset, convert(record));
            let records = consumer.poll_assigned(deadline.min(host.now() + POLL_TIMEOUT), with_offset).await;
            if !records.is_empty() || unfinished.len() < unfinished_before {
                deadline = host.now() + timeout;
            }
            // A poll returns each partition's records consecutively.
            let mut records = records.into_iter();
            while let Some(&(partition, first, _)) = records.as_slice().first() {
                let count = records.as_slice().iter().take_while(|next| next.0 == partition).count();
                let (partition_records, end) = (records_by_partition.entry(partition).or_default(), ends[&partition]);
                if partition_records.is_empty() {
                    partition_records.reserve(end.saturating_sub(first).clamp(0, MAX_RESERVED_RECORDS) as usize);
                }
                partition_records
                    .extend(records.by_ref().take(count).filter(|(_, offset, _)| *offset < end).map(|(.., it)| it));
            }
        }
        records_by_partition.retain(|partition, _| !unfinished.contains(partition));
        records_by_partition
    })
}

/// Like [`read_all`], but on an error also returns the records read before it.
pub fn read_until_error(
    host: &Host,
    bootstrap: Vec<Address>,
    partition: Partition,
    timeout: Duration,
) -> BoxFuture<'_, (Vec<PolledRecord>, Option<ClientError>)> {
    Box::pin(async move {
        let config = ConsumerConfig { auto_offset_reset: OffsetReset::Earliest, ..ConsumerConfig::default() };
        let (records, end) =
            read_to_end(host, Consumer::new(host.clone(), bootstrap, config), partition, timeout).await;
        (records, end.err())
    })
}

/// Reads a partition with `read_committed`, and without tracing the records as polled. Returns the records, and the last stable
/// offset or the error that ended the read before it.
pub fn read_committed(
    host: &Host,
    bootstrap: Vec<Address>,
    partition: Partition,
    timeout: Duration,
) -> BoxFuture<'_, (Vec<PolledRecord>, Result<i64, ClientError>)> {
    let (auto_offset_reset, isolation) = (OffsetReset::Earliest, Isolation::ReadCommitted);
    let config = ConsumerConfig { auto_offset_reset, isolation, ..ConsumerConfig::default() };
    Box::pin(read_to_end(host, Consumer::new(host.clone(), bootstrap, config).without_events(), partition, timeout))
}

async fn read_to_end(
    host: &Host,
    consumer: Consumer,
    partition: Partition,
    timeout: Duration,
) -> (Vec<PolledRecord>, Result<i64, ClientError>) {
    let deadline = host.now() + timeout;
    let end = match consumer.end_offsets(&[partition], timeout).await {
        Ok(ends) => ends[&partition],
        Err(error) => return (Vec::new(), Err(error)),
    };
    consumer.assign_partitions(&[partition]);
    let mut records = Vec::new();
    while consumer.position(partition).is_none_or(|position| position < end) {
        if let Some((partition, error)) = consumer.errors().first().copied() {
            return (records, Err(ClientError::Consumer { partition, error }));
        }
        let now = host.now();
        if now >= deadline {
            return (records, Err(ClientError::TimedOut));
        }
        records.extend(consumer.poll(POLL_TIMEOUT.min(deadline - now)).await);
    }
    records.retain(|record| record.offset < end);
    (records, Ok(end))
}
