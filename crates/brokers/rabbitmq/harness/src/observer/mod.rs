//! Follows the connections of a program to RabbitMQ, in either version of AMQP.

mod channel;
#[cfg(test)]
mod tests;
mod vhost;

use std::collections::BTreeMap;

use amqp::v10::Message;
use amqp::v091::{Frame, Method, Payload};
use bytes::Bytes;
use queue_harness::message::MessageInfo;
use queue_harness::observer::{Decoder, Observation, Peers, decode_v091, v10};
use rabbitmq_broker::LinkAddress;
use trace::{EventKind, Name};

use self::channel::Channel;

/// Creates the decoder for the version that the protocol header requests.
pub(crate) fn new_decoder(peers: Peers, header: &[u8]) -> Box<dyn Decoder> {
    let is_v10 = amqp::framing::is_v10_header(header);
    let decoder: Box<dyn Decoder> = match is_v10 {
        true => Box::new(v10::Connection::new(peers, v10::Dialect { route, queue, can_browse: |_| false, info })),
        false => Box::new(Connection { peers, channels: BTreeMap::new() }),
    };
    Box::new(vhost::Qualifier::new(decoder, is_v10))
}

fn route(address: &str, message: &Message) -> (Name, Name) {
    let target = LinkAddress::of_target(address).unwrap_or_else(|_| LinkAddress::Queue(address.into()));
    let (exchange, key) = target.route(message.properties().subject.as_deref());
    (Name::bounded(exchange), Name::bounded(key))
}

fn queue(address: &str, _: &str, _: &str) -> Name {
    match LinkAddress::of_source(address) {
        Ok(LinkAddress::Queue(name) | LinkAddress::DeclaredQueue(name)) => Name::bounded(&name),
        _ => Name::bounded(address),
    }
}

/// RabbitMQ clears `first-acquirer` in place of setting `redelivered`, and lists a dead letter's queues in an annotation.
fn info(message: &Message, _: &str) -> (MessageInfo, bool) {
    let is_dead_letter = message.annotations().contains_key(&amqp::v10::OwnedKey::Symbol("x-opt-deaths".into()));
    let (id, header) = (trace::message_id(&message.id_bytes()), message.header());
    let info = MessageInfo { id, number: None, delivery_count: header.delivery_count, deaths: is_dead_letter.into() };
    (info, !header.first_acquirer)
}

/// A connection in AMQP 0-9-1.
struct Connection {
    peers: Peers,
    channels: BTreeMap<u16, Channel>,
}

/// Recognises the reply to a declaration that differs from an earlier one.
fn conflict(reply: &str) -> Option<Observation> {
    let subject = reply.strip_prefix("PRECONDITION_FAILED - inequivalent arg '")?.split_once("' for ")?.1;
    let (kind, name) = subject.split_once("' in vhost")?.0.split_once(" '")?;
    Some(Observation::Conflict { kind: kind.into(), name: name.into(), reply: reply.into() })
}

impl Connection {
    fn end_channel(&mut self, number: u16, reason: &'static str, out: &mut Vec<Observation>) {
        self.channels.remove(&number).into_iter().for_each(|channel| channel.end(reason, out));
    }

    fn end_channels(&mut self, reason: &'static str, out: &mut Vec<Observation>) {
        std::mem::take(&mut self.channels).into_values().for_each(|channel| channel.end(reason, out));
    }

    fn exception(&self, code: u16, text: &str, closes_connection: bool) -> Observation {
        Observation::Event(EventKind::AmqpException {
            peer: self.peers.broker,
            code,
            closes_connection,
            text: text.into(),
        })
    }
}

impl Decoder for Connection {
    fn on_sent(&mut self, frame: &Bytes, out: &mut Vec<Observation>) {
        let Some(Frame { channel, payload }) = decode_v091(frame) else { return };
        if let Payload::Method(Method::ChannelOpen { .. }) = payload {
            self.channels.entry(channel).or_default();
        } else if let Some(channel) = self.channels.get_mut(&channel) {
            channel.on_sent(self.peers.node, payload, out);
        }
    }

    fn on_received(&mut self, frame: &Bytes, out: &mut Vec<Observation>) {
        let Some(Frame { channel, payload }) = decode_v091(frame) else { return };
        match payload {
            Payload::Method(Method::ChannelClose { reply_code, reply_text, .. }) => {
                out.push(self.exception(reply_code, reply_text.as_str(), false));
                out.extend(conflict(reply_text.as_str()));
                self.end_channel(channel, "channel-closed", out);
            }
            Payload::Method(Method::ConnectionClose { reply_code, reply_text, .. }) => {
                out.push(self.exception(reply_code, reply_text.as_str(), true));
                self.end_channels("connection-lost", out);
            }
            Payload::Method(Method::ChannelCloseOk) => self.end_channel(channel, "closed", out),
            Payload::Method(Method::ConnectionCloseOk) => self.end_channels("closed", out),
            Payload::Method(method @ (Method::ConnectionBlocked { .. } | Method::ConnectionUnblocked)) => {
                out.push(Observation::Event(EventKind::PublisherBlocked {
                    blocked: method != Method::ConnectionUnblocked,
                }));
            }
            payload => {
                if let Some(channel) = self.channels.get_mut(&channel) {
                    channel.on_received(payload, out);
                }
            }
        }
    }

    fn on_closed(&mut self, out: &mut Vec<Observation>) {
        self.end_channels("connection-lost", out);
    }
}
