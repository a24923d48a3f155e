//! Producers: one whose sends are futures, and two that report to a context.

use std::sync::Arc;

use super::client::{Client, ClientContext};
use super::consumer::ConsumerGroupMetadata;
use super::error::KafkaResult;
use super::topic_partition_list::TopicPartitionList;
use super::util::{IntoOpaque, Timeout};

pub mod base_producer;
pub mod future_producer;
mod inner;
mod transactions;

pub use base_producer::{BaseProducer, BaseRecord, DeliveryResult, ThreadedProducer};
pub use future_producer::{DeliveryFuture, FutureProducer, FutureRecord};
#[doc(hidden)]
pub use transactions::Transacting;

/// Hears what became of records.
pub trait ProducerContext<Part: Partitioner = NoCustomPartitioner>: ClientContext {
    /// What a service attaches to its records.
    type DeliveryOpaque: IntoOpaque;

    /// A record has its outcome.
    fn delivery(&self, delivery_result: &DeliveryResult<'_>, delivery_opaque: Self::DeliveryOpaque);

    /// A partitioner of the service's own. It is not asked here: the setting `partitioner` counts.
    fn get_custom_partitioner(&self) -> Option<&Part> {
        None
    }
}

/// Chooses partitions.
pub trait Partitioner {
    /// The partition of a record with this key.
    fn partition(
        &self,
        topic_name: &str,
        key: Option<&[u8]>,
        partition_cnt: i32,
        is_partition_available: impl Fn(i32) -> bool,
    ) -> i32;
}

/// None but librdkafka's own.
#[derive(Clone, Debug)]
pub struct NoCustomPartitioner {}

impl Partitioner for NoCustomPartitioner {
    fn partition(&self, _: &str, _: Option<&[u8]>, _: i32, _: impl Fn(i32) -> bool) -> i32 {
        unreachable!("no one asks it")
    }
}

/// A context that ignores everything.
#[derive(Clone, Debug, Default)]
pub struct DefaultProducerContext;

impl ClientContext for DefaultProducerContext {}

impl ProducerContext for DefaultProducerContext {
    type DeliveryOpaque = ();

    fn delivery(&self, _: &DeliveryResult<'_>, (): ()) {}
}

/// What to throw away; see [`Producer::purge`].
#[derive(Clone, Copy, Debug, Default)]
pub struct PurgeConfig {
    _private: (),
}

impl PurgeConfig {
    /// What waits to be sent.
    #[must_use]
    pub fn queue(self) -> PurgeConfig {
        self
    }

    /// What is on its way.
    #[must_use]
    pub fn inflight(self) -> PurgeConfig {
        self
    }

    /// Without waiting for the outcomes.
    #[must_use]
    pub fn non_blocking(self) -> PurgeConfig {
        self
    }
}

/// What all producers can.
pub trait Producer<C = DefaultProducerContext, Part = NoCustomPartitioner>
where
    Part: Partitioner,
    C: ProducerContext<Part>,
{
    /// Its part that asks about the cluster.
    fn client(&self) -> &Client<C>;

    /// Its context.
    fn context(&self) -> &Arc<C> {
        self.client().context()
    }

    /// How many records have no outcome yet.
    fn in_flight_count(&self) -> i32;

    /// Waits until all records have their outcome. Blocks.
    ///
    /// # Errors
    /// If some have none in time.
    fn flush<T: Into<Timeout>>(&self, timeout: T) -> KafkaResult<()>;

    /// Throws records away. Nothing is thrown away here: what was handed over gets its outcome.
    fn purge(&self, _: PurgeConfig) {}

    /// Its part that works in transactions.
    #[doc(hidden)]
    fn transacting(&self) -> Transacting<'_>;

    /// Begins to work in transactions, as the only producer with its `transactional.id`. Blocks.
    ///
    /// # Errors
    /// If it is not settled in time, or refused.
    fn init_transactions<T: Into<Timeout>>(&self, timeout: T) -> KafkaResult<()> {
        self.transacting().init(timeout.into().duration())
    }

    /// Begins a transaction.
    ///
    /// # Errors
    /// If this is no time for it.
    fn begin_transaction(&self) -> KafkaResult<()> {
        self.transacting().begin()
    }

    /// Commits a group's offsets with the transaction. Blocks.
    ///
    /// # Errors
    /// If it is not settled in time, or refused.
    fn send_offsets_to_transaction<T: Into<Timeout>>(
        &self,
        offsets: &TopicPartitionList,
        cgm: &ConsumerGroupMetadata,
        timeout: T,
    ) -> KafkaResult<()> {
        self.transacting().send_offsets(&offsets.commits(), &cgm.group, timeout.into().duration())
    }

    /// Commits the transaction, when every record has its outcome. Blocks.
    ///
    /// # Errors
    /// If it is not settled in time, refused, or the transaction can only be aborted.
    fn commit_transaction<T: Into<Timeout>>(&self, timeout: T) -> KafkaResult<()> {
        self.transacting().end(true, timeout.into().duration())
    }

    /// Aborts the transaction. Blocks.
    ///
    /// # Errors
    /// If it is not settled in time, or refused.
    fn abort_transaction<T: Into<Timeout>>(&self, timeout: T) -> KafkaResult<()> {
        self.transacting().end(false, timeout.into().duration())
    }
}
