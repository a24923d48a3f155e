//! Paints the inspector: the selection, and the focused event's fields, changes, causes and effects.

use egui::text::LayoutJob;
use egui::{Color32, Response, RichText, Ui};
use figures::text::counted;
use results::explanation::{Explanation, StepKind};
use trace::{EventId, Name};

use crate::app::command::Command;
use crate::app::fonts;
use crate::app::layouts::Pane;
use crate::layout::{Inspection, RangeSummary, Thing, WhyStep, format_time, grouped, subject};
use crate::model::wording::node;
use crate::model::{RecordId, Severity};
use crate::panels::events::{append_node, text_format};
use crate::panels::{Scene, queue, severity_colour, severity_glyph};
use crate::typography::{Bold, prose, size};

/// Further effects are only counted.
const MAX_EFFECTS: usize = 12;
/// The limit on violations shown for one event.
const MAX_VIOLATIONS: usize = 3;

/// Paints the panel.
pub fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let inspection = scene.view.inspection(scene.model);
    let Some(inspection) = inspection.as_ref() else {
        ui.label(RichText::new("The trace holds no events.").color(scene.tokens.muted));
        return;
    };
    egui::ScrollArea::vertical().auto_shrink(false).show(ui, |ui| {
        if let Some(explanation) = &inspection.explanation {
            show_explanation(scene, explanation, ui, commands);
        }
        show_selections(scene, ui, commands);
        show_headline(scene, inspection, ui);
        crate::panels::note::show_at_focus(scene, ui, commands);
        show_record_link(scene, ui, commands);
        queue::message::show_link(scene, ui, commands);
        show_violations(scene, ui, commands);
        show_causes(scene, inspection, ui, commands);
        if !scene.view.playing {
            show_changes(scene, inspection, ui);
        }
        show_fields(scene, inspection, ui);
        show_effects(scene, inspection, ui, commands);
    });
}

/// Describes the selected time range and the selected item.
pub(super) fn show_selections(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    if let Some(figures) = &scene.figures {
        show_selected_time(scene, figures, ui, commands);
    }
    if let Some(thing) = scene.view.focus.thing {
        show_selection(scene, thing, ui, commands);
    }
}

/// Lists the steps of a violation. A click goes to the moment of one, and keeps the list.
pub(super) fn show_explanation(scene: &Scene, explanation: &Explanation, ui: &mut Ui, commands: &mut Vec<Command>) {
    let (tokens, model) = (scene.tokens, scene.model);
    section(ui, "Why", &counted(explanation.steps.len() as u64, "step"), true, |ui| {
        // The panels that list the steps of the run's own harm have it above them.
        let is_repeated = model.explanation().is_some_and(|it| it.harm == explanation.harm);
        if !(is_repeated && scene.view.shows_any(&[Pane::Result, Pane::Explanation])) {
            ui.label(RichText::new(fonts::readable(ui.ctx(), &format!("{}.", prose(&explanation.harm))).0).bold());
        }
        for (number, step) in (1..).zip(&explanation.steps) {
            let glyph = if step.kind == StepKind::Fault { "\u{26a1}".to_owned() } else { number.to_string() };
            let of_event = step.event.and_then(|id| model.index_of(EventId(id)));
            let index = of_event.or(step.at.map(|at| model.index_at(at)));
            let colour = super::explanation::colour_of(step.kind, tokens);
            let text = prose(&step.text);
            let entry = Entry { glyph: &glyph, node: Name::new(""), text: &text, colour, time: &step.remark };
            let label = format!("why {number}: {text}");
            if entry.show(scene, ui, index == Some(scene.view.focus.event), &label).clicked() {
                commands.extend(index.map(Command::StepOfViolation));
            }
        }
    });
    ui.separator();
}

