//! Tries each failure at each step of the user's programs: `odradek sweep --crash-points`.
//!
//! The pure `plans.rs` derives the runs without faults from a scenario, `trials.rs` adds a failure at one of their steps, and
//! `outcome.rs` classifies a run. `recordings.rs` and `runs.rs` run these plans, `journal.rs` stores finished cells, and `explore.rs`
//! fills the table that `table.rs` defines and `text.rs` renders.

mod explore;
mod journal;
mod junit;
mod outcome;
mod plans;
mod recordings;
mod runs;
pub mod store;
mod table;
mod text;
mod trials;

pub use self::explore::Search;
pub use self::journal::Journal;
pub use self::junit::write as write_junit;
pub use self::plans::{check, without_faults};
pub use self::runs::Options;
pub use self::table::Table;
