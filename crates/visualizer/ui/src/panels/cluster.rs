//! Paints the cluster map: nodes, cut links, the sides of a network partition, and messages in flight.

use egui::epaint::Mesh;
use egui::{Color32, Pos2, Shape, Stroke, Ui, Vec2};

use crate::app::command::Command;
use crate::layout::{Flight, Link, Ring, RingNode, cluster_at};
use crate::model::{Fate, NodeRole, ProgramRole};
use crate::panels::{Scene, crown, mark, small};
use crate::theme::{Tokens, thin};

/// A broker within this many points of the centre has room only for its name.
const CROWDED_RADIUS: f32 = 60.0;
/// More messages than this would be unreadable and slow to draw.
const MAX_FLIGHTS: usize = 400;

/// Paints the panel.
pub fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let size = ui.available_size();
    let (rect, _) = ui.allocate_exact_size(size, egui::Sense::hover());
    let painter = ui.painter_at(rect);
    // Messages keep moving between two events.
    let index = scene.view.focus.event;
    let is_animated = scene.view.playing && !scene.view.reduced_motion;
    let time = if is_animated { scene.view.clock as u64 } else { scene.model.at(index) };
    let ring = cluster_at(scene.model, &scene.state, index, time, size.x, size.y);
    let to_screen = |x: f32, y: f32| rect.min + Vec2::new(x, y);
    let hidden = |node: usize| scene.view.hidden.contains(&ring.nodes[node].name);
    paint_hulls(scene, &painter, &ring, &to_screen);
    for link in ring.links.iter().filter(|link| !hidden(link.a) && !hidden(link.b)) {
        paint_link(scene.tokens, &painter, &ring, link, &to_screen);
    }
    let flights = ring.messages.iter().filter(|flight| !hidden(flight.from) && !hidden(flight.to));
    let mut layer = Mesh::default();
    for flight in flights.take(MAX_FLIGHTS) {
        paint_flight(scene.tokens, &mut layer, &ring, flight, &to_screen);
    }
    painter.add(layer);
    let clients = ring.nodes.iter().filter(|node| node.role == NodeRole::Client && !node.absent).count();
    let mut names: Vec<egui::Rect> = Vec::new();
    for (i, node) in ring.nodes.iter().enumerate().filter(|(i, _)| !hidden(*i)) {
        // Stagger the names of adjacent clients on two lines.
        let name_offset = if node.role == NodeRole::Client && clients > 3 && i % 2 == 1 { 11.0 } else { 0.0 };
        paint_node(
            scene,
            &painter,
            node,
            (to_screen(node.x, node.y), ring_middle(&ring, &to_screen), name_offset),
            &mut names,
        );
        let area = egui::Rect::from_center_size(to_screen(node.x, node.y), Vec2::splat(node.radius * 2.6));
        let response = mark(ui, area, ("node", i), &node.label()).on_hover_text(node.label());
        if response.clicked() {
            commands.push(Command::Node(node.name));
        }
    }
    if scene.model.has_queues() {
        crate::panels::queue::cluster::ui(scene, ui, &ring, rect, commands);
    }
    if !scene.view.hidden.is_empty() {
        let names: Vec<&str> = scene.view.hidden.iter().map(|name| name.as_str()).collect();
        let text = format!("hidden: {}", names.join(", "));
        let at = rect.left_bottom() + Vec2::new(4.0, -2.0);
        let text_rect = painter.text(at, egui::Align2::LEFT_BOTTOM, &text, small(), scene.tokens.link);
        let response = mark(ui, text_rect, "hidden", &text).on_hover_text("Show them again");
        if response.clicked() {
            commands.push(Command::ShowAll);
        }
    }
}

fn ring_middle(ring: &Ring, to_screen: &impl Fn(f32, f32) -> Pos2) -> Pos2 {
    let count = ring.nodes.len().max(1) as f32;
    let sum = ring.nodes.iter().fold(Vec2::ZERO, |sum, node| sum + Vec2::new(node.x, node.y));
    to_screen(sum.x / count, sum.y / count)
}

