//! Supports x86-64.

mod c_library;
pub mod faulting;
mod instructions;
pub mod random_instructions;
mod registers;
pub mod vdso_code;

use std::io;

pub use libc::MAP_32BIT;
use rustix::event::epoll;

pub use self::registers::Registers;
use super::Sysno;
use crate::linux::calls::status::FileStatus;
use crate::linux::memory::halves;
use crate::linux::sys::tracee::Tracee;

/// The architecture in `struct seccomp_data`.
pub const AUDIT_ARCHITECTURE: u32 = 0xc000_003e;
/// `e_machine` of an ELF header.
pub const ELF_MACHINE: u64 = 62;
/// The machine that `uname` reports.
pub const MACHINE_NAME: &str = "x86_64";
/// The code of `arch_prctl` that lets `cpuid` run (1) or fault (0).
const ARCH_SET_CPUID: u64 = 0x1012;
/// The codes of `arch_prctl` that leave state outside the registers: the mode of `cpuid`, permissions for AMX, a mapping of the
/// kernel's vDSO, tagged addresses and a shadow stack.
pub const ARCH_CODES_WITH_STATE: [u64; 8] = [ARCH_SET_CPUID, 0x1023, 0x1025, 0x2001, 0x2002, 0x2003, 0x4002, 0x5001];
/// The set of registers that has all but the general ones (`NT_X86_XSTATE`), and a size in bytes that it does not exceed.
pub const EXTENDED_REGISTERS: [(u64, usize); 1] = [(0x202, 16 << 10)];

/// `mov rdi, rax; mov eax, SYS_sched_yield; syscall`: reports the result in a second call, so an injection takes one stop. The
/// second call is a real one, because a container's own filter would reject an invented number before it stops.
pub const STUB_CODE: [u8; 16] =
    [0x48, 0x89, 0xc7, 0xb8, libc::SYS_sched_yield as u8, 0, 0, 0, 0x0f, 0x05, 0, 0, 0, 0, 0, 0];

/// Every kernel for this processor can give a program the fixed addresses of `layout.rs`.
pub fn check_machine() -> io::Result<()> {
    Ok(())
}

pub fn call_name(number: u64) -> Option<Sysno> {
    Sysno::new(number as usize)
}

pub fn call_number(name: Sysno) -> Option<u64> {
    Some(name.id() as u64)
}

/// Whether the instruction that begins with these bytes would show the program the processor's flag for stepping, as `syscall`
/// and `pushf` do. After a step over `popf` or `iret`, the kernel takes that flag for the program's own, and leaves it set.
pub fn shows_stepping(code: [u8; 2]) -> bool {
    matches!(code, [0x0f, 0x05] | [0x9c | 0x9d | 0xcf, _] | [0x48 | 0x66, 0x9c | 0x9d | 0xcf])
}

/// The number of debug registers that hold an address.
pub const MAX_BREAKPOINTS: usize = 4;

/// Makes a thread stop with SIGTRAP before the instructions at these addresses, and at no others.
pub fn set_breakpoints(thread: Tracee, addresses: &[u64]) -> io::Result<()> {
    /// The register whose bit 2n enables the address in register n.
    const CONTROL: usize = 7;
    let mut control = 0;
    thread.set_debug_register(CONTROL, control)?;
    for (index, address) in addresses.iter().enumerate() {
        thread.set_debug_register(index, *address)?;
        control |= 1 << (2 * index);
    }
    thread.set_debug_register(CONTROL, control)
}

/// Encodes a `struct epoll_event`, which is packed on this processor.
pub fn epoll_event(epoll::Event { flags, data, .. }: epoll::Event) -> impl Iterator<Item = u8> {
    flags.bits().to_le_bytes().into_iter().chain(data.u64().to_le_bytes())
}

/// The flags of a call of `clone`, and the addresses at which it stores the new id for the parent and for the child.
pub fn clone_arguments([flags, _stack, parent_id, child_id, ..]: [u64; 6]) -> [u64; 3] {
    [flags, parent_id, child_id]
}

/// The words of a `struct stat`.
pub fn encode_status(it: &FileStatus) -> Vec<u64> {
    let start = [it.device, it.inode, it.links, halves(it.mode, it.owner[0]), it.owner[1].into(), it.special_device];
    [&start[..], &[it.size, it.block_size, it.sectors], it.times[..3].as_flattened(), &[0; 3]].concat()
}
