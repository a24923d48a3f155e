//! Paints the queues at the focus: as a table with the details of the selected queue, and as a section of the outline.

use egui::{RichText, Ui, WidgetInfo, accesskit::Role};
use trace::Name;

use crate::app::command::Command;
use crate::app::layouts::Preset;
use crate::layout::{QueueMember, QueueRow, Thing, grouped, queue_details, queue_rows};
use crate::model::Severity;
use crate::model::wording::node::condition;
use crate::panels::outline::{first_that_fits, matches_filter, node_line, section};
use crate::panels::{Scene, line, severity_colour, severity_glyph};

/// The limit on queues in one list. The outline's filter finds the others.
const MAX_QUEUES: usize = 100;
/// The panel's width from which the column names are written in full, and the greatest width of the details, in points.
const WIDE: f32 = 520.0;

/// Paints the panel.
pub fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let mut rows = matching_rows(scene);
    // A row keeps its position when its queue fails. The outline lists the unhealthy queues first.
    rows.sort_by_key(|row| row.queue);
    if rows.is_empty() {
        ui.label(RichText::new("There is no queue at this time.").color(scene.tokens.muted));
        return;
    }
    let leader = scene.model.terms().leader;
    let is_wide = ui.available_width() >= WIDE;
    let headers = match is_wide {
        true => vec!["queue", "type", leader, "ready", "unacknowledged", "dead-lettered", "consumers"],
        false => vec!["queue", leader, "ready", "unacknowledged", "dead"],
    };
    egui::ScrollArea::both().auto_shrink(false).show(ui, |ui| {
        egui::Grid::new("queues").striped(true).spacing([12.0, 1.0]).min_col_width(24.0).show(ui, |ui| {
            for header in &headers {
                ui.label(RichText::new(*header).small().color(scene.tokens.muted));
            }
            ui.end_row();
            rows.iter().take(MAX_QUEUES).for_each(|row| show_row(scene, ui, row, is_wide, commands));
        });
        show_rest(scene, ui, rows.len());
        if let Some(row) = rows.iter().find(|row| Some(row.queue) == scene.view.focus.queue) {
            ui.separator();
            show_details(scene, ui, row, commands);
        }
    });
}

fn matching_rows(scene: &Scene) -> Vec<QueueRow> {
    let mut rows = queue_rows(&scene.state);
    rows.retain(|row| matches_filter(scene, row.queue.as_str()));
    rows
}

fn show_rest(scene: &Scene, ui: &mut Ui, count: usize) {
    if count > MAX_QUEUES {
        ui.label(RichText::new(format!("and {} more: filter by name", count - MAX_QUEUES)).color(scene.tokens.muted));
    }
}

fn name_with_glyph(scene: &Scene, row: &QueueRow) -> RichText {
    let (glyph, colour) = match row.severity {
        Severity::Trace => ("\u{25cb}", scene.tokens.muted),
        Severity::Normal => ("\u{25cf}", scene.tokens.text),
        severity => (severity_glyph(severity), severity_colour(scene.tokens, severity)),
    };
    RichText::new(format!("{glyph} {}", row.queue)).color(colour)
}

fn show_row(scene: &Scene, ui: &mut Ui, row: &QueueRow, is_wide: bool, commands: &mut Vec<Command>) {
    let selected = scene.view.focus.queue == Some(row.queue);
    let response = ui.selectable_label(selected, name_with_glyph(scene, row));
    let label = format!("row of queue {}: {}", row.queue, row.sentence_with(scene.model.terms().leader));
    response.widget_info(|| WidgetInfo::selected(Role::Button, true, selected, &label));
    if response.clicked() {
        commands.push(Command::Queue(row.queue));
    }
    if is_wide {
        ui.label(RichText::new(&row.queue_type).color(scene.tokens.muted));
    }
    let leader = scene.state.queueing.queues.get(&row.queue).and_then(|queue| queue.leader);
    let colour = match (row.severity, leader) {
        (Severity::Error, _) => scene.tokens.fault,
        (Severity::Trace, _) | (_, None) => scene.tokens.muted,
        (_, Some(leader)) => scene.tokens.node(leader),
    };
    // The width suffices for `none for 10.0 s`, so that the columns stay in position.
    ui.horizontal(|ui| {
        ui.set_min_width(84.0);
        ui.label(RichText::new(&row.leader).color(colour));
    });
    for count in
        [row.ready, row.unacked, row.dead_letters, row.consumers as u64].into_iter().take(if is_wide { 4 } else { 3 })
    {
        ui.label(RichText::new(grouped(count)).color(if count == 0 { scene.tokens.muted } else { scene.tokens.text }));
    }
    ui.end_row();
}

