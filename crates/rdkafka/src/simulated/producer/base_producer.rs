//! The producers that pass delivery reports to a [`ProducerContext`], either when polled or automatically.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::marker::PhantomData;
use std::rc::Rc;
use std::sync::Arc;

use send_wrapper::SendWrapper;

use super::inner::{ProducerInner, SendResult};
use super::{DefaultProducerContext, NoCustomPartitioner, Partitioner, Producer, ProducerContext, Transacting};
use crate::simulated::blocking::block_on;
use crate::simulated::client::Client;
use crate::simulated::config::{ClientConfig, FromClientConfig, FromClientConfigAndContext};
use crate::simulated::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use crate::simulated::message::{BorrowedMessage, OwnedHeaders, OwnedMessage, Timestamp, ToBytes};
use crate::simulated::node;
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
    /// The timestamp in milliseconds. The simulated client writes the time of sending instead.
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

    fn message(&self) -> OwnedMessage {
        OwnedMessage::new(
            self.payload.map(|payload| payload.to_bytes().to_vec()),
            self.key.map(|key| key.to_bytes().to_vec()),
            self.topic.to_owned(),
            self.timestamp.map_or_else(Timestamp::now, Timestamp::CreateTime),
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

/// A delivery report that has not been passed to the context yet.
type Report<D> = (SendResult, OwnedMessage, D);

fn report<C: ProducerContext<Part>, Part: Partitioner>(
    context: &C,
    (outcome, message, opaque): Report<C::DeliveryOpaque>,
) {
    let result = match outcome {
        Ok((partition, offset)) => Ok(BorrowedMessage::sent(message.set_partition(partition).set_offset(offset))),
        Err(code) => Err((KafkaError::MessageProduction(code), BorrowedMessage::sent(message))),
    };
    context.delivery(&result, opaque);
}

type Reports<D> = Rc<RefCell<VecDeque<Report<D>>>>;

/// A low-level producer. Call [`BaseProducer::poll`] regularly to receive delivery reports.
pub struct BaseProducer<C = DefaultProducerContext, Part = NoCustomPartitioner>
where
    Part: Partitioner,
    C: ProducerContext<Part> + 'static,
{
    client: Client<C>,
    inner: SendWrapper<ProducerInner>,
    reports: SendWrapper<Reports<C::DeliveryOpaque>>,
    marker: PhantomData<fn() -> Part>,
}

impl FromClientConfig for BaseProducer<DefaultProducerContext> {
    fn from_config(config: &ClientConfig) -> KafkaResult<Self> {
        BaseProducer::from_config_and_context(config, DefaultProducerContext)
    }
}

impl<C: ProducerContext<Part> + 'static, Part: Partitioner> FromClientConfigAndContext<C> for BaseProducer<C, Part> {
    fn from_config_and_context(config: &ClientConfig, context: C) -> KafkaResult<Self> {
        let (client, inner) = (Client::new(config, context)?, SendWrapper::new(ProducerInner::new(config)?));
        Ok(BaseProducer { client, inner, reports: SendWrapper::new(Reports::default()), marker: PhantomData })
    }
}

impl<C: ProducerContext<Part> + 'static, Part: Partitioner> BaseProducer<C, Part> {
    /// Queues a record for sending. The context receives the delivery report during a later `poll` or `flush`.
    ///
    /// # Errors
    /// If the queue is full.
    #[allow(clippy::result_large_err, reason = "rdkafka's interface")]
    pub fn send<'a, K, P>(
        &self,
        record: BaseRecord<'a, K, P, C::DeliveryOpaque>,
    ) -> Result<(), RejectedRecord<'a, K, P, C::DeliveryOpaque>>
    where
        K: ToBytes + ?Sized,
        P: ToBytes + ?Sized,
    {
        let reports = Reports::clone(&self.reports);
        self.enqueue(record, move |report| reports.borrow_mut().push_back(report))
    }

    /// Queues a record, and calls `on_delivery` with its delivery report.
    #[allow(clippy::result_large_err, reason = "rdkafka's interface")]
    fn enqueue<'a, K, P>(
        &self,
        record: BaseRecord<'a, K, P, C::DeliveryOpaque>,
        on_delivery: impl FnOnce(Report<C::DeliveryOpaque>) + 'static,
    ) -> Result<(), RejectedRecord<'a, K, P, C::DeliveryOpaque>>
    where
        K: ToBytes + ?Sized,
        P: ToBytes + ?Sized,
    {
        let message = record.message();
        match self.inner.send(&message) {
            Err(error) => Err((error, record)),
            Ok(outcome) => {
                let opaque = record.delivery_opaque;
                self.inner.spawn(async move { on_delivery((outcome.await, message, opaque)) });
                Ok(())
            }
        }
    }

    /// Passes pending delivery reports to the context, waiting up to `timeout` for the first. Blocks.
    pub fn poll<T: Into<Timeout>>(&self, timeout: T) {
        let (host, timeout) = (node::host(), timeout.into().duration());
        let first_report = async {
            while self.reports.borrow().is_empty() && self.inner.in_flight() > 0 {
                host.sleep(std::time::Duration::from_millis(1)).await;
            }
        };
        if self.reports.borrow().is_empty() && !timeout.is_zero() {
            let _ = block_on(host.timeout(timeout, first_report));
        }
        self.report_all();
    }

    fn report_all(&self) {
        while let Some(next) = { self.reports.borrow_mut().pop_front() } {
            report::<C, Part>(self.client.context(), next);
        }
    }
}

impl<C: ProducerContext<Part> + 'static, Part: Partitioner> Producer<C, Part> for BaseProducer<C, Part> {
    fn client(&self) -> &Client<C> {
        &self.client
    }

    fn transacting(&self) -> Transacting<'_> {
        Transacting::new(&self.inner)
    }

    fn in_flight_count(&self) -> i32 {
        i32::try_from(self.inner.in_flight() + self.reports.borrow().len()).unwrap_or(i32::MAX)
    }

    fn flush<T: Into<Timeout>>(&self, timeout: T) -> KafkaResult<()> {
        let is_done = block_on(self.inner.flush(timeout.into().duration()));
        self.report_all();
        if is_done { Ok(()) } else { Err(KafkaError::Flush(RDKafkaErrorCode::OperationTimedOut)) }
    }
}

/// A producer that passes delivery reports to its context without being polled. Clones share the same producer.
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
        Ok(ThreadedProducer { producer: Arc::new(BaseProducer::from_config_and_context(config, context)?) })
    }
}

impl<C: ProducerContext<Part> + 'static, Part: Partitioner> ThreadedProducer<C, Part> {
    /// Queues a record for sending. The context receives the delivery report automatically.
    ///
    /// # Errors
    /// If the queue is full.
    #[allow(clippy::result_large_err, reason = "rdkafka's interface")]
    pub fn send<'a, K, P>(
        &self,
        record: BaseRecord<'a, K, P, C::DeliveryOpaque>,
    ) -> Result<(), RejectedRecord<'a, K, P, C::DeliveryOpaque>>
    where
        K: ToBytes + ?Sized,
        P: ToBytes + ?Sized,
    {
        let context = self.producer.client.context().clone();
        self.producer.enqueue(record, move |outcome| report::<C, Part>(&context, outcome))
    }

    /// Does nothing: the simulated producer does not need to be polled.
    pub fn poll<T: Into<Timeout>>(&self, _: T) {}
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
}

impl<C: ProducerContext + 'static> Clone for ThreadedProducer<C> {
    fn clone(&self) -> Self {
        ThreadedProducer { producer: self.producer.clone() }
    }
}
