//! Paints the timeline lanes of programs and stubs: downtimes, output, requests and problems.

use egui::{Align2, Pos2, Rect, Vec2};
use trace::Name;

use super::cluster::paint_nodes;
use super::frame::{Frame, LANE_HEIGHT};
use crate::app::command::Command;
use crate::layout::{View, counts_by_column};
use crate::panels::{Scene, mark, severity_colour, severity_glyph, small};
use crate::theme::thin;

/// The width of a column of output lines or requests, in points.
const COLUMN_WIDTH: f32 = 3.0;

/// Paints a lane for each of these nodes.
pub fn ui(scene: &Scene, frame: &Frame, view: &View, nodes: &[Name], top: f32, commands: &mut Vec<Command>) -> f32 {
    if nodes.is_empty() {
        return top;
    }
    let lane_top = |lane: usize| top + lane as f32 * LANE_HEIGHT;
    for (lane, node) in nodes.iter().enumerate() {
        let Some(events) = scene.model.programs().activity.get(node) else { continue };
        let counts = counts_by_column(scene.model, view, (view.width / COLUMN_WIDTH) as usize, events);
        let (peak, width) = (counts.iter().copied().max().unwrap_or(0).max(1), view.width / counts.len() as f32);
        let column = |(i, count): (usize, &usize)| (i as f32 * width, width, (*count as f32 / peak as f32).sqrt());
        let colour = thin(frame.tokens.link, 0.6);
        frame.paint_columns(lane_top(lane), LANE_HEIGHT / 2.0, counts.iter().enumerate().map(column), colour);
    }
    let bottom = paint_nodes(scene, frame, view, nodes, top);
    for index in scene.model.programs().problems.iter().map(|index| *index as usize) {
        let (event, x) = (&scene.model.events()[index], view.x_of(scene.model, index));
        let Some(lane) = nodes.iter().position(|node| *node == event.node) else { continue };
        if !(0.0..=view.width).contains(&x) {
            continue;
        }
        let (at, severity) =
            (Pos2::new(frame.area.left() + x, lane_top(lane) + LANE_HEIGHT / 2.0), scene.model.severity(index));
        let rect = Rect::from_center_size(at, Vec2::splat(11.0));
        frame.painter.rect_filled(rect, 2.0, frame.tokens.panel);
        let colour = severity_colour(frame.tokens, severity);
        frame.painter.text(at, Align2::CENTER_CENTER, severity_glyph(severity), small(), colour);
        let label = format!("{} {}", event.node, scene.model.describe(event));
        if mark(frame.ui, rect, ("problem", index), &label).on_hover_text(&label).clicked() {
            commands.push(Command::Event(index));
        }
    }
    bottom
}
