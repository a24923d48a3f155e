//! Lists the differences in ActiveMQ's part of two states.

use super::Changes;
use crate::fold::ClusterState;

/// Compares the primary and the lock.
pub(crate) fn compare_state(changes: &mut Changes, before: &ClusterState, after: &ClusterState) {
    changes.compare("cluster", "primary", before.primary(), after.primary());
    changes.compare("store", "lock", before.queueing.store.lock_holder, after.queueing.store.lock_holder);
}
