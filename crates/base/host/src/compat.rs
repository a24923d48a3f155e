//! Deprecated names of renamed items, kept so that existing programs compile.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use trace::{EventId, EventKind, Name};

use crate::real::{LinkEffect, LinkFault, LinkSelector, NodeExit, RealWorld, Stopper};
use crate::sim::{self, Panic, WorldOptions};
use crate::{Address, BoxFuture, File, Host, LocalBoxFuture, World};

/// Deprecated name of [`ExternalFaults`](crate::real::ExternalFaults).
pub use crate::real::ExternalFaults as Outside;

/// Deprecated name of [`BoxFuture`].
#[deprecated(since = "0.3.0", note = "renamed to `BoxFuture`")]
pub type Later<'a, T> = BoxFuture<'a, T>;

/// Deprecated name of [`NodeExit`].
#[deprecated(since = "0.3.0", note = "renamed to `NodeExit`")]
pub type End = NodeExit;

/// Deprecated name of [`LinkEffect`].
#[deprecated(since = "0.3.0", note = "renamed to `LinkEffect`")]
pub type Harm = LinkEffect;

/// Deprecated name of [`LinkSelector`].
#[deprecated(since = "0.3.0", note = "renamed to `LinkSelector`")]
pub type Hit = LinkSelector;

/// Deprecated name of [`crate::set_current_cause`].
#[deprecated(since = "0.3.0", note = "renamed to `set_current_cause`")]
#[cfg(madsim)]
pub fn act_on(event: EventId) {
    crate::set_current_cause(event);
}

/// Deprecated name of [`crate::current_cause`].
#[deprecated(since = "0.3.0", note = "renamed to `current_cause`")]
#[cfg(madsim)]
pub fn acting_on() -> Option<EventId> {
    crate::current_cause()
}

/// Deprecated name of [`sim::run_on_scheduler`].
#[deprecated(since = "0.3.0", note = "renamed to `run_on_scheduler`")]
pub fn run_without_guests<T: Send + 'static>(
    options: WorldOptions,
    main: impl FnOnce(sim::World) -> LocalBoxFuture<T> + Send + 'static,
) -> Result<T, Panic> {
    sim::run_on_scheduler(options, main)
}

impl Host {
    /// Deprecated name of [`Host::buggify_delay`].
    #[deprecated(since = "0.3.0", note = "renamed to `buggify_delay`")]
    pub async fn dawdle(&self, mark: &'static str, max_delay: Duration, cause: EventId) {
        self.buggify_delay(mark, max_delay, cause).await;
    }
}

impl File {
    /// Deprecated name of [`File::with_bytes_at`].
    #[deprecated(since = "0.3.0", note = "renamed to `with_bytes_at`")]
    pub fn look_at<T>(&self, position: u64, length: usize, inspect: impl FnOnce(&[u8]) -> T) -> io::Result<T> {
        self.with_bytes_at(position, length, inspect)
    }
}

impl World {
    /// Deprecated name of [`World::disable_buggify`].
    #[deprecated(since = "0.3.0", note = "renamed to `disable_buggify`")]
    pub fn calm(&self) {
        self.disable_buggify();
    }
}

impl sim::World {
    /// Deprecated name of [`sim::World::disable_buggify`].
    #[deprecated(since = "0.3.0", note = "renamed to `disable_buggify`")]
    pub fn calm(&self) {
        self.disable_buggify();
    }
}

impl Stopper {
    /// Deprecated name of [`Stopper::set_link_faults`].
    #[deprecated(since = "0.3.0", note = "renamed to `set_link_faults`")]
    pub fn harm_links(&self, faults: Vec<LinkFault>) {
        self.set_link_faults(faults);
    }
}

impl RealWorld {
    /// Deprecated name of [`RealWorld::listen_external`].
    #[deprecated(since = "0.3.0", note = "renamed to `listen_external`")]
    pub fn listen_outside(&self, address: Address, socket: SocketAddr) {
        self.listen_external(address, socket);
    }

    /// Deprecated name of [`RealWorld::emit_for`].
    #[deprecated(since = "0.3.0", note = "renamed to `emit_for`")]
    pub fn emit_of(&self, node: Name, cause: EventId, kind: EventKind) -> EventId {
        self.emit_for(node, cause, kind)
    }
}
