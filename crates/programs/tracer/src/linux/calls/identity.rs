//! Answers the calls with which a program learns about itself and its machine.

use std::io;

use super::{Call, Response, SUCCESS};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno::*;
use crate::linux::machine::{self, PROCESSORS};

/// The option of `prctl` that returns the auxiliary vector.
pub const PR_GET_AUXV: i32 = 0x4155_5856;

impl LiveProgram {
    pub(super) fn describe_self(&mut self, call: Call) -> io::Result<Response> {
        let (tracee, [first, second, third, ..]) = (call.tracee, call.arguments);
        let name = call.name.expect("the call is known");
        let store = |address, bytes: &[u8]| tracee.write_optional(address, bytes).map(|()| SUCCESS);
        Ok(match name {
            getrandom => self.write_random(call, first, second)?,
            getpid => Response::Return(self.process_id(call)?.into()),
            getppid => Response::Return(self.process_of(call.thread).parent.into()),
            gettid => self.replace_syscall_function(call).map(|()| Response::Return(call.thread.into()))?,
            set_tid_address => {
                self.thread(call.thread).exit_futex = first;
                self.inject(call.thread, name, &[first])?;
                Response::Return(call.thread.into())
            }
            // The kernel returns 20 minus the nice value.
            getpriority => Response::Return(20),
            sched_getparam => store(second, &[0; 4])?,
            sched_getaffinity => {
                store(third, &((1_u64 << PROCESSORS) - 1).to_le_bytes()).map(|_| Response::Return(8))?
            }
            getcpu => store(first, &[0; 4]).and_then(|_| store(second, &[0; 4]))?,
            getrusage => store(second, &[0; size_of::<libc::rusage>()])?,
            sysinfo => store(first, &machine::system_info(self.clock.now()))?,
            uname => store(first, &machine::system_name(self.network.names.own_name()))?,
            prctl if call.int(0) == PR_GET_AUXV => {
                let vector = &self.process_of(call.thread).memory.auxiliary_vector;
                store(second, &vector[..vector.len().min(third as usize)])?;
                Response::Return(vector.len() as i64)
            }
            // The tracer could not read the memory of a process that is not dumpable.
            prctl if matches!(call.int(0), libc::PR_SET_DUMPABLE | libc::PR_SET_TSC) => SUCCESS,
            prctl => Response::Execute,
            _ => unreachable!("the table has no other call for this handler"),
        })
    }
}
