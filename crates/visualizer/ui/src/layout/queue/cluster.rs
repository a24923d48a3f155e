//! Lays out a queue broker's part of the cluster map: the positions of nodes, and the chips below each broker.

use std::f32::consts::TAU;

use state::ClusterState;
use trace::Name;

use super::table::{MemberRole, members};
use crate::layout::{RingNode, grouped};
use crate::model::NodeRole;

/// The height of a chip, in points.
pub const CHIP_HEIGHT: f32 = 14.0;
/// The height of a broker with its name and the badge of a fault, from its centre down, in points.
pub const NAME_HEIGHT: f32 = 38.0;
/// With more brokers than this, there is no room for chips.
pub(super) const MAX_BROKERS: usize = 7;
const MAX_CHIPS: usize = 6;
/// The height of the clients' row with their names.
pub(in crate::layout) const CLIENTS_HEIGHT: f32 = 48.0;
/// The distance of the first broker from the top, which leaves room for a crown.
const TOP_MARGIN: f32 = 26.0;

/// A line of text below a broker.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Chip {
    /// The text, such as `mail: leader, 12`.
    pub text: String,
    /// The queue and the broker's role in it. `None` for an alarm or a count of further queues.
    pub member: Option<(Name, MemberRole)>,
    /// Whether the chip reports an alarm or a pause.
    pub is_warning: bool,
}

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
pub fn spread_nodes(nodes: &mut [RingNode], width: f32, height: f32) {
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

/// At most `limit` chips of a broker, the most important first.
pub fn chips(state: &ClusterState, broker: Name, selected: Option<Name>, limit: usize) -> Vec<Chip> {
    let mut chips = match state.queueing.store.is_in_use() {
        true => super::activemq::chips(state, broker, selected),
        false => member_chips(state, broker, selected),
    };
    if limit > 1 && chips.len() > limit {
        let rest = chips.split_off(limit - 1).len();
        chips.push(Chip { text: format!("and {rest} more"), member: None, is_warning: false });
    }
    chips.truncate(limit);
    chips
}

/// A broker's alarms, the selected queue, the queues that it leads, and the others.
fn member_chips(state: &ClusterState, broker: Name, selected: Option<Name>) -> Vec<Chip> {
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
