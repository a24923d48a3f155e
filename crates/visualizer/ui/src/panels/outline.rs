//! Paints the outline: violations, faults, partitions and groups or queues, nodes and marks, with their state at the focus.

use egui::{Color32, RichText, Ui};
use trace::Name;

use crate::app::command::Command;
use crate::layout::map::elide;
use crate::layout::{format_time, is_controller};
use crate::model::wording::node::{condition, runner_job};
use crate::model::{At, Severity};
use crate::panels::events::text_format;
use crate::panels::kafka::outline::show_aborts;
use crate::panels::{Scene, body, line, severity_colour, severity_glyph, small};
use crate::typography::Bold;

/// Paints the panel.
pub fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    egui::ScrollArea::vertical().auto_shrink(false).show(ui, |ui| {
        ui.spacing_mut().item_spacing.y = 1.0;
        show_violations(scene, true, ui, commands);
        show_faults(scene, ui, commands);
        show_aborts(scene, ui, commands);
        show_filter(scene, ui, commands);
        (scene.panels().outline)(scene, ui, commands);
        show_nodes(scene, ui, commands);
        show_marks(scene, ui, commands);
    });
}

pub(super) fn section(ui: &mut Ui, name: &str, count: usize, open: bool, contents: impl FnOnce(&mut Ui)) {
    let title = RichText::new(format!("{name} ({count})")).bold();
    egui::CollapsingHeader::new(title).id_salt(("outline", name)).default_open(open).show_unindented(ui, contents);
}

pub(super) fn show_violations(scene: &Scene, is_open: bool, ui: &mut Ui, commands: &mut Vec<Command>) {
    let items = &scene.model.outline().violations;
    section(ui, "Violations", items.len(), is_open, |ui| {
        if items.is_empty() {
            let is_truncated = scene.model.problem().is_some();
            let message = if is_truncated { "none up to where the file ends" } else { "\u{2714} no oracle found any" };
            ui.label(RichText::new(message).color(scene.tokens.muted));
        }
        for (i, item) in items.iter().enumerate() {
            let text = RichText::new(format!("\u{26a0} {}", item.oracle)).color(scene.tokens.violation_text);
            let label = format!("violation {}: {}", i + 1, item.oracle);
            let selected = scene.view.focus.violation == Some(i) || item.commits == Some(scene.view.focus.event);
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
            let name = match item.without_effect {
                Some(_) => format!("{}: no effect", item.fault),
                None => format!("{} {}", item.kind, item.target),
            };
            let text = RichText::new(format!("{glyph} {name}")).color(if active {
                scene.tokens.fault
            } else {
                scene.tokens.text
            });
            let until = item.ended.map_or("open".into(), |(_, at)| format_time(at));
            let label = format!("fault {}: {} {}", item.fault, item.kind, item.target);
            let mut tip =
                format!("{}: {} {}\nfrom {} to {until}", item.fault, item.kind, item.target, format_time(item.at));
            if let Some(reason) = item.without_effect {
                tip += &format!("\nno effect: {reason}");
            }
            let active_for =
                if active { format!("+{}", format_time(now.saturating_sub(item.at))) } else { format_time(item.at) };
            let seconds = format!("{} s", item.at / 1_000_000_000);
            let shown = first_that_fits(ui, &name, [&active_for, &seconds]);
            let response = line(ui, scene.view.focus.event == item.index, text, shown, &label).on_hover_text(tip);
            if response.clicked() {
                commands.push(Command::Event(item.index));
            }
        }
    });
}

/// Returns the first candidate that fits beside `name`, or an empty string.
pub(super) fn first_that_fits<'a>(ui: &Ui, name: &str, candidates: [&'a str; 2]) -> &'a str {
    /// The width of the glyph before the name, the row's padding and the gap between the two texts, in points.
    const MARGINS: f32 = 36.0;
    let width = |text: &str, font| ui.painter().layout_no_wrap(text.into(), font, Color32::PLACEHOLDER).size().x;
    let room = ui.available_width() - width(name, egui::TextStyle::Button.resolve(ui.style())) - MARGINS;
    candidates.into_iter().find(|candidate| width(candidate, small()) <= room).unwrap_or("")
}

