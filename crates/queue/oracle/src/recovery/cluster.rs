//! Finds the brokers that must serve, and the elections and takeovers that they still owe.

use scenario::STORE_NODE;
use sorted::Map;
use state::ClusterState;
use trace::{Name, QueueType, QuorumRole, broker_name};

use super::health::TimedHealth;
use super::timeouts::{LEASE, RecoveryTimeouts, STORE_CONNECT, election};
use super::{Step, Wait};

/// The Raft group of the metadata store.
const METADATA_GROUP: u64 = 0;

/// RabbitMQ's connected majority, or ActiveMQ's primary with its store.
pub(super) struct ServingBrokers {
    pub brokers: Vec<Name>,
    /// The time from which they are healthy and connected, and all other brokers of RabbitMQ are silent.
    pub since: u64,
    /// The time by which they have closed their connections to the other brokers.
    pub disconnected_by: u64,
    /// The leader of each queue that they serve.
    pub leaders: Map<Name, Name>,
}

/// A majority of the brokers that reach each other and no other broker, with the time by which they suspect the others.
///
/// A partial partition has no such majority. In Ra, a member that misses only the leader can depose it again and again.
fn find_majority(health: &TimedHealth, timeouts: &RecoveryTimeouts) -> Option<(ServingBrokers, u64)> {
    let all = &timeouts.brokers;
    let reached_by = |node: &Name| -> Vec<Name> {
        all.iter().copied().filter(|peer| health.reachable_since(*node, *peer).is_some()).collect()
    };
    let brokers = all.iter().map(reached_by).find(|side| 2 * side.len() > all.len())?;
    let (mut since, mut suspected_by, mut disconnected_by) = (0, 0, 0);
    for (node, peer) in brokers.iter().flat_map(|node| all.iter().map(move |peer| (*node, *peer))) {
        if brokers.contains(&peer) {
            since = since.max(health.reachable_since(node, peer)?);
        } else {
            since = since.max(health.silent_since(node, peer)?);
            suspected_by = suspected_by.max(health.suspected_by(node, peer, timeouts)?);
            disconnected_by = disconnected_by.max(health.disconnected_by(node, peer, timeouts.net_tick)?);
        }
    }
    let majority = ServingBrokers { brokers, since, disconnected_by: disconnected_by.max(since), leaders: Map::new() };
    Some((majority, suspected_by.max(since)))
}

/// The member among `brokers` that leads the highest term of these members.
fn find_leader(state: &ClusterState, group: u64, brokers: &[Name]) -> Option<Name> {
    let members = state.queueing.raft.get(&group)?.members.iter().filter(|(node, _)| brokers.contains(node));
    let (node, member) = members.max_by_key(|(_, member)| (member.term, member.role == QuorumRole::Leader))?;
    (member.role == QuorumRole::Leader).then_some(*node)
}

/// Adds the elections that are due. Returns the majority if its metadata store has a leader, which clients need.
pub(super) fn check_rabbitmq(
    state: &ClusterState,
    health: &TimedHealth,
    timeouts: &RecoveryTimeouts,
    waits: &mut Vec<Wait>,
) -> Option<ServingBrokers> {
    let (mut majority, from) = find_majority(health, timeouts)?;
    let mut expect_election = |queue| waits.push(Wait::new(Step::Election, queue, None, from, election(timeouts)));
    // A node that has started again learns its queues from the metadata store.
    if find_leader(state, METADATA_GROUP, &majority.brokers).is_none() {
        if state.queueing.raft.contains_key(&METADATA_GROUP) {
            expect_election(None);
        }
        return None;
    }
    for (&name, queue) in state.queueing.queues.iter().filter(|(_, queue)| !queue.deleted) {
        let members = queue.members.iter().map(broker_name).filter(|node| majority.brokers.contains(node));
        let members: Vec<Name> = members.collect();
        let leader = match queue.queue_type {
            Some(QueueType::Quorum) if 2 * members.len() > queue.members.len() => {
                let leader = find_leader(state, queue.index, &members);
                if leader.is_none() {
                    expect_election(Some(name));
                }
                leader
            }
            Some(QueueType::Classic) => queue.leader.filter(|home| members.contains(home)),
            _ => None,
        };
        majority.leaders.extend(leader.map(|leader| (name, leader)));
    }
    Some(majority)
}

/// Adds the takeover if one is due. Returns the primary if it holds the lock and reaches the store.
pub(super) fn check_activemq(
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
