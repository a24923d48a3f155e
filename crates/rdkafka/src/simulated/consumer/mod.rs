//! Kafka consumers: the polled [`BaseConsumer`] and the asynchronous [`StreamConsumer`].

use std::sync::Arc;
use std::time::Duration;

use ::client::CommitOffset;
use trace::Partition;

use super::client::{Client, ClientContext};
use super::error::{KafkaError, KafkaResult};
use super::groups::GroupList;
use super::message::{BorrowedMessage, Message};
use super::metadata::Metadata;
use super::topic_partition_list::{Offset, TopicPartitionList};
use super::types::RDKafkaRespErr;
use super::util::Timeout;

mod assignment;
pub mod base_consumer;
mod commits;
mod inner;
mod offset_store;
mod queries;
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
    /// Applies a rebalance between [`ConsumerContext::pre_rebalance`] and [`ConsumerContext::post_rebalance`]. An
    /// implementation that replaces this one must assign the partitions itself.
    fn rebalance(&self, base_consumer: &BaseConsumer<Self>, err: RDKafkaRespErr, tpl: &mut TopicPartitionList) {
        let rebalance = match err {
            RDKafkaRespErr::RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS => Rebalance::Assign(tpl),
            RDKafkaRespErr::RD_KAFKA_RESP_ERR__REVOKE_PARTITIONS => Rebalance::Revoke(tpl),
            _ => Rebalance::Error(KafkaError::Rebalance(err)),
        };
        self.pre_rebalance(base_consumer, &rebalance);
        // rdkafka ignores the result too.
        let _ = match (&rebalance, base_consumer.rebalance_protocol()) {
            (Rebalance::Assign(_), RebalanceProtocol::Cooperative) => base_consumer.incremental_assign(tpl),
            (Rebalance::Assign(_), _) => base_consumer.assign(tpl),
            (_, RebalanceProtocol::Cooperative) => base_consumer.incremental_unassign(tpl),
            (_, _) => base_consumer.unassign(),
        };
        self.post_rebalance(base_consumer, &rebalance);
    }

    /// Called before a rebalance. On a revocation, offsets of the revoked partitions can still be committed here.
    #[allow(unused_variables)]
    fn pre_rebalance(&self, base_consumer: &BaseConsumer<Self>, rebalance: &Rebalance<'_>) {}

    /// Called after partitions were assigned or revoked.
    #[allow(unused_variables)]
    fn post_rebalance(&self, base_consumer: &BaseConsumer<Self>, rebalance: &Rebalance<'_>) {}

    /// Called with the result of an automatic commit. As in rdkafka, not called for the application's own commits.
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
    /// Return at once. The result is not reported.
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
    /// The consumer has not joined a group.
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

    /// Joins the consumer's group and subscribes to these topics. A name that starts with `^` is a regular
    /// expression.
    ///
    /// # Errors
    /// If the consumer has no `group.id`, or the list is empty or has an invalid or repeated entry.
    fn subscribe(&self, topics: &[&str]) -> KafkaResult<()> {
        self.base().inner().subscribe(topics)
    }

    /// Ends the subscription. The next poll revokes the partitions, and the consumer then leaves the group.
    fn unsubscribe(&self) {
        self.base().inner().unsubscribe();
    }

    /// Replaces the assignment, but not the subscription. A partition without an offset starts at its committed one.
    ///
    /// # Errors
    /// If the consumer has no `group.id`, or has joined a group with the cooperative protocol.
    fn assign(&self, assignment: &TopicPartitionList) -> KafkaResult<()> {
        self.base().inner().assign(assignment)
    }

    /// Clears the assignment.
    ///
    /// # Errors
    /// As for [`Consumer::assign`].
    fn unassign(&self) -> KafkaResult<()> {
        self.assign(&TopicPartitionList::new())
    }

    /// Adds partitions to the assignment.
    ///
    /// # Errors
    /// If one is assigned already, or the consumer has no `group.id` or has joined a group with the eager protocol.
    fn incremental_assign(&self, assignment: &TopicPartitionList) -> KafkaResult<()> {
        self.base().inner().incremental_assign(assignment)
    }

    /// Removes partitions from the assignment.
    ///
    /// # Errors
    /// If one is not assigned, or the consumer has no `group.id` or has joined a group with the eager protocol.
    fn incremental_unassign(&self, assignment: &TopicPartitionList) -> KafkaResult<()> {
        self.base().inner().incremental_unassign(assignment)
    }

    /// Moves a partition's position to `offset`. A logical offset is looked up in the background.
    ///
    /// # Errors
    /// If the partition is not assigned or is still waiting for its committed offset, which a zero `timeout` hides, or
    /// if the offset is [`Offset::Stored`] or out of range for [`Offset::to_raw`].
    fn seek<T: Into<Timeout>>(&self, topic: &str, partition: i32, offset: Offset, timeout: T) -> KafkaResult<()> {
        self.base().inner().seek_and_report(Partition::new(topic, partition), offset, timeout.into().duration())
    }

    /// Like [`Consumer::seek`], for every partition in the list. The returned list has each partition's error.
    ///
    /// # Errors
    /// Never fails in a simulation.
    fn seek_partitions<T: Into<Timeout>>(&self, list: TopicPartitionList, _: T) -> KafkaResult<TopicPartitionList> {
        list.apply(|partition, offset| self.base().inner().seek(partition, offset));
        Ok(list)
    }

    /// Commits these offsets, after all earlier commits. Each is the offset of the next record to consume.
    ///
    /// # Errors
    /// If the consumer has no `group.id`, or a [`CommitMode::Sync`] commit fails or has no absolute offset.
    #[track_caller]
    fn commit(&self, offsets: &TopicPartitionList, mode: CommitMode) -> KafkaResult<()> {
        self.base().inner().commit(Some(offsets.commit_offsets()), mode)
    }

    /// Commits the stored offsets that are after the committed ones.
    ///
    /// # Errors
    /// As for [`Consumer::commit`]. The code is `NoOffset` if there is no such offset.
    #[track_caller]
    fn commit_consumer_state(&self, mode: CommitMode) -> KafkaResult<()> {
        self.base().inner().commit(None, mode)
    }

    /// Commits the offset after this record, which also covers all earlier records of its partition.
    ///
    /// # Errors
    /// As for [`Consumer::commit`].
    #[track_caller]
    fn commit_message(&self, message: &BorrowedMessage<'_>, mode: CommitMode) -> KafkaResult<()> {
        let inner = self.base().inner();
        message.polled.iter().for_each(|record| inner.mark_processed(record));
        inner.commit(Some(message.polled.iter().map(|record| record.next()).collect()), mode)
    }

    /// Stores `offset + 1` for a later commit, marking the records up to `offset` as processed.
    ///
    /// # Errors
    /// If the partition is not assigned. The code is `State` after a revocation.
    fn store_offset(&self, topic: &str, partition: i32, offset: i64) -> KafkaResult<()> {
        let next = CommitOffset { offset: offset + 1, leader_epoch: -1 };
        self.base().inner().store(Partition::new(topic, partition), next).map_err(KafkaError::StoreOffset)
    }

    /// Stores the offset after this record for a later commit. Use it with `enable.auto.offset.store=false`.
    ///
    /// # Errors
    /// As for [`Consumer::store_offset`].
    fn store_offset_from_message(&self, message: &BorrowedMessage<'_>) -> KafkaResult<()> {
        message.polled.iter().for_each(|record| self.base().inner().mark_processed(record));
        self.store_offset(message.topic(), message.partition(), message.offset())
    }

    /// Stores these offsets for a later commit. Each is the offset of the next record to consume.
    ///
    /// # Errors
    /// If `enable.auto.offset.store` is on, or none of the partitions is assigned.
    fn store_offsets(&self, offsets: &TopicPartitionList) -> KafkaResult<()> {
        self.base().inner().store_list(offsets)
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
        Ok(inner::to_list(&self.base().inner().offsets.borrow().partitions()))
    }

    /// Whether the consumer has lost its partitions, so that other members may own them. True until they are
    /// unassigned, which is after [`ConsumerContext::pre_rebalance`].
    fn assignment_lost(&self) -> bool {
        self.base().inner().is_assignment_lost()
    }

    /// Fetches the group's committed offsets for the assigned partitions. Blocks.
    ///
    /// # Errors
    /// If the coordinator does not respond in time.
    #[track_caller]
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
    #[track_caller]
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
    #[track_caller]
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
    #[track_caller]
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

    /// Returns the offset after the last delivered record of each assigned partition, or [`Offset::Invalid`] if there
    /// was none since its assignment or last seek.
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
    #[track_caller]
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
    #[track_caller]
    fn fetch_watermarks<T: Into<Timeout>>(&self, topic: &str, partition: i32, timeout: T) -> KafkaResult<(i64, i64)>
    where
        Self: Sized,
    {
        self.client().fetch_watermarks(topic, partition, timeout)
    }

    /// Fetches the description of `group`, or of all groups for `None`. Blocks.
    ///
    /// # Errors
    /// If the brokers do not respond in time.
    #[track_caller]
    fn fetch_group_list<T: Into<Timeout>>(&self, group: Option<&str>, timeout: T) -> KafkaResult<GroupList>
    where
        Self: Sized,
    {
        self.client().fetch_group_list(group, timeout)
    }

    /// Pauses consumption of these partitions until [`Consumer::resume`].
    ///
    /// # Errors
    /// Never fails in a simulation.
    fn pause(&self, partitions: &TopicPartitionList) -> KafkaResult<()> {
        self.base().inner().set_paused(partitions, true);
        Ok(())
    }

    /// Resumes consumption of partitions after [`Consumer::pause`].
    ///
    /// # Errors
    /// Never fails in a simulation.
    fn resume(&self, partitions: &TopicPartitionList) -> KafkaResult<()> {
        self.base().inner().set_paused(partitions, false);
        Ok(())
    }

    /// Returns the group's rebalance protocol.
    fn rebalance_protocol(&self) -> RebalanceProtocol {
        self.base().inner().protocol()
    }
}
