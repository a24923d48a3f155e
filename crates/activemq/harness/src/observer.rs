//! The conventions by which the observer of a program's AMQP 1.0 frames names ActiveMQ's queues and topics.

use amqp_client::Message;
use queue_harness::message::MessageInfo;
use queue_harness::observer::v10::{Connection, Dialect};
use queue_harness::observer::{Decoder, Peers};
use trace::Name;

use super::message;

/// Creates the decoder of a connection. The brokers serve only AMQP 1.0.
pub(crate) fn new_decoder(peers: Peers, _header: &[u8]) -> Box<dyn Decoder> {
    Box::new(Connection::new(peers, Dialect { route, queue, info }))
}

fn queue_name(address: &str) -> Name {
    Name::bounded(address.strip_prefix("queue://").unwrap_or(address))
}

/// A topic is an exchange in events, and a queue is a routing key.
fn route(address: &str, _: &Message) -> (Name, Name) {
    match address.strip_prefix("topic://") {
        Some(topic) => (Name::bounded(topic), Name::new("")),
        None => (Name::new(""), queue_name(address)),
    }
}

/// A subscription to a topic is a queue with the name `CLIENT:LINK`.
fn queue(address: &str, container_id: &str, link_name: &str) -> Name {
    if address.starts_with("topic://") {
        Name::bounded(&format!("{container_id}:{link_name}"))
    } else {
        queue_name(address)
    }
}

fn info(delivered: &Message, queue: &str) -> (MessageInfo, bool) {
    (message::info(delivered, queue), delivered.header().delivery_count > 0)
}

#[cfg(test)]
mod tests;
