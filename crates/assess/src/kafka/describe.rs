//! Lists what was understood of a cluster.

use deployment::kafka::Cluster;

use crate::subject::Describe;
use crate::{ClusterSummary, Statement};

impl Describe for Cluster {
    fn summary(&self) -> ClusterSummary {
        todo!()
    }
    fn statements(&self) -> Vec<Statement> {
        todo!()
    }
}
