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

/// The CPU time of the calling thread.
pub fn own_cpu_time() -> Duration {
    read_clock(libc::CLOCK_THREAD_CPUTIME_ID)
}

/// The CPU time of all threads of a process. Zero if it is gone.
pub fn cpu_time_of(process: libc::pid_t) -> Duration {
    // The id that `clock_getcpuclockid` computes; 2 is `CPUCLOCK_SCHED`.
    read_clock(!process << 3 | 2)
}

/// Reads a real clock by a system call, since `rdtsc` in the kernel's vDSO would fault.
fn read_clock(clock: libc::clockid_t) -> Duration {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the kernel writes only to `time`.
    unsafe { libc::syscall(libc::SYS_clock_gettime, i64::from(clock), &raw mut time) };
    Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
}

/// The bytes of a Unix socket's send buffer that its unread messages take, with their overhead (`SIOCOUTQ`).
pub fn used_send_buffer(socket: BorrowedFd<'_>) -> io::Result<i32> {
    let mut bytes = 0;
    // SAFETY: the kernel writes one `int`.
    check(unsafe { libc::ioctl(socket.as_raw_fd(), libc::TIOCOUTQ, &raw mut bytes) }.into()).map(|_| bytes)
}
