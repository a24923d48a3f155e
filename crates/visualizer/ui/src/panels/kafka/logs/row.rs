//! Paints one replica's row: its name and role, its leader epochs, and the marks around its cells.

use egui::epaint::Mesh;
use egui::{Align2, Color32, Pos2, Rangef, Rect, Shape, Stroke, StrokeKind, Vec2};

use super::cells;
use super::frame::{Frame, HEADER_HEIGHT, tiny};
use crate::app::command::Command;
use crate::layout::{ReplicaRow, Standing};
use crate::model::Severity;
use crate::panels::{body, crown, hatch, mark, severity_colour, small};
use crate::theme::thin;

pub(super) fn paint(frame: &Frame, row: &ReplicaRow, top: f32, commands: &mut Vec<Command>) {
    paint_header(frame, row, top, commands);
    let cells_top = top + HEADER_HEIGHT + frame.heights.epochs;
    let band = Rangef::new(cells_top, cells_top + frame.heights.cells);
    if frame.heights.epochs > 0.0 {
        paint_epochs(frame, row, band.min);
    }
    cells::paint(frame, row, band, commands);
    paint_ghosts(frame, row, band.max, commands);
    paint_divergence(frame, row, band);
    paint_marks(frame, row, band);
}

fn paint_header(frame: &Frame, row: &ReplicaRow, top: f32, commands: &mut Vec<Command>) {
    let (tokens, painter, area) = (frame.scene.tokens, &frame.painter, frame.area);
    let (y, colour) = (top + HEADER_HEIGHT / 2.0, tokens.broker(row.broker));
    let name = painter.text(Pos2::new(area.left() + 17.0, y), Align2::LEFT_CENTER, row.node, body(), colour);
    let sign = Pos2::new(area.left() + 7.0, y);
    if row.believes_leader || row.standing == Standing::Leader {
        crown(painter, sign, 12.0, true, colour);
    } else if row.preferred {
        crown(painter, sign, 11.0, false, colour);
    } else {
        painter.rect_filled(Rect::from_center_size(sign, Vec2::splat(7.0)), 1.0, colour);
    }
    let (role, severity) = row.role(frame.scene.model, &frame.scene.state);
    let role_colour = match severity {
        Severity::Normal if row.standing == Standing::Leader => tokens.text,
        Severity::Normal => tokens.muted,
        severity => severity_colour(tokens, severity),
    };
    let role_at = Pos2::new(name.right() + 8.0, y + 0.5);
    let role_rect = painter.text(role_at, Align2::LEFT_CENTER, &role, small(), role_colour);
    let end = format!("end offset {}", row.log_end);
    let both = format!("high watermark {}, {end}", row.high_watermark);
    let (at, room) = (Pos2::new(area.right() - 2.0, y + 0.5), area.right() - role_rect.right() - 12.0);
    frame.first_that_fits((at, Align2::RIGHT_CENTER), room, &[&both, &end], small(), tokens.muted);
    let label = format!(
        "{}: {role}, epoch {}, start offset {}, {both}, fsynced below {}",
        row.node, row.leader_epoch, row.log_start, row.recovery_point
    );
    let rect = Rect::from_x_y_ranges(area.x_range(), top..=top + HEADER_HEIGHT);
    if mark(frame.ui, rect, ("replica", row.broker), &label).on_hover_text(&label).clicked() {
        commands.push(Command::Node(row.node));
    }
}

fn paint_epochs(frame: &Frame, row: &ReplicaRow, bottom: f32) {
    for run in row.runs.iter().filter(|run| run.width > 30.0) {
        let epoch = format!("epoch {}", run.epoch);
        let leader = frame.scene.model.leader_of_epoch(frame.view.partition, run.epoch);
        let long = leader.map_or(epoch.clone(), |id| format!("{epoch}, when broker-{id} led"));
        let at = (Pos2::new(frame.area.left() + run.x + 1.0, bottom - 1.5), Align2::LEFT_BOTTOM);
        frame.first_that_fits(at, run.width - 4.0, &[&long, &epoch], tiny(), frame.scene.tokens.muted);
    }
}

