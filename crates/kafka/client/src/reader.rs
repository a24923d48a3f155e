//! Reading a whole partition, for whoever wants to see what is in the end.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use host::{Address, Host, Later};
use trace::{Name, Partition};

use crate::config::{ConsumerConfig, OffsetReset};
use crate::consumer::{Consumer, Delivered, PolledRecord};
use crate::error::ClientError;

/// Short waits: a log that ends with control records moves the position without a record to return.
const POLL: Duration = Duration::from_millis(50);

/// Memory is reserved for at most so many records of a partition: a compacted one has fewer records than offsets.
const MOST_EXPECTED: i64 = 1 << 16;

/// Reads a partition from its start to what is its end when this is called. Every record is recorded as polled by this host.
///
/// # Errors
/// If the end is not reached within `timeout`, or the partition cannot be read on.
pub async fn read_all(
    host: &Host,
    bootstrap: Vec<Address>,
    partition: Partition,
    timeout: Duration,
) -> Result<Vec<PolledRecord>, ClientError> {
    let (records, error) = read_far(host, bootstrap, partition, timeout).await;
    error.map_or(Ok(records), Err)
}

/// Reads many partitions at once, each as [`read_far`] does. Those of which nothing new comes within `timeout` are left out.
pub fn read_together<'a>(
    host: &'a Host,
    bootstrap: Vec<Address>,
    partitions: &'a [Partition],
    timeout: Duration,
) -> Later<'a, BTreeMap<Partition, Vec<PolledRecord>>> {
    read_together_as(host, bootstrap, partitions, timeout, PolledRecord::clone)
}

/// The same, with what `of` returns of each record in its place.
pub fn read_together_as<'a, T: 'a>(
    host: &'a Host,
    bootstrap: Vec<Address>,
    partitions: &'a [Partition],
    timeout: Duration,
    of: fn(&PolledRecord) -> T,
) -> Later<'a, BTreeMap<Partition, Vec<T>>> {
    read_with(host, bootstrap, partitions, timeout, move |it| of(&it.to_record()))
}

/// The same, with each record's [`PolledRecord::identity`] in its place.
pub fn read_identities<'a>(
    host: &'a Host,
    bootstrap: Vec<Address>,
    partitions: &'a [Partition],
    timeout: Duration,
) -> Later<'a, BTreeMap<Partition, Vec<Identity>>> {
    read_with(host, bootstrap, partitions, timeout, |it| (it.receipt.offset, it.receipt.producer, it.receipt.sequence))
}

/// See [`PolledRecord::identity`].
type Identity = (i64, Name, u64);

fn read_with<'a, T: 'a>(
    host: &'a Host,
    bootstrap: Vec<Address>,
    partitions: &'a [Partition],
    timeout: Duration,
    of: impl Fn(&Delivered<'_>) -> T + Copy + 'a,
) -> Later<'a, BTreeMap<Partition, Vec<T>>> {
    Box::pin(async move {
        let config = ConsumerConfig {
            auto_offset_reset: OffsetReset::Earliest,
            max_poll_records: 10_000,
            ..ConsumerConfig::default()
        };
        let consumer = Consumer::new(host.clone(), bootstrap, config);
        let Ok(ends) = consumer.end_offsets(partitions, timeout).await else { return BTreeMap::new() };
        consumer.assign_partitions(partitions);
        let mut read: BTreeMap<Partition, Vec<T>> =
            partitions.iter().map(|partition| (*partition, Vec::new())).collect();
        let mut open: BTreeSet<Partition> = partitions.iter().copied().collect();
        let mut deadline = host.now() + timeout;
        loop {
            let before = open.len();
            open.retain(|partition| consumer.position(*partition).is_none_or(|position| position < ends[partition]));
            let stuck = consumer.errors();
            if open.iter().all(|partition| stuck.iter().any(|(other, _)| other == partition)) || host.now() >= deadline
            {
                break;
            }
            let placed = |record: &Delivered<'_>| (record.receipt.partition, record.receipt.offset, of(record));
            let records = consumer.poll_assigned(deadline.min(host.now() + POLL), placed).await;
            if !records.is_empty() || open.len() < before {
                deadline = host.now() + timeout;
            }
            // Records of one partition come one after the other.
            let mut records = records.into_iter();
            while let Some(&(partition, first, _)) = records.as_slice().first() {
                let count = records.as_slice().iter().take_while(|next| next.0 == partition).count();
                let (own, end) = (read.entry(partition).or_default(), ends[&partition]);
                if own.is_empty() {
                    own.reserve(end.saturating_sub(first).clamp(0, MOST_EXPECTED) as usize);
                }
                own.extend(records.by_ref().take(count).filter(|(_, offset, _)| *offset < end).map(|(.., it)| it));
            }
        }
        read.retain(|partition, _| !open.contains(partition));
        read
    })
}

/// The same, as far as the partition can be read: what came, and why there is no more if that is not all.
pub fn read_far(
    host: &Host,
    bootstrap: Vec<Address>,
    partition: Partition,
    timeout: Duration,
) -> Later<'_, (Vec<PolledRecord>, Option<ClientError>)> {
    Box::pin(async move {
        let deadline = host.now() + timeout;
        let config = ConsumerConfig { auto_offset_reset: OffsetReset::Earliest, ..ConsumerConfig::default() };
        let consumer = Consumer::new(host.clone(), bootstrap, config);
        let end = match consumer.end_offsets(&[partition], timeout).await {
            Ok(ends) => ends[&partition],
            Err(error) => return (Vec::new(), Some(error)),
        };
        consumer.assign_partitions(&[partition]);
        let mut records = Vec::new();
        while consumer.position(partition).is_none_or(|position| position < end) {
            if let Some((partition, error)) = consumer.errors().first().copied() {
                return (records, Some(ClientError::Consumer { partition, error }));
            }
            let now = host.now();
            if now >= deadline {
                return (records, Some(ClientError::TimedOut));
            }
            records.extend(consumer.poll(POLL.min(deadline - now)).await);
        }
        records.retain(|record| record.offset < end);
        (records, None)
    })
}
