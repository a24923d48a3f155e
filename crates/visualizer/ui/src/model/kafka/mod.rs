//! The indexes that only Kafka needs: partition logs, leaders, ISRs, controllers, consumer groups and transactions.

pub(super) mod conditions;
pub(super) mod groups;
pub(super) mod history;
mod life;
pub(crate) mod losses;
pub(super) mod transactions;

use plan::System;
use state::ClusterState;

use super::{Awaited, Indexing, Model};

pub(crate) const INDEXING: Indexing = Indexing {
    // Kafka is the default, so a trace needs no evidence for it.
    recognizes: |_, _| false,
    initial_state: |_| ClusterState::default(),
    stores: &[],
    channels: conditions::channels,
    losses: losses::losses,
    // The model keeps Kafka's indexes for every trace, because direct calls between services are recorded as records.
    push: |_, _, _| {},
    awaited_by_writers: Awaited::Acknowledgement,
    awaited_by_readers: Awaited::Records,
};

impl Model {
    /// Whether the trace is of a queue broker, and not of Kafka.
    pub fn has_queues(&self) -> bool {
        self.system != System::Kafka
    }
}
