//! Paints the timeline lanes of faults, node downtimes and the outcomes of sent records.

use egui::epaint::Mesh;
use egui::text::{LayoutJob, TextWrapping};
use egui::{Pos2, Rect, Stroke, Vec2};
use trace::Name;

use super::frame::{Frame, LANE_HEIGHT};
use crate::app::command::Command;
use crate::layout::{FaultBar, OperationColumn, View, format_time, node_lanes};
use crate::panels::{Scene, hatch, mark, quad, small};
use crate::theme::thin;

/// Paints each fault from its start until it was healed.
pub fn paint_faults(scene: &Scene, frame: &Frame, bars: &[FaultBar], top: f32, commands: &mut Vec<Command>) -> f32 {
    let rows = bars.iter().map(|bar| bar.row + 1).max().unwrap_or(0);
    if rows > 0 {
        frame.paint_name(top, LANE_HEIGHT, "faults");
    }
    for bar in bars {
        let rect = frame.rect(bar.x, bar.width.max(4.0), top + bar.row as f32 * LANE_HEIGHT + 1.0, LANE_HEIGHT - 2.0);
        let mut layer = Mesh::default();
        quad(&mut layer, rect, thin(frame.tokens.fault, 0.30));
        hatch(&mut layer, rect, 7.0, thin(frame.tokens.fault, 0.55));
        quad(&mut layer, Rect::from_min_size(rect.min, Vec2::new(2.5, rect.height())), frame.tokens.fault);
        frame.painter.add(layer);
        paint_fault_label(frame, bars, bar, rect);
        let label = format!("fault bar {}: {} {}", bar.fault, bar.kind, bar.target);
        let response = mark(frame.ui, rect, ("fault", bar.index), &label);
        let began = format_time(scene.model.at(bar.index));
        if response
            .on_hover_text(format!("{label}\nfrom {began}{}", if bar.open { ", never healed" } else { "" }))
            .clicked()
        {
            commands.push(Command::Event(bar.index));
        }
    }
    top + rows as f32 * LANE_HEIGHT + 2.0
}

/// Paints a fault's label. It may extend past its bar, but not into the next bar of its row.
fn paint_fault_label(frame: &Frame, bars: &[FaultBar], bar: &FaultBar, rect: Rect) {
    let next = bars.iter().filter(|next| next.row == bar.row && next.index > bar.index).map(|next| next.x);
    let end = frame.area.left() + next.fold(frame.area.width(), f32::min);
    let mut job = LayoutJob::simple_singleline(format!("{} {}", bar.kind, bar.target), small(), frame.tokens.text);
    job.wrap = TextWrapping::truncate_at_width((end - rect.left() - 7.0).max(0.0));
    let galley = frame.painter.layout_job(job);
    // Skip a label that is truncated to a few letters.
    if galley.elided && galley.size().x < 40.0 {
        return;
    }
    let at = rect.left_center() + Vec2::new(5.0, -galley.size().y / 2.0);
    let ground =
        Rect::from_min_size(Pos2::new(at.x - 1.0, rect.top()), Vec2::new(galley.size().x + 3.0, rect.height()));
    frame.painter.rect_filled(ground.intersect(frame.area), 0.0, thin(frame.tokens.panel, 0.75));
    frame.painter.galley(at, galley, frame.tokens.text);
}

/// Paints when each cluster node was up, paused or down.
pub fn paint_nodes(scene: &Scene, frame: &Frame, view: &View, nodes: &[Name], top: f32) -> f32 {
    let lanes = node_lanes(scene.model, view);
    for (i, node) in nodes.iter().enumerate() {
        let y = top + i as f32 * LANE_HEIGHT;
        if !frame.is_visible(y, LANE_HEIGHT) {
            continue;
        }
        frame.paint_name(y, LANE_HEIGHT, node.as_str());
        let line = frame.rect(0.0, view.width, y + LANE_HEIGHT / 2.0 - 1.0, 2.0);
        let mut layer = Mesh::default();
        quad(&mut layer, line, thin(frame.tokens.good, 0.6));
        let lane = lanes.iter().find(|lane| lane.node == *node);
        for down in lane.iter().flat_map(|lane| &lane.down) {
            let rect = frame.rect(down.x, down.width, y + 2.0, LANE_HEIGHT - 4.0);
            let colour = if down.reason.is_none() { frame.tokens.waiting } else { frame.tokens.fault };
            quad(&mut layer, rect, frame.tokens.panel);
            quad(&mut layer, rect, thin(colour, 0.25));
            hatch(&mut layer, rect, 5.0, colour);
        }
        frame.painter.add(layer);
        for (k, down) in lane.iter().flat_map(|lane| &lane.down).enumerate() {
            let rect = frame.rect(down.x, down.width, y + 2.0, LANE_HEIGHT - 4.0);
            let status = if down.reason.is_none() { "paused" } else { "down" };
            frame.paint_label(rect, &[status], frame.tokens.text);
            mark(frame.ui, rect, ("down", *node, k), &format!("{node} {status}"));
        }
    }
    top + nodes.len() as f32 * LANE_HEIGHT + 2.0
}

/// Paints the outcomes of sent records.
pub fn paint_operations(frame: &Frame, columns: &[OperationColumn], top: f32) -> f32 {
    let height = LANE_HEIGHT * 2.0;
    frame.paint_name(top, height, "clients: ok, fail, ?");
    let peak = columns.iter().map(|column| column.acked.max(column.failed + column.unknown)).max().unwrap_or(1).max(1);
    let mut layer = Mesh::default();
    let middle = top + height * 0.6;
    for column in columns {
        let bar_height =
            |count: u32, room: f32| if count == 0 { 0.0 } else { (count as f32 / peak as f32 * room).max(1.5) };
        let ok = bar_height(column.acked, height * 0.55);
        quad(&mut layer, frame.rect(column.x, column.width, middle - ok, ok), frame.tokens.good);
        let unknown = bar_height(column.unknown, height * 0.35);
        quad(&mut layer, frame.rect(column.x, column.width, middle + 1.0, unknown), frame.tokens.waiting);
        let failed = bar_height(column.failed, height * 0.35);
        quad(&mut layer, frame.rect(column.x, column.width, middle + 1.0 + unknown, failed), frame.tokens.fault);
    }
    frame.painter.add(layer);
    frame.painter.hline(frame.area.x_range(), middle + 0.5, Stroke::new(0.7, frame.tokens.line));
    top + height
}
