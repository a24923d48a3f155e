//! Paints the panel Cluster: nodes with their names, cut links, and messages in flight.

use egui::epaint::Mesh;
use egui::{Align2, Color32, Pos2, Rect, Shape, Stroke, Ui, Vec2};
use trace::{Name, broker_id};

use crate::app::command::Command;
use crate::layout::map::content::{Faults, describe_node};
use crate::layout::{Flight, Link, Ring, RingNode, cluster_at};
use crate::model::{Fate, NodeRole, ProgramRole};
use crate::panels::{Scene, crown, mark, small};
use crate::theme::{Tokens, thin};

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
    for link in ring.links.iter().filter(|link| !hidden(link.a) && !hidden(link.b)) {
        paint_link(scene.tokens, &painter, &ring, link, &to_screen);
    }
    let flights = ring.messages.iter().filter(|flight| !hidden(flight.from) && !hidden(flight.to));
    let mut layer = Mesh::default();
    for flight in flights.take(MAX_FLIGHTS) {
        paint_flight(scene.tokens, &mut layer, &ring, flight, &to_screen);
    }
    painter.add(layer);
    let nodes: Vec<(&RingNode, Pos2)> =
        ring.nodes.iter().enumerate().filter(|(i, _)| !hidden(*i)).map(|(_, it)| (it, to_screen(it.x, it.y))).collect();
    for node in ring.hulls.iter().flat_map(|hull| &hull.nodes).filter(|node| !hidden(**node)) {
        let node = &ring.nodes[*node];
        let (at, stroke) = (to_screen(node.x, node.y), Stroke::new(1.5, scene.tokens.fault));
        painter.circle(at, node.radius * 1.5, thin(scene.tokens.fault, 0.15), stroke);
    }
    for (node, at) in &nodes {
        paint_node(scene, &painter, node, *at);
        let area = Rect::from_center_size(*at, Vec2::splat(node.radius * 2.0));
        if mark(ui, area, ("node", node.name), &node.label()).on_hover_text(node.label()).clicked() {
            commands.push(Command::Node(node.name));
        }
    }
    paint_labels(scene, &painter, &nodes, time);
    (scene.panels().cluster)(scene, ui, &ring, rect, commands);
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
    let colour = if from.role == NodeRole::Broker { tokens.node(from.name) } else { tokens.muted };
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

fn paint_node(scene: &Scene, painter: &egui::Painter, node: &RingNode, at: Pos2) {
    let (tokens, radius) = (scene.tokens, node.radius);
    let program_role = scene.model.programs().role(node.name);
    let colour = if node.role == NodeRole::Broker { tokens.node(node.name) } else { tokens.muted };
    if scene.view.focus.node == Some(node.name) {
        painter.circle_stroke(at, radius + 4.0, Stroke::new(2.0, tokens.link));
    }
    let fill = match (node.absent, node.up && !node.paused) {
        (true, _) => tokens.panel,
        (false, true) => colour,
        (false, false) => tokens.tinted_bar(colour).0,
    };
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
    } else if let Some(id) = broker_id(node.name).filter(|_| !node.named && radius >= 7.0) {
        // One of many brokers has no room for its name, and shows its id.
        painter.text(at, Align2::CENTER_CENTER, id, small(), Tokens::on(fill));
    }
}

/// The texts beside a node's name.
pub(super) struct Notes {
    pub trouble: Option<String>,
    pub leads: Option<String>,
    pub role: Option<String>,
    /// Whether the space below the node is free for the role.
    pub may_role_be_below: bool,
}

