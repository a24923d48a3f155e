//! Paints the record search dialog, and a record's life in the inspector.

use egui::{Key, Modifiers, RichText, Ui, WidgetInfo, accesskit::Role};
use trace::EventKind;

use crate::app::command::Command;
use crate::app::fonts;
use crate::app::layouts::{Pane, Preset};
use crate::layout::{FateLabel, describe_fates, format_time};
use crate::model::{Life, LifeEvent, MAX_RECORDS, RecordId, RecordSearch, text_of};
use crate::panels::inspector::Entry;
use crate::panels::overlays::{dialog, framed, keep_focus};
use crate::panels::{Scene, line, queue};
use crate::typography::Bold;

/// A record that is read repeatedly can have more steps than this.
const MAX_STEPS: usize = 60;
/// The height of a row in the dialog.
const ROW_HEIGHT: f32 = 20.0;

/// Paints the record search dialog while it is open.
pub fn show_search(
    scene: &Scene,
    context: &egui::Context,
    search: &mut Option<(RecordSearch, usize)>,
    commands: &mut Vec<Command>,
) {
    let Some((record_search, selected_row)) = search else { return };
    let is_searching = record_search.advance(scene.model);
    if is_searching {
        context.request_repaint();
    }
    let (down, up, enter) = context.input_mut(|input| {
        let mut pressed = |key| input.consume_key(Modifiers::NONE, key);
        (pressed(Key::ArrowDown), pressed(Key::ArrowUp), pressed(Key::Enter))
    });
    let last = record_search.found().len().saturating_sub(1);
    *selected_row = (*selected_row + usize::from(down)).saturating_sub(usize::from(up)).min(last);
    let mut picked_record = enter.then(|| record_search.found().get(*selected_row).copied()).flatten();
    let has_no_record = record_search.found().is_empty();
    let mut picked_event = record_search.events_with_id().first().copied().filter(|_| enter && has_no_record);
    let (terms, hint) = (scene.model.terms(), scene.model.texts().record_search_hint);
    let (noun, prompt) = (terms.record, terms.searched);
    dialog(context, "record").show(context, |ui| {
        framed(ui, 620.0, |ui| {
            ui.label(format!("Find a {noun} by its {prompt}. It must match every word."));
            let field = egui::TextEdit::singleline(&mut record_search.text).hint_text(hint);
            let response = ui.add(field.desired_width(f32::INFINITY));
            response.widget_info(|| WidgetInfo::labeled(Role::SearchInput, true, format!("Find a {noun}")));
            keep_focus(&response);
            if response.changed() {
                *selected_row = 0;
            }
            ui.label(RichText::new(status_text(record_search, noun, is_searching)).small().color(scene.tokens.muted));
            for index in record_search.events_with_id() {
                let event = &scene.model.events()[*index];
                let text = fonts::readable(ui.ctx(), &format!("{} {}", event.node, scene.model.describe(event)))
                    .0
                    .into_owned();
                if line(ui, false, RichText::new(&text), &format_time(event.at), &text).clicked() {
                    picked_event = Some(*index);
                }
            }
            let height = (context.content_rect().height() - 260.0).clamp(60.0, 400.0);
            let mut area = egui::ScrollArea::vertical().max_height(height).min_scrolled_height(height);
            if down || up {
                area = area.vertical_scroll_offset((*selected_row as f32 * ROW_HEIGHT - height / 2.0).max(0.0));
            }
            ui.spacing_mut().item_spacing.y = 0.0;
            area.show_rows(ui, ROW_HEIGHT, record_search.found().len(), |ui, rows| {
                for row in rows {
                    let record = record_search.found()[row];
                    if show_match(scene, ui, record, row == *selected_row) {
                        picked_record = Some(record);
                    }
                }
            });
        });
    });
    if picked_event.is_some() || picked_record.is_some() {
        *search = None;
    }
    commands.extend(picked_event.map(|index| show_event(scene, index)));
    commands.extend(picked_record.map(|record| show_record(scene, record)));
}

/// The command that shows a journey or a fact.
fn show_event(scene: &Scene, index: usize) -> Command {
    let is_journey = matches!(scene.model.events()[index].kind, EventKind::JourneyTraced { .. });
    let layout = if is_journey { Preset::Journey } else { Preset::Events };
    Command::Together(vec![Command::Layout(layout), Command::Event(index)])
}

/// The command that selects a record. Unless a panel describes the selection, it also opens the rows of records at its time.
pub(super) fn show_record(scene: &Scene, record: RecordId) -> Command {
    /// The time after a record's send at which a healthy cluster has stored it, in ns.
    const STORED_AFTER: u64 = 100_000_000;
    let (model, mut commands) = (scene.model, Vec::new());
    if !scene.view.shows_any(&[Pane::Inspector, Pane::Explanation]) {
        commands.push(Command::Layout(Preset::Topics));
        commands.extend(
            model.records().sent(record).map(|sent| Command::Scrub(model.index_at(model.at(sent) + STORED_AFTER))),
        );
    }
    commands.push(model.message_of(record).map_or(Command::Record(record), Command::Message));
    Command::Together(commands)
}

