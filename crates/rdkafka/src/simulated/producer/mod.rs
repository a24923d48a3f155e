//! Kafka producers. [`FutureProducer`] returns delivery results as futures; [`BaseProducer`] and [`ThreadedProducer`]
//! pass them to a [`ProducerContext`].

use std::sync::Arc;

use super::client::{Client, ClientContext};
use super::consumer::ConsumerGroupMetadata;
use super::error::KafkaResult;
use super::topic_partition_list::TopicPartitionList;
use super::util::{IntoOpaque, Timeout};

pub mod base_producer;
mod errors;
pub mod future_producer;
mod inner;
mod transactions;

pub use base_producer::{BaseProducer, BaseRecord, DeliveryResult, ThreadedProducer};
pub use future_producer::{DeliveryFuture, FutureProducer, FutureRecord};
#[doc(hidden)]
pub use transactions::Transacting;

/// Callbacks for a producer's delivery reports.
pub trait ProducerContext<Part: Partitioner = NoCustomPartitioner>: ClientContext {
    /// The type of the value that is attached to each record and passed back to [`ProducerContext::delivery`].
    type DeliveryOpaque: IntoOpaque;

    /// Called once for each record, when its delivery has succeeded or failed.
    fn delivery(&self, delivery_result: &DeliveryResult<'_>, delivery_opaque: Self::DeliveryOpaque);

    /// Returns a partitioner that replaces the `partitioner` setting.
    fn get_custom_partitioner(&self) -> Option<&Part> {
        None
    }
}

/// The partition of a record that has none yet. A [`Partitioner`] returns it if it cannot choose.
pub const PARTITION_UA: i32 = -1;

/// A custom partitioner. Records without a key reach it only with `sticky.partitioning.linger.ms=0`.
pub trait Partitioner {
    /// Returns the partition for a record with this key.
    fn partition(
        &self,
        topic_name: &str,
        key: Option<&[u8]>,
        partition_cnt: i32,
        is_partition_available: impl Fn(i32) -> bool,
    ) -> i32;
}

/// The default [`Partitioner`] type, which leaves the choice to the `partitioner` setting.
#[derive(Clone, Debug)]
pub struct NoCustomPartitioner {}

impl Partitioner for NoCustomPartitioner {
    fn partition(&self, _: &str, _: Option<&[u8]>, _: i32, _: impl Fn(i32) -> bool) -> i32 {
        unreachable!("a context without a custom partitioner returns none")
    }
}

/// A [`ProducerContext`] that ignores delivery reports.
#[derive(Clone, Debug, Default)]
pub struct DefaultProducerContext;

impl ClientContext for DefaultProducerContext {}

impl ProducerContext for DefaultProducerContext {
    type DeliveryOpaque = ();

    fn delivery(&self, _: &DeliveryResult<'_>, (): ()) {}
}

/// Selects the records that [`Producer::purge`] discards. The default selects none.
#[derive(Clone, Copy, Debug, Default)]
pub struct PurgeConfig {
    queue: bool,
    inflight: bool,
    #[allow(dead_code, reason = "a simulated purge takes no time, so only `Debug` shows this")]
    non_blocking: bool,
}

impl PurgeConfig {
    /// Selects the records that wait to be sent or retried.
    #[must_use]
    pub fn queue(self) -> PurgeConfig {
        PurgeConfig { queue: true, ..self }
    }

    /// Reverts [`PurgeConfig::queue`].
    #[must_use]
    pub fn no_queue(self) -> PurgeConfig {
        PurgeConfig { queue: false, ..self }
    }

    /// Selects the records that were sent but not yet acknowledged. They may still be written.
    #[must_use]
    pub fn inflight(self) -> PurgeConfig {
        PurgeConfig { inflight: true, ..self }
    }

    /// Reverts [`PurgeConfig::inflight`].
    #[must_use]
    pub fn no_inflight(self) -> PurgeConfig {
        PurgeConfig { inflight: false, ..self }
    }

    /// Makes the purge return without waiting for it to complete.
    #[must_use]
    pub fn non_blocking(self) -> PurgeConfig {
        PurgeConfig { non_blocking: true, ..self }
    }

    /// Reverts [`PurgeConfig::non_blocking`].
    #[must_use]
    pub fn blocking(self) -> PurgeConfig {
        PurgeConfig { non_blocking: false, ..self }
    }
}

/// The operations that all producers support.
pub trait Producer<C = DefaultProducerContext, Part = NoCustomPartitioner>
where
    Part: Partitioner,
    C: ProducerContext<Part>,
{
    /// Returns the underlying client, which fetches metadata and watermarks.
    fn client(&self) -> &Client<C>;

    /// Returns the context that the producer was created with.
    fn context(&self) -> &Arc<C> {
        self.client().context()
    }

    /// Returns the number of records whose delivery result has not been reported yet.
    fn in_flight_count(&self) -> i32;

    /// Polls, in steps of 100 ms, until the delivery of every record has been reported. Blocks.
    ///
    /// # Errors
    /// If records are still in flight at the timeout.
    #[track_caller]
    fn flush<T: Into<Timeout>>(&self, timeout: T) -> KafkaResult<()>;

    /// Fails the selected records with `PurgeQueue` or `PurgeInflight`. A later `poll` or `flush` reports them.
    fn purge(&self, flags: PurgeConfig);

    /// Returns the implementation of the transactional calls.
    #[doc(hidden)]
    fn transacting(&self) -> Transacting<'_>;

    /// Prepares the producer for transactions, and fences earlier producers with the same `transactional.id`. Blocks.
    ///
    /// # Errors
    /// If the request times out or is rejected.
    #[track_caller]
    fn init_transactions<T: Into<Timeout>>(&self, timeout: T) -> KafkaResult<()> {
        self.transacting().init(timeout.into().duration())
    }

    /// Begins a transaction.
    ///
    /// # Errors
    /// If the producer's state does not allow it, for example because a transaction is already open.
    fn begin_transaction(&self) -> KafkaResult<()> {
        self.transacting().begin()
    }

    /// Adds a consumer group's offsets to the transaction, so that they are committed with it. Blocks.
    ///
    /// # Errors
    /// If the request times out or is rejected.
    #[track_caller]
    fn send_offsets_to_transaction<T: Into<Timeout>>(
        &self,
        offsets: &TopicPartitionList,
        cgm: &ConsumerGroupMetadata,
        timeout: T,
    ) -> KafkaResult<()> {
        self.transacting().send_offsets(&offsets.commit_offsets(), &cgm.group, timeout.into().duration())
    }

    /// Flushes all records, then commits the transaction. Blocks.
    ///
    /// # Errors
    /// If the request times out or is rejected, or the transaction has failed and must be aborted.
    #[track_caller]
    fn commit_transaction<T: Into<Timeout>>(&self, timeout: T) -> KafkaResult<()> {
        self.transacting().commit(timeout.into().duration())
    }

    /// Purges the queued records, waits until all delivery reports have been served, and aborts the transaction. Blocks.
    /// A [`BaseProducer`] is not polled meanwhile.
    ///
    /// # Errors
    /// If the request times out or is rejected.
    #[track_caller]
    fn abort_transaction<T: Into<Timeout>>(&self, timeout: T) -> KafkaResult<()> {
        self.transacting().abort(timeout.into().duration())
    }
}
