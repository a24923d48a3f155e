//! Paints the contents of one replica's log: a bar for each leader epoch, or a cell for each record and marker.

use egui::epaint::Mesh;
use egui::{Align2, Color32, Pos2, Rangef, Rect, Stroke, StrokeKind, Ui, Vec2};
use trace::Partition;

use super::frame::{Frame, tiny};
use crate::app::command::Command;
use crate::app::fonts;
use crate::app::view::LogCamera;
use crate::layout::{Cell, Detail, ReplicaRow, Standing};
use crate::model::RecordId;
use crate::panels::{Scene, hatch, mark, quad};
use crate::theme::thin;

/// The limit on labelled cells in a row. More would be unreadable and slow to draw.
const MAX_CELLS: usize = 1500;
const LINE_HEIGHT: f32 = 11.0;
/// The space beside a cell's text, including the gap to the next cell, in points.
const PADDING: f32 = 5.0;
/// The width of a cell that has room for `commit` and `aborted`.
const TRANSACTION_WIDTH: f32 = 41.0;
/// Keys that need wider cells than this are shown only after zooming in.
const MAX_NATURAL_WIDTH: f32 = 64.0;
/// The width from which the start of a long key or value says enough to be shown.
const ELISION_WIDTH: f32 = 70.0;

/// The width of a cell before any zoom: enough for the partition's keys and markers, so that they are not cut.
pub(super) fn natural_width(scene: &Scene, ui: &Ui, partition: Partition) -> f32 {
    let has_markers = scene.model.transactions().has_markers(partition);
    let least = if has_markers { TRANSACTION_WIDTH } else { LogCamera::default().cell };
    let Some(key) = scene.model.long_key(partition) else { return least };
    let key = fonts::start_of(key, 32);
    let (key, _) = fonts::readable(ui.ctx(), &key);
    let needed = ui.painter().layout_no_wrap(key.into_owned(), tiny(), Color32::PLACEHOLDER).size().x + PADDING + 1.0;
    if needed <= MAX_NATURAL_WIDTH { needed.ceil().max(least) } else { least }
}

pub(super) fn paint(frame: &Frame, row: &ReplicaRow, band: Rangef, commands: &mut Vec<Command>) {
    if frame.logs.detail != Detail::Text {
        paint_runs(frame, row, band);
        return;
    }
    for cell in row.cells.iter().take(MAX_CELLS) {
        let left = frame.area.left() + cell.x;
        let rect = Rect::from_x_y_ranges(left..=left + frame.view.cell - 1.0, band);
        paint_box(frame, row, cell, rect);
        if frame.area.x_range().expand(0.5).contains(rect.left()) && rect.right() <= frame.area.right() + 0.5 {
            paint_text(frame, row, cell, rect);
            handle_pointer(frame, row, cell, rect, commands);
        }
    }
}

fn paint_runs(frame: &Frame, row: &ReplicaRow, band: Rangef) {
    let mut layer = Mesh::default();
    for run in &row.runs {
        let left = frame.area.left() + run.x;
        // The gap separates two epochs of one leader.
        let rect = Rect::from_x_y_ranges(left..=left + (run.width - 1.0).max(0.5), band);
        let strength = if row.standing == Standing::Offline { 0.35 } else { 0.8 };
        quad(&mut layer, rect, thin(frame.epoch_colour(run.epoch), strength));
    }
    if frame.logs.detail == Detail::Quads {
        for x in (frame.logs.first..frame.logs.last.min(row.log_end)).map(|offset| frame.x(offset)) {
            quad(&mut layer, Rect::from_x_y_ranges(x - 1.0..=x, band), frame.scene.tokens.panel);
        }
    }
    frame.painter.add(layer);
}

