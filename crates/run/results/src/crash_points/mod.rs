//! Defines the table of a crash-point sweep: the steps of each service by the failures that were tried there.

mod failure;
mod outcome;
mod table;

pub use self::failure::Failure;
pub use self::outcome::Outcome;
pub use self::table::{CELLS, Cell, FailedTrial, Load, Obstacle, Row, Table, name_of};
