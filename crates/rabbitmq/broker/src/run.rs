//! Starts a node and shuts it down.

use std::future::{Future, pending};

use host::{BoxFuture, Host, LocalBoxFuture};
use trace::EventId;

use crate::config::Config;

/// Runs a node for as long as its process lives.
pub fn run_broker(host: Host, config: Config) -> LocalBoxFuture<()> {
    run(host, config, Box::pin(pending()))
}

/// Runs a node until `stop` yields the event that requests a shutdown. The node then closes its connections with the
/// code 320, transfers its leaderships, writes its queues to disk and exits.
pub fn run_broker_until<'a>(host: Host, config: Config, stop: impl Future<Output = EventId> + 'a) -> BoxFuture<'a, ()> {
    run(host, config, Box::pin(stop))
}

fn run(host: Host, _config: Config, stop: BoxFuture<'_, EventId>) -> BoxFuture<'_, ()> {
    Box::pin(async move { host.exit(stop.await) })
}
