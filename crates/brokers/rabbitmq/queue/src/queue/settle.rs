//! Settles and requeues unacknowledged messages, and applies the delivery limit.

use std::ops::RangeInclusive;

use trace::{EventKind, RemovalReason, Settlement};

use super::{Entry, Queue, Step};
use crate::{ChannelId, ConsumerId, Version};

/// Identifies a delivery. The order keeps those of one node, one channel and one consumer together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct DeliveryKey {
    pub channel: ChannelId,
    pub consumer: ConsumerId,
    pub sequence: u64,
}

impl DeliveryKey {
    pub fn of_consumer(channel: ChannelId, consumer: ConsumerId) -> RangeInclusive<DeliveryKey> {
        DeliveryKey { channel, consumer, sequence: 0 }..=DeliveryKey { channel, consumer, sequence: u64::MAX }
    }

    pub fn of_channels(channels: RangeInclusive<ChannelId>) -> RangeInclusive<DeliveryKey> {
        let first = DeliveryKey { channel: *channels.start(), consumer: 0, sequence: 0 };
        first..=DeliveryKey { channel: *channels.end(), consumer: u64::MAX, sequence: u64::MAX }
    }
}

/// A message that a channel holds.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Unacked {
    pub entry: Entry,
    pub is_get: bool,
}

struct_codec!(DeliveryKey { channel, consumer, sequence });
struct_codec!(Unacked { entry, is_get });

impl Queue {
    pub(super) fn settle(&mut self, step: &mut Step, key: DeliveryKey, outcome: Settlement) {
        let Some(mut entry) = self.take_unacked(key) else { return };
        if outcome == Settlement::Reject {
            self.count_failure(&mut entry);
        }
        self.dispose(step, entry, outcome);
    }

    /// Raises the count that a message keeps as a dead letter, which is also AMQP 1.0's `delivery-count`.
    pub(super) fn count_failure(&self, entry: &mut Entry) {
        if self.is_quorum() && self.config.version == Version::V4_2 {
            entry.message = entry.message.clone().with_failed_delivery();
        }
    }

    #[inline]
    pub(super) fn dispose(&mut self, step: &mut Step, entry: Entry, outcome: Settlement) {
        match outcome {
            Settlement::Ack => self.remove(step, entry, RemovalReason::Acked),
            Settlement::Reject => self.remove(step, entry, RemovalReason::Rejected),
            Settlement::Requeue => self.requeue(step, entry, true),
        }
    }

    /// Requeues a message whose channel or node is gone.
    pub(super) fn take_back(&mut self, step: &mut Step, key: DeliveryKey) {
        if let Some(mut entry) = self.take_unacked(key) {
            self.count_failure(&mut entry);
            self.requeue(step, entry, false);
        }
    }

    pub(super) fn take_unacked(&mut self, key: DeliveryKey) -> Option<Entry> {
        let unacked = self.unacked.remove(&key)?;
        if let Some(consumer) = self.consumers.get_mut(&key.consumer) {
            // A consumer that was at its limit joins the round robin at the end.
            if !consumer.has_capacity() {
                self.last_turn += 1;
                consumer.turn = self.last_turn;
            }
            consumer.unacked = consumer.unacked.saturating_sub(1);
        }
        Some(unacked.entry)
    }

    fn requeue(&mut self, step: &mut Step, mut entry: Entry, by_consumer: bool) {
        entry.returns += 1;
        if self.config.delivery_limit.is_some_and(|limit| entry.returns > limit) {
            return self.remove(step, entry, RemovalReason::DeliveryLimit);
        }
        let (queue, message, change) = (self.trace_name, entry.message.id(), self.next_change());
        step.emit(EventKind::MessageRequeued { queue, entry: entry.id, message, by_consumer, change });
        // Without a limit, a message that is requeued forever would keep a quorum queue from truncating its log.
        self.ready.requeue(entry, by_consumer && self.config.delivery_limit.is_none(), &self.config);
    }
}
