//! A channel's client of a mirrored queue. The channel's messages and consumers move to each new master.
//!
//! RabbitMQ's channel sends each message to the master and to all mirrors. Keeping it here until its confirm, and
//! sending it to the next master, has the same result.

use std::collections::BTreeMap;

use rabbitmq_queue::{Command, ConsumerId, Message, Publisher, Reply, Subscription};

use super::{Key, Notice};
use crate::cluster::{Request, Response};
use crate::context::{Context, NodeId};

/// The unconfirmed grants of credit at which a publisher is blocked: RabbitMQ's initial credit of 400, and one grant of 200.
const CREDIT_BATCHES: u64 = 3;
/// The bits of a delivery's sequence number that come from the master. The higher bits count failovers, so that the
/// acknowledgement of an earlier master's delivery does not settle another message.
const SEQUENCE_BITS: u32 = 48;

pub struct MirroredClient {
    key: Key,
    /// The queue's first master.
    home: NodeId,
    /// The node that got the latest request.
    master: Option<NodeId>,
    failovers: u16,
    /// The messages and their tags, by sequence number.
    unconfirmed: BTreeMap<u64, (Message, Option<u64>)>,
    subscriptions: BTreeMap<ConsumerId, Subscription>,
    /// The request whose reply the channel waits for.
    call: Option<Request>,
    /// Whether the channel has a channel-wide prefetch.
    is_limited: bool,
}

impl MirroredClient {
    pub(super) fn new(key: Key, home: NodeId) -> MirroredClient {
        let (unconfirmed, subscriptions) = Default::default();
        MirroredClient {
            key,
            home,
            master: None,
            failovers: 0,
            unconfirmed,
            subscriptions,
            call: None,
            is_limited: false,
        }
    }

    fn transmit(&mut self, ctx: &mut Context, request: Request) {
        self.master = ctx.running.master(self.home, self.key.queue);
        if let Some(master) = self.master {
            ctx.send(master, self.key.message(request));
        }
    }

    pub fn publish(&mut self, ctx: &mut Context, message: Message, tag: Option<u64>) {
        let publisher = Publisher { sequence: ctx.next_id(), channel: ctx.channel_id(self.key.channel) };
        self.unconfirmed.insert(publisher.sequence, (message.clone(), tag));
        self.transmit(ctx, Request::new(Command::Enqueue { publisher: Some(publisher), message }));
        if self.unconfirmed.len() as u64 == CREDIT_BATCHES * ctx.thresholds.credit_batch {
            self.key.notify(ctx, Notice::Blocked(true));
        }
    }

    pub fn send(&mut self, ctx: &mut Context, mut request: Request) {
        match &mut request {
            Request::Command { command: Command::Settle { sequences, .. }, .. } => {
                let current = sequences.iter().filter(|it| *it >> SEQUENCE_BITS == u64::from(self.failovers));
                *sequences = current.map(|sequence| sequence & ((1 << SEQUENCE_BITS) - 1)).collect();
            }
            Request::Command { command: Command::LimitChannel { limited, .. }, .. } => self.is_limited = *limited,
            Request::Command { command: Command::Credit { .. } | Command::ChannelDown { .. }, .. } => {}
            call => self.call = Some(call.clone()),
        }
        self.transmit(ctx, request);
    }

    /// Repeats for the next master all that the removed `node` may not have passed on.
    pub fn on_member_removed(&mut self, ctx: &mut Context, node: NodeId) {
        if self.master != Some(node) {
            return;
        }
        self.master = None;
        self.failovers = self.failovers.wrapping_add(1);
        let channel = ctx.channel_id(self.key.channel);
        let mut commands = Vec::new();
        if self.is_limited {
            self.key.notify(ctx, Notice::Reply(Reply::CreditUsed { granted: u32::MAX, used: 0 }));
            commands.push(Command::LimitChannel { channel, limited: true });
        }
        commands.extend(self.subscriptions.values().map(|it| Command::Consume { subscription: *it }));
        commands.extend(self.unconfirmed.iter().map(|(&sequence, (message, _))| Command::Republish {
            publisher: Publisher { channel, sequence },
            message: message.clone(),
        }));
        for request in commands.into_iter().map(Request::new).chain(self.call.clone()) {
            self.transmit(ctx, request);
        }
    }

    /// Returns whether the client has ended.
    pub fn on_response(&mut self, ctx: &mut Context, from: NodeId, response: Response) -> bool {
        let is_deleted = match response {
            _ if self.master != Some(from) => return false,
            // Another channel was first with an exclusive consumer at the new master.
            Response::Reply(Reply::Refused { consumer, .. }) if self.subscriptions.contains_key(&consumer) => false,
            Response::Reply(reply) => {
                self.on_reply(ctx, reply);
                return false;
            }
            Response::Gone { is_deleted: true } => true,
            // The master is shutting down, and its removal follows.
            Response::Gone { is_deleted: false } | Response::Applied(_) | Response::Redirect => return false,
        };
        self.close(ctx);
        self.end(ctx, is_deleted);
        true
    }

    fn on_reply(&mut self, ctx: &mut Context, mut reply: Reply) {
        match &mut reply {
            Reply::Confirm { sequence } => return self.resolve(ctx, *sequence, true),
            Reply::Nack { sequence } => return self.resolve(ctx, *sequence, false),
            Reply::ConsumeOk { consumer } if self.subscriptions.contains_key(consumer) => return,
            Reply::Deliver { delivery } | Reply::GetOk { delivery, .. } => {
                delivery.sequence |= u64::from(self.failovers) << SEQUENCE_BITS;
            }
            Reply::CancelOk { consumer } => drop(self.subscriptions.remove(consumer)),
            _ => {}
        }
        if !matches!(reply, Reply::Deliver { .. } | Reply::CreditWanted | Reply::CreditUsed { .. })
            && let Some(Request::Command { command: Command::Consume { subscription }, .. }) = self.call.take()
            && matches!(reply, Reply::ConsumeOk { .. })
        {
            self.subscriptions.insert(subscription.consumer, subscription);
        }
        self.key.notify(ctx, Notice::Reply(reply));
    }

    fn resolve(&mut self, ctx: &mut Context, sequence: u64, is_confirmed: bool) {
        let Some((_, tag)) = self.unconfirmed.remove(&sequence) else { return };
        self.key.resolve(ctx, tag, is_confirmed);
        if self.unconfirmed.len() as u64 == CREDIT_BATCHES * ctx.thresholds.credit_batch - 1 {
            self.key.notify(ctx, Notice::Blocked(false));
        }
    }

    pub fn close(&mut self, ctx: &mut Context) {
        self.transmit(ctx, Request::new(Command::ChannelDown { channel: ctx.channel_id(self.key.channel) }));
    }

    /// Reports that the queue is gone. As in RabbitMQ, the messages for a deleted queue count as confirmed.
    pub fn end(&mut self, ctx: &mut Context, is_deleted: bool) {
        for (_, tag) in std::mem::take(&mut self.unconfirmed).into_values() {
            self.key.resolve(ctx, tag, is_deleted);
        }
        self.key.notify(ctx, Notice::Down);
    }
}
