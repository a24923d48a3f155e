//! Direct reply-to: responses go straight to the requester's channel, through a pseudo-queue that is not in the metadata.

use amqp::v091::{Exception, Method, Publish, ReplyCode, ShortString};
use rabbitmq_queue::Message;

use super::{Channel, ChannelContext};
use crate::cluster::PeerMessage;
use crate::context::{ChannelKey, node_of};
use crate::node::Node;

/// The name that a requester consumes from and sets as `reply-to`.
pub const REPLY_TO: &str = "amq.rabbitmq.reply-to";

pub struct ReplyConsumer {
    pub tag: ShortString,
    /// The pseudo-queue's name, which has the channel's key and a random part.
    name: String,
}

/// Returns the channel in the name of a pseudo-queue.
fn channel_of(name: &str) -> Option<ChannelKey> {
    name.strip_prefix(REPLY_TO)?.strip_prefix('.')?.split_once('-')?.0.parse().ok()
}

fn precondition_failed(text: &str) -> Exception {
    Exception::new(ReplyCode::PreconditionFailed, text)
}

impl Channel {
    fn reply_consumer(&self, name: &str) -> Option<&ReplyConsumer> {
        self.reply_consumer.as_ref().filter(|consumer| consumer.name == name)
    }
}

impl Node {
    /// Whether a pseudo-queue exists. One on another node counts as existing while that node is connected.
    pub(super) fn has_reply_queue(&self, name: &str) -> bool {
        match channel_of(name) {
            Some(key) if node_of(key) != self.ctx.id => self.ctx.is_connected(node_of(key)),
            Some(key) => self.connections.channel(key).and_then(|channel| channel.reply_consumer(name)).is_some(),
            None => name == REPLY_TO,
        }
    }
}

impl ChannelContext<'_> {
    pub(super) fn consume_replies(&mut self, tag: ShortString, auto_ack: bool) -> Result<(), Exception> {
        if !auto_ack {
            return Err(precondition_failed("reply consumer cannot acknowledge"));
        }
        if self.state.reply_consumer.is_some() {
            return Err(precondition_failed("reply consumer already set"));
        }
        let name = self.ctx.random_name(&format!("{REPLY_TO}.{}", self.state.key));
        self.state.reply_consumer = Some(ReplyConsumer { tag, name });
        Ok(())
    }

    /// Replaces a request's `reply-to` with the name of this channel's pseudo-queue.
    pub(super) fn resolve_reply_to(&self, publish: &mut Publish) -> Result<(), Exception> {
        if publish.properties.reply_to.as_ref().is_some_and(|name| name.as_str() == REPLY_TO) {
            let consumer = self.state.reply_consumer.as_ref();
            let consumer = consumer.ok_or_else(|| precondition_failed("fast reply consumer does not exist"))?;
            publish.properties.reply_to = Some(consumer.name.as_str().into());
            publish.content.properties = publish.properties.encode();
        }
        Ok(())
    }

    /// Sends a message to the pseudo-queues among its keys, and returns whether there were any.
    pub(super) fn send_direct_replies(&mut self, message: &Message) -> bool {
        let mut is_reply = false;
        for name in message.routing_keys().iter().filter(|_| message.exchange().is_empty()) {
            if let Some(channel) = channel_of(name) {
                let reply = PeerMessage::DirectReply { channel, name: name.clone(), message: message.clone() };
                self.ctx.send(node_of(channel), reply);
                is_reply = true;
            }
        }
        is_reply
    }

    pub fn on_direct_reply(&mut self, name: &str, message: &Message) {
        let Some(consumer) = self.state.reply_consumer(name) else { return };
        let method = Method::BasicDeliver {
            consumer_tag: consumer.tag.clone(),
            delivery_tag: self.state.core.deliver(None),
            redelivered: false,
            exchange: message.exchange().into(),
            routing_key: message.routing_key().into(),
        };
        self.connection.core.send_content(self.state.number, method, message.content());
    }
}