/// Lists the nodes of the cluster and of the services, and then those of the runner, collapsed.
fn show_nodes(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let all = scene.model.outline().nodes.iter().map(|item| item.name);
    let (runner, nodes): (Vec<Name>, Vec<Name>) = all.partition(|node| runner_job(scene.model, *node).is_some());
    for (title, nodes, open) in [("Nodes", nodes, true), ("Runner", runner, false)] {
        if open || !nodes.is_empty() {
            section(ui, title, nodes.len(), open, |ui| {
                let matching = nodes.iter().filter(|node| matches_filter(scene, node.as_str()));
                matching.for_each(|node| show_node(scene, ui, *node, commands));
            });
        }
    }
}

fn role_of(scene: &Scene, node: Name) -> Option<&'static str> {
    let state = &scene.state;
    match () {
        () if is_controller(state, node) => Some("controller"),
        () if state.zookeeper_leader() == Some(node) => Some("ZooKeeper leader"),
        () if state.metadata_leader() == Some(node) => Some("metadata leader"),
        () => state.broker_role(node).or_else(|| Some(scene.model.programs().role(node)?.name())),
    }
}

fn show_node(scene: &Scene, ui: &mut Ui, node: Name, commands: &mut Vec<Command>) {
    let (status, severity) = condition(scene.model, &scene.state, node);
    let job = runner_job(scene.model, node);
    let long = job.or_else(|| role_of(scene, node)).map_or(status.clone(), |role| format!("{role}, {status}"));
    let shown = first_that_fits(ui, node.as_str(), [&long, job.unwrap_or(&status)]);
    let (selected, label) = (scene.view.focus.node == Some(node), format!("node {node}: {long}"));
    if node_line(scene, ui, selected, (node, severity), shown, &label).on_hover_text(&label).clicked() {
        commands.push(Command::Node(node));
    }
}

/// Adds a clickable row for a node in a condition of this severity. A broker's name has its colour in any condition.
pub(super) fn node_line(
    scene: &Scene,
    ui: &mut Ui,
    selected: bool,
    (node, severity): (Name, Severity),
    right: &str,
    label: &str,
) -> egui::Response {
    let tokens = scene.tokens;
    let (glyph, glyph_colour, right_colour) = match severity {
        Severity::Trace => ("\u{25cb}", tokens.absent, tokens.muted),
        Severity::Normal => ("\u{25cf}", tokens.node(node), tokens.muted),
        _ => (severity_glyph(severity), severity_colour(tokens, severity), severity_colour(tokens, severity)),
    };
    let name_colour = trace::broker_id(node).map_or(tokens.text, |id| tokens.broker(id));
    marked_line(ui, selected, [(glyph, glyph_colour), (node.as_str(), name_colour), (right, right_colour)], label)
}

/// Adds a clickable row of a glyph, a name and a text at the right end, each in its own colour.
pub(super) fn marked_line(ui: &mut Ui, selected: bool, parts: [(&str, Color32); 3], label: &str) -> egui::Response {
    const GLYPH_WIDTH: f32 = 15.0;
    let [(glyph, glyph_colour), (name, name_colour), (right, right_colour)] = parts;
    let space = GLYPH_WIDTH - ui.painter().layout_no_wrap(glyph.into(), body(), glyph_colour).size().x;
    let mut text = egui::text::LayoutJob::default();
    text.append(glyph, 0.0, text_format(body(), glyph_colour));
    // The end of a name tells partitions and instances apart, so a long one is shortened in its middle.
    let shortened = elide(name, body().size, ui.available_width() - GLYPH_WIDTH - 2.0 * ui.spacing().button_padding.x);
    text.append(shortened.as_deref().unwrap_or(name), space.max(2.0), text_format(body(), name_colour));
    let button = egui::Button::selectable(selected, text).truncate().min_size(egui::vec2(ui.available_width(), 18.0));
    let response = ui.add(button.right_text(RichText::new(right).small().color(right_colour)));
    response.widget_info(|| egui::WidgetInfo::selected(egui::accesskit::Role::Button, true, selected, label));
    response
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
