//! Tries each failure at each step of the user's programs: `odradek sweep --crash-points`.
//!
//! `plans.rs` derives the runs without faults from a scenario, and `recordings.rs` runs them. `cells.rs` crosses their steps with the
//! list in `failure.rs`, and `faults.rs` writes the trials of each cell. `runs.rs` runs those, `outcome.rs` classifies a run, and
//! `journal.rs` stores finished cells. `explore.rs` fills the table that `table.rs` defines and `text.rs` renders.

mod cells;
mod cost;
mod explore;
mod failure;
mod faults;
mod filter;
mod journal;
mod junit;
mod outcome;
mod plans;
mod recording;
mod recordings;
mod runs;
pub mod store;
mod table;
mod text;
mod trial;

pub use self::explore::Search;
pub use self::filter::Filter;
pub use self::journal::Journal;
pub use self::junit::write as write_junit;
pub use self::plans::{check, without_faults};
pub use self::runs::Options;
pub use self::table::Table;