/// Shows the statistics of the selected time range.
fn show_selected_time(scene: &Scene, figures: &RangeSummary, ui: &mut Ui, commands: &mut Vec<Command>) {
    ui.horizontal_wrapped(|ui| {
        let title = ui.label(RichText::new(&figures.title).bold().size(size::LARGE));
        title.widget_info(|| egui::WidgetInfo::labeled(egui::accesskit::Role::Heading, true, &figures.title));
        if ui.small_button("Zoom").on_hover_text("The timeline shows this time (Z)").clicked() {
            commands.push(Command::ZoomToRange);
        }
        if ui.small_button("Clear").on_hover_text("Select no time (Esc)").clicked() {
            commands.push(Command::Select(None));
        }
    });
    show_properties(scene, "selected time", &figures.facts, ui);
    let title = scene.model.texts().frames_heading;
    section(ui, title, "", false, |ui| show_properties(scene, "messages", &figures.messages, ui));
    ui.separator();
}

fn show_properties(scene: &Scene, salt: &str, facts: &[(String, String)], ui: &mut Ui) {
    egui::Grid::new(salt).num_columns(2).spacing([10.0, 2.0]).show(ui, |ui| {
        for (name, value) in facts {
            ui.label(RichText::new(name).color(scene.tokens.muted));
            let (value, _) = fonts::readable(ui.ctx(), value);
            ui.add(egui::Label::new(RichText::new(value.as_ref()).color(scene.tokens.text)).wrap());
            ui.end_row();
        }
    });
}

/// Describes the selected item at the focus.
fn show_selection(scene: &Scene, thing: Thing, ui: &mut Ui, commands: &mut Vec<Command>) {
    let (tokens, subject) = (scene.tokens, subject(scene.model, &scene.state, thing));
    let title = ui.label(RichText::new(&subject.title).bold().size(size::LARGE));
    title.widget_info(|| egui::WidgetInfo::labeled(egui::accesskit::Role::Heading, true, &subject.title));
    if let Some((reason, event)) = &subject.trouble {
        let rich_text = RichText::new(format!("\u{25b2} {reason}")).color(tokens.waiting);
        let clicked = ui.link(rich_text).clicked();
        commands.extend(event.filter(|_| clicked).map(Command::Event));
    }
    let mut properties = subject.facts;
    if let Thing::Node(node) = thing {
        let noun = scene.model.frames_noun();
        let sent = crate::panels::timeline::traffic(scene, ui.ctx(), node).into_iter();
        properties.extend(
            sent.map(|(to, count)| (format!("to {to}"), format!("{} {noun} on the timeline", grouped(count.into())))),
        );
    }
    show_properties(scene, "selected", &properties, ui);
    if let Some(life) = &scene.life {
        crate::panels::record::show_life(scene, life, ui, commands);
    }
    queue::message::show_history(scene, ui, commands);
    ui.separator();
}

/// Links a client's event to the record that it is about.
fn show_record_link(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let record = scene.model.events().get(scene.view.focus.event).and_then(RecordId::of);
    let Some(record) = record.filter(|record| scene.view.focus.thing != Some(Thing::Record(*record))) else { return };
    if ui.link(format!("the journey of {record}")).clicked() {
        commands.push(Command::Record(record));
    }
}

fn show_headline(scene: &Scene, inspection: &Inspection, ui: &mut Ui) {
    let (tokens, severity) = (scene.tokens, inspection.severity);
    ui.horizontal_wrapped(|ui| {
        ui.label(RichText::new(severity_glyph(severity)).color(severity_colour(tokens, severity)));
        ui.label(RichText::new(inspection.kind.to_string()).bold());
        ui.label(RichText::new(&inspection.time).color(tokens.muted));
        let colour = trace::broker_id(inspection.node).map_or(tokens.text, |id| tokens.broker(id));
        ui.label(RichText::new(node::label(scene.model, inspection.node)).color(colour));
        ui.label(RichText::new(format!("event {}", inspection.id)).small().color(tokens.muted));
    });
    let (text, has_missing_glyphs) = fonts::readable(ui.ctx(), &inspection.text);
    let colour = if severity == Severity::Violation { tokens.violation_text } else { tokens.text };
    ui.label(RichText::new(text.as_ref()).color(colour));
    if has_missing_glyphs {
        ui.label(RichText::new(fonts::ADVICE).small().color(tokens.muted));
    }
    ui.add_space(4.0);
}

