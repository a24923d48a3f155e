//! Assesses a Kafka cluster.

mod describe;
mod effective;
mod failure_scenarios;
mod remedies;
mod text;

use deployment::kafka::Cluster;

use crate::subject::Subject;

impl Subject for Cluster {
    fn extract(cluster: deployment::Cluster) -> Option<Cluster> {
        if let deployment::Cluster::Kafka(cluster) = cluster { Some(cluster) } else { None }
    }
}
