//! Paints the timeline's space-time diagram of messages between nodes.

use std::sync::Arc;

use egui::epaint::Mesh;
use egui::{Color32, Pos2, Shape, Stroke, Vec2};
use trace::Name;

use super::frame::Frame;
use crate::layout::timeline::rows::cluster_nodes;
use crate::layout::{Burst, SpaceTime, View, messages};
use crate::model::Fate;
use crate::panels::{Scene, hatch};
use crate::theme::thin;

/// More arrows than this would be unreadable.
const MAX_ARROWS: usize = 800;
/// The height of a node's lane, in points.
const NODE_LANE_HEIGHT: f32 = 18.0;

/// Paints delivered messages as arrows, dropped ones as crosses and the others as dotted lines. If there are too many,
/// paints each node's counts as columns, with a cross for drops. A lane is hatched while a fault cuts its node off.
pub fn ui(scene: &Scene, frame: &Frame, view: &View, nodes: &[Name], top: f32) -> f32 {
    if !frame.is_visible(top, NODE_LANE_HEIGHT * nodes.len() as f32) {
        return top + NODE_LANE_HEIGHT * nodes.len() as f32;
    }
    let diagram = diagram(scene, frame.painter.ctx(), "lanes", view, nodes);
    let y = |lane: usize| top + NODE_LANE_HEIGHT * (lane as f32 + 0.5);
    for (i, node) in nodes.iter().enumerate() {
        frame.paint_name(y(i) - NODE_LANE_HEIGHT / 2.0, NODE_LANE_HEIGHT, &lane_name(scene, *node));
        frame.painter.hline(frame.area.x_range(), y(i), Stroke::new(0.5, frame.tokens.line));
    }
    for cut in &diagram.cuts {
        let mut layer = Mesh::default();
        let rect = frame.rect(cut.x, cut.width, y(cut.lane) - NODE_LANE_HEIGHT / 2.0 + 1.0, NODE_LANE_HEIGHT - 2.0);
        hatch(&mut layer, rect, 7.0, thin(frame.tokens.fault, 0.35));
        frame.painter.add(layer);
    }
    let painter = frame.painter.with_clip_rect(frame.area.intersect(frame.painter.clip_rect()));
    let peak = diagram.folded.iter().flatten().map(|burst| burst.sent).max().unwrap_or(1) as f32;
    for (lane, bursts) in diagram.folded.iter().enumerate() {
        let (base, height) = (y(lane) - NODE_LANE_HEIGHT / 2.0 + 1.0, NODE_LANE_HEIGHT - 3.0);
        // A square root keeps quiet columns visible beside busy ones.
        let share = |burst: &Burst| (burst.sent as f32 / peak).sqrt();
        let columns = bursts.iter().map(|burst| (burst.x, burst.width, share(burst)));
        frame.paint_columns(base, height, columns, thin(frame.tokens.node(nodes[lane]), 0.6));
        let mut shown_to = f32::NEG_INFINITY;
        for burst in bursts.iter().filter(|burst| burst.lost > 0) {
            let x = frame.area.left() + burst.x + burst.width / 2.0;
            if x >= shown_to {
                paint_cross(&painter, Pos2::new(x, y(lane)), frame.tokens.fault);
                shown_to = x + 7.0;
            }
        }
    }
    for arrow in &diagram.arrows {
        let from = Pos2::new(frame.area.left() + arrow.x0, y(arrow.from));
        let to = Pos2::new(frame.area.left() + arrow.x1, y(arrow.to));
        let colour = thin(frame.tokens.node(nodes[arrow.from]), if scene.view.dimmed(arrow.index) { 0.2 } else { 0.8 });
        match arrow.fate {
            Fate::Dropped => {
                let stop = from + (to - from) * 0.6;
                painter.line_segment([from, stop], Stroke::new(1.0, frame.tokens.fault));
                paint_cross(&painter, stop, frame.tokens.fault);
            }
            Fate::Delivered => {
                painter.line_segment([from, to], Stroke::new(0.8, colour));
                painter.circle_filled(to, 1.6, colour);
            }
            _ => painter.extend(Shape::dotted_line(&[from, to], frame.tokens.waiting, 4.0, 1.0)),
        }
    }
    top + NODE_LANE_HEIGHT * nodes.len() as f32
}

/// The name of a node's lane.
pub fn lane_name(scene: &Scene, node: Name) -> String {
    format!("{node} {}", scene.model.frames_noun())
}

/// Paints the cross that marks a loss.
pub fn paint_cross(painter: &egui::Painter, at: Pos2, colour: Color32) {
    for (dx, dy) in [(3.0, 3.0), (3.0, -3.0)] {
        let reach = Vec2::new(dx, dy);
        painter.line_segment([at - reach, at + reach], Stroke::new(1.4, colour));
    }
}

/// The diagram of the visible messages. Cached for each `user` until the view changes, because it is expensive to build.
fn diagram(scene: &Scene, context: &egui::Context, user: &str, view: &View, nodes: &[Name]) -> Arc<SpaceTime> {
    type Cached = Arc<(View, Vec<Name>, usize, (u64, u64), Arc<SpaceTime>)>;
    // Key the cache by the model's address, because two traces may be open.
    let id = egui::Id::unique(("messages in view", user, std::ptr::from_ref(scene.model) as usize));
    let (count, span) = (scene.model.len(), scene.model.span());
    let cached: Option<Cached> = context.data(|data| data.get_temp(id));
    if let Some(cached) = cached
        && (&cached.0, cached.1.as_slice(), cached.2, cached.3) == (view, nodes, count, span)
    {
        return Arc::clone(&cached.4);
    }
    let diagram = Arc::new(messages(scene.model, view, nodes, MAX_ARROWS));
    let cached: Cached = Arc::new((*view, nodes.to_vec(), count, span, Arc::clone(&diagram)));
    context.data_mut(|data| data.insert_temp(id, cached));
    diagram
}

/// The number of messages that `node` sent to each other node in the timeline's visible range, highest first.
pub fn traffic(scene: &Scene, context: &egui::Context, node: Name) -> Vec<(Name, u32)> {
    let nodes = cluster_nodes(scene.model, &scene.view.hidden);
    let Some(row) = nodes.iter().position(|other| *other == node) else { return Vec::new() };
    let diagram = diagram(scene, context, "traffic", &scene.view.timeline, &nodes);
    let counts = diagram.traffic.get(row).into_iter().flatten();
    let mut sent: Vec<(Name, u32)> =
        nodes.iter().copied().zip(counts.copied()).filter(|(_, count)| *count > 0).collect();
    sent.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    sent
}
