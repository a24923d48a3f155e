//! The producers that pass delivery reports to a [`ProducerContext`], either when polled or automatically.

use std::fmt;
use std::marker::PhantomData;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use send_wrapper::SendWrapper;

use super::inner::ProducerHandle;
use super::{
    DefaultProducerContext, NoCustomPartitioner, Partitioner, Producer, ProducerContext, PurgeConfig, Transacting,
};
use crate::simulated::blocking::can_block;
use crate::simulated::client::Client;
use crate::simulated::config::{ClientConfig, FromClientConfig, FromClientConfigAndContext};
use crate::simulated::error::{KafkaError, KafkaResult};
use crate::simulated::message::{BorrowedMessage, OwnedHeaders, OwnedMessage, Timestamp, ToBytes};
use crate::simulated::util::{IntoOpaque, Timeout};

/// A delivery report: the record with its partition and offset, or the error with the record. After some errors, such
/// as a timeout, the record may still have been written.
pub type DeliveryResult<'a> = Result<BorrowedMessage<'a>, (KafkaError, BorrowedMessage<'a>)>;

/// A record for [`BaseProducer::send`] or [`ThreadedProducer::send`].
#[derive(Debug)]
pub struct BaseRecord<'a, K: ToBytes + ?Sized = (), P: ToBytes + ?Sized = (), D: IntoOpaque = ()> {
    /// The destination topic.
    pub topic: &'a str,
    /// The destination partition. With `None`, the partitioner chooses.
    pub partition: Option<i32>,
    /// The record's value, or `None` for null.
    pub payload: Option<&'a P>,
    /// The record's key, or `None` for null.
    pub key: Option<&'a K>,
    /// The timestamp in milliseconds since the Unix epoch. With `None` or 0, the time of sending.
    pub timestamp: Option<i64>,
    /// The record's headers, if any.
    pub headers: Option<OwnedHeaders>,
    /// A value that is passed back with the delivery report.
    pub delivery_opaque: D,
}

impl<'a, K: ToBytes + ?Sized, P: ToBytes + ?Sized, D: IntoOpaque> BaseRecord<'a, K, P, D> {
    /// Creates an empty record for `topic`, with a value to pass back in the delivery report.
    pub fn with_opaque_to(topic: &'a str, delivery_opaque: D) -> Self {
        let (partition, payload, key, timestamp, headers) = (None, None, None, None, None);
        BaseRecord { topic, partition, payload, key, timestamp, headers, delivery_opaque }
    }

    /// Sets the destination partition.
    #[must_use]
    pub fn partition(self, partition: i32) -> Self {
        BaseRecord { partition: Some(partition), ..self }
    }

    /// Sets the record's value.
    #[must_use]
    pub fn payload(self, payload: &'a P) -> Self {
        BaseRecord { payload: Some(payload), ..self }
    }

    /// Sets the record's key.
    #[must_use]
    pub fn key(self, key: &'a K) -> Self {
        BaseRecord { key: Some(key), ..self }
    }

    /// Sets the timestamp, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn timestamp(self, timestamp: i64) -> Self {
        BaseRecord { timestamp: Some(timestamp), ..self }
    }

    /// Sets the record's headers.
    #[must_use]
    pub fn headers(self, headers: OwnedHeaders) -> Self {
        BaseRecord { headers: Some(headers), ..self }
    }

    /// Sets the destination topic.
    #[must_use]
    pub fn topic(self, topic: &'a str) -> Self {
        BaseRecord { topic, ..self }
    }

    /// Sets the value that is passed back with the delivery report.
    #[must_use]
    pub fn delivery_opaque(self, delivery_opaque: D) -> Self {
        BaseRecord { delivery_opaque, ..self }
    }

    pub(super) fn message(&self, timestamp: Timestamp) -> OwnedMessage {
        OwnedMessage::new(
            self.payload.map(|payload| payload.to_bytes().to_vec()),
            self.key.map(|key| key.to_bytes().to_vec()),
            self.topic.to_owned(),
            timestamp,
            self.partition.unwrap_or(-1),
            0,
            self.headers.clone(),
        )
    }
}

