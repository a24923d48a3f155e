//! End-to-end tests: one test program with a module for each subject. README.md describes the folders.

// The tests read files and start processes, and run outside the simulation.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod activemq;
mod assess;
mod cli;
mod harness;
mod kafka;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod programs;
mod rabbitmq;
// Helpers that run Odradek's clients against a real cluster. Shared with the tests of crate `serve`.
#[path = "../crates/run/serve/tests/serve/kafka/load.rs"]
mod load;
mod structure;
mod support;
