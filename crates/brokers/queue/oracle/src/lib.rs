//! Judges runs on a queue broker: the life of each message, the accounting that decides which messages are lost, the
//! tally and the oracles.

mod accounting;
mod activemq;
mod broker;
mod checks;
mod context;
mod failures;
mod fates;
mod finished;
mod harmed;
mod history;
mod index;
mod judge;
mod ledger;
mod life;
mod loss;
mod managed;
mod order;
mod programs;
mod rabbitmq;
mod recovery;
mod retry_order;
mod rules;
mod tally;
#[cfg(test)]
mod tests;
mod totals;
mod unfinished;
mod waits;

use self::context::BrokerContext;
pub use self::fates::MessageFate;
pub use self::history::{HistoryStep, MessageHistory, MessageOutcome, message_of};
pub use self::judge::QueueJudge;
pub use self::life::{MessageLife, MessageStep, StepKind};
pub use self::programs::{EXPIRATION, NOT_PERSISTENT, SELECTOR};
pub use self::tally::QueueTally;
