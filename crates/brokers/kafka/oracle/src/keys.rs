//! Finds problems with the keys of records: one key in several partitions, and records that were refused without a key.

use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, Name, Partition};

use super::records::Records;
use crate::KafkaTally;
use crate::sparse::Table;

/// The key hash in the events of a record without a key.
pub(crate) const NO_KEY: u32 = 0;

/// Keys of one topic that two producers put into different partitions.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SplitKeys {
    /// The number of such keys.
    pub count: usize,
    /// Two records with the first such key, each as its producer's node, its number there and its partition.
    pub example: [(Name, u64, Partition); 2],
}

/// The events that [`Records`] does not keep for each record.
#[derive(Default)]
pub(crate) struct KeyEvents {
    /// The `PartitionCreated` events of each topic.
    creations: Table<Name, Vec<EventId>>,
    /// The records without a key that failed with `INVALID_RECORD`, by topic.
    refused: Map<Name, u64>,
}

impl KeyEvents {
    pub fn observe(&mut self, event: &Event, records: &Records) {
        match event.kind {
            EventKind::PartitionCreated { partition, .. } => {
                self.creations.entry(partition.topic).or_default().push(event.id)
            }
            EventKind::RecordFailed { partition, sequence, error }
                if error.as_str() == "INVALID_RECORD"
                    && records.record(event.node, sequence).is_some_and(|it| it.key == NO_KEY) =>
            {
                *self.refused.entry(partition.topic).or_default() += 1;
            }
            _ => {}
        }
    }
}

impl KafkaTally {
    /// The number of records without a key that brokers refused for a topic with `INVALID_RECORD`.
    pub fn refused_without_key(&self, topic: Name) -> u64 {
        self.keys.refused.get(&topic).copied().unwrap_or(0)
    }

    /// Compares the acknowledged records of a topic, until the topic gets more partitions and every key may move.
    pub fn split_keys(&self, topic: Name) -> Option<SplitKeys> {
        let records = &self.records;
        let keyed = || {
            records
                .iter()
                .filter(|(.., it)| it.was_acked() && it.key != NO_KEY && records.partition(it.partition).topic == topic)
        };
        let first_ack = keyed().map(|(.., it)| it.resolved).min()?;
        let resized = self.keys.creations.get(&topic).and_then(|all| all.iter().find(|it| **it > first_ack));
        let (mut firsts, mut split, mut example) = (Table::default(), Vec::new(), None);
        for (producer, sequence, record) in keyed().filter(|(.., it)| resized.is_none_or(|event| it.sent < *event)) {
            let this = (producer, sequence, records.partition(record.partition));
            let first = *firsts.entry(record.key).or_insert(this);
            if first.0 != this.0 && first.2 != this.2 {
                split.push(record.key);
                example.get_or_insert([first, this]);
            }
        }
        // Events have a 32-bit hash of a key, so n keys have about n² / 2³³ collisions. Far more are no coincidence.
        let (count, collisions) = (Set::from_iter(split).len(), firsts.len().saturating_pow(2) >> 24);
        example.filter(|_| count > collisions.min(firsts.len() / 100)).map(|example| SplitKeys { count, example })
    }
}