fn show_details(scene: &Scene, ui: &mut Ui, row: &QueueRow, commands: &mut Vec<Command>) {
    ui.spacing_mut().item_spacing.y = 0.0;
    ui.set_max_width(ui.available_width().min(WIDE));
    let is_compact = scene.view.preset == Preset::Watch;
    let details = queue_details(scene.model, &scene.state, scene.view.focus.event, row.queue);
    let caption = |ui: &mut Ui, text: &str| {
        ui.label(RichText::new(format!("{text} of {}", row.queue)).small().color(scene.tokens.muted));
    };
    if !details.members.is_empty() {
        caption(ui, scene.model.terms().members);
    }
    for QueueMember { node, role, is_shown_down, progress } in &details.members {
        let text = match progress {
            // The term and the index change too often to be watched in the compact form.
            Some(progress) if !is_compact => format!("{role}, {progress}"),
            _ => (*role).to_owned(),
        };
        show_node(scene, ui, *node, &text, *is_shown_down, commands);
    }
    if !details.consumers.is_empty() {
        caption(ui, "consumers");
    }
    for (node, text) in &details.consumers {
        show_node(scene, ui, *node, text, false, commands);
    }
    if let Some(problem) = &row.problem {
        ui.add(egui::Label::new(RichText::new(format!("\u{25b2} {problem}")).color(scene.tokens.waiting)).wrap());
    }
    if is_compact {
        return;
    }
    if !details.messages.is_empty() {
        caption(ui, "latest messages");
    }
    for (message, text) in &details.messages {
        let (name, selected) = (scene.model.message_name(*message), Some(Thing::Message(*message)));
        let label = format!("{name}: {text}");
        if line(ui, scene.view.focus.thing == selected, RichText::new(name), text, &label).clicked() {
            commands.push(Command::Message(*message));
        }
    }
}

/// Shows `text`, followed by the node's problem unless `has_problem` says that the text names it.
fn show_node(scene: &Scene, ui: &mut Ui, node: Name, text: &str, has_problem: bool, commands: &mut Vec<Command>) {
    let (problem, severity) = condition(scene.model, &scene.state, node);
    let is_untold = severity > Severity::Normal && !has_problem;
    let text = if is_untold { format!("{text}, {problem}") } else { text.to_owned() };
    let selected = scene.view.focus.thing == Some(Thing::Node(node));
    if node_line(scene, ui, selected, (node, severity), &text, &format!("{node}: {text}")).clicked() {
        commands.push(Command::Node(node));
    }
}

/// Lists the queues in the outline, the unhealthy ones first.
pub(in crate::panels) fn show_outline(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let (rows, terms) = (matching_rows(scene), scene.model.terms());
    section(ui, terms.queues, rows.len(), true, |ui| {
        for row in rows.iter().take(MAX_QUEUES) {
            let depth = grouped(row.ready + row.unacked);
            let [long, short] = match row.severity {
                Severity::Trace => ["deleted".to_owned(), String::new()],
                Severity::Error => [format!("no {}, depth {depth}", terms.leader), format!("no {}", terms.leader)],
                _ => [format!("{}, depth {depth}", row.leader), format!("depth {depth}")],
            };
            let shown = first_that_fits(ui, row.queue.as_str(), [&long, &short]);
            let (selected, sentence) = (scene.view.focus.queue == Some(row.queue), row.sentence_with(terms.leader));
            let response =
                line(ui, selected, name_with_glyph(scene, row), shown, &format!("queue {}: {long}", row.queue));
            if response.on_hover_text(sentence).clicked() {
                commands.push(Command::Queue(row.queue));
            }
        }
        show_rest(scene, ui, rows.len());
    });
}
