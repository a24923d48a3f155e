//! Gives ready messages to consumers and to Basic.Get.

use std::cmp::Reverse;

use trace::{EventKind, RemovalReason};

use super::consumers::Consumer;
use super::settle::{DeliveryKey, Unacked};
use super::{Entry, Queue, Step};
use crate::{ChannelId, ConsumerId, Delivery, Effect, NodeId, Record, Refusal, Reply};

/// The state of a channel that has a channel-wide prefetch.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) struct ChannelLimit {
    /// The remaining deliveries of the `Credit` that is being applied.
    credit: u32,
    /// Whether a `CreditWanted` is unanswered.
    requested: bool,
    /// Whether the channel has reported that it is at its limit.
    exhausted: bool,
}

struct_codec!(ChannelLimit { credit, requested, exhausted });

impl Queue {
    /// Delivers, expires and drops messages until none of that is possible.
    pub(super) fn dispatch(&mut self, step: &mut Step) {
        // A classic queue applies its limit to requeued messages before it delivers them again.
        if !self.is_quorum() && step.new_entry.is_none() {
            self.drop_overflow(step);
        }
        let active = self.config.single_active_consumer.then(|| self.elect_active());
        loop {
            self.expire_messages(step);
            let Some(consumer) = self.next_consumer(active) else { break };
            self.deliver_head(step, consumer);
        }
        self.update_offered(step.new_entry.take(), step.now, active);
        self.drop_overflow(step);
        self.expire_messages(step);
        self.request_credit(step, active);
    }

    /// RabbitMQ calls a channel's limiter before a new message with a time to live of 0 expires. Here the response takes
    /// time, so such a message is kept for as long as a channel may still grant credit.
    fn update_offered(&mut self, new_entry: Option<u64>, now: u64, active: Option<Option<ConsumerId>>) {
        let may_get_credit =
            |it: &Consumer| self.limits.get(&it.subscription.channel).is_some_and(|limit| !limit.exhausted);
        if self.limits.is_empty() || !self.available_consumers(active).any(may_get_credit) {
            self.offered.clear();
        } else if self.ready.len() == self.offered.len() as u64 + 1 {
            let new = self.ready.iter().find(|entry| Some(entry.id) == new_entry && entry.expires_at == Some(now));
            self.offered.extend(new.map(|entry| entry.id));
        }
    }

    /// The consumers that could take a message now, apart from channel-wide limits. `active` is set if the queue has a
    /// single active consumer.
    fn available_consumers(&self, active: Option<Option<ConsumerId>>) -> impl Iterator<Item = &Consumer> {
        self.consumers.values().filter(move |consumer| {
            let is_active = active.is_none_or(|active| active == Some(consumer.subscription.consumer));
            is_active && consumer.has_capacity() && !consumer.suspected
        })
    }

    /// As in `rabbit_limiter`, a consumer without acknowledgements uses no credit, but waits while its channel has none.
    fn lacks_credit(&self, consumer: &Consumer) -> bool {
        self.limits.get(&consumer.subscription.channel).is_some_and(|limit| limit.credit == 0)
    }

    fn next_consumer(&self, active: Option<Option<ConsumerId>>) -> Option<ConsumerId> {
        if self.ready.len() == 0 {
            return None;
        }
        (self.available_consumers(active).filter(|consumer| !self.lacks_credit(consumer)))
            .max_by_key(|consumer| (consumer.subscription.priority, Reverse(consumer.turn)))
            .map(|consumer| consumer.subscription.consumer)
    }

    fn deliver_head(&mut self, step: &mut Step, id: ConsumerId) {
        let entry = self.ready.pop(self.config.kind).expect("a consumer is chosen only for a ready message");
        let is_quorum = self.is_quorum();
        let consumer = self.consumers.get_mut(&id).expect("the chosen consumer exists");
        let (channel, auto_ack) = (consumer.subscription.channel, consumer.subscription.auto_ack);
        let settled = auto_ack && !is_quorum;
        self.last_turn += 1;
        consumer.turn = self.last_turn;
        consumer.last_sequence += 1;
        consumer.unacked += u32::from(!settled);
        let key = DeliveryKey { channel, consumer: id, sequence: consumer.last_sequence };
        if let Some(limit) = self.limits.get_mut(&channel).filter(|_| !auto_ack) {
            limit.credit -= 1;
        }
        let delivery = self.assign(step, key, Unacked { entry, is_get: false }, settled);
        step.reply(channel, Reply::Deliver { delivery });
    }

