//! Rebuilds the consumer groups of a partition of `__consumer_offsets` from its records.

use sorted::Map;
use trace::Name;
use wire::batch::Record;

use super::group::ConsumerGroup;
use super::records::{GroupRecords, decode_key};
use crate::coordinator::groups::GroupCoordinator;

/// The last value of each key so far. Only the final values are decoded, because compaction can leave states in between
/// that never existed (KAFKA-19862).
#[derive(Default)]
pub struct LoadedConsumerGroups {
    groups: Map<String, GroupRecords>,
}

impl LoadedConsumerGroups {
    /// Applies one batch, and skips the records of other kinds of groups.
    pub fn replay(&mut self, records: &[Record]) {
        for record in records {
            let Some((group, key)) = record.key.clone().and_then(decode_key) else { continue };
            let values = self.groups.entry(group).or_default();
            match &record.value {
                Some(value) => values.insert(key, value.clone()),
                None => values.remove(&key),
            };
        }
    }

    /// The groups by id, with new sessions.
    pub fn into_groups(self, coordinator: &GroupCoordinator) -> Map<String, Box<ConsumerGroup>> {
        let restore = |(name, records): (String, GroupRecords)| {
            let mut group = ConsumerGroup::new(Name::bounded(&name), coordinator.consumer_config(&name));
            // Skips unreadable records, as for classic groups.
            records.into_iter().for_each(|(key, value)| _ = group.replay(&key, value));
            group.refresh_topics(&coordinator.partitions.view.cache());
            group.start_timeouts(coordinator.local.host.now());
            (name, Box::new(group))
        };
        self.groups.into_iter().filter(|(_, records)| !records.is_empty()).map(restore).collect()
    }
}
