//! Keeps the retention limits by which brokers deleted records, so that a cause can name the one that acted.

use std::fmt;

use trace::{Event, EventId, EventKind, Name, Partition};

use crate::sparse::Table;

const DAY_MS: i64 = 86_400_000;

/// A retention setting with its value. Displayed as `retention.ms=7d`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
pub(crate) struct RetentionLimit {
    setting: Name,
    value: i64,
}

impl RetentionLimit {
    pub fn is_age(self) -> bool {
        self.setting.as_str() == "retention.ms"
    }
}

impl fmt::Display for RetentionLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (unit, suffix) = match self.value {
            _ if !self.is_age() => (1, ""),
            ms @ 1.. if ms % DAY_MS == 0 => (DAY_MS, "d"),
            ms if ms % 1_000 == 0 => (1_000, "s"),
            _ => (1, "ms"),
        };
        write!(f, "{}={}{suffix}", self.setting, self.value / unit)
    }
}

/// The deletion of the offsets below `to`, at the first replica that deleted them.
#[derive(Clone, Copy)]
pub(crate) struct Expiration {
    to: i64,
    /// `None` without a `RetentionApplied` event, as after a DeleteRecords request.
    pub limit: Option<RetentionLimit>,
    pub timestamp_type: Name,
    pub broker: Name,
    pub event: EventId,
    pub at: u64,
}

/// The deletions in each partition since its creation. The offsets never descend.
#[derive(Default)]
pub(crate) struct Expirations(Table<Partition, Vec<Expiration>>);

impl Expirations {
    pub fn observe(&mut self, event: &Event) {
        match event.kind {
            EventKind::PartitionCreated { partition, .. } => _ = self.0.swap_remove(&partition),
            EventKind::LogStartMoved { partition, to } => {
                let all = self.0.entry(partition).or_default();
                if all.last().is_none_or(|last| last.to < to) {
                    let (broker, at, timestamp_type) = (event.node, event.at, Name::new(""));
                    all.push(Expiration { to, limit: None, timestamp_type, broker, event: event.id, at });
                }
            }
            // A limit may explain only the lower offsets of the move that it follows.
            EventKind::RetentionApplied { partition, to, setting, limit: value, timestamp_type } => {
                let all = self.0.entry(partition).or_default();
                let index = all.partition_point(|it| it.to < to);
                if let Some(&moved) = all.get(index).filter(|it| it.event == event.cause && it.limit.is_none()) {
                    let limit = Some(RetentionLimit { setting, value });
                    all.insert(index, Expiration { to, limit, timestamp_type, ..moved });
                }
            }
            _ => {}
        }
    }

    /// The deletion of this offset. With `acks=0` the offset is unknown, and so is the deletion unless all have one limit.
    pub fn of(&self, partition: Partition, offset: i64) -> Option<&Expiration> {
        let all = self.0.get(&partition)?;
        let found = all.get(all.partition_point(|it| it.to <= offset))?;
        (offset >= 0 || all.iter().all(|it| it.limit.is_none() || it.limit == found.limit)).then_some(found)
    }

    /// The limit that deleted this offset.
    pub fn limit(&self, partition: Partition, offset: i64) -> Option<RetentionLimit> {
        self.of(partition, offset)?.limit
    }

    /// The offset below which a limit has deleted the partition's records.
    pub fn end(&self, partition: Partition) -> i64 {
        self.0.get(&partition).and_then(|all| all.iter().rfind(|it| it.limit.is_some())).map_or(0, |it| it.to)
    }
}
