//! The asynchronous consumer, which yields records as a stream.

use std::marker::PhantomData;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use futures_core::Stream;
use send_wrapper::SendWrapper;
use trace::Partition;

use super::base_consumer::BaseConsumer;
use super::inner::Queue;
use super::{Consumer, ConsumerContext, DefaultConsumerContext};
use crate::simulated::config::{ClientConfig, FromClientConfig, FromClientConfigAndContext};
use crate::simulated::error::{KafkaError, KafkaResult};
use crate::simulated::message::BorrowedMessage;
use crate::simulated::util::DefaultRuntime;

/// An asynchronous consumer. Receive records with [`StreamConsumer::recv`] or [`StreamConsumer::stream`].
pub struct StreamConsumer<C = DefaultConsumerContext, R = DefaultRuntime>
where
    C: ConsumerContext + 'static,
{
    base: BaseConsumer<C>,
    marker: PhantomData<fn() -> R>,
}

impl<R> FromClientConfig for StreamConsumer<DefaultConsumerContext, R> {
    fn from_config(config: &ClientConfig) -> KafkaResult<Self> {
        StreamConsumer::from_config_and_context(config, DefaultConsumerContext)
    }
}

impl<C: ConsumerContext + 'static, R> FromClientConfigAndContext<C> for StreamConsumer<C, R> {
    fn from_config_and_context(config: &ClientConfig, context: C) -> KafkaResult<Self> {
        Ok(StreamConsumer { base: BaseConsumer::from_config_and_context(config, context)?, marker: PhantomData })
    }
}

impl<C: ConsumerContext + 'static, R> StreamConsumer<C, R> {
    /// Returns a stream of the consumer's records.
    pub fn stream(&self) -> MessageStream<'_, C> {
        MessageStream { base: &self.base, queue: None, next: None }
    }

    /// Waits for the next record. Safe to cancel.
    ///
    /// # Errors
    /// For every error event: an unreachable broker, a missing topic, an exceeded `max.poll.interval.ms`, a partition
    /// that fails. The consumer continues after all but [`KafkaError::MessageConsumptionFatal`].
    pub async fn recv(&self) -> Result<BorrowedMessage<'_>, KafkaError> {
        SendWrapper::new(self.base.next(None)).await
    }

    /// Makes a partition's records and errors come from the returned queue. The consumer must still be polled.
    pub fn split_partition_queue(self: &Arc<Self>, topic: &str, partition: i32) -> Option<StreamPartitionQueue<C, R>> {
        Some(StreamPartitionQueue { consumer: self.clone(), partition: self.base.split(topic, partition) })
    }
}

/// The queue of one partition, returned by [`StreamConsumer::split_partition_queue`].
pub struct StreamPartitionQueue<C: ConsumerContext + 'static, R = DefaultRuntime> {
    consumer: Arc<StreamConsumer<C, R>>,
    partition: Partition,
}

impl<C: ConsumerContext + 'static, R> StreamPartitionQueue<C, R> {
    /// Returns a stream of the partition's records.
    pub fn stream(&self) -> MessageStream<'_, C> {
        MessageStream { base: &self.consumer.base, queue: Some(self.partition), next: None }
    }

    /// Waits for the partition's next record. Safe to cancel.
    ///
    /// # Errors
    /// If consuming from the partition fails, or at its end with `enable.partition.eof`.
    pub async fn recv(&self) -> Result<BorrowedMessage<'_>, KafkaError> {
        SendWrapper::new(self.consumer.base.next(Some(self.partition))).await
    }
}

impl<C: ConsumerContext + 'static, R> Consumer<C> for StreamConsumer<C, R> {
    fn base(&self) -> &BaseConsumer<C> {
        &self.base
    }
}

type NextMessageFuture<'a> = SendWrapper<Pin<Box<dyn Future<Output = KafkaResult<BorrowedMessage<'a>>> + 'a>>>;

/// The endless stream of records returned by [`StreamConsumer::stream`].
pub struct MessageStream<'a, C: ConsumerContext + 'static> {
    base: &'a BaseConsumer<C>,
    queue: Queue,
    next: Option<NextMessageFuture<'a>>,
}

impl<'a, C: ConsumerContext + 'static> Stream for MessageStream<'a, C> {
    type Item = KafkaResult<BorrowedMessage<'a>>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let (base, queue) = (self.base, self.queue);
        let next = self.next.get_or_insert_with(|| SendWrapper::new(Box::pin(base.next(queue))));
        let polled = next.as_mut().poll(cx);
        if polled.is_ready() {
            self.next = None;
        }
        polled.map(Some)
    }
}
