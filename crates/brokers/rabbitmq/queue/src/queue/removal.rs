//! Removes messages from the queue, and dead-letters them.

use trace::{DeadLetter, EventKind, RemovalReason};

use super::{Entry, Queue, Step};
use crate::dead_letter::Death;
use crate::{ChannelId, Effect, Message, Overflow, Record, Reply};

/// The delay of an expiry from which it is recorded, in milliseconds.
const LATE_EXPIRY: u64 = 1_000;

/// The `reason` in `x-death`, or `None` if such a removal makes no dead letter.
fn death_reason(reason: RemovalReason) -> Option<&'static str> {
    match reason {
        RemovalReason::Rejected => Some("rejected"),
        RemovalReason::Expired => Some("expired"),
        RemovalReason::MaxLength => Some("maxlen"),
        RemovalReason::DeliveryLimit => Some("delivery_limit"),
        RemovalReason::Acked | RemovalReason::Purged => None,
    }
}

impl Queue {
    /// Disposes of an entry that is no longer ready or unacknowledged. Every message leaves the queue here.
    pub(super) fn remove(&mut self, step: &mut Step, entry: Entry, reason: RemovalReason) {
        self.offered.remove(&entry.id);
        let letter = death_reason(reason).and_then(|reason| self.dead_letter_of(&entry.message, reason, step.now));
        let is_held = self.config.dead_letter.as_ref().is_some_and(|target| target.at_least_once);
        let dead_letter = match letter {
            None => DeadLetter::No,
            Some(_) if is_held => DeadLetter::AtLeastOnce,
            Some(_) => DeadLetter::AtMostOnce,
        };
        let (queue, message, change) = (self.trace_name, entry.message.id(), self.next_change());
        step.emit(EventKind::MessageRemoved { queue, entry: entry.id, message, reason, dead_letter, change });
        self.memory_bytes -= entry.message.memory_bytes();
        if let Some(message) = letter {
            if is_held {
                self.hold_dead_letter(entry.id, message.clone());
            }
            step.effects.push(Effect::DeadLetter { message, held: is_held.then_some(entry.id) });
        }
        if self.is_recorded(&entry.message) {
            step.effects.push(Effect::Write(Record::Removed { entry: entry.id }));
        }
    }

    pub(super) fn dead_letter_of(&self, message: &Message, reason: &str, now: u64) -> Option<Message> {
        let death = Death { queue: &self.name.name, reason, now };
        Some(message.to_dead_letter(&death, self.config.dead_letter.as_ref()?, self.config.version))
    }

    pub(super) fn hold_dead_letter(&mut self, entry: u64, message: Message) {
        self.dead_letter_bytes += message.body_bytes();
        self.memory_bytes += message.memory_bytes();
        self.dead_letters.insert(entry, message);
    }

    pub(super) fn release_dead_letters(&mut self, step: &mut Step, entries: &[u64]) {
        for &entry in entries {
            let Some(message) = self.dead_letters.remove(&entry) else { continue };
            self.dead_letter_bytes -= message.body_bytes();
            self.memory_bytes -= message.memory_bytes();
            let change = self.next_change();
            step.emit(EventKind::DeadLetterReleased { queue: self.trace_name, entry, message: message.id(), change });
        }
    }

    /// The time at which the first ready message expires.
    pub(super) fn head_expiry(&self) -> Option<u64> {
        self.ready.head(self.config.kind).filter(|head| !self.offered.contains(&head.id))?.expires_at
    }

    /// Removes expired messages from the head. Those behind a message that has not expired stay.
    pub(super) fn expire_messages(&mut self, step: &mut Step) {
        while let Some(due) = self.head_expiry().filter(|due| *due <= step.now)
            && let Some(head) = self.ready.head(self.config.kind).filter(|head| step.new_entry != Some(head.id))
        {
            let delay = step.head_blocked_until.saturating_sub(due);
            if delay >= LATE_EXPIRY && head.returns == 0 {
                let setting = if head.message.expiration().is_some() { "expiration" } else { "x-message-ttl" };
                let text = format!("a message expired {delay} ms late, since only the head of a queue expires");
                step.emit(EventKind::LimitReached {
                    setting: setting.into(),
                    subject: self.trace_name,
                    text: text.into(),
                });
                // One event stands for all messages that waited behind this head.
                step.head_blocked_until = 0;
            }
            self.remove_head(step, RemovalReason::Expired);
        }
    }

    pub(super) fn drop_overflow(&mut self, step: &mut Step) {
        while self.config.overflow == Overflow::DropHead && self.ready.len() > 0 && self.exceeds_limit(0, 0) {
            self.remove_head(step, RemovalReason::MaxLength);
        }
    }

    fn remove_head(&mut self, step: &mut Step, reason: RemovalReason) {
        let entry = self.ready.pop(self.config.kind).expect("the caller has seen a ready message");
        self.remove(step, entry, reason);
    }

    pub(super) fn purge(&mut self, step: &mut Step, channel: ChannelId) {
        let count = self.ready.len() as u32;
        self.ready.take_all().for_each(|entry| self.remove(step, entry, RemovalReason::Purged));
        step.reply(channel, Reply::PurgeOk { count });
    }
}
