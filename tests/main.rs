//! Tests of the whole: scenarios and their digests, determinism, the command line.

// Tests look at files and start processes; they are no part of the simulated world.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod answers;
mod as_kafka;
mod buggify;
mod causes;
mod command_line;
mod conditions;
mod control;
mod determinism;
mod evidence;
mod fates;
mod faults;
mod hostile_traces;
mod idle_partitions;
mod input_sizes;
mod kafka;
mod kafka_files;
mod keys;
mod live_core;
mod nearest;
mod outputs;
mod own_cluster;
mod pages;
mod real_sockets;
// Our own clients against a real cluster, shared with the tests of crate serve.
#[path = "../crates/serve/tests/serve/load.rs"]
mod load;
mod scenarios;
mod screen;
mod serving;
mod stories;
mod streams;
mod supervisor;
mod support;
mod sweeps;
mod sweeps_missing;
mod user_text;
mod variants;
mod verdicts;
