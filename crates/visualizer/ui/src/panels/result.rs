//! Paints the result of the run: the verdict, and each service's totals and longest wait.

use egui::{RichText, Ui, WidgetInfo, accesskit::Role};

use crate::app::command::Command;
use crate::layout::{ResultRow, Thing};
use crate::panels::Scene;

/// Paints the panel.
pub fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    egui::ScrollArea::vertical().auto_shrink(false).show(ui, |ui| {
        ui.spacing_mut().item_spacing.y = 1.0;
        if let Some(verdict) = &scene.result.verdict {
            ui.label(RichText::new(verdict).color(scene.tokens.text));
        }
        for row in &scene.result.rows {
            show_row(scene, ui, row, commands);
        }
        if scene.result.rows.is_empty() {
            ui.label(RichText::new("No service sent or read anything.").color(scene.tokens.muted));
        }
    });
}

fn show_row(scene: &Scene, ui: &mut Ui, row: &ResultRow, commands: &mut Vec<Command>) {
    ui.horizontal_wrapped(|ui| {
        ui.spacing_mut().item_spacing.x = 5.0;
        let name = ui.link(RichText::new(&row.name).small().strong());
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
            ui.label(RichText::new(format!("\u{25b2}  {}", row.waited)).small().color(scene.tokens.waiting));
        }
    });
}
