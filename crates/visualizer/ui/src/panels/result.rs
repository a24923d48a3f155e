//! Paints the result of the run: the harm with its cause and fix, the figures, the verdict, and each service's totals and longest wait.

use egui::{RichText, Ui, WidgetInfo, accesskit::Role};
use figures::outcome::{Figure, Outcome};

use crate::app::command::Command;
use crate::layout::{ResultRow, Thing};
use crate::panels::{Scene, explanation};
use crate::typography::{Bold, prose, size};

/// Paints the panel.
pub fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    egui::ScrollArea::vertical().auto_shrink(false).show(ui, |ui| {
        show_harm(scene, ui, commands);
        show_totals(scene, ui, commands);
    });
}

/// Paints the harm with its cause and fix, if the run has one.
pub(super) fn show_harm(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let Some(explanation) = scene.model.explanation() else { return };
    let colour = if scene.model.failure().is_some() { scene.tokens.violation_text } else { scene.tokens.text };
    ui.label(RichText::new(format!("{}.", prose(&explanation.harm))).size(size::LARGE).bold().color(colour));
    explanation::sentences(explanation, scene.tokens, ui);
    let settings = explanation.fix.as_ref().map(|fix| fix.tried.clone()).unwrap_or_default();
    let has_settings = !settings.is_empty();
    let command = Command::TryFix(settings);
    if has_settings && scene.view.offers(&command) && ui.button("Try the fix").clicked() {
        commands.push(command);
    }
    ui.separator();
}

/// Paints the figures, the verdict, and each service's totals.
pub(super) fn show_totals(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    ui.scope(|ui| {
        ui.spacing_mut().item_spacing.y = 1.0;
        match scene.model.outcome() {
            Some(outcome) => show_figures(scene, ui, outcome),
            None => {
                let text = "Lost, done twice, aborted: unknown, because there is no verdict.json beside the trace.";
                ui.label(RichText::new(text).color(scene.tokens.muted));
            }
        }
        // The explanation of a failure says the same in plainer words.
        if let Some(verdict) = &scene.result.verdict
            && scene.model.failure().is_none()
        {
            ui.label(RichText::new(prose(verdict)).small().color(scene.tokens.muted));
        }
        if let Some(waits) = &scene.result.longest_waits {
            ui.label(RichText::new(waits).small());
        }
        ui.add_space(4.0);
        for row in &scene.result.rows {
            show_row(scene, ui, row, commands);
        }
        if scene.result.rows.is_empty() {
            ui.label(RichText::new("No service sent or read anything.").color(scene.tokens.muted));
        }
    });
}

fn show_figures(scene: &Scene, ui: &mut Ui, outcome: &Outcome) {
    ui.horizontal_wrapped(|ui| {
        ui.spacing_mut().item_spacing.x = 14.0;
        for figure in outcome.figures() {
            let (text, colour) = match figure.count {
                None => (format!("{}: unknown", figure.label), scene.tokens.muted),
                Some(0) => (format!("0 {}", figure.label), scene.tokens.text),
                Some(_) => {
                    let colour = if [Figure::LOST, Figure::WITHOUT_OUTPUT].contains(&figure.label) {
                        scene.tokens.violation_text
                    } else {
                        scene.tokens.waiting
                    };
                    (format!("{} {}", figure.count_text(), figure.label), colour)
                }
            };
            ui.add(egui::Label::new(RichText::new(text).size(size::LARGE).color(colour)).extend());
        }
    });
    if let Some(done_twice) = outcome.describe_done_twice() {
        let text = format!("{done_twice} This counts every repetition, and one record may have several.");
        ui.label(RichText::new(text).color(scene.tokens.text));
    }
}

fn show_row(scene: &Scene, ui: &mut Ui, row: &ResultRow, commands: &mut Vec<Command>) {
    ui.horizontal_wrapped(|ui| {
        ui.spacing_mut().item_spacing.x = 5.0;
        let name = ui.link(RichText::new(&row.name).small().bold());
        let label = format!("result of {}: {}; {}", row.name, row.did, row.waited);
        name.widget_info(|| WidgetInfo::labeled(Role::Link, true, &label));
        if name.clicked() {
            commands.push(match row.thing {
                Thing::Group(group) => Command::Group(group),
                Thing::Service(service) => Command::Service(service),
                Thing::Node(node) => Command::Node(node),
                Thing::Partition(partition) => Command::Partition(partition),
                Thing::Record(record) => Command::Record(record),
                Thing::Queue(queue) => Command::Queue(queue),
                Thing::Message(message) => Command::Message(message),
            });
        }
        ui.label(RichText::new(&row.did).small().color(scene.tokens.muted));
        if !row.waited.is_empty() {
            ui.label(RichText::new(format!("\u{25b2}\u{a0}{}", row.waited)).small().color(scene.tokens.waiting));
        }
    });
}
