//! Paints the cause, the fix and the steps of a failure.

use egui::text::LayoutJob;
use egui::{Align, FontSelection, Grid, RichText, Ui};
use results::explanation::{Explanation, Line, StepKind};

use crate::theme::Tokens;
use crate::typography::Bold;

/// The number of ranges of affected records that are listed.
const MAX_RANGES: usize = 6;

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
    for part in [RichText::new(label).bold(), RichText::new(text)] {
        part.append_to(&mut job, ui.style(), FontSelection::Default, Align::Center);
    }
    ui.label(job);
}

/// Paints the steps, each with its line of code.
pub(crate) fn steps(explanation: &Explanation, tokens: &Tokens, ui: &mut Ui) {
    Grid::new("steps").spacing([16.0, 2.0]).show(ui, |ui| {
        for step in &explanation.steps {
            let colour = colour_of(step.kind, tokens);
            ui.colored_label(colour, &step.text);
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
