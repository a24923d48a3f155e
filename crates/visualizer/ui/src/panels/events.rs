//! Paints the event list and its search field. Only visible rows are laid out.

use std::ops::Range;

use egui::text::LayoutJob;
use egui::{Align2, Color32, FontId, RichText, TextFormat, Ui, WidgetInfo, accesskit::Role};
use trace::Name;

use crate::app::command::Command;
use crate::layout::{EventRow, event_rows, grouped};
use crate::model::wording::node;
use crate::model::{Direction, Severity};
use crate::panels::{Scene, severity_colour, severity_glyph, small};
use crate::typography::size;

pub(super) const ROW_HEIGHT: f32 = 18.0;
/// The height of a row with two lines of text.
const TALL_ROW_HEIGHT: f32 = 29.0;
/// The panel's width from which most texts fit into one line.
const WIDE: f32 = 560.0;
/// The width of the time and the severity before an event's text.
const TEXT_LEFT: f32 = 62.0;

/// Paints the panel.
pub fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    show_search(scene, ui, commands);
    let count = scene.rows.len();
    if count == 0 {
        ui.label(RichText::new("No event matches. Esc clears the search.").color(scene.tokens.muted));
        return;
    }
    let focus = scene.view.focus.event;
    let height = if ui.available_width() >= WIDE { ROW_HEIGHT } else { TALL_ROW_HEIGHT };
    show_following(ui, (count, height), (focus, scene.rows.row_of(focus).unwrap_or(0)), &mut |ui, range| {
        for row in event_rows(scene.model, &scene.rows, range.start, range.len()) {
            show_row(scene, ui, &row, height, commands);
        }
    });
}

/// Paints the visible ones of `count` rows. Scrolls to `row` whenever the focused event or the count changes.
pub(super) fn show_following(
    ui: &mut Ui,
    (count, row_height): (usize, f32),
    (focus, row): (usize, usize),
    show_rows: &mut dyn FnMut(&mut Ui, Range<usize>),
) {
    ui.spacing_mut().item_spacing.y = 0.0;
    let mut area = egui::ScrollArea::vertical().auto_shrink(false);
    let memory_id = ui.scope_id().with("followed");
    let key = (focus, count);
    let remembered = ui.data(|data| data.get_temp::<((usize, usize), egui::Id)>(memory_id));
    if remembered.is_none_or(|(remembered, _)| remembered != key) {
        // The scroll area's old state remembers the previous list length, and would scroll back to that end.
        if let Some((_, area)) = remembered {
            ui.data_mut(|data| data.remove::<egui::scroll_area::State>(area));
        }
        area = area.vertical_scroll_offset(
            ((row as f32 - (ui.available_height() * 0.45 / row_height).floor()) * row_height).max(0.0),
        );
    }
    let scroll_output = area.show_rows(ui, row_height, count, show_rows);
    ui.data_mut(|data| data.insert_temp(memory_id, (key, scroll_output.id)));
}

fn show_search(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let filter = &scene.view.filter;
    let mut text = filter.text.clone();
    ui.horizontal_wrapped(|ui| {
        // In a narrow panel, the count of matches goes below the field.
        let room = ui.available_width();
        let width = if room < 400.0 { room - 10.0 } else { room - 150.0 };
        let field = egui::TextEdit::singleline(&mut text).hint_text("search events").desired_width(width);
        let response = ui.add(field);
        response.widget_info(|| WidgetInfo::labeled(Role::SearchInput, true, "Search events"));
        if filter.wants_keyboard {
            response.request_focus();
        }
        if response.changed() {
            commands.push(Command::Filter(text));
        }
        if response.lost_focus() && ui.input(|input| input.key_pressed(egui::Key::Enter)) {
            commands.push(Command::Find(Direction::Forward));
        }
        response.on_hover_ui(|ui| {
            ui.label("An event must match every word. Examples:");
            for example in scene.model.texts().event_searches {
                ui.monospace(*example);
            }
        });
        let found = format!("{} of {}", grouped(scene.rows.len() as u64), grouped(scene.model.len() as u64));
        ui.label(RichText::new(found).small().color(scene.tokens.muted));
    });
    if let Some(problem) = &filter.problem {
        ui.label(RichText::new(format!("\u{26a0} {problem}")).color(scene.tokens.waiting));
    }
}

fn show_row(scene: &Scene, ui: &mut Ui, row: &EventRow, height: f32, commands: &mut Vec<Command>) {
    let tokens = scene.tokens;
    let selected = row.index == scene.view.focus.event;
    let (rect, response) = ui.allocate_exact_size(egui::vec2(ui.available_width(), height), egui::Sense::click());
    response.widget_info(|| {
        let label = format!("event {} {} {}: {}", row.id, row.time, row.node, row.text);
        WidgetInfo::selected(Role::Row, true, selected, label)
    });
    let painter = ui.painter_at(rect);
    if selected {
        painter.rect_filled(rect, 0.0, tokens.selected);
    } else if response.hovered() {
        painter.rect_filled(rect, 0.0, tokens.raised);
    }
    let is_dimmed = scene.view.dimmed(row.index);
    let dim = |colour| if is_dimmed { crate::theme::thin(colour, 0.4) } else { colour };
    let (rows, font) =
        if height > ROW_HEIGHT { (2, FontId::proportional(size::SMALL)) } else { (1, crate::panels::body()) };
    let mut job = LayoutJob::default();
    append_node(scene, &mut job, row.node, font.clone(), tokens.muted);
    job.append(
        &format!(": {}", crate::app::fonts::readable(ui.ctx(), &row.text).0),
        0.0,
        text_format(font, tokens.text),
    );
    job.sections.iter_mut().for_each(|section| section.format.color = dim(section.format.color));
    (job.wrap.max_width, job.wrap.max_rows) = ((rect.width() - TEXT_LEFT - 6.0).max(20.0), rows);
    let text = painter.layout_job(job);
    let at = |x: f32| egui::pos2(rect.left() + x, rect.center().y);
    painter.galley(at(TEXT_LEFT) - egui::vec2(0.0, text.size().y / 2.0), text, tokens.text);
    painter.text(at(TEXT_LEFT - 15.0), Align2::RIGHT_CENTER, &row.time, small(), dim(tokens.muted));
    if row.severity > Severity::Normal {
        let (glyph, colour) = (severity_glyph(row.severity), severity_colour(tokens, row.severity));
        painter.text(at(TEXT_LEFT - 7.0), Align2::CENTER_CENTER, glyph, small(), dim(colour));
    }
    let response = response.on_hover_text_at_pointer(format!("{} {}\n{}", row.kind, row.id, row.text));
    if response.clicked() {
        commands.push(Command::Event(row.index));
    }
}

pub(super) fn text_format(font_id: FontId, color: Color32) -> TextFormat {
    TextFormat { font_id, color, ..TextFormat::default() }
}

/// Appends a node's name to a text. A broker has its own colour, and any other node has `neutral`.
pub(super) fn append_node(scene: &Scene, job: &mut LayoutJob, node: Name, font: FontId, neutral: Color32) {
    let colour = trace::broker_id(node).map_or(neutral, |id| scene.tokens.broker(id));
    job.append(node::label(scene.model, node), 0.0, text_format(font, colour));
}
