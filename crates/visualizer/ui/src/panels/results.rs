//! Paints the findings and the grid of a table of crash points or of a sweep. A click opens a run.

use egui::{Color32, Grid, RichText, Ui};
use outcome::causes::{Difference, DifferenceKind};
use results::page::{Entry, Page, Tone};

use super::explanation;
use crate::app::command::Command;
use crate::model::results::Results;
use crate::model::sweep::Sweep;
use crate::theme::Tokens;
use crate::typography::{Bold, prose, size};

/// The width of the text, in points.
const MAX_WIDTH: f32 = 1100.0;

pub(crate) fn ui(results: &Results, tokens: &Tokens, ui: &mut Ui, commands: &mut Vec<Command>) {
    egui::ScrollArea::both().auto_shrink(false).show(ui, |ui| {
        ui.set_max_width(ui.available_width().min(MAX_WIDTH));
        for (index, page) in results.pages.iter().enumerate() {
            let sweep = results.sweep.as_ref().filter(|_| index + 1 == results.pages.len());
            ui.push_id(index, |ui| show_page(page, sweep, tokens, ui, commands));
        }
    });
}

fn show_page(page: &Page, sweep: Option<&Sweep>, tokens: &Tokens, ui: &mut Ui, commands: &mut Vec<Command>) {
    ui.label(RichText::new(&page.title).size(size::TITLE).bold());
    ui.label(RichText::new(&page.verdict).size(size::LARGE).color(if page.has_passed {
        tokens.good
    } else {
        tokens.violation_text
    }));
    page.reasons.iter().for_each(|reason| _ = ui.label(prose(reason)));
    ui.add_space(8.0);
    for (index, entry) in page.entries.iter().enumerate() {
        let colour = if entry.accepted.is_some() { tokens.waiting } else { tokens.violation_text };
        let title = RichText::new(format!("{}  {} ({})", entry.label, prose(&entry.explanation.harm), entry.status()))
            .size(size::LARGE)
            .color(colour);
        let header = egui::CollapsingHeader::new(title)
            .id_salt(&entry.name)
            .default_open(index == 0 && entry.accepted.is_none());
        header.show(ui, |ui| show_entry(entry, tokens, ui, commands));
    }
    page.fixed.iter().for_each(|name| _ = ui.colored_label(tokens.good, format!("Fixed: {name}")));
    ui.separator();
    if let Some(sweep) = sweep {
        super::sweep::ui(sweep, tokens, ui, commands);
        ui.separator();
    }
    show_grid(page, tokens, ui, commands);
    ui.add_space(4.0);
    page.notes.iter().for_each(|note| _ = ui.colored_label(tokens.muted, prose(note)));
    ui.add_space(24.0);
}

fn code(text: impl Into<String>, colour: Color32) -> RichText {
    RichText::new(text).monospace().color(colour)
}

fn show_entry(entry: &Entry, tokens: &Tokens, ui: &mut Ui, commands: &mut Vec<Command>) {
    ui.label(format!("When: {}", prose(&entry.example)));
    explanation::sentences(&entry.explanation, tokens, ui);
    explanation::steps(&entry.explanation, tokens, ui);
    entry.caveats.iter().for_each(|text| _ = ui.label(prose(text)));
    entry.accepted.iter().for_each(|reason| _ = ui.label(format!("Accepted: {reason}")));
    ui.label(code(format!("{}    odradek {}", entry.name, entry.explanation.command), tokens.muted));
    ui.collapsing("Evidence", |ui| show_evidence(entry, tokens, ui));
    ui.horizontal_wrapped(|ui| {
        ui.label(if entry.runs.is_empty() { "No run has kept its trace." } else { "Open a run:" });
        for (description, run) in &entry.runs {
            if ui.button(description).clicked() {
                commands.push(Command::Open(run.clone()));
            }
        }
    });
}

fn show_evidence(entry: &Entry, tokens: &Tokens, ui: &mut Ui) {
    ui.label(prose(&entry.summary));
    Grid::new("code").spacing([16.0, 2.0]).show(ui, |ui| {
        for row in &entry.code {
            let colour = if row.is_caller { tokens.muted } else { tokens.text };
            ui.label(code(row.place(), colour));
            ui.label(code(if row.line.is_some() { row.text.clone() } else { prose(&row.text) }, colour));
            ui.colored_label(colour, prose(&row.remark));
            ui.end_row();
        }
    });
    entry.difference.iter().for_each(|difference| show_difference(difference, tokens, ui));
}

fn show_difference(difference: &Difference, tokens: &Tokens, ui: &mut Ui) {
    ui.colored_label(tokens.muted, difference.title());
    Grid::new("difference").spacing([16.0, 2.0]).show(ui, |ui| {
        for row in &difference.rows {
            let colour = match row.kind {
                DifferenceKind::Decisive => tokens.violation_text,
                DifferenceKind::Fault => tokens.waiting,
                DifferenceKind::Equal => tokens.muted,
                _ => tokens.text,
            };
            ui.label(code(format!("{} {}", row.kind.symbol(), prose(&row.label)), colour));
            ui.colored_label(colour, prose(&row.remark));
            ui.end_row();
        }
    });
    difference
        .rows
        .iter()
        .filter(|row| !row.request.is_empty())
        .for_each(|row| _ = ui.label(code(&row.request, tokens.text)));
}

fn show_grid(page: &Page, tokens: &Tokens, ui: &mut Ui, commands: &mut Vec<Command>) {
    Grid::new("grid").striped(true).spacing([18.0, 4.0]).show(ui, |ui| {
        ui.label("");
        page.columns.iter().for_each(|column| _ = ui.label(RichText::new(column).bold()));
        ui.end_row();
        for row in &page.rows {
            if let Some(heading) = &row.heading {
                ui.label(RichText::new(heading).bold());
                ui.end_row();
            }
            ui.label(&row.name);
            for cell in &row.cells {
                let text = RichText::new(&cell.label).color(match cell.tone {
                    Tone::Quiet => tokens.muted,
                    Tone::Good => tokens.good,
                    Tone::Warning => tokens.waiting,
                    Tone::Bad => tokens.violation_text,
                });
                let response = if cell.run.is_some() { ui.button(text) } else { ui.label(text) };
                let response =
                    if cell.description.is_empty() { response } else { response.on_hover_text(&cell.description) };
                commands.extend(cell.run.iter().filter(|_| response.clicked()).map(|run| Command::Open(run.clone())));
            }
            ui.end_row();
        }
    });
}
