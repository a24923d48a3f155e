//! Decides one flow from the items at its ends.

use judge::Finding;
use plan::Flow;
use plan::allowances::covers_signature;
use trace::EventId;

use super::circumstances::Circumstances;
use super::gaps::Gaps;
use super::held::HeldInput;
use super::result::FlowResult;
use super::traits::CaseTraits;
use crate::cause::{self, Example, Inquiry};
use crate::describe::{self, Description, Violation};
use crate::evidence::Evidence;
use crate::fate::{self, Anomaly, Case, Detours, Follower, Inversion, Timeline};
use crate::ids::{IdReader, shape_of};
use crate::item::End;
use crate::matching::Matching;

/// The number of a violation's inputs whose causes are found. They are spread evenly over all.
const MAX_DIAGNOSED: usize = 64;

/// `outputs` has the items of each destination. A flow with unknown items is vacuous.
pub fn judge(flow: &Flow, inputs: &End, outputs: &[End], run: &Circumstances<'_>) -> FlowResult {
    let readers = IdReader::of_ends(flow, inputs, outputs);
    let matching = Matching::new(flow, inputs, outputs, &readers, &run.other_inputs);
    let comparison = &matching.comparison;
    let mut timeline = Timeline { last_sent: run.last_sent, ..Timeline::new(comparison) };
    if flow.is_aggregate() {
        // A final value does not show when an input was counted.
        timeline.passages.iter_mut().for_each(|passage| passage.output = None);
    }
    let inversions = match &flow.order {
        Some(order) => fate::find_inversions(comparison, order),
        None => Ok(Vec::new()),
    };
    let standstill = run.evidence.as_ref().and_then(describe::standstill);
    let description = Description {
        flow,
        matching: &matching,
        service: if run.services.is_empty() { "the service".to_owned() } else { run.services.join(" or ") },
        stops: &run.stops,
        faults: run.faults,
        queries: &run.queries,
        backlog: run.backlog.as_deref(),
        refusal: run.refusal.as_deref(),
        standstill: standstill.as_ref().map(|standstill| standstill.text.as_str()),
        is_connected: standstill.is_some() && run.evidence.as_ref().is_some_and(Evidence::is_connected),
        timeline: &timeline,
        inversions: inversions.as_deref().unwrap_or_default(),
    };
    let gaps = Gaps::find(inputs, outputs, &description);
    if let Some(obstacle) = describe::obstacle(&description) {
        return FlowResult { name: flow.name(), vacuity: gaps.reason().or(Some(obstacle)), ..Default::default() };
    }

    let may_have_unknown_ids = gaps.has_unreported_inputs && readers[0].reads_response();
    let (mut cases, detours) = decide_fates(flow, &matching, run, may_have_unknown_ids);
    let mut record = fate::count(flow, comparison, &cases);
    if run.evidence.is_some() {
        record.output = outputs.first().and_then(|end| shape_of(&end.items));
    }
    let order_obstacle = inversions.as_ref().err().cloned();
    let mut result = FlowResult {
        name: flow.name(),
        vacuity: gaps.reason().or_else(|| describe::ambiguity(&description)).or(order_obstacle),
        checks: record.inputs,
        record: Some(record),
        timeline: timeline.clone(),
        standstill: description.standstill.map(str::to_owned),
        detours,
        mismatched_rows: comparison.mismatched_rows(),
        ..Default::default()
    };

    cases.extend(description.inversions.iter().map(Inversion::case));
    let traits =
        |case: &Case<'_>| CaseTraits::new(signature(flow, case.anomaly), case, comparison, flow.is_aggregate());
    result.cases = cases.iter().map(traits).collect();
    cases.retain(|case| !case.anomaly.is_permitted_by(flow.times) && !gaps.may_explain(case, &matching));
    sorted::sort_by_key(&mut cases, |case| (case.anomaly, case.item.stored));
    let inquiry = run.evidence.as_ref().map(|evidence| {
        let is_repartitioned = description.inversions.iter().any(|inversion| inversion.partitions().is_some());
        let may_accuse = !is_repartitioned && !cause::has_buffered_facts(comparison);
        Inquiry { run: evidence, comparison, standstill: standstill.as_ref(), may_accuse }
    });
    // The id of an aggregate belongs to many inputs, whose steps would look like repeats of one.
    if !flow.is_aggregate() {
        result.held_input = inquiry.and_then(|inquiry| HeldInput::find(inquiry, flow));
    }
    report_cases(&mut result, &cases, &description, run.allow, inquiry);
    result
}

/// The cases of the flow, whatever it permits, and the inputs that have left the usual way. `may_have_unknown_ids` means that an
/// output without an input may belong to a request whose response, and with it the id, was lost.
fn decide_fates<'a>(
    flow: &Flow,
    matching: &Matching<'a>,
    run: &Circumstances<'_>,
    may_have_unknown_ids: bool,
) -> (Vec<Case<'a>>, Detours) {
    let comparison = &matching.comparison;
    let mut cases = fate::find_cases(comparison, run.end, run.last_work);
    if may_have_unknown_ids {
        let duplicates = fate::duplicates_without_input(comparison);
        cases.extend(duplicates.into_iter().filter(|case| !matching.excluded_ids.contains(&case.id)));
    }
    let follower = Follower {
        flow,
        evidence: run.evidence.as_ref(),
        messages: &run.messages,
        faults: run.faults,
        destinations: &run.destinations,
        known: &run.detours,
    };
    let detours = follower.follow(&mut cases, comparison);
    (cases, detours)
}

