//! Adds, removes and suspects consumers, and chooses the single active one.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use bytes::Bytes;

use super::settle::DeliveryKey;
use super::{Queue, Step};
use crate::codec::Codec;
use crate::{ChannelId, ConsumerId, NodeId, Refusal, Reply, Subscription, Version};

/// The prefetch of a quorum queue's consumer that has set none.
const QUORUM_PREFETCH: u32 = 2_000;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Consumer {
    pub subscription: Subscription,
    /// The largest number of unacknowledged messages.
    pub prefetch: u32,
    pub unacked: u32,
    pub last_sequence: u64,
    /// Among consumers of equal priority, the one with the lowest turn is served next.
    pub turn: u64,
    /// Whether the consumer's node is unreachable. Only in quorum queues.
    pub suspected: bool,
    /// The highest sequence number that an AMQP 1.0 link has credit for; `u64::MAX` for other consumers.
    pub limit: u64,
}

/// The bits of an encoded consumer's flags.
const SUSPECTED: u8 = 1;
const LINK: u8 = 2;

impl Codec for Consumer {
    fn write(&self, out: &mut Vec<u8>) {
        self.subscription.write(out);
        self.prefetch.write(out);
        self.unacked.write(out);
        self.last_sequence.write(out);
        self.turn.write(out);
        out.push((u8::from(self.suspected) * SUSPECTED) | (u8::from(self.is_link()) * LINK));
        if self.is_link() {
            self.limit.write(out);
        }
    }

    fn read(input: &mut Bytes) -> Option<Consumer> {
        let (subscription, prefetch, unacked) = (Codec::read(input)?, Codec::read(input)?, Codec::read(input)?);
        let (last_sequence, turn) = (Codec::read(input)?, Codec::read(input)?);
        let flags = u8::read(input).filter(|flags| *flags <= SUSPECTED | LINK)?;
        let limit = if flags & LINK != 0 { u64::read(input).filter(|limit| *limit != u64::MAX)? } else { u64::MAX };
        Some(Consumer {
            subscription,
            prefetch,
            unacked,
            last_sequence,
            turn,
            suspected: flags & SUSPECTED != 0,
            limit,
        })
    }
}

impl Consumer {
    pub fn has_capacity(&self) -> bool {
        self.unacked < self.prefetch && self.last_sequence < self.limit
    }

    pub fn is_link(&self) -> bool {
        self.limit != u64::MAX
    }
}

impl Queue {
    pub(super) fn consume(&mut self, step: &mut Step, subscription: Subscription) {
        let Subscription { channel, consumer, .. } = subscription;
        if !self.consumers.contains_key(&consumer) {
            if self.violates_exclusivity(&subscription) {
                return step.reply(channel, Reply::Refused { consumer, refusal: Refusal::ExclusiveUse });
            }
            self.add_consumer(subscription);
        }
        step.reply(channel, Reply::ConsumeOk { consumer });
    }

    /// A quorum queue also counts each Basic.Get and cancelled consumer that holds a message.
    pub(super) fn consumer_count(&self) -> usize {
        if !self.is_quorum() {
            return self.consumers.len();
        }
        let reachable = self.consumers.iter().filter(|(_, consumer)| !consumer.suspected).map(|(id, _)| id);
        reachable.chain(self.unacked.keys().map(|key| &key.consumer)).collect::<BTreeSet<_>>().len()
    }

    fn violates_exclusivity(&self, new: &Subscription) -> bool {
        // An exclusive consumer is the only one, so the first decides.
        let first = self.consumers.values().next();
        let is_shared = first.is_some() || self.config.single_active_consumer;
        !self.is_quorum() && (first.is_some_and(|first| first.subscription.exclusive) || (new.exclusive && is_shared))
    }

