//! Removes messages from queues, and moves them to `ActiveMQ.DLQ`.

use std::rc::Rc;

use trace::{DeadLetter, EventKind, RemovalReason};

use super::address::TEMPORARY_TOPIC;
use super::{DEAD_LETTER_QUEUE, Declaration, Destination, Destinations, QueueId};
use crate::journal::Record;
use crate::message::{DeadLetterCause, Format, Message};

/// The number of messages at the head of a queue that the expiry scan looks at (`maxExpirePageSize`).
const EXPIRY_PAGE: usize = 400;

impl Destinations {
    /// Completes the removal of an entry that is no longer ready or held. With a `cause`, it may become a dead letter.
    pub(super) fn remove(
        &mut self,
        id: QueueId,
        entry: u64,
        message: &Message,
        reason: RemovalReason,
        cause: Option<String>,
    ) {
        self.uncount_copy(message);
        let queue = &self.queues[&id];
        if queue.is_durable && message.is_persistent {
            self.batch.records.push(Record::Remove { entry, queue: id });
        }
        let is_in_dead_letter_queue =
            matches!(&queue.declaration, Declaration::Queue(name) if name == DEAD_LETTER_QUEUE);
        // The shared dead-letter strategy has an audit, so only one copy of a topic's message gets through.
        let cause = cause
            .filter(|_| message.is_persistent && !is_in_dead_letter_queue && !message.was_dead_lettered.replace(true));
        let cause = cause.map(|text| DeadLetterCause {
            destination: queue.source.address(),
            text,
            is_from_openwire: message.producer.is_some() || message.format == Format::OpenWire,
        });
        let dead_letter = if cause.is_some() { DeadLetter::AtMostOnce } else { DeadLetter::No };
        self.emit(EventKind::MessageRemoved {
            queue: queue.name,
            entry,
            message: message.id,
            reason,
            dead_letter,
            change: 0,
        });
        if cause.is_some() {
            let bytes = message.bytes.clone();
            let copy = Rc::new(Message {
                id: message.id,
                format: message.format,
                bytes,
                is_persistent: true,
                dead_letter: cause,
                ..Message::default()
            });
            let queues =
                self.resolve(&Destination::Queue(DEAD_LETTER_QUEUE.into())).expect("a queue is created on demand");
            let entry = self.next_id();
            // The same batch has the removal, so the move is atomic.
            self.store_message(entry, &copy, &queues);
            self.enqueue(queues[0], entry, &copy);
        }
    }

    pub(super) fn expire(&mut self, id: QueueId, entry: u64) {
        if let Some(expired) = self.queue(id).ready.remove(entry) {
            let cause = expired.message.expiry_cause();
            self.remove(id, entry, &expired.message, RemovalReason::Expired, Some(cause));
        }
    }

    /// Removes expired messages that no consumer has come for.
    pub fn scan_for_expired(&mut self) {
        for id in self.queues.keys().copied().collect::<Vec<_>>() {
            let queue = self.queue(id);
            if matches!(queue.declaration, Declaration::Queue(_)) {
                // The scan browses a queue, which pages messages in without a consumer.
                queue.ready.page_in(EXPIRY_PAGE);
            }
            let page = self.queues[&id].ready.entries().iter().take(EXPIRY_PAGE);
            let expired: Vec<u64> = page.filter(|(_, it)| it.message.is_expired(self.wall)).map(|it| *it.0).collect();
            expired.into_iter().for_each(|entry| self.expire(id, entry));
            self.dispatch(id);
        }
    }
}

impl Declaration {
    pub fn address(&self) -> String {
        match self {
            Declaration::Queue(name) if name.starts_with("temp-queue://") => name.clone(),
            Declaration::Queue(name) => format!("queue://{name}"),
            Declaration::Subscription { topic, .. } if topic.starts_with(TEMPORARY_TOPIC) => topic.clone(),
            Declaration::Subscription { topic, .. } => format!("topic://{topic}"),
        }
    }
}