impl<'a, K: ToBytes + ?Sized, P: ToBytes + ?Sized> BaseRecord<'a, K, P, ()> {
    /// Creates an empty record for `topic`.
    pub fn to(topic: &'a str) -> Self {
        BaseRecord::with_opaque_to(topic, ())
    }
}

/// The error of `send`, which returns the record to the caller.
type RejectedRecord<'a, K, P, D> = (KafkaError, BaseRecord<'a, K, P, D>);

/// A low-level producer. Call [`BaseProducer::poll`] regularly to receive delivery reports. Dropping the producer purges
/// its records, so call [`Producer::flush`] first.
pub struct BaseProducer<C = DefaultProducerContext, Part = NoCustomPartitioner>
where
    Part: Partitioner,
    C: ProducerContext<Part> + 'static,
{
    inner: SendWrapper<ProducerHandle>,
    client: Client<C>,
    marker: PhantomData<fn() -> Part>,
}

impl<C: ProducerContext<Part> + 'static, Part: Partitioner> fmt::Debug for BaseProducer<C, Part> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BaseProducer").finish_non_exhaustive()
    }
}

impl FromClientConfig for BaseProducer<DefaultProducerContext> {
    fn from_config(config: &ClientConfig) -> KafkaResult<Self> {
        BaseProducer::from_config_and_context(config, DefaultProducerContext)
    }
}

impl<C: ProducerContext<Part> + 'static, Part: Partitioner> FromClientConfigAndContext<C> for BaseProducer<C, Part> {
    fn from_config_and_context(config: &ClientConfig, context: C) -> KafkaResult<Self> {
        let client = Client::new(config, context)?;
        let inner = ProducerHandle::new(config, &client)?;
        let context = client.context().clone();
        if context.get_custom_partitioner().is_some() {
            inner.kafka().set_partitioner(Rc::new(move |topic, key, count, is_available| {
                let partitioner = context.get_custom_partitioner().expect("the context keeps its custom partitioner");
                partitioner.partition(topic.as_str(), key, count, is_available)
            }));
        }
        Ok(BaseProducer { inner: SendWrapper::new(inner), client, marker: PhantomData })
    }
}

impl<C: ProducerContext<Part> + 'static, Part: Partitioner> BaseProducer<C, Part> {
    /// Queues a record for sending. The context receives the delivery report during a later `poll` or `flush`.
    ///
    /// # Errors
    /// If the queue is full, the record is too large, its topic or partition is known not to exist, no transaction is
    /// open, or the producer has a fatal error.
    #[allow(clippy::result_large_err, reason = "rdkafka's interface")]
    pub fn send<'a, K, P>(
        &self,
        record: BaseRecord<'a, K, P, C::DeliveryOpaque>,
    ) -> Result<(), RejectedRecord<'a, K, P, C::DeliveryOpaque>>
    where
        K: ToBytes + ?Sized,
        P: ToBytes + ?Sized,
    {
        let timestamp = record.timestamp.filter(|timestamp| *timestamp != 0);
        let set_callback =
            match self.inner.send(record.message(timestamp.map_or_else(Timestamp::now, Timestamp::CreateTime))) {
                Ok(set_callback) => set_callback,
                Err(error) => return Err((error, record)),
            };
        let (context, opaque) = (self.client.context().clone(), record.delivery_opaque);
        set_callback(Box::new(move |message, error| {
            let message = BorrowedMessage::sent(message);
            let result = match error {
                None => Ok(message),
                Some(code) => Err((KafkaError::MessageProduction(code), message)),
            };
            context.delivery(&result, opaque);
        }));
        Ok(())
    }

    /// Passes delivery reports and errors to the context, for the whole of `timeout`. Blocks.
    #[track_caller]
    pub fn poll<T: Into<Timeout>>(&self, timeout: T) {
        self.inner.poll(timeout.into().duration());
    }
}