fn paint_link(
    tokens: &Tokens,
    painter: &egui::Painter,
    ring: &Ring,
    link: &Link,
    to_screen: &impl Fn(f32, f32) -> Pos2,
) {
    let (a, b) = (&ring.nodes[link.a], &ring.nodes[link.b]);
    let (from, to) = (to_screen(a.x, a.y), to_screen(b.x, b.y));
    if !link.cut_ab && !link.cut_ba {
        painter.line_segment([from, to], Stroke::new(0.7, tokens.line));
        return;
    }
    painter.extend(Shape::dashed_line(&[from, to], Stroke::new(1.2, tokens.fault), 4.0, 3.0));
    let along = (to - from).normalized();
    let across = Vec2::new(-along.y, along.x) * 6.0;
    // Draw a bar for each direction in which frames are dropped.
    for (cut, at) in [(link.cut_ab, 0.58), (link.cut_ba, 0.42)] {
        if cut {
            let centre = from + (to - from) * at;
            painter.line_segment([centre - across, centre + across], Stroke::new(2.5, tokens.fault));
        }
    }
}

fn paint_hulls(scene: &Scene, painter: &egui::Painter, ring: &Ring, to_screen: &impl Fn(f32, f32) -> Pos2) {
    for hull in &ring.hulls {
        let mut corners: Vec<Pos2> = Vec::new();
        for node in &hull.nodes {
            let centre = to_screen(ring.nodes[*node].x, ring.nodes[*node].y);
            for (dx, dy) in
                [(1.0, 0.0), (0.7, 0.7), (0.0, 1.0), (-0.7, 0.7), (-1.0, 0.0), (-0.7, -0.7), (0.0, -1.0), (0.7, -0.7)]
            {
                corners.push(centre + Vec2::new(dx, dy) * ring.nodes[*node].radius * 2.0);
            }
        }
        let outline = convex_hull(corners);
        if outline.len() < 3 {
            continue;
        }
        let fill = thin(scene.tokens.fault, 0.10);
        painter.add(Shape::convex_polygon(outline.clone(), fill, Stroke::new(1.0, scene.tokens.fault)));
        // A side with one node is labelled by that node's badge.
        if hull.nodes.len() < 2 {
            continue;
        }
        let top = outline.iter().copied().min_by(|a, b| a.y.total_cmp(&b.y)).unwrap_or(Pos2::ZERO);
        let at = Pos2::new(top.x, (top.y - 9.0).max(painter.clip_rect().top() + 13.0));
        painter.text(at, egui::Align2::CENTER_BOTTOM, &hull.label, small(), scene.tokens.text);
    }
}

/// The convex hull (monotone chain).
fn convex_hull(mut points: Vec<Pos2>) -> Vec<Pos2> {
    points.sort_by(|a, b| a.x.total_cmp(&b.x).then(a.y.total_cmp(&b.y)));
    let turn = |a: Pos2, b: Pos2, c: Pos2| (b.x - a.x) * (c.y - a.y) - (b.y - a.y) * (c.x - a.x);
    let half = |points: &mut dyn Iterator<Item = Pos2>| {
        let mut chain: Vec<Pos2> = Vec::new();
        for point in points {
            while chain.len() >= 2 && turn(chain[chain.len() - 2], chain[chain.len() - 1], point) <= 0.0 {
                chain.pop();
            }
            chain.push(point);
        }
        chain.pop();
        chain
    };
    let mut hull = half(&mut points.iter().copied());
    hull.extend(half(&mut points.iter().rev().copied()));
    hull
}

