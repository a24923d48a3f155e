//! Traces a C program, and compares what it sees with what Linux would do.

#![cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod bad_input;
mod cache;
mod calls;
mod checkpoints;
mod comparison;
mod container;
mod disk;
mod harness;
mod mount;
mod overlay;
mod processes;
mod sockets;
mod spins;
mod table;
mod time;
