//! librdkafka's operations on single partitions, which Java's consumer lacks or forbids while it is subscribed.

use trace::Partition;

use super::{Consumer, PolledRecord};
use crate::config::OffsetReset;
use crate::network::Monitor;

impl Consumer {
    /// Starts to read these partitions at their committed offsets, whether or not the group has assigned them. Those
    /// that are being read keep their positions.
    pub fn add_partitions(&self, partitions: &[Partition]) {
        let shared = &self.shared;
        for partition in partitions {
            shared.network.track_topic(partition.topic, shared.last_cause.get());
            shared.add_partition(*partition);
        }
        shared.apply_metadata();
        shared.wake.notify_one();
    }

    /// Stops reading these partitions and forgets their positions. The group's assignment does not change.
    pub fn remove_partitions(&self, partitions: &[Partition]) {
        self.shared.partitions.borrow_mut().retain(|partition, _| !partitions.contains(partition));
    }

    /// Whether the partition is waiting for its committed offset.
    pub fn is_initializing(&self, partition: Partition) -> bool {
        self.shared.partitions.borrow().get(&partition).is_some_and(|state| state.is_initializing())
    }

    /// Moves the position to `distance` records before the start or the end of the log, which is looked up in the
    /// background. Has no effect on a partition that is not assigned.
    pub fn seek_relative(&self, partition: Partition, origin: OffsetReset, distance: i64) {
        if let Some(state) = self.shared.partitions.borrow_mut().get_mut(&partition) {
            state.seek_relative(origin, distance);
            self.shared.wake.notify_one();
        }
    }

    /// Returns a partition, among those that `is_wanted` accepts, in which a fetch has found the end. Returns it once
    /// for each end offset.
    pub fn take_end_reached(&self, is_wanted: impl Fn(Partition) -> bool) -> Option<Partition> {
        let mut partitions = self.shared.partitions.borrow_mut();
        let mut wanted = partitions.values_mut().filter(|state| is_wanted(state.partition));
        wanted.find_map(|state| state.end_of_log.take().then_some(state.partition))
    }

    /// From now on, only [`Consumer::take_record`] returns this partition's records.
    pub fn split_partition(&self, partition: Partition) {
        self.shared.split_partitions.borrow_mut().insert(partition);
    }

    /// Whether [`Consumer::split_partition`] was called for this partition.
    pub fn is_split(&self, partition: Partition) -> bool {
        self.shared.split_partitions.borrow().contains(&partition)
    }

    /// Returns the next fetched record of a split partition.
    pub fn take_record(&self, partition: Partition) -> Option<PolledRecord> {
        let mut records = Vec::new();
        self.shared.collect_partition(partition, 1, &mut records, |it| it.to_record());
        records.pop()
    }

    /// Waits for the first Fetch response, metadata or change in the group after this call.
    pub fn changed(&self) -> impl Future<Output = ()> {
        self.shared.poll_wakeup.notified()
    }

    /// The errors and log lines about the consumer's connections and topics.
    pub fn monitor(&self) -> Monitor {
        self.shared.network.monitor()
    }
}
