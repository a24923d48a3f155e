//! Runs, repeats, saves, resumes and reports plans for every command of `odradek`.

// The runner is outside the simulation: it reads files, starts processes and uses the real clock.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]
// `println!` and `eprintln!` panic on a closed pipe. Use `errln!` instead.
#![deny(clippy::print_stderr, clippy::print_stdout)]

/// Writes an escaped line to standard error. A closed pipe (`2>&1 | head`) does not stop the command.
#[macro_export]
macro_rules! errln {
    ($($line:tt)*) => {{
        let line = ::state::printable(&format!($($line)*)) + "\n";
        let _ = std::io::Write::write_all(&mut std::io::stderr(), line.as_bytes());
    }};
}

pub mod build;
mod checkpoints;
pub mod cpu;
pub mod directory;
pub mod error;
pub mod files;
pub mod interrupt;
mod job;
pub mod junit;
pub mod memory;
pub mod pool;
pub mod programs;
pub mod progress;
mod repeat;
pub mod report;
pub mod resume;
pub mod secrets;
mod status;
pub mod trace_spool;
pub mod warnings;
pub mod worker;

pub use checkpoints::Checkpoints;
pub use job::Job;
pub use pool::{Limits, Pool};
pub use report::Report;
pub use results::shell_quote;
pub use status::Status;
pub use worker::{Reached, Worker, WorkerError};
