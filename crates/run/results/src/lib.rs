//! Defines the results of many runs as data: those of sweeps, of variants and of crash points. Their readers need no simulator.

#![allow(missing_docs)]

pub mod crash_points;
pub mod explanation;
pub mod json;
mod key;
pub mod page;
pub mod programs;
mod progress;
mod rabbitmq;
mod shell;
pub mod sweep;
pub mod system;
pub mod variants;
mod verdict_file;

pub use self::key::Key;
pub use self::progress::{ErrorLine, ProgressLine, WarningLine};
pub use self::shell::shell_quote;
pub use self::verdict_file::VerdictFile;
