//! The parts of panels that only RabbitMQ needs.

use egui::{Rect, Ui};
use trace::Name;

use super::queue::cluster::{brokers, paint_chips, trim_notes};
use super::queue::{help, table};
use super::{Panels, Scene};
use crate::app::command::Command;
use crate::layout::{Ring, chip_limit};

pub(crate) const PANELS: Panels = Panels {
    contents: table::ui,
    outline: table::show_outline,
    cluster: paint_cluster,
    selected_leader,
    trim_notes,
    contents_legend: |tokens| help::legend(tokens, "a queue lacks a member, or an alarm is on"),
    cluster_legend: |_| Vec::new(),
    key_action: help::key_action,
    palette_entry: help::palette_entry,
};

fn paint_cluster(scene: &Scene, ui: &Ui, ring: &Ring, map: Rect, commands: &mut Vec<Command>) {
    let limit = chip_limit(brokers(ring).count(), ring.upper_height(map.height()));
    for node in brokers(ring).filter(|node| !scene.view.hidden.contains(&node.name)) {
        paint_chips(scene, ui, node, map, (limit, map.width() * 0.42), commands);
    }
}

fn selected_leader(scene: &Scene) -> Option<(Name, String)> {
    let queue = scene.view.focus.queue?;
    Some((scene.state.queueing.queues.get(&queue)?.leader?, format!("leads {queue}")))
}
