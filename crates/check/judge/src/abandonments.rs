//! Follows a record that a consumer gave up on through its copies in retry topics or queues, on any kind of broker.
//!
//! A copy is a record of its own, which the consumer sends and which is accounted for like any other. The cause of its first
//! event is the consumer's last failure on the original.

use std::hash::Hash;

use sorted::Map;
use state::Table;
use trace::{Abandonment, Event, EventId, Name};

use crate::Fate;

/// A consumer's decision to give up on a record.
#[derive(Clone, Copy, Debug)]
pub struct Abandoned {
    /// The way in which the consumer gave up.
    pub action: Abandonment,
    /// The topic or queue that has the copy; empty if the record was skipped.
    pub to: Name,
    /// The consumer's node.
    pub node: Name,
    /// The event that reports the decision.
    pub event: EventId,
    /// The time of that event, in nanoseconds.
    pub at: u64,
}

/// The result of all attempts on an abandoned record and its copies.
#[derive(Clone, Copy, Debug)]
pub struct Resolution {
    /// The fate of the original record.
    pub fate: Fate,
    /// The last decision about the record or a copy.
    pub last: Abandoned,
}

/// The explanation of the fate of an abandoned record; `None` if it needs none. `to` is as in [`Abandoned`].
pub fn explain_abandonment(fate: Fate, reader: &str, to: Name) -> Option<String> {
    match fate {
        Fate::Processed => None,
        Fate::ProcessedAgain => Some(format!("{reader} failed on them, and got them more than once")),
        Fate::SkippedAfterFailure => Some(format!("{reader} failed on them, and went on without keeping a copy")),
        Fate::DeadLettered => Some(format!("{reader} failed on them, and copied them to {to}")),
        _ => Some(format!("{reader} copied them to {to}, and has not processed them from there")),
    }
}

/// Abandoned records and their copies. `K` identifies a record for one reader.
pub struct Abandonments<K> {
    last_failures: Map<Name, (EventId, K)>,
    abandoned: Table<K, Abandoned>,
    copies: Table<K, Vec<K>>,
    originals: Table<K, K>,
}

impl<K> Default for Abandonments<K> {
    fn default() -> Self {
        let (last_failures, abandoned, copies, originals) = Default::default();
        Abandonments { last_failures, abandoned, copies, originals }
    }
}

impl<K: Copy + Eq + Hash> Abandonments<K> {
    /// Notes that a node failed on a record, which the node may copy next.
    pub fn on_failed(&mut self, event: &Event, record: K) {
        self.last_failures.insert(event.node, (event.id, record));
    }

    /// Notes that a node sent a record. `copy` derives its key from that of the original, if it is a copy.
    #[inline]
    pub fn on_sent(&mut self, event: &Event, copy: impl FnOnce(K) -> K) {
        if let Some(&(_, original)) = self.last_failures.get(&event.node).filter(|(id, _)| *id == event.cause) {
            let copy = copy(original);
            if copy != original && !self.abandoned.contains_key(&copy) {
                self.copies.entry(original).or_default().push(copy);
                self.originals.insert(copy, original);
            }
        }
    }

    /// Notes that a node gave a record up. `to` is as in [`Abandoned`].
    pub fn on_abandoned(&mut self, event: &Event, record: K, action: Abandonment, to: Name) {
        self.abandoned.insert(record, Abandoned { action, to, node: event.node, event: event.id, at: event.at });
    }

    /// The last decision to give up on the record itself.
    pub fn get(&self, record: K) -> Option<&Abandoned> {
        if self.abandoned.is_empty() { None } else { self.abandoned.get(&record) }
    }

    /// Whether no consumer has copied a record.
    #[inline]
    pub fn has_no_copies(&self) -> bool {
        self.originals.is_empty()
    }

    /// The first record of the chain of retries that a copy belongs to; `None` for any other record, such as a dead letter.
    pub fn retried_original(&self, copy: K) -> Option<K> {
        let is_deferred = |record: &K| self.get(*record).is_none_or(|it| it.action == Abandonment::Deferred);
        let parent = |record: &K| self.originals.get(record).copied().filter(is_deferred);
        // The chain ends even in a damaged trace.
        std::iter::successors(parent(&copy), parent).take(self.originals.len()).last()
    }

    /// The abandoned records that are not copies.
    pub fn originals(&self) -> impl Iterator<Item = K> {
        self.abandoned.keys().copied().filter(|record| !self.originals.contains_key(record))
    }

    /// `None` unless the record was abandoned. `successes` counts the successful attempts on one record or copy.
    pub fn resolve(&self, record: K, successes: &dyn Fn(K) -> usize) -> Option<Resolution> {
        let mut last = *self.get(record)?;
        let rank = |it: &Abandoned| (it.action != Abandonment::Deferred, it.event);
        let (mut pending, mut processed) = (vec![record], 0);
        // Each copy is visited once, even in a damaged trace.
        let mut visited: Table<K, ()> = Table::default();
        while let Some(record) = pending.pop() {
            if visited.insert(record, ()).is_some() {
                continue;
            }
            processed += successes(record);
            let abandoned = self.get(record);
            last = abandoned.copied().filter(|it| rank(it) > rank(&last)).unwrap_or(last);
            // The work on a dead letter belongs to the readers of its own topic.
            if abandoned.is_none_or(|it| it.action == Abandonment::Deferred) {
                pending.extend(self.copies.get(&record).into_iter().flatten());
            }
        }
        let fate = match (processed, last.action) {
            (1, _) => Fate::Processed,
            (2.., _) => Fate::ProcessedAgain,
            (_, Abandonment::Skipped) => Fate::SkippedAfterFailure,
            (_, Abandonment::DeadLettered) => Fate::DeadLettered,
            (_, Abandonment::Deferred) => Fate::Unread,
        };
        Some(Resolution { fate, last })
    }
}
