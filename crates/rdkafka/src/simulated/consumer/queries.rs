//! Reports a consumer's subscription, offsets and statistics.

use std::time::Duration;

use ::client::{CommitOffset, OffsetSpec};

use super::inner::ConsumerInner;
use crate::simulated::blocking::block_on;
use crate::simulated::error::{KafkaError, KafkaResult, client_error_code};
use crate::simulated::statistics::{ConsumerGroup, Statistics};
use crate::simulated::topic_partition_list::{Offset, TopicPartitionList};

impl ConsumerInner {
    pub fn subscription(&self) -> TopicPartitionList {
        let mut list = TopicPartitionList::new();
        for topic in self.subscribed.borrow().iter() {
            list.add_topic_unassigned(topic);
        }
        list
    }

    /// See [`Consumer::position`](super::Consumer::position).
    pub fn position(&self) -> TopicPartitionList {
        let offsets = self.offsets.borrow();
        let position =
            |partition| offsets.get(partition).and_then(|it| it.position).map_or(Offset::Invalid, Offset::Offset);
        TopicPartitionList::from_offsets(offsets.partitions().into_iter().map(|it| (it, position(it))))
    }

    /// Fetches the group's committed offsets. Blocks.
    #[track_caller]
    pub fn committed(&self, list: &TopicPartitionList, timeout: Duration) -> KafkaResult<TopicPartitionList> {
        let partitions = list.partitions();
        let committed = block_on(self.kafka.committed(&partitions, timeout));
        let committed = committed.map_err(|error| KafkaError::MetadataFetch(client_error_code(error)))?;
        let offset = |partition| committed.get(partition).map_or(Offset::Invalid, |it| Offset::Offset(it.offset));
        Ok(TopicPartitionList::from_offsets(partitions.iter().map(|partition| (*partition, offset(partition)))))
    }

    /// See [`Consumer::offsets_for_times`](super::Consumer::offsets_for_times).
    #[track_caller]
    pub fn offsets_for_times(&self, list: &TopicPartitionList, timeout: Duration) -> KafkaResult<TopicPartitionList> {
        let mut found = Vec::new();
        for (partition, timestamp) in list.commit_offsets() {
            let listed = block_on(self.kafka.offsets(&[partition], OffsetSpec::Timestamp(timestamp.offset), timeout));
            let listed = listed.map_err(|error| KafkaError::MetadataFetch(client_error_code(error)))?;
            let offset = listed.get(&partition).copied().filter(|offset| *offset >= 0);
            found.push((partition, offset.map_or(Offset::End, Offset::Offset)));
        }
        Ok(TopicPartitionList::from_offsets(found))
    }

    pub fn fill_statistics(&self, statistics: &mut Statistics) {
        /// librdkafka's value for an offset that is not set.
        const INVALID: i64 = -1_001;
        let offsets = self.offsets.borrow();
        let partitions = offsets.partitions();
        statistics.client_type = "consumer".to_owned();
        statistics.cgrp = self.has_group().then(|| ConsumerGroup {
            state: "up".to_owned(),
            join_state: if self.kafka.is_rebalancing() { "wait-join" } else { "steady" }.to_owned(),
            assignment_size: partitions.len() as i32,
            ..ConsumerGroup::default()
        });
        for partition in partitions {
            let offsets = offsets.get(partition).unwrap_or_default();
            let next = self.kafka.position(partition);
            let end = next.zip(self.kafka.lag(partition)).map(|(next, lag)| next + lag);
            let raw = |offset: Option<CommitOffset>| offset.map_or(INVALID, |it| it.offset);
            let lag = |from: Option<CommitOffset>| end.zip(from).map_or(-1, |(end, from)| (end - from.offset).max(0));
            let entry = statistics.partition_mut(partition);
            (entry.desired, entry.fetch_state) = (true, if next.is_some() { "active" } else { "none" }.to_owned());
            (entry.next_offset, entry.app_offset) = (next.unwrap_or(0), offsets.position.unwrap_or(INVALID));
            (entry.stored_offset, entry.committed_offset) = (raw(offsets.stored), raw(offsets.committed));
            (entry.hi_offset, entry.ls_offset) = (end.unwrap_or(INVALID), end.unwrap_or(INVALID));
            (entry.consumer_lag, entry.consumer_lag_stored) = (lag(offsets.committed), lag(offsets.stored));
        }
    }
}
