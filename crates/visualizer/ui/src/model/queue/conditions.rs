//! Counts the members of each queue that run and are in sync.

use plan::{DEAD_LETTER_QUEUE, Plan};
use state::{ClusterState, QueueState};
use trace::{Name, QueueType, broker_name};

use crate::model::faults::Faults;
use crate::model::{Channel, ChannelState, Model};

pub(in crate::model) fn channels(model: &Model, state: &ClusterState) -> Vec<ChannelState> {
    let is_shown = |name: Name, queue: &QueueState| {
        queue.queue_type.is_some() && !queue.deleted && (name.as_str() != DEAD_LETTER_QUEUE || queue.enqueued > 0)
    };
    let queues = state.queueing.queues.iter().filter(|(name, queue)| is_shown(**name, queue));
    queues.map(|(name, queue)| channel(model.plan(), state, *name, queue)).collect()
}

/// The size of the largest group of `members` that one of them reaches, itself included.
fn reachable(plan: Option<&Plan>, state: &ClusterState, members: &[Name]) -> usize {
    let faults = Faults::of(plan, state, members);
    let group_of = |one: &Name| members.iter().filter(|other| !faults.is_cut(*one, **other)).count();
    members.iter().map(group_of).max().unwrap_or(0)
}

fn channel(plan: Option<&Plan>, state: &ClusterState, name: Name, queue: &QueueState) -> ChannelState {
    let runs = |node: &Name| state.nodes.get(node).is_some_and(|process| process.up && !process.paused);
    let running = queue.members.iter().map(broker_name).filter(runs);
    let members = queue.members.len();
    let (in_sync, replicas, minimum) = match queue.queue_type {
        Some(QueueType::Quorum) => {
            let group = state.queueing.raft.get(&queue.index);
            let in_sync = running.filter(|node| group.is_none_or(|group| group.is_in_sync(*node, state.at)));
            let (in_sync, majority) = (Vec::from_iter(in_sync), members / 2 + 1);
            // Raft notices a cut only later. A cut between two members leaves them a majority with the third.
            let unhindered = in_sync.iter().filter(|node| state.obstacle_of_node(**node).is_none()).count();
            let connected =
                if unhindered >= majority { unhindered } else { reachable(plan, state, &in_sync).min(majority) };
            (connected, members, majority)
        }
        Some(QueueType::Mirrored) => (running.filter(|node| !queue.unsynchronised.contains(node)).count(), members, 0),
        // A queue with one copy lacks nothing but its leader.
        _ => (0, 0, 0),
    };
    let leader = queue.leader.filter(|_| queue.leaderless_since.is_none());
    ChannelState { channel: Channel::Queue(name), leader, in_sync, replicas, minimum }
}
