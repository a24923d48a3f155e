//! Tests the log on a simulated disk.

// Use the same name as the other crates of the workspace.
extern crate odradek_log as log;

mod appending;
mod checkpoints;
mod cleaning;
mod disk_failures;
mod flushing;
mod malformed;
mod model;
mod reading;
mod recovering;
mod retention;
mod support;
mod transactions;
mod truncating;
