//! Paints one partition or queue: its leader, its records, and the progress of its reader.

use egui::{Align2, Color32, FontId, Rect, RichText, Sense, Stroke, StrokeKind, Ui, vec2};

use crate::app::command::Command;
use crate::app::fonts;
use crate::app::lessons::Part;
use crate::layout::topics::{Cell, CellState, Phrase, Row, Target};
use crate::layout::{Thing, grouped};
use crate::panels::{Scene, mark, whole_words};
use crate::theme::Tokens;
use crate::typography::size;

/// The widths of the name with the leader, of a cell, and of the progress with the owner. In points.
const NAME_WIDTH: f32 = 92.0;
const CELL_WIDTH: f32 = 42.0;
const READER_WIDTH: f32 = 196.0;

/// The size of a row, and how much of it is shown.
#[derive(Clone, Copy)]
pub(crate) struct RowStyle {
    pub zoom: f32,
    /// Whether the cells are below the name and the progress, in a row of twice the height.
    pub is_stacked: bool,
    /// In a lesson, the last part that has been explained. The later parts are hidden, and records cannot be clicked.
    pub lesson: Option<Part>,
}

/// The areas of a painted row.
pub(crate) struct Columns {
    pub name: Rect,
    pub cells: Rect,
    pub reader: Rect,
}

impl RowStyle {
    pub const PANEL: RowStyle = RowStyle { zoom: 1.0, is_stacked: false, lesson: None };

    /// The number of cells in a row of this width.
    pub fn room(self, width: f32) -> usize {
        let beside = if self.is_stacked { 0.0 } else { NAME_WIDTH + READER_WIDTH + 8.0 };
        ((width / self.zoom - beside) / CELL_WIDTH) as usize
    }

    fn shows(self, part: Part) -> bool {
        self.lesson.is_none_or(|last| part <= last)
    }

    fn font(self, size: f32) -> FontId {
        FontId::proportional(size * self.zoom)
    }

    /// Merges the states that a lesson has not explained yet into those that it has.
    fn simplify(self, state: CellState) -> CellState {
        match state {
            CellState::Delivered if !self.shows(Part::Progress) => CellState::Done,
            CellState::Unreplicated if !self.shows(Part::Leaders) => CellState::Waiting,
            state => state,
        }
    }
}

pub(crate) fn paint(scene: &Scene, row: &Row, style: RowStyle, ui: &Ui, commands: &mut Vec<Command>) -> Columns {
    let (tokens, painter, zoom) = (scene.tokens, ui.painter(), style.zoom);
    let rect = ui.max_rect().shrink2(vec2(0.0, 4.0 * zoom));
    let (upper, lower) = if style.is_stacked { rect.split_top_bottom_at_fraction(0.5) } else { (rect, rect) };
    // A lesson's frame fits between both halves.
    let lower = if style.is_stacked { lower.with_min_y(lower.top() + 4.0) } else { lower };
    let name = upper.with_max_x(rect.left() + (NAME_WIDTH - 6.0) * zoom);
    let reader = upper.with_min_x(rect.right() - READER_WIDTH * zoom);
    let between = rect.with_min_x(rect.left() + NAME_WIDTH * zoom).with_max_x(reader.left() - 8.0 * zoom);
    let cells = if style.is_stacked { lower } else { between };
    let write = |part: Part, area: Rect, line: f32, text: &str, colour| {
        if !style.shows(part) {
            return;
        }
        let font = style.font(size::BODY);
        let at = area.min + vec2(4.0, 11.0 + 18.0 * line) * zoom;
        let fitting = Some(whole_words(ui, text, &font, area.width() - 4.0)).filter(|it| !it.is_empty());
        let text = fitting.unwrap_or_else(|| fonts::end_of(text, (area.width() / zoom / 7.0) as usize).into_owned());
        painter.text(at, Align2::LEFT_CENTER, text, font, colour);
    };
    let leader = row.leader.map_or(format!("no {}", scene.model.terms().leader), |leader| leader.to_string());
    write(Part::Records, name, 0.0, &row.name, tokens.text);
    write(Part::Leaders, name, 1.0, &leader, row.leader.map_or(tokens.waiting, |leader| tokens.node(leader)));
    let colour = |phrase: &Phrase, normal| if phrase.is_trouble { tokens.waiting } else { normal };
    write(Part::Progress, reader, 0.0, &row.progress.text, colour(&row.progress, tokens.text));
    write(Part::Owners, reader, 1.0, &row.owner.text, colour(&row.owner, tokens.muted));
    let parts = [&leader, &row.progress.text, &row.owner.text].into_iter().filter(|part| !part.is_empty());
    let description = format!("row {}: {}", row.name, Vec::from_iter(parts.map(String::as_str)).join(", "));
    let response = mark(ui, reader, "reader", &description);
    if style.lesson.is_none() {
        response.on_hover_text(&description);
    }

    let left_of = |index: usize| cells.left() + index as f32 * CELL_WIDTH * zoom;
    for (index, cell) in row.cells.iter().enumerate() {
        let area = Rect::from_x_y_ranges(left_of(index)..=left_of(index + 1), cells.y_range());
        paint_cell(scene, (&row.name, cell), area.shrink2(vec2(1.5 * zoom, 0.0)), style, ui, commands);
    }
    if let Some(cursor) = row.cursor
        && style.shows(Part::Progress)
    {
        painter.vline(left_of(cursor), cells.y_range().expand(2.0), Stroke::new(2.5 * zoom, tokens.cursor));
    }
    Columns { name, cells, reader }
}

