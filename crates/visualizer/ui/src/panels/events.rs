//! Paints the event list and its search field. Only visible rows are laid out.

use std::ops::Range;

use egui::{RichText, Ui, WidgetInfo, accesskit::Role};

use crate::app::command::Command;
use crate::layout::{EventRow, event_rows, grouped};
use crate::model::{Direction, Query};
use crate::panels::{Scene, queue, severity_colour, severity_glyph};

pub(super) const ROW_HEIGHT: f32 = 18.0;

/// Paints the panel.
pub fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    show_search(scene, ui, commands);
    let count = scene.rows.len();
    if count == 0 {
        ui.label(RichText::new("No event matches. Esc clears the search.").color(scene.tokens.muted));
        return;
    }
    let focus = scene.view.focus.event;
    show_following(ui, count, (focus, scene.rows.row_of(focus).unwrap_or(0)), &mut |ui, range| {
        for row in event_rows(scene.model, &scene.rows, range.start, range.len()) {
            show_row(scene, ui, &row, commands);
        }
    });
}

/// Paints the visible ones of `count` rows. Scrolls to `row` whenever the focused event or the count changes.
pub(super) fn show_following(
    ui: &mut Ui,
    count: usize,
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
        area = area.vertical_scroll_offset((row as f32 * ROW_HEIGHT - ui.available_height() * 0.45).max(0.0));
    }
    let scroll_output = area.show_rows(ui, ROW_HEIGHT, count, show_rows);
    ui.data_mut(|data| data.insert_temp(memory_id, (key, scroll_output.id)));
}

fn show_search(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let filter = &scene.view.filter;
    let mut text = filter.text.clone();
    ui.horizontal(|ui| {
        let width = (ui.available_width() - 150.0).max(60.0);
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
            for example in if scene.model.has_queues() { queue::help::examples(scene.model) } else { Query::examples() }
            {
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

fn show_row(scene: &Scene, ui: &mut Ui, row: &EventRow, commands: &mut Vec<Command>) {
    let tokens = scene.tokens;
    let selected = row.index == scene.view.focus.event;
    let (rect, response) = ui.allocate_exact_size(egui::vec2(ui.available_width(), ROW_HEIGHT), egui::Sense::click());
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
    let y = rect.center().y;
    let paint_text = |x: f32, text: &str, font: egui::FontId, colour| {
        let at = egui::pos2(rect.left() + x, y);
        painter.text(at, egui::Align2::LEFT_CENTER, text, font, dim(colour)).right() - rect.left()
    };
    let mono = egui::FontId::monospace(11.0);
    paint_text(4.0, &row.time, mono.clone(), tokens.muted);
    paint_text(70.0, severity_glyph(row.severity), mono.clone(), severity_colour(tokens, row.severity));
    let left = (paint_text(84.0, row.node.as_str(), mono, tokens.link) + 8.0).max(190.0);
    let (text, _) = crate::app::fonts::readable(ui.ctx(), &row.text);
    let mut job = egui::text::LayoutJob::simple_singleline(text.into_owned(), crate::panels::body(), dim(tokens.text));
    job.wrap = egui::text::TextWrapping::truncate_at_width((rect.width() - left - 4.0).max(20.0));
    let text_galley = painter.layout_job(job);
    painter.galley(egui::pos2(rect.left() + left, y - text_galley.size().y / 2.0), text_galley, tokens.text);
    let response = response.on_hover_text_at_pointer(format!("{} {}\n{}", row.kind, row.id, row.text));
    if response.clicked() {
        commands.push(Command::Event(row.index));
    }
}
