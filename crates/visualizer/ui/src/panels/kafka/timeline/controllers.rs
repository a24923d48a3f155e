//! Paints the timeline lane of the active controller.

use egui::{Stroke, StrokeKind};
use trace::Name;

use crate::app::command::Command;
use crate::layout::{Span, View, controller_lane};
use crate::model::ControllerSpan;
use crate::panels::timeline::frame::{Block, Frame, LANE_HEIGHT, paint_gap};
use crate::panels::{Scene, mark};

/// Paints each controller's term, and the periods with no controller or several.
pub fn ui(scene: &Scene, frame: &Frame, view: &View, top: f32, commands: &mut Vec<Command>) -> f32 {
    let lane = controller_lane(scene.model, view);
    if lane.blocks.is_empty() {
        return top;
    }
    if !frame.is_visible(top, LANE_HEIGHT) {
        return top + LANE_HEIGHT;
    }
    frame.paint_name(top, LANE_HEIGHT, "controller");
    for gap in &lane.gaps {
        let label = format!("no controller for {:.1} s", gap.lasted as f64 / 1e9);
        paint_gap(frame, gap, top, &["no controller", ""], &label, commands);
    }
    let block = |(controller, span): &(ControllerSpan, Span)| Block {
        x: span.x,
        width: span.width,
        fill: frame.tokens.epoch(controller.epoch),
        labels: [format!("{} e{}", controller.node, controller.epoch), number(controller.node).to_owned()],
    };
    frame.paint_blocks(top, &lane.blocks.iter().map(block).collect::<Vec<_>>(), &lane.overlaps);
    for (controller, span) in &lane.blocks {
        let rect = frame.rect(span.x, span.width - 1.0, top + 1.0, LANE_HEIGHT - 3.0);
        let label = format!("{} is the active controller in epoch {}", controller.node, controller.epoch);
        if mark(frame.ui, rect, ("controller", span.index), &label).on_hover_text(&label).clicked() {
            commands.push(Command::Event(span.index));
        }
    }
    for overlap in &lane.overlaps {
        let rect = frame.rect(overlap.x, overlap.width, top, LANE_HEIGHT - 1.0);
        frame.painter.rect_stroke(rect, 0.0, Stroke::new(1.5, frame.tokens.waiting), StrokeKind::Inside);
        let label = format!("two active controllers for {:.1} s", overlap.lasted as f64 / 1e9);
        frame.paint_label(rect, &["two controllers", "two"], frame.tokens.text);
        mark(frame.ui, rect, ("two controllers", overlap.index), &label).on_hover_text(&label);
    }
    top + LANE_HEIGHT
}

/// The number in a node's name: `3` for `broker-3`.
fn number(node: Name) -> &'static str {
    let name = node.as_str();
    name.rsplit_once('-').map_or(name, |(_, number)| number)
}
