//! The stable interface of the tally of a run's cluster.

use std::any::Any;

use judge::{ClusterTally, Context, EndOfRun, FateRow, Summary};
use sorted::Set;
use trace::{Event, Name, Partition};

use crate::Judge;

/// Counts records and measures unavailability and latency, from the same events as a judge.
///
/// `state::Blocked` defines when a partition is unavailable to a producer. It measures what producers
/// experience, so an idle partition is never unavailable.
pub struct Tally(pub(crate) Box<dyn ClusterTally>);

impl Tally {
    /// An empty tally.
    pub fn new(context: &Context) -> Tally {
        Judge::new::<&str>(context.clone(), &[]).take_tally()
    }

    /// Counts the next event of the run.
    pub fn observe(&mut self, event: &Event) {
        self.0.observe(event);
    }

    /// Adds the counts that depend on the final read.
    pub fn finish(&mut self, end: &EndOfRun) {
        self.0.finish(end);
    }

    /// The time at which the first record was sent, in nanoseconds.
    pub fn first_sent_at(&self) -> Option<u64> {
        self.0.first_sent_at()
    }

    /// The partitions to which records were sent. The index is -1 where a producer never learned a topic's partitions.
    pub fn written_partitions(&self) -> Set<Partition> {
        self.0.written_partitions()
    }

    /// The longest time from sending a record of the topic to its first poll by one of these consumers, in nanoseconds.
    pub fn longest_delivery(&self, topic: Name, is_consumer: impl Fn(Name) -> bool) -> u64 {
        self.0.longest_delivery(topic, &is_consumer)
    }

    /// The longest time in nanoseconds from sending a record of the row until one of these consumers began to process it.
    /// A record that is still unread has waited until the end of settle.
    pub fn longest_wait(&self, row: &FateRow, is_consumer: &dyn Fn(Name) -> bool) -> u64 {
        self.0.longest_wait(row, is_consumer).max(self.0.longest_delivery(row.topic, is_consumer))
    }

    /// The age in nanoseconds, at the end of settle, of the producer's oldest record of the topic that never got an outcome.
    pub fn pending_wait(&self, producer: Name, topic: Name) -> u64 {
        self.0.pending_wait(producer, topic)
    }

    /// Describes the records that were processed after later ones of their key, because they waited for a retry.
    /// Each sentence comes with its topic or queue.
    pub fn describe_retry_order(&self) -> Vec<(Name, String)> {
        self.0.describe_retry_order()
    }

    /// The rows of the report; call after [`Tally::finish`].
    pub fn summary(&self) -> Summary {
        self.0.summary()
    }

    /// The tally of one kind of cluster, for the questions that only this kind can answer.
    pub(crate) fn downcast<T: ClusterTally>(&self) -> Option<&T> {
        (&*self.0 as &dyn Any).downcast_ref()
    }
}
