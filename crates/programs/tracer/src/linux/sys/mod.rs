//! Wraps the system calls that have no safe interface. All `unsafe` code of the crate is in this module, except for the assembly of the vDSO.

#![allow(unsafe_code)]

pub mod core;
pub mod shared;
pub mod spawn;
pub mod tracee;
pub mod wait;

use std::io;

/// Converts the result of a C function that returns -1 and sets `errno` on failure.
fn check(result: i64) -> io::Result<i64> {
    if result == -1 { Err(io::Error::last_os_error()) } else { Ok(result) }
}
