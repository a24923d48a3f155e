//! Paints the dialog for the user's notes, and shows a note in the inspector.

use egui::{Key, RichText, Ui, WidgetInfo, accesskit::Role};

use crate::app::command::Command;
use crate::app::fonts;
use crate::layout::format_time;
use crate::panels::Scene;
use crate::panels::overlays::{dialog, framed, keep_focus};

/// Paints the note dialog while it is open.
pub fn show_dialog(scene: &Scene, context: &egui::Context, note: &mut Option<String>, commands: &mut Vec<Command>) {
    let Some(text) = note else { return };
    let mut text_to_save = None;
    dialog(context, "note").show(context, |ui| {
        framed(ui, 460.0, |ui| {
            let at = format_time(scene.model.at(scene.view.focus.event));
            ui.label(format!("Your note at {at}. It is stored beside the trace; an empty one is removed."));
            let field = egui::TextEdit::multiline(text).desired_rows(3).desired_width(f32::INFINITY);
            // Enter saves the note, and Shift+Enter inserts a newline.
            let newline = egui::KeyboardShortcut::new(egui::Modifiers::SHIFT, Key::Enter);
            let response = ui.add(field.return_key(newline));
            response.widget_info(|| WidgetInfo::labeled(Role::MultilineTextInput, true, "Note"));
            keep_focus(&response);
            let enter = ui.input(|input| input.key_pressed(Key::Enter) && !input.modifiers.shift);
            if ui.button("Store the note").clicked() || enter {
                text_to_save = Some(text.clone());
            }
        });
    });
    if let Some(text) = text_to_save {
        *note = None;
        commands.push(Command::Note(text));
    }
}

/// Shows the focused event's note in the inspector.
pub fn show_at_focus(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let event = scene.model.events().get(scene.view.focus.event);
    let Some(note) = event.and_then(|event| scene.notes.at(event)) else { return };
    let (text, _) = fonts::readable(ui.ctx(), &note.text);
    ui.horizontal_wrapped(|ui| {
        ui.label(RichText::new(format!("\u{270f} {text}")).color(scene.tokens.link));
        if ui.small_button("Change").on_hover_text("Write another note here (M)").clicked() {
            commands.push(Command::AskNote);
        }
    });
}
