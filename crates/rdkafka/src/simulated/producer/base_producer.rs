//! The producers that report to a context: when they are polled, or by themselves.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::marker::PhantomData;
use std::rc::Rc;
use std::sync::Arc;

use send_wrapper::SendWrapper;

use super::inner::{Fate, Sending};
use super::{DefaultProducerContext, NoCustomPartitioner, Partitioner, Producer, ProducerContext, Transacting};
use crate::simulated::blocking::wait;
use crate::simulated::client::Client;
use crate::simulated::config::{ClientConfig, FromClientConfig, FromClientConfigAndContext};
use crate::simulated::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use crate::simulated::message::{BorrowedMessage, OwnedHeaders, OwnedMessage, Timestamp, ToBytes};
use crate::simulated::node;
use crate::simulated::util::{IntoOpaque, Timeout};

/// What became of a record: the record as it is stored, or why no one knows, with the record.
pub type DeliveryResult<'a> = Result<BorrowedMessage<'a>, (KafkaError, BorrowedMessage<'a>)>;

/// A record to be sent, with something to have back with its outcome.
#[derive(Debug)]
pub struct BaseRecord<'a, K: ToBytes + ?Sized = (), P: ToBytes + ?Sized = (), D: IntoOpaque = ()> {
    /// Where to.
    pub topic: &'a str,
    /// The partition; without one the partitioner chooses.
    pub partition: Option<i32>,
    /// Its value.
    pub payload: Option<&'a P>,
    /// Its key.
    pub key: Option<&'a K>,
    /// Its timestamp in ms; the simulated client stamps it when it sends it.
    pub timestamp: Option<i64>,
    /// Its headers.
    pub headers: Option<OwnedHeaders>,
    /// What comes back with the outcome.
    pub delivery_opaque: D,
}

impl<'a, K: ToBytes + ?Sized, P: ToBytes + ?Sized, D: IntoOpaque> BaseRecord<'a, K, P, D> {
    /// An empty record to this topic, with this attached.
    pub fn with_opaque_to(topic: &'a str, delivery_opaque: D) -> Self {
        let (partition, payload, key, timestamp, headers) = (None, None, None, None, None);
        BaseRecord { topic, partition, payload, key, timestamp, headers, delivery_opaque }
    }

    /// To this partition.
    #[must_use]
    pub fn partition(self, partition: i32) -> Self {
        BaseRecord { partition: Some(partition), ..self }
    }

    /// With this value.
    #[must_use]
    pub fn payload(self, payload: &'a P) -> Self {
        BaseRecord { payload: Some(payload), ..self }
    }

    /// With this key.
    #[must_use]
    pub fn key(self, key: &'a K) -> Self {
        BaseRecord { key: Some(key), ..self }
    }

    /// With this timestamp.
    #[must_use]
    pub fn timestamp(self, timestamp: i64) -> Self {
        BaseRecord { timestamp: Some(timestamp), ..self }
    }

    /// With these headers.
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
    /// An empty record to this topic.
    pub fn to(topic: &'a str) -> Self {
        BaseRecord::with_opaque_to(topic, ())
    }
}

/// A record that was not taken, and why.
type NotTaken<'a, K, P, D> = (KafkaError, BaseRecord<'a, K, P, D>);

/// An outcome that the context has not heard of.
type Report<D> = (Fate, OwnedMessage, D);

fn report<C: ProducerContext<Part>, Part: Partitioner>(
    context: &C,
    (fate, message, opaque): Report<C::DeliveryOpaque>,
) {
    let result = match fate {
        Ok((partition, offset)) => Ok(BorrowedMessage::sent(message.set_partition(partition).set_offset(offset))),
        Err(code) => Err((KafkaError::MessageProduction(code), BorrowedMessage::sent(message))),
    };
    context.delivery(&result, opaque);
}

type Reports<D> = Rc<RefCell<VecDeque<Report<D>>>>;

/// A producer that reports when it is polled.
pub struct BaseProducer<C = DefaultProducerContext, Part = NoCustomPartitioner>
where
    Part: Partitioner,
    C: ProducerContext<Part> + 'static,
{
    client: Client<C>,
    sending: SendWrapper<Sending>,
    reports: SendWrapper<Reports<C::DeliveryOpaque>>,
    of: PhantomData<fn() -> Part>,
}

