//! Decides one flow. Each input is done or has one other fate, and the counts add up.

use judge::{Finding, FindingSubject};
use outcome::FlowRecord;
use plan::Flow;
use plan::allowances::covers_signature;
use trace::EventId;

use crate::anomaly::{Anomaly, Case, Fate};
use crate::compare::Comparison;
use crate::describe::Description;
use crate::item::{End, Progress};
use crate::journey::Evidence;
use crate::matching::Matching;
use crate::part::IdReader;
use crate::timeline::Timeline;
use crate::unmatched::Unmatched;
use crate::{Circumstances, FlowResult, SLUG, aftermath, fates, order};

/// The number of a violation's inputs whose causes are found. They are spread evenly over all.
const MAX_DIAGNOSED: usize = 64;

/// The reasons why a flow may have items that are not known.
struct Gaps {
    inputs: Option<String>,
    outputs: Option<String>,
    has_outputs_without_id: bool,
    /// Whether outputs without an input may belong to inputs whose ids are unknown.
    has_unreported_inputs: bool,
}

impl Gaps {
    /// Whether unknown items could explain the case, which is then not reported.
    fn may_explain(&self, case: &Case<'_>, matching: &Matching<'_>) -> bool {
        match case.anomaly {
            Anomaly::Unfinished => self.has_outputs_without_id,
            Anomaly::Unexpected if self.has_unreported_inputs && !matching.excluded_ids.contains(&case.id) => true,
            anomaly if anomaly.is_surplus() => self.inputs.is_some(),
            _ => self.outputs.is_some(),
        }
    }
}

/// `outputs` has the items of each destination. A flow with unknown items is vacuous.
pub fn judge(flow: &Flow, inputs: &End, outputs: &[End], run: &Circumstances<'_>) -> FlowResult {
    let readers = IdReader::of_ends(flow, inputs, outputs);
    let matching = Matching::new(flow, inputs, outputs, &readers, &run.other_inputs);
    let comparison = &matching.comparison;
    let timeline = Timeline { last_sent: run.last_sent, ..Timeline::new(comparison) };
    let standstill = run.evidence.as_ref().and_then(Evidence::describe_standstill);
    let inversions = flow.order.as_ref().map_or(Ok(Vec::new()), |order| order::find_inversions(comparison, order));
    let description = Description {
        timeline: &timeline,
        standstill: standstill.as_deref(),
        is_connected: standstill.is_some() && run.evidence.as_ref().is_some_and(Evidence::is_connected),
        inversions: inversions.as_deref().unwrap_or_default(),
        uncounted: &matching.uncounted,
        flow,
        inputs: &matching.selected,
        excluded: &matching.excluded,
        outputs: &matching.outputs,
        comparison,
        service: if run.services.is_empty() { "the service".to_owned() } else { run.services.join(" or ") },
        stops: &run.stops,
        faults: run.faults,
        queries: &run.queries,
        backlog: run.backlog.as_deref(),
        refusal: run.refusal.as_deref(),
    };
    let gaps = find_gaps(inputs, outputs, &description);
    let vacuity = gaps.inputs.clone().or(gaps.outputs.clone());
    if let Some(obstacle) = find_obstacle(&description) {
        return FlowResult { name: flow.name(), vacuity: vacuity.or(Some(obstacle)), ..Default::default() };
    }
    let mut cases = comparison.cases(run.end, run.last_work);
    if gaps.has_unreported_inputs && readers[0].reads_response() {
        cases.extend(comparison.duplicates_without_input().filter(|case| !matching.excluded_ids.contains(&case.id)));
    }
    let detours = fates::follow(&mut cases, flow, comparison, run);
    let mut record = count(flow, comparison, description.input_count(), &cases);
    if run.evidence.is_some() && run.faults.len() > 1 {
        record.lasting_faults = aftermath::lasting_faults(run.faults, &timeline.passages, &cases);
    }
    let mut result = FlowResult {
        name: flow.name(),
        vacuity: vacuity.or_else(|| description.ambiguity()).or_else(|| inversions.as_ref().err().cloned()),
        record: Some(record),
        timeline: timeline.clone(),
        standstill: standstill.clone(),
        checks: description.input_count() as u64,
        detours,
        ..Default::default()
    };
    cases.extend(description.inversions.iter().map(order::Inversion::case));
    cases.retain(|case| !case.anomaly.is_permitted_by(flow.times) && !gaps.may_explain(case, &matching));
    sorted::sort_by_key(&mut cases, |case| (case.anomaly, case.item.stored));
    let mut allowed = Vec::new();
    for cases in cases.chunk_by(|one, next| one.anomaly == next.anomaly) {
        let is_allowed = |anomaly| run.allow.iter().any(|entry| covers_signature(entry, &signature(flow, anomaly)));
        if cases[0].anomaly.allowed_as().any(is_allowed) {
            allowed.push((cases[0].anomaly, cases.len()));
            result.allowed += cases.len() as u64;
            result.timeline.add_allowed(cases);
        } else {
            report(&mut result, cases, &description, run.evidence.as_ref());
        }
    }
    result.success = (result.findings.is_empty() && result.vacuity.is_none()).then(|| description.success(&allowed));
    result
}

