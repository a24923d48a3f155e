//! Paints a lesson's large rows of records, with a frame around the part that it explains and its text below that.

use egui::{Align, Layout, Rect, RichText, Shape, Stroke, StrokeKind, Ui, UiBuilder, pos2, vec2};

use crate::app::lessons::{Part, Text};
use crate::layout::topics::{Cell, CellState, Heading, Line};
use crate::panels::Scene;
use crate::panels::topics::LINE_HEIGHT;
use crate::panels::topics::row::{self, RowStyle};
use crate::typography::{Bold, size};

/// The width of a row with ten records, before it is enlarged. All lengths are in points.
const ROW_WIDTH: f32 = 720.0;
const MAX_ZOOM: f32 = 1.9;
/// The rows of the experiment that adds a partition.
const MAX_ROWS: f32 = 4.0;
const HEADING_HEIGHT: f32 = 84.0;
const TEXT_WIDTH: f32 = 680.0;
const TEXT_HEIGHT: f32 = 170.0;
/// The height of the arrow from the text to the frame.
const ARROW: f32 = 14.0;

pub(super) fn ui(scene: &Scene, part: Part, text: &str, ui: &mut Ui) {
    let is_stacked = super::is_narrow(ui);
    let room = ui.available_size() - vec2(if is_stacked { 16.0 } else { 48.0 }, 24.0);
    let zoom_for_height = (room.y - HEADING_HEIGHT - TEXT_HEIGHT) / (MAX_ROWS * LINE_HEIGHT);
    let zoom = (room.x / ROW_WIDTH).min(zoom_for_height).clamp(1.0, MAX_ZOOM);
    let size = vec2(ROW_WIDTH * zoom, HEADING_HEIGHT + MAX_ROWS * LINE_HEIGHT * zoom + TEXT_HEIGHT).min(room);
    // Stacked rows are higher, and need the whole window.
    let size = if is_stacked { room } else { size };
    egui::ScrollArea::vertical().auto_shrink(false).show(ui, |ui| {
        let corner = pos2(ui.max_rect().center().x - size.x / 2.0, ui.max_rect().top() + (room.y - size.y) / 2.0);
        let area = Rect::from_min_size(corner, size.max(egui::Vec2::ZERO));
        let style = RowStyle { zoom, is_stacked, lesson: Some(part) };
        ui.scope_builder(UiBuilder::new().max_rect(area), |ui| show(scene, (part, style), text, ui));
    });
}

fn show(scene: &Scene, (part, style): (Part, RowStyle), text: &str, ui: &mut Ui) {
    let (at, contents, area) = (scene.instant(), &scene.model.layouts().contents, ui.max_rect());
    let row_height = LINE_HEIGHT * if style.is_stacked { 1.9 } else { style.zoom };
    let mut frames: Vec<Rect> = Vec::new();
    ui.spacing_mut().item_spacing.y = 0.0;
    for (index, line) in (contents.lines)(at).into_iter().enumerate() {
        match line {
            Line::Heading(source, reader) => {
                ui.scope(|ui| show_heading(scene, (contents.heading)(at, source, reader), part, ui));
                ui.add_space(if style.zoom > 1.0 { 22.0 } else { 10.0 });
            }
            Line::Row(channel, reader) => {
                let (_, rect) = ui.allocate_space(vec2(area.width(), row_height));
                let ui = ui.new_child(UiBuilder::new().max_rect(rect).id_salt(index));
                let row = (contents.row)(at, channel, reader, style.room(rect.width()));
                let columns = row::paint(scene, &row, style, &ui, &mut Vec::new());
                frames.push(match part {
                    Part::Topic => columns.cells,
                    Part::Records => columns.name | columns.cells,
                    Part::Progress => columns.cells | columns.reader,
                    Part::Owners => columns.reader,
                    Part::Leaders if row.cells.iter().any(|cell| matches!(cell, Cell::Lost(_))) => {
                        columns.name | columns.cells
                    }
                    Part::Leaders => columns.name,
                });
            }
        }
    }
    let Some(whole) = frames.iter().copied().reduce(Rect::union) else { return };
    let frame = |rect: Rect| {
        ui.painter().rect_stroke(rect, 10.0, Stroke::new(2.5, scene.tokens.link), StrokeKind::Middle);
    };
    if style.is_stacked {
        // One frame around the same part of all rows would cross the other parts between them.
        frames.into_iter().for_each(|rect| frame(rect.expand2(vec2(3.0, 0.0))));
    } else {
        frame(whole.expand(6.0));
    }
    let above_text = whole.with_max_y((whole.bottom() + 6.0).max(ui.cursor().top()));
    show_text(scene, text, above_text, area.expand(6.0), ui);
}

