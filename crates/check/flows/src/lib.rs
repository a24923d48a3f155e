//! Checks `expect.flows`: that each item of one topic, queue or kind of fact appears in another.
//!
//! During the run, `history` and the cluster's fold follow the events. At its end, [`check`] takes each flow through five steps:
//!
//! 1. `collect` gathers the items at the flow's ends.
//! 2. `matching` groups them by id.
//! 3. `fate` decides what became of each input that lacks its output.
//! 4. `cause` finds the step, the mistake or the fault behind that.
//! 5. `describe` words the result.
//!
//! `verdict` calls them in this order. `ids` reads ids from items, and `evidence` finds the steps of programs that have one.
//! `reference` compares all other values with those of an undisturbed run, and `unreached` lists the places that a run has left unused.

mod cause;
mod collect;
mod describe;
mod evidence;
mod fate;
mod history;
mod ids;
pub mod inventory;
mod item;
mod matching;
pub mod reference;
#[cfg(test)]
mod tests;
mod unreached;
mod verdict;

pub use self::collect::{FinishedRun, Side, ends, odd_input_steps, workers};
pub use self::fate::{Passage, Timeline};
pub use self::history::{Contents, Fact, History, PartitionContents, Publish, StoredRecord, fact_of, record_hash};
pub use self::ids::{IdReader, IdSearch};
pub use self::item::{End, Envelope, Headers, Item, Location, Message, MessageState, Progress, Stamp};
pub use self::unreached::{Unreached, UnreachedKind, unreached};
pub use self::verdict::{ComparedRuns, FlowResult, check, is_unfinished, report};
