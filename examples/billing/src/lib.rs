//! A shop writes its orders to Kafka, and a billing service writes an invoice for each.

use std::time::Duration;

use rdkafka::ClientConfig;
use rdkafka::consumer::{Consumer, StreamConsumer};
use rdkafka::message::Message;
use rdkafka::producer::{FutureProducer, FutureRecord};

/// The brokers of the test scenario. A real service would read these from its configuration.
const BROKERS: &str = "broker-1:9092,broker-2:9092,broker-3:9092";

/// Storage for orders and invoices that survives a restart of the services.
pub trait Database {
    /// Allocates the next order number.
    fn next_order(&self) -> u64;
    /// Stores an invoice. Returns false if the order already has one.
    fn add_invoice(&self, order: &str) -> bool;
}

/// Sends an order every 250 ms.
pub async fn shop(database: impl Database) {
    let kafka: FutureProducer =
        ClientConfig::new().set("bootstrap.servers", BROKERS).create().expect("the settings are right");
    loop {
        let order = format!("order-{}", database.next_order());
        let record = FutureRecord::to("orders").key(&order).payload(&order);
        if kafka.send(record, Duration::from_secs(1)).await.is_ok() {
            odradek::did("ordered", &order);
        }
        tokio::time::sleep(Duration::from_millis(250)).await;
    }
}

/// Writes an invoice for each order, but has a bug. By default, librdkafka stores a record's offset as soon as it
/// returns the record. If it auto-commits that offset and the service crashes before writing the invoice, the order is
/// lost.
pub async fn careless_billing(database: impl Database) {
    let kafka: StreamConsumer = settings().create().expect("the settings are right");
    kafka.subscribe(&["orders"]).expect("it has a group");
    loop {
        let Ok(message) = kafka.recv().await else { continue };
        write_invoice(&database, &message).await;
    }
}

/// Writes an invoice for each order. Stores each offset only after writing the invoice, so auto-commit never skips an
/// order.
pub async fn billing(database: impl Database) {
    let kafka: StreamConsumer =
        settings().set("enable.auto.offset.store", "false").create().expect("the settings are right");
    kafka.subscribe(&["orders"]).expect("it has a group");
    loop {
        let Ok(message) = kafka.recv().await else { continue };
        write_invoice(&database, &message).await;
        kafka.store_offset_from_message(&message).expect("the partition is ours");
    }
}

fn settings() -> ClientConfig {
    let mut settings = ClientConfig::new();
    settings.set("bootstrap.servers", BROKERS).set("group.id", "billing").set("auto.offset.reset", "earliest");
    settings.set("session.timeout.ms", "6000").set("auto.commit.interval.ms", "1000");
    settings
}

async fn write_invoice(database: &impl Database, message: &impl Message) {
    let Some(Ok(order)) = message.payload_view::<str>() else { return };
    // Simulate the time that it takes to produce an invoice.
    tokio::time::sleep(Duration::from_millis(200)).await;
    if database.add_invoice(order) {
        odradek::did("invoiced", order);
    }
}
