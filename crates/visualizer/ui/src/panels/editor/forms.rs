//! Paints a table of the scenario as a form, with a control for each type of value.

use egui::containers::menu::{MenuButton, MenuConfig};
use egui::{Align, Layout, PopupCloseBehavior, Response, RichText, TextEdit, Ui, WidgetInfo, accesskit::Role, vec2};
use plan::Plan;
use toml_edit::Value;

use crate::layout::forms::{Addition, FAULT, Field, Form, plain_text};
use crate::run::draft::document::Edit;
use crate::typography::prose;

const NAME_WIDTH: f32 = 178.0;
const ROW_HEIGHT: f32 = 20.0;
const MAX_MENU_HEIGHT: f32 = 360.0;
/// A longer menu gets a filter.
const MAX_UNFILTERED: usize = 14;

pub(super) fn show(form: &Form, plan: &Plan, ui: &mut Ui, edits: &mut Vec<Edit>) {
    let when = form.start().filter(|_| form.table == FAULT).map(|at| format!(", {at} after the warm-up"));
    let title = format!("{}{}", form.title, when.unwrap_or_default());
    egui::CollapsingHeader::new(title).id_salt(&form.path).show_unindented(ui, |ui| {
        for field in form.fields.iter().filter(|field| form.table != FAULT || field.name != "kind") {
            ui.push_id(&field.path, |ui| show_field(form, field, ui, edits));
        }
        ui.horizontal(|ui| {
            if !form.table.is_empty() {
                add_menu(&format!("Add to {}", form.title), ui, edits, || form.additions(plan));
            }
            if form.is_element()
                && labelled(ui.button("Remove"), Role::Button, &format!("Remove {}", form.title)).clicked()
            {
                edits.push(Edit::Remove(form.path.clone()));
            }
        });
        ui.add_space(4.0);
    });
}

fn labelled(response: Response, role: Role, label: &str) -> Response {
    response.widget_info(|| WidgetInfo::labeled(role, true, label));
    response
}

fn show_field(form: &Form, field: &Field, ui: &mut Ui, edits: &mut Vec<Edit>) {
    let label = format!("{} of {}", field.name, form.title);
    ui.horizontal(|ui| {
        let name_width = if form.table.is_empty() || form.table == FAULT { NAME_WIDTH / 2.0 } else { NAME_WIDTH };
        ui.allocate_ui_with_layout(vec2(name_width, ROW_HEIGHT), Layout::left_to_right(Align::Center), |ui| {
            ui.set_width(name_width);
            let name = egui::Label::new(RichText::new(&field.name).weak()).truncate().show_tooltip_when_elided(false);
            ui.add(name).on_hover_text(format!("{}\n{}", field.name, prose(&field.help)));
        });
        ui.with_layout(Layout::right_to_left(Align::Center), |ui| {
            let remove = ui.add_visible(!field.is_required, egui::Button::new("\u{d7}").frame_when_inactive(false));
            if labelled(remove, Role::Button, &format!("Remove {label}")).on_hover_text("Use the default").clicked() {
                edits.push(Edit::Remove(field.path.clone()));
            }
            let chosen = show_choices(field, &label, ui);
            let typed = ui.with_layout(Layout::left_to_right(Align::Center), |ui| show_value(field, &label, ui)).inner;
            edits.extend(chosen.or(typed).map(|value| Edit::Set(field.path.clone(), value)));
        });
    });
}

fn show_choices(field: &Field, label: &str, ui: &mut Ui) -> Option<Value> {
    if field.choices.is_empty() {
        return None;
    }
    let mut chosen = None;
    let (button, _) = MenuButton::new("\u{25be}").ui(ui, |ui| {
        egui::ScrollArea::vertical().max_height(MAX_MENU_HEIGHT).show(ui, |ui| {
            for choice in &field.choices {
                if labelled(ui.button(choice), Role::Button, &format!("choose {choice}")).clicked() {
                    chosen = Some(choice.into());
                }
            }
        });
    });
    labelled(button, Role::Button, &format!("Choose {label}"));
    chosen
}

/// Returns the new value if it was changed.
fn show_value(field: &Field, label: &str, ui: &mut Ui) -> Option<Value> {
    if let Some(mut is_on) = field.value.as_bool() {
        let response = ui.checkbox(&mut is_on, field.value.as_bool().unwrap_or_default().to_string());
        response.widget_info(|| WidgetInfo::selected(Role::CheckBox, true, is_on, label));
        return response.changed().then(|| is_on.into());
    }
    // The typed text stays while it is being changed, although the value may be written differently.
    let id = ui.scope_id().with("text");
    let typed = ui.data(|data| data.get_temp(id)).filter(|_| ui.memory(|memory| memory.has_focus(id)));
    let mut text: String = typed.unwrap_or_else(|| plain_text(&field.value));
    let response =
        labelled(ui.add(TextEdit::singleline(&mut text).id(id).desired_width(f32::INFINITY)), Role::TextInput, label);
    let value = response.changed().then(|| value_of(&text, field));
    ui.data_mut(|data| data.insert_temp(id, text));
    value
}

/// Reads a typed text as a number, a list or a table if it is one, and else as a string. The scenario's reader then
/// reports a wrong type.
fn value_of(text: &str, field: &Field) -> Value {
    let is_name = ["name", "intent", "id", "key", "group"].contains(&field.name.as_str())
        || field.choices.iter().any(|it| it == text);
    match text.trim().parse::<Value>() {
        Ok(value) if !is_name && !value.is_datetime() => value,
        _ => text.into(),
    }
}

/// Adds a menu of the keys, settings or tables that `list` returns.
pub(super) fn add_menu(label: &str, ui: &mut Ui, edits: &mut Vec<Edit>, list: impl FnOnce() -> Vec<Addition>) {
    let config = MenuConfig::new().close_behavior(PopupCloseBehavior::CloseOnClickOutside);
    let (button, _) = MenuButton::new("Add \u{25be}").config(config).ui(ui, |ui| {
        let (id, additions) = (ui.scope_id().with("filter"), list());
        let mut filter: String = ui.data(|data| data.get_temp(id)).unwrap_or_default();
        if additions.len() > MAX_UNFILTERED {
            labelled(
                ui.add(TextEdit::singleline(&mut filter).hint_text("filter")),
                Role::SearchInput,
                "Filter the keys",
            );
        }
        let height = (additions.len() as f32 * ROW_HEIGHT).min(MAX_MENU_HEIGHT);
        egui::ScrollArea::vertical().max_height(MAX_MENU_HEIGHT).min_scrolled_height(height).show(ui, |ui| {
            let wanted = filter.trim().to_lowercase();
            for Addition { name, help, edit } in
                additions.into_iter().filter(|it| it.name.to_lowercase().contains(&wanted))
            {
                let button = labelled(ui.button(name), Role::Button, &format!("add {name}"));
                if button.on_hover_text(prose(help)).clicked() {
                    edits.push(edit);
                    filter.clear();
                    ui.close();
                }
            }
        });
        ui.data_mut(|data| data.insert_temp(id, filter));
    });
    labelled(button, Role::Button, label);
}
