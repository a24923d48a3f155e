//! Paints the overlays. The time and file dialogs are here; the others have their own modules.

use egui::{Align2, Key, RichText, Ui, Vec2, WidgetInfo, accesskit::Role};

use crate::app::command::Command;
use crate::app::files::{Entry, FileDialog};
use crate::app::view::Dialogs;
use crate::model::At;
use crate::panels::{Scene, help, note, palette, record, run};
use crate::typography::Bold;

/// Paints all open overlays.
pub fn ui(scene: &Scene, context: &egui::Context, dialogs: &mut Dialogs, commands: &mut Vec<Command>) {
    palette::ui(scene, context, &mut dialogs.palette, commands);
    show_time_dialog(context, &mut dialogs.time, commands);
    file_field(context, &mut dialogs.file, commands);
    record::show_search(scene, context, &mut dialogs.record, commands);
    note::show_dialog(scene, context, &mut dialogs.note, commands);
    run::start(context, &mut dialogs.run, commands);
    help::ui(scene, context, commands);
}

/// Positions a dialog at the top centre.
pub(super) fn dialog(context: &egui::Context, name: &str) -> egui::Area {
    let screen = context.content_rect();
    let position = egui::pos2(screen.center().x, screen.top() + 90.0);
    egui::Area::new(egui::Id::unique(("dialog", name)))
        .order(egui::Order::Foreground)
        .pivot(Align2::CENTER_TOP)
        .fixed_pos(position)
}

pub(super) fn framed(ui: &mut Ui, width: f32, contents: impl FnOnce(&mut Ui)) {
    let outline = egui::Stroke::new(1.0, ui.visuals().weak_text_color());
    egui::Frame::window(ui.style()).stroke(outline).show(ui, |ui| {
        ui.set_width(width.min(ui.ctx().content_rect().width() - 30.0).max(60.0));
        contents(ui);
    });
}

/// Gives a text field the keyboard focus unless it has it. Each request interrupts the input method, and on X11 a
/// request in every frame keeps the window from handling its input.
pub(super) fn keep_focus(field: &egui::Response) {
    // `Response::has_focus` is false while the window is inactive.
    if !field.ctx.memory(|memory| memory.has_focus(field.id)) {
        field.request_focus();
    }
}

fn show_time_dialog(context: &egui::Context, time: &mut Option<String>, commands: &mut Vec<Command>) {
    let Some(text) = time else { return };
    let mut done = false;
    dialog(context, "time").show(context, |ui| {
        framed(ui, 300.0, |ui| {
            ui.label("Go to a time, such as 12.5s, or violation:1, or event:48211");
            let response = ui.add(egui::TextEdit::singleline(text).desired_width(f32::INFINITY));
            response.widget_info(|| WidgetInfo::labeled(Role::TextInput, true, "Time"));
            keep_focus(&response);
            let target_text = text.trim();
            // A bare number means seconds.
            let target_text =
                if target_text.parse::<f64>().is_ok() { format!("{target_text}s") } else { target_text.to_owned() };
            match target_text.parse::<At>() {
                Ok(at) if ui.input(|input| input.key_pressed(Key::Enter)) => {
                    commands.push(Command::GoTo(at));
                    done = true;
                }
                Err(problem) if !text.is_empty() => {
                    ui.label(RichText::new(problem.to_string()).small());
                }
                _ => {}
            }
        });
    });
    if done {
        *time = None;
    }
}

/// Paints the dialog for opening a trace. The welcome screen uses it too.
pub fn file_field(context: &egui::Context, file: &mut Option<FileDialog>, commands: &mut Vec<Command>) {
    let Some(files) = file else { return };
    let mut path = None;
    let mut close = false;
    dialog(context, "file").show(context, |ui| {
        framed(ui, 620.0, |ui| {
            ui.label(match files.beside {
                true => "Open a second trace beside this one: a file (trace.jsonl, trace.jsonl.zst) or a run's folder.",
                false => "Open a trace: a file (trace.jsonl, trace.jsonl.zst) or a run's folder. Dropping it on the window works too.",
            });
            let field = egui::TextEdit::singleline(&mut files.text);
            let response = ui.add(field.hint_text("runs/mail/1, or part of a name").desired_width(f32::INFINITY));
            response.widget_info(|| WidgetInfo::labeled(Role::TextInput, true, "Trace file"));
            keep_focus(&response);
            let height = (context.content_rect().height() - 300.0).max(80.0);
            let best_match = files.best_match();
            let mut to_highlight = best_match.clone();
            egui::ScrollArea::vertical().max_height(height).show(ui, |ui| {
                for (name, entries) in files.lists().into_iter().filter(|(_, entries)| !entries.is_empty()) {
                    ui.label(RichText::new(name).bold());
                    for entry in entries {
                        let is_best = to_highlight.take_if(|path| *path == entry.path).is_some();
                        if !show_file_row(ui, name, &entry, is_best) {
                            continue;
                        }
                        match entry.opens {
                            true => path = Some(entry.path),
                            false => files.text = entry.path.display().to_string(),
                        }
                    }
                }
            });
            ui.horizontal(|ui| {
                let enter = ui.input(|input| input.key_pressed(Key::Enter));
                if ui.button("Open the trace").clicked() || enter {
                    let typed = Some(files.text.trim()).filter(|typed| !typed.is_empty());
                    path = best_match.or(typed.map(Into::into));
                }
                if !files.beside && ui.button("Open the bundled example").clicked() {
                    commands.push(Command::OpenExample);
                    close = true;
                }
                if ui.button("Cancel").clicked() {
                    close = true;
                }
            });
        });
    });
    if let Some(path) = path {
        commands.push(if files.beside { Command::OpenBeside(path) } else { Command::Open(path) });
        close = true;
    }
    if close {
        *file = None;
    }
}

/// Adds the row of a trace or folder, and returns whether it was clicked.
fn show_file_row(ui: &mut Ui, list: &str, entry: &Entry, is_selected: bool) -> bool {
    let path = entry.path.display();
    let detail = entry.detail();
    let text = if detail.is_empty() { path.to_string() } else { format!("{detail}   {path}") };
    let width = ui.available_width();
    let response =
        ui.add(egui::Button::selectable(is_selected, &text).right_text("").truncate().min_size(Vec2::new(width, 18.0)));
    response.widget_info(|| WidgetInfo::labeled(Role::Button, true, format!("{list}: {text}")));
    response.on_hover_text(&text).clicked()
}
