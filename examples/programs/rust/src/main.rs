//! Writes a shipment for each order, and serves its health and its metrics over HTTP.

use std::env;
use std::error::Error;
use std::sync::atomic::{AtomicU64, Ordering};

use axum::Router;
use axum::routing::get;
use rdkafka::consumer::{Consumer, StreamConsumer};
use rdkafka::error::KafkaResult;
use rdkafka::message::BorrowedMessage;
use rdkafka::producer::{FutureProducer, FutureRecord};
use rdkafka::util::Timeout;
use rdkafka::{ClientConfig, Message};
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};

static SHIPMENTS: AtomicU64 = AtomicU64::new(0);

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let mut config = ClientConfig::new();
    config.set("bootstrap.servers", env::var("KAFKA_BOOTSTRAP").as_deref().unwrap_or("localhost:9092"));
    let producer: FutureProducer = config.clone().set("enable.idempotence", "true").create()?;
    let consumer: StreamConsumer = config
        .set("group.id", "warehouse")
        .set("auto.offset.reset", "earliest")
        .set("session.timeout.ms", "6000")
        .set("heartbeat.interval.ms", "1000")
        .set("auto.commit.interval.ms", "1000")
        // The automatic commits then cover only the offsets that `ship_orders` has stored.
        .set("enable.auto.offset.store", "false")
        .create()?;
    consumer.subscribe(&["orders"])?;

    let routes = Router::new().route("/health", get("ok\n")).route("/metrics", get(metrics));
    let listener = TcpListener::bind("0.0.0.0:8080").await?;
    println!("listening on {}", listener.local_addr()?);

    let mut terminate = signal(SignalKind::terminate())?;
    tokio::select! {
        result = ship_orders(&consumer, &producer) => result?,
        result = axum::serve(listener, routes) => result?,
        _ = terminate.recv() => println!("stopping"),
    }
    Ok(())
}

async fn metrics() -> String {
    format!("shipments_total {}\n", SHIPMENTS.load(Ordering::Relaxed))
}

/// Ships orders until a shipment cannot be written. The next start then continues with that order.
async fn ship_orders(consumer: &StreamConsumer, producer: &FutureProducer) -> KafkaResult<()> {
    loop {
        match consumer.recv().await {
            Ok(order) => {
                ship(producer, &order).await?;
                // This fails if the partition was revoked meanwhile. Its next owner then ships the order again.
                if let Err(error) = consumer.store_offset_from_message(&order) {
                    eprintln!("cannot store the offset: {error}");
                }
            }
            Err(error) => eprintln!("cannot read orders: {error}"),
        }
    }
}

async fn ship(producer: &FutureProducer, order: &BorrowedMessage<'_>) -> KafkaResult<()> {
    let key = order.key().unwrap_or_default();
    let shipment = FutureRecord::to("shipments").key(key).payload(order.payload().unwrap_or_default());
    producer.send(shipment, Timeout::Never).await.map_err(|(error, _)| error)?;
    SHIPMENTS.fetch_add(1, Ordering::Relaxed);
    println!("shipped {}", String::from_utf8_lossy(key));
    Ok(())
}
