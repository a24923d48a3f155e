//! Paints the counts above the map, the list that each opens, and the reason for the longest wait.

use egui::text::LayoutJob;
use egui::{
    Align2, Button, Color32, Popup, PopupCloseBehavior, RichText, Sense, Ui, WidgetInfo, accesskit::Role, vec2,
};

use super::{Scene, body, record, severity_colour, small};
use crate::app::command::Command;
use crate::app::fonts;
use crate::layout::counts::{self, COLUMNS, Count, Counted, Item, ListOptions, Value};
use crate::model::{Channel, Severity};
use crate::typography::{Bold, prose, size};

const ROW_HEIGHT: f32 = 20.0;
const MAX_VISIBLE_ROWS: f32 = 12.5;
const MAX_LIST_WIDTH: f32 = 900.0;
const COLUMN_WIDTHS: [f32; COLUMNS] = [130.0, 120.0, 100.0, 64.0];

/// Paints the counts, and below them the line about a wait. Its height does not depend on the instant.
pub(super) fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let counts = scene.cached("counts", || counts::counts(scene.instant(), &scene.channels));
    let has_waits = counts.iter().any(|count| count.subject == Counted::Waits);
    // The widths are those of the largest numbers, so that no count moves during playback.
    let digits = scene.model.traffic().channels.len().max(1).ilog10() as usize + 1;
    ui.horizontal_wrapped(|ui| {
        ui.spacing_mut().item_spacing = vec2(4.0, 3.0);
        counts.iter().for_each(|count| show_count(scene, count, digits, ui, commands));
    });
    if has_waits {
        let text =
            scene.cached("longest wait", || counts::describe_longest_wait(scene.instant(), None).unwrap_or_default());
        let (_, rect) = ui.allocate_space(vec2(ui.available_width(), 15.0));
        let text = RichText::new(fonts::readable(ui.ctx(), &prose(&text)).0).small().color(scene.tokens.waiting);
        ui.new_child(egui::UiBuilder::new().max_rect(rect.shrink2(vec2(4.0, 0.0))))
            .add(egui::Label::new(text).truncate());
    }
}

fn show_count(scene: &Scene, count: &Count, digits: usize, ui: &mut Ui, commands: &mut Vec<Command>) {
    let tokens = scene.tokens;
    let (fill, number_colour, label_colour) = match count.severity {
        Severity::Trace | Severity::Normal => (tokens.raised, tokens.muted, tokens.muted),
        severity => (tokens.tinted_bar(severity_colour(tokens, severity)).0, tokens.text, tokens.text),
    };
    let mut text = LayoutJob::default();
    let parts = [
        RichText::new(&count.number).bold().color(number_colour),
        RichText::new(format!(" {}", count.label)).color(label_colour),
    ];
    for part in parts {
        part.append_to(&mut text, ui.style(), egui::FontSelection::Default, egui::Align::Center);
    }
    let digits = match count.subject {
        Counted::Channels(_) => digits,
        Counted::Waits => 2,
        Counted::Losses => 3,
    };
    let width =
        ui.painter().layout_no_wrap(count.label.clone(), body(), label_colour).size().x + 16.0 + 8.0 * digits as f32;
    let response =
        ui.add(Button::new(text).fill(fill).min_size(vec2(width, 22.0)).wrap_mode(egui::TextWrapMode::Extend));
    response
        .widget_info(|| WidgetInfo::labeled(Role::Button, true, format!("count: {} {}", count.number, count.label)));
    let popup = Popup::from_toggle_button_response(&response).close_behavior(PopupCloseBehavior::CloseOnClickOutside);
    popup.show(|ui| show_list(scene, count.subject, ui, commands));
}

