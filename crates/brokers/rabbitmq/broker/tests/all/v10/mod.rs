//! Tests with AMQP 1.0 clients, and their helpers. The expected results are those of RabbitMQ 4.2.5.

mod faults;
mod links;
mod messages;

use std::ops::RangeInclusive;
use std::time::Duration;

use amqp_client::v10::{Header, Value};
use amqp_client::{
    Body, Config, Connection, Delivery, Error, Event, Message, Outcome, Receiver, Sections, Sender, Source, Target,
};
use host::Address;
use odradek_rabbitmq_broker::AMQP_PORT;

use crate::support::{Cluster, ROOT};

async fn try_open(cluster: &Cluster, node: i32, config: Config) -> Result<Connection, Error> {
    let address = Address::new(trace::broker_name(node), AMQP_PORT);
    Connection::open(&cluster.client, address, config, Duration::from_secs(1), ROOT).await
}

async fn open(cluster: &Cluster, node: i32) -> Connection {
    try_open(cluster, node, Config::default()).await.unwrap()
}

fn source(address: &str) -> Source {
    Source { address: Some(address.into()), ..Source::default() }
}

fn target(address: &str) -> Target {
    Target { address: Some(address.into()), ..Target::default() }
}

/// Attaches a sender on a connection of its own.
async fn sender(cluster: &Cluster, node: i32, address: &str) -> Sender {
    open(cluster, node).await.sender("out", target(address), ROOT).await.unwrap()
}

/// Attaches a receiver on a connection of its own.
async fn receiver(cluster: &Cluster, node: i32, address: &str) -> Receiver {
    open(cluster, node).await.receiver("in", source(address), ROOT).await.unwrap()
}

/// A durable message whose body is `number`.
fn numbered(number: u32) -> Sections {
    Sections {
        header: Header { durable: true, ..Header::default() },
        body: Body::Data(number.to_string().into()),
        ..Sections::default()
    }
}

fn number_of(delivery: &Delivery) -> u32 {
    str::from_utf8(&delivery.message.body_bytes()).unwrap().parse().unwrap()
}

fn annotation<'a>(delivery: &'a Delivery, name: &str) -> Option<&'a Value> {
    delivery.message.annotations().get(&amqp_client::v10::OwnedKey::from(name))
}

async fn next_outcome(cluster: &Cluster, sender: &Sender) -> &'static str {
    match cluster.assert_takes(0.0..=30.0, sender.next()).await.unwrap().0.outcome.unwrap() {
        Outcome::Accepted(_) => "accepted",
        Outcome::Rejected(_) => "rejected",
        Outcome::Released(_) => "released",
        Outcome::Modified(_) => "modified",
    }
}

async fn send(cluster: &Cluster, sender: &Sender, sections: Sections) -> &'static str {
    sender.send(ROOT, &Message::new(sections)).await.unwrap();
    next_outcome(cluster, sender).await
}

async fn assert_accepted(cluster: &Cluster, sender: &Sender, numbers: RangeInclusive<u32>) {
    for number in numbers.clone() {
        cluster.assert_takes(0.0..=30.0, sender.send(ROOT, &Message::new(numbered(number)))).await.unwrap();
    }
    for _ in numbers {
        assert_eq!(next_outcome(cluster, sender).await, "accepted");
    }
}

/// Returns the deliveries that `credit` brings at once, unsettled.
async fn drain(cluster: &Cluster, receiver: &Receiver, credit: u32) -> Vec<Delivery> {
    receiver.drain(ROOT, credit);
    let mut deliveries = Vec::new();
    while let Event::Delivery(delivery) = cluster.assert_takes(0.0..=30.0, receiver.next()).await.unwrap().0 {
        deliveries.push(delivery);
    }
    deliveries
}

async fn take(cluster: &Cluster, receiver: &Receiver) -> Delivery {
    match cluster.assert_takes(0.0..=30.0, receiver.next()).await.unwrap().0 {
        Event::Delivery(delivery) => delivery,
        Event::Drained => panic!("no drain was requested"),
    }
}

fn numbers_of(deliveries: &[Delivery]) -> Vec<u32> {
    deliveries.iter().map(number_of).collect()
}
