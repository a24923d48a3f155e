//! Kafka consumers: the polled [`BaseConsumer`] and the asynchronous [`StreamConsumer`].

use std::sync::Arc;
use std::time::Duration;

use super::client::{Client, ClientContext};
use super::error::{KafkaError, KafkaResult};
use super::message::BorrowedMessage;
use super::metadata::Metadata;
use super::topic_partition_list::{Offset, TopicPartitionList};
use super::util::Timeout;

pub mod base_consumer;
mod inner;
pub mod stream_consumer;

pub use base_consumer::BaseConsumer;
pub use stream_consumer::{MessageStream, StreamConsumer};

/// A change of a consumer's assignment.
#[derive(Clone, Debug)]
pub enum Rebalance<'a> {
    /// These partitions are assigned to the consumer.
    Assign(&'a TopicPartitionList),
    /// These partitions are revoked from the consumer.
    Revoke(&'a TopicPartitionList),
    /// The rebalance failed.
    Error(KafkaError),
}

/// Callbacks for a consumer's rebalances and commits. They run while the consumer is being polled.
pub trait ConsumerContext: ClientContext + Sized {
    /// Called before a rebalance. On a revocation, offsets of the revoked partitions can still be committed here.
    #[allow(unused_variables)]
    fn pre_rebalance(&self, base_consumer: &BaseConsumer<Self>, rebalance: &Rebalance<'_>) {}

    /// Called after partitions were assigned or revoked.
    #[allow(unused_variables)]
    fn post_rebalance(&self, base_consumer: &BaseConsumer<Self>, rebalance: &Rebalance<'_>) {}

    /// Called with the result of an asynchronous or periodic commit.
    #[allow(unused_variables)]
    fn commit_callback(&self, result: KafkaResult<()>, offsets: &TopicPartitionList) {}

    /// The interval at which rdkafka polls its main queue. Ignored in a simulation.
    fn main_queue_min_poll_interval(&self) -> Timeout {
        Timeout::After(Duration::from_secs(1))
    }
}

/// A [`ConsumerContext`] whose callbacks do nothing.
#[derive(Clone, Debug, Default)]
pub struct DefaultConsumerContext;

impl ClientContext for DefaultConsumerContext {}
impl ConsumerContext for DefaultConsumerContext {}

/// Whether a commit call waits for the result.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CommitMode {
    /// Block until the commit has completed.
    Sync = 0,
    /// Return at once. The result goes to [`ConsumerContext::commit_callback`].
    Async = 1,
}

/// A consumer's identity in its group, which a producer needs to commit offsets in a transaction.
#[derive(Clone, Debug)]
pub struct ConsumerGroupMetadata {
    pub(super) group: ::client::GroupMetadata,
}

/// The protocol by which a group reassigns partitions.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RebalanceProtocol {
    /// The consumer is not in a group.
    None,
    /// Every member revokes all its partitions in a rebalance.
    Eager,
    /// Members revoke only the partitions that move.
    Cooperative,
}

/// The operations that all consumers support.
pub trait Consumer<C = DefaultConsumerContext>
where
    C: ConsumerContext + 'static,
{
    /// Returns the consumer that implements the operations.
    #[doc(hidden)]
    fn base(&self) -> &BaseConsumer<C>;

    /// Returns the underlying client, which fetches metadata and watermarks.
    fn client(&self) -> &Client<C> {
        self.base().base_client()
    }

    /// Returns the context that the consumer was created with.
    fn context(&self) -> &Arc<C> {
        self.client().context()
    }

    /// Returns the consumer's identity in its group, for `send_offsets_to_transaction`.
    fn group_metadata(&self) -> Option<ConsumerGroupMetadata> {
        self.base().inner().kafka.group_metadata().map(|group| ConsumerGroupMetadata { group })
    }

    /// Joins the consumer's group and subscribes to these topics. A name that starts with `^` is a pattern; in a
    /// simulation, the first pattern replaces all other names.
    ///
    /// # Errors
    /// If the consumer has no `group.id`.
    fn subscribe(&self, topics: &[&str]) -> KafkaResult<()> {
        self.base().inner().subscribe(topics)
    }

    /// Ends the subscription and leaves the group.
    fn unsubscribe(&self) {
        self.base().inner().unsubscribe();
    }

    /// Assigns partitions manually, replacing any subscription or earlier assignment.
    ///
    /// # Errors
    /// Never fails in a simulation.
    fn assign(&self, assignment: &TopicPartitionList) -> KafkaResult<()> {
        self.base().inner().assign(assignment);
        Ok(())
    }

    /// Clears the assignment.
    ///
    /// # Errors
    /// Never fails in a simulation.
    fn unassign(&self) -> KafkaResult<()> {
        self.assign(&TopicPartitionList::new())
    }

    /// Moves a partition's position to `offset`. The seek takes effect at the next poll, and the timeout is ignored.
    ///
    /// # Errors
    /// If the offset is out of range for [`Offset::to_raw`].
    fn seek<T: Into<Timeout>>(&self, topic: &str, partition: i32, offset: Offset, _: T) -> KafkaResult<()> {
        let mut list = TopicPartitionList::new();
        list.add_partition_offset(topic, partition, offset)?;
        self.base().inner().seek(&list);
        Ok(())
    }

    /// Like [`Consumer::seek`], for every partition in the list.
    ///
    /// # Errors
    /// Never fails in a simulation.
    fn seek_partitions<T: Into<Timeout>>(&self, list: TopicPartitionList, _: T) -> KafkaResult<TopicPartitionList> {
        self.base().inner().seek(&list);
        Ok(list)
    }

    /// Commits these offsets. Each is the offset of the next record to consume.
    ///
    /// # Errors
    /// If the list has no absolute offset, or a [`CommitMode::Sync`] commit fails.
    fn commit(&self, offsets: &TopicPartitionList, mode: CommitMode) -> KafkaResult<()> {
        self.base().inner().commit(offsets.commit_offsets(), mode)
    }

    /// Commits the stored offsets.
    ///
    /// # Errors
    /// If no offset is stored, or a [`CommitMode::Sync`] commit fails.
    fn commit_consumer_state(&self, mode: CommitMode) -> KafkaResult<()> {
        let stored = self.base().inner().stored();
        self.base().inner().commit(stored, mode)
    }

    /// Commits the offset after this record, which also covers all earlier records of its partition.
    ///
    /// # Errors
    /// If a [`CommitMode::Sync`] commit fails.
    fn commit_message(&self, message: &BorrowedMessage<'_>, mode: CommitMode) -> KafkaResult<()> {
        let next = self.base().inner().mark_processed(message);
        self.base().inner().commit(next, mode)
    }

    /// Stores `offset + 1` for a later commit, marking the records up to `offset` as processed.
    ///
    /// # Errors
    /// If `offset` is below -1.
    fn store_offset(&self, topic: &str, partition: i32, offset: i64) -> KafkaResult<()> {
        let mut list = TopicPartitionList::new();
        list.add_partition_offset(topic, partition, Offset::Offset(offset + 1))?;
        self.store_offsets(&list)
    }

    /// Stores the offset after this record for a later commit. Use it with `enable.auto.offset.store=false`.
    ///
    /// # Errors
    /// Never fails in a simulation.
    fn store_offset_from_message(&self, message: &BorrowedMessage<'_>) -> KafkaResult<()> {
        let next = self.base().inner().mark_processed(message);
        self.base().inner().store(next);
        Ok(())
    }

    /// Stores these offsets for a later commit. Each is the offset of the next record to consume.
    ///
    /// # Errors
    /// Never fails in a simulation.
    fn store_offsets(&self, offsets: &TopicPartitionList) -> KafkaResult<()> {
        self.base().inner().store(offsets.commit_offsets());
        Ok(())
    }

    /// Returns the subscribed topics.
    ///
    /// # Errors
    /// Never fails in a simulation.
    fn subscription(&self) -> KafkaResult<TopicPartitionList> {
        Ok(self.base().inner().subscription())
    }

    /// Returns the assigned partitions.
    ///
    /// # Errors
    /// Never fails in a simulation.
    fn assignment(&self) -> KafkaResult<TopicPartitionList> {
        let partitions = self.base().inner().kafka.assignment();
        Ok(TopicPartitionList::from_offsets(partitions.into_iter().map(|partition| (partition, Offset::Invalid))))
    }

    /// Whether the consumer lost its assignment involuntarily. Always false in a simulation.
    fn assignment_lost(&self) -> bool {
        false
    }

    /// Fetches the group's committed offsets for the assigned partitions. Blocks.
    ///
    /// # Errors
    /// If the coordinator does not respond in time.
    fn committed<T: Into<Timeout>>(&self, timeout: T) -> KafkaResult<TopicPartitionList>
    where
        Self: Sized,
    {
        self.committed_offsets(self.assignment()?, timeout)
    }

    /// Fetches the group's committed offsets for these partitions. Blocks.
    ///
    /// # Errors
    /// If the coordinator does not respond in time.
    fn committed_offsets<T: Into<Timeout>>(
        &self,
        partitions: TopicPartitionList,
        timeout: T,
    ) -> KafkaResult<TopicPartitionList> {
        self.base().inner().committed(&partitions, timeout.into().duration())
    }

    /// For each assigned partition, fetches the offset of the first record at or after `timestamp`. Blocks.
    ///
    /// # Errors
    /// If a leader does not respond in time.
    fn offsets_for_timestamp<T: Into<Timeout>>(&self, timestamp: i64, timeout: T) -> KafkaResult<TopicPartitionList>
    where
        Self: Sized,
    {
        let mut timestamps = self.assignment()?;
        timestamps.set_all_offsets(Offset::Offset(timestamp))?;
        self.offsets_for_times(timestamps, timeout)
    }

    /// Like [`Consumer::offsets_for_timestamp`], with each partition's timestamp passed in its offset field. A
    /// partition without such a record gets [`Offset::End`]. Blocks.
    ///
    /// # Errors
    /// If a leader does not respond in time.
    fn offsets_for_times<T: Into<Timeout>>(
        &self,
        partitions: TopicPartitionList,
        timeout: T,
    ) -> KafkaResult<TopicPartitionList>
    where
        Self: Sized,
    {
        self.base().inner().offsets_for_times(&partitions, timeout.into().duration())
    }

    /// Returns the offset of the next record to consume, for each assigned partition.
    ///
    /// # Errors
    /// Never fails in a simulation.
    fn position(&self) -> KafkaResult<TopicPartitionList> {
        Ok(self.base().inner().position())
    }

    /// Fetches the brokers and the metadata of `topic`, or of all topics for `None`. Blocks.
    ///
    /// # Errors
    /// If no broker responds in time.
    fn fetch_metadata<T: Into<Timeout>>(&self, topic: Option<&str>, timeout: T) -> KafkaResult<Metadata>
    where
        Self: Sized,
    {
        self.client().fetch_metadata(topic, timeout)
    }

    /// Fetches a partition's low and high watermarks, which are its earliest and latest offsets. Blocks.
    ///
    /// # Errors
    /// If the partition's leader does not respond in time.
    fn fetch_watermarks<T: Into<Timeout>>(&self, topic: &str, partition: i32, timeout: T) -> KafkaResult<(i64, i64)>
    where
        Self: Sized,
    {
        self.client().fetch_watermarks(topic, partition, timeout)
    }

    /// Pauses consumption of these partitions until [`Consumer::resume`].
    ///
    /// # Errors
    /// Never fails in a simulation.
    fn pause(&self, partitions: &TopicPartitionList) -> KafkaResult<()> {
        self.base().inner().kafka.pause(&partitions.partitions());
        Ok(())
    }

    /// Resumes consumption of partitions after [`Consumer::pause`].
    ///
    /// # Errors
    /// Never fails in a simulation.
    fn resume(&self, partitions: &TopicPartitionList) -> KafkaResult<()> {
        self.base().inner().kafka.resume(&partitions.partitions());
        Ok(())
    }

    /// Returns the group's rebalance protocol. In a simulation, a group member always reports `Eager`.
    fn rebalance_protocol(&self) -> RebalanceProtocol {
        self.base().inner().protocol()
    }
}
