//! Everything that only queue brokers need: the life of each message, the accounting that decides which messages are
//! lost, the tally and the oracles.

mod accounting;
mod activemq;
mod checks;
mod context;
mod failures;
mod fates;
mod history;
mod judge;
mod ledger;
mod life;
mod local_random;
mod loss;
mod order;
mod programs;
mod recovery;
mod retry_order;
mod rules;
mod tally;
#[cfg(test)]
mod tests;
mod unfinished;
mod waits;

pub use activemq::ActiveMqSettings;
pub use context::{QueueContext, Visibility};
pub use fates::MessageFate;
pub use history::{HistoryStep, MessageHistory, MessageOutcome, message_of};
pub use life::{MessageLife, MessageStep, StepKind};
pub use programs::{NOT_PERSISTENT, ProgramOptions, SELECTOR};
pub use recovery::RecoveryTimeouts;
pub use tally::QueueRow;

pub(crate) use judge::QueueJudge;
pub(crate) use tally::QueueTally;
