//! Turns the stacks of a program into the user's lines of code.

// Source files are read outside the simulation.
#![allow(clippy::disallowed_methods, clippy::disallowed_types, missing_docs)]

mod calls;
mod code;
mod dump;
mod inspection;
mod installed;
mod project;
mod settings;
#[cfg(test)]
mod tests;

pub use self::code::{reason_for_no_stacks, separate_shared_lines};
pub use self::dump::{Frame, Process, Thread};
pub use self::inspection::{Inspected, Inspection, Moment, Subject};
pub use self::project::Project;
