//! Paints a queue broker's part of the cluster map: the primary's crown, the store's lock, and each broker's chips.

use egui::text::{LayoutJob, TextWrapping};
use egui::{Pos2, Rect, Stroke, StrokeKind, Ui, Vec2};
use trace::Name;

use crate::app::command::Command;
use crate::layout::{
    CHIP_HEIGHT, Chip, MemberRole, NAME_HEIGHT, Ring, activemq_chip_limit, chip_limit, chips, lock_label,
};
use crate::model::NodeRole;
use crate::panels::{Scene, crown, mark, small};
use crate::theme::Tokens;

/// Paints over a map that occupies `map`.
pub fn ui(scene: &Scene, ui: &Ui, ring: &Ring, map: Rect, commands: &mut Vec<Command>) {
    let painter = ui.painter_at(map);
    let brokers = ring.nodes.iter().filter(|node| node.role == NodeRole::Broker);
    let count = brokers.clone().count();
    let height = ring.upper_height(map.height());
    let (limit, max_width) = match scene.model.is_activemq() {
        true => (activemq_chip_limit(count, height), map.width() * 0.9 / count.max(1) as f32),
        false => (chip_limit(count, height), map.width() * 0.42),
    };
    paint_lock(scene, ui, ring, map, commands);
    for node in brokers.filter(|node| !scene.view.hidden.contains(&node.name)) {
        let centre = map.min + Vec2::new(node.x, node.y);
        if scene.state.primary() == Some(node.name) {
            let at = centre - Vec2::Y * (node.radius + 6.0);
            crown(&painter, at, 11.0, true, scene.tokens.text);
            let label = format!("{} is the primary", node.name);
            mark(ui, Rect::from_center_size(at, Vec2::splat(11.0)), "primary", &label).on_hover_text(label);
        }
        // The line of a fault's badge is free while the broker has none.
        let top = centre.y + NAME_HEIGHT - if node.badges.is_empty() { 11.0 } else { 0.0 };
        for (row, chip) in chips(&scene.state, node.name, scene.view.focus.queue, limit).iter().enumerate() {
            let at = Pos2::new(centre.x, top + (row as f32 + 0.5) * CHIP_HEIGHT);
            let rect = paint_chip(scene.tokens, &painter, (node.name, chip), at, max_width);
            let label = format!("on {}: {}", node.name, chip.text);
            if mark(ui, rect, ("chip", node.name, row), &label).on_hover_text(&label).clicked() {
                commands.push(chip.member.map_or(Command::Node(node.name), |(queue, _)| Command::Queue(queue)));
            }
        }
    }
}

/// Names the holder of the lock beside ActiveMQ's store, and joins the two with a line.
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

fn paint_chip(
    tokens: &Tokens,
    painter: &egui::Painter,
    (node, chip): (Name, &Chip),
    centre: Pos2,
    max_width: f32,
) -> Rect {
    let (fill, outline, colour) = match chip.member.map(|(_, role)| role) {
        _ if chip.is_warning => (tokens.waiting, tokens.waiting, Tokens::on(tokens.waiting)),
        Some(MemberRole::Leader) => (tokens.tinted_bar(tokens.node(node)).0, tokens.node(node), tokens.text),
        Some(MemberRole::RivalLeader | MemberRole::Candidate) => (tokens.raised, tokens.waiting, tokens.text),
        Some(MemberRole::Down) => (tokens.raised, tokens.fault, tokens.muted),
        Some(MemberRole::Follower) | None => (tokens.raised, tokens.line, tokens.muted),
    };
    let mut job = LayoutJob::simple_singleline(chip.text.clone(), small(), colour);
    job.wrap = TextWrapping::truncate_at_width(max_width);
    let galley = painter.layout_job(job);
    let rect = Rect::from_center_size(centre, Vec2::new(galley.size().x + 8.0, CHIP_HEIGHT - 1.0));
    painter.rect(rect, 3.0, fill, Stroke::new(1.0, outline), StrokeKind::Inside);
    painter.galley(centre - galley.size() / 2.0, galley, colour);
    rect
}
