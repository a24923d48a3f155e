//! Finds the primary that must serve, or the takeover that is due. Times are in nanoseconds.

use judge::RecoveryTimeouts;
use plan::STORE_NODE;
use state::ClusterState;
use trace::Name;

use crate::recovery::{SECOND, ServingBrokers, Step, TimedHealth, Wait};

/// The time for which ActiveMQ's store keeps the lock of a silent broker, with the time that it needs to notice the silence.
const LEASE: u64 = 96 * SECOND;
/// The time that a broker needs to give up one attempt to reach the store.
const STORE_CONNECT: u64 = 16 * SECOND;

/// Adds the takeover if one is due. Returns the primary if it holds the lock and reaches the store.
pub fn find_serving(
    state: &ClusterState,
    health: &TimedHealth,
    timeouts: &RecoveryTimeouts,
    waits: &mut Vec<Wait>,
) -> Option<ServingBrokers> {
    let (store, shared) = (Name::new(STORE_NODE), &state.queueing.store);
    let reachable_since = |broker: Name| health.reachable_since(store, broker);
    let is_serving = |holder: &Name| shared.primaries.contains(holder);
    if let Some((primary, since)) =
        shared.lock_holder.filter(is_serving).and_then(|it| Some((it, reachable_since(it)?)))
    {
        let served = state.queueing.queues.iter().filter(|(_, queue)| !queue.deleted && queue.leader == Some(primary));
        let leaders = served.map(|(name, _)| (*name, primary)).collect();
        // The primary may still wait for an attempt to connect that began during a fault.
        let since = since + STORE_CONNECT;
        return Some(ServingBrokers { brokers: vec![primary], since, disconnected_by: since, leaders });
    }
    let candidate_since = timeouts.brokers.iter().filter_map(|broker| reachable_since(*broker)).min()?;
    let released_by = match shared.lock_holder {
        None => 0,
        // A frozen primary keeps the lock, as the real one does.
        Some(holder) if health.is_frozen_for(store, holder) => return None,
        Some(holder) => reachable_since(holder).or_else(|| health.disconnected_by(store, holder, LEASE))?,
    };
    // A store that starts again reserves the lock for the holder in its file.
    let reserved_until = state.nodes.get(&store).filter(|it| it.incarnation > 0).map_or(0, |it| it.started_at + LEASE);
    let from = candidate_since.max(released_by).max(reserved_until);
    waits.push(Wait::new(Step::Takeover, None, None, from, timeouts.lock_interval + STORE_CONNECT));
    None
}
