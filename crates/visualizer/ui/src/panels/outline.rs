//! Paints the outline: violations, faults, partitions and groups or queues, nodes and marks, with their state at the focus.

use egui::{RichText, Ui};
use trace::StopReason;

use crate::app::command::Command;
use crate::layout::{format_time, is_controller};
use crate::model::At;
use crate::panels::kafka::outline::{show_groups, show_partitions};
use crate::panels::{Scene, line, queues};

/// Paints the panel.
pub fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    egui::ScrollArea::vertical().auto_shrink(false).show(ui, |ui| {
        ui.spacing_mut().item_spacing.y = 1.0;
        show_violations(scene, ui, commands);
        show_faults(scene, ui, commands);
        show_filter(scene, ui, commands);
        if scene.model.has_queues() {
            queues::show_outline(scene, ui, commands);
        } else {
            show_partitions(scene, ui, commands);
            show_groups(scene, ui, commands);
        }
        show_nodes(scene, ui, commands);
        show_marks(scene, ui, commands);
    });
}

pub(super) fn section(ui: &mut Ui, name: &str, count: usize, open: bool, contents: impl FnOnce(&mut Ui)) {
    let title = RichText::new(format!("{name} ({count})")).strong();
    egui::CollapsingHeader::new(title).id_salt(("outline", name)).default_open(open).show_unindented(ui, contents);
}

fn show_violations(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let items = &scene.model.outline().violations;
    section(ui, "Violations", items.len(), true, |ui| {
        if items.is_empty() {
            let is_truncated = scene.model.problem().is_some();
            let message = if is_truncated { "none up to where the file ends" } else { "\u{2714} no oracle found any" };
            ui.label(RichText::new(message).color(scene.tokens.muted));
        }
        for (i, item) in items.iter().enumerate() {
            let text = RichText::new(format!("\u{26a0} {}", item.oracle)).color(scene.tokens.violation_text);
            let label = format!("violation {}: {}", i + 1, item.oracle);
            let selected = [Some(item.index), item.commits].contains(&Some(scene.view.focus.event));
            let expected = if item.expected { "\nThe scenario expects it." } else { "" };
            // A click goes to the event that committed the violation, so show that event's time.
            let at = item.commits.map_or(item.at, |index| scene.model.at(index));
            let response = line(ui, selected, text, &format_time(at), &label).on_hover_text(format!(
                "{}\n{}\nfound at {}{expected}",
                item.summary,
                item.signature,
                format_time(item.at)
            ));
            if response.clicked() {
                commands.push(Command::GoTo(At::Violation(i + 1)));
            }
        }
    });
}

fn show_faults(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let items = &scene.model.outline().faults;
    let now = scene.model.at(scene.view.focus.event);
    section(ui, "Faults", items.len(), true, |ui| {
        for item in items {
            let active =
                item.index <= scene.view.focus.event && item.ended.is_none_or(|(end, _)| end > scene.view.focus.event);
            let glyph = if item.without_effect.is_some() {
                "\u{2205}"
            } else if active {
                "\u{25cf}"
            } else {
                "\u{25cb}"
            };
            let text = RichText::new(format!("{glyph} {} {}", item.kind, item.target)).color(scene.tokens.text);
            let text = if active { text.strong() } else { text };
            let until = item.ended.map_or("open".into(), |(_, at)| format_time(at));
            let label = format!("fault {}: {} {}", item.fault, item.kind, item.target);
            let mut tip =
                format!("{}: {} {}\nfrom {} to {until}", item.fault, item.kind, item.target, format_time(item.at));
            if let Some(reason) = item.without_effect {
                tip += &format!("\nno effect: {reason}");
            }
            let active_for =
                if active { format!("+{}", format_time(now.saturating_sub(item.at))) } else { format_time(item.at) };
            let response = line(ui, scene.view.focus.event == item.index, text, &active_for, &label).on_hover_text(tip);
            if response.clicked() {
                commands.push(Command::Event(item.index));
            }
        }
    });
}

