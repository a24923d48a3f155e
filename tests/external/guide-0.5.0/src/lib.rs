// src/lib.rs
use std::time::{Duration, UNIX_EPOCH};

use rdkafka::consumer::{Consumer, StreamConsumer};
use rdkafka::producer::{FutureProducer, FutureRecord};
use rdkafka::{ClientConfig, Message};

pub async fn shop(brokers: &str) -> anyhow::Result<()> {
    let producer: FutureProducer = ClientConfig::new().set("bootstrap.servers", brokers).create()?;
    loop {
        let order = format!("order-{}", UNIX_EPOCH.elapsed()?.as_millis());
        let record = FutureRecord::to("orders").key(&order).payload(&order);
        producer.send(record, Duration::from_secs(1)).await.map_err(|(error, _)| error)?;
        odradek::did("ordered", &order);
        tokio::time::sleep(Duration::from_millis(250)).await;
    }
}

pub async fn billing(brokers: &str, send_invoice: impl Fn(&str), stop: impl Future<Output = ()>) -> anyhow::Result<()> {
    let consumer: StreamConsumer = ClientConfig::new()
        .set("bootstrap.servers", brokers)
        .set("group.id", "billing")
        .set("auto.offset.reset", "earliest")
        .set("session.timeout.ms", "6000")
        .set("enable.auto.offset.store", "false")
        .create()?;
    consumer.subscribe(&["orders"])?;
    let mut stop = std::pin::pin!(stop);
    loop {
        let received = tokio::select! {
            () = &mut stop => return Ok(()),
            received = consumer.recv() => received,
        };
        // The client recovers from errors such as a lost connection by itself.
        let Ok(message) = received else { continue };
        let order = String::from_utf8_lossy(message.payload().unwrap_or_default());
        send_invoice(&order);
        odradek::did("invoiced", &order);
        // This fails if the partition was revoked. Its new owner then reads the order again.
        let _ = consumer.store_offset_from_message(&message);
    }
}
