//! Recognises the queue broker of a run, and chooses the rules in which the queue brokers' states differ.

use super::{QueueCluster, QueueState};
use crate::fold::{ClusterState, activemq, rabbitmq};

/// One value for each queue broker.
pub(crate) struct PerBroker<T> {
    pub rabbitmq: T,
    pub activemq: T,
}

impl<T> PerBroker<T> {
    /// The value for the broker that has recorded the events so far. The state is folded without a plan, so the events must tell.
    pub fn of(&self, cluster: &QueueCluster) -> &T {
        if cluster.store.is_in_use() { &self.activemq } else { &self.rabbitmq }
    }
}

/// The rules of one queue broker.
pub(crate) struct QueueBroker {
    /// Whether changes pass through a replicated log. Each then holds for all brokers, and a new leader may report it again.
    pub replicates_changes: bool,
    /// See [`ClusterState::is_queue_in_sync`].
    pub is_in_sync: fn(&ClusterState, &QueueState, u64) -> bool,
}

static BROKERS: PerBroker<QueueBroker> = PerBroker { rabbitmq: rabbitmq::BROKER, activemq: activemq::BROKER };

impl QueueCluster {
    pub(crate) fn broker(&self) -> &'static QueueBroker {
        BROKERS.of(self)
    }
}
