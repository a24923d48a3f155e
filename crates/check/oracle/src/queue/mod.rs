//! The part of the interface that only queue brokers have.

pub(crate) use queue_oracle::QueueJudge;
use queue_oracle::QueueTally;
pub use queue_oracle::{
    EXPIRATION, HistoryStep, MessageFate, MessageHistory, MessageLife, MessageOutcome, MessageStep, NOT_PERSISTENT,
    SELECTOR, StepKind, message_of,
};

use crate::Tally;

impl Tally {
    /// The events of a message of a queue broker, by its id.
    pub fn message(&self, id: u64) -> Option<&MessageLife> {
        self.downcast::<QueueTally>()?.message(id)
    }

    /// The fates of a confirmed message in each of its queues; call after [`Tally::finish`].
    pub fn message_fates(&self, id: u64) -> Vec<MessageFate> {
        self.downcast::<QueueTally>().map(|tally| tally.fates_of(id)).unwrap_or_default()
    }
}
