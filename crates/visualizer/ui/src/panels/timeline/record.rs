//! Paints the timeline lane of the selected record's life.

use egui::{Pos2, Rect, Stroke, Vec2};

use super::frame::{Frame, LANE_HEIGHT};
use super::messages::paint_cross;
use crate::app::command::Command;
use crate::layout::{View, format_time};
use crate::panels::record::{Step, steps_of};
use crate::panels::{Scene, mark};

/// A record that is read repeatedly can have more steps than this.
const MAX_STEPS: usize = 60;

/// Paints a dot for each step of the selected record and a cross for each loss. Paints nothing if no record is
/// selected.
pub fn ui(scene: &Scene, frame: &Frame, view: &View, top: f32, commands: &mut Vec<Command>) -> f32 {
    let Some(life) = &scene.life else { return top };
    paint_steps(scene, frame, view, (&life.record.to_string(), &steps_of(life)), top, commands)
}

/// Paints a lane with this name and these steps, unless there are none.
pub fn paint_steps(
    scene: &Scene,
    frame: &Frame,
    view: &View,
    (name, steps): (&str, &[Step]),
    top: f32,
    commands: &mut Vec<Command>,
) -> f32 {
    if steps.is_empty() {
        return top;
    }
    frame.paint_name(top, LANE_HEIGHT, name);
    let y = top + LANE_HEIGHT / 2.0;
    let x = |index: usize| frame.area.left() + view.x_of(scene.model, index);
    let ends = [steps.first(), steps.last()].map(|step| step.map_or(0.0, |step| x(step.index)));
    let [from, to] = ends.map(|x| x.clamp(frame.area.left(), frame.area.right()));
    frame.painter.hline(from..=to, y, Stroke::new(1.0, frame.tokens.muted));
    for (i, step) in steps.iter().take(MAX_STEPS).enumerate() {
        let at = Pos2::new(x(step.index), y);
        if !frame.area.x_range().contains(at.x) {
            continue;
        }
        match step.is_loss {
            true => paint_cross(frame.painter, at, frame.tokens.violation),
            false => drop(frame.painter.circle_filled(at, 2.5, frame.tokens.text)),
        }
        let event = &scene.model.events()[step.index];
        let label = format!("{} {} at {}", event.node, step.text, format_time(event.at));
        let response = mark(frame.ui, Rect::from_center_size(at, Vec2::splat(9.0)), ("life", i), &label);
        if response.on_hover_text(label).clicked() {
            commands.push(Command::Scrub(step.index));
        }
    }
    top + LANE_HEIGHT
}
