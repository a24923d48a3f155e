//! Describes an input without an output, and says what became of it.

use plan::FlowEnd;
use trace::DeadLetter;

use super::description::{Description, Detail, MAX_STOP_DISTANCE};
use super::detour::effect_clause;
use super::phrases::{count, removal_reason, stopped, stored};
use crate::cause::{has_buffered_facts, nearest_fault};
use crate::fate::{Anomaly, Case};
use crate::history::{FaultSpan, Stop};
use crate::item::{Item, Location, Progress, Stamp};

const STARTS_AT_END: &str =
    "A group without a committed offset starts at the end unless auto.offset.reset is `earliest`";

/// `which` names the case among the others, as `The first` does.
pub fn without_output(description: &Description<'_>, case: &Case<'_>, which: &str) -> Detail {
    let is_unfinished = case.anomaly == Anomaly::Unfinished;
    let mut reason = refused_output(description, case).unwrap_or_else(|| reason(description, case));
    if let Some(effect) = &case.last_effect {
        reason.text.push_str(&format!(", and {}", effect_clause(effect)));
    }
    reason.text.push_str(&empty_end_advice(description));
    if is_unfinished
        && description.matching.outputs.is_empty()
        && let Some(refusal) = description.refusal
    {
        reason.text = refusal.to_owned();
    }
    let mut text = format!("{}; {}", name_input(description, case, which), reason.text);
    if is_unfinished && let Some(standstill) = description.standstill {
        text.push_str(&format!(". {standstill}"));
    }
    Detail { text, evidence: reason.evidence }
}

fn name_input(description: &Description<'_>, case: &Case<'_>, which: &str) -> String {
    let group = &description.matching.comparison.groups[&case.id];
    let id = description.id(&case.id);
    let stored = stored(case.item);
    if group.outputs.is_empty() || description.flow.is_aggregate() {
        return format!("{which}, with {id}, {stored}");
    }
    let inputs = group.required().count();
    let outputs = count(group.outputs.len(), "output");
    format!("There are {inputs} inputs and {outputs} with {id}. The first without one probably {stored}")
}

/// Names the last request with the case's id that a stub refused, if there is one and the input was not dead-lettered.
fn refused_output(description: &Description<'_>, case: &Case<'_>) -> Option<Detail> {
    if case.anomaly == Anomaly::DeadLettered {
        return None;
    }
    let refused = &description.matching.uncounted.refused;
    let ((request, _), status) = refused.iter().rfind(|((request, reader), _)| reader.has_id(request, &case.id))?;
    let Location::Fact(stub) = request.location else { return None };
    let text = format!("{stub} refused its request with status {status} at {}", request.stored);
    Some(Detail::new(text, &[request.stored]))
}

/// Says what became of the input, as far as its broker knows.
fn reason(description: &Description<'_>, case: &Case<'_>) -> Detail {
    let service = &description.service;
    let input = case.item;
    if case.anomaly == Anomaly::Unfinished {
        return unfinished(description, input);
    }
    match input.progress {
        Progress::Done(commit) => finished_without_output(description, input, commit),
        Progress::Skipped(commit) => skipped(description, input, commit),
        Progress::Unread => {
            Detail::new(format!("{service} never fetched it, and went on at a later offset. {STARTS_AT_END}"), &[])
        }
        Progress::Removed(reason, dead_letter, removal) => {
            let removed = if dead_letter == DeadLetter::No { "dropped" } else { "dead-lettered" };
            let holder = if input.location.is_record() { "share group" } else { "queue" };
            Detail::new(
                format!("the {holder} {removed} it at {removal}, because {}", removal_reason(reason)),
                &[removal],
            )
        }
        Progress::DeadLettered(to, copy) => {
            Detail::new(format!("{service} dead-lettered it to {to} at {copy}"), &[copy])
        }
        Progress::Lost => Detail::new("the broker confirmed it and then lost it".to_owned(), &[]),
        _ => idle(description, input),
    }
}

/// The verb for finishing this input.
fn finished(input: &Item) -> &'static str {
    if input.location.is_record() { "committed" } else { "acknowledged" }
}

fn unfinished(description: &Description<'_>, input: &Item) -> Detail {
    let service = &description.service;
    let advice =
        if description.standstill.is_some() { "" } else { ". If the service is only slow, make `settle` longer" };
    match input.progress {
        Progress::Pending => Detail::new(format!("{service} had not {} it{advice}", finished(input)), &[]),
        Progress::Unread => Detail::new(format!("{service} never read it"), &[]),
        Progress::Unsubscribed(reason, ended) => {
            let text = format!("{service} is not subscribed: its subscription ended at {ended} ({reason})");
            Detail::new(format!("{text}, and it did not subscribe again"), &[ended])
        }
        _ => Detail::new(format!("{service} was still at work{advice}"), &[]),
    }
}