fn paint_flight(
    tokens: &Tokens,
    layer: &mut Mesh,
    ring: &Ring,
    flight: &Flight,
    to_screen: &impl Fn(f32, f32) -> Pos2,
) {
    let (from, to) = (&ring.nodes[flight.from], &ring.nodes[flight.to]);
    let along = (to_screen(to.x, to.y) - to_screen(from.x, from.y)).normalized();
    let across = Vec2::new(-along.y, along.x);
    // Draw the two directions of a link on opposite sides of the line.
    let at = to_screen(flight.x, flight.y) + across * 4.0;
    let zookeeper = [from.role, to.role].iter().any(|role| matches!(role, NodeRole::ZooKeeper | NodeRole::Store));
    let colour = if zookeeper { tokens.zookeeper } else { tokens.kafka };
    match flight.fate {
        Fate::Dropped => {
            for (one, other) in [(along + across, -along - across), (along - across, across - along)] {
                add_line(layer, at + one * 4.0, at + other * 4.0, 1.2, tokens.fault);
            }
        }
        _ if zookeeper => {
            add_polygon(layer, &[at + along * 4.5, at + across * 3.5, at - along * 4.5, at - across * 3.5], colour)
        }
        _ => add_polygon(
            layer,
            &[at + along * 6.0, at + across * 4.0 - along * 4.0, at - across * 4.0 - along * 4.0],
            colour,
        ),
    }
    if flight.fate == Fate::Held {
        add_line(layer, at + across * 6.0 + along * 7.0, at - across * 6.0 + along * 7.0, 1.2, tokens.waiting);
    }
}

fn add_polygon(layer: &mut Mesh, corners: &[Pos2], colour: Color32) {
    let first = layer.vertices.len() as u32;
    corners.iter().for_each(|corner| layer.colored_vertex(*corner, colour));
    for i in 1..corners.len() as u32 - 1 {
        layer.add_triangle(first, first + i, first + i + 1);
    }
}

fn add_line(layer: &mut Mesh, from: Pos2, to: Pos2, half: f32, colour: Color32) {
    let along = (to - from).normalized();
    let across = Vec2::new(-along.y, along.x) * half;
    add_polygon(layer, &[from + across, to + across, to - across, from - across], colour);
}