impl<C: ProducerContext<Part> + 'static, Part: Partitioner> Producer<C, Part> for BaseProducer<C, Part> {
    fn client(&self) -> &Client<C> {
        &self.client
    }

    fn transacting(&self) -> Transacting<'_> {
        Transacting(&self.inner)
    }

    fn in_flight_count(&self) -> i32 {
        i32::try_from(self.inner.in_flight()).unwrap_or(i32::MAX)
    }

    fn flush<T: Into<Timeout>>(&self, timeout: T) -> KafkaResult<()> {
        self.inner.flush(timeout.into().duration())
    }

    fn purge(&self, flags: PurgeConfig) {
        if flags.queue {
            self.inner.kafka().purge_queue();
        }
        if flags.inflight {
            self.inner.kafka().purge_in_flight();
        }
    }
}

/// A producer that passes delivery reports to its context without being polled. Clones share the same producer.
/// Dropping the last one purges the records that have no delivery report within up to 100 ms.
pub struct ThreadedProducer<C, Part: Partitioner = NoCustomPartitioner>
where
    C: ProducerContext<Part> + 'static,
{
    producer: Arc<BaseProducer<C, Part>>,
}

impl FromClientConfig for ThreadedProducer<DefaultProducerContext> {
    fn from_config(config: &ClientConfig) -> KafkaResult<Self> {
        ThreadedProducer::from_config_and_context(config, DefaultProducerContext)
    }
}

impl<C, Part> FromClientConfigAndContext<C> for ThreadedProducer<C, Part>
where
    C: ProducerContext<Part> + 'static,
    Part: Partitioner,
{
    fn from_config_and_context(config: &ClientConfig, context: C) -> KafkaResult<Self> {
        let producer = BaseProducer::from_config_and_context(config, context)?;
        producer.inner.start_polling();
        Ok(ThreadedProducer { producer: Arc::new(producer) })
    }
}

impl<C: ProducerContext<Part> + 'static, Part: Partitioner> ThreadedProducer<C, Part> {
    /// Queues a record for sending. The context receives the delivery report automatically.
    ///
    /// # Errors
    /// If the queue is full, the record is too large, its topic or partition is known not to exist, no transaction is
    /// open, or the producer has a fatal error.
    #[allow(clippy::result_large_err, reason = "rdkafka's interface")]
    pub fn send<'a, K, P>(
        &self,
        record: BaseRecord<'a, K, P, C::DeliveryOpaque>,
    ) -> Result<(), RejectedRecord<'a, K, P, C::DeliveryOpaque>>
    where
        K: ToBytes + ?Sized,
        P: ToBytes + ?Sized,
    {
        self.producer.send(record)
    }

    /// Like [`BaseProducer::poll`], but not needed. Returns immediately in a task that cannot block.
    pub fn poll<T: Into<Timeout>>(&self, timeout: T) {
        self.producer.poll(if can_block() { timeout.into() } else { Duration::ZERO.into() });
    }
}

impl<C: ProducerContext<Part> + 'static, Part: Partitioner> Producer<C, Part> for ThreadedProducer<C, Part> {
    fn client(&self) -> &Client<C> {
        &self.producer.client
    }

    fn transacting(&self) -> Transacting<'_> {
        self.producer.transacting()
    }

    fn in_flight_count(&self) -> i32 {
        self.producer.in_flight_count()
    }

    fn flush<T: Into<Timeout>>(&self, timeout: T) -> KafkaResult<()> {
        self.producer.flush(timeout)
    }

    fn purge(&self, flags: PurgeConfig) {
        self.producer.purge(flags);
    }
}

impl<C: ProducerContext + 'static> Clone for ThreadedProducer<C> {
    fn clone(&self) -> Self {
        ThreadedProducer { producer: self.producer.clone() }
    }
}
