//! Defines the table of a crash-point sweep: the steps of each service by the failures that were tried there.

mod accepted;
mod columns;
mod failure;
mod findings;
mod input_check;
mod outcome;
mod table;
#[cfg(test)]
mod tests;
mod trial;

pub use self::accepted::{Accepted, Inexact, allowed_in_trial};
pub use self::columns::{COLUMNS, Column};
pub use self::failure::Failure;
pub use self::findings::{Finding, Member, Place};
pub use self::input_check::InputCheck;
pub use self::outcome::Outcome;
pub use self::table::{CELLS, Cell, Obstacle, Row, TABLES, Table, name_of};
pub use self::trial::{FailedTrial, Load, Violation};
