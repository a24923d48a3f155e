//! The asynchronous producer, which returns each delivery result as a future.

use std::marker::PhantomData;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures_channel::oneshot::Canceled;
use host::LocalBoxFuture;
use send_wrapper::SendWrapper;

use super::base_producer::DeliveryResult;
use super::inner::ProducerInner;
use super::{NoCustomPartitioner, Partitioner, Producer, ProducerContext, Transacting};
use crate::simulated::blocking::block_on;
use crate::simulated::client::{Client, ClientContext, DefaultClientContext};
use crate::simulated::config::{ClientConfig, FromClientConfig, FromClientConfigAndContext};
use crate::simulated::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use crate::simulated::message::{OwnedHeaders, OwnedMessage, Timestamp, ToBytes};
use crate::simulated::node;
use crate::simulated::util::{DefaultRuntime, Timeout};

/// A record for [`FutureProducer::send`].
#[derive(Debug)]
pub struct FutureRecord<'a, K: ToBytes + ?Sized, P: ToBytes + ?Sized> {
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
}

impl<'a, K: ToBytes + ?Sized, P: ToBytes + ?Sized> FutureRecord<'a, K, P> {
    /// Creates an empty record for `topic`.
    pub fn to(topic: &'a str) -> FutureRecord<'a, K, P> {
        FutureRecord { topic, partition: None, payload: None, key: None, timestamp: None, headers: None }
    }

    /// Sets the destination partition.
    #[must_use]
    pub fn partition(self, partition: i32) -> Self {
        FutureRecord { partition: Some(partition), ..self }
    }

    /// Sets the record's value.
    #[must_use]
    pub fn payload(self, payload: &'a P) -> Self {
        FutureRecord { payload: Some(payload), ..self }
    }

    /// Sets the record's key.
    #[must_use]
    pub fn key(self, key: &'a K) -> Self {
        FutureRecord { key: Some(key), ..self }
    }

    /// Sets the timestamp, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn timestamp(self, timestamp: i64) -> Self {
        FutureRecord { timestamp: Some(timestamp), ..self }
    }

    /// Sets the record's headers.
    #[must_use]
    pub fn headers(self, headers: OwnedHeaders) -> Self {
        FutureRecord { headers: Some(headers), ..self }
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

/// The position and timestamp of a delivered record.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Delivery {
    /// The partition that the record was written to.
    pub partition: i32,
    /// The record's offset, or -1 if it is unknown, as with `acks=0`.
    pub offset: i64,
    /// The timestamp that the record was given, or else the time at which it was queued.
    pub timestamp: Timestamp,
}

/// The position of a delivered record, or the error with the record. After some errors, such as a timeout, the record
/// may still have been written.
pub type OwnedDeliveryResult = Result<Delivery, (KafkaError, OwnedMessage)>;

/// The future of a record's delivery result, returned by [`FutureProducer::send_result`].
pub struct DeliveryFuture {
    outcome: SendWrapper<LocalBoxFuture<OwnedDeliveryResult>>,
}

impl Future for DeliveryFuture {
    type Output = Result<OwnedDeliveryResult, Canceled>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        self.outcome.as_mut().poll(cx).map(Ok)
    }
}

/// The context of a [`FutureProducer`].
#[derive(Clone, Debug)]
pub struct FutureProducerContext<C: ClientContext + 'static> {
    _wrapped: C,
}

impl<C: ClientContext + 'static> ClientContext for FutureProducerContext<C> {}

impl<C: ClientContext + 'static, Part: Partitioner> ProducerContext<Part> for FutureProducerContext<C> {
    type DeliveryOpaque = ();

    fn delivery(&self, _: &DeliveryResult<'_>, (): ()) {}
}

/// An asynchronous producer. Clones share the same producer.
pub struct FutureProducer<C = DefaultClientContext, R = DefaultRuntime, Part = NoCustomPartitioner>
where
    Part: Partitioner,
    C: ClientContext + 'static,
{
    client: Arc<Client<FutureProducerContext<C>>>,
    inner: Arc<SendWrapper<ProducerInner>>,
    marker: PhantomData<fn() -> (R, Part)>,
}

