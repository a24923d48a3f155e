//! Saves and restores a queue: the snapshot of a quorum queue, and the store of a classic queue.

use std::collections::BTreeMap;

use bytes::Bytes;
use trace::EventKind;

use super::{Entry, Queue, Unacked};
use crate::codec::Codec;
use crate::store::HEADER;
use crate::{Config, Message, QueueName, Record, StoredQueue};

const SNAPSHOT_VERSION: u8 = 1;

/// The bits of a classic queue's entry id that count messages. The higher bits count restarts, so that the ids of messages
/// that never reached the disk are not used again.
const COUNTER_BITS: u32 = 32;

/// The size below which a file is not worth compacting, in bytes.
const MIN_COMPACTION_BYTES: u64 = 1 << 20;

impl Queue {
    /// Restarts a classic queue with its stored messages, all ready. Before the first command, the broker must replace the
    /// file with [`Queue::compacted`] and sync it, record [`Queue::recovered_event`], and set [`Queue::next_timer`].
    pub fn recover(name: QueueName, config: Config, stored: StoredQueue, now: u64) -> Queue {
        let mut queue = Queue::new(name, config, now);
        let last_stored = stored.messages.last_key_value().map_or(0, |(entry, _)| entry >> COUNTER_BITS);
        queue.last_entry = (last_stored.max(stored.generation.into()) + 1) << COUNTER_BITS;
        for (id, saved) in stored.messages {
            // After a crash, any message may have been delivered without a record of it.
            let returns = u64::from(saved.delivered || !stored.stopped_cleanly);
            queue.memory_bytes += saved.message.memory_bytes();
            queue
                .ready
                .push(Entry { id, message: saved.message, expires_at: saved.expires_at, returns }, &queue.config);
        }
        queue
    }

    /// The event `QueueRecovered` for the result of [`Queue::recover`].
    pub fn recovered_event(&self) -> EventKind {
        let entries = self.ready.iter().map(|entry| (entry.id, entry.message.id())).collect();
        EventKind::QueueRecovered { queue: self.trace_name, entries }
    }

    /// Events that give an observer without the earlier ones the messages of a quorum queue's snapshot. Their changes count
    /// from 1 and stay at or below the queue's own, so an observer with the earlier events takes them for repeats.
    pub fn snapshot_events(&self) -> Vec<EventKind> {
        let queue = self.trace_name;
        let enqueued = self.entries().zip(1..).map(|(entry, change)| EventKind::MessageEnqueued {
            queue,
            entry: entry.id,
            message: entry.message.id(),
            change,
        });
        let mut events: Vec<EventKind> = enqueued.collect();
        for (key, Unacked { entry, is_get }) in &self.unacked {
            let (consumer, change) = (if *is_get { 0 } else { key.consumer }, events.len() as u64 + 1);
            let message = entry.message.id();
            events.push(EventKind::MessageAssigned { queue, entry: entry.id, message, consumer, change });
        }
        events
    }

    /// Whether changes of this message cause an `Effect::Write`.
    pub(super) fn is_recorded(&self, message: &Message) -> bool {
        !self.is_quorum() && (self.config.mirrored || (self.config.durable && message.is_persistent()))
    }

    /// The shortest sequence of records that describes a classic queue's current state.
    pub fn records(&self) -> Vec<Record> {
        let ready = self.ready.iter().map(|entry| (entry, entry.returns > 0));
        let unacked = self.unacked.values().map(|unacked| (&unacked.entry, true));
        let mut records = vec![Record::Started { generation: (self.last_entry >> COUNTER_BITS) as u32 }];
        for (entry, delivered) in ready.chain(unacked).filter(|(entry, _)| self.is_recorded(&entry.message)) {
            let message = entry.message.clone();
            records.push(Record::Published { entry: entry.id, expires_at: entry.expires_at, message });
            records.extend(delivered.then_some(Record::Delivered { entry: entry.id }));
        }
        records
    }

    /// A complete file for a classic queue, which includes the result of every `Effect::Write` so far. The broker must
    /// sync it before it replaces the previous file.
    pub fn compacted(&self) -> Vec<u8> {
        let mut file = HEADER.to_vec();
        self.records().iter().for_each(|record| record.append_to(&mut file));
        file
    }

    /// Whether a file of this size consists mostly of removed messages.
    pub fn needs_compaction(&self, file_bytes: u64) -> bool {
        self.needs_compaction_from(MIN_COMPACTION_BYTES, file_bytes)
    }

    /// As [`Queue::needs_compaction`], with another size below which no file is compacted.
    pub fn needs_compaction_from(&self, min_bytes: u64, file_bytes: u64) -> bool {
        file_bytes > min_bytes + 4 * self.memory_bytes
    }
}

impl Codec for Queue {
    fn write(&self, out: &mut Vec<u8>) {
        SNAPSHOT_VERSION.write(out);
        self.name.write(out);
        self.config.write(out);
        self.started_at.write(out);
        self.ready.write(out);
        self.unacked.write(out);
        self.consumers.write(out);
        self.active.write(out);
        self.enqueuers.write(out);
        self.limits.write(out);
        [self.last_entry, self.last_change, self.last_turn, self.last_used_at]
            .iter()
            .for_each(|value| value.write(out));
        self.dead_letters.write(out);
    }

    fn read(input: &mut Bytes) -> Option<Queue> {
        u8::read(input).filter(|version| *version == SNAPSHOT_VERSION)?;
        let empty = Queue::new(Codec::read(input)?, Codec::read(input)?, Codec::read(input)?);
        let mut queue = Queue {
            ready: Codec::read(input)?,
            unacked: Codec::read(input)?,
            consumers: Codec::read(input)?,
            active: Codec::read(input)?,
            enqueuers: Codec::read(input)?,
            limits: Codec::read(input)?,
            last_entry: Codec::read(input)?,
            last_change: Codec::read(input)?,
            last_turn: Codec::read(input)?,
            last_used_at: Codec::read(input)?,
            ..empty
        };
        queue.memory_bytes = queue.entries().map(|entry| entry.message.memory_bytes()).sum();
        for (entry, message) in BTreeMap::read(input)? {
            queue.hold_dead_letter(entry, message);
        }
        let is_consistent = queue.consumers.iter().all(|(id, consumer)| *id == consumer.subscription.consumer);
        is_consistent.then_some(queue)
    }
}

public_codec!(Queue, "snapshot");
