//! A channel's client of a classic queue. Nothing is resent: when the queue is unreachable, unconfirmed messages are nacked.

use std::collections::BTreeMap;

use rabbitmq_queue::{Command, Message, Publisher, Reply};

use super::{Key, Notice};
use crate::cluster::{Request, Response};
use crate::context::{Context, NodeId};

/// The grants of credit whose messages may be on their way to the queue: RabbitMQ's initial credit of 400 from the
/// connection to the channel, and as much from the channel to the queue.
const CREDIT_BATCHES: u64 = 4;

pub struct ClassicClient {
    key: Key,
    pub home: NodeId,
    /// The channel's tags by sequence number. The numbers are unique, so a confirm for an earlier client matches none.
    unconfirmed: BTreeMap<u64, u64>,
    published: u64,
    /// The number of messages that the queue is known to have received.
    received: u64,
    /// Whether the queue has responded to this client. RabbitMQ's channel then has a monitor that reports a deletion.
    has_reached_queue: bool,
}

impl ClassicClient {
    pub(super) fn new(key: Key, home: NodeId) -> ClassicClient {
        ClassicClient { key, home, unconfirmed: BTreeMap::new(), published: 0, received: 0, has_reached_queue: false }
    }

    pub fn send(&self, ctx: &mut Context, request: Request) {
        ctx.send_or_connect(self.home, self.key.message(request));
    }

    fn is_blocked(&self, ctx: &Context) -> bool {
        self.published.saturating_sub(self.received) >= CREDIT_BATCHES * ctx.thresholds.credit_batch
    }

    pub fn publish(&mut self, ctx: &mut Context, message: Message, tag: Option<u64>) {
        let publisher = tag.map(|tag| {
            let sequence = ctx.next_id();
            self.unconfirmed.insert(sequence, tag);
            Publisher { channel: ctx.channel_id(self.key.channel), sequence }
        });
        self.published += 1;
        let receipt = self.published.is_multiple_of(ctx.thresholds.credit_batch).then_some(self.published);
        self.send(ctx, Request::Command { term: 0, receipt, command: Command::Enqueue { publisher, message } });
        if self.is_blocked(ctx) {
            self.key.notify(ctx, Notice::Blocked(true));
        }
    }

    /// Returns whether the client has ended.
    pub fn on_response(&mut self, ctx: &mut Context, response: Response) -> bool {
        self.has_reached_queue |= !matches!(response, Response::Gone { .. });
        match response {
            Response::Reply(Reply::Confirm { sequence }) => {
                self.key.resolve(ctx, self.unconfirmed.remove(&sequence), true)
            }
            Response::Reply(Reply::Nack { sequence }) => {
                self.key.resolve(ctx, self.unconfirmed.remove(&sequence), false)
            }
            Response::Reply(reply) => self.key.notify(ctx, Notice::Reply(reply)),
            Response::Applied(received) => {
                let was_blocked = self.is_blocked(ctx);
                self.received = received;
                if was_blocked && !self.is_blocked(ctx) {
                    self.key.notify(ctx, Notice::Blocked(false));
                }
            }
            Response::Redirect => {}
            Response::Gone { is_deleted } => {
                // The queue may have started in time for a later command.
                self.close(ctx);
                self.end(ctx, is_deleted);
                return true;
            }
        }
        false
    }

    pub fn close(&self, ctx: &mut Context) {
        let channel = ctx.channel_id(self.key.channel);
        self.send(ctx, Request::new(Command::ChannelDown { channel }));
    }

    /// Reports that the queue is gone. As in RabbitMQ, the messages for a deleted queue count as confirmed,
    /// unless the queue was gone before the channel began to monitor it.
    pub fn end(&mut self, ctx: &mut Context, is_deleted: bool) {
        for tag in std::mem::take(&mut self.unconfirmed).into_values() {
            self.key.resolve(ctx, Some(tag), is_deleted && self.has_reached_queue);
        }
        self.key.notify(ctx, Notice::Down);
    }
}
