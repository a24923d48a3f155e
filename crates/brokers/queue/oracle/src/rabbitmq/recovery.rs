//! Finds the majority that must serve, and the elections that it still owes. Times are in nanoseconds.

use judge::RecoveryTimeouts;
use sorted::Map;
use state::ClusterState;
use trace::{Name, QueueType, QuorumRole, broker_name};

use crate::recovery::{SECOND, ServingBrokers, Step, TimedHealth, Wait};

/// `quorum_tick_interval`, at which a follower restarts an election that a late message has cancelled.
const RAFT_TICK: u64 = 5 * SECOND;
/// The longest sequence of election timeouts: the wait for the leader, a pre-vote of a member with a short log, and a lost request.
const ELECTION_ROUNDS: u64 = 3;
/// `khepri_default_timeout`, for which a change waits if a deposed leader of the metadata store has taken it.
pub const METADATA_TIMEOUT: u64 = 30 * SECOND;
/// The time beyond the net tick for which a synchronous command waits if a deposed leader of a quorum queue has taken it.
pub const COMMAND_TIMEOUT_MARGIN: u64 = 5 * SECOND;
/// The Raft group of the metadata store.
const METADATA_GROUP: u64 = 0;

/// The time from the suspicion of a leader to the election of the next.
fn election(timeouts: &RecoveryTimeouts) -> u64 {
    RAFT_TICK + ELECTION_ROUNDS * (timeouts.poll_interval + SECOND)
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
pub fn find_serving(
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
