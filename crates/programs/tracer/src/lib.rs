//! Runs an unmodified program in simulated time, so that a seed and the caller's inputs decide its run.
//!
//! [`Program`] traces its own child with ptrace and seccomp. One thread runs at a time, in seeded order. Clocks, randomness, ids
//! and addresses are simulated, and each TCP connection ends at the caller. The crate knows nothing of brokers or protocols.

// This crate starts processes and reads their files, outside the simulation.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]
#![deny(unsafe_code, clippy::undocumented_unsafe_blocks)]

mod container;
mod device;
mod error;
mod file_server;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod linux;
mod types;
#[cfg(not(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64"))))]
mod unsupported;

pub use container::{AttributeTable, Attributes, ContainerProcess};
pub use device::{Device, Keep, Losses};
pub use error::Error;
pub use file_server::{FileRequest, FileResponse, FileServer};
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
pub use linux::{Cache, Overlay, Program};
pub use types::{
    Access, Action, CacheUsage, Clock, ConnectError, ConnectionId, Exit, Input, ListeningPort, Loop, Next, Options,
    Output, Runtime, SocketReport, SocketTimeouts, Spin, StackDump, Step, Stream, Watcher,
};
#[cfg(not(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64"))))]
pub use unsupported::{Cache, Overlay, Program};

/// The path at which a program sees [`Options::dir`].
pub const WORKING_DIRECTORY: &str = "/odradek-work";

/// A path for [`Options::dir`] with parents, for [`Overlay::show_at`]. The entries that a program reaches through those are reported as
/// [`Access::Neighbour`].
pub const NESTED_WORKING_DIRECTORY: &str = "/odradek-parents/_5/_4/_3/_2/_1/odradek-work";

/// Whether this build can run programs, which needs Linux on x86-64 or arm64.
pub const IS_SUPPORTED: bool = cfg!(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")));
