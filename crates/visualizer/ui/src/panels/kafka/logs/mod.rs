//! Paints the replica logs of one partition, one above the other on one offset scale.

mod cells;
mod frame;
mod readers;
mod row;
mod ruler;
mod toolbar;

use egui::{Rect, Sense, Ui, Vec2};
use trace::Partition;

use self::frame::{Frame, Heights, RULER_HEIGHT};
use crate::app::command::Command;
use crate::app::view::LogCamera;
use crate::layout::{LogView, replica_logs};
use crate::panels::Scene;

/// Paints the panel.
pub fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let Some(partition) = scene.view.focus.partition else {
        ui.label("The trace names no partition.");
        return;
    };
    let selected = scene.view.focus.offset.filter(|_| !scene.view.playing);
    let view = visible_range(scene, ui, partition, selected);
    let logs = replica_logs(scene.model, &scene.state, scene.view.focus.event, &view);
    toolbar::show(scene, ui, &logs, commands);
    let lanes = readers::lanes(scene, &logs);
    let heights = Heights::fit(ui.available_height(), logs.rows.len(), readers::reserved_height(scene, partition));
    egui::ScrollArea::vertical().auto_shrink(false).show(ui, |ui| {
        let rows_end = RULER_HEIGHT + heights.row() * logs.rows.len() as f32;
        let height = (rows_end + readers::LANE_HEIGHT * lanes.len() as f32).max(ui.available_height());
        let (area, response) = ui.allocate_exact_size(Vec2::new(view.width, height), Sense::click_and_drag());
        handle_input(ui, &response, &view, area, commands);
        let frame = Frame { scene, ui, painter: ui.painter_at(area), logs: &logs, area, view, heights, selected };
        ruler::paint(&frame, commands);
        for (i, row) in logs.rows_by_broker().into_iter().enumerate() {
            row::paint(&frame, row, area.top() + RULER_HEIGHT + heights.row() * i as f32, commands);
        }
        readers::paint(&frame, &lanes, area.top() + rows_end);
    });
}

/// Chooses the visible offsets: those around the selected one, or else the end of the longest log, unless the user has
/// scrolled elsewhere.
fn visible_range(scene: &Scene, ui: &Ui, partition: Partition, selected: Option<i64>) -> LogView {
    let camera = scene.view.logs;
    let cell = camera.cell / LogCamera::default().cell * cells::natural_width(scene, ui, partition);
    let width = ui.available_width().max(40.0);
    let view = LogView { partition, first: camera.first, cell, width, graveyard: camera.graveyard }.stretched();
    if camera.follows { view.following(&scene.state, selected) } else { view }
}

fn handle_input(ui: &Ui, response: &egui::Response, view: &LogView, area: Rect, commands: &mut Vec<Command>) {
    if response.dragged() {
        commands.push(Command::LogFrom(view.first - f64::from(response.drag_delta().x / view.cell)));
    }
    let Some(pointer) = response.hover_pos() else { return };
    if response.clicked() {
        commands.push(Command::Offset(view.partition, view.offset_at(pointer.x - area.left()).max(0), None));
    }
    let zoom = ui.input(egui::InputState::zoom_delta);
    if zoom != 1.0 {
        commands.push(Command::LogZoom(zoom));
    }
    let scroll_x = ui.input(|input| input.smooth_scroll_delta.x);
    if scroll_x != 0.0 {
        commands.push(Command::LogFrom(view.first - f64::from(scroll_x / view.cell)));
    }
}
