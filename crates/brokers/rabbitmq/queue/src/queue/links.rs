//! The consumers that are AMQP 1.0 links: their credit, and the outcome `modified`.

use trace::Settlement;

use super::settle::DeliveryKey;
use super::{Queue, Step};
use crate::{ChannelId, ConsumerId, LinkCredit, Modification, NodeId, Reply, Subscription};

impl Queue {
    pub(super) fn attach(&mut self, step: &mut Step, subscription: Subscription) {
        let is_repeated = self.consumers.contains_key(&subscription.consumer);
        self.consume(step, subscription);
        if let Some(consumer) = self.consumers.get_mut(&subscription.consumer).filter(|_| !is_repeated) {
            (consumer.prefetch, consumer.limit) = (u32::MAX, 0);
        }
    }

    pub(super) fn set_link_credit(&mut self, step: &mut Step, id: ConsumerId, credit: LinkCredit) {
        let Some(consumer) = self.consumers.get_mut(&id).filter(|consumer| consumer.is_link()) else { return };
        // A consumer that was without credit joins the round robin at the end.
        if !consumer.has_capacity() {
            self.last_turn += 1;
            consumer.turn = self.last_turn;
        }
        consumer.limit = credit.limit.min(u64::MAX - 1);
        self.dispatch(step);
        let consumer = self.consumers.get_mut(&id).expect("a dispatch removes no consumer");
        if credit.drain {
            consumer.limit = consumer.last_sequence;
        }
        let (channel, last_sequence) = (consumer.subscription.channel, consumer.last_sequence);
        self.report_link(step, channel, credit.request, last_sequence);
    }

    /// Reports the state of a node's links, whose credit may have been used for deliveries that never arrived.
    pub(super) fn report_links_on(&self, step: &mut Step, node: NodeId) {
        for link in self.consumers.values().filter(|it| it.is_link() && it.subscription.channel.node == node) {
            self.report_link(step, link.subscription.channel, 0, link.last_sequence);
        }
    }

    fn report_link(&self, step: &mut Step, channel: ChannelId, request: u64, last_sequence: u64) {
        step.reply(channel, Reply::LinkState { request, last_sequence, available: self.ready.len() as u32 });
    }

    /// Only a quorum queue counts failed deliveries and keeps annotations.
    pub(super) fn modify(&mut self, step: &mut Step, key: DeliveryKey, modification: &Modification) {
        let Some(mut entry) = self.take_unacked(key) else { return };
        if self.is_quorum() {
            self.memory_bytes -= entry.message.memory_bytes();
            entry.message = entry.message.with_headers(&modification.annotations);
            self.memory_bytes += entry.message.memory_bytes();
        }
        if modification.delivery_failed {
            self.count_failure(&mut entry);
        }
        let outcome = if modification.undeliverable_here { Settlement::Reject } else { Settlement::Requeue };
        self.dispose(step, entry, outcome);
    }
}
