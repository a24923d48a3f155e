//! Queue browsers, which get a copy of the messages that a queue has at their start, and change nothing.

use std::collections::VecDeque;

use activemq_selector::Selector;

use super::{ConnectionId, ConsumerId, Delivery, Destinations, Notice, QueueId};
use crate::message::QueueHeaders;

pub(super) struct Browser {
    connection: ConnectionId,
    pending: VecDeque<(QueueId, Delivery)>,
    has_ended: bool,
}

impl Destinations {
    pub(super) fn add_browser(
        &mut self,
        connection: ConnectionId,
        queues: &[QueueId],
        selector: Option<&Selector>,
    ) -> ConsumerId {
        let (consumer, mut pending) = (self.next_id(), VecDeque::new());
        for &id in queues {
            self.queue(id).ready.page_in(usize::MAX);
            let queue = &self.queues[&id];
            // A browser also sees the messages that consumers hold.
            let held = queue.consumers.iter().flat_map(|it| &self.consumers[it].held);
            let held = held.map(|(entry, it)| (entry, &it.entry));
            let mut entries: Vec<_> = queue.ready.entries().iter().chain(held).collect();
            entries.sort_by_key(|(_, it)| it.page_index);
            for (&entry, it) in entries {
                let headers = QueueHeaders { queue: &queue.declaration, delivery_count: it.delivery_count };
                if selector.is_none_or(|selector| it.message.matches(selector, &headers)) {
                    pending.push_back((id, it.delivery(consumer, entry, queue)));
                }
            }
        }
        self.browsers.insert(consumer, Browser { connection, pending, has_ended: false });
        consumer
    }

    /// Sends a browser's next messages, or its end, as far as `credit` goes.
    pub(super) fn browse(&mut self, id: ConsumerId, mut credit: u32) {
        while let Some(browser) = self.browsers.get_mut(&id).filter(|it| credit > 0 && !it.has_ended) {
            let connection = browser.connection;
            let Some((queue, delivery)) = browser.pending.pop_front() else {
                browser.has_ended = true;
                self.windows.entry(id).and_modify(|window| window.dispatched_count += 1);
                return self.notify(connection, Notice::BrowseEnded(id));
            };
            if self.is_unacknowledged(queue, delivery.entry) && !delivery.message.is_expired(self.wall) {
                let window = self.windows.contains_key(&id).then_some(id);
                credit -= 1;
                self.send_delivery(connection, window, delivery);
            }
        }
    }

    fn is_unacknowledged(&self, queue: QueueId, entry: u64) -> bool {
        let holds = |id| self.consumers[id].held.get(&entry).is_some_and(|it| !it.is_enlisted);
        self.queues
            .get(&queue)
            .is_some_and(|it| it.ready.entries().contains_key(&entry) || it.consumers.iter().any(holds))
    }
}