fn show_heading(scene: &Scene, heading: Heading, part: Part, ui: &mut Ui) {
    let tokens = scene.tokens;
    let language = scene.view.language.as_str();
    let word = |text: Text| RichText::new(text.get(language)).size(size::LARGE).color(tokens.muted);
    ui.spacing_mut().item_spacing = vec2(10.0, 4.0);
    ui.spacing_mut().interact_size.y = 24.0;
    ui.style_mut().wrap_mode = Some(egui::TextWrapMode::Extend);
    ui.horizontal_wrapped(|ui| {
        ui.label(RichText::new("shop").size(size::TITLE));
        ui.label(word(Text("writes to \u{2192}", "쓰기 \u{2192}")));
        ui.label(RichText::new(heading.title).size(size::TITLE).bold());
        ui.label(word(Text("\u{2192} is read by", "\u{2192} 읽기")));
        for member in heading.members {
            let colour = if member.is_trouble { tokens.waiting } else { tokens.text };
            ui.label(RichText::new(member.text).size(size::TITLE).color(colour));
        }
    });
    let mut states = if part < Part::Progress {
        vec![(CellState::Done, Text("read", "읽음"))]
    } else {
        vec![
            (CellState::Done, Text("committed", "커밋됨")),
            (CellState::Delivered, Text("read, not committed", "읽음, 커밋 전")),
        ]
    };
    states.push((CellState::Waiting, Text("unread", "읽지 않음")));
    if part == Part::Leaders {
        states.push((CellState::Unreplicated, Text("not copied yet", "복제 전")));
    }
    let states: Vec<_> = states.into_iter().map(|(state, text)| (state, text.get(language))).collect();
    ui.horizontal_wrapped(|ui| row::legend(scene, &states, size::BODY, ui));
}

/// Paints `text` in a box below `framed`, with an arrow to it.
fn show_text(scene: &Scene, text: &str, framed: Rect, area: Rect, ui: &mut Ui) {
    let tokens = scene.tokens;
    // A small window gets smaller text in a wider box.
    let is_small = super::is_narrow(ui) || ui.ctx().content_rect().height() < 620.0;
    let (font, line_height, margin) = if is_small { (size::LARGE, 20.0, 10.0) } else { (size::TITLE, 26.0, 16.0) };
    let width = if is_small { area.width() } else { TEXT_WIDTH.min(area.width()) };
    let left = (framed.center().x - width / 2.0).min(area.right() - width).max(area.left());
    let top = framed.bottom() + ARROW + 2.0;
    let rect = Rect::from_min_size(pos2(left, top), vec2(width, TEXT_HEIGHT));
    let frame = egui::Frame::NONE.fill(tokens.selected).corner_radius(10.0).inner_margin(margin);
    ui.scope_builder(UiBuilder::new().max_rect(rect).layout(Layout::top_down(Align::Min)), |ui| {
        frame.show(ui, |ui| {
            ui.set_width(ui.available_width());
            ui.label(RichText::new(text).size(font).line_height(Some(line_height)));
        });
    });
    let x = framed.center().x;
    let arrow = vec![pos2(x, top - ARROW), pos2(x + ARROW, top + 1.0), pos2(x - ARROW, top + 1.0)];
    ui.painter().add(Shape::convex_polygon(arrow, tokens.selected, Stroke::NONE));
}