/// A record is a box, hollow above the high watermark and with a hatched edge once aborted. A marker is rounded.
fn paint_box(frame: &Frame, row: &ReplicaRow, cell: &Cell, rect: Rect) {
    let (tokens, painter) = (frame.scene.tokens, &frame.painter);
    if let Some(commits) = cell.marker {
        let stroke = Stroke::new(1.0, if commits { tokens.absent } else { tokens.waiting });
        painter.rect_stroke(rect.shrink2(Vec2::new(0.5, 0.0)), 8.0, stroke, StrokeKind::Inside);
        return;
    }
    let strength = if row.standing == Standing::Offline { 0.45 } else { 1.0 };
    let colour = frame.epoch_colour(cell.epoch);
    let mut layer = Mesh::default();
    let edge = rect.with_max_y(rect.top() + if rect.height() >= 18.0 { 3.0 } else { 1.5 });
    if cell.aborted {
        quad(&mut layer, rect, tokens.raised);
        hatch(&mut layer, edge, 4.0, tokens.waiting);
    } else {
        if cell.committed {
            quad(&mut layer, rect, thin(tokens.tinted_bar(colour).0, strength));
        } else {
            painter.rect_stroke(rect, 0.0, Stroke::new(1.0, thin(colour, 0.6 * strength)), StrokeKind::Inside);
        }
        quad(&mut layer, edge, thin(colour, strength));
    }
    painter.add(layer);
}

/// Writes as many of the cell's offset, key and value as fit. The ruler has the offset too, so the key comes first.
fn paint_text(frame: &Frame, row: &ReplicaRow, cell: &Cell, rect: Rect) {
    let tokens = frame.scene.tokens;
    let is_faded = row.standing == Standing::Offline || cell.aborted || cell.marker.is_some();
    let colour = if is_faded { tokens.muted } else { tokens.text };
    let room = rect.width() + 1.0 - PADDING;
    let lay_out = |text: &str, colour| {
        let text = fonts::start_of(text, if room >= ELISION_WIDTH { (room / 5.5) as usize } else { 32 });
        let galley = frame.painter.layout_no_wrap(fonts::readable(frame.ui.ctx(), &text).0.into(), tiny(), colour);
        (!text.is_empty() && galley.size().x <= room).then_some(galley)
    };
    let outcome = match (cell.marker, cell.aborted) {
        (Some(true), _) => Some(("commit", "\u{2714}", colour)),
        (Some(false), _) => Some(("abort", "\u{2716}", tokens.waiting)),
        (None, true) => Some(("aborted", "\u{d7}", tokens.waiting)),
        (None, false) => None,
    };
    let outcome = outcome.and_then(|(word, sign, colour)| lay_out(word, colour).or_else(|| lay_out(sign, colour)));
    let key = cell.text.as_ref().and_then(|text| lay_out(&text.key, colour));
    let value = cell.text.as_ref().filter(|_| room >= ELISION_WIDTH).and_then(|text| lay_out(&text.value, colour));
    let mut lines: Vec<_> = [outcome, key, value].into_iter().flatten().collect();
    let capacity = (((rect.height() - 2.0) / LINE_HEIGHT) as usize).max(1);
    lines.truncate(capacity.saturating_sub(1).max(1));
    if lines.len() < capacity {
        lines.splice(0..0, lay_out(&cell.offset.to_string(), colour));
    }
    let top = rect.center().y + 1.0 - LINE_HEIGHT * lines.len() as f32 / 2.0;
    for (i, galley) in lines.into_iter().enumerate() {
        let centre = Pos2::new(rect.center().x, top + LINE_HEIGHT * (i as f32 + 0.5));
        frame.painter.galley(Align2::CENTER_CENTER.anchor_size(centre, galley.size()).min, galley, colour);
    }
}

fn handle_pointer(frame: &Frame, row: &ReplicaRow, cell: &Cell, rect: Rect, commands: &mut Vec<Command>) {
    let marker = cell.end_of_transaction().map_or(String::new(), |word| format!(", {word} marker"));
    let label = format!("{} offset {}{marker}{}", row.node, cell.offset, cell.flaws());
    let response = mark(frame.ui, rect, ("cell", row.broker, cell.offset), &label).on_hover_ui(|ui| {
        ui.label(cell.label(row.node));
        if let Some(text) = &cell.text {
            let (key, _) = fonts::readable(ui.ctx(), &text.key);
            let (value, has_missing_glyphs) = fonts::readable(ui.ctx(), &text.value);
            ui.label(format!(
                "key {key}\nvalue {value}\ntimestamp {} ms\nrecord {} of {}\ncrc {:08x}",
                text.timestamp, text.sequence, text.producer, cell.crc
            ));
            if has_missing_glyphs {
                ui.label(fonts::ADVICE);
            }
        }
    });
    if response.clicked() {
        let record = cell.text.as_ref().map(|text| RecordId { producer: text.producer, sequence: text.sequence });
        commands.push(Command::Offset(frame.view.partition, cell.offset, record));
    }
}