/// Lists the violations that the focused event committed, each with a link to its report.
fn show_violations(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let violations = scene.model.outline().violations.iter().enumerate();
    for (i, item) in violations.filter(|(_, item)| item.commits == Some(scene.view.focus.event)).take(MAX_VIOLATIONS) {
        let description = format!("\u{26a0} With this, {} was violated: {}", item.oracle, item.summary);
        let (text, _) = fonts::readable(ui.ctx(), &description);
        let link = ui.link(RichText::new(text.as_ref()).color(scene.tokens.violation_text));
        let label = format!("report of violation {}: {}", i + 1, item.oracle);
        link.widget_info(|| egui::WidgetInfo::labeled(egui::accesskit::Role::Link, true, &label));
        if link.clicked() {
            commands.push(Command::Event(item.index));
        }
    }
}

fn show_causes(scene: &Scene, inspection: &Inspection, ui: &mut Ui, commands: &mut Vec<Command>) {
    let steps = &inspection.why;
    // The explanation of a violation says more than the chain of one event.
    let (title, is_open) = if inspection.explanation.is_some() { ("Chain of events", false) } else { ("Why", true) };
    section(ui, title, &counted(steps.len() as u64, "step"), is_open, |ui| {
        let mut seen = std::collections::BTreeSet::new();
        let mut repeats = 0;
        for (i, step) in steps.iter().enumerate().skip(1) {
            // One fault may drop many frames. Show only the first.
            if step.fault || seen.insert((step.node, &step.text)) {
                show_cause(scene, ui, i, step, commands);
            } else {
                repeats += 1;
            }
        }
        if repeats > 0 {
            ui.label(
                RichText::new(format!("and {} like these", counted(repeats, "more step")))
                    .small()
                    .color(scene.tokens.muted),
            );
        }
        if steps.len() <= 1 {
            ui.label(RichText::new("The trace has no cause for this event.").color(scene.tokens.muted));
        }
    });
}

fn show_cause(scene: &Scene, ui: &mut Ui, i: usize, step: &WhyStep, commands: &mut Vec<Command>) {
    let tokens = scene.tokens;
    if step.folded > 0 {
        let folded = format!("   \u{2026} {} between, such as frames", counted(step.folded as u64, "step"));
        ui.label(RichText::new(folded).small().color(tokens.muted));
    }
    let glyph = if step.fault { "\u{26a1}" } else { "\u{2190}" };
    let colour = if step.fault { tokens.fault } else { tokens.text };
    let label = format!("why {i}: {} {}", step.node, step.text);
    let response = Entry { glyph, node: step.node, text: &format!(": {}", step.text), colour, time: &step.time }
        .show(scene, ui, false, &label);
    if response.clicked() {
        commands.push(Command::Event(step.index));
    }
}

fn show_changes(scene: &Scene, inspection: &Inspection, ui: &mut Ui) {
    let changes = &inspection.changes;
    let tokens = scene.tokens;
    section(ui, "Changed", &changes.len().to_string(), true, |ui| {
        if changes.is_empty() {
            ui.label(RichText::new("This event did not change the cluster's state.").color(tokens.muted));
        }
        for change in changes {
            ui.horizontal_wrapped(|ui| {
                ui.label(&change.subject);
                ui.label(RichText::new(format!("{}: {}", change.field, change.before)).color(tokens.muted));
                ui.label("\u{2192}");
                ui.label(RichText::new(&change.after).bold());
            });
        }
    });
}

