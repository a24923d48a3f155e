//! Puts a cause together: its name, its mistake, its marked steps and its difference from a success.

use outcome::causes::Cause;
use steps::Role;

use super::catalogue::{Context, Proof};
use super::decisive::Decisive;
use super::diagnosis::Diagnosis;
use super::example::{Example, FollowedInput};
use super::{decisive, difference, marks, mistakes};
use crate::evidence::{Evidence, Hop, Trail};
use crate::fate::{Anomaly, Case};
use crate::matching::Comparison;

/// The distinct causes of these cases, in their order.
pub fn distinct_causes<'c>(
    run: &Evidence<'_>,
    comparison: &Comparison<'_>,
    cases: impl Iterator<Item = &'c Case<'c>>,
    may_accuse: bool,
) -> Vec<Cause> {
    let mut causes: Vec<Cause> = Vec::new();
    for case in cases {
        let cause = explain(run, comparison, &Example::of(run, comparison, case), may_accuse);
        if causes.iter().all(|known| known.name != cause.name) {
            causes.push(cause);
        }
    }
    causes
}

/// `may_accuse` is false if the violation has another explanation than a mistake.
pub fn explain(run: &Evidence<'_>, comparison: &Comparison<'_>, example: &Example<'_>, may_accuse: bool) -> Cause {
    let anomaly = example.anomaly;
    let failed = &example.failed;
    let no_trail = Trail::default();
    let usual = example.succeeded.as_ref().map_or(&no_trail, |succeeded| &succeeded.trail);
    let diagnosis = Diagnosis { run, comparison, input: failed.item, trail: &failed.trail, usual };
    let may_prove = may_accuse && failed.is_unique && !failed.is_cut_off;
    let proof = if may_prove { mistakes::find(&diagnosis, anomaly) } else { None };
    let decisive = decisive::find(&diagnosis, anomaly);

    let mut cause = named_cause(&diagnosis, anomaly, decisive.as_ref(), proof.as_ref());
    cause.marks = marks::find(&diagnosis, anomaly, decisive.as_ref(), &cause.service);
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
    let mut cause = Cause::default();
    cause.service = service.into();
    cause.step = step.into();
    cause.name = Cause::name_of(&[service, proof.map_or(anomaly.slug(), Proof::family), subject]);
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
