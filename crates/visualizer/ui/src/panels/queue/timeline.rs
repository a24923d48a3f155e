//! Paints the depth chart of a queue on the timeline.

use egui::Rect;
use egui::epaint::Mesh;

use crate::layout::QueueLane;
use crate::panels::quad;
use crate::panels::timeline::frame::Frame;
use crate::theme::thin;

/// The height of the strip of dead letters below a depth chart.
const STRIP_HEIGHT: f32 = 3.0;

/// Stacks the ready messages on the unacknowledged ones, above a strip that marks dead letters. A depth of `scale` fills
/// the chart.
pub fn paint_depth(frame: &Frame, lane: &QueueLane, rect: Rect, scale: u64, summary: &str) {
    let (tokens, base) = (frame.tokens, rect.bottom() - STRIP_HEIGHT);
    let width = rect.width() / lane.columns.len().max(1) as f32;
    let unit = (base - rect.top()) / scale as f32;
    let bar_height = |count: u64| if count == 0 { 0.0 } else { (count as f32 * unit).max(1.0) };
    let mut layer = Mesh::default();
    for (nth, column) in lane.columns.iter().enumerate() {
        let (x, unacked, ready) = (nth as f32 * width, bar_height(column.unacked), bar_height(column.ready));
        quad(&mut layer, frame.rect(x, width, base - unacked, unacked), tokens.good);
        quad(&mut layer, frame.rect(x, width, base - unacked - ready, ready), thin(tokens.kafka, 0.45));
        if column.dead_letters > 0 {
            quad(&mut layer, frame.rect(x, width, base + 0.5, STRIP_HEIGHT), tokens.waiting);
        }
    }
    frame.painter.add(layer);
    let response = frame.describe(rect, ("depth", lane.queue), &format!("depth of {}: {summary}", lane.queue));
    let hovered = response.hover_pos().and_then(|at| lane.columns.get(((at.x - rect.left()) / width) as usize));
    if let Some(it) = hovered {
        let text = format!("{} ready, {} unacknowledged, {} dead-lettered", it.ready, it.unacked, it.dead_letters);
        response.on_hover_text_at_pointer(text);
    }
}
