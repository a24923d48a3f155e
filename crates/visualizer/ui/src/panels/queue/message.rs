//! Paints one message: its history in the inspector and on the timeline, the link to it, and its row in a search.

use egui::{RichText, Ui};
use queue_oracle::MessageHistory;

use crate::app::command::Command;
use crate::app::fonts;
use crate::layout::{FateLabel, Thing, View, format_time};
use crate::model::{Model, text_of};
use crate::panels::record::{Step, show_fates, show_steps};
use crate::panels::timeline::frame::Frame;
use crate::panels::timeline::record::paint_steps;
use crate::panels::{Scene, line};

fn steps(model: &Model, history: &MessageHistory) -> Vec<Step> {
    let step = |it: &queue_oracle::HistoryStep| {
        Some(Step { index: model.index_of(it.event)?, text: it.text.clone(), is_loss: it.is_failure })
    };
    history.steps.iter().filter_map(step).collect()
}

/// Shows the selected message's outcomes and steps.
pub fn show_history(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let Some(history) = scene.view.message_history(scene.model) else { return };
    let failures = scene.model.flow_failures_of_message(&history);
    let mut fates = Vec::from_iter(failures.iter().map(|failure| FateLabel { words: failure.to_string(), bad: true }));
    fates.extend(history.outcomes.iter().map(|outcome| FateLabel { words: outcome.text.clone(), bad: outcome.is_bad }));
    show_fates(scene, ui, &fates);
    show_steps(scene, ui, &steps(scene.model, &history), commands);
}

/// Paints the selected message's lane, and returns its bottom.
pub fn paint_lane(scene: &Scene, frame: &Frame, view: &View, top: f32, commands: &mut Vec<Command>) -> f32 {
    let Some(history) = scene.view.message_history(scene.model) else { return top };
    let name = format!("message {}", history.name);
    paint_steps(scene, frame, view, (&name, &steps(scene.model, &history)), top, commands)
}

/// Links to the message of the focused violation, or else of the focused event.
pub fn show_link(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let (model, focus) = (scene.model, scene.view.focus);
    let report = focus.violation.and_then(|number| model.outline().violations.get(number));
    let message = report.and_then(|report| model.message_at(report.index)).or_else(|| model.message_at(focus.event));
    let Some(message) = message.filter(|message| focus.thing != Some(Thing::Message(*message))) else { return };
    if ui.link(format!("the journey of message {}", model.message_name(message))).clicked() {
        commands.push(Command::Message(message));
    }
}

/// Shows a search result, and returns whether it was clicked.
pub fn show_match(scene: &Scene, ui: &mut Ui, message: u64, is_selected: bool) -> bool {
    let published = scene.model.queues().published(message).map(|index| &scene.model.events()[index]);
    let (body, _) = fonts::readable(ui.ctx(), published.and_then(text_of).map_or("", |text| &text.value));
    let name = scene.model.message_name(message);
    let at = published.map_or(String::new(), |event| format_time(event.at));
    line(ui, is_selected, RichText::new(format!("{name}   {body}")), &at, &format!("message {name}: {body}")).clicked()
}
