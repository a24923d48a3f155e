//! Paints the offset scale above the replica logs, with a skull at each lost record.

use egui::{Align2, Pos2, Rect, Stroke, Vec2};

use super::frame::{Frame, RULER_HEIGHT, tiny};
use crate::app::command::Command;
use crate::panels::mark;

/// The least distance between two labels, in points.
const MIN_TICK_DISTANCE: f32 = 80.0;

pub(super) fn paint(frame: &Frame, commands: &mut Vec<Command>) {
    let skulls = paint_lost_records(frame, commands);
    let (tokens, top) = (frame.scene.tokens, frame.area.top());
    let min_step = f64::from(MIN_TICK_DISTANCE / frame.view.cell);
    let mut steps = (0..10).flat_map(|power| [1, 2, 5].map(|digit| digit * 10i64.pow(power)));
    let Some(step) = steps.find(|step| *step as f64 >= min_step) else { return };
    let first = frame.logs.first.div_euclid(step) * step;
    let offsets = (0..=(frame.logs.last - first) / step).map(|n| first + n * step);
    for (i, offset) in offsets.filter(|offset| frame.is_visible(frame.x(*offset))).enumerate() {
        let x = frame.x(offset);
        let obstacle = skulls.iter().find(|skull| skull.right() > x).map_or(frame.area.right(), Rect::left);
        let number = offset.to_string();
        let named = if i == 0 { format!("offset {number}") } else { number.clone() };
        let at = (Pos2::new(x + 3.0, top + 6.0), Align2::LEFT_CENTER);
        let room = (obstacle - x).min(step as f32 * frame.view.cell) - 5.0;
        if frame.first_that_fits(at, room, &[&named, &number], tiny(), tokens.muted).is_some() {
            frame.painter.vline(x, top + 1.0..=top + 11.0, Stroke::new(1.0, tokens.line));
        }
    }
}

/// Marks acknowledged records that are missing from the leader's log. Returns the marks from left to right.
fn paint_lost_records(frame: &Frame, commands: &mut Vec<Command>) -> Vec<Rect> {
    let mut skulls: Vec<Rect> = Vec::new();
    for cell in &frame.logs.lost {
        let x = frame.x(cell.offset);
        if !frame.is_visible(x) || skulls.last().is_some_and(|last| x < last.left() + 12.0) {
            continue;
        }
        let size = Vec2::new(frame.view.cell.max(14.0), RULER_HEIGHT);
        let rect = Rect::from_min_size(Pos2::new(x, frame.area.top()), size);
        paint_skull(frame, rect.center());
        skulls.push(rect);
        let label = format!("offset {} was acknowledged and is lost", cell.offset);
        let brokers: Vec<String> = cell.on.iter().map(|id| format!("broker-{id}")).collect();
        let on =
            if brokers.is_empty() { "no replica has it".into() } else { format!("only on {}", brokers.join(", ")) };
        if mark(frame.ui, rect, ("lost", cell.offset), &label).on_hover_text(format!("{label}; {on}")).clicked() {
            commands.push(Command::Event(cell.acked));
        }
    }
    skulls
}

fn paint_skull(frame: &Frame, at: Pos2) {
    let (painter, tokens) = (&frame.painter, frame.scene.tokens);
    painter.circle_filled(at - Vec2::new(0.0, 1.5), 5.0, tokens.violation);
    painter.rect_filled(Rect::from_center_size(at + Vec2::new(0.0, 3.0), Vec2::new(6.0, 5.0)), 1.0, tokens.violation);
    for dx in [-2.0, 2.0] {
        painter.circle_filled(at + Vec2::new(dx, -1.5), 1.4, tokens.panel);
    }
}
