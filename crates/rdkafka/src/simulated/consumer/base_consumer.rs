//! The low-level consumer, which is polled with a blocking call.

use std::fmt;
use std::ops::ControlFlow;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use send_wrapper::SendWrapper;
use trace::Partition;

use super::inner::{ConsumerEvent, ConsumerInner, Lifecycle, Queue};
use super::{Consumer, ConsumerContext, DefaultConsumerContext};
use crate::simulated::blocking::{block_on, blocking, can_block};
use crate::simulated::client::Client;
use crate::simulated::config::{ClientConfig, FromClientConfig, FromClientConfigAndContext};
use crate::simulated::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use crate::simulated::message::BorrowedMessage;
use crate::simulated::types::RDKafkaRespErr;
use crate::simulated::util::Timeout;

/// The timeout of the polls with which rdkafka closes a consumer that is dropped.
const CLOSE_POLL_TIMEOUT: Duration = Duration::from_millis(100);

/// A low-level consumer. Call [`BaseConsumer::poll`] regularly to receive records and run callbacks.
///
/// Dropping the consumer revokes its partitions, commits and leaves the group. The drop waits for that if the task may
/// block.
pub struct BaseConsumer<C: ConsumerContext + 'static = DefaultConsumerContext> {
    client: Arc<Client<C>>,
    inner: SendWrapper<Rc<ConsumerInner>>,
}

impl<C: ConsumerContext + 'static> fmt::Debug for BaseConsumer<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let group_id = self.inner.kafka.group_metadata().map(|metadata| metadata.group.as_str());
        f.debug_struct("BaseConsumer").field("group_id", &group_id).finish_non_exhaustive()
    }
}

impl FromClientConfig for BaseConsumer {
    fn from_config(config: &ClientConfig) -> KafkaResult<BaseConsumer> {
        BaseConsumer::from_config_and_context(config, DefaultConsumerContext)
    }
}

impl<C: ConsumerContext + 'static> FromClientConfigAndContext<C> for BaseConsumer<C> {
    fn from_config_and_context(config: &ClientConfig, context: C) -> KafkaResult<BaseConsumer<C>> {
        let client = Arc::new(Client::new(config, context)?);
        let inner = SendWrapper::new(ConsumerInner::new(config, client.events().clone())?);
        Ok(BaseConsumer { client, inner })
    }
}

