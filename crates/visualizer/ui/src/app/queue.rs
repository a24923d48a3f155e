//! Moves the focus in a trace of a queue broker.

use trace::{Name, Phase};

use super::Navigation;
use super::command::Command;
use super::focus::Focus;
use crate::model::{Model, ViolationItem};

pub(crate) const NAVIGATION: Navigation = Navigation {
    // No queue exists at the start of a trace.
    first_event: |model| model.len() / 2,
    select,
    moment_of_violation,
    on_evidence,
};

fn select(model: &Model, name: Name) -> Result<Command, String> {
    if model.outline().nodes.iter().any(|node| node.name == name) {
        Ok(Command::Node(name))
    } else if model.queues().all.contains_key(&name) {
        Ok(Command::Queue(name))
    } else {
        let message = model.find_message(name.as_str()).map(Command::Message);
        message.ok_or_else(|| format!("The trace has no node, queue or message {name}."))
    }
}

/// The final read empties the queues, so a violation that is found afterwards is shown before that read.
fn moment_of_violation(model: &Model, event: usize) -> usize {
    let final_read = model.history().phases.iter().find(|(_, phase)| *phase == Phase::Verify);
    final_read.map_or(event, |(index, _)| event.min(index.saturating_sub(1)))
}

/// Selects the queue of the violation.
fn on_evidence(focus: Focus, model: &Model, item: &ViolationItem) -> Focus {
    let queue = model.queues().all.keys().copied().find(|queue| item.subject == trace::Subject::Queue(*queue));
    Focus { queue: queue.or(focus.queue), ..focus }
}
