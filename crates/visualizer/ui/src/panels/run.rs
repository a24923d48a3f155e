//! Paints the dialogs that start runs, and the progress of a running job.

use egui::{Key, RichText, Ui, WidgetInfo, accesskit::Role};
use scenario::FaultType;

use crate::app::command::Command;
use crate::app::runs::{ForkDialog, RunDialog};
use crate::layout::format_time;
use crate::panels::overlays::{dialog, framed};
use crate::panels::{Scene, line};
use crate::run::{Running, fault_template, fork};

const ROW_HEIGHT: f32 = 18.0;

/// Paints the run dialog while it is open.
pub fn start(context: &egui::Context, run: &mut Option<RunDialog>, commands: &mut Vec<Command>) {
    let Some(form) = run else { return };
    let mut job_to_start = None;
    let mut close = false;
    dialog(context, "run").show(context, |ui| {
        framed(ui, 680.0, |ui| {
            ui.label(RichText::new("Run a scenario").strong());
            let field = egui::TextEdit::singleline(&mut form.wish.scenario).desired_width(f32::INFINITY);
            let response = ui.add(field.hint_text("scenarios/mail.toml, a name such as mail, or part of it"));
            response.widget_info(|| WidgetInfo::labeled(Role::TextInput, true, "Scenario"));
            if std::mem::take(&mut form.opened) {
                response.request_focus();
            }
            show_scenarios(ui, form);
            ui.horizontal(|ui| {
                show_variants(ui, form);
                show_text_field(ui, &mut form.wish.seeds, "Seed", 90.0);
                ui.label(RichText::new("0..50 finds the first seed that fails").small());
            });
            let label = ui.label("Settings, one a line, such as topic.orders.partitions=6");
            let field = egui::TextEdit::multiline(&mut form.wish.settings).desired_rows(2).desired_width(f32::INFINITY);
            ui.add(field).labelled_by(label.id);
            let job = form.wish.job();
            if let Some(answer) = &form.answer {
                ui.label(RichText::new(answer).strong());
            }
            if let Err(problem) = &job {
                ui.label(RichText::new(problem).small());
            }
            if let Ok(job) = &job {
                ui.label(RichText::new(format!("odradek {}", job.arguments.join(" "))).monospace().small());
            }
            ui.horizontal(|ui| {
                let enter = ui.input(|input| input.key_pressed(Key::Enter) && input.modifiers.command);
                let button = ui.add_enabled(job.is_ok(), egui::Button::new("Run"));
                if button.on_hover_text("Ctrl+Enter").clicked() || enter {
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

fn show_text_field(ui: &mut Ui, text: &mut String, name: &str, width: f32) {
    let label = ui.label(name);
    ui.add(egui::TextEdit::singleline(text).desired_width(width)).labelled_by(label.id);
}

/// Lists the scenarios that match the typed text.
fn show_scenarios(ui: &mut Ui, form: &mut RunDialog) {
    let Some(all) = form.scenarios.all() else {
        ui.label(RichText::new("asking odradek for its scenarios\u{2026}").small());
        ui.ctx().request_repaint_after(std::time::Duration::from_millis(50));
        return;
    };
    let typed = form.wish.scenario.trim().to_lowercase();
    let matches_filter = |entry: &&(String, String)| format!("{} {}", entry.0, entry.1).to_lowercase().contains(&typed);
    let matching: Vec<&(String, String)> = all.iter().filter(matches_filter).collect();
    let mut chosen = None;
    ui.scope(|ui| {
        ui.spacing_mut().item_spacing.y = 0.0;
        let area = egui::ScrollArea::vertical().max_height(ROW_HEIGHT * 9.0).id_salt("scenarios");
        area.show_rows(ui, ROW_HEIGHT, matching.len(), |ui, rows| {
            for (name, intent) in &matching[rows] {
                let label = format!("scenario {name}: {intent}");
                let shown = RichText::new(format!("{name}   {intent}")).small();
                if line(ui, *name == form.wish.scenario, shown, "", &label).on_hover_text(intent).clicked() {
                    chosen = Some(name.clone());
                }
            }
        });
    });
    if let Some(name) = chosen {
        form.wish.scenario = name;
        form.wish.variant.clear();
    }
}

fn show_variants(ui: &mut Ui, form: &mut RunDialog) {
    let variant_names = form.variants().to_vec();
    if variant_names.is_empty() {
        show_text_field(ui, &mut form.wish.variant, "Variant", 120.0);
        return;
    }
    let all = if form.has_default_variant { "default variant" } else { "all variants" };
    let shown = if form.wish.variant.is_empty() { all } else { &form.wish.variant };
    let combo_box = egui::ComboBox::from_id_salt("variant").selected_text(shown).show_ui(ui, |ui| {
        ui.selectable_value(&mut form.wish.variant, String::new(), all);
        for variant in variant_names {
            ui.selectable_value(&mut form.wish.variant, variant.clone(), variant);
        }
    });
    combo_box.response.widget_info(|| WidgetInfo::labeled(Role::ComboBox, true, "Variant"));
}

/// Paints the dialog that reruns the plan with an extra fault at the focus, while it is open.
pub fn another_fault(
    scene: &Scene,
    context: &egui::Context,
    state: &mut Option<ForkDialog>,
    commands: &mut Vec<Command>,
) {
    let Some(fault) = state else { return };
    let mut job = None;
    let mut close = false;
    let now = scene.view.focus.event;
    dialog(context, "fork").show(context, |ui| {
        framed(ui, 560.0, |ui| {
            let at = format_time(scene.model.at(now));
            ui.label(RichText::new(format!("The same run, with another fault at {at}")).strong());
            ui.label("It is written as in a scenario. The new run opens beside this one.");
            let combo_box = egui::ComboBox::from_id_salt("kind").selected_text(fault.kind).show_ui(ui, |ui| {
                let faults: Vec<FaultType> = match scene.model.plan().filter(|_| scene.model.has_queues()) {
                    Some(plan) => plan.system.catalogue().faults().collect(),
                    None => FaultType::ALL.to_vec(),
                };
                for fault_type in &faults {
                    let form = fault_type.form();
                    let selected = FaultType::parse(fault.kind) == Some(*fault_type);
                    if ui.selectable_label(selected, form.name).on_hover_text(form.meaning).clicked() {
                        fault.kind = form.name;
                        fault.text = fault_template(form, scene.view.focus.fault_target(), scene.view.focus.partition);
                    }
                }
            });
            combo_box.response.widget_info(|| WidgetInfo::labeled(Role::ComboBox, true, "Kind of fault"));
            let field = egui::TextEdit::multiline(&mut fault.text).code_editor().desired_rows(5);
            let response = ui.add(field.desired_width(f32::INFINITY));
            response.widget_info(|| WidgetInfo::labeled(Role::MultilineTextInput, true, "Fault"));
            if let Some(problem) = &fault.problem {
                ui.label(RichText::new(format!("\u{26a0} {problem}")).monospace().small());
            }
            ui.horizontal(|ui| {
                let enter = ui.input(|input| input.key_pressed(Key::Enter) && input.modifiers.command);
                if ui.button("Run it beside this one").on_hover_text("Ctrl+Enter").clicked() || enter {
                    match fork(scene.model, now, &fault.text) {
                        Ok(found) => job = Some(found),
                        Err(problem) => fault.problem = Some(problem),
                    }
                }
                close = ui.button("Cancel").clicked();
            });
        });
    });
    if let Some(job) = job {
        commands.push(Command::Run(Box::new(job)));
        close = true;
    }
    if close {
        *state = None;
    }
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
                ui.label(format!("Running {title}, {seconds} s"));
            }
        }
        if let Some(last_message) = running.last_message() {
            ui.label(RichText::new(last_message).small());
        }
        if ui.button("Stop the run").clicked() {
            commands.push(Command::StopRun);
        }
    });
}