fn signature(flow: &Flow, anomaly: Anomaly) -> String {
    format!("{SLUG}/{}/{}", anomaly.slug(), flow.signature_suffix())
}

fn find_gaps(inputs: &End, outputs: &[End], description: &Description<'_>) -> Gaps {
    let Comparison { inputs_without_id, outputs_without_id, .. } = description.comparison;
    let no_input_id = description.no_id(inputs_without_id, inputs.items.len() - description.excluded.len(), "input");
    let no_output_id = description.no_id(outputs_without_id, outputs.iter().map(|it| it.items.len()).sum(), "output");
    Gaps {
        has_outputs_without_id: no_output_id.is_some(),
        has_unreported_inputs: matches!(description.uncounted.unmatched, Unmatched::Permitted | Unmatched::Ambiguous),
        inputs: inputs.gap.clone().or(no_input_id),
        outputs: outputs.iter().find_map(|end| end.gap.clone()).or(no_output_id),
    }
}

/// The reason why the flow could not have failed.
fn find_obstacle(description: &Description<'_>) -> Option<String> {
    let has_own_outputs = description.comparison.groups.values().any(|group| group.output_count() > 0);
    match description.input_count() {
        0 => Some(description.no_inputs()),
        _ => description.no_outputs().or_else(|| description.no_match().filter(|_| has_own_outputs)),
    }
}

/// Adds the violation for the cases of one anomaly. Inputs that only wait make the flow vacuous instead.
fn report(result: &mut FlowResult, cases: &[Case<'_>], description: &Description<'_>, evidence: Option<&Evidence<'_>>) {
    let Description { flow, comparison, .. } = *description;
    let (signature, (summary, stamps, example)) = (signature(flow, cases[0].anomaly), description.violation(cases));
    result.timeline.add_violation(cases);
    if example.anomaly == Anomaly::Waiting {
        return result.add_vacuity(summary.trim_start_matches(&format!("{}: ", flow.name())).to_owned());
    }
    if let Some(evidence) = evidence {
        let may_accuse = !description.has_buffered_facts();
        let journey = evidence.trace(flow.name(), comparison, example, &stamps, may_accuse);
        let record = result.record.as_mut().expect("a flow with a violation has its counts");
        record.mistakes.extend(journey.mistake.clone().map(|mistake| (signature.clone(), mistake)));
        let others = cases.iter().step_by(cases.len().div_ceil(MAX_DIAGNOSED));
        record
            .causes
            .insert(signature.clone(), evidence.causes(comparison, [example].into_iter().chain(others), may_accuse));
        result.journeys.push((signature.clone(), journey));
    }
    let cause = *stamps.last().expect("a case has its item");
    let evidence = stamps.iter().map(|it| it.event).filter(|it| ![cause.event, EventId::ROOT].contains(it)).collect();
    let (event, at) = (cause.event, cause.at);
    let subject = FindingSubject::Flow(flow.name());
    result.findings.push(Finding { oracle: SLUG, signature, summary, event, at, evidence, subject, participant: None });
    result.violations += cases.len() as u64;
}

/// Counts the fates of the inputs, whatever the flow permits.
fn count(flow: &Flow, comparison: &Comparison<'_>, inputs: usize, cases: &[Case<'_>]) -> FlowRecord {
    let required = || cases.iter().filter(|case| case.item.progress != Progress::Optional);
    let count = |fate| required().filter(|case| case.anomaly.fate() == Some(fate)).count() as u64;
    let mut record = FlowRecord::default();
    (record.flow, record.inputs) = (flow.name(), inputs as u64);
    [record.lost, record.waiting, record.parked, record.ended_otherwise, record.wrong] =
        [Fate::Gone, Fate::Waiting, Fate::Parked, Fate::EndedOtherwise, Fate::Wrong].map(count);
    record.without_output = record.lost + record.waiting + record.parked + record.ended_otherwise;
    record.duplicates = cases.iter().filter(|case| case.anomaly == Anomaly::Duplicate).count() as u64;
    let mismatches = comparison.groups.values().flat_map(|group| &group.mismatches);
    record.differing_fields = mismatches.flat_map(|it| &it.failed).map(|check| check.field().to_string()).collect();

    let done: usize = comparison.groups.values().map(|group| group.done_count()).sum();
    let without_id = comparison.inputs_without_id.iter().filter(|it| it.0.0.progress != Progress::Optional).count();
    let counted = (done + without_id) as u64 + record.without_output + record.wrong;
    assert_eq!(counted, record.inputs, "each input of {} has one fate", flow.name());
    record
}