/// The fill, the outline and the text colour of a cell. The outline keeps the states apart without their colours.
fn look(state: CellState, tokens: &Tokens) -> (Color32, Stroke, Color32) {
    match state {
        CellState::Done => (tokens.raised, Stroke::NONE, tokens.muted),
        CellState::Delivered => (tokens.selected, Stroke::new(2.0, tokens.link), tokens.text),
        CellState::Waiting => (tokens.tinted_bar(tokens.good).0, Stroke::new(1.0, tokens.good), tokens.text),
        CellState::Unreplicated => (tokens.panel, Stroke::new(1.0, tokens.waiting), tokens.waiting),
    }
}

fn paint_cell(
    scene: &Scene,
    (row, cell): (&str, &Cell),
    area: Rect,
    style: RowStyle,
    ui: &Ui,
    commands: &mut Vec<Command>,
) {
    let (tokens, painter) = (scene.tokens, ui.painter());
    let write = |dy: f32, text: &str, size: f32, colour| {
        let at = area.center() + vec2(0.0, dy * style.zoom);
        painter.text(at, Align2::CENTER_CENTER, text, style.font(size), colour);
    };
    let (number, key, state, target) = match cell {
        Cell::Record { number, key, state, target } => (number, key, style.simplify(*state), *target),
        Cell::Lost(count) => {
            let (fill, colour) = tokens.bar(tokens.violation);
            painter.rect_filled(area, 3.0 * style.zoom, fill);
            mark(ui, area, "lost", &format!("{row}: {} lost", grouped(*count)));
            write(-7.0, &grouped(*count), size::BODY, colour);
            return write(8.0, "lost", size::SMALL, colour);
        }
        Cell::Omitted(count) => {
            write(-7.0, &grouped(*count), size::SMALL, tokens.muted);
            return write(8.0, "more", size::SMALL, tokens.muted);
        }
    };
    let (thing, command) = match target {
        Target::Offset(partition, offset, record) => {
            (record.map(Thing::Record), Command::Offset(partition, offset, record))
        }
        Target::Message(message) => (Some(Thing::Message(message)), Command::Message(message)),
    };
    let key = fonts::readable(ui.ctx(), key).0;
    let (fill, mut stroke, colour) = look(state, tokens);
    if style.lesson.is_none() {
        let response = mark(ui, area, area.left() as i32, &format!("{row} {number}, {key}"));
        if response.hovered() || (thing.is_some() && thing == scene.view.focus.thing) {
            stroke = Stroke::new(2.0, tokens.cursor);
        }
        if response.on_hover_cursor(egui::CursorIcon::PointingHand).clicked() {
            commands.push(command);
        }
    }
    painter.rect(area, 3.0 * style.zoom, fill, stroke, StrokeKind::Inside);
    if style.shows(Part::Progress) {
        write(-8.0, &fonts::end_of(number, 5), size::BODY, colour);
        write(9.0, &fonts::end_of(&key, 6), size::SMALL, colour);
    } else {
        write(0.0, &fonts::end_of(&key, 6), size::SMALL, colour);
    }
}

/// Adds the look of each state with its meaning to a row, in text of this size.
pub(crate) fn legend(scene: &Scene, states: &[(CellState, &str)], size: f32, ui: &mut Ui) {
    for (state, meaning) in states {
        let (rect, _) = ui.allocate_exact_size(vec2(1.5, 1.1) * size, Sense::hover());
        let (fill, stroke, _) = look(*state, scene.tokens);
        ui.painter().rect(rect, 2.0, fill, stroke, StrokeKind::Inside);
        ui.label(RichText::new(*meaning).size(size).color(scene.tokens.muted));
        ui.add_space(6.0);
    }
}
