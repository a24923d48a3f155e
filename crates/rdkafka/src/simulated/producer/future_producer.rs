//! The producer whose sends are futures.

use std::marker::PhantomData;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures_channel::oneshot::Canceled;
use host::LocalBoxFuture;
use send_wrapper::SendWrapper;

use super::base_producer::DeliveryResult;
use super::inner::Sending;
use super::{NoCustomPartitioner, Partitioner, Producer, ProducerContext, Transacting};
use crate::simulated::blocking::wait;
use crate::simulated::client::{Client, ClientContext, DefaultClientContext};
use crate::simulated::config::{ClientConfig, FromClientConfig, FromClientConfigAndContext};
use crate::simulated::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use crate::simulated::message::{OwnedHeaders, OwnedMessage, Timestamp, ToBytes};
use crate::simulated::node;
use crate::simulated::util::{DefaultRuntime, Timeout};

/// A record to be sent.
#[derive(Debug)]
pub struct FutureRecord<'a, K: ToBytes + ?Sized, P: ToBytes + ?Sized> {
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
}

impl<'a, K: ToBytes + ?Sized, P: ToBytes + ?Sized> FutureRecord<'a, K, P> {
    /// An empty record to this topic.
    pub fn to(topic: &'a str) -> FutureRecord<'a, K, P> {
        FutureRecord { topic, partition: None, payload: None, key: None, timestamp: None, headers: None }
    }

    /// To this partition.
    #[must_use]
    pub fn partition(self, partition: i32) -> Self {
        FutureRecord { partition: Some(partition), ..self }
    }

    /// With this value.
    #[must_use]
    pub fn payload(self, payload: &'a P) -> Self {
        FutureRecord { payload: Some(payload), ..self }
    }

    /// With this key.
    #[must_use]
    pub fn key(self, key: &'a K) -> Self {
        FutureRecord { key: Some(key), ..self }
    }

    /// With this timestamp.
    #[must_use]
    pub fn timestamp(self, timestamp: i64) -> Self {
        FutureRecord { timestamp: Some(timestamp), ..self }
    }

    /// With these headers.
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

/// Where a record is.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Delivery {
    /// Its partition.
    pub partition: i32,
    /// Its offset.
    pub offset: i64,
    /// Its timestamp.
    pub timestamp: Timestamp,
}

/// What became of a record: where it is, or why no one knows, with the record.
pub type OwnedDeliveryResult = Result<Delivery, (KafkaError, OwnedMessage)>;

/// What will have become of a record.
pub struct DeliveryFuture {
    fate: SendWrapper<LocalBoxFuture<OwnedDeliveryResult>>,
}

impl Future for DeliveryFuture {
    type Output = Result<OwnedDeliveryResult, Canceled>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        self.fate.as_mut().poll(cx).map(Ok)
    }
}

/// The context of a [`FutureProducer`].
#[derive(Clone, Debug)]
pub struct FutureProducerContext<C: ClientContext + 'static> {
    _own: C,
}

impl<C: ClientContext + 'static> ClientContext for FutureProducerContext<C> {}

impl<C: ClientContext + 'static, Part: Partitioner> ProducerContext<Part> for FutureProducerContext<C> {
    type DeliveryOpaque = ();

    fn delivery(&self, _: &DeliveryResult<'_>, (): ()) {}
}

/// A producer whose sends are futures. Cloning shares it.
pub struct FutureProducer<C = DefaultClientContext, R = DefaultRuntime, Part = NoCustomPartitioner>
where
    Part: Partitioner,
    C: ClientContext + 'static,
{
    client: Arc<Client<FutureProducerContext<C>>>,
    sending: Arc<SendWrapper<Sending>>,
    of: PhantomData<fn() -> (R, Part)>,
}

impl<C: ClientContext + 'static, R, Part: Partitioner> Clone for FutureProducer<C, R, Part> {
    fn clone(&self) -> Self {
        FutureProducer { client: self.client.clone(), sending: self.sending.clone(), of: PhantomData }
    }
}

impl<R> FromClientConfig for FutureProducer<DefaultClientContext, R> {
    fn from_config(config: &ClientConfig) -> KafkaResult<Self> {
        FutureProducer::from_config_and_context(config, DefaultClientContext)
    }
}

impl<C: ClientContext + 'static, R> FromClientConfigAndContext<C> for FutureProducer<C, R> {
    fn from_config_and_context(config: &ClientConfig, context: C) -> KafkaResult<Self> {
        let client = Arc::new(Client::new(config, FutureProducerContext { _own: context })?);
        let sending = Arc::new(SendWrapper::new(Sending::new(config)?));
        Ok(FutureProducer { client, sending, of: PhantomData })
    }
}

impl<C: ClientContext + 'static, R, Part: Partitioner> FutureProducer<C, R, Part> {
    /// Sends a record, and waits for what becomes of it. While the queue is full it waits for room, for `queue_timeout` at most.
    ///
    /// # Errors
    /// If the record was not written, or no one knows whether it was.
    pub async fn send<K, P, T>(&self, record: FutureRecord<'_, K, P>, queue_timeout: T) -> OwnedDeliveryResult
    where
        K: ToBytes + ?Sized,
        P: ToBytes + ?Sized,
        T: Into<Timeout>,
    {
        const RETRY: Duration = Duration::from_millis(100);
        let (message, patience) = (record.message(), queue_timeout.into().duration());
        drop(record);
        let sending = SendWrapper::new(async move {
            let host = node::host();
            let deadline = host.now() + patience;
            loop {
                match self.enqueue(&message) {
                    Ok(fate) => return fate.await,
                    Err(error) if host.now() >= deadline => return Err((error, message)),
                    Err(_) => host.sleep(RETRY).await,
                }
            }
        });
        sending.await
    }

    /// Sends a record; the future says what becomes of it.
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
            Ok(fate) => Ok(DeliveryFuture { fate: SendWrapper::new(fate) }),
            Err(error) => Err((error, record)),
        }
    }

    /// Lets the client work, which it does by itself.
    pub fn poll<T: Into<Timeout>>(&self, _: T) {}

    fn enqueue(&self, message: &OwnedMessage) -> Result<LocalBoxFuture<OwnedDeliveryResult>, KafkaError> {
        let (fate, message) = (self.sending.send(message)?, message.clone());
        Ok(Box::pin(async move {
            match fate.await {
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
        Transacting::new(&self.sending)
    }

    fn in_flight_count(&self) -> i32 {
        i32::try_from(self.sending.open()).unwrap_or(i32::MAX)
    }

    fn flush<T: Into<Timeout>>(&self, timeout: T) -> KafkaResult<()> {
        match wait(self.sending.flush(timeout.into().duration())) {
            true => Ok(()),
            false => Err(KafkaError::Flush(RDKafkaErrorCode::OperationTimedOut)),
        }
    }
}