    pub(super) fn get(&mut self, step: &mut Step, channel: ChannelId, consumer: ConsumerId, auto_ack: bool) {
        if self.is_quorum() && self.config.single_active_consumer {
            return step.reply(channel, Reply::Refused { consumer, refusal: Refusal::SingleActiveConsumer });
        }
        self.last_used_at = step.now;
        self.expire_messages(step);
        let key = DeliveryKey { channel, consumer, sequence: 1 };
        let repeated = self.unacked.get(&key).map(|unacked| self.delivery(key, &unacked.entry, false));
        let delivery = repeated.or_else(|| {
            let entry = self.ready.pop(self.config.kind)?;
            Some(self.assign(step, key, Unacked { entry, is_get: true }, auto_ack))
        });
        let ready = self.ready.len() as u32;
        step.reply(channel, delivery.map_or(Reply::GetEmpty { consumer }, |delivery| Reply::GetOk { delivery, ready }));
    }

    fn assign(&mut self, step: &mut Step, key: DeliveryKey, unacked: Unacked, settled: bool) -> Delivery {
        let entry = &unacked.entry;
        self.offered.remove(&entry.id);
        let (consumer, change) = (if unacked.is_get { 0 } else { key.consumer }, self.next_change());
        let (queue, message) = (self.trace_name, entry.message.id());
        step.emit(EventKind::MessageAssigned { queue, entry: entry.id, message, consumer, change });
        let delivery = self.delivery(key, entry, settled);
        if settled {
            self.remove(step, unacked.entry, RemovalReason::Acked);
        } else {
            if entry.returns == 0 && self.is_recorded(&entry.message) {
                step.effects.push(Effect::Write(Record::Delivered { entry: entry.id }));
            }
            self.unacked.insert(key, unacked);
        }
        delivery
    }

    fn delivery(&self, key: DeliveryKey, entry: &Entry, settled: bool) -> Delivery {
        // Until its first return, a dead letter has the count of its earlier queues. The delivery limit ignores that count.
        let delivery_count = match entry.returns {
            _ if !self.is_quorum() => 0,
            0 => entry.message.failed_deliveries().into(),
            returns => returns,
        };
        Delivery {
            consumer: key.consumer,
            sequence: key.sequence,
            message: entry.message.clone(),
            redelivered: entry.returns > 0 || delivery_count > 0,
            delivery_count,
            settled,
        }
    }

    /// The deliveries that a consumer has not settled, in order. A channel that has missed some gets them from here.
    /// A missed sequence number that is not among them was requeued.
    pub fn checked_out(&self, channel: ChannelId, consumer: ConsumerId) -> Vec<Delivery> {
        let held = self.unacked.range(DeliveryKey::of_consumer(channel, consumer));
        held.map(|(key, unacked)| self.delivery(*key, &unacked.entry, false)).collect()
    }

    /// The unsettled deliveries of all consumers on a node, each consumer's in order. Basic.Get is left out.
    pub fn checked_out_on(&self, node: NodeId) -> Vec<(ChannelId, Delivery)> {
        let channels = ChannelId { node, id: 0 }..=ChannelId { node, id: u64::MAX };
        let held = self.unacked.range(DeliveryKey::of_channels(channels)).filter(|(_, unacked)| !unacked.is_get);
        held.map(|(key, unacked)| (key.channel, self.delivery(*key, &unacked.entry, false))).collect()
    }

    pub(super) fn limit_channel(&mut self, channel: ChannelId, limited: bool) {
        if limited {
            self.limits.entry(channel).or_default();
        } else {
            self.limits.remove(&channel);
        }
    }

    pub(super) fn use_credit(&mut self, step: &mut Step, channel: ChannelId, granted: u32) {
        if granted == 0 {
            self.limits.entry(channel).and_modify(|limit| limit.exhausted = limit.requested);
            return;
        }
        let mut used = 0;
        if let Some(limit) = self.limits.get_mut(&channel) {
            // The next `CreditWanted` must follow `CreditUsed`, so none is sent during this dispatch.
            *limit = ChannelLimit { credit: granted, requested: true, exhausted: false };
            self.dispatch(step);
            used = self.limits.insert(channel, ChannelLimit::default()).map_or(0, |limit| granted - limit.credit);
        }
        step.reply(channel, Reply::CreditUsed { granted, used });
    }

    fn request_credit(&mut self, step: &mut Step, active: Option<Option<ConsumerId>>) {
        if self.limits.is_empty() || self.ready.len() == 0 {
            return;
        }
        let waiting: Vec<_> = self.available_consumers(active).map(|consumer| consumer.subscription.channel).collect();
        for channel in waiting {
            if let Some(limit) = self.limits.get_mut(&channel).filter(|limit| !limit.requested) {
                limit.requested = true;
                step.reply(channel, Reply::CreditWanted);
            }
        }
    }
}