impl<C: ConsumerContext + 'static> BaseConsumer<C> {
    pub(super) fn base_client(&self) -> &Client<C> {
        &self.client
    }

    pub(super) fn inner(&self) -> &Rc<ConsumerInner> {
        &self.inner
    }

    /// Returns the next record or error. Returns `None` if nothing arrives within `timeout` or, unless that is
    /// [`Timeout::Never`], after a rebalance or commit callback. Blocks.
    #[track_caller]
    pub fn poll<T: Into<Timeout>>(&self, timeout: T) -> Option<KafkaResult<BorrowedMessage<'_>>> {
        self.poll_queue(None, timeout.into())
    }

    /// Returns an endless iterator that polls without a timeout.
    pub fn iter(&self) -> Iter<'_, C> {
        Iter(self)
    }

    /// Makes a partition's records and errors come from the returned queue. The consumer must still be polled.
    pub fn split_partition_queue(self: &Arc<Self>, topic: &str, partition: i32) -> Option<PartitionQueue<C>> {
        Some(PartitionQueue { consumer: self.clone(), partition: self.split(topic, partition) })
    }

    /// Starts to close the consumer. Poll it until [`BaseConsumer::closed`] returns true.
    ///
    /// # Errors
    /// If the consumer has no `group.id`.
    pub fn close_queue(&self) -> KafkaResult<()> {
        if !self.inner.has_group() {
            return Err(KafkaError::ConsumerQueueClose(RDKafkaErrorCode::UnknownGroup));
        }
        self.inner.begin_close();
        Ok(())
    }

    /// Whether the consumer has finished closing.
    pub fn closed(&self) -> bool {
        self.inner.lifecycle.get() == Lifecycle::Closed
    }

    pub(super) fn split(&self, topic: &str, partition: i32) -> Partition {
        let partition = Partition::new(topic, partition);
        self.inner.kafka.split_partition(partition);
        partition
    }

    #[track_caller]
    fn poll_queue(&self, queue: Queue, timeout: Timeout) -> Option<KafkaResult<BorrowedMessage<'_>>> {
        let host = &self.inner.host;
        let deadline = host.now() + timeout.duration();
        self.inner.begin_poll(queue);
        loop {
            if let Some(error) = self.poll_client_events(queue) {
                return Some(Err(error));
            }
            let event = block_on(host.timeout(deadline.since(host.now()), self.inner.next(queue))).ok()?;
            let is_client_event = matches!(event, ConsumerEvent::ClientEvent);
            match self.handle(event) {
                ControlFlow::Break(result) => return Some(result),
                ControlFlow::Continue(()) if is_client_event || timeout == Timeout::Never => {}
                ControlFlow::Continue(()) => return None,
            }
        }
    }

    /// Waits for the next record or error, and runs the context's callbacks meanwhile. Safe to cancel.
    pub(super) async fn next(&self, queue: Queue) -> KafkaResult<BorrowedMessage<'_>> {
        self.inner.begin_poll(queue);
        loop {
            if let Some(error) = self.poll_client_events(queue) {
                return Err(error);
            }
            if let ControlFlow::Break(result) = self.handle(self.inner.next(queue).await) {
                return result;
            }
        }
    }

    fn poll_client_events(&self, queue: Queue) -> Option<KafkaError> {
        if queue.is_some() {
            return None;
        }
        let error = self.client.events().poll(&**self.context(), |topic| self.inner.is_subscribed_to(topic))?;
        Some(match error.is_fatal {
            true => KafkaError::MessageConsumptionFatal(error.code),
            false => KafkaError::MessageConsumption(error.code),
        })
    }

    /// Runs the event's callback, and breaks with the result for the application if there is one.
    fn handle(&self, event: ConsumerEvent) -> ControlFlow<KafkaResult<BorrowedMessage<'_>>> {
        let context = self.context();
        match event {
            ConsumerEvent::Record(record) => return ControlFlow::Break(Ok(BorrowedMessage::polled(record))),
            ConsumerEvent::Failed(partition, code) => {
                context.error(KafkaError::Global(code), &format!("Fetch from {partition} failed: {code}"));
                return ControlFlow::Break(Err(KafkaError::MessageConsumption(code)));
            }
            ConsumerEvent::EndReached(partition) => {
                let reason = format!("Fetch from {partition} reached end of partition");
                context.error(KafkaError::Global(RDKafkaErrorCode::PartitionEOF), &reason);
                return ControlFlow::Break(Err(KafkaError::PartitionEOF(partition.index)));
            }
            ConsumerEvent::ClientEvent => {}
            ConsumerEvent::Committed(result, offsets) => context.commit_callback(result, &offsets),
            ConsumerEvent::Assign(mut list) => {
                let partitions = list.partitions();
                context.rebalance(self, RDKafkaRespErr::RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS, &mut list);
                self.inner.finish_assignment(&partitions);
            }
            ConsumerEvent::Revoke(mut list) => {
                let partitions = list.partitions();
                context.rebalance(self, RDKafkaRespErr::RD_KAFKA_RESP_ERR__REVOKE_PARTITIONS, &mut list);
                self.inner.finish_revocation(&partitions);
            }
        }
        ControlFlow::Continue(())
    }

    fn close(&self) {
        self.inner.begin_close();
        while !self.closed() {
            self.poll(CLOSE_POLL_TIMEOUT);
        }
    }
}

impl<C: ConsumerContext + 'static> Consumer<C> for BaseConsumer<C> {
    fn base(&self) -> &BaseConsumer<C> {
        self
    }
}

impl<C: ConsumerContext + 'static> Drop for BaseConsumer<C> {
    fn drop(&mut self) {
        if !self.inner.has_group() || self.closed() || self.inner.is_dropped.replace(true) {
            return;
        }
        if can_block() {
            return self.close();
        }
        // After a crash the task never starts, so no callback runs and nothing is committed.
        let consumer = BaseConsumer { client: self.client.clone(), inner: self.inner.clone() };
        self.inner.host.spawn("rdkafka drop", async move { blocking(async move { consumer.close() }).await });
    }
}

/// The queue of one partition, returned by [`BaseConsumer::split_partition_queue`].
pub struct PartitionQueue<C: ConsumerContext + 'static> {
    consumer: Arc<BaseConsumer<C>>,
    partition: Partition,
}

impl<C: ConsumerContext + 'static> PartitionQueue<C> {
    /// Returns the partition's next record or error, or `None` if nothing arrives within `timeout`. Blocks.
    #[track_caller]
    pub fn poll<T: Into<Timeout>>(&self, timeout: T) -> Option<KafkaResult<BorrowedMessage<'_>>> {
        self.consumer.poll_queue(Some(self.partition), timeout.into())
    }
}

/// The endless, blocking iterator returned by [`BaseConsumer::iter`].
pub struct Iter<'a, C: ConsumerContext + 'static>(&'a BaseConsumer<C>);

impl<'a, C: ConsumerContext + 'static> Iterator for Iter<'a, C> {
    type Item = KafkaResult<BorrowedMessage<'a>>;

    #[track_caller]
    fn next(&mut self) -> Option<Self::Item> {
        loop {
            if let Some(polled) = self.0.poll(Timeout::Never) {
                return Some(polled);
            }
        }
    }
}

impl<'a, C: ConsumerContext + 'static> IntoIterator for &'a BaseConsumer<C> {
    type Item = KafkaResult<BorrowedMessage<'a>>;
    type IntoIter = Iter<'a, C>;

    fn into_iter(self) -> Iter<'a, C> {
        self.iter()
    }
}