/// Paints the records that the replica has truncated, below its cells.
fn paint_ghosts(frame: &Frame, row: &ReplicaRow, cells_bottom: f32, commands: &mut Vec<Command>) {
    let y = Rangef::new(cells_bottom + 2.0, cells_bottom + (frame.heights.footer - 1.0).clamp(5.0, 9.0));
    for (i, ghost) in row.ghosts.iter().enumerate() {
        let left = frame.area.left() + ghost.x;
        let rect = Rect::from_x_y_ranges(left..=left + ghost.width.max(3.0), y).intersect(frame.area);
        if !rect.is_positive() {
            continue;
        }
        let colour = thin(frame.epoch_colour(ghost.epoch), if ghost.fresh { 1.0 } else { 0.5 });
        let mut layer = Mesh::default();
        hatch(&mut layer, rect, 4.0, colour);
        frame.painter.add(layer);
        frame.painter.hline(rect.x_range(), rect.center().y, Stroke::new(1.0, frame.scene.tokens.text));
        if mark(frame.ui, rect, ("ghost", row.broker, i), &ghost.label).on_hover_text(&ghost.label).clicked() {
            commands.push(Command::Event(ghost.index));
        }
    }
}

/// Marks each range that differs from the leader with an outline, and a zigzag at its first offset.
fn paint_divergence(frame: &Frame, row: &ReplicaRow, band: Rangef) {
    const TEETH: usize = 5;
    let stroke = Stroke::new(1.5, frame.scene.tokens.violation);
    for (from, to) in &row.diverged {
        let (rect, x) = (frame.span(*from, *to, band), frame.x(*from));
        if rect.is_positive() {
            frame.painter.rect_stroke(rect, 0.0, stroke, StrokeKind::Middle);
        }
        if frame.is_visible(x) {
            let y = |i: usize| band.min + band.span() * i as f32 / TEETH as f32;
            let corner = |i: usize| Pos2::new(x + if i.is_multiple_of(2) { -2.0 } else { 2.0 }, y(i));
            frame.painter.add(Shape::line((0..=TEETH).map(corner).collect(), stroke));
        }
    }
}

/// Paints the ends of the log, its high watermark and the selected offset. No mark leaves the band of the cells and the
/// strip below it, so that none crosses a text.
fn paint_marks(frame: &Frame, row: &ReplicaRow, band: Rangef) {
    let (tokens, painter) = (frame.scene.tokens, &frame.painter);
    let ends = [Some(row.log_start).filter(|start| *start > 0), Some(row.log_end)];
    for x in ends.into_iter().flatten().map(|offset| frame.x(offset)).filter(|x| frame.is_visible(*x)) {
        painter.vline(x, band, Stroke::new(1.5, tokens.text));
    }
    if frame.x(row.log_end) <= frame.area.left() && row.log_end < frame.logs.end {
        let text = format!("\u{25c0} ends {} offsets earlier", frame.logs.end.saturating_sub(row.log_end));
        let at = Pos2::new(frame.area.left() + 17.0, band.center());
        painter.text(at, Align2::LEFT_CENTER, text, small(), tokens.muted);
    }
    let tip = Pos2::new(frame.x(row.high_watermark), band.max);
    if frame.is_visible(tip.x) {
        let triangle = vec![tip, tip + Vec2::new(4.0, 5.0), tip + Vec2::new(-4.0, 5.0)];
        painter.add(Shape::convex_polygon(triangle, tokens.text, Stroke::NONE));
    }
    if let Some(offset) = frame.selected.filter(|offset| frame.is_visible(frame.x(*offset))) {
        let left = frame.x(offset);
        let rect = Rect::from_x_y_ranges(left - 0.5..=left + frame.view.cell.max(2.0) - 0.5, band);
        painter.rect(rect, 0.0, Color32::TRANSPARENT, Stroke::new(1.5, tokens.cursor), StrokeKind::Middle);
    }
}
