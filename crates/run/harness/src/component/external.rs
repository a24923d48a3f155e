//! Replaces the nodes of a cluster by other implementations of its broker.

use std::rc::Rc;

use host::{Host, LocalBoxFuture};
use judge::ScannedReplica;
use trace::{EventId, Name};

use crate::context::RunContext;

/// The nodes that run in place of a cluster's own. The cluster's component still decides the order in which they start.
pub trait ExternalNodes {
    /// Registers a node without starting it.
    fn add_node(&self, run: &RunContext, name: Name);

    /// Called after the final read, while the nodes' files still exist.
    fn on_end(&self, _run: &RunContext) {}

    /// Parses the nodes' disks after the run. `None` if the cluster's component can do that.
    fn scan_disks(&self, _run: &RunContext) -> Option<Vec<ScannedReplica>> {
        None
    }

    /// Quotes the errors that the nodes have logged, as a suffix for a sentence.
    fn quote_errors(&self, _run: &RunContext) -> String {
        String::new()
    }
}

/// Runs the external program that replaces the node named by the host, such as `broker-1`, until the future that it is given
/// requests a shutdown.
pub type ExternalNodeFn = Rc<dyn Fn(Host, LocalBoxFuture<EventId>) -> LocalBoxFuture<()>>;

impl ExternalNodes for ExternalNodeFn {
    fn add_node(&self, run: &RunContext, name: Name) {
        let (external, shutdowns) = (self.clone(), run.shutdowns.clone());
        run.world.add_node(name, move |host| external(host, Box::pin(shutdowns.clone().wait_for_request(name))));
    }
}
