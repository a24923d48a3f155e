//! Completes the explanation of a harm with further runs: it shows the faults and the settings that matter, and finds the
//! lines of code.
//!
//! No verdict depends on these runs.

// This crate is outside the simulation: it starts workers.
#![allow(clippy::disallowed_methods, clippy::disallowed_types, missing_docs)]

mod candidate;
mod code;
mod experiments;
mod explain;
mod faults;
mod inputs;
mod kafka;
mod queue;
mod source_line;
mod trial;
mod wait;
mod workaround;

pub use self::code::{add_code, add_setting, find_code};
pub use self::explain::{Request, complete, explain_violation, explain_wait};
pub use self::inputs::find_inputs;
pub use self::trial::try_settings_alone;
pub use self::workaround::try_workaround;

/// The number of further runs for the lines of one cause, or for the settings of one violation.
pub const MAX_RUNS: usize = 3;

/// The name and the text of a scenario's file, if that has the settings of the run.
pub type Source<'a> = (&'a str, &'a str);
