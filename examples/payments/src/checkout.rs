//! Accepts payments from customers.

use std::time::{Duration, UNIX_EPOCH};

use anyhow::Result;
use rdkafka::ClientConfig;
use rdkafka::producer::{FutureProducer, FutureRecord};

use crate::Payment;

/// Sends two payments a second. Every 25th has an amount that cannot be booked.
pub async fn run(brokers: &str) -> Result<()> {
    let producer: FutureProducer =
        ClientConfig::new().set("bootstrap.servers", brokers).set("enable.idempotence", "true").create()?;
    // The start time keeps the ids unique across restarts.
    let started = UNIX_EPOCH.elapsed()?.as_millis();
    for number in 1.. {
        let cents = if number % 25 == 0 { -1 } else { 100 + number };
        let payment =
            Payment { id: format!("{started}-{number}"), customer: format!("customer-{}", number % 7), cents };
        let payload = serde_json::to_vec(&payment)?;
        let record = FutureRecord::to("payments").key(&payment.customer).payload(&payload);
        producer.send(record, Duration::from_secs(5)).await.map_err(|(error, _)| error)?;
        odradek::did("accepted", &payment.id);
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    Ok(())
}
