//! The methods of shared types that imply a Kafka cluster.

use super::probe::{ReadCheck, poll};
use crate::{ClusterSettings, DataDirectory, Layout, Node, Probe, ServeError};

impl DataDirectory {
    /// Checks that a Kafka cluster may start on the directory, and records the cluster in the manifest. `nodes` are the nodes
    /// that this process runs. Returns the brokers that are added to an existing cluster.
    ///
    /// # Errors
    /// If the directory holds another cluster or foreign files, or another process runs one of `nodes`. Nothing is changed then.
    pub fn claim(&self, layout: &Layout, nodes: &[Node], settings: &ClusterSettings) -> Result<Vec<Node>, ServeError> {
        super::directory::claim(self.path(), layout, nodes, settings)
    }
}

impl Probe {
    /// Starts polling `nodes` of a Kafka cluster. The whole cluster is ready when all committed records, offsets and transactions can be
    /// read.
    ///
    /// A subset of the cluster must not wait for brokers that may be started only after it is ready. So it is ready as
    /// soon as its own nodes serve, unless all other brokers serve too: then the check of the whole cluster applies.
    pub fn start(layout: &Layout, nodes: &[Node]) -> Probe {
        let (layout, nodes) = (layout.clone(), nodes.to_vec());
        let mut check = ReadCheck::default();
        Probe::spawn(Box::new(move || poll(&layout, &nodes, &mut check)))
    }
}
