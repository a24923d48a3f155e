//! Describes the cases of one anomaly by their number and an example.

use std::cmp::Reverse;

use super::description::{Description, Detail};
use super::phrases::{count, verb};
use super::{aggregate, detour, missing, surplus};
use crate::cause::{FaultGroup, group_by_fault};
use crate::fate::{Anomaly, Case};
use crate::item::Stamp;

/// The number of groups of inputs that a sentence lists.
const MAX_GROUPS: usize = 4;

/// The description of one anomaly's cases.
pub struct Violation<'a> {
    /// Sentences without the flow's name.
    pub text: String,
    /// The events that prove the example, in the order of time. The last is the cause.
    pub evidence: Vec<Stamp>,
    /// The first case, or that of the largest group of missing outputs.
    pub example: &'a Case<'a>,
}

/// `cases` have one anomaly, and are in the order of time.
pub fn violation<'a>(description: &Description<'a>, cases: &'a [Case<'a>]) -> Violation<'a> {
    let anomaly = cases[0].anomaly;
    let mut groups = Vec::new();
    if anomaly == Anomaly::Missing {
        groups = group_by_fault(cases, description.faults, description.timeline);
    }
    let largest = groups.iter().min_by_key(|group| Reverse(group.cases.len()));
    let example = &largest.map_or(cases, |group| group.cases)[0];
    if let Some(Detail { text, .. }) = aggregate::deviation(description, example, cases.len()) {
        return Violation { text, evidence: vec![example.item.stored], example };
    }
    let Detail { text, mut evidence } = match anomaly {
        Anomaly::Duplicate => surplus::duplicate(description, example),
        Anomaly::Unexpected => surplus::unexpected(description, example),
        Anomaly::Reordered => surplus::inversion(description, &description.inversions[0]),
        Anomaly::Wrong | Anomaly::Stuck | Anomaly::Parked | Anomaly::EndedOtherwise | Anomaly::Waiting => {
            detour::last_effect(description, example)
        }
        Anomaly::Missing
        | Anomaly::Skipped
        | Anomaly::DeadLettered
        | Anomaly::Dropped
        | Anomaly::Lost
        | Anomaly::Unfinished => {
            let which = if groups.len() > 1 { "The first of the largest group" } else { "The first" };
            missing::without_output(description, example, which)
        }
    };
    evidence.push(example.item.stored);
    sorted::sort(&mut evidence);
    evidence.dedup();
    let headline = headline(description, anomaly, cases.len());
    Violation { text: format!("{headline}{}. {text}{}", list_groups(&groups), advice(anomaly)), evidence, example }
}

/// For example `2 of 50 inputs have no output`.
fn headline(description: &Description<'_>, anomaly: Anomaly, cases: usize) -> String {
    let all = if anomaly.is_surplus() {
        count(description.output_count(), "output")
    } else {
        count(description.input_count(), "input")
    };
    let has = verb(cases, "has", "have");
    let is = verb(cases, "is", "are");
    let predicate = match anomaly {
        Anomaly::Duplicate => format!("{is} too many"),
        Anomaly::Unexpected => format!("{has} no input"),
        Anomaly::Reordered => format!("{} overtaken", verb(cases, "was", "were")),
        Anomaly::Wrong => format!("{has} an output with a wrong value"),
        Anomaly::Stuck => format!("{is} still unfinished"),
        Anomaly::Parked => format!("{is} parked"),
        Anomaly::Waiting => format!("still {}", verb(cases, "waits", "wait")),
        Anomaly::EndedOtherwise => "ended another way".to_owned(),
        Anomaly::Unfinished => format!("{has} no output yet at the end of the run"),
        Anomaly::Missing | Anomaly::Skipped | Anomaly::DeadLettered | Anomaly::Dropped | Anomaly::Lost => {
            format!("{has} no output")
        }
    };
    format!("{cases} of {all} {predicate}")
}

/// Lists several groups of inputs, as the end of a sentence.
fn list_groups(groups: &[FaultGroup<'_>]) -> String {
    if groups.len() <= 1 {
        return String::new();
    }
    let mut parts = Vec::new();
    for FaultGroup { cases, fault } in groups.iter().take(MAX_GROUPS) {
        let fault = fault.map_or("away from any fault".into(), |fault| format!("near {}", fault.id));
        parts.push(format!("{} from {} ({fault})", cases.len(), cases[0].item.stored));
    }
    if groups.len() > MAX_GROUPS {
        parts.push(count(groups.len() - MAX_GROUPS, "more group"));
    }
    format!(": {}", parts.join(", "))
}

/// The sentence that says how to accept an anomaly which a correct service may have.
fn advice(anomaly: Anomaly) -> String {
    match anomaly {
        Anomaly::DeadLettered | Anomaly::Parked | Anomaly::EndedOtherwise => {
            ". If that is intended, list the other ending in the flow's `to`, or accept the finding of a table of crash points".to_owned()
        }
        Anomaly::Waiting => {
            ". If the retry takes longer than the run, give the flow a `within` that covers it".to_owned()
        }
        _ => String::new(),
    }
}
