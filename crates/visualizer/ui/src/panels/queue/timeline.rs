//! Paints the timeline lanes of a queue broker. Each function takes the top of its lanes and returns their bottom.

use egui::epaint::Mesh;
use egui::{Stroke, StrokeKind};

use crate::app::command::Command;
use crate::layout::{PeriodLane, QueueLane, QueueLanes, Span, View, grouped};
use crate::model::Period;
use crate::panels::timeline::frame::{Block, Frame, LANE_HEIGHT, paint_gap};
use crate::panels::{Scene, mark, quad, small};
use crate::theme::thin;

/// The height of a depth chart, in points.
const DEPTH_HEIGHT: f32 = 34.0;
/// With more queues than this, each depth chart has the height of a plain lane.
const MAX_TALL_CHARTS: usize = 4;
/// The height of the strip of dead letters below a depth chart.
const STRIP_HEIGHT: f32 = 3.0;
/// The least depth that fills a chart, so that a few messages in transit do not look like a backlog.
const MIN_SCALE: u64 = 10;

/// Paints the alarms, each queue's depth and leaders, and the leaders of the metadata store. ActiveMQ's queues have no
/// lanes of leaders, since its primary serves them all.
pub fn ui(scene: &Scene, frame: &Frame, view: &View, mut top: f32, commands: &mut Vec<Command>) -> f32 {
    let lanes = scene.view.queue_lanes(scene.model, *view);
    let is_activemq = scene.model.is_activemq();
    if is_activemq {
        top = paint_primary(frame, &lanes, top, commands);
    }
    for (resource, lane) in &lanes.alarms {
        let name = if is_activemq { state::limit_name(*resource).to_owned() } else { format!("{resource} alarm") };
        top = paint_warnings(frame, &name, lane, top, commands);
    }
    if let Some(lane) = &lanes.blocked {
        top = paint_warnings(frame, &format!("blocked {}", scene.model.terms().publishers), lane, top, commands);
    }
    let height = if lanes.queues.len() > MAX_TALL_CHARTS { LANE_HEIGHT + STRIP_HEIGHT } else { DEPTH_HEIGHT };
    let leaders_height = if is_activemq { 0.0 } else { LANE_HEIGHT };
    for lane in &lanes.queues {
        if frame.is_visible(top, height + leaders_height) {
            let mut is_clicked = frame.paint_name(top, height, &format!("{} depth", lane.queue));
            paint_depth(frame, lane, top, height);
            if !is_activemq {
                is_clicked |= frame.paint_name(top + height, LANE_HEIGHT, &format!("{} leader", lane.queue));
                paint_leaders(frame, lane.queue.as_str(), &lane.leaders, top + height, commands);
            }
            commands.extend(is_clicked.then_some(Command::Queue(lane.queue)));
        }
        top += height + leaders_height + 2.0;
    }
    if lanes.omitted > 0 {
        frame.paint_name(top, LANE_HEIGHT, &format!("{} more queues", lanes.omitted));
        frame.paint_end_label(top, LANE_HEIGHT, "select a queue to see its lanes");
        top += LANE_HEIGHT;
    }
    if !scene.model.queues().metadata_leaders.all().is_empty() {
        frame.paint_name(top, LANE_HEIGHT, "metadata leader");
        paint_leaders(frame, "the metadata store", &lanes.metadata, top, commands);
        top += LANE_HEIGHT;
    }
    top
}

/// Stacks the ready messages on the unacknowledged ones, above a strip that marks dead letters.
fn paint_depth(frame: &Frame, lane: &QueueLane, top: f32, height: f32) {
    let (tokens, base) = (frame.tokens, top + height - STRIP_HEIGHT - 1.0);
    let width = frame.area.width() / lane.columns.len().max(1) as f32;
    let scale = (base - top - 1.0) / lane.peak().max(MIN_SCALE) as f32;
    let bar_height = |count: u64| if count == 0 { 0.0 } else { (count as f32 * scale).max(1.0) };
    let mut layer = Mesh::default();
    for (nth, column) in lane.columns.iter().enumerate() {
        let (x, unacked, ready) = (nth as f32 * width, bar_height(column.unacked), bar_height(column.ready));
        quad(&mut layer, frame.rect(x, width, base - unacked, unacked), tokens.good);
        quad(&mut layer, frame.rect(x, width, base - unacked - ready, ready), thin(tokens.kafka, 0.75));
        if column.dead_letters > 0 {
            quad(&mut layer, frame.rect(x, width, base + 0.5, STRIP_HEIGHT), tokens.waiting);
        }
    }
    frame.painter.add(layer);
    let mut summary = format!("at most {}", grouped(lane.peak()));
    summary.extend((lane.dead_letters() > 0).then(|| format!(", {} dead-lettered", grouped(lane.dead_letters()))));
    let label_width = frame.painter.layout_no_wrap(summary.clone(), small(), tokens.muted).size().x + 8.0;
    let corner = frame.rect(frame.area.width() - label_width, label_width, top, LANE_HEIGHT);
    frame.paint_label(corner, &[&summary], tokens.muted);
    let rect = frame.rect(0.0, frame.area.width(), top, height);
    let response = frame.ui.interact(rect, frame.ui.scope_id().with(("depth", lane.queue)), egui::Sense::hover());
    let label = format!("depth of {}: {summary}", lane.queue);
    response.widget_info(|| egui::WidgetInfo::labeled(egui::accesskit::Role::Label, true, &label));
    let hovered = response.hover_pos().and_then(|at| lane.columns.get(((at.x - rect.left()) / width) as usize));
    if let Some(it) = hovered {
        let text = format!("{} ready, {} unacknowledged, {} dead-lettered", it.ready, it.unacked, it.dead_letters);
        response.on_hover_text_at_pointer(text);
    }
}