fn paint_node(
    scene: &Scene,
    painter: &egui::Painter,
    node: &RingNode,
    (at, middle, name_offset): (Pos2, Pos2, f32),
    names: &mut Vec<egui::Rect>,
) {
    let (tokens, radius) = (scene.tokens, node.radius);
    let program_role = scene.model.programs().role(node.name);
    let colour = match node.role {
        NodeRole::Broker => tokens.kafka,
        NodeRole::ZooKeeper | NodeRole::Store => tokens.zookeeper,
        NodeRole::Client => tokens.good,
    };
    if scene.view.focus.node == Some(node.name) {
        painter.circle_stroke(at, radius + 4.0, Stroke::new(2.0, tokens.link));
    }
    let colour = if node.absent { tokens.absent } else { colour };
    let faint = thin(colour, 0.25);
    let fill = if node.up && !node.paused { colour } else { faint };
    match node.role {
        NodeRole::ZooKeeper | NodeRole::Store => {
            let corners = vec![
                at + Vec2::new(0.0, -radius),
                at + Vec2::new(radius, 0.0),
                at + Vec2::new(0.0, radius),
                at + Vec2::new(-radius, 0.0),
            ];
            painter.add(Shape::convex_polygon(corners, fill, Stroke::new(1.0, colour)));
        }
        NodeRole::Broker => {
            let area = egui::Rect::from_center_size(at, Vec2::splat(radius * 1.8));
            painter.rect(area, 3.0, fill, Stroke::new(1.0, colour), egui::StrokeKind::Middle);
        }
        NodeRole::Client if program_role == Some(ProgramRole::Stub) => {
            let corners = [(0.0, -1.0), (1.0, 0.8), (-1.0, 0.8)].map(|(x, y)| at + Vec2::new(x, y) * radius * 0.8);
            painter.add(Shape::convex_polygon(corners.into(), fill, Stroke::new(1.0, colour)));
        }
        NodeRole::Client => {
            painter.circle(at, radius * 0.75, fill, Stroke::new(1.0, colour));
            if program_role.is_some() {
                painter.circle_stroke(at, radius, Stroke::new(1.0, colour));
            }
        }
    }
    if node.controller || node.zk_leader {
        crown(painter, at - Vec2::new(0.0, radius + 6.0), 11.0, true, tokens.text);
    }
    if node.absent {
        // The node has not failed, so it gets no cross.
    } else if !node.up {
        for (dx, dy) in [(1.0, 1.0), (1.0, -1.0)] {
            let reach = Vec2::new(dx, dy) * radius;
            painter.line_segment([at - reach, at + reach], Stroke::new(2.0, tokens.fault));
        }
    } else if node.paused {
        for dx in [-3.0, 3.0] {
            let bar = Vec2::new(dx, 0.0);
            painter
                .line_segment([at + bar - Vec2::Y * 5.0, at + bar + Vec2::Y * 5.0], Stroke::new(2.5, tokens.waiting));
        }
    } else if node.leads > 0 && radius >= 9.0 {
        painter.text(at, egui::Align2::CENTER_CENTER, node.leads, crate::panels::body(), Tokens::on(fill));
    }
    // If a node is absent or one of many, name it only if it is selected, is the controller or has a fault.
    let is_selected = scene.view.focus.node == Some(node.name);
    let is_name_optional = !is_selected && !node.controller && node.badges.is_empty();
    if is_name_optional && (node.absent || !node.named) {
        return;
    }
    // A broker's name goes below it, because the ensemble may be above. The store is at the upper edge.
    let below = at.y >= middle.y || matches!(node.role, NodeRole::Broker | NodeRole::Store);
    let (anchor, dy) = if below {
        (egui::Align2::CENTER_TOP, radius + 3.0 + name_offset)
    } else {
        (egui::Align2::CENTER_BOTTOM, -radius - 14.0)
    };
    let dy = if below || node.controller || node.zk_leader { dy } else { -radius - 3.0 };
    let at_name = at + Vec2::new(0.0, dy);
    let size = painter.layout_no_wrap(node.name.as_str().to_owned(), small(), tokens.text).size();
    let name_rect = anchor.anchor_size(at_name, size).shrink(2.0);
    // Skip a name that would overlap another. The tooltip still shows it.
    if is_name_optional && names.iter().any(|other| other.intersects(name_rect)) {
        return;
    }
    names.push(name_rect);
    let label_rect = paint_label(painter, at_name, anchor, node.name.as_str(), tokens.text, tokens);
    let mut badges: Vec<String> = node.badges.iter().map(|badge| badge.kind.to_string()).collect();
    // On a small map the label would reach the outer ring, and the crown already marks the controller.
    if node.controller && at.distance(middle) > CROWDED_RADIUS {
        badges.push("controller".into());
    }
    if !badges.is_empty() {
        let (anchor, edge) = if below {
            (egui::Align2::CENTER_TOP, label_rect.bottom())
        } else {
            (egui::Align2::CENTER_BOTTOM, label_rect.top())
        };
        paint_label(painter, Pos2::new(at.x, edge), anchor, &badges.join(", "), tokens.muted, tokens);
    }
}

/// Paints text on a background, so that it stays readable over lines and hulls.
fn paint_label(
    painter: &egui::Painter,
    at: Pos2,
    anchor: egui::Align2,
    text: &str,
    colour: Color32,
    tokens: &Tokens,
) -> egui::Rect {
    let galley = painter.layout_no_wrap(text.to_owned(), small(), colour);
    let label_rect = anchor.anchor_size(at, galley.size());
    painter.rect_filled(label_rect.expand2(Vec2::new(2.0, -1.0)), 2.0, thin(tokens.panel, 0.8));
    painter.galley(label_rect.min, galley, colour);
    label_rect
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_convex_hull_omits_interior_points() {
        let square = [(0.0, 0.0), (10.0, 0.0), (10.0, 10.0), (0.0, 10.0), (5.0, 5.0)];
        let hull = convex_hull(square.map(|(x, y)| Pos2::new(x, y)).to_vec());
        assert_eq!(hull.len(), 4);
        assert!(!hull.contains(&Pos2::new(5.0, 5.0)));
    }
}
