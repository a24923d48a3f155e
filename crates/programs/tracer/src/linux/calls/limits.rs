//! Shows every program the same resource limits, and lets none raise a hard limit, which root could.

use std::io;

use syscalls::Sysno;

use super::{Call, Response, SUCCESS, failure};
use crate::linux::LiveProgram;
use crate::linux::layout::{MAX_FDS, SCRATCH, STACK_SIZE};
use crate::linux::memory::words;

/// The number of resources that Linux limits.
const RESOURCES: u32 = 16;

/// The soft and hard limit of a resource in the first process.
fn initial_limit(resource: u32) -> u64 {
    match resource as _ {
        libc::RLIMIT_NOFILE => MAX_FDS as u64,
        libc::RLIMIT_STACK => STACK_SIZE,
        libc::RLIMIT_CORE | libc::RLIMIT_NICE | libc::RLIMIT_RTPRIO => 0,
        libc::RLIMIT_MEMLOCK => 64 << 10,
        _ => libc::RLIM_INFINITY,
    }
}

/// Whether the kernel enforces a limit. It would apply the others to the real CPU time, and to all processes of the real user.
pub fn is_real_limit(resource: u32) -> bool {
    !matches!(resource as _, libc::RLIMIT_CPU | libc::RLIMIT_NPROC)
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
        let limits = limits.unwrap_or([initial_limit(resource); 2]);
        if new != 0 {
            let [soft, hard] = call.tracee.read_words(new)?;
            if soft > hard || hard > limits[1] {
                return Ok(failure(if soft > hard { libc::EINVAL } else { libc::EPERM }));
            }
            self.process_of(call.thread).limits.insert(resource, [soft, hard]);
            if is_real_limit(resource) {
                call.tracee.write(SCRATCH, &words(&[soft, hard]))?;
                self.inject(call.thread, Sysno::setrlimit, &[resource.into(), SCRATCH])?;
            }
        }
        call.tracee.write_optional(old, &words(&limits)).map(|()| SUCCESS)
    }
}