/// Paints each name below its node, and then the notes for which there is room: trouble, leadership and role.
fn paint_labels(scene: &Scene, painter: &egui::Painter, nodes: &[(&RingNode, Pos2)], time: u64) {
    let (model, state, tokens) = (scene.model, &*scene.state, scene.tokens);
    let shape = |(node, at): &(&RingNode, Pos2)| Rect::from_center_size(*at, Vec2::splat(node.radius * 2.0));
    let mut labels = Labels { painter, tokens, taken: nodes.iter().map(shape).collect() };
    let mut bottoms: Vec<f32> = nodes.iter().map(|node| shape(node).bottom() + 1.0).collect();
    for ((node, at), bottom) in nodes.iter().zip(&mut bottoms).filter(|((node, _), _)| node.named) {
        let colour = if node.absent { tokens.muted } else { tokens.text };
        let name = labels.paint(node.name.as_str(), colour, &[(Pos2::new(at.x, *bottom), Align2::CENTER_TOP)]);
        *bottom = name.map_or(*bottom, |name| name.bottom());
    }
    let unnamed_clients = nodes.iter().filter(|(node, _)| node.role == NodeRole::Client && !node.named).count();
    if unnamed_clients > 1 {
        let caption = format!("{unnamed_clients} clients; point at one for its name");
        labels.paint(&caption, tokens.muted, &[(painter.clip_rect().center_bottom(), Align2::CENTER_BOTTOM)]);
    }
    let names: Vec<Name> = nodes.iter().map(|(node, _)| node.name).collect();
    let faults = Faults::of(model, state, &names);
    let leadership = (scene.panels().selected_leader)(scene);
    for ((node, at), mut bottom) in nodes.iter().zip(bottoms) {
        if !node.named {
            continue;
        }
        let described = describe_node(model, state, time, &faults, node.name);
        let leads = leadership.clone().filter(|(leader, _)| *leader == node.name && node.up).map(|(_, text)| text);
        if leads.is_some() {
            crown(painter, *at - Vec2::Y * (node.radius + 6.0), 11.0, true, tokens.text);
        }
        let notes =
            Notes { trouble: described.trouble.clone(), leads, role: described.role.clone(), may_role_be_below: true };
        let notes = (scene.panels().trim_notes)(node, notes);
        let notes = [
            (notes.trouble.as_ref().map(|text| described.with_duration(text)), notes.trouble, tokens.fault, true),
            (None, notes.leads, tokens.text, true),
            (None, notes.role, tokens.muted, notes.may_role_be_below),
        ];
        for (longer, text, colour, may_be_below) in notes {
            let reach = Vec2::X * (node.radius * 1.5 + 3.0);
            let spots = [
                (Pos2::new(at.x, bottom), Align2::CENTER_TOP),
                (*at + reach, Align2::LEFT_CENTER),
                (*at - reach, Align2::RIGHT_CENTER),
            ];
            // A note below a client would be as near to the client in the next row.
            let is_below = may_be_below && node.role != NodeRole::Client;
            let note = text.and_then(|text| {
                let mut paint = |text: &str| labels.paint(text, colour, &spots[usize::from(!is_below)..]);
                let whole = if node.role == NodeRole::Client { None } else { longer.and_then(|it| paint(&it)) };
                whole.or_else(|| paint(&text))
            });
            bottom = note.map_or(bottom, |note| note.bottom().max(bottom));
        }
    }
}

/// Paints labels so that none covers a node or another label.
struct Labels<'a> {
    painter: &'a egui::Painter,
    tokens: &'a Tokens,
    taken: Vec<Rect>,
}

impl Labels<'_> {
    /// Paints text at the first free spot, on a background that keeps it readable over lines.
    fn paint(&mut self, text: &str, colour: Color32, spots: &[(Pos2, Align2)]) -> Option<Rect> {
        let galley = self.painter.layout_no_wrap(text.to_owned(), small(), colour);
        let is_free = |rect: &Rect| {
            let inner = rect.shrink2(Vec2::Y);
            self.painter.clip_rect().contains_rect(inner) && !self.taken.iter().any(|other| other.intersects(inner))
        };
        let rect = spots.iter().map(|(at, anchor)| anchor.anchor_size(*at, galley.size())).find(is_free)?;
        self.painter.rect_filled(rect.expand2(Vec2::new(2.0, -1.0)), 2.0, self.tokens.panel);
        self.painter.galley(rect.min, galley, colour);
        self.taken.push(rect);
        Some(rect)
    }
}
