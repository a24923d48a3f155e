//! Paints the short timeline of the layout Watch, which fills its panel without scrolling.

use std::mem::discriminant;

use egui::{Sense, Ui};

use super::axis::{RULER_HEIGHT, handle_input, paint_background, paint_foreground};
use super::frame::{Frame, drag_scale, lane_area};
use super::memory::Pair;
use super::row::paint_row;
use crate::app::command::Command;
use crate::layout::timeline::rows::{Options, Rows};
use crate::layout::timeline::stack::{Slot, describe_omitted, fold_constant, interleave, trim};
use crate::layout::{Axis, View};
use crate::model::Model;
use crate::panels::{Scene, body, small};

/// The least and the greatest height of a row, in points.
const ROW_HEIGHTS: [f32; 2] = [14.0, 32.0];
/// The room between faults, services and leaders, if the panel has any to spare.
const SECTION_GAP: f32 = 4.0;
/// From this height on, rows have the larger font.
const LARGE_FONT_HEIGHT: f32 = 20.0;

/// Paints the faults, each service's waits, the groups, and the leaders of partitions or queues.
pub fn overview(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    paint(scene, ui, "overview", commands, |view, options| Rows::overview(scene.model, view, options));
}

/// Paints the overviews of two runs on one time axis.
pub(crate) fn overview_of_both(
    scene: &Scene,
    second: &Model,
    names: &[String; 2],
    ui: &mut Ui,
    commands: &mut Vec<Command>,
) {
    // The cache knows only the first model.
    let kind = format!("overview with {:p}, {}", second, second.len());
    paint(scene, ui, &kind, commands, |view, options| {
        let of_second = View { width: view.width, ..view.on(scene.model, Axis::Time).on(second, view.axis) };
        let (left, right) = (Rows::overview(scene.model, view, options), Rows::overview(second, &of_second, options));
        Rows { all: interleave([&left.all, &right.all], names), ..left }
    });
}

fn paint(
    scene: &Scene,
    ui: &mut Ui,
    kind: &str,
    commands: &mut Vec<Command>,
    build: impl FnOnce(&View, &Options) -> Rows,
) {
    let (rect, response) = ui.allocate_exact_size(ui.available_size().max(egui::Vec2::ZERO), Sense::click_and_drag());
    let mut pair = Pair::recall(ui, kind);
    let area = lane_area(ui, rect, &body(), pair.names());
    let view = View { width: area.width(), ..scene.view.timeline };
    let rows = pair.rows(scene, ui, view, |options| build(&view, options));
    handle_input(scene, ui, &response, &view, area, commands);

    let room = rect.height() - RULER_HEIGHT - 2.0;
    let capacity = (room / ROW_HEIGHTS[0]) as usize;
    let mut slots = pair.slots(&rows);
    let mut removed = fold_constant(&mut slots);
    let is_trimmed = slots.len() > capacity || rows.omitted > 0 || !removed.is_empty();
    removed.extend(trim(&mut slots, capacity.saturating_sub(usize::from(is_trimmed))));
    let room = room - if is_trimmed { ROW_HEIGHTS[0] } else { 0.0 };
    let gaps = slots.windows(2).filter(|pair| starts_section(&pair[0], &pair[1])).count() as f32;
    let gap = ((room - ROW_HEIGHTS[0] * slots.len() as f32) / gaps.max(1.0)).floor().clamp(0.0, SECTION_GAP);
    let room = room - gap * gaps;
    let height = (room / slots.len().max(1) as f32).floor().clamp(ROW_HEIGHTS[0], ROW_HEIGHTS[1]);

    let painter = ui.painter_at(rect);
    let mut top = rect.top() + RULER_HEIGHT + 2.0;
    let frame = Frame {
        ui,
        painter: &painter,
        tokens: scene.tokens,
        area: area.with_max_y(top + height * slots.len() as f32 + gap * gaps),
        left: rect.left(),
        font: if height >= LARGE_FONT_HEIGHT { body() } else { small() },
        has_clickable_bars: false,
        nanos_per_point: drag_scale(scene, ui, area),
    };
    paint_background(&frame, &view, &rows, commands);
    for (position, slot) in slots.iter().enumerate() {
        if position > 0 && starts_section(&slots[position - 1], slot) {
            top += gap;
        }
        top = paint_row(&frame, &Slot { height, ..*slot }, top, commands);
    }
    if let Some(text) = describe_omitted(&removed, rows.omitted, scene.model.terms().partition) {
        let rect = frame.paint_line(top, ROW_HEIGHTS[0], &text, scene.tokens.muted);
        frame.describe(rect, "omitted", &text).on_hover_text("Select one on the map, or switch to the layout Events.");
    }
    paint_foreground(scene, &frame, &view, &rows.phases);
    pair.store(ui, 0.0);
}

fn starts_section(previous: &Slot, slot: &Slot) -> bool {
    discriminant(&previous.row.section) != discriminant(&slot.row.section)
}
