//! Wraps the system calls that have no safe interface. All `unsafe` code of the crate is in this module, except for that of `arch/`.

#![allow(unsafe_code)]

pub mod core;
pub mod shared;
pub mod spawn;
pub mod tracee;
pub mod wait;

use std::io;
use std::os::fd::{AsRawFd, BorrowedFd};
use std::time::Duration;

/// Converts the result of a C function that returns -1 and sets `errno` on failure.
fn check(result: i64) -> io::Result<i64> {
    if result == -1 { Err(io::Error::last_os_error()) } else { Ok(result) }
}

/// Reads the real monotonic clock by a system call, since `rdtsc` in the kernel's vDSO would fault.
pub fn real_time() -> Duration {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the kernel writes only to `time`.
    unsafe { libc::syscall(libc::SYS_clock_gettime, i64::from(libc::CLOCK_MONOTONIC), &raw mut time) };
    Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
}

/// The bytes of a Unix socket's send buffer that its unread messages take, with their overhead (`SIOCOUTQ`).
pub fn used_send_buffer(socket: BorrowedFd<'_>) -> io::Result<i32> {
    let mut bytes = 0;
    // SAFETY: the kernel writes one `int`.
    check(unsafe { libc::ioctl(socket.as_raw_fd(), libc::TIOCOUTQ, &raw mut bytes) }.into()).map(|_| bytes)
}
