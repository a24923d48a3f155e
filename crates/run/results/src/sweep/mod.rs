//! Defines the stored lines of a sweep, and its summary.

mod command;
pub mod extent;
mod line;
mod summary;

pub use self::command::RunCommand;
pub use self::extent::Extent;
pub use self::line::{Guided, Line, Position, RESULTS, StateIds};
pub use self::summary::{FlowTotals, NO_FAULT, Signature, StateSummary, Summary, UNLIMITED_SEEDS};
