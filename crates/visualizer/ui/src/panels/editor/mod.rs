//! Paints the editor: the scenario's faults and settings as forms, and the buttons that run it and save it.

mod faults;
mod forms;
mod save;

use egui::{Align, Button, Layout, RichText, Ui};
use plan::Plan;

use super::Scene;
use super::toolbar::primary_button;
use crate::app::command::Command;
use crate::app::editor::Editor;
use crate::app::fonts;
use crate::layout::forms::{FAULT, table_additions};
use crate::theme::Tokens;
use crate::typography::{Bold, prose, size};

/// The width of the panel, in points.
const WIDTH: f32 = 370.0;
const MAX_PROBLEMS: usize = 3;

/// Paints the editor at the right edge. `scene` is the open run, if there is one.
pub(crate) fn ui(
    editor: &mut Editor,
    scene: Option<&Scene>,
    tokens: &Tokens,
    ui: &mut Ui,
    commands: &mut Vec<Command>,
) {
    let (mut edits, mut new_fault) = (Vec::new(), None);
    egui::Panel::right("editor").resizable(false).exact_size(WIDTH).show(ui, |ui| {
        let draft = editor.draft();
        ui.add_space(4.0);
        ui.horizontal(|ui| {
            ui.label(RichText::new("Editor").bold().color(tokens.muted));
            ui.with_layout(Layout::right_to_left(Align::Center), |ui| {
                if ui.button("Close the editor").clicked() {
                    commands.push(Command::Edit);
                }
                let file = draft.origin().map(|origin| origin.file.display().to_string()).unwrap_or_default();
                ui.add(egui::Label::new(RichText::new(file).small().color(tokens.muted)).truncate());
            });
        });
        egui::Panel::bottom("editor's buttons")
            .frame(egui::Frame::NONE.inner_margin(egui::Margin::symmetric(0, 6)))
            .show(ui, |ui| {
                show_buttons(editor, scene.is_some(), tokens, ui, commands);
            });
        egui::ScrollArea::vertical().auto_shrink(false).show(ui, |ui| {
            ui.set_max_width(ui.available_width() - 6.0);
            let (faults, others) = editor.forms().split_at(editor.forms().partition_point(|form| form.table == FAULT));
            heading("Faults", ui, |ui| new_fault = faults::add_menu(draft.last_plan(), scene, ui));
            faults::timeline(faults, draft.last_plan(), scene, tokens, ui, &mut edits);
            faults.iter().for_each(|form| forms::show(form, draft.last_plan(), ui, &mut edits));
            ui.add_space(8.0);
            heading("Cluster and clients", ui, |ui| {
                let system = draft.last_plan().system();
                forms::add_menu("Add a table", ui, &mut edits, || table_additions(draft.document(), system));
            });
            others.iter().for_each(|form| forms::show(form, draft.last_plan(), ui, &mut edits));
        });
    });
    if !edits.is_empty() || new_fault.is_some() {
        editor.change(|draft| {
            edits.into_iter().for_each(|edit| draft.edit(edit));
            new_fault.into_iter().for_each(|(at, fault)| draft.add_fault(at, &fault));
        });
        // The preview is of the earlier text.
        editor.save = None;
        ui.ctx().request_repaint();
    }
    save::ui(editor, tokens, ui.ctx(), commands);
}

/// Paints the text of a scenario that has not run yet.
pub(crate) fn show_text(editor: &Editor, tokens: &Tokens, ui: &mut Ui) {
    ui.label(RichText::new("A new scenario").size(size::TITLE).bold());
    ui.label("Change the cluster and add faults on the right, and then run it. The forms write this text:");
    egui::ScrollArea::both().auto_shrink(false).show(ui, |ui| {
        let text = editor.draft().document().to_string();
        ui.label(RichText::new(fonts::readable(ui.ctx(), &text).0).monospace().color(tokens.muted));
    });
}

fn heading(title: &str, ui: &mut Ui, menu: impl FnOnce(&mut Ui)) {
    ui.horizontal(|ui| {
        ui.label(RichText::new(title).size(size::LARGE).bold());
        ui.with_layout(Layout::right_to_left(Align::Center), menu);
    });
}

fn show_buttons(editor: &Editor, has_run: bool, tokens: &Tokens, ui: &mut Ui, commands: &mut Vec<Command>) {
    let plan = editor.draft().plan();
    match plan {
        Ok(plan) => show_programs(plan, ui),
        Err(problems) => {
            for problem in problems.iter().take(MAX_PROBLEMS) {
                let text = format!("\u{26a0} {}", prose(problem));
                ui.colored_label(tokens.violation_text, fonts::readable(ui.ctx(), &text).0);
            }
        }
    }
    ui.horizontal(|ui| {
        ui.spacing_mut().button_padding = egui::vec2(10.0, 5.0);
        let run = primary_button(if has_run { "Run beside the original" } else { "Run it" }, tokens);
        for (button, command) in [(run, Command::RunDraft), (Button::new("Save as test\u{2026}"), Command::AskSave)] {
            if ui.add_enabled(plan.is_ok(), button).clicked() {
                commands.push(command);
            }
        }
    });
}

/// Names the commands that a run starts, because the trace may be someone else's.
fn show_programs(plan: &Plan, ui: &mut Ui) {
    if plan.has_processes() {
        ui.label("A run starts these programs on this machine, with your rights:");
    }
    for program in plan.all_programs() {
        let command =
            plan::hide_secrets(&[program.described_words(), program.health.clone()].concat().join(" ")).to_string();
        let command = if command.is_empty() { format!("the server {}", program.service) } else { command };
        ui.label(RichText::new(format!("{command}, in {}", program.dir)).monospace());
    }
    for release in plan.original_releases() {
        ui.label(RichText::new(format!("the original {} {release}", plan.system().title())).monospace());
    }
    for plugin in plan.original.plugins.iter().filter(|_| plan.original.is_selected()) {
        ui.label(RichText::new(format!("its plugin {plugin}")).monospace());
    }
}
