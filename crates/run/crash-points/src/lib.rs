//! Tries each failure at each step of the user's programs: `odradek sweep --crash-points`. The README names the job of each file.

// This crate is outside the simulation: it reads files and uses the real clock.
#![allow(clippy::disallowed_methods, clippy::disallowed_types, missing_docs)]
#![deny(clippy::print_stderr, clippy::print_stdout)]

#[macro_use(errln)]
extern crate runner;

pub mod accepted;
mod base_run;
mod base_runs;
mod cells;
mod cost;
mod explore;
mod faults;
mod fill;
mod filter;
mod first_round;
mod further_runs;
mod journal;
mod libraries;
mod plans;
mod rounds;
mod runs;
mod schedule;
mod selection;
pub mod store;
mod trial;
mod unreached;
mod unrefusable;

pub use self::explore::Search;
pub use self::filter::Filter;
pub use self::journal::Journal;
pub use self::plans::{check, without_faults};
pub use self::rounds::sweep;
pub use self::runs::Options;