fn show_list(scene: &Scene, subject: Counted, ui: &mut Ui, commands: &mut Vec<Command>) {
    let id = ui.scope_id().with("options");
    let mut options: ListOptions = ui.data(|data| data.get_temp(id)).unwrap_or_default();
    let list = counts::list(scene.instant(), &scene.channels, subject, &options);
    let room = (ui.ctx().content_rect().width() - 30.0).max(100.0);
    let width =
        room.min(if subject == Counted::Losses { COLUMN_WIDTHS.iter().sum::<f32>() + 20.0 } else { MAX_LIST_WIDTH });
    let scale = (width / COLUMN_WIDTHS.iter().sum::<f32>()).min(1.0);
    ui.set_width(width);
    ui.horizontal(|ui| {
        let field = ui.add(egui::TextEdit::singleline(&mut options.filter).hint_text("filter").desired_width(200.0));
        field.widget_info(|| WidgetInfo::labeled(Role::SearchInput, true, "Filter the list"));
        ui.weak(figures::text::counted(list.rows.len() as u64, "row"));
    });
    ui.horizontal(|ui| {
        ui.spacing_mut().item_spacing.x = 0.0;
        for (column, header) in list.headers.into_iter().enumerate().filter(|(_, header)| !header.is_empty()) {
            let arrow = match (column == options.column, options.is_descending) {
                (false, _) => "",
                (true, false) => " \u{2191}",
                (true, true) => " \u{2193}",
            };
            let button = Button::new(RichText::new(format!("{header}{arrow}")).small().bold())
                .right_text("")
                .frame_when_inactive(false);
            let response = ui.add(button.min_size(vec2(COLUMN_WIDTHS[column] * scale, ROW_HEIGHT)));
            response.widget_info(|| WidgetInfo::labeled(Role::Button, true, format!("Sort by {header}")));
            if response.clicked() {
                options.is_descending = column == options.column && !options.is_descending;
                options.column = column;
            }
        }
    });
    ui.spacing_mut().item_spacing.y = 0.0;
    let height = (list.rows.len() as f32).min(MAX_VISIBLE_ROWS) * ROW_HEIGHT;
    let area = egui::ScrollArea::vertical().max_height(height).min_scrolled_height(height);
    area.show_rows(ui, ROW_HEIGHT, list.rows.len(), |ui, visible| {
        for (item, values) in &list.rows[visible] {
            if show_row(scene, item, values, scale, ui) {
                commands.extend(select(scene, item));
                ui.close();
            }
        }
    });
    list.note.iter().for_each(|note| _ = ui.weak(note));
    ui.data_mut(|data| data.insert_temp(id, options));
}

/// Returns whether the row was clicked.
fn show_row(scene: &Scene, item: &Item, values: &[Value; COLUMNS], scale: f32, ui: &mut Ui) -> bool {
    let tokens = scene.tokens;
    let (rect, response) = ui.allocate_exact_size(vec2(ui.available_width(), ROW_HEIGHT), Sense::click());
    let reason = item.reason(scene.instant()).unwrap_or_default();
    let cells = values.map(|value| value.to_string());
    response.widget_info(|| WidgetInfo::labeled(Role::Button, true, format!("listed: {} {reason}", cells.join(", "))));
    if response.hovered() || response.has_focus() {
        ui.painter().rect_filled(rect, 2.0, tokens.raised);
    }
    let write = |left: f32, width: f32, text: &str, font, colour: Color32| {
        let mut job = LayoutJob::simple_singleline(fonts::readable(ui.ctx(), text).0.into_owned(), font, colour);
        job.wrap = egui::text::TextWrapping::truncate_at_width(width - 8.0);
        let galley = ui.painter().layout_job(job);
        let at = Align2::LEFT_CENTER.anchor_size(egui::pos2(left + 6.0, rect.center().y), galley.size()).min;
        ui.painter().galley(at, galley, colour);
    };
    let mut left = rect.left();
    for ((value, text), width) in values.iter().zip(&cells).zip(COLUMN_WIDTHS) {
        let colour = match value {
            Value::Broker(id) => tokens.broker(*id),
            Value::Condition(condition, _) => super::grid::colour_of(condition.0, tokens),
            _ => tokens.text,
        };
        write(left, width * scale, text, egui::FontId::proportional(size::BODY), colour);
        left += width * scale;
    }
    if rect.right() - left > 60.0 {
        write(left, rect.right() - left, &reason, small(), tokens.muted);
    }
    let response = if reason.is_empty() { response } else { response.on_hover_text(&reason) };
    response.clicked()
}

fn select(scene: &Scene, item: &Item) -> Option<Command> {
    Some(match item {
        Item::Channel(it) => Command::select(it.channel),
        Item::Wait(_, wait) => Command::select(counts::channel_of(wait)),
        Item::Loss(loss) => match (loss.record, loss.channel, loss.offset) {
            (Some(record), ..) => record::show_record(scene, record),
            (None, Channel::Partition(partition), Some(offset)) => Command::Offset(partition, offset, None),
            _ => return None,
        },
    })
}