    fn add_consumer(&mut self, subscription: Subscription) {
        let prefetch = match subscription.prefetch {
            prefetch if prefetch > 0 && !subscription.auto_ack => prefetch.into(),
            _ if self.is_quorum() => QUORUM_PREFETCH,
            _ => u32::MAX,
        };
        // A `Consume` that is repeated after its `Cancel` finds the messages that the consumer still holds.
        let held = self.unacked.range(DeliveryKey::of_consumer(subscription.channel, subscription.consumer));
        let (unacked, last_sequence) = held.fold((0, 0), |(count, _), (key, _)| (count + 1, key.sequence));
        self.last_turn += 1;
        let consumer = Consumer {
            subscription,
            prefetch,
            unacked,
            last_sequence,
            turn: self.last_turn,
            suspected: false,
            limit: u64::MAX,
        };
        self.consumers.insert(subscription.consumer, consumer);
    }

    pub(super) fn cancel(&mut self, step: &mut Step, channel: ChannelId, consumer: ConsumerId) {
        self.consumers.remove(&consumer);
        step.reply(channel, Reply::CancelOk { consumer });
    }

    pub(super) fn remove_channels(&mut self, step: &mut Step, channels: RangeInclusive<ChannelId>) {
        self.consumers.retain(|_, consumer| !channels.contains(&consumer.subscription.channel));
        self.enqueuers.retain(|channel, _| !channels.contains(channel));
        self.limits.retain(|channel, _| !channels.contains(channel));
        let keys: Vec<_> = self.unacked.range(DeliveryKey::of_channels(channels)).map(|(key, _)| *key).collect();
        keys.into_iter().for_each(|key| self.take_back(step, key));
    }

    pub(super) fn on_node_down(&mut self, step: &mut Step, node: NodeId) {
        let channels = ChannelId { node, id: 0 }..=ChannelId { node, id: u64::MAX };
        if !self.is_quorum() {
            return self.remove_channels(step, channels);
        }
        self.set_suspected(node, true);
        // A cancelled consumer keeps its messages until its channel is known to be closed, as in RabbitMQ.
        let keys: Vec<_> = (self.unacked.range(DeliveryKey::of_channels(channels)))
            .filter(|(key, unacked)| {
                unacked.is_get || self.config.single_active_consumer || self.consumers.contains_key(&key.consumer)
            })
            .map(|(key, _)| *key)
            .collect();
        keys.into_iter().for_each(|key| self.take_back(step, key));
    }

    pub(super) fn on_node_up(&mut self, step: &mut Step, node: NodeId) {
        if self.is_quorum() {
            self.set_suspected(node, false);
            for channel in self.channels().into_iter().filter(|channel| channel.node == node) {
                self.request_resend(&mut step.effects, channel);
            }
            self.report_links_on(step, node);
        }
    }

    fn set_suspected(&mut self, node: NodeId, suspected: bool) {
        for consumer in self.consumers.values_mut().filter(|consumer| consumer.subscription.channel.node == node) {
            consumer.suspected = suspected;
        }
    }

    /// Updates the single active consumer. Returns `None` while no consumer may get messages.
    pub(super) fn elect_active(&mut self) -> Option<ConsumerId> {
        let is_quorum = self.is_quorum();
        let ignores_priority = is_quorum && self.config.version == Version::V3_10;
        let priority = |consumer: &Consumer| if ignores_priority { 0 } else { consumer.subscription.priority };
        // RabbitMQ 4 prefers the waiting consumer of a quorum queue that has the most credit.
        let credit = |consumer: &Consumer| if is_quorum && !ignores_priority { consumer.prefetch } else { 0 };
        let reachable = self.consumers.values().filter(|consumer| !consumer.suspected);
        let best = reachable.max_by_key(|consumer| (priority(consumer), credit(consumer), Reverse(consumer.turn)));
        let current = self.active.and_then(|id| self.consumers.get(&id)).filter(|consumer| !consumer.suspected);
        if let Some((current, best)) = current.zip(best) {
            if !is_quorum || priority(best) <= priority(current) {
                return self.active;
            }
            // A consumer of higher priority takes over once the active one has settled all its messages.
            if current.unacked > 0 {
                return None;
            }
        }
        self.active = best.map(|consumer| consumer.subscription.consumer);
        self.active
    }
}
