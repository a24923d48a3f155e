//! Holds the code that depends on the processor: registers, machine code, the numbers of calls, and emulated instructions.

#[cfg(target_arch = "aarch64")]
mod aarch64;
#[cfg(target_arch = "x86_64")]
mod x86_64;

/// The names of the calls on every processor. Those of x86-64 include all that arm64 has; `call_number` gives the local number.
pub use syscalls::x86_64::Sysno;

#[cfg(target_arch = "aarch64")]
pub use self::aarch64::*;
#[cfg(target_arch = "x86_64")]
pub use self::x86_64::*;

/// The kinds of instruction that fault in a program, and that the tracer emulates.
pub enum Emulated {
    ProcessorQuery,
    ClockReading,
}
