//! Paints a queue broker's part of the cluster map: the crown of the metadata leader, and each broker's chips.

use egui::text::{LayoutJob, TextWrapping};
use egui::{Pos2, Rect, Stroke, StrokeKind, Ui, Vec2};

use crate::app::command::Command;
use crate::layout::{CHIP_HEIGHT, Chip, MemberRole, NAME_HEIGHT, Ring, chip_limit, chips};
use crate::model::NodeRole;
use crate::panels::{Scene, crown, mark, small};
use crate::theme::Tokens;

/// Paints over a map that occupies `map`.
pub fn ui(scene: &Scene, ui: &Ui, ring: &Ring, map: Rect, commands: &mut Vec<Command>) {
    let painter = ui.painter_at(map);
    let brokers = ring.nodes.iter().filter(|node| node.role == NodeRole::Broker);
    let limit = chip_limit(brokers.clone().count(), map.height());
    for node in brokers.filter(|node| !scene.view.hidden.contains(&node.name)) {
        let centre = map.min + Vec2::new(node.x, node.y);
        if scene.state.metadata_leader() == Some(node.name) {
            let at = centre - Vec2::Y * (node.radius + 6.0);
            crown(&painter, at, 11.0, true, scene.tokens.text);
            let label = format!("{} is the metadata leader", node.name);
            mark(ui, Rect::from_center_size(at, Vec2::splat(11.0)), "metadata leader", &label).on_hover_text(label);
        }
        // The line of a fault's badge is free while the broker has none.
        let top = centre.y + NAME_HEIGHT - if node.badges.is_empty() { 11.0 } else { 0.0 };
        for (row, chip) in chips(&scene.state, node.name, scene.view.focus.queue, limit).iter().enumerate() {
            let at = Pos2::new(centre.x, top + (row as f32 + 0.5) * CHIP_HEIGHT);
            let rect = paint_chip(scene.tokens, &painter, chip, at, map.width() * 0.42);
            let label = format!("on {}: {}", node.name, chip.text);
            if mark(ui, rect, ("chip", node.name, row), &label).on_hover_text(&label).clicked() {
                commands.push(chip.member.map_or(Command::Node(node.name), |(queue, _)| Command::Queue(queue)));
            }
        }
    }
}

fn paint_chip(tokens: &Tokens, painter: &egui::Painter, chip: &Chip, centre: Pos2, max_width: f32) -> Rect {
    let (fill, outline, colour) = match chip.member.map(|(_, role)| role) {
        _ if chip.is_warning => (tokens.waiting, tokens.waiting, Tokens::on(tokens.waiting)),
        Some(MemberRole::Leader) => (tokens.selected, tokens.link, tokens.text),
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
