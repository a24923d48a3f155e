//! Answers each payment with a receipt or a dead letter.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use rdkafka::consumer::{Consumer, StreamConsumer};
use rdkafka::message::OwnedMessage;
use rdkafka::producer::{FutureProducer, FutureRecord};
use rdkafka::{ClientConfig, Message};

use crate::ledger::Ledger;
use crate::{Payment, Receipt};

/// The number of times that a failed booking is repeated.
const RETRIES: usize = 3;

/// The worker's settings.
pub struct Config {
    pub brokers: String,
    /// The bug: the offset is stored while the payment is still being handled.
    pub store_early: bool,
}

/// Handles payments until `stop` completes. Dropping the consumer then commits the stored offsets.
pub async fn run(config: Config, ledger: Arc<Ledger>, stop: impl Future<Output = ()>) -> Result<()> {
    let consumer: StreamConsumer = ClientConfig::new()
        .set("bootstrap.servers", &config.brokers)
        .set("group.id", "payments")
        .set("session.timeout.ms", "6000")
        .set("auto.offset.reset", "earliest")
        .set("auto.commit.interval.ms", "1000")
        .set("enable.auto.offset.store", "false")
        .create()
        .context("cannot create the consumer")?;
    let producer: FutureProducer = ClientConfig::new()
        .set("bootstrap.servers", &config.brokers)
        .set("enable.idempotence", "true")
        .set("message.timeout.ms", "30000")
        .create()
        .context("cannot create the producer")?;
    consumer.subscribe(&["payments"])?;
    let handler = Handler { producer, ledger };
    let mut stop = pin!(stop);
    loop {
        let received = tokio::select! {
            () = &mut stop => return Ok(()),
            received = consumer.recv() => received,
        };
        // The client recovers from errors such as a lost connection by itself.
        let Ok(message) = received else { continue };
        let handling = tokio::spawn(handler.clone().handle(message.detach()));
        if !config.store_early {
            handling.await??;
        }
        // This fails if the partition was revoked. Its new owner then handles the record again.
        let _ = consumer.store_offset_from_message(&message);
    }
}

#[derive(Clone)]
struct Handler {
    producer: FutureProducer,
    ledger: Arc<Ledger>,
}

impl Handler {
    async fn handle(self, message: OwnedMessage) -> Result<()> {
        let payload = message.payload().unwrap_or_default();
        let Ok(payment) = serde_json::from_slice::<Payment>(payload) else {
            return self.publish("payments.dlq", "not a payment", payload).await;
        };
        match self.book(&payment).await {
            Ok(receipt) => self.publish("receipts", &payment.id, &serde_json::to_vec(&receipt)?).await?,
            Err(error) => self.publish("payments.dlq", &error.to_string(), payload).await?,
        }
        odradek::did("answered", &payment.id);
        Ok(())
    }

    async fn book(&self, payment: &Payment) -> Result<Receipt> {
        ensure!(payment.cents > 0, "the amount is not positive");
        for _ in 0..RETRIES {
            if let Ok(receipt) = self.ledger.book(payment).await {
                return Ok(receipt);
            }
        }
        self.ledger.book(payment).await
    }

    async fn publish(&self, topic: &str, key: &str, payload: &[u8]) -> Result<()> {
        let record = FutureRecord::to(topic).key(key).payload(payload);
        let sent = self.producer.send(record, Duration::from_secs(5)).await;
        sent.map(drop).map_err(|(error, _)| error).with_context(|| format!("cannot write to {topic}"))
    }
}