/// The texts of a lane that shows which broker had a role.
struct RoleLabels<'a> {
    /// The texts in a gap and in an overlap.
    short: [&'a str; 2],
    /// The beginnings of the tooltips of a gap, of a broker's period, and of an overlap.
    long: [&'a str; 3],
}

/// Paints ActiveMQ's primaries, and the holders of the store's lock.
fn paint_primary(frame: &Frame, lanes: &QueueLanes, top: f32, commands: &mut Vec<Command>) -> f32 {
    frame.paint_name(top, LANE_HEIGHT, "primary");
    let long = ["there is no primary", "the primary is", "two brokers act as the primary"];
    paint_roles(frame, &RoleLabels { short: ["no primary", "two primaries"], long }, &lanes.primary, top, commands);
    frame.paint_name(top + LANE_HEIGHT, LANE_HEIGHT, "store's lock");
    let long = ["the lock is free", "the lock is held by", "the lock has two holders"];
    paint_roles(frame, &RoleLabels { short: ["free", "two holders"], long }, &lanes.lock, top + LANE_HEIGHT, commands);
    top + 2.0 * LANE_HEIGHT + 2.0
}

fn paint_leaders(frame: &Frame, subject: &str, lane: &PeriodLane, top: f32, commands: &mut Vec<Command>) {
    let long = ["without a leader", "led by", "has two leaders"].map(|text| format!("{subject} {text}"));
    let labels = RoleLabels { short: ["no leader", "two leaders"], long: long.each_ref().map(String::as_str) };
    paint_roles(frame, &labels, lane, top, commands);
}

fn paint_roles(frame: &Frame, labels: &RoleLabels, lane: &PeriodLane, top: f32, commands: &mut Vec<Command>) {
    let RoleLabels { short: [none, two], long: [without, with, with_two] } = labels;
    for gap in &lane.gaps {
        paint_gap(frame, gap, top, &[none, ""], &format!("{without} for {}", seconds(gap)), commands);
    }
    let with_term = |period: &Period, separator: &str| match period.term {
        0 => period.node.to_string(),
        term => format!("{}{separator}term {term}", period.node),
    };
    let block = |(period, span): &(Period, Span)| {
        let id = trace::broker_id(period.node).unwrap_or(0);
        let labels = [with_term(period, ", "), id.to_string()];
        Block { x: span.x, width: span.width, fill: frame.tokens.epoch(id.saturating_sub(1)), labels }
    };
    frame.paint_blocks(top, &lane.blocks.iter().map(block).collect::<Vec<_>>(), &lane.overlaps);
    for (period, span) in &lane.blocks {
        mark_span(frame, span, top, &format!("{with} {}", with_term(period, " in ")), commands);
    }
    for overlap in &lane.overlaps {
        let rect = frame.rect(overlap.x, overlap.width, top, LANE_HEIGHT - 1.0);
        frame.painter.rect_stroke(rect, 0.0, Stroke::new(1.5, frame.tokens.waiting), StrokeKind::Inside);
        frame.paint_label(rect, &[&format!("{two} {}", seconds(overlap)), two, "two"], frame.tokens.text);
        mark_span(frame, overlap, top, &format!("{with_two} for {}", seconds(overlap)), commands);
    }
}

fn paint_warnings(frame: &Frame, name: &str, lane: &PeriodLane, top: f32, commands: &mut Vec<Command>) -> f32 {
    frame.paint_name(top, LANE_HEIGHT, name);
    let block = |(period, span): &(Period, Span)| {
        let labels = [format!("{} for {}", period.node, seconds(span)), seconds(span)];
        Block { x: span.x, width: span.width, fill: frame.tokens.waiting, labels }
    };
    frame.paint_blocks(top, &lane.blocks.iter().map(block).collect::<Vec<_>>(), &[]);
    for (period, span) in &lane.blocks {
        mark_span(frame, span, top, &format!("{name}: {} for {}", period.node, seconds(span)), commands);
    }
    top + LANE_HEIGHT
}

fn mark_span(frame: &Frame, span: &Span, top: f32, label: &str, commands: &mut Vec<Command>) {
    let rect = frame.rect(span.x, span.width - 1.0, top + 1.0, LANE_HEIGHT - 3.0);
    if mark(frame.ui, rect, (label, span.index), label).on_hover_text(label).clicked() {
        commands.push(Command::Event(span.index));
    }
}

fn seconds(span: &Span) -> String {
    format!("{:.1} s", span.lasted as f64 / 1e9)
}
