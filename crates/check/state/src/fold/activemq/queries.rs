//! Answers questions about the primary and the standbys.

use trace::{Name, broker_id};

use crate::fold::ClusterState;

impl ClusterState {
    /// ActiveMQ's primary: of the brokers that act as one, the last to have taken over. The broker may be paused.
    pub fn primary(&self) -> Option<Name> {
        self.queueing.store.primaries.last().copied()
    }

    /// The running brokers of ActiveMQ that do not act as the primary, sorted by name.
    pub fn standbys(&self) -> Vec<Name> {
        let is_standby = |node: &Name| broker_id(*node).is_some() && !self.queueing.store.primaries.contains(node);
        self.nodes.iter().filter(|(node, process)| process.up && is_standby(node)).map(|(node, _)| *node).collect()
    }

    /// Whether one broker of ActiveMQ acts as the primary and holds the lock, and all brokers and the store run.
    pub fn is_store_in_sync(&self) -> bool {
        let store = &self.queueing.store;
        let mut servers =
            self.nodes.iter().filter(|(node, _)| broker_id(**node).is_some() || Some(**node) == store.node);
        store.lock_holder.is_some_and(|holder| store.primaries == [holder])
            && servers.all(|(_, process)| process.up && !process.paused)
    }
}
