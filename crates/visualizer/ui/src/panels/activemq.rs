//! The parts of panels that only ActiveMQ needs: the primary's crown, the store's lock, and their help.

use egui::{Rect, Stroke, Ui, Vec2};

use super::cluster::Notes;
use super::queue::cluster::{brokers, paint_chip, paint_chips, trim_notes};
use super::queue::{help, table};
use super::{Panels, Scene, crown, mark, small};
use crate::app::command::Command;
use crate::layout::activemq::cluster::{chip_limit, lock_label};
use crate::layout::{CHIP_HEIGHT, Chip, Ring};
use crate::model::NodeRole;

pub(crate) const PANELS: Panels = Panels {
    contents: table::ui,
    outline: table::show_outline,
    cluster: paint_cluster,
    // The primary has a crown, whichever queue is selected.
    selected_leader: |_| None,
    // The first chip of a broker or of the store tells its role.
    trim_notes: |node, notes| Notes { role: None, ..trim_notes(node, notes) },
    contents_legend: |tokens| help::legend(tokens, "a limit is reached"),
    cluster_legend: |tokens| vec![("\u{25c6}", tokens.zookeeper, "the store, or its frame; line: its lock")],
    key_action: |keys, action| match keys {
        "V  L  X" => Some("next violation, failover, fault; with Shift the one before"),
        _ => help::key_action(keys, action),
    },
    palette_entry: help::palette_entry,
};

fn paint_cluster(scene: &Scene, ui: &Ui, ring: &Ring, map: Rect, commands: &mut Vec<Command>) {
    let count = brokers(ring).count();
    let room = (chip_limit(count, ring.upper_height(map.height())), map.width() * 0.9 / count.max(1) as f32);
    paint_lock(scene, ui, ring, map, commands);
    for node in brokers(ring).filter(|node| !scene.view.hidden.contains(&node.name)) {
        if scene.state.primary() == Some(node.name) {
            let at = map.min + Vec2::new(node.x, node.y) - Vec2::Y * (node.radius + 6.0);
            crown(&ui.painter_at(map), at, 11.0, true, scene.tokens.text);
            let label = format!("{} is the primary", node.name);
            mark(ui, Rect::from_center_size(at, Vec2::splat(11.0)), "primary", &label).on_hover_text(label);
        }
        paint_chips(scene, ui, node, map, room, commands);
    }
}

/// Names the holder of the lock beside the store, and joins the two with a line.
fn paint_lock(scene: &Scene, ui: &Ui, ring: &Ring, map: Rect, commands: &mut Vec<Command>) {
    let mut shown = ring.nodes.iter().filter(|node| !scene.view.hidden.contains(&node.name));
    let Some(store) = shown.clone().find(|node| node.role == NodeRole::Store) else { return };
    let (painter, centre) = (ui.painter_at(map), map.min + Vec2::new(store.x, store.y));
    let holder = shown.find(|node| Some(node.name) == scene.state.queueing.store.lock_holder);
    if let Some(holder) = holder {
        let end = map.min + Vec2::new(holder.x, holder.y);
        let margin = (end - centre).normalized() * (store.radius + 5.0);
        // A line straight down begins below the store's name.
        let name_height = if (holder.x - store.x).abs() < 1.0 { CHIP_HEIGHT } else { 0.0 };
        let start = centre + margin + Vec2::Y * name_height;
        painter.line_segment([start, end - margin], Stroke::new(2.0, scene.tokens.zookeeper));
    }
    let chip = Chip { text: lock_label(&scene.state), member: None, is_warning: false };
    let width = painter.layout_no_wrap(chip.text.clone(), small(), scene.tokens.text).size().x;
    let at = centre + Vec2::new(store.radius + 10.0 + width / 2.0, -6.0);
    let rect = paint_chip(scene.tokens, &painter, (store.name, &chip), at, f32::INFINITY);
    let label = format!("on {}: {}", store.name, chip.text);
    if mark(ui, rect, "lock", &label).on_hover_text(&label).clicked() {
        commands.push(Command::Node(store.name));
    }
}
