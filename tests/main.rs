//! End-to-end tests: scenarios and their digests, determinism, and the command line.

// The tests read files and start processes, and run outside the simulation.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod activemq;
mod app;
mod as_kafka;
mod assess;
mod buggify;
mod causes;
mod client_profiles;
mod command_line;
mod common_questions;
mod conditions;
mod control;
mod data_directory;
mod determinism;
mod events;
mod evidence;
mod failing_records;
mod fates;
mod faults;
mod flows;
mod follower_fetching;
mod hostile_traces;
mod idle_partitions;
mod input_sizes;
mod kafka;
mod kafka_files;
mod keys;
mod live_core;
mod outputs;
mod own_cluster;
mod pages;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod programs;
mod queue;
mod rabbitmq;
mod real_sockets;
// Helpers that run Odradek's clients against a real cluster. Shared with the tests of crate `serve`.
#[path = "../crates/serve/tests/serve/kafka/load.rs"]
mod load;
mod random_streams;
mod sabotage;
mod scenarios;
mod screen;
mod serving;
mod stories;
mod structure;
mod supervisor;
mod support;
mod sweeps;
mod sweeps_guided;
mod sweeps_missing;
mod systems;
mod user_text;
mod variants;
mod verdicts;
