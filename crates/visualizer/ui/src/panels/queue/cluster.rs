//! Paints the chips below each queue broker on the cluster map.

use egui::text::{LayoutJob, TextWrapping};
use egui::{Pos2, Rect, Stroke, StrokeKind, Ui, Vec2};
use trace::Name;

use crate::app::command::Command;
use crate::layout::{CHIP_HEIGHT, Chip, MemberRole, NAME_HEIGHT, Ring, RingNode, chips};
use crate::model::NodeRole;
use crate::panels::cluster::Notes;
use crate::panels::{Scene, mark, small};
use crate::theme::Tokens;

/// The brokers on the map, including the hidden ones.
pub fn brokers(ring: &Ring) -> impl Iterator<Item = &RingNode> {
    ring.nodes.iter().filter(|node| node.role == NodeRole::Broker)
}

/// The chips tell most of a broker's notes, and leave one line for a fault.
pub(in crate::panels) fn trim_notes(node: &RingNode, notes: Notes) -> Notes {
    if node.role == NodeRole::Client {
        return notes;
    }
    Notes { trouble: notes.trouble.filter(|_| !node.badges.is_empty()), leads: None, may_role_be_below: false, ..notes }
}

/// Paints at most `limit` chips below a broker, on a map that occupies `map`.
pub fn paint_chips(
    scene: &Scene,
    ui: &Ui,
    node: &RingNode,
    map: Rect,
    (limit, max_width): (usize, f32),
    commands: &mut Vec<Command>,
) {
    let (painter, centre) = (ui.painter_at(map), map.min + Vec2::new(node.x, node.y));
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

/// Paints a chip of a node around `centre`, and returns its area.
pub fn paint_chip(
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
