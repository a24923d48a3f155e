//! The messages that wait for a consumer, in the order of delivery.

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::codec::Codec;
use crate::{Config, Kind, Message, Version};

/// The lanes of a quorum queue. A classic queue has one lane for each priority, the highest first.
const RETURNED: u8 = 0;
const HIGH: u8 = 1;
const NORMAL: u8 = 2;

/// The lowest priority that a quorum queue treats as high.
const HIGH_PRIORITY: u8 = 5;

/// The number of high-priority messages that a quorum queue delivers for each normal one.
const HIGH_WEIGHT: u8 = 2;

/// One copy of a message in a queue.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Entry {
    pub id: u64,
    pub message: Message,
    pub expires_at: Option<u64>,
    /// The number of times that the message was requeued.
    pub returns: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Position {
    lane: u8,
    order: u64,
}

struct_codec!(Entry { id, message, expires_at, returns });
struct_codec!(Position { lane, order });

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Ready {
    entries: BTreeMap<Position, Entry>,
    /// The last `order` that a quorum queue gave out. A classic queue orders by entry id.
    last_order: u64,
    /// Counts a quorum queue's first deliveries from 0 to `HIGH_WEIGHT`.
    round: u8,
    body_bytes: u64,
}

impl Ready {
    pub fn len(&self) -> u64 {
        self.entries.len() as u64
    }

    pub fn body_bytes(&self) -> u64 {
        self.body_bytes
    }

    pub fn iter(&self) -> impl Iterator<Item = &Entry> {
        self.entries.values()
    }

    /// Adds a new message behind those of its priority.
    pub fn push(&mut self, entry: Entry, config: &Config) {
        let is_high = config.version == Version::V4_2 && entry.message.priority() >= HIGH_PRIORITY;
        self.insert(entry, if is_high { HIGH } else { NORMAL }, config);
    }

    /// Takes a message back. A classic queue restores its position. A quorum queue puts it behind the other returned
    /// messages, or with `to_back` behind all messages.
    pub fn requeue(&mut self, entry: Entry, to_back: bool, config: &Config) {
        self.insert(entry, if to_back { NORMAL } else { RETURNED }, config);
    }

    fn insert(&mut self, entry: Entry, quorum_lane: u8, config: &Config) {
        self.last_order += 1;
        let position = match config.kind {
            Kind::Classic => {
                Position { lane: u8::MAX - entry.message.priority().min(config.max_priority), order: entry.id }
            }
            Kind::Quorum => Position { lane: quorum_lane, order: self.last_order },
        };
        self.body_bytes += entry.message.body_bytes();
        self.entries.insert(position, entry);
    }

    fn head_position(&self, kind: Kind) -> Option<Position> {
        let first = *self.entries.first_key_value()?.0;
        if kind == Kind::Quorum && first.lane == HIGH && self.round == HIGH_WEIGHT {
            // A normal message gets its turn only if it is older.
            let normal = self.entries.range(Position { lane: NORMAL, order: 0 }..).next();
            return Some(
                normal.map(|(position, _)| *position).filter(|normal| normal.order < first.order).unwrap_or(first),
            );
        }
        Some(first)
    }

    pub fn head(&self, kind: Kind) -> Option<&Entry> {
        self.entries.get(&self.head_position(kind)?)
    }

    pub fn pop(&mut self, kind: Kind) -> Option<Entry> {
        let position = self.head_position(kind)?;
        if position.lane != RETURNED {
            self.round = if self.round >= HIGH_WEIGHT { 0 } else { self.round + 1 };
        }
        let entry = self.entries.remove(&position)?;
        self.body_bytes -= entry.message.body_bytes();
        Some(entry)
    }

    pub fn take_all(&mut self) -> impl Iterator<Item = Entry> + use<> {
        std::mem::take(self).entries.into_values()
    }
}

impl Codec for Ready {
    fn write(&self, out: &mut Vec<u8>) {
        self.entries.write(out);
        self.last_order.write(out);
        self.round.write(out);
    }

    fn read(input: &mut Bytes) -> Option<Ready> {
        let entries = BTreeMap::<Position, Entry>::read(input)?;
        let body_bytes = entries.values().map(|entry| entry.message.body_bytes()).sum();
        Some(Ready { entries, last_order: Codec::read(input)?, round: Codec::read(input)?, body_bytes })
    }
}
