//! Defines the stored lines of a sweep, and its summary.

mod command;
pub mod extent;
mod line;
mod summary;
mod tables;

pub use self::command::RunCommand;
pub use self::extent::Extent;
pub use self::line::{Guided, Line, Position, RESULTS, StateIds, Varied};
pub use self::summary::{FlowTotals, NO_FAULT, Signature, StateSummary, Summary, UNLIMITED_SEEDS};
pub use self::tables::Tables;