/// Returns the first candidate that fits beside `name`, or an empty string.
pub(super) fn first_that_fits<'a>(ui: &Ui, name: &str, candidates: [&'a str; 2]) -> &'a str {
    // Estimated widths of a letter and of the glyph before the name.
    let room = ui.available_width() - 6.8 * name.chars().count() as f32 - 34.0;
    candidates.into_iter().find(|candidate| 5.4 * candidate.chars().count() as f32 <= room).unwrap_or("")
}

fn show_nodes(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let items = &scene.model.outline().nodes;
    section(ui, "Nodes", items.len(), true, |ui| {
        for item in items.iter().filter(|item| matches_filter(scene, item.name.as_str())) {
            let node_state = scene.state.nodes.get(&item.name);
            let (glyph, status, colour) = match node_state {
                Some(node) if node.paused => ("\u{23f8}", "paused", scene.tokens.waiting),
                Some(node) if node.up => ("\u{25cf}", "up", scene.tokens.good),
                Some(node) if node.stopped == Some(StopReason::Exit) => ("\u{25cb}", "ended", scene.tokens.absent),
                Some(_) => ("\u{2716}", "down", scene.tokens.fault),
                None => ("\u{25cb}", "not started", scene.tokens.absent),
            };
            let mut right = status.to_owned();
            if is_controller(&scene.state, item.name) {
                right = format!("controller, {status}");
            } else if scene.state.zookeeper_leader() == Some(item.name) {
                right = format!("ZooKeeper leader, {status}");
            } else if scene.state.metadata_leader() == Some(item.name) {
                right = format!("metadata leader, {status}");
            } else if let Some(role) = scene.state.broker_role(item.name) {
                right = format!("{role}, {status}");
            } else if let Some(role) = scene.model.programs().role(item.name) {
                right = format!("{}, {status}", role.name());
            }
            let shown = first_that_fits(ui, item.name.as_str(), [&right, status]);
            let mut text = egui::text::LayoutJob::default();
            let format =
                |colour| egui::TextFormat { color: colour, font_id: crate::panels::body(), ..Default::default() };
            text.append(glyph, 0.0, format(colour));
            text.append(item.name.as_str(), 6.0, format(scene.tokens.text));
            let selected = scene.view.focus.node == Some(item.name);
            let label = format!("node {}: {right}", item.name);
            let muted = scene.tokens.muted;
            let button = egui::Button::selectable(selected, text)
                .truncate()
                .min_size(egui::vec2(ui.available_width(), 18.0))
                .right_text(RichText::new(shown).small().color(muted));
            let response = ui.add(button);
            response.widget_info(|| egui::WidgetInfo::selected(egui::accesskit::Role::Button, true, selected, &label));
            if response.clicked() {
                commands.push(Command::Node(item.name));
            }
        }
    });
}

pub(super) fn matches_filter(scene: &Scene, name: &str) -> bool {
    name.to_lowercase().contains(&scene.view.wanted.trim().to_lowercase())
}

fn show_filter(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let mut text = scene.view.wanted.clone();
    let field = egui::TextEdit::singleline(&mut text).hint_text("filter names").desired_width(f32::INFINITY);
    let response = ui.add(field);
    response.widget_info(|| egui::WidgetInfo::labeled(egui::accesskit::Role::SearchInput, true, "Filter the outline"));
    if response.changed() {
        commands.push(Command::Want(text));
    }
}

fn show_marks(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let items = &scene.model.outline().marks;
    section(ui, "Marks", items.len(), false, |ui| {
        for item in items {
            let at = format_time(scene.model.at(item.index));
            let text = RichText::new(item.mark.as_str()).color(scene.tokens.text);
            if line(ui, scene.view.focus.event == item.index, text, &at, &format!("mark {}", item.mark)).clicked() {
                commands.push(Command::Event(item.index));
            }
        }
    });
}
