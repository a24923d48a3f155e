//! Checks the machine, and removes the processor's sources of variation from a new process.

use std::io;

use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::calls::Call;
use crate::linux::initial_stack::{InitialStack, Value};
use crate::linux::inject::checked;
use crate::linux::layout::{MAPPINGS, PAGE_SIZE};
use crate::linux::loader::mappings_of_file_at;
use crate::linux::thread::Id;

const PR_PAC_SET_ENABLED_KEYS: u64 = 60;
const ADDRESS_KEYS: u64 = 0b1111;
/// The features in `AT_HWCAP` that a program does not see: the core's identity, pointer authentication, and the registers that no
/// checkpoint has (SVE, and all features above bit 31).
const HIDDEN_FEATURES: u64 = libc::HWCAP_CPUID | libc::HWCAP_SVE | libc::HWCAP_PACA | libc::HWCAP_PACG | u64::MAX << 32;

/// Fails if the kernel cannot give a program the fixed addresses of `layout.rs`.
pub fn check_machine() -> io::Result<()> {
    let page_size = rustix::param::page_size() as u64;
    let problem = if page_size != PAGE_SIZE {
        format!("pages of {} KiB", page_size >> 10)
    } else if (&raw const page_size as u64) < MAPPINGS.end {
        "a smaller address space".to_owned()
    } else {
        return Ok(());
    };
    Err(io::Error::other(format!("use a kernel with pages of 4 KiB and 48-bit addresses; this one has {problem}")))
}

impl LiveProgram {
    /// Prepares a process before its first instruction. `maps` is the text of its `/proc/PID/maps`.
    pub(in crate::linux) fn prepare_processor(
        &mut self,
        id: Id,
        stack: &mut InitialStack,
        maps: &str,
    ) -> io::Result<()> {
        // `execve` resets this mode.
        if self.inject(id, Sysno::prctl, &[libc::PR_SET_TSC as u64, libc::PR_TSC_SIGSEGV as u64])? != 0 {
            return Err(io::Error::other(
                "this kernel cannot hide the processor's clock; on arm64, use Linux 6.12 or later",
            ));
        }
        // Pointers would be signed with random keys. The call fails on a processor that has none.
        self.inject(id, Sysno::prctl, &[PR_PAC_SET_ENABLED_KEYS, ADDRESS_KEYS, 0])?;
        // Signal handlers return into the kernel's vDSO, so its random address would be on their stacks.
        if let Some(vdso) = mappings_of_file_at(maps, stack.number(libc::AT_SYSINFO_EHDR)).first() {
            let (size, flags) = (vdso.end - vdso.start, (libc::MREMAP_MAYMOVE | libc::MREMAP_FIXED) as u64);
            checked(self.inject(id, Sysno::mremap, &[vdso.start, size, size, flags, MAPPINGS.end])?)?;
        }
        stack.set(libc::AT_HWCAP, Value::Number(stack.number(libc::AT_HWCAP) & !HIDDEN_FEATURES));
        // This word announces random numbers, random memory tags and further registers.
        stack.set(libc::AT_HWCAP2, Value::Number(0));
        Ok(())
    }

    // On x86-64, the following three save stops by changing the C library's code.

    pub(in crate::linux) fn process_id(&mut self, call: Call) -> io::Result<Id> {
        Ok(self.thread(call.thread).process)
    }

    pub(in crate::linux) fn replace_syscall_function(&mut self, _: Call) -> io::Result<()> {
        Ok(())
    }

    pub(in crate::linux) fn restore_getpid(&mut self, _: Call) -> io::Result<()> {
        Ok(())
    }
}
