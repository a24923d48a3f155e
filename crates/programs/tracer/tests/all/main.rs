//! Traces a C program, and compares what it sees with what Linux would do.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod bad_input;
mod cache;
mod calls;
mod checkpoints;
mod comparison;
mod disk;
mod harness;
mod mount;
mod overlay;
mod processes;
mod sockets;
mod table;
mod time;
