//! Assesses a RabbitMQ cluster.

mod describe;
mod failure_scenarios;
mod remedies;
mod storage;

use std::collections::BTreeSet;

use deployment::rabbitmq::{Cluster, Queue};

use crate::subject::Subject;

/// The queue with a label of a row. Remedies remove no queue.
fn queue<'a>(cluster: &'a Cluster, label: &str) -> &'a Queue {
    cluster.queues.iter().find(|queue| queue.label == label).expect("a row names queues of its cluster")
}

/// The queues with these labels.
fn queues<'a>(cluster: &'a Cluster, labels: &[String]) -> Vec<&'a Queue> {
    let labels: BTreeSet<&String> = labels.iter().collect();
    cluster.queues.iter().filter(|queue| labels.contains(&queue.label)).collect()
}

impl Subject for Cluster {
    fn extract(cluster: deployment::Cluster) -> Option<Cluster> {
        if let deployment::Cluster::RabbitMq(cluster) = cluster { Some(cluster) } else { None }
    }
}
