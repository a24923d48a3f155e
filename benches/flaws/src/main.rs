//! Measures which of the brokers' flaws the simulator detects, and how soon. Results are cached by plan and build, so an interrupted
//! bench resumes.

// The bench runs outside the simulation: it reads files, starts processes and uses the real clock.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

#[macro_use(errln)]
extern crate runner;

// A crate that nothing names is not linked.
use allocator as _;

mod arguments;
mod bench;
mod command;
mod compare;
#[cfg(test)]
mod examples;
mod parts;
mod score;
mod table;

use std::process::ExitCode;

use clap::Parser;

use crate::arguments::Arguments;

fn main() -> ExitCode {
    // `runner` starts its workers from this executable.
    let is_worker = std::env::args_os().nth(1).is_some_and(|word| word == "worker");
    let result = if is_worker { runner::worker::serve() } else { command::run(&Arguments::parse()) };
    runner::interrupt::end_if_requested();
    match result {
        Ok(status) => ExitCode::from(status as u8),
        Err(error) => {
            errln!("{error}");
            ExitCode::from(error.status() as u8)
        }
    }
}
