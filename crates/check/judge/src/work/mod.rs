//! The rule that work must get done, on any kind of broker.
//!
//! At the end of a run, each record that was due to a consumer is processed, or a rule of the scenario has disposed of it.
//! A kind of broker supplies the evidence about its records and producers. The modules here turn it into violations.

mod silence;
mod unfinished;

pub use silence::ProducerActivity;
pub use unfinished::{Hindrance, Unfinished, is_due};

use crate::Fate;

impl Fate {
    /// Whether the reader's work on the record was not done, or is not known to be complete.
    pub fn is_missed(self) -> bool {
        use Fate as F;
        match self {
            F::Processed | F::ProcessedAgain | F::ProcessedAndDeadLettered | F::Committed | F::Acknowledged => false,
            // The reader gets the key's newer value instead.
            F::Superseded => false,
            // No consumer of the scenario is known to be due the record.
            F::Unchecked => false,
            F::Unread | F::Uncommitted | F::Lost | F::DeletedUnread | F::TopicDeleted | F::Dropped => true,
            F::Skipped | F::SkippedAfterFailure | F::SentBeforeStart | F::CommittedOnly | F::AckedOnly => true,
            F::DeadLettered | F::Rejected | F::GivenUp => true,
        }
    }
}