impl<C: ClientContext + 'static, R, Part: Partitioner> Clone for FutureProducer<C, R, Part> {
    fn clone(&self) -> Self {
        FutureProducer { client: self.client.clone(), inner: self.inner.clone(), marker: PhantomData }
    }
}

impl<R> FromClientConfig for FutureProducer<DefaultClientContext, R> {
    fn from_config(config: &ClientConfig) -> KafkaResult<Self> {
        FutureProducer::from_config_and_context(config, DefaultClientContext)
    }
}

impl<C: ClientContext + 'static, R> FromClientConfigAndContext<C> for FutureProducer<C, R> {
    fn from_config_and_context(config: &ClientConfig, context: C) -> KafkaResult<Self> {
        let client = Arc::new(Client::new(config, FutureProducerContext { _wrapped: context })?);
        let inner = Arc::new(SendWrapper::new(ProducerInner::new(config)?));
        Ok(FutureProducer { client, inner, marker: PhantomData })
    }
}

impl<C: ClientContext + 'static, R, Part: Partitioner> FutureProducer<C, R, Part> {
    /// Sends a record and waits for its delivery result. If the queue is full, waits up to `queue_timeout` for room.
    ///
    /// # Errors
    /// If the record was not acknowledged. After some errors, such as a timeout, it may still have been written.
    pub async fn send<K, P, T>(&self, record: FutureRecord<'_, K, P>, queue_timeout: T) -> OwnedDeliveryResult
    where
        K: ToBytes + ?Sized,
        P: ToBytes + ?Sized,
        T: Into<Timeout>,
    {
        const RETRY_BACKOFF: Duration = Duration::from_millis(100);
        let (message, max_wait) = (record.message(), queue_timeout.into().duration());
        drop(record);
        let delivery = SendWrapper::new(async move {
            let host = node::host();
            let deadline = host.now() + max_wait;
            loop {
                match self.enqueue(&message) {
                    Ok(outcome) => return outcome.await,
                    Err(error) if host.now() >= deadline => return Err((error, message)),
                    Err(_) => host.sleep(RETRY_BACKOFF).await,
                }
            }
        });
        delivery.await
    }

    /// Queues a record without waiting, and returns the future of its delivery result.
    ///
    /// # Errors
    /// If the queue is full.
    #[allow(clippy::result_large_err, reason = "rdkafka's interface")]
    pub fn send_result<'a, K, P>(
        &self,
        record: FutureRecord<'a, K, P>,
    ) -> Result<DeliveryFuture, (KafkaError, FutureRecord<'a, K, P>)>
    where
        K: ToBytes + ?Sized,
        P: ToBytes + ?Sized,
    {
        match self.enqueue(&record.message()) {
            Ok(outcome) => Ok(DeliveryFuture { outcome: SendWrapper::new(outcome) }),
            Err(error) => Err((error, record)),
        }
    }

    /// Does nothing: the simulated producer does not need to be polled.
    pub fn poll<T: Into<Timeout>>(&self, _: T) {}

    fn enqueue(&self, message: &OwnedMessage) -> Result<LocalBoxFuture<OwnedDeliveryResult>, KafkaError> {
        let (outcome, message) = (self.inner.send(message)?, message.clone());
        Ok(Box::pin(async move {
            match outcome.await {
                Ok((partition, offset)) => Ok(Delivery {
                    partition,
                    offset,
                    timestamp: crate::simulated::message::Message::timestamp(&message),
                }),
                Err(code) => Err((KafkaError::MessageProduction(code), message)),
            }
        }))
    }
}

impl<C, R, Part> Producer<FutureProducerContext<C>, Part> for FutureProducer<C, R, Part>
where
    C: ClientContext + 'static,
    Part: Partitioner,
{
    fn client(&self) -> &Client<FutureProducerContext<C>> {
        &self.client
    }

    fn transacting(&self) -> Transacting<'_> {
        Transacting::new(&self.inner)
    }

    fn in_flight_count(&self) -> i32 {
        i32::try_from(self.inner.in_flight()).unwrap_or(i32::MAX)
    }

    fn flush<T: Into<Timeout>>(&self, timeout: T) -> KafkaResult<()> {
        match block_on(self.inner.flush(timeout.into().duration())) {
            true => Ok(()),
            false => Err(KafkaError::Flush(RDKafkaErrorCode::OperationTimedOut)),
        }
    }
}
