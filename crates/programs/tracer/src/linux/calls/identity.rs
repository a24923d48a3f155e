//! Answers the calls with which a program learns about itself and its machine.

use std::io;

use syscalls::Sysno::*;

use super::{Call, Response, SUCCESS};
use crate::linux::layout::SHARED;
use crate::linux::machine::{self, PROCESSORS};
use crate::linux::sys::vdso_code::SYSCALL_START;
use crate::linux::thread::Id;
use crate::linux::{Program, vdso};

/// The option of `prctl` that returns the auxiliary vector.
const PR_GET_AUXV: i32 = 0x4155_5856;
/// `mov eax, SYS_getpid; syscall; ret`, the code of the C library's `getpid`.
const GETPID_CODE: [u8; 8] = [0xb8, libc::SYS_getpid as u8, 0, 0, 0, 0x0f, 0x05, 0xc3];
/// The C library's `syscall` up to its `syscall` instruction. The first 18 bytes move the arguments in registers.
const SYSCALL_CODE: [u8; 25] =
    *b"\x48\x89\xf8\x48\x89\xf7\x48\x89\xd6\x48\x89\xca\x4d\x89\xc2\x4d\x89\xc8\x4c\x8b\x4c\x24\x08\x0f\x05";

impl Program {
    /// Returns `None` if the call is of another kind.
    pub(super) fn describe_self(&mut self, call: Call) -> io::Result<Option<Response>> {
        let (tracee, [first, second, third, ..]) = (call.tracee, call.arguments);
        let Some(name) = call.name else { return Ok(None) };
        let store = |address, bytes: &[u8]| tracee.write_optional(address, bytes).map(|()| SUCCESS);
        Ok(Some(match name {
            getrandom => self.write_random(call, first, second)?,
            getpid => Response::Return(self.process_id(call)?.into()),
            getppid => Response::Return(self.process_of(call.thread).parent.into()),
            gettid => self.replace_syscall_function(call).map(|()| Response::Return(call.thread.into()))?,
            set_tid_address => {
                self.thread(call.thread).exit_futex = first;
                self.inject(call.thread, name, &[first])?;
                Response::Return(call.thread.into())
            }
            setpriority | sched_setaffinity | sched_setparam | sched_setscheduler | sched_getscheduler => SUCCESS,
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
            _ => return Ok(None),
        }))
    }

    /// Returns the process's id, and replaces the C library's `getpid` with that constant. Python's asyncio calls it in each
    /// iteration of its loop.
    fn process_id(&mut self, call: Call) -> io::Result<Id> {
        let (id, start) = (self.thread(call.thread).process, self.thread(call.thread).registers.rip - 7);
        let may_replace = self.process_of(call.thread).memory.getpid_code.is_none() && self.vfork_parent(id).is_none();
        if may_replace && call.tracee.read(start).is_ok_and(|code| code == GETPID_CODE) {
            // `mov eax, ID; nop; ret`
            let [a, b, c, d] = id.to_le_bytes();
            let original = call.tracee.replace_code(start, [0xb8, a, b, c, d, 0x66, 0x90, 0xc3])?;
            self.process_of(call.thread).memory.getpid_code = Some((start, original));
        }
        Ok(id)
    }

    /// Makes the C library's `syscall` return the thread's id without a stop. A JVM's compiler threads call it constantly.
    fn replace_syscall_function(&mut self, call: Call) -> io::Result<()> {
        let start = self.thread(call.thread).registers.rip - SYSCALL_CODE.len() as u64;
        if call.tracee.read(start).is_ok_and(|code| code == SYSCALL_CODE) {
            // `movabs rax, ADDRESS; call rax`, and a `nop` of six bytes.
            let address = (SHARED + vdso::TEXT + SYSCALL_START as u64).to_le_bytes();
            let code = [b"\x48\xb8", &address[..], b"\xff\xd0\x66\x0f\x1f\x44\0\0", &SYSCALL_CODE[18..24]].concat();
            for (word, address) in code.as_chunks().0.iter().zip((start..).step_by(8)) {
                call.tracee.replace_code(address, *word)?;
            }
        }
        Ok(())
    }

    /// Restores `getpid`, because a child has another id.
    pub(super) fn restore_getpid(&mut self, call: Call) -> io::Result<()> {
        match self.process_of(call.thread).memory.getpid_code.take() {
            Some((address, original)) => call.tracee.replace_code(address, original).map(drop),
            None => Ok(()),
        }
    }
}
