//! Declares what a cluster's component may ask of the run's real processes, without depending on the crates that run them.

use host::Host;
use trace::{EventId, Name};

use super::RunContext;

/// The programs and the original brokers of a run.
pub trait Processes {
    /// Warns that the program on `host` has sent the request with this name. Returns the warning's event or `cause`.
    fn warn_of_refusal(
        &self,
        run: &RunContext,
        host: &Host,
        refusal: Refusal,
        request: &str,
        cause: EventId,
    ) -> EventId;

    /// The names and lengths of the entries of a directory in a node's working folder, sorted by name. `None` if the node
    /// has no such real directory.
    fn files_in(&self, run: &RunContext, node: Name, directory: &str) -> Option<Vec<(String, u64)>>;
}

/// The reason why the brokers refuse a kind of request.
#[derive(Clone, Copy)]
pub enum Refusal {
    /// A cluster of an older release would serve the request.
    Removed,
    /// These brokers have never served the request.
    Unserved,
}
