//! Paints the first row of the replica logs: the choice of partition, its health, and the view's buttons.

use egui::{RichText, Ui, WidgetInfo, accesskit::Role};
use trace::Partition;

use crate::app::command::Command;
use crate::app::layouts::Preset;
use crate::layout::ReplicaLogs;
use crate::model::Severity;
use crate::panels::{Scene, severity_colour, severity_glyph, small};

pub(super) fn show(scene: &Scene, ui: &mut Ui, logs: &ReplicaLogs, commands: &mut Vec<Command>) {
    ui.horizontal(|ui| {
        show_partitions(scene, ui, logs.partition, commands);
        ui.with_layout(egui::Layout::right_to_left(egui::Align::Center), |ui| {
            if scene.view.preset != Preset::Watch {
                show_buttons(scene, ui, commands);
            }
            ui.with_layout(egui::Layout::left_to_right(egui::Align::Center), |ui| show_health(scene, ui, logs));
        });
    });
}

fn show_partitions(scene: &Scene, ui: &mut Ui, selected: Partition, commands: &mut Vec<Command>) {
    let combo_box = egui::ComboBox::from_id_salt("partition").width(70.0).selected_text(selected.to_string());
    let combo_box = combo_box.show_ui(ui, |ui| {
        let mut partitions = scene.model.partitions();
        partitions.sort_by_key(|partition| state::is_internal(partition.topic));
        for partition in partitions {
            if ui.selectable_label(partition == selected, partition.to_string()).clicked() {
                commands.push(Command::Partition(partition));
            }
        }
    });
    combo_box.response.widget_info(|| WidgetInfo::labeled(Role::ComboBox, true, "Partition"));
}

fn show_buttons(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let truncated = ui.selectable_label(scene.view.logs.graveyard, RichText::new("truncated").small());
    if truncated.on_hover_text("Show records that were cut off (G)").clicked() {
        commands.push(Command::Graveyard);
    }
    for (text, label, factor) in [("+", "Zoom logs in", 1.5), ("\u{2212}", "Zoom logs out", 1.0 / 1.5)] {
        let button = ui.small_button(text);
        button.widget_info(|| WidgetInfo::labeled(Role::Button, true, label));
        if button.clicked() {
            commands.push(Command::LogZoom(factor));
        }
    }
}

/// Shows as much of the partition's health as fits. The tooltip has all of it.
fn show_health(scene: &Scene, ui: &mut Ui, logs: &ReplicaLogs) {
    let Some(health) = scene.model.health(&scene.state, logs.partition) else {
        ui.label(RichText::new("does not exist at this time").small().color(scene.tokens.muted));
        return;
    };
    let (texts, severity, tip) = match &logs.believed_leaders[..] {
        [] | [_] => (health.labels(), health.severity, health.sentence()),
        ids => {
            let (count, all) = if ids.len() == 2 { ("two", "both") } else { ("several", "all") };
            let ids: Vec<String> = ids.iter().map(i32::to_string).collect();
            let tip = format!("brokers {} {all} believe they lead", ids.join(" and "));
            ([format!("{count} leaders: {}", ids.join(" and ")), format!("{count} leaders")], Severity::Violation, tip)
        }
    };
    let (sign, colour) = match severity {
        Severity::Trace | Severity::Normal => (String::new(), scene.tokens.muted),
        Severity::Violation => (format!("{} ", severity_glyph(severity)), scene.tokens.violation_text),
        _ => (format!("{} ", severity_glyph(severity)), severity_colour(scene.tokens, severity)),
    };
    let galleys = texts.iter().map(|text| ui.painter().layout_no_wrap(format!("{sign}{text}"), small(), colour));
    let fitting = galleys.into_iter().find(|galley| galley.size().x <= ui.available_width());
    if let Some(galley) = fitting {
        ui.label(galley).on_hover_text(tip);
    }
}
