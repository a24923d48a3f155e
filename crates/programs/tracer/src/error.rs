//! Defines the reasons why a program cannot be started or continued.

use std::io;

use crate::Spin;

/// A reason why a program cannot be started or continued. A program that exits or crashes is not an error.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// This is not Linux on x86-64 or arm64.
    #[error("programs run in simulated time only on Linux, on x86-64 or arm64")]
    Unsupported,
    /// No executable file has the command's name.
    #[error("the program `{0}` was not found")]
    NotFound(String),
    /// The operating system refused to execute the file.
    #[error("the program `{program}` cannot be executed: {source}")]
    NotExecutable {
        /// The command's first word.
        program: String,
        /// The error of `execve`.
        source: io::Error,
    },
    /// The machine does not let a process trace its own child.
    #[error("this machine forbids {feature}: {source}")]
    Forbidden {
        /// `ptrace`, `seccomp` or `process_vm_readv`.
        feature: &'static str,
        /// The operating system's error.
        source: io::Error,
    },
    /// A thread computed for too long without waiting or reading the clock.
    #[error("the program used {} s of CPU time without waiting or reading the clock", .0.limit.as_secs_f64())]
    Spins(Spin),
    /// A thread waits in the kernel for something that the simulation does not know of, such as the lock of a file outside its own folders.
    #[error("the program waits in the system call `{0}` for something outside the simulation")]
    Blocked(String),
    /// A call of the tracer failed, for example because another process killed the program.
    #[error("cannot trace the program: {0}")]
    System(#[from] io::Error),
}