impl FromClientConfig for BaseProducer<DefaultProducerContext> {
    fn from_config(config: &ClientConfig) -> KafkaResult<Self> {
        BaseProducer::from_config_and_context(config, DefaultProducerContext)
    }
}

impl<C: ProducerContext<Part> + 'static, Part: Partitioner> FromClientConfigAndContext<C> for BaseProducer<C, Part> {
    fn from_config_and_context(config: &ClientConfig, context: C) -> KafkaResult<Self> {
        let (client, sending) = (Client::new(config, context)?, SendWrapper::new(Sending::new(config)?));
        Ok(BaseProducer { client, sending, reports: SendWrapper::new(Reports::default()), of: PhantomData })
    }
}

impl<C: ProducerContext<Part> + 'static, Part: Partitioner> BaseProducer<C, Part> {
    /// Sends a record. The context hears of its outcome when the producer is polled.
    ///
    /// # Errors
    /// If the queue is full.
    #[allow(clippy::result_large_err, reason = "rdkafka's interface")]
    pub fn send<'a, K, P>(
        &self,
        record: BaseRecord<'a, K, P, C::DeliveryOpaque>,
    ) -> Result<(), NotTaken<'a, K, P, C::DeliveryOpaque>>
    where
        K: ToBytes + ?Sized,
        P: ToBytes + ?Sized,
    {
        let reports = Reports::clone(&self.reports);
        self.enqueue(record, move |report| reports.borrow_mut().push_back(report))
    }

    /// Sends a record; `done` gets its outcome.
    #[allow(clippy::result_large_err, reason = "rdkafka's interface")]
    fn enqueue<'a, K, P>(
        &self,
        record: BaseRecord<'a, K, P, C::DeliveryOpaque>,
        done: impl FnOnce(Report<C::DeliveryOpaque>) + 'static,
    ) -> Result<(), NotTaken<'a, K, P, C::DeliveryOpaque>>
    where
        K: ToBytes + ?Sized,
        P: ToBytes + ?Sized,
    {
        let message = record.message();
        match self.sending.send(&message) {
            Err(error) => Err((error, record)),
            Ok(fate) => {
                let opaque = record.delivery_opaque;
                self.sending.spawn(async move { done((fate.await, message, opaque)) });
                Ok(())
            }
        }
    }

    /// Reports outcomes to the context; waits up to `timeout` for the first. Blocks.
    pub fn poll<T: Into<Timeout>>(&self, timeout: T) {
        let (host, timeout) = (node::host(), timeout.into().duration());
        let some = async {
            while self.reports.borrow().is_empty() && self.sending.open() > 0 {
                host.sleep(std::time::Duration::from_millis(1)).await;
            }
        };
        if self.reports.borrow().is_empty() && !timeout.is_zero() {
            let _ = wait(host.timeout(timeout, some));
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
        Transacting::new(&self.sending)
    }

    fn in_flight_count(&self) -> i32 {
        i32::try_from(self.sending.open() + self.reports.borrow().len()).unwrap_or(i32::MAX)
    }

    fn flush<T: Into<Timeout>>(&self, timeout: T) -> KafkaResult<()> {
        let is_done = wait(self.sending.flush(timeout.into().duration()));
        self.report_all();
        if is_done { Ok(()) } else { Err(KafkaError::Flush(RDKafkaErrorCode::OperationTimedOut)) }
    }
}

/// A producer that reports by itself. Cloning shares it.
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
    /// Sends a record. The context hears of its outcome.
    ///
    /// # Errors
    /// If the queue is full.
    #[allow(clippy::result_large_err, reason = "rdkafka's interface")]
    pub fn send<'a, K, P>(
        &self,
        record: BaseRecord<'a, K, P, C::DeliveryOpaque>,
    ) -> Result<(), NotTaken<'a, K, P, C::DeliveryOpaque>>
    where
        K: ToBytes + ?Sized,
        P: ToBytes + ?Sized,
    {
        let context = self.producer.client.context().clone();
        self.producer.enqueue(record, move |outcome| report::<C, Part>(&context, outcome))
    }

    /// Lets the client work, which it does by itself.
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
