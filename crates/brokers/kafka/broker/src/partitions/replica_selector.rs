//! Selects a consumer's preferred read replica (KIP-392).

use std::cmp::Reverse;

use super::replica::{Replica, Role};
use super::table::Partitions;

/// The rack-aware `replica.selector.class`. With any other value, consumers read from leaders.
const RACK_AWARE: &str = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

/// The in-sync follower in the consumer's rack that has `offset` and the highest log end. `None` if there is none, or
/// if the leader is in that rack.
pub fn preferred_read_replica(partitions: &Partitions, replica: &Replica, rack: &str, offset: i64) -> Option<i32> {
    let leader_is_in_rack = partitions.local.rack.as_deref() == Some(rack);
    if rack.is_empty() || leader_is_in_rack || partitions.local.settings.replica_selector_class != RACK_AWARE {
        return None;
    }
    let metadata = partitions.view.cache();
    let is_in_rack = |id: &i32| metadata.alive().get(id).is_some_and(|node| node.rack.as_deref() == Some(rack));
    let state = replica.state();
    let Role::Leader(leader) = &state.role else { return None };
    let in_rack = leader.isr().iter().copied().filter(is_in_rack);
    let progress = in_rack.filter_map(|id| Some((id, leader.follower(id)?)));
    let with_offset = progress.filter(|(_, it)| (it.log_start..=it.log_end).contains(&offset));
    with_offset.map(|(id, it)| (it.log_end, Reverse(id))).max().map(|(_, Reverse(id))| id)
}
