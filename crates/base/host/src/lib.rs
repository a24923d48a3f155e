//! Gives a process its clock, network, disk, entropy, tasks and tracer through one handle, [`Host`].
//!
//! Code above this crate cannot tell whether it runs in simulation ([`sim`]) or on real sockets and files ([`real`], on
//! tokio).

// clippy.toml forbids direct use of clocks, sockets, files and threads elsewhere. This crate wraps them.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod clock;
#[cfg(madsim)]
mod current;
mod disk;
mod entropy;
mod greeting;
mod history;
mod host;
mod network;
mod notify;
mod panic;
pub mod real;
pub mod sim;
mod sleep;
mod tls;
mod world;

use std::future::Future;
use std::pin::Pin;

pub use clock::{Elapsed, Time};
#[cfg(madsim)]
pub use current::{current, current_cause, set_current_cause};
pub use disk::{Disk, Entry, File, Open};
pub use entropy::Entropy;
pub use greeting::Greeting;
pub use history::{History, StateIndex, StoreState};
pub use host::{BootClock, DROP_RECORDS, Host, Lost, Task};
pub use network::{
    Address, BadFrame, Connection, Frame, FrameReceiver, FrameSender, Framing, Label, Listener, TcpTimeouts,
    is_external,
};
pub use notify::{Notified, Notify};
pub use panic::panic_file;
pub use tls::{NewTlsSession, TlsSession};
pub use trace::{CloseReason, ConnectFailure};
pub use world::{DiskView, FileContent, World};

/// A boxed future that is not `Send`. Crates return it from functions that are not called for each record, because an
/// unboxed future is compiled again in every crate that polls it.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + 'a>>;

/// A [`BoxFuture`] that borrows nothing.
pub type LocalBoxFuture<T> = BoxFuture<'static, T>;
