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
}

struct_codec!(ChannelLimit { credit, requested });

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
        step.new_entry = None;
        self.drop_overflow(step);
        self.expire_messages(step);
        self.request_credit(step, active);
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
        let mut entry = self.ready.pop(self.config.kind).expect("a consumer is chosen only for a ready message");
        let is_quorum = self.is_quorum();
        let consumer = self.consumers.get_mut(&id).expect("the chosen consumer exists");
        let (channel, auto_ack) = (consumer.subscription.channel, consumer.subscription.auto_ack);
        let settled = auto_ack && !is_quorum;
        if consumer.is_link() && is_quorum && entry.message.extension().is_none() {
            entry.message = entry.message.with_more_failures(0);
        }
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
        Delivery {
            consumer: key.consumer,
            sequence: key.sequence,
            message: entry.message.clone(),
            redelivered: entry.returns > 0,
            delivery_count: if self.is_quorum() { entry.returns } else { 0 },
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
        let mut used = 0;
        if let Some(limit) = self.limits.get_mut(&channel) {
            // The next `CreditWanted` must follow `CreditUsed`, so none is sent during this dispatch.
            *limit = ChannelLimit { credit: granted, requested: true };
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
