//! Applies a channel-wide prefetch, like RabbitMQ's `rabbit_limiter`: classic queues request credit before they deliver.

use std::collections::VecDeque;

use rabbitmq_queue::{Command, Kind};

use super::ChannelContext;
use crate::context::QueueId;

#[derive(Default)]
pub struct Limiter {
    /// Whether the channel has a limit, as last sent to the queues.
    pub is_limited: bool,
    /// The number of unacknowledged deliveries to consumers.
    pub unacked: u32,
    /// The queues that wait for credit, in the order of their requests, each with whether it was sent a refusal.
    waiting: VecDeque<(QueueId, bool)>,
    /// The credit whose use the queues have not reported yet.
    granted: sorted::Map<QueueId, u32>,
    /// The queues that were sent the limit.
    limited_queues: sorted::Set<QueueId>,
}

impl Limiter {
    pub fn on_credit_wanted(&mut self, queue: QueueId) {
        self.waiting.push_back((queue, false));
    }

    pub fn on_credit_used(&mut self, queue: QueueId, count: u32) {
        if let Some(granted) = self.granted.remove(&queue).filter(|granted| *granted > count) {
            self.granted.insert(queue, granted - count);
        }
    }

    /// Forgets a queue that is down.
    pub fn forget(&mut self, queue: QueueId) {
        self.waiting.retain(|(waiting, _)| *waiting != queue);
        self.granted.remove(&queue);
        self.limited_queues.remove(&queue);
    }

    /// Gives the next waiting queue its share of the free credit.
    fn grant(&mut self, limit: u32) -> Option<(QueueId, u32)> {
        let free = limit.saturating_sub(self.unacked + self.granted.values().sum::<u32>());
        let count = free.div_ceil(self.limited_queues.len().max(1) as u32);
        let (queue, _) = self.waiting.pop_front_if(|_| count > 0)?;
        *self.granted.entry(queue).or_default() += count;
        Some((queue, count))
    }
}

impl ChannelContext<'_> {
    /// Sends a changed limit to the queues, and gives them the credit that is free.
    pub(super) fn update_limiter(&mut self) {
        let (key, limit) = (self.state.key, self.state.core.prefetch().global);
        let channel = self.ctx.channel_id(key);
        let limited = limit > 0;
        if std::mem::replace(&mut self.state.limiter.is_limited, limited) != limited {
            let limiter = &mut self.state.limiter;
            let consumed = self.state.consumers.values().filter(|it| limited && it.queue.kind == Kind::Classic);
            let previous = std::mem::replace(&mut limiter.limited_queues, consumed.map(|it| it.queue.id).collect());
            limiter.waiting.clear();
            for queue in previous.iter().chain(&limiter.limited_queues) {
                self.clients.send_if_open(self.ctx, key, *queue, Command::LimitChannel { channel, limited });
            }
        }
        while limited && let Some((queue, count)) = self.state.limiter.grant(limit.into()) {
            self.clients.send_if_open(self.ctx, key, queue, Command::Credit { channel, count });
        }
        let Limiter { waiting, unacked, .. } = &mut self.state.limiter;
        for (queue, is_refused) in waiting.iter_mut().filter(|it| limited && !it.1 && *unacked >= limit.into()) {
            *is_refused = true;
            self.clients.send_if_open(self.ctx, key, *queue, Command::Credit { channel, count: 0 });
        }
    }

    /// Returns the command that must precede a new consumer of a classic queue, if the channel has a limit.
    pub(super) fn limit_queue(&mut self, queue: QueueId) -> Option<Command> {
        let limiter = &mut self.state.limiter;
        let command = Command::LimitChannel { channel: self.ctx.channel_id(self.state.key), limited: true };
        (limiter.is_limited && limiter.limited_queues.insert(queue)).then_some(command)
    }
}
