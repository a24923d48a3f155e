//! Tests your own service against a simulated Kafka cluster whose machines fail.
//!
//! ```ignore
//! #[test]
//! fn every_order_is_invoiced_once() {
//!     odradek::Cluster::from_file("tests/cluster.toml")
//!         .service("shop", shop::run)
//!         .service("billing", billing::run)
//!         .expect("each order is invoiced once", odradek::each_once("ordered", "invoiced"))
//!         .seeds(0..200)
//!         .test();
//! }
//! ```
//!
//! `ODRADEK_SEED=7 cargo sim NAME` repeats one seed. docs/guides/rust-services.md defines that alias, which builds with `--cfg madsim`.

// This crate runs outside the simulation, so it may use real files and threads.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

#[cfg(madsim)]
mod checks;
#[cfg(madsim)]
mod cluster;
#[cfg(madsim)]
mod console;
#[cfg(madsim)]
mod failure;
#[cfg(madsim)]
mod files;
#[cfg(madsim)]
mod labels;
#[cfg(madsim)]
mod observations;
#[cfg(madsim)]
mod record_history;
#[cfg(madsim)]
mod service;
#[cfg(madsim)]
mod sweep;
#[cfg(madsim)]
mod watchdog;

#[cfg(madsim)]
pub use checks::{Facts, at_least_once, at_most_once, each_once};
#[cfg(madsim)]
pub use cluster::Cluster;
#[cfg(madsim)]
pub use harness::services::user::{Broken, Fact};
#[cfg(madsim)]
pub use service::{ServiceOutput, sigterm};
#[cfg(madsim)]
pub use sim::Outcome;

use std::fmt::Display;

/// Reports a fact, which is an effect of the service: `did("invoiced", order.id)`. The fact appears in the trace, and
/// the test's checks can read it. Does nothing outside a simulation.
pub fn did(what: &str, id: impl Display) {
    #[cfg(madsim)]
    if let (Some(host), Some(cause)) = (host::current(), host::current_cause()) {
        let kind = trace::EventKind::Did { what: trace::Name::new(what), id: id.to_string().into() };
        host.emit(cause, kind);
    }
    #[cfg(not(madsim))]
    let _ = (what, id);
}
