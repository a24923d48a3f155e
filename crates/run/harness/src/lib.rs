//! Takes a list of components through the phases of a run, injects faults and decides the verdict. Knows no broker.
//!
//! This crate is internal. Its stable items are those that `odradek-sim` re-exports.

pub mod caller;
pub mod checks;
pub mod component;
pub mod conclude;
pub mod coverage;
mod event_counts;
pub mod excuses;
mod expectation;
pub mod failing;
mod fates;
mod faults;
pub mod flows;
mod history;
pub mod input;
pub mod judge;
mod load;
pub mod marks;
pub mod measures;
pub mod options;
pub mod outcome;
pub mod phases;
pub mod program;
pub mod progress;
mod reason;
pub mod recovery;
mod relevance;
pub mod run_state;
pub mod sabotage;
pub mod secrets;
pub mod send_schedule;
pub mod service_rows;
mod shutdown;
mod supervisor;
pub mod tables;
mod title;
mod triggers;
mod unacknowledged;
#[cfg(madsim)]
pub mod user_process;
pub mod user_services;
mod vacuity;
pub mod verdict;
pub mod view;
pub mod warnings;

pub use faults::latency;
