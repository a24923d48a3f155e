//! Puts a cause together: its name, its mistake, its marked steps and its difference from a success.

use outcome::causes::{Action, Cause};
use steps::Role;

use super::catalogue::{Context, Proof};
use super::decisive::Decisive;
use super::diagnosis::Diagnosis;
use super::example::{Example, FollowedInput};
use super::{decisive, difference, libraries, marks, mistakes};
use crate::evidence::{Evidence, Hop, Standstill, Trail};
use crate::fate::{Anomaly, Case};
use crate::matching::Comparison;

/// The knowledge about one flow in which the causes of its cases are found.
#[derive(Clone, Copy)]
pub struct Inquiry<'a> {
    pub run: &'a Evidence<'a>,
    pub comparison: &'a Comparison<'a>,
    pub standstill: Option<&'a Standstill>,
    /// False if the violation has another explanation than a mistake.
    pub may_accuse: bool,
}

/// The distinct causes of these cases, in their order.
pub fn distinct_causes<'c>(inquiry: Inquiry<'_>, cases: impl Iterator<Item = &'c Case<'c>>) -> Vec<Cause> {
    let mut causes: Vec<Cause> = Vec::new();
    for case in cases {
        let example = Example::of(inquiry.run, inquiry.comparison, case);
        let cause = explain(inquiry, &example);
        if causes.iter().all(|known| known.name != cause.name) {
            causes.push(cause);
        }
    }
    causes
}

pub fn explain(inquiry: Inquiry<'_>, example: &Example<'_>) -> Cause {
    let failed = &example.failed;
    let may_prove = inquiry.may_accuse && failed.is_unique && !failed.is_cut_off;
    explain_with(inquiry, example, |diagnosis| match example.overwrite {
        _ if !may_prove => None,
        Some(overwrite) => Some(mistakes::overwritten_result(overwrite)),
        None => mistakes::find(diagnosis, example.anomaly),
    })
}

pub fn explain_with(
    inquiry: Inquiry<'_>,
    example: &Example<'_>,
    prove: impl FnOnce(&Diagnosis<'_>) -> Option<Proof>,
) -> Cause {
    let run = inquiry.run;
    let anomaly = example.anomaly;
    let failed = &example.failed;
    let no_trail = Trail::default();
    let usual = example.succeeded.as_ref().map_or(&no_trail, |succeeded| &succeeded.trail);
    let diagnosis = Diagnosis { run, comparison: inquiry.comparison, input: failed.item, trail: &failed.trail, usual };
    let standstill = if anomaly == Anomaly::Unfinished { inquiry.standstill } else { None };
    let proof = prove(&diagnosis);
    let overwriting = example.overwrite.and_then(|overwrite| decisive::overwriting(&diagnosis, overwrite));
    let decisive = overwriting.or_else(|| decisive::find(&diagnosis, anomaly));

    let mut cause = named_cause(&diagnosis, anomaly, decisive.as_ref(), proof.as_ref());
    cause.library_bug = libraries::find(&diagnosis, anomaly, standstill.is_some());
    cause.printed_error =
        diagnosis.printed_error().map(|(line, error)| format!("Meanwhile, {} printed {error}", line.node));
    cause.diagnosis = standstill.map(|standstill| standstill.diagnosis.clone());
    if proof.is_none()
        && let Some(request) = standstill.and_then(|standstill| standstill.failed_request.as_ref())
    {
        cause.name = Cause::name_of(&[&cause.service, anomaly.slug(), request.as_str()]);
    }
    cause.marks = marks::find(&diagnosis, anomaly, decisive.as_ref(), &cause.service);
    for wait in cause.marks.iter_mut().filter(|mark| mark.action == Action::Wait) {
        wait.idle_at = example.succeeded.as_ref().map(|succeeded| succeeded.item.stored.event);
    }
    // An input that was never delivered lacks all steps, which explains nothing.
    if decisive.is_some() || !failed.trail.is_empty() {
        cause.difference.rows = difference::rows(&diagnosis, decisive.as_ref(), &cause.marks);
    }
    cause.difference.stored_by = Some(failed.item.stored.event);
    cause.difference.failed = failed.label();
    cause.difference.succeeded = example.succeeded.as_ref().map(FollowedInput::label);
    let context = Context {
        input: failed.item.location,
        target: &run.targets[0],
        times: run.times,
        is_wrong: anomaly == Anomaly::Wrong,
    };
    cause.mistake = proof.map(|proof| proof.into_mistake(context));
    cause
}

/// A cause with its service, its step and its names.
fn named_cause(
    diagnosis: &Diagnosis<'_>,
    anomaly: Anomaly,
    decisive: Option<&Decisive<'_>>,
    proof: Option<&Proof>,
) -> Cause {
    let service = responsible_service(diagnosis, decisive).unwrap_or_default();
    let step = decisive.map_or("", |decisive| decisive.hop.name().as_str());
    let input = diagnosis.trail.hops_of(service).rfind(|hop| hop.role() == Role::Input);
    let input_step = input.map_or("", |input| input.name().as_str());
    let subject = if anomaly == Anomaly::Unfinished {
        ""
    } else if proof.is_some_and(Proof::is_about_input) {
        input_step
    } else {
        step
    };
    let mut cause = Cause {
        service: service.into(),
        step: step.into(),
        name: Cause::name_of(&[service, proof.map_or(anomaly.slug(), Proof::family), subject]),
        ..Cause::default()
    };
    if let Some(family) = proof.and_then(Proof::explained_by) {
        cause.explained_by = Some(Cause::name_of(&[service, family, input_step]));
    }
    cause
}

fn responsible_service<'a>(diagnosis: &Diagnosis<'a>, decisive: Option<&Decisive<'_>>) -> Option<&'a str> {
    if let Some(decisive) = decisive {
        return Some(decisive.hop.service());
    }
    if let Some(reader) = diagnosis.run.readers.first() {
        return Some(reader);
    }
    diagnosis.trail.hops().next_back().map(Hop::service)
}
