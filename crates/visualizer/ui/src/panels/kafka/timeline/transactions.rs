//! Paints the timeline lanes of transactions, with their outcomes and durations.

use egui::epaint::Mesh;

use crate::app::command::Command;
use crate::layout::TransactionLane;
use crate::panels::timeline::frame::{Frame, LANE_HEIGHT};
use crate::panels::{hatch, mark, quad};
use crate::theme::thin;

/// The limit on producer lanes. Up to four more are shown if that covers all producers.
const MAX_PRODUCERS: usize = 8;

/// Paints each producer's transactions.
pub fn ui(frame: &Frame, lanes: &[TransactionLane], mut top: f32, commands: &mut Vec<Command>) -> f32 {
    let shown = if lanes.len() <= MAX_PRODUCERS + 4 { lanes.len() } else { MAX_PRODUCERS };
    for lane in &lanes[..shown] {
        if frame.is_visible(top, LANE_HEIGHT) {
            paint_lane(frame, lane, top, commands);
        }
        top += LANE_HEIGHT;
    }
    if shown < lanes.len() {
        frame.paint_name(top, LANE_HEIGHT, &format!("and {} more", lanes.len() - shown));
        top += LANE_HEIGHT;
    }
    top
}

fn paint_lane(frame: &Frame, lane: &TransactionLane, top: f32, commands: &mut Vec<Command>) {
    frame.paint_name(top, LANE_HEIGHT, &format!("{} transactions", lane.id));
    for block in &lane.blocks {
        let rect = frame.rect(block.span.x, block.span.width.max(1.0), top + 1.0, LANE_HEIGHT - 3.0);
        let mut layer = Mesh::default();
        match block.committed {
            Some(true) => quad(&mut layer, rect, thin(frame.tokens.good, 0.45)),
            Some(false) => hatch(&mut layer, rect, 4.0, frame.tokens.fault),
            None => hatch(&mut layer, rect, 4.0, frame.tokens.waiting),
        }
        frame.painter.add(layer);
        let text = block.label();
        let short = match block.committed {
            Some(true) => "",
            Some(false) => "aborted",
            None => "open",
        };
        frame.paint_label(rect, &[&text, short], frame.tokens.text);
        let label = format!("transactions of {}: {text}", lane.id);
        if mark(frame.ui, rect, ("transaction", lane.id, block.span.index), &label).on_hover_text(&label).clicked() {
            commands.push(Command::Event(block.span.index));
        }
    }
}
