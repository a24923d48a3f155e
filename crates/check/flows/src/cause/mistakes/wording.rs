//! Words the parts that the sentences of several mistakes share.

use steps::{Role, StepName, Stream};

use crate::cause::diagnosis::Diagnosis;
use crate::evidence::{Hop, Target};
use crate::ids::has_word;
use crate::item::Location;

/// Names an output: `its invoice`, or the step that writes it.
pub fn output(diagnosis: &Diagnosis<'_>, step: Option<&StepName>) -> String {
    if let Some(target) = message_target(diagnosis, step) {
        return format!("its {}", target.noun());
    }
    match step {
        Some(step) => format!("`{step}`"),
        None => "its output".to_owned(),
    }
}

/// For example `before its invoice was acknowledged`.
pub fn before_output(diagnosis: &Diagnosis<'_>, step: Option<&StepName>) -> String {
    let result = if message_target(diagnosis, step).is_none() {
        "had succeeded"
    } else if matches!(diagnosis.input.location, Location::Message(_)) {
        "was confirmed"
    } else {
        "was acknowledged"
    };
    format!("before {} {result}", output(diagnosis, step))
}

/// For example `billing committed the offset`.
pub fn finished(diagnosis: &Diagnosis<'_>, input: &Hop<'_>) -> String {
    let action = if input.role() == Role::Fact {
        "reported the message"
    } else if input.items.iter().any(|item| matches!(item.stream, Stream::Process(_))) {
        "committed the offset"
    } else if diagnosis.run.is_with_broker(input) {
        "acknowledged the message"
    } else {
        "responded with success"
    };
    format!("{} {action}", input.service())
}

/// The flow's only destination, if that is a topic or a queue and the step, if known, is a publish.
fn message_target<'a>(diagnosis: &Diagnosis<'a>, step: Option<&StepName>) -> Option<&'a Target> {
    let [target @ Target::Messages(place)] = diagnosis.run.targets.as_slice() else { return None };
    let Some(step) = step else { return Some(target) };
    let publishes = || diagnosis.known_hops().filter(|hop| diagnosis.is_publish(hop));
    let is_publish = publishes().any(|publish| publish.name() == step);
    // Among several publishes, the step may lead to another service first.
    let is_only_publish = publishes().all(|publish| publish.name() == step);
    let leads_there = step.destination().is_some_and(|destination| has_word(destination.as_bytes(), place.as_bytes()));
    if is_publish && (is_only_publish || leads_there) { Some(target) } else { None }
}
