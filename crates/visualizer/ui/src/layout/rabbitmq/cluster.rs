//! Lays out RabbitMQ's part of the cluster map: the positions of brokers, and their chips.

use std::f32::consts::TAU;

use state::ClusterState;
use trace::Name;

use crate::layout::queue::cluster::{CLIENTS_HEIGHT, MAX_BROKERS};
use crate::layout::queue::table::members;
use crate::layout::{CHIP_HEIGHT, Chip, MemberRole, NAME_HEIGHT, RingNode, grouped};
use crate::model::NodeRole;

const MAX_CHIPS: usize = 6;
/// The distance of the first broker from the top, which leaves room for a crown.
const TOP_MARGIN: f32 = 26.0;

/// The number of chips that fit below each of `brokers` on a map of this height.
pub fn chip_limit(brokers: usize, height: f32) -> usize {
    if brokers > MAX_BROKERS {
        return 0;
    }
    let rows = (brokers / 2 + 1) as f32;
    let room = (height - CLIENTS_HEIGHT - TOP_MARGIN * (rows + 1.0) / 2.0) / rows - NAME_HEIGHT;
    ((room / CHIP_HEIGHT) as usize).clamp(1, MAX_CHIPS)
}

/// Spreads the brokers over the map so that their chips fit above the clients.
pub(super) fn spread_nodes(nodes: &mut [RingNode], width: f32, height: f32) {
    let brokers = nodes.iter().filter(|node| node.role == NodeRole::Broker).count();
    if brokers > MAX_BROKERS {
        return;
    }
    let lowest = height - CLIENTS_HEIGHT - NAME_HEIGHT - chip_limit(brokers, height) as f32 * CHIP_HEIGHT;
    let angle = |nth: usize| TAU * nth as f32 / brokers as f32;
    let deepest = (1.0 - angle(brokers / 2).cos()).max(1.0);
    for (nth, node) in nodes.iter_mut().filter(|node| node.role == NodeRole::Broker).enumerate() {
        node.x = width / 2.0 + angle(nth).sin() * width * 0.3;
        node.y = TOP_MARGIN + (1.0 - angle(nth).cos()) / deepest * (lowest - TOP_MARGIN).max(0.0);
    }
}

/// A broker's alarms, the selected queue, the queues that it leads, and the others.
pub fn chips(state: &ClusterState, broker: Name, selected: Option<Name>) -> Vec<Chip> {
    let mut chips: Vec<Chip> =
        warnings(state, broker).into_iter().map(|text| Chip { text, member: None, is_warning: true }).collect();
    let mut queues = Vec::new();
    for (name, queue) in &state.queueing.queues {
        let Some((_, role)) = members(state, queue).into_iter().find(|(node, _)| *node == broker) else { continue };
        // Without Raft, each side of a split brain has its own messages.
        let copy = queue.copies.get(&Some(broker)).or(queue.copy());
        let depth = grouped(copy.map_or(0, |copy| copy.ready + copy.unacked.len() as u64));
        let text = match role {
            MemberRole::Leader | MemberRole::RivalLeader => format!("{name}: {}, {depth}", role.label()),
            _ => format!("{name}: {}", role.label()),
        };
        queues.push(Chip { text, member: Some((*name, role)), is_warning: false });
    }
    queues.sort_by_key(|chip| chip.member.map(|(name, role)| (Some(name) != selected, role)));
    chips.extend(queues);
    chips
}

/// A broker's alarms, and whether it has paused itself.
pub(super) fn warnings(state: &ClusterState, broker: Name) -> Vec<String> {
    let Some(view) = state.queueing.brokers.get(&broker) else { return Vec::new() };
    let alarms = view.alarms.iter().map(|resource| format!("{resource} alarm"));
    alarms.chain(view.is_paused_as_minority.then(|| "paused as a minority".to_owned())).collect()
}
