//! Consumers: one that is polled, and one whose records are a stream.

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

/// What happens to a member's partitions.
#[derive(Clone, Debug)]
pub enum Rebalance<'a> {
    /// It gets these.
    Assign(&'a TopicPartitionList),
    /// It gives these up.
    Revoke(&'a TopicPartitionList),
    /// The rebalance failed.
    Error(KafkaError),
}

/// Hears of what happens to a consumer.
pub trait ConsumerContext: ClientContext + Sized {
    /// Partitions are about to come or go: what was done with them can still be committed.
    #[allow(unused_variables)]
    fn pre_rebalance(&self, base_consumer: &BaseConsumer<Self>, rebalance: &Rebalance<'_>) {}

    /// Partitions have come or gone.
    #[allow(unused_variables)]
    fn post_rebalance(&self, base_consumer: &BaseConsumer<Self>, rebalance: &Rebalance<'_>) {}

    /// A commit is settled.
    #[allow(unused_variables)]
    fn commit_callback(&self, result: KafkaResult<()>, offsets: &TopicPartitionList) {}

    /// How often a consumer is polled at least.
    fn main_queue_min_poll_interval(&self) -> Timeout {
        Timeout::After(Duration::from_secs(1))
    }
}

/// A context that ignores everything.
#[derive(Clone, Debug, Default)]
pub struct DefaultConsumerContext;

impl ClientContext for DefaultConsumerContext {}
impl ConsumerContext for DefaultConsumerContext {}

/// Whether a commit is waited for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CommitMode {
    /// It is. Blocks.
    Sync = 0,
    /// It is not.
    Async = 1,
}

/// Who a consumer is in its group.
#[derive(Clone, Debug)]
pub struct ConsumerGroupMetadata {
    pub(super) group: ::client::GroupMetadata,
}

/// How a group hands partitions over.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RebalanceProtocol {
    /// There is no group.
    None,
    /// Each member gives up all.
    Eager,
    /// Each gives up what others get.
    Cooperative,
}

/// What all consumers can.
pub trait Consumer<C = DefaultConsumerContext>
where
    C: ConsumerContext + 'static,
{
    /// The consumer that does the work.
    #[doc(hidden)]
    fn base(&self) -> &BaseConsumer<C>;

    /// Its part that asks about the cluster.
    fn client(&self) -> &Client<C> {
        self.base().own_client()
    }

    /// Its context.
    fn context(&self) -> &Arc<C> {
        self.client().context()
    }

    /// Who it is in its group.
    fn group_metadata(&self) -> Option<ConsumerGroupMetadata> {
        self.base().reading().kafka.group_metadata().map(|group| ConsumerGroupMetadata { group })
    }

    /// Becomes a member of its group, which shares out these topics. A name that begins with `^` is a pattern.
    ///
    /// # Errors
    /// If it has no `group.id`.
    fn subscribe(&self, topics: &[&str]) -> KafkaResult<()> {
        self.base().reading().subscribe(topics)
    }

    /// Leaves its group.
    fn unsubscribe(&self) {
        self.base().reading().unsubscribe();
    }

    /// Reads exactly these partitions.
    ///
    /// # Errors
    /// None.
    fn assign(&self, assignment: &TopicPartitionList) -> KafkaResult<()> {
        self.base().reading().assign(assignment);
        Ok(())
    }

    /// Reads nothing.
    ///
    /// # Errors
    /// None.
    fn unassign(&self) -> KafkaResult<()> {
        self.assign(&TopicPartitionList::new())
    }

    /// Reads a partition from this offset on.
    ///
    /// # Errors
    /// If there is no such offset.
    fn seek<T: Into<Timeout>>(&self, topic: &str, partition: i32, offset: Offset, _: T) -> KafkaResult<()> {
        let mut list = TopicPartitionList::new();
        list.add_partition_offset(topic, partition, offset)?;
        self.base().reading().seek(&list);
        Ok(())
    }

    /// Reads partitions from these offsets on.
    ///
    /// # Errors
    /// None.
    fn seek_partitions<T: Into<Timeout>>(&self, list: TopicPartitionList, _: T) -> KafkaResult<TopicPartitionList> {
        self.base().reading().seek(&list);
        Ok(list)
    }

    /// Commits these offsets.
    ///
    /// # Errors
    /// If [`CommitMode::Sync`] was asked for and the commit fails.
    fn commit(&self, offsets: &TopicPartitionList, mode: CommitMode) -> KafkaResult<()> {
        self.base().reading().commit(offsets.commits(), mode)
    }

    /// Commits what is stored.
    ///
    /// # Errors
    /// If [`CommitMode::Sync`] was asked for and the commit fails.
    fn commit_consumer_state(&self, mode: CommitMode) -> KafkaResult<()> {
        let stored = self.base().reading().stored();
        self.base().reading().commit(stored, mode)
    }

    /// Commits that this record and all before it are done with.
    ///
    /// # Errors
    /// If [`CommitMode::Sync`] was asked for and the commit fails.
    fn commit_message(&self, message: &BorrowedMessage<'_>, mode: CommitMode) -> KafkaResult<()> {
        let next = self.base().reading().done_with(message);
        self.base().reading().commit(next, mode)
    }

    /// Stores that all up to this offset is done with; a later commit commits it.
    ///
    /// # Errors
    /// None.
    fn store_offset(&self, topic: &str, partition: i32, offset: i64) -> KafkaResult<()> {
        let mut list = TopicPartitionList::new();
        list.add_partition_offset(topic, partition, Offset::Offset(offset + 1))?;
        self.store_offsets(&list)
    }

    /// Stores that this record and all before it are done with; a later commit commits it.
    ///
    /// # Errors
    /// None.
    fn store_offset_from_message(&self, message: &BorrowedMessage<'_>) -> KafkaResult<()> {
        let next = self.base().reading().done_with(message);
        self.base().reading().store(next);
        Ok(())
    }

    /// Stores these offsets; a later commit commits them.
    ///
    /// # Errors
    /// None.
    fn store_offsets(&self, offsets: &TopicPartitionList) -> KafkaResult<()> {
        self.base().reading().store(offsets.commits());
        Ok(())
    }

    /// The topics that it is subscribed to.
    ///
    /// # Errors
    /// None.
    fn subscription(&self) -> KafkaResult<TopicPartitionList> {
        Ok(self.base().reading().subscription())
    }

    /// The partitions that it reads.
    ///
    /// # Errors
    /// None.
    fn assignment(&self) -> KafkaResult<TopicPartitionList> {
        let all = self.base().reading().kafka.assignment();
        Ok(TopicPartitionList::of(all.into_iter().map(|partition| (partition, Offset::Invalid))))
    }

    /// Whether its partitions are others' already.
    fn assignment_lost(&self) -> bool {
        false
    }

    /// What its group has committed of its partitions. Blocks.
    ///
    /// # Errors
    /// If the coordinator does not answer in time.
    fn committed<T: Into<Timeout>>(&self, timeout: T) -> KafkaResult<TopicPartitionList>
    where
        Self: Sized,
    {
        self.committed_offsets(self.assignment()?, timeout)
    }

    /// What its group has committed of these partitions. Blocks.
    ///
    /// # Errors
    /// If the coordinator does not answer in time.
    fn committed_offsets<T: Into<Timeout>>(
        &self,
        of: TopicPartitionList,
        timeout: T,
    ) -> KafkaResult<TopicPartitionList> {
        self.base().reading().committed(&of, timeout.into().duration())
    }

    /// The first record of each of its partitions with this timestamp or a later one. Blocks.
    ///
    /// # Errors
    /// If a leader does not answer in time.
    fn offsets_for_timestamp<T: Into<Timeout>>(&self, timestamp: i64, timeout: T) -> KafkaResult<TopicPartitionList>
    where
        Self: Sized,
    {
        let mut wanted = self.assignment()?;
        wanted.set_all_offsets(Offset::Offset(timestamp))?;
        self.offsets_for_times(wanted, timeout)
    }

    /// The first record of each of these partitions with the timestamp that stands as its offset, or a later one. Blocks.
    ///
    /// # Errors
    /// If a leader does not answer in time.
    fn offsets_for_times<T: Into<Timeout>>(&self, of: TopicPartitionList, timeout: T) -> KafkaResult<TopicPartitionList>
    where
        Self: Sized,
    {
        self.base().reading().offsets_for_times(&of, timeout.into().duration())
    }

    /// How far it has read its partitions.
    ///
    /// # Errors
    /// None.
    fn position(&self) -> KafkaResult<TopicPartitionList> {
        Ok(self.base().reading().position())
    }

    /// The brokers, and this topic or all topics. Blocks.
    ///
    /// # Errors
    /// If no broker answers in time.
    fn fetch_metadata<T: Into<Timeout>>(&self, topic: Option<&str>, timeout: T) -> KafkaResult<Metadata>
    where
        Self: Sized,
    {
        self.client().fetch_metadata(topic, timeout)
    }

    /// Where a partition begins and ends. Blocks.
    ///
    /// # Errors
    /// If its leader does not answer in time.
    fn fetch_watermarks<T: Into<Timeout>>(&self, topic: &str, partition: i32, timeout: T) -> KafkaResult<(i64, i64)>
    where
        Self: Sized,
    {
        self.client().fetch_watermarks(topic, partition, timeout)
    }

    /// Returns no records of these partitions until [`Consumer::resume`].
    ///
    /// # Errors
    /// None.
    fn pause(&self, partitions: &TopicPartitionList) -> KafkaResult<()> {
        self.base().reading().kafka.pause(&partitions.partitions());
        Ok(())
    }

    /// Undoes [`Consumer::pause`].
    ///
    /// # Errors
    /// None.
    fn resume(&self, partitions: &TopicPartitionList) -> KafkaResult<()> {
        self.base().reading().kafka.resume(&partitions.partitions());
        Ok(())
    }

    /// How its group hands partitions over.
    fn rebalance_protocol(&self) -> RebalanceProtocol {
        self.base().reading().protocol()
    }
}
