//! Holds the code that depends on the processor: registers, machine code, and the instructions that the tracer emulates.

mod c_library;
pub mod instructions;
mod random_instructions;
mod registers;
pub mod vdso_code;

use rustix::event::epoll;

pub use self::registers::Registers;

/// The architecture in `struct seccomp_data`.
pub const AUDIT_ARCHITECTURE: u32 = 0xc000_003e;
/// `e_machine` of an ELF header.
pub const ELF_MACHINE: u64 = 62;
/// The machine that `uname` reports.
pub const MACHINE_NAME: &str = "x86_64";
/// The code of `arch_prctl` that lets `cpuid` run (1) or fault (0).
pub const ARCH_SET_CPUID: u64 = 0x1012;

/// `mov rdi, rax; mov eax, SYS_sched_yield; syscall`: reports the result in a second call, so an injection takes one stop. The
/// second call is a real one, because a container's own filter would reject an invented number before it stops.
pub const STUB_CODE: [u8; 16] =
    [0x48, 0x89, 0xc7, 0xb8, libc::SYS_sched_yield as u8, 0, 0, 0, 0x0f, 0x05, 0, 0, 0, 0, 0, 0];

/// Whether the instruction that begins with these bytes would show the program the processor's flag for stepping, as `syscall`
/// and `pushf` do.
pub fn shows_stepping(code: [u8; 2]) -> bool {
    matches!(code, [0x0f, 0x05] | [0x9c, _])
}

/// Encodes a `struct epoll_event`, which is packed on this processor.
pub fn epoll_event(epoll::Event { flags, data, .. }: epoll::Event) -> impl Iterator<Item = u8> {
    flags.bits().to_le_bytes().into_iter().chain(data.u64().to_le_bytes())
}
