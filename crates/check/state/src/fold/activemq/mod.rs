//! The parts of the state that only ActiveMQ needs: the primary, the standbys and the store's lock. Its queues and
//! subscriptions are in [`super::queue`].

mod queries;
mod store;

pub use store::SharedStore;

use super::queue::QueueBroker;

pub(super) const BROKER: QueueBroker =
    QueueBroker { replicates_changes: false, is_in_sync: |state, _, _| state.is_store_in_sync() };
