//! Paints the dialog that starts a run, and the progress of a running job.

use std::sync::Arc;

use egui::{Key, Modifiers, RichText, Ui, WidgetInfo, accesskit::Role};

use crate::app::command::Command;
use crate::app::runs::RunDialog;
use crate::panels::overlays::{dialog, framed};
use crate::panels::start;
use crate::run::catalogue::{self, Listed};
use crate::run::{RunOptions, Running, Variant};
use crate::typography::Bold;

const ROW_HEIGHT: f32 = 20.0;

/// Paints the run dialog while it is open.
pub fn start(context: &egui::Context, run: &mut Option<RunDialog>, commands: &mut Vec<Command>) {
    let Some(form) = run else { return };
    let mut job_to_start = None;
    let mut close = false;
    dialog(context, "run").show(context, |ui| {
        framed(ui, 680.0, |ui| {
            ui.label(RichText::new("Run a scenario").bold());
            let field = egui::TextEdit::singleline(&mut form.wish.scenario).desired_width(f32::INFINITY);
            let response = ui.add(field.hint_text("scenarios/mail.toml, a name such as mail, or part of it"));
            response.widget_info(|| WidgetInfo::labeled(Role::TextInput, true, "Scenario"));
            if std::mem::take(&mut form.opened) {
                response.request_focus();
            }
            if response.changed() {
                form.wish.variant.clear();
            }
            let scenario = show_scenarios(ui, form);
            show_variants(ui, form, &scenario);
            let seed = ui.horizontal(|ui| {
                let label = ui.label("Seed");
                let seed = ui.add(egui::TextEdit::singleline(&mut form.wish.seeds).desired_width(90.0));
                ui.label(RichText::new("0..50 finds the first seed that fails").small());
                seed.labelled_by(label.id)
            });
            let label = ui.label("Settings, one a line, such as topic.orders.partitions=6");
            let field = egui::TextEdit::multiline(&mut form.wish.settings).desired_rows(2).desired_width(f32::INFINITY);
            ui.add(field).labelled_by(label.id);
            let job = RunOptions { scenario, ..form.wish.clone() }.job();
            if let Some(answer) = &form.answer {
                ui.label(RichText::new(answer).monospace());
            }
            match &job {
                Ok(job) => ui.label(RichText::new(format!("odradek {}", job.arguments.join(" "))).monospace().weak()),
                Err(problem) => ui.weak(problem),
            };
            ui.horizontal(|ui| {
                let is_line_ended = response.lost_focus() || seed.inner.lost_focus();
                let enter = ui.input_mut(|input| {
                    input.consume_key(Modifiers::COMMAND, Key::Enter)
                        || (is_line_ended && input.key_pressed(Key::Enter))
                });
                let button = ui.add_enabled(job.is_ok(), egui::Button::new("Run"));
                if button.on_hover_text("Enter").clicked() || enter {
                    job_to_start = job.ok();
                }
                close = ui.button("Cancel").clicked();
            });
        });
    });
    if let Some(job) = job_to_start {
        commands.push(Command::Run(Box::new(job)));
        close = true;
    }
    if close {
        *run = None;
    }
}

/// Lists the scenarios that match the typed text. Returns the one to run: the typed file, or else the best match.
fn show_scenarios(ui: &mut Ui, form: &mut RunDialog) -> String {
    let typed = form.wish.scenario.trim().to_owned();
    if form.scenarios.all().is_none() {
        start::poll_again(ui.ctx());
    }
    let matching: Vec<&Listed> = catalogue::search(form.scenarios.all().unwrap_or_default(), &typed, false);
    let is_file = std::path::Path::new(&typed).is_file();
    let scenario = matching.first().filter(|_| !is_file).map_or(typed, |(name, _)| name.clone());
    ui.scope(|ui| {
        ui.spacing_mut().item_spacing.y = 0.0;
        let height = ROW_HEIGHT * 8.0;
        let area = egui::ScrollArea::vertical().min_scrolled_height(height).max_height(height).auto_shrink(false);
        area.id_salt("scenarios").show_rows(ui, ROW_HEIGHT, matching.len(), |ui, rows| {
            for (name, intent) in &matching[rows] {
                let row = start::short_row(ui, *name == scenario, catalogue::short_name(name), intent, ROW_HEIGHT);
                row.widget_info(|| WidgetInfo::labeled(Role::Button, true, format!("scenario {name}: {intent}")));
                if row.clicked() {
                    form.wish.scenario = name.clone();
                    form.wish.variant.clear();
                }
            }
        });
    });
    scenario
}

fn show_variants(ui: &mut Ui, form: &mut RunDialog, scenario: &str) {
    let is_listed = form.scenarios.all().is_some_and(|all| all.iter().any(|(name, _)| name == scenario));
    let exists = is_listed || std::path::Path::new(scenario).is_file();
    let variants = if exists { form.scenarios.variants(scenario) } else { Some(Arc::default()) };
    ui.horizontal_wrapped(|ui| {
        ui.label("Variant");
        let Some(variants) = variants else { return start::poll_again(ui.ctx()) };
        if variants.is_empty() {
            ui.weak("none");
            return;
        }
        for Variant { name, changes, is_default } in variants.iter() {
            let is_chosen = form.wish.variant == *name || (form.wish.variant.is_empty() && *is_default);
            if ui.radio(is_chosen, name).on_hover_text(changes).clicked() {
                form.wish.variant = name.clone();
            }
        }
        if !variants.iter().any(|variant| variant.is_default) {
            let all = ui.radio_value(&mut form.wish.variant, String::new(), "all");
            all.on_hover_text("Runs every variant, and opens the first two side by side");
        }
    });
}

/// Shows a job's progress and a stop button.
pub fn progress(ui: &mut Ui, running: &Running, commands: &mut Vec<Command>) {
    ui.horizontal(|ui| {
        let seconds = running.lasted().as_secs();
        let title = &running.job.title;
        match running.job.sweep {
            Some(all) => {
                let done = running.ran.len() as f32 / all.max(1) as f32;
                let text = format!("{} runs of {all} seeds", running.ran.len());
                ui.label(format!("Sweeping {title}, {seconds} s"));
                ui.add(egui::ProgressBar::new(done.min(1.0)).desired_width(240.0).text(text));
            }
            None => {
                ui.label(format!("Running {title}"));
                let bar = egui::ProgressBar::new(running.fraction().unwrap_or(0.0)).desired_width(160.0);
                ui.add(bar.text(format!("{seconds} s")));
            }
        }
        if ui.button("Stop the run").clicked() {
            commands.push(Command::StopRun);
        }
        if let Some(last_message) = running.last_message().filter(|_| running.fraction().is_none()) {
            ui.add(egui::Label::new(RichText::new(last_message).small()).truncate());
        }
    });
}
