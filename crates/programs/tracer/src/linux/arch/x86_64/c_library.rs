//! Replaces two functions of the C library, which some runtimes call so often that their stops would slow a run down.

use std::io;

use super::vdso_code::SYSCALL_START;
use crate::linux::calls::Call;
use crate::linux::layout::SHARED;
use crate::linux::thread::Id;
use crate::linux::{LiveProgram, vdso};

/// `mov eax, SYS_getpid; syscall; ret`, the code of the C library's `getpid`.
const GETPID_CODE: [u8; 8] = [0xb8, libc::SYS_getpid as u8, 0, 0, 0, 0x0f, 0x05, 0xc3];
/// The C library's `syscall` up to its `syscall` instruction. The first 18 bytes move the arguments in registers.
const SYSCALL_CODE: [u8; 25] =
    *b"\x48\x89\xf8\x48\x89\xf7\x48\x89\xd6\x48\x89\xca\x4d\x89\xc2\x4d\x89\xc8\x4c\x8b\x4c\x24\x08\x0f\x05";

impl LiveProgram {
    /// Returns the process's id, and replaces the C library's `getpid` with that constant. Python's asyncio calls it in each
    /// iteration of its loop.
    pub(in crate::linux) fn process_id(&mut self, call: Call) -> io::Result<Id> {
        let (id, start) =
            (self.thread(call.thread).process, self.thread(call.thread).registers.instruction_pointer() - 7);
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
    pub(in crate::linux) fn replace_syscall_function(&mut self, call: Call) -> io::Result<()> {
        let start = self.thread(call.thread).registers.instruction_pointer() - SYSCALL_CODE.len() as u64;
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
    pub(in crate::linux) fn restore_getpid(&mut self, call: Call) -> io::Result<()> {
        match self.process_of(call.thread).memory.getpid_code.take() {
            Some((address, original)) => call.tracee.replace_code(address, original).map(drop),
            None => Ok(()),
        }
    }
}
