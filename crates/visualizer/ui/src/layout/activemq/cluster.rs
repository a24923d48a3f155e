//! Lays out ActiveMQ's part of the cluster map: the positions of the store and the brokers, and their chips.

use state::{ClusterState, limit_name};
use trace::Name;

use crate::layout::queue::cluster::{CLIENTS_HEIGHT, MAX_BROKERS};
use crate::layout::{CHIP_HEIGHT, Chip, MemberRole, NAME_HEIGHT, RingNode, grouped};
use crate::model::NodeRole;

/// The distance of the store's centre from the top, in points.
const STORE_Y: f32 = 18.0;
const MAX_CHIPS: usize = 10;

/// The y of the brokers' row. With an odd number of brokers, one is below the store and its label.
fn brokers_y(brokers: usize, height: f32) -> f32 {
    (height * 0.25).max(STORE_Y + if brokers % 2 == 1 { 74.0 } else { 28.0 })
}

/// The number of chips that fit below each of `brokers` on a map of this height.
pub fn chip_limit(brokers: usize, height: f32) -> usize {
    let room = height - CLIENTS_HEIGHT - NAME_HEIGHT - brokers_y(brokers, height);
    if brokers > MAX_BROKERS { 0 } else { ((room / CHIP_HEIGHT) as usize).clamp(1, MAX_CHIPS) }
}

/// Puts the store at the top, and the brokers in a row below it.
pub(super) fn arrange_nodes(nodes: &mut [RingNode], width: f32, height: f32) {
    let brokers = nodes.iter().filter(|node| node.role == NodeRole::Broker).count();
    for (nth, node) in nodes.iter_mut().filter(|node| node.role == NodeRole::Broker).enumerate() {
        (node.x, node.y) = (width * (nth as f32 + 0.5) / brokers as f32, brokers_y(brokers, height));
    }
    for node in nodes.iter_mut().filter(|node| node.role == NodeRole::Store) {
        (node.x, node.y) = (width / 2.0, STORE_Y);
    }
}

/// The text beside the store.
pub fn lock_label(state: &ClusterState) -> String {
    state.queueing.store.lock_holder.map_or("lock: free".into(), |holder| format!("lock: {holder}"))
}

/// A broker's role and the limits that it has reached; for a primary also its queues, topics and subscriptions.
pub fn chips(state: &ClusterState, broker: Name, selected: Option<Name>) -> Vec<Chip> {
    let Some(role) = state.broker_role(broker) else { return Vec::new() };
    let store = &state.queueing.store;
    let is_primary = store.primaries.contains(&broker);
    let mut chips =
        vec![Chip { text: role.into(), member: None, is_warning: is_primary && store.lock_holder != Some(broker) }];
    chips.extend(limits(state, broker).map(|text| Chip { text, member: None, is_warning: true }));
    let mut destinations = Vec::new();
    for (name, queue) in state.queueing.queues.iter().filter(|(_, queue)| queue.serving.contains(&broker)) {
        let depth = grouped(queue.copy_of(broker, 0).map_or(0, |copy| copy.ready + copy.unacked.len() as u64));
        let chip =
            Chip { text: format!("{name}: {depth}"), member: Some((*name, MemberRole::Leader)), is_warning: false };
        destinations.push((state.topic_of(*name), chip));
    }
    for (topic, _) in state.topics_with_queues().into_iter().filter(|_| is_primary) {
        destinations.push((Some(topic), Chip { text: format!("topic {topic}"), member: None, is_warning: false }));
    }
    // Each topic comes before the queues that get its messages. The selected queue, or its topic, comes first of all.
    let selected_topic = selected.and_then(|queue| state.topic_of(queue));
    destinations.sort_by_key(|(topic, chip)| {
        (
            *topic != selected_topic,
            *topic,
            chip.member.map(|(name, _)| (Some(name) != selected, name.as_str() == plan::DEAD_LETTER_QUEUE)),
        )
    });
    chips.extend(destinations.into_iter().map(|(_, chip)| chip));
    chips
}

/// The limits that a broker has reached.
pub(super) fn limits(state: &ClusterState, broker: Name) -> impl Iterator<Item = String> {
    let resources = state.queueing.brokers.get(&broker).into_iter().flat_map(|view| &view.alarms);
    resources.map(|resource| format!("at its {}", limit_name(*resource)))
}
