//! Supports arm64.

mod instructions;
mod process;
pub mod random_instructions;
mod registers;
pub mod vdso_code;

use std::collections::BTreeMap;
use std::io;
use std::sync::LazyLock;

use rustix::event::epoll;

pub use self::process::check_machine;
pub use self::registers::Registers;
use super::Sysno;
use crate::linux::calls::status::FileStatus;
use crate::linux::memory::{halves, words};
use crate::linux::sys::tracee::Tracee;

/// The architecture in `struct seccomp_data`.
pub const AUDIT_ARCHITECTURE: u32 = 0xc000_00b7;
/// `e_machine` of an ELF header.
pub const ELF_MACHINE: u64 = 183;
/// The machine that `uname` reports.
pub const MACHINE_NAME: &str = "aarch64";
/// This processor has no such flag of `mmap`.
pub const MAP_32BIT: i32 = 0;
/// This processor has no `arch_prctl`.
pub const ARCH_CODES_WITH_STATE: [u64; 0] = [];
/// The sets with all but the general registers (`NT_PRFPREG` and `NT_ARM_TLS`), each with its size in bytes.
pub const EXTENDED_REGISTERS: [(u64, usize); 2] = [(2, 528), (0x401, 8)];

/// `mov x1, x0; mov x0, x9; mov x8, SYS_sched_yield; svc 0`: reports the result in a second call, so an injection takes one stop.
/// See [`Registers::inject_call`] for x9.
pub const STUB_CODE: [u8; 16] = *b"\xe1\x03\x00\xaa\xe0\x03\x09\xaa\x88\x0f\x80\xd2\x01\x00\x00\xd4";

/// On this processor, a switch between the tracer and a program is cheap without further settings.
pub mod faulting {
    pub fn begin() {}

    pub fn end() {}
}

/// The calls by their numbers.
static NAMES: LazyLock<BTreeMap<u64, Sysno>> = LazyLock::new(|| {
    let name = |call: syscalls::Sysno| {
        if call == syscalls::Sysno::fstatat { Some(Sysno::newfstatat) } else { call.name().parse().ok() }
    };
    syscalls::Sysno::iter().filter_map(|call| Some((call.id() as u64, name(call)?))).collect()
});

pub fn call_name(number: u64) -> Option<Sysno> {
    NAMES.get(&number).copied()
}

/// `None` for a call that this processor lacks, such as `open`.
pub fn call_number(name: Sysno) -> Option<u64> {
    static NUMBERS: LazyLock<BTreeMap<Sysno, u64>> =
        LazyLock::new(|| NAMES.iter().map(|(number, name)| (*name, *number)).collect());
    NUMBERS.get(&name).copied()
}

/// Whether stepping would change the effect of an instruction: `svc`, or an exclusive load, whose store would always fail.
pub fn shows_stepping(code: [u8; 4]) -> bool {
    let code = u32::from_le_bytes(code);
    code & 0xffe0_001f == 0xd400_0001 || code & 0x3fc0_0000 == 0x0840_0000
}

/// The tracer does not use this processor's debug registers, since it cannot step from a breakpoint through an exclusive load.
pub const MAX_BREAKPOINTS: usize = 0;

pub fn set_breakpoints(_: Tracee, _addresses: &[u64]) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Encodes a `struct epoll_event`.
pub fn epoll_event(epoll::Event { flags, data, .. }: epoll::Event) -> impl Iterator<Item = u8> {
    words(&[flags.bits().into(), data.u64()]).into_iter()
}

/// The flags of a call of `clone`, and the addresses at which it stores the new id for the parent and for the child.
pub fn clone_arguments([flags, _stack, parent_id, _tls, child_id, _]: [u64; 6]) -> [u64; 3] {
    [flags, parent_id, child_id]
}

/// The words of a `struct stat`.
pub fn encode_status(it: &FileStatus) -> Vec<u64> {
    let start = [it.device, it.inode, halves(it.mode, it.links as u32), halves(it.owner[0], it.owner[1])];
    [&start[..], &[it.special_device, 0, it.size, it.block_size, it.sectors], it.times[..3].as_flattened(), &[0]]
        .concat()
}
