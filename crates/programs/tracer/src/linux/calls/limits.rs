//! Shows every program the same resource limits, and lets none raise a hard limit, which root could.

use std::io;

use super::{Call, Response, SUCCESS, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::layout::{MAX_FDS, SCRATCH, STACK_SIZE};
use crate::linux::memory::words;

/// The number of resources that Linux limits.
const RESOURCES: u32 = 16;

/// The hard limit of open files that a container sees, since entry scripts raise the soft one. It still gets only [`MAX_FDS`].
const CONTAINER_FDS: u64 = 1 << 20;

/// The soft and hard limit of a resource in the first process.
fn initial_limits(resource: u32, is_container: bool) -> [u64; 2] {
    let limit = match resource as _ {
        libc::RLIMIT_NOFILE if is_container => return [MAX_FDS as u64, CONTAINER_FDS],
        libc::RLIMIT_NOFILE => MAX_FDS as u64,
        libc::RLIMIT_STACK => STACK_SIZE,
        libc::RLIMIT_CORE | libc::RLIMIT_NICE | libc::RLIMIT_RTPRIO => 0,
        libc::RLIMIT_MEMLOCK => 64 << 10,
        _ => libc::RLIM_INFINITY,
    };
    [limit; 2]
}

/// The limits that the kernel enforces, if any. It would apply some to the real CPU time, and to all processes of the real user.
pub fn real_limits(resource: u32, shown: [u64; 2]) -> Option<[u64; 2]> {
    match resource as _ {
        libc::RLIMIT_CPU | libc::RLIMIT_NPROC => None,
        libc::RLIMIT_NOFILE => Some(shown.map(|limit| limit.min(MAX_FDS as u64))),
        _ => Some(shown),
    }
}

impl LiveProgram {
    pub(super) fn use_limit(&mut self, call: Call) -> io::Result<Response> {
        let [_, second, third, fourth, ..] = call.arguments;
        let (resource, new, old) = match call.name {
            Some(Sysno::getrlimit) => (call.int(0) as u32, 0, second),
            Some(Sysno::setrlimit) => (call.int(0) as u32, second, 0),
            _ if [0, self.thread(call.thread).process].contains(&call.int(0)) => (call.int(1) as u32, third, fourth),
            _ => return Ok(failure(libc::EPERM)),
        };
        if resource >= RESOURCES {
            return Ok(failure(libc::EINVAL));
        }
        let limits = self.process_of(call.thread).limits.get(&resource).copied();
        let limits = limits.unwrap_or(initial_limits(resource, self.identity.container().is_some()));
        if new != 0 {
            let [soft, hard] = call.tracee.read_words(new)?;
            if soft > hard || hard > limits[1] {
                return Ok(failure(if soft > hard { libc::EINVAL } else { libc::EPERM }));
            }
            self.process_of(call.thread).limits.insert(resource, [soft, hard]);
            if let Some(real) = real_limits(resource, [soft, hard]) {
                call.tracee.write(SCRATCH, &words(&real))?;
                self.inject(call.thread, Sysno::setrlimit, &[resource.into(), SCRATCH])?;
            }
        }
        call.tracee.write_optional(old, &words(&limits)).map(|()| SUCCESS)
    }
}
