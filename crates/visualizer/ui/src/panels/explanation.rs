//! Paints the cause, the fix and the steps of a failure, and the panel that has them for a run.

use egui::text::LayoutJob;
use egui::{Align, FontSelection, Grid, RichText, Ui};
use results::explanation::{Explanation, Line, StepKind};

use super::{Scene, inspector, outline, result};
use crate::app::command::Command;
use crate::app::layouts::Preset;
use crate::theme::Tokens;
use crate::typography::{Bold, prose};

/// The number of ranges of affected records that are listed.
const MAX_RANGES: usize = 6;

/// Paints the panel: the harm with its cause, fix and steps, then the selection, and the run's figures.
pub(crate) fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    egui::ScrollArea::vertical().auto_shrink(false).show(ui, |ui| {
        result::show_harm(scene, ui, commands);
        let violation = scene.view.focus.violation.and_then(|number| scene.model.outline().violations.get(number));
        let report = violation.map(|item| item.index);
        let of_violation = scene.cached(("explanation", report), || scene.model.explain_violation(report?));
        let explanation = Option::as_ref(&of_violation).or(scene.model.explanation());
        if let Some(explanation) = explanation.filter(|it| !it.steps.is_empty()) {
            inspector::show_explanation(scene, explanation, ui, commands);
        }
        inspector::show_selections(scene, ui, commands);
        result::show_totals(scene, ui, commands);
        if scene.model.outline().violations.len() > 1 {
            ui.separator();
            outline::show_violations(scene, false, ui, commands);
        }
        ui.separator();
        if ui.link("All events, and the causes of each").clicked() {
            commands.push(Command::Layout(Preset::Events));
        }
    });
}

/// Paints the affected records, the cause and the fix.
pub(crate) fn sentences(explanation: &Explanation, tokens: &Tokens, ui: &mut Ui) {
    if !explanation.affected.is_empty() {
        show_sentence("Which: ", &explanation.describe_affected(MAX_RANGES), ui);
    }
    if !explanation.cause.is_empty() {
        show_sentence(if explanation.has_cause() { "Cause: " } else { "Seen: " }, &explanation.cause, ui);
    }
    if !explanation.possibility.is_empty() {
        show_sentence("Maybe: ", &explanation.possibility, ui);
    }
    if let Some(fix) = &explanation.fix {
        show_sentence("Fix: ", &fix.text, ui);
        fix.setting.iter().for_each(|line| show_line(line, tokens, ui));
    }
}

fn show_sentence(label: &str, text: &str, ui: &mut Ui) {
    let mut job = LayoutJob::default();
    for part in [RichText::new(label).bold(), RichText::new(prose(text))] {
        part.append_to(&mut job, ui.style(), FontSelection::Default, Align::Center);
    }
    ui.label(job);
}

/// Paints the steps, each with its line of code.
pub(crate) fn steps(explanation: &Explanation, tokens: &Tokens, ui: &mut Ui) {
    Grid::new("steps").spacing([16.0, 2.0]).show(ui, |ui| {
        for step in &explanation.steps {
            let colour = colour_of(step.kind, tokens);
            ui.colored_label(colour, prose(&step.text));
            ui.colored_label(colour, &step.remark);
            step.code.iter().for_each(|line| show_line(line, tokens, ui));
            ui.end_row();
        }
    });
}

pub(crate) fn colour_of(kind: StepKind, tokens: &Tokens) -> egui::Color32 {
    match kind {
        StepKind::Failed => tokens.violation_text,
        StepKind::Fault => tokens.waiting,
        StepKind::Unusual => tokens.text,
        StepKind::Usual => tokens.muted,
    }
}

fn show_line(line: &Line, tokens: &Tokens, ui: &mut Ui) {
    let note = if line.note.is_empty() { String::new() } else { format!("  ({})", line.note) };
    ui.label(RichText::new(format!("{}  {}{note}", line.place(), line.code())).monospace().color(tokens.text));
}