fn status_text(search: &RecordSearch, noun: &str, is_searching: bool) -> String {
    match search.found().len() {
        _ if search.text.trim().is_empty() => format!("Enter or a click shows the {noun}'s journey."),
        0 if is_searching => "searching\u{2026}".to_owned(),
        0 if !search.events_with_id().is_empty() => format!("No {noun} matches, but these events have that id:"),
        0 => format!("No {noun} matches."),
        1 if !is_searching => format!("1 {noun}"),
        MAX_RECORDS => format!("the first {MAX_RECORDS} {noun}s; another word narrows them"),
        count if is_searching => format!("{count} {noun}s so far\u{2026}"),
        count => format!("{count} {noun}s"),
    }
}

fn show_match(scene: &Scene, ui: &mut Ui, record: RecordId, is_selected: bool) -> bool {
    if let Some(message) = scene.model.message_of(record) {
        return queue::message::show_match(scene, ui, message, is_selected);
    }
    let sent = scene.model.records().sent(record).map(|sent| &scene.model.events()[sent]);
    let offset = scene.model.records().offset_of(scene.model, record);
    let location = match (scene.model.partition_of(record), offset) {
        (Some(partition), Some(offset)) => format!("{partition} offset {offset}"),
        (Some(partition), None) => format!("{partition}, not written"),
        (None, _) => "sent before the trace begins".to_owned(),
    };
    let text = sent.and_then(text_of).map_or(String::new(), |text| format!("{} = {}", text.key, text.value));
    let (text, _) = fonts::readable(ui.ctx(), &text);
    let label = format!("{record}, {location}: {text}");
    let rich_text = RichText::new(format!("{location}   {text}"));
    let at = sent.map_or(String::new(), |event| format_time(event.at));
    line(ui, is_selected, rich_text, &at, &label).clicked()
}

/// One step in the life of a record or a message.
pub struct Step {
    /// The event's index in the trace.
    pub index: usize,
    /// A phrase that follows the node's name.
    pub text: String,
    pub is_loss: bool,
}

/// The steps of a record's life.
pub fn steps_of(life: &Life) -> Vec<Step> {
    life.steps.iter().map(|it| Step { index: it.index, text: it.what.describe(), is_loss: it.what.is_loss() }).collect()
}

/// Shows the selected record's fates and the steps of its life.
pub fn show_life(scene: &Scene, life: &Life, ui: &mut Ui, commands: &mut Vec<Command>) {
    for step in &life.steps {
        if let LifeEvent::Aborted(reason) = step.what {
            ui.label(
                RichText::new(format!("\u{25b2} its transaction was aborted: {}", reason.describe()))
                    .color(scene.tokens.waiting),
            );
        }
    }
    show_fates(scene, ui, &describe_fates(life));
    show_steps(scene, ui, &steps_of(life), commands);
}

/// Shows the outcomes of a record or a message.
pub fn show_fates(scene: &Scene, ui: &mut Ui, fates: &[FateLabel]) {
    let is_harmed = fates.iter().any(|fate| fate.bad);
    for FateLabel { words, bad } in fates {
        ui.label(match bad {
            true => RichText::new(format!("\u{26a0} {words}")).color(scene.tokens.violation_text).bold(),
            // A tick would say that all is well with the record.
            false if is_harmed => RichText::new(words),
            false => RichText::new(format!("\u{2714} {words}")).color(scene.tokens.text).bold(),
        });
    }
}

/// Lists the steps. A click goes to the time of one.
pub fn show_steps(scene: &Scene, ui: &mut Ui, steps: &[Step], commands: &mut Vec<Command>) {
    for (i, step) in steps.iter().take(MAX_STEPS).enumerate() {
        show_step(scene, ui, i, step, commands);
    }
    if steps.len() > MAX_STEPS {
        let rest = format!("and {} more steps", steps.len() - MAX_STEPS);
        ui.label(RichText::new(rest).small().color(scene.tokens.muted));
    }
}

fn show_step(scene: &Scene, ui: &mut Ui, i: usize, step: &Step, commands: &mut Vec<Command>) {
    let event = &scene.model.events()[step.index];
    let now = scene.view.focus.event;
    // Steps after the focus are muted.
    let colour = match (step.is_loss, step.index <= now) {
        (true, _) => scene.tokens.violation_text,
        (false, true) => scene.tokens.text,
        (false, false) => scene.tokens.muted,
    };
    let glyph = match (step.is_loss, step.index <= now) {
        (true, _) => "\u{2716}",
        (false, true) => "\u{25cf}",
        (false, false) => "\u{25cb}",
    };
    let description = format!("{} {}", event.node, step.text);
    let text = &format!(" {}", step.text);
    let entry = Entry { glyph, node: event.node, text, colour, time: &format_time(event.at) };
    if entry.show(scene, ui, step.index == now, &format!("journey {}: {description}", i + 1)).clicked() {
        commands.push(Command::Scrub(step.index));
    }
}