/// Adds a violation for each anomaly that `allow` does not permit, or else states the success. `cases` are ordered by anomaly.
fn report_cases(
    result: &mut FlowResult,
    cases: &[Case<'_>],
    description: &Description<'_>,
    allow: &[String],
    inquiry: Option<Inquiry<'_>>,
) {
    let mut allowed = Vec::new();
    for cases in cases.chunk_by(|one, next| one.anomaly == next.anomaly) {
        let anomaly = cases[0].anomaly;
        if is_allowed(description.flow, anomaly, allow) {
            allowed.push((anomaly, cases.len()));
            result.allowed += cases.len() as u64;
            result.timeline.add_allowed(cases);
        } else {
            report_violation(result, cases, description, inquiry);
        }
    }
    if result.findings.is_empty() && result.vacuity.is_none() {
        result.success = Some(describe::success(description, &allowed));
    }
}

fn is_allowed(flow: &Flow, anomaly: Anomaly, allow: &[String]) -> bool {
    let mut signatures = anomaly.allowed_as().into_iter().map(|anomaly| signature(flow, anomaly));
    signatures.any(|signature| allow.iter().any(|entry| covers_signature(entry, &signature)))
}

fn signature(flow: &Flow, anomaly: Anomaly) -> String {
    format!("{}/{}/{}", Flow::SLUG, anomaly.slug(), flow.signature_suffix())
}

/// Adds the violation for the cases of one anomaly. Inputs that only wait make the flow vacuous instead.
fn report_violation(
    result: &mut FlowResult,
    cases: &[Case<'_>],
    description: &Description<'_>,
    inquiry: Option<Inquiry<'_>>,
) {
    let violation = describe::violation(description, cases);
    result.timeline.add_violation(cases);
    if violation.example.anomaly == Anomaly::Waiting {
        result.add_vacuity(format!("{}. {}", violation.headline, violation.detail));
        return;
    }
    let signature = signature(description.flow, violation.example.anomaly);
    // The inputs behind a message that is never acknowledged have no steps of their own.
    let is_blocked = violation.example.anomaly == Anomaly::Unfinished
        && result.held_input.as_ref().is_some_and(|held| held.cause.mistake.is_some());
    if is_blocked {
        result.explain_with_held_input(&signature);
    } else if let Some(inquiry) = inquiry {
        if description.flow.is_aggregate() {
            add_cause_of_aggregate(result, &violation, description.flow, inquiry);
        } else {
            add_causes(result, cases, &violation, description.flow, inquiry);
        }
    }
    result.findings.push(finding(description.flow, &violation));
    result.violations += cases.len() as u64;
    result.record_mut().harms.insert(signature, violation.harm);
}

/// Adds the causes of a violation's cases, and the journey of its example.
fn add_causes(
    result: &mut FlowResult,
    cases: &[Case<'_>],
    violation: &Violation<'_>,
    flow: &Flow,
    inquiry: Inquiry<'_>,
) {
    let Inquiry { run, comparison, .. } = inquiry;
    let example = Example::of(run, comparison, violation.example);
    let spread = cases.iter().step_by(cases.len().div_ceil(MAX_DIAGNOSED));
    let causes = cause::distinct_causes(inquiry, std::iter::once(violation.example).chain(spread));
    let mistake = causes[0].mistake.clone();
    let journey = describe::journey(run, flow.name(), comparison, &example, &violation.evidence, mistake);
    result.add_causes(&signature(flow, violation.example.anomaly), causes, journey);
}

/// Adds the cause of a sum or a count that is too low, if the steps prove it.
fn add_cause_of_aggregate(result: &mut FlowResult, violation: &Violation<'_>, flow: &Flow, inquiry: Inquiry<'_>) {
    if !inquiry.may_accuse {
        return;
    }
    let Some((example, cause)) = cause::explain_uncounted(inquiry, violation.example) else { return };
    let signature = signature(flow, violation.example.anomaly);
    let mistake = cause.mistake.clone();
    let journey =
        describe::journey(inquiry.run, flow.name(), inquiry.comparison, &example, &violation.evidence, mistake);
    result.add_causes(&signature, vec![cause], journey);
}

fn finding(flow: &Flow, violation: &Violation<'_>) -> Finding {
    let cause = *violation.evidence.last().expect("a case has its item");
    let events = violation.evidence.iter().map(|stamp| stamp.event);
    let headline = format!("{}: {}", flow.name(), violation.headline);
    let finding = Finding::new(Flow::SLUG, signature(flow, violation.example.anomaly), headline, cause.event, cause.at);
    Finding {
        evidence: events.filter(|event| *event != cause.event && *event != EventId::ROOT).collect(),
        subject: trace::Subject::Flow(trace::Name::new(&flow.name())),
        ..finding.with_detail(&violation.detail)
    }
}