fn finished_without_output(description: &Description<'_>, input: &Item, commit: Stamp) -> Detail {
    let mut detail = Detail::new(format!("{} {} it at {commit}", description.service, finished(input)), &[commit]);
    if let Some(stop) = nearest_stop(description.stops, input.stored, commit) {
        add_stop(&mut detail, stop);
        if has_buffered_facts(&description.matching.comparison) {
            detail.text.push_str(". Its lines seem to be buffered, and a kill loses those: let it flush each line");
        }
    }
    detail
}

fn skipped(description: &Description<'_>, input: &Item, commit: Stamp) -> Detail {
    let was_committed_earlier = |other: &Item| match (other.location, input.location, other.progress) {
        (Location::Record(partition, _), Location::Record(own, _), Progress::Done(at)) => {
            partition == own && at < commit
        }
        _ => false,
    };
    let advice = if description.inputs().any(was_committed_earlier) {
        "The group had a committed offset in this partition, and the client did not resume there"
    } else {
        STARTS_AT_END
    };
    let service = &description.service;
    Detail::new(format!("{service} never fetched it, and committed a later offset at {commit}. {advice}"), &[commit])
}

/// Explains a missing output without a commit, by the stop and the fault that are nearest to the input.
fn idle(description: &Description<'_>, input: &Item) -> Detail {
    let stops = description.stops;
    let fault = fault_near(description, input);
    let mut detail = Detail::new("the flow was idle at the end of the run".to_owned(), &[]);
    if input.location.has_time() {
        detail.evidence.push(input.stored);
        // A stop after the end of the fault in which the input arrived is a less likely cause than that fault.
        let is_explained = fault.is_some_and(|fault| is_only_suspect(fault, input, stops));
        if !is_explained && let Some(stop) = nearest_stop(stops, input.stored, input.stored) {
            add_stop(&mut detail, stop);
        }
    } else if let [only_stop] = stops {
        add_stop(&mut detail, only_stop);
    }
    if let Some(FaultSpan { id, kind, target, began, .. }) = fault {
        detail.text.push_str(&format!(". The nearest fault is {id} ({kind} {target}), which began at {began}"));
        detail.evidence.push(*began);
    }
    if let Some(backlog) = description.backlog {
        detail.text.push_str(&format!(". At the end, {backlog}; if a service is only late, make `settle` longer"));
    }
    detail
}

/// Whether the input arrived during the fault, and no node stopped until the fault's end.
fn is_only_suspect(fault: &FaultSpan, input: &Item, stops: &[Stop]) -> bool {
    let Some(end) = fault.ended else { return false };
    fault.began <= input.stored && !stops.iter().any(|stop| stop.stamp > input.stored && stop.stamp.at <= end)
}

/// The fault that was active at a request or at the origin of a row, or else began soonest after it.
fn fault_near<'a>(description: &Description<'a>, input: &Item) -> Option<&'a FaultSpan> {
    if !matches!(input.location, Location::Request(_) | Location::Row { has_origin: true, .. }) {
        return None;
    }
    nearest_fault(description.faults, description.timeline, input.stored)
}

/// The stop after an input's arrival that is nearest to its commit.
fn nearest_stop(stops: &[Stop], arrival: Stamp, commit: Stamp) -> Option<&Stop> {
    let distance = |stop: &&Stop| stop.stamp.at.abs_diff(commit.at);
    stops.iter().filter(|stop| stop.stamp > arrival && distance(stop) <= MAX_STOP_DISTANCE).min_by_key(distance)
}

fn add_stop(detail: &mut Detail, stop: &Stop) {
    detail.text.push_str(&format!(", and {}", stopped(stop)));
    detail.evidence.push(stop.stamp);
}

/// The sentence for a flow without any output. Empty for any other flow.
fn empty_end_advice(description: &Description<'_>) -> String {
    let Description { flow, matching, .. } = *description;
    if !matching.outputs.is_empty() || !matching.uncounted.refused.is_empty() {
        return String::new();
    }
    if description.inputs().all(|input| input.progress == Progress::Unread) {
        let advice = if description.is_connected {
            ""
        } else {
            ": check its output, and that its TLS and login match the scenario"
        };
        return format!(". It read no input at all{advice}");
    }
    if !flow.alternatives.is_empty() {
        return ". None of the alternatives has any output".to_owned();
    }
    match &flow.to {
        to if description.queries.contains(&to) => format!(". The query of {to} returned no row"),
        FlowEnd::Facts(name) => format!(". No fact `{name}` was reported at all: check its pattern or its route"),
        FlowEnd::Messages(name) => format!(". Nothing at all was written to {name}"),
    }
}
