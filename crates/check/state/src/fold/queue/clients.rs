//! Tracks the counts of publishers and consumers, and the messages that wait for a confirm.

use trace::{Event, EventKind, Name, PublishFailure};

use super::QueueCluster;
use crate::fold::{Blocked, ClusterState};

/// The state of one publisher.
#[derive(Clone, Copy, Debug, Default)]
pub struct PublisherState {
    /// The pending messages and outages, over all queues.
    pub blocked: Blocked,
    /// Attempts that ended without a confirm, including those that were repeated.
    pub failed_attempts: u64,
    /// Whether the broker has sent Connection.Blocked.
    pub is_blocked_by_alarm: bool,
}

/// A message without an outcome.
#[derive(Clone, Debug)]
pub(super) struct PendingMessage {
    publisher: Name,
    queues: Vec<Name>,
}

impl ClusterState {
    pub(super) fn apply_queue_client(&mut self, event: &Event) {
        let (cluster, client) = (&mut self.queueing, self.hints.slot(&mut self.clients, event.node));
        client.event = event.id;
        match event.kind {
            EventKind::MessagePublished { message, sequence, exchange, routing_key, attempt, .. } => {
                client.sent += u64::from(attempt == 0);
                if !cluster.pending.contains_key(&message) {
                    let headers = cluster.router.headers(event.node, sequence);
                    let queues = cluster.router.route(exchange, routing_key, &headers);
                    cluster.on_published(message, PendingMessage { publisher: event.node, queues }, event.at);
                }
            }
            EventKind::MessageConfirmed { message } | EventKind::MessageSentUnconfirmed { message } => {
                client.acked += 1;
                cluster.on_confirmed(message, event.at);
            }
            EventKind::PublishFailed { message, reason, will_retry } => {
                cluster.publishers.entry(event.node).or_default().failed_attempts += 1;
                cluster.on_failed(message, will_retry, event.at);
                match reason {
                    _ if will_retry => {}
                    PublishFailure::Nacked | PublishFailure::ConnectionLost => client.unknown += 1,
                    PublishFailure::Returned | PublishFailure::BufferFull => client.failed += 1,
                }
            }
            EventKind::PublisherBlocked { blocked } => {
                cluster.publishers.entry(event.node).or_default().is_blocked_by_alarm = blocked;
            }
            EventKind::MessageReceived { queue, redelivered, .. } => {
                client.polled += 1;
                client.redelivered += u64::from(redelivered);
                let queue = cluster.queue(queue);
                queue.delivered += 1;
                queue.redelivered += u64::from(redelivered);
            }
            EventKind::MessageProcessed { succeeded, .. } => client.processed += u64::from(succeeded),
            _ => {}
        }
    }
}

impl QueueCluster {
    fn on_published(&mut self, id: u64, message: PendingMessage, at: u64) {
        self.update_blocked(&message, &|blocked| blocked.on_sent(at));
        self.pending.insert(id, message);
    }

    fn on_confirmed(&mut self, id: u64, at: u64) {
        let Some(message) = self.pending.swap_remove(&id) else { return };
        self.update_blocked(&message, &|blocked| blocked.on_acked(at));
        message.queues.iter().for_each(|queue| self.queue(*queue).confirmed += 1);
    }

    fn on_failed(&mut self, id: u64, will_retry: bool, at: u64) {
        let Some(message) = self.pending.swap_remove(&id) else { return };
        message.queues.iter().for_each(|queue| self.queue(*queue).failed += 1);
        if will_retry {
            self.pending.insert(id, message);
        } else {
            self.update_blocked(&message, &|blocked| blocked.on_failed(at));
        }
    }

    fn update_blocked(&mut self, message: &PendingMessage, update: &dyn Fn(&mut Blocked)) {
        update(&mut self.publishers.entry(message.publisher).or_default().blocked);
        for queue in &message.queues {
            update(self.queue(*queue).blocked.entry(message.publisher).or_default());
        }
    }

    /// A stopped publisher no longer waits for its pending messages.
    pub(super) fn stop_publisher(&mut self, node: Name, at: u64) {
        let Some(publisher) = self.publishers.get_mut(&node) else { return };
        publisher.is_blocked_by_alarm = false;
        let of_queues = self.queues.values_mut().filter_map(|queue| queue.blocked.get_mut(&node));
        of_queues.chain([&mut publisher.blocked]).for_each(|blocked| blocked.on_stopped(at));
        self.pending.retain(|_, message| message.publisher != node);
    }
}
