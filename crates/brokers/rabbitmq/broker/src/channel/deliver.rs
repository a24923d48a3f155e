//! A channel's consumers, their deliveries and the client's settlements.

use std::rc::Rc;
use std::time::Duration;

use amqp::v091::{Exception, Method, ReplyCode, Settlement, ShortString};
use host::Time;
use rabbitmq_definitions::{Version, effective_arguments, integer};
use rabbitmq_queue::{Command, ConsumerId, Delivery};
use trace::EventKind;

use super::ChannelContext;
use crate::context::QueueId;
use crate::metadata::QueueInfo;
use crate::timers::Timer;

pub struct Consumer {
    pub tag: ShortString,
    pub queue: Rc<QueueInfo>,
    pub auto_ack: bool,
    pub nowait: bool,
    /// Whether the queue is known to have added the consumer.
    pub is_active: bool,
}

/// A delivery that the client has not settled.
pub struct Unacked {
    queue: QueueId,
    consumer: ConsumerId,
    sequence: u64,
    /// `None` for Basic.Get.
    consumer_tag: Option<ShortString>,
    delivered_at: Time,
}

impl ChannelContext<'_> {
    /// Sends Basic.ConsumeOk, which must precede the first delivery.
    pub(super) fn activate(&mut self, id: ConsumerId) {
        let Some(consumer) = self.state.consumers.get_mut(&id) else { return };
        if !std::mem::replace(&mut consumer.is_active, true) && !consumer.nowait {
            let consumer_tag = consumer.tag.clone();
            self.send(Method::BasicConsumeOk { consumer_tag });
        }
    }

    pub(super) fn remove_consumer(&mut self, id: ConsumerId) -> Option<Consumer> {
        let consumer = self.state.consumers.remove(&id)?;
        self.ctx.emit(EventKind::ConsumerRemoved { queue: consumer.queue.name, consumer: id });
        Some(consumer)
    }

    /// Cancels the consumers of a queue that is deleted or unreachable. One that is still starting tries again.
    pub(super) fn cancel_consumers_of(&mut self, queue: QueueId) {
        let consumers = self.state.consumers.iter().filter(|(_, it)| it.queue.id == queue && it.is_active);
        for id in consumers.map(|(id, _)| *id).collect::<Vec<_>>() {
            let consumer_tag = self.remove_consumer(id).expect("the consumer was found above").tag;
            if self.connection.core.session().has_capability("consumer_cancel_notify") {
                self.send(Method::BasicCancel { consumer_tag, nowait: true });
            }
        }
    }

    pub(super) fn on_delivery(&mut self, queue: QueueId, delivery: &Delivery) {
        self.activate(delivery.consumer);
        let Some(consumer) = self.state.consumers.get(&delivery.consumer) else {
            return self.send_settlement(queue, delivery.consumer, vec![delivery.sequence], trace::Settlement::Requeue);
        };
        let (consumer_tag, auto_ack) = (consumer.tag.clone(), consumer.auto_ack);
        self.state.limiter.unacked += u32::from(!auto_ack);
        let method = Method::BasicDeliver {
            consumer_tag,
            delivery_tag: self.record_delivery(queue, delivery, auto_ack),
            redelivered: delivery.redelivered,
            exchange: delivery.message.exchange().into(),
            routing_key: delivery.message.routing_key().into(),
        };
        self.connection.core.send_content(self.state.number, method, &delivery.content());
    }

    pub(super) fn send_get_ok(&mut self, queue: QueueId, delivery: &Delivery, auto_ack: bool, message_count: u32) {
        let method = Method::BasicGetOk {
            delivery_tag: self.record_delivery(queue, delivery, auto_ack),
            redelivered: delivery.redelivered,
            exchange: delivery.message.exchange().into(),
            routing_key: delivery.message.routing_key().into(),
            message_count,
        };
        self.connection.core.send_content(self.state.number, method, &delivery.content());
    }

    /// Returns the delivery's tag.
    fn record_delivery(&mut self, queue: QueueId, delivery: &Delivery, auto_ack: bool) -> u64 {
        let Delivery { consumer, sequence, settled, .. } = *delivery;
        if auto_ack {
            if !settled {
                self.send_settlement(queue, consumer, vec![sequence], trace::Settlement::Ack);
            }
            return self.state.core.deliver(None);
        }
        self.ctx.ensure_timer(Timer::ChannelTick(self.state.key), self.ctx.settings().channel_tick_interval);
        let consumer_tag = self.state.consumers.get(&consumer).map(|it| it.tag.clone());
        self.state.core.deliver(Some(Unacked { queue, consumer, sequence, consumer_tag, delivered_at: self.ctx.now }))
    }

    pub(super) fn settle(&mut self, mut deliveries: Vec<Unacked>, settlement: Settlement) {
        let outcome = match settlement {
            Settlement::Ack => trace::Settlement::Ack,
            Settlement::Requeue => trace::Settlement::Requeue,
            Settlement::Discard => trace::Settlement::Reject,
        };
        let to_consumers = deliveries.iter().filter(|delivery| delivery.consumer_tag.is_some()).count() as u32;
        assert!(to_consumers <= self.state.limiter.unacked, "the limiter counts each unsettled delivery to a consumer");
        self.state.limiter.unacked -= to_consumers;
        // RabbitMQ's `foreach_per_queue` settles by queue name and consumer tag, which decides the order of redeliveries.
        deliveries
            .sort_by_cached_key(|it| (self.metadata.queue(it.queue).map(|queue| queue.name), it.consumer_tag.clone()));
        for run in deliveries.chunk_by(|earlier, later| earlier.consumer == later.consumer) {
            self.send_settlement(run[0].queue, run[0].consumer, run.iter().map(|it| it.sequence).collect(), outcome);
        }
    }

    fn send_settlement(
        &mut self,
        queue: QueueId,
        consumer: ConsumerId,
        sequences: Vec<u64>,
        outcome: trace::Settlement,
    ) {
        let command = Command::Settle { channel: self.ctx.channel_id(self.state.key), consumer, sequences, outcome };
        self.clients.send_if_open(self.ctx, self.state.key, queue, command);
    }

    /// Closes the channel if its oldest delivery has exceeded the consumer timeout.
    pub fn on_tick(&mut self) {
        let Some(oldest) = self.state.core.oldest_unacked() else { return };
        let of_queue = self
            .metadata
            .queue(oldest.queue)
            .filter(|_| !self.ctx.has_mnesia())
            .and_then(|queue| consumer_timeout(queue));
        let timeout = of_queue.unwrap_or(self.ctx.settings().consumer_timeout);
        if self.ctx.now.since(oldest.delivered_at) <= timeout {
            return self.ctx.set_timer(Timer::ChannelTick(self.state.key), self.ctx.settings().channel_tick_interval);
        }
        let setting = if of_queue.is_some() { "x-consumer-timeout" } else { "consumer_timeout" };
        let mistake = format!("did not acknowledge a delivery within {timeout:?}");
        self.ctx.cause = self.ctx.emit_limit(setting, self.connection.peer, mistake);
        let text = format!(
            "delivery acknowledgement on channel {} timed out. Timeout value used: {} ms. This timeout value can be \
             configured, see consumers doc guide to learn more",
            self.state.number,
            timeout.as_millis()
        );
        self.fail(&Exception::new(ReplyCode::PreconditionFailed, text));
    }
}

/// The lower of the queue's `x-consumer-timeout` and its policy's. Version 3.10 ignores both.
fn consumer_timeout(queue: &QueueInfo) -> Option<Duration> {
    let arguments =
        effective_arguments(&queue.declaration.arguments, &queue.policy.borrow(), queue.kind, Version::V4_2);
    let milliseconds = integer(arguments.inner().get("x-consumer-timeout")?)?;
    Some(Duration::from_millis(milliseconds.try_into().unwrap_or(0)))
}
