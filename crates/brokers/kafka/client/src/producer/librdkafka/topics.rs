//! librdkafka's state per topic, without I/O: the records that wait for metadata, and the sticky partition.

use std::collections::VecDeque;
use std::time::Duration;

use host::Time;
use sorted::Map;
use trace::Name;

use super::QueueUsage;
use crate::producer::Record;
use crate::producer::batch::PendingRecord;

/// An accepted record that is in no batch yet.
pub(super) struct QueuedRecord {
    pub(super) record: Record,
    pub(super) pending: PendingRecord,
    /// The start of `delivery.timeout.ms`.
    pub(super) enqueued: Time,
}

struct Topic {
    /// The time of the first record.
    first_used: Time,
    /// Whether metadata still lacked the topic after `topic.metadata.propagation.max.ms`.
    is_nonexistent: bool,
    /// The partition for records without a key, and the time at which another is chosen.
    sticky: Option<(i32, Time)>,
}

/// The topics that a producer has used.
#[derive(Default)]
pub(in crate::producer) struct Topics {
    topics: Map<Name, Topic>,
    /// The records without a partition, oldest first.
    unassigned: VecDeque<QueuedRecord>,
    unassigned_bytes: usize,
    /// The version of the metadata with which `unassigned` was last partitioned.
    metadata_version: u64,
    next_scan: Option<Time>,
}

impl Topics {
    /// Whether no record waits for metadata.
    pub(in crate::producer) fn is_empty(&self) -> bool {
        self.unassigned.is_empty()
    }

    pub(super) fn queue_usage(&self) -> QueueUsage {
        QueueUsage { records: self.unassigned.len(), bytes: self.unassigned_bytes }
    }

    /// Notes that a record is sent to the topic. Returns whether it is the first.
    pub(super) fn track(&mut self, topic: Name, now: Time) -> bool {
        let is_new = !self.topics.contains_key(&topic);
        if is_new {
            self.topics.insert(topic, Topic { first_used: now, is_nonexistent: false, sticky: None });
        }
        is_new
    }

    pub(super) fn is_nonexistent(&self, topic: Name) -> bool {
        self.topics.get(&topic).is_some_and(|topic| topic.is_nonexistent)
    }

    /// The time at which to ask for the topics that do not exist, if there are any. librdkafka's topic scan asks every second.
    pub(super) fn next_scan(&mut self, now: Time) -> Option<Time> {
        const SCAN_INTERVAL: Duration = Duration::from_secs(1);
        if !self.topics.values().any(|topic| topic.is_nonexistent) {
            self.next_scan = None;
            return None;
        }
        let due = self.next_scan.unwrap_or(now + SCAN_INTERVAL);
        self.next_scan = Some(if due <= now { now + SCAN_INTERVAL } else { due });
        Some(due)
    }

    /// Applies a version of the metadata. Returns whether it is new.
    pub(super) fn on_metadata(
        &mut self,
        version: u64,
        now: Time,
        propagation_timeout: Duration,
        is_known: impl Fn(Name) -> bool,
    ) -> bool {
        if std::mem::replace(&mut self.metadata_version, version) == version {
            return false;
        }
        for (name, topic) in self.topics.iter_mut() {
            topic.is_nonexistent = !is_known(*name) && now >= topic.first_used + propagation_timeout;
        }
        true
    }

    pub(super) fn push(&mut self, queued: QueuedRecord) {
        self.unassigned_bytes += QueueUsage::of(&queued.record).bytes;
        self.unassigned.push_back(queued);
    }

    pub(super) fn oldest(&self) -> Option<&QueuedRecord> {
        self.unassigned.front()
    }

    /// Removes the oldest record if it satisfies `condition`.
    pub(super) fn pop_if(&mut self, condition: impl FnOnce(&QueuedRecord) -> bool) -> Option<QueuedRecord> {
        let queued = self.unassigned.pop_front_if(|queued| condition(queued))?;
        self.unassigned_bytes -= QueueUsage::of(&queued.record).bytes;
        Some(queued)
    }

    pub(super) fn take_all(&mut self) -> VecDeque<QueuedRecord> {
        self.unassigned_bytes = 0;
        std::mem::take(&mut self.unassigned)
    }

    /// The partition for a record without a key. `choose` replaces it after `linger`, or once it has no leader.
    pub(super) fn sticky_partition(
        &mut self,
        topic: Name,
        now: Time,
        linger: Duration,
        is_available: impl Fn(i32) -> bool,
        choose: impl FnOnce() -> i32,
    ) -> i32 {
        let sticky = &mut self.topics.get_mut(&topic).expect("the topic is tracked").sticky;
        sticky.take_if(|(partition, until)| now >= *until || !is_available(*partition));
        sticky.get_or_insert_with(|| (choose(), now + linger)).0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(millis: u64) -> Time {
        Time::ZERO + Duration::from_millis(millis)
    }

    #[test]
    fn the_sticky_partition_changes_after_its_linger_or_without_a_leader() {
        let (mut topics, topic, linger) = (Topics::default(), Name::new("t"), Duration::from_millis(10));
        topics.track(topic, at(0));
        let mut partition =
            |millis, is_available, next| topics.sticky_partition(topic, at(millis), linger, |_| is_available, || next);
        let partitions =
            [partition(0, true, 1), partition(9, true, 2), partition(10, true, 3), partition(11, false, 4)];
        assert_eq!(partitions, [1, 1, 3, 4]);
    }

    #[test]
    fn a_topic_is_nonexistent_only_if_new_metadata_lacks_it_after_the_propagation_timeout() {
        let (mut topics, topic, timeout) = (Topics::default(), Name::new("t"), Duration::from_secs(30));
        topics.track(topic, at(0));
        let mut is_nonexistent = |version, millis, is_known| {
            topics.on_metadata(version, at(millis), timeout, |_| is_known);
            topics.is_nonexistent(topic)
        };
        assert!(!is_nonexistent(1, 29_000, false));
        assert!(!is_nonexistent(1, 31_000, false), "no broker has responded since");
        assert!(is_nonexistent(2, 31_000, false));
        assert!(!is_nonexistent(3, 32_000, true));
    }
}
