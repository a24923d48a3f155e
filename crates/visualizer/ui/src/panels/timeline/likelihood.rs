//! Paints the timeline lane that shows when the run's failure became likely.

use egui::{Pos2, Rect, Shape, Stroke};

use super::frame::{Frame, LANE_HEIGHT};
use crate::app::command::Command;
use crate::layout::{View, format_time};
use crate::model::{LikelyJump, LikelyPoint};
use crate::panels::{Scene, mark};
use crate::theme::thin;

const HEIGHT: f32 = LANE_HEIGHT * 2.0;

/// Paints two curves from 0 to 100 %: solid with the later faults, dashed without them.
pub fn ui(scene: &Scene, frame: &Frame, view: &View, top: f32, commands: &mut Vec<Command>) -> f32 {
    let Some(likelihood) = scene.likelihood else { return top };
    if !frame.is_visible(top, HEIGHT) {
        return top + HEIGHT + 2.0;
    }
    frame.paint_name(top, HEIGHT, "likely to fail");
    let (bottom, full_height) = (top + HEIGHT - 2.0, HEIGHT - 4.0);
    let to_screen = |at: u64, share: f64| {
        Pos2::new(frame.area.left() + view.x_at_time(scene.model, at), bottom - share as f32 * full_height)
    };
    let clipped = frame.painter.with_clip_rect(frame.area.intersect(frame.painter.clip_rect()));
    let curve = |share: fn(&LikelyPoint) -> f64| {
        likelihood.points.iter().map(|it| to_screen(it.at_ns, share(it))).collect::<Vec<_>>()
    };
    for jump in &likelihood.jumps {
        let rect = jump_rect(scene, frame, view, jump, top);
        clipped.rect_filled(rect, 0.0, thin(frame.tokens.waiting, 0.35));
    }
    clipped.hline(frame.area.x_range(), bottom, Stroke::new(0.7, frame.tokens.line));
    clipped.add(Shape::line(curve(|it| it.with_later_faults), Stroke::new(1.6, frame.tokens.violation)));
    let without = curve(|it| it.without_later_faults);
    clipped.extend(Shape::dashed_line(&without, Stroke::new(1.3, frame.tokens.text), 4.0, 3.0));
    for (number, jump) in likelihood.jumps.iter().enumerate() {
        let rect = jump_rect(scene, frame, view, jump, top).intersect(frame.area);
        if !rect.is_positive() {
            continue;
        }
        let label = describe_jump(&likelihood.signature, jump);
        if mark(frame.ui, rect, ("likelihood", number), &label).on_hover_text(&label).clicked() {
            commands.push(Command::Event(scene.model.index_at(jump.to_ns)));
        }
    }
    top + HEIGHT + 2.0
}

fn jump_rect(scene: &Scene, frame: &Frame, view: &View, jump: &LikelyJump, top: f32) -> Rect {
    let [from, to] = [jump.from_ns, jump.to_ns].map(|at| frame.area.left() + view.x_at_time(scene.model, at));
    Rect::from_min_max(Pos2::new(from, top), Pos2::new(to.max(from + 4.0), top + HEIGHT))
}

fn describe_jump(signature: &str, jump: &LikelyJump) -> String {
    let share = |share: f64| format!("{:.0} %", share * 100.0);
    let mut label = format!(
        "{signature} became likely: {} at {}, {} at {}",
        share(jump.before),
        format_time(jump.from_ns),
        share(jump.after),
        format_time(jump.to_ns)
    );
    if !jump.faults.is_empty() {
        label += &format!("\nmeanwhile: {}", jump.faults.join(", "));
    }
    label
}