fn show_fields(scene: &Scene, inspection: &Inspection, ui: &mut Ui) {
    let tokens = scene.tokens;
    section(ui, "Fields", &inspection.fields.len().to_string(), true, |ui| {
        egui::Grid::new("fields").num_columns(2).spacing([10.0, 2.0]).show(ui, |ui| {
            for (name, value) in &inspection.fields {
                ui.label(RichText::new(name).color(tokens.muted));
                let (value, _) = fonts::readable(ui.ctx(), value);
                ui.add(egui::Label::new(RichText::new(value.as_ref()).monospace()).wrap());
                ui.end_row();
            }
        });
    });
    section(ui, "Raw line", "", false, |ui| {
        let (raw, _) = fonts::readable(ui.ctx(), &inspection.raw);
        ui.add(egui::Label::new(RichText::new(raw.as_ref()).monospace().small()).wrap());
        if ui.button("Copy the line").clicked() {
            ui.ctx().copy_text(inspection.raw.clone());
        }
    });
}

fn show_effects(scene: &Scene, inspection: &Inspection, ui: &mut Ui, commands: &mut Vec<Command>) {
    let effects = &inspection.effects;
    section(ui, "Led to", &effects.len().to_string(), false, |ui| {
        for (i, index) in effects.iter().copied().enumerate().take(MAX_EFFECTS) {
            let Some(event) = scene.model.events().get(index) else { continue };
            let description = scene.model.describe(event);
            let label = format!("effect {}: {} {description}", i + 1, event.node);
            let (colour, time, text) = (scene.tokens.text, &format_time(event.at), &format!(": {description}"));
            let entry = Entry { glyph: "\u{2192}", node: event.node, text, colour, time };
            if entry.show(scene, ui, false, &label).clicked() {
                commands.push(Command::Event(index));
            }
        }
        if effects.len() > MAX_EFFECTS {
            let rest = format!("and {} more", effects.len() - MAX_EFFECTS);
            ui.label(RichText::new(rest).color(scene.tokens.muted));
        }
    });
}

/// An event in one of the inspector's lists.
pub(super) struct Entry<'a> {
    pub glyph: &'a str,
    pub node: Name,
    /// The text after the node's name, beginning with its separator.
    pub text: &'a str,
    pub colour: Color32,
    pub time: &'a str,
}

impl Entry<'_> {
    /// Adds the entry as a clickable row whose text wraps. `label` is for screen readers.
    pub fn show(&self, scene: &Scene, ui: &mut Ui, selected: bool, label: &str) -> Response {
        const GLYPH_WIDTH: f32 = 18.0;
        let (tokens, width) = (scene.tokens, ui.available_width());
        let time = ui.painter().layout_no_wrap(self.time.into(), super::small(), tokens.muted);
        let mut job = LayoutJob::default();
        append_node(scene, &mut job, self.node, super::body(), self.colour);
        job.append(&fonts::readable(ui.ctx(), self.text).0, 0.0, text_format(super::body(), self.colour));
        job.wrap.max_width = (width - GLYPH_WIDTH - time.size().x - 12.0).max(40.0);
        let text = ui.painter().layout_job(job);
        let (rect, response) = ui.allocate_exact_size(egui::vec2(width, text.size().y + 2.0), egui::Sense::click());
        response.widget_info(|| egui::WidgetInfo::selected(egui::accesskit::Role::Button, true, selected, label));
        let painter = ui.painter();
        if selected || response.hovered() || response.has_focus() {
            painter.rect_filled(rect, 2.0, if selected { tokens.selected } else { tokens.raised });
        }
        painter.text(rect.min + egui::vec2(3.0, 1.0), egui::Align2::LEFT_TOP, self.glyph, super::body(), self.colour);
        painter.galley(rect.min + egui::vec2(GLYPH_WIDTH, 1.0), text, self.colour);
        painter.galley(rect.right_top() + egui::vec2(-time.size().x - 6.0, 2.0), time, tokens.muted);
        response
    }
}

fn section(ui: &mut Ui, title: &str, count: &str, open: bool, contents: impl FnOnce(&mut Ui)) {
    let title_text = if count.is_empty() { title.to_owned() } else { format!("{title} ({count})") };
    egui::CollapsingHeader::new(RichText::new(title_text).bold())
        .id_salt(("inspector", title))
        .default_open(open)
        .show_unindented(ui, contents);
}
