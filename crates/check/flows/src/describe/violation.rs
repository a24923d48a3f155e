//! Describes the cases of one anomaly by their number and an example.

use std::cmp::Reverse;

use outcome::FlowHarm;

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
    /// The first sentence, without the flow's name.
    pub headline: String,
    /// The further sentences.
    pub detail: String,
    /// The parts of those sentences.
    pub harm: FlowHarm,
    /// The events that prove the example, in the order of time. The last is the cause.
    pub evidence: Vec<Stamp>,
    /// The first case whose row was overwritten, or else the first case, or that of the largest group of missing outputs.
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
    let overwritten = cases.iter().find(|case| case.overwrite.is_some());
    let example = overwritten.unwrap_or(&largest.map_or(cases, |group| group.cases)[0]);
    let mut harm = harm(description, anomaly, cases.len());
    if overwritten.is_some() {
        harm.advice = None;
    }
    if let Some((headline, detail)) = aggregate::deviation(description, example, cases.len()) {
        harm.headline.clone_from(&headline);
        harm.detail.clone_from(&detail);
        return Violation { headline, detail, harm, evidence: vec![example.item.stored], example };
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
    harm.detail = text;
    let advice = harm.advice.as_ref().map(|advice| format!(". {advice}")).unwrap_or_default();
    let headline = format!("{}{}", harm.headline, list_groups(&groups));
    let detail = format!("{}{advice}", harm.detail);
    Violation { headline, detail, harm, evidence, example }
}

/// The harm without its detail.
fn harm(description: &Description<'_>, anomaly: Anomaly, cases: usize) -> FlowHarm {
    let total = if anomaly.is_surplus() { description.output_count() } else { description.input_count() };
    let all = count(total, if anomaly.is_surplus() { "output" } else { "input" });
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
    FlowHarm {
        count: cases as u64,
        total: total as u64,
        headline: format!("{cases} of {all} {predicate}"),
        advice: advice(anomaly).map(str::to_owned),
        ..FlowHarm::default()
    }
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
fn advice(anomaly: Anomaly) -> Option<&'static str> {
    match anomaly {
        Anomaly::DeadLettered | Anomaly::Parked | Anomaly::EndedOtherwise => Some(
            "If that is intended, list the other ending in the flow's `to`, or accept the finding of a table of crash points",
        ),
        Anomaly::Waiting => Some("If the retry takes longer than the run, give the flow a `within` that covers it"),
        _ => None,
    }
}
