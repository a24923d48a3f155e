//! Checks `expect.flows`: that each item of one topic, queue or kind of fact appears in another.
//!
//! During the run, `history` and the cluster's fold follow the events, and `contents` keeps keys and values. At its end, `collect`
//! gathers the items, `part` finds their ids, `compare` matches them, and `describe` words the result. In a run with programs,
//! `journey` traces the message behind each violation.
//!
//! This crate is internal.

mod calls;
mod causes;
mod collect;
mod compare;
mod contents;
mod describe;
mod fact;
mod history;
mod initial;
pub mod inventory;
mod item;
mod journey;
mod order;
mod part;
mod repeats;
#[cfg(test)]
mod tests;
mod timeline;
mod unmatched;

use std::collections::BTreeSet;

use bytes::Bytes;
use judge::{Finding, OracleReport, service_of};
use outcome::FlowRecord;
use plan::secrets::Secrets;
use plan::{Flow, FlowEnd, Plan, Times};
use sorted::Set;
use trace::{EventId, Journey, Name};

pub use self::collect::{FinishedRun, Side, workers};
use self::compare::{Anomaly, Case, Comparison, Entry};
pub use self::contents::{Contents, PartitionContents, Publish, StoredRecord};
use self::describe::{Description, Uncounted};
pub use self::fact::{Fact, fact_of};
use self::history::{FaultSpan, Stop};
pub use self::history::{History, record_hash};
pub use self::item::{End, Envelope, Headers, Item, Location, Progress, Stamp};
use self::journey::Evidence;
pub use self::part::IdReader;
use self::part::{NoId, Selection, without_trailing_zeros};
pub use self::timeline::{Passage, Timeline};
use self::unmatched::Unmatched;

const SLUG: &str = Flow::SLUG;

/// The result of one flow.
#[derive(Default)]
pub struct FlowResult {
    /// For example `orders to invoices`.
    pub name: String,
    /// One violation for each kind of anomaly.
    pub findings: Vec<Finding>,
    /// The journeys of the violations, by signature.
    pub journeys: Vec<(String, Journey)>,
    /// The reason why the flow could not be judged, or only in part.
    pub vacuity: Option<String>,
    /// The flow with its counts, if it holds.
    pub success: Option<String>,
    /// `None` if nothing could be compared.
    pub record: Option<FlowRecord>,
    /// The times of the inputs and their outputs.
    pub timeline: Timeline,
    /// Sentences about the flow's program, if it has stopped working.
    pub standstill: Option<String>,
    checks: u64,
    violations: u64,
    allowed: u64,
}

impl FlowResult {
    /// Hides the secrets in the texts that quote items and steps.
    fn without_secrets(mut self, secrets: &Secrets) -> FlowResult {
        secrets.hide_all(
            self.findings
                .iter_mut()
                .map(|finding| &mut finding.summary)
                .chain(&mut self.vacuity)
                .chain(&mut self.standstill),
        );
        secrets.hide_all(self.record.iter_mut().flat_map(|it| it.mistakes.values_mut()).map(|it| &mut it.text));
        self.journeys.iter_mut().for_each(|(_, journey)| hide_in_journey(secrets, journey));
        self
    }
}

fn hide_in_journey(secrets: &Secrets, journey: &mut Journey) {
    secrets.hide_all(journey.mistake.as_mut().map(|mistake| &mut mistake.text));
    for message in &mut journey.messages {
        secrets
            .hide_all(message.rows.iter_mut().map(|row| &mut row.text).chain([&mut message.id, &mut message.result]));
    }
}

/// The parts of a run besides its items that decide a flow's result.
#[derive(Default)]
struct Circumstances<'a> {
    /// The time at which the services' work ended, in nanoseconds.
    end: u64,
    /// The names of the flow's `workers`.
    services: Vec<&'a str>,
    stops: Vec<Stop>,
    faults: &'a [FaultSpan],
    /// The flow's ends that are queries.
    queries: Vec<&'a FlowEnd>,
    /// The time of the last commit or acknowledgement, if the outputs are rows, which do not show when they were written.
    last_work: Option<u64>,
    /// See [`FinishedRun::backlog`].
    backlog: Option<String>,
    /// A clause about a request of the services that a broker has refused.
    refusal: Option<String>,
    /// The ids of the inputs of other flows that lead to the same end.
    other_inputs: BTreeSet<Bytes>,
    /// `expect.allow`.
    allow: &'a [String],
    /// `None` without programs.
    evidence: Option<Evidence<'a>>,
}

/// Judges the plan's flows after the final read.
pub fn check(sources: &FinishedRun<'_>) -> Vec<FlowResult> {
    let check_flow = |flow| judge(flow, &sources.inputs(flow), &sources.outputs(flow), &circumstances(sources, flow));
    let secrets = sources.plan.secrets();
    sources.plan.flows.iter().map(check_flow).map(|result| result.without_secrets(&secrets)).collect()
}

fn circumstances<'a>(sources: &FinishedRun<'a>, flow: &'a Flow) -> Circumstances<'a> {
    let FinishedRun { plan, history, .. } = *sources;
    let services: Vec<&str> = workers(plan, flow).iter().map(|consumer| consumer.name.as_str()).collect();
    let is_involved = |service: &str| match services.is_empty() {
        true => plan.program(service).is_some() || plan.consumers.iter().any(|consumer| consumer.name == service),
        false => services.contains(&service),
    };
    let is_relevant = |stop: &&Stop| is_involved(service_of(stop.node)) || history.servers.contains(&stop.node);
    let refusal = history.refusals.iter().find(|(node, _)| is_involved(service_of(**node)));
    let refusal = refusal.map(|(node, reason)| format!("a broker refused a request of {node}: {reason}"));
    Circumstances {
        end: history.verify.map_or(0, |verify| verify.at),
        stops: history.stops.iter().filter(is_relevant).copied().collect(),
        faults: &history.faults,
        queries: flow.ends().filter(|end| sources.is_query(end)).collect(),
        last_work: history.last_consumed.filter(|_| flow.destinations().any(|to| sources.is_query(to))),
        refusal,
        backlog: sources.backlog.clone(),
        services,
        other_inputs: other_inputs(sources, flow),
        allow: &plan.expect.allow,
        evidence: Evidence::new(plan, flow, history, sources.steps),
    }
}

/// The ids of the inputs that other flows lead to one of this flow's destinations.
fn other_inputs(sources: &FinishedRun<'_>, flow: &Flow) -> BTreeSet<Bytes> {
    let mut ids = BTreeSet::new();
    for other in sources.plan.flows.iter().filter(|other| (&other.from, &other.filters) != (&flow.from, &flow.filters))
    {
        let shared = |(index, to)| Some((index, other.destinations().position(|it| it == to)?));
        let Some((ours, theirs)) = flow.destinations().enumerate().find_map(shared) else { continue };
        // The other flow's ids mean nothing here if it reads them from another part of the outputs.
        let reader = IdReader::new(if flow.part(1 + ours) == other.part(1 + theirs) { other } else { flow }.part(0));
        let (inputs, selection) = (sources.inputs(other).items, Selection::new(&other.filters));
        let selected = inputs.iter().filter(|input| selection.selects(input) == Ok(true));
        ids.extend(selected.flat_map(|input| reader.ids(input)).flatten());
    }
    ids
}

/// Decides one flow. An anomaly that unknown items could explain is not reported; the flow is vacuous instead.
/// `outputs` has the items of each destination.
fn judge(flow: &Flow, inputs: &End, outputs: &[End], run: &Circumstances<'_>) -> FlowResult {
    let readers = IdReader::of_ends(flow, inputs, outputs);
    let (selection, mut selected, mut excluded) = (Selection::new(&flow.filters), Vec::new(), Vec::new());
    let mut unreadable = Vec::new();
    for input in inputs.items.iter().map(|input| (input, &readers[0])) {
        match selection.selects(input.0) {
            Ok(true) => selected.push(input),
            Ok(false) => excluded.push(input),
            Err(reason) => unreadable.push((input, reason)),
        }
    }
    let ends = || outputs.iter().zip(&readers[1..]);
    let mut entries: Vec<Entry> = ends().flat_map(|(end, id)| end.items.iter().map(move |it| (it, id))).collect();
    let initial: Vec<Entry> = ends().flat_map(|(end, id)| end.initial.iter().map(move |it| (it, id))).collect();
    sorted::sort_by_key(&mut entries, |(output, _)| output.stored);
    let mut comparison = Comparison::new(&selected, &entries);
    let is_of_other_flow = |id: &Bytes| run.other_inputs.contains(&without_trailing_zeros(id.clone()));
    comparison.groups.retain(|id, group| !group.inputs.is_empty() || !is_of_other_flow(id));
    let repeats = repeats::merge(&mut comparison, inputs, flow.per);
    let initial_rows = initial::remove_outputs(&mut comparison, &initial);
    let is_initial = |input: &Item| input.location.is_row() && input.progress == Progress::Optional;
    comparison.inputs_without_id.retain(|((input, _), reason)| *reason != NoId::NoResponse && !is_initial(input));
    comparison.inputs_without_id.append(&mut unreadable);
    // An output without the pattern is of another kind, such as a mail on another subject, unless all are.
    if comparison.outputs_without_id.len() < entries.len() {
        comparison.outputs_without_id.retain(|(_, reason)| *reason != NoId::NoMatch);
    }
    let excluded_ids = Comparison::new(&excluded, &[]).groups;
    let unknown_ids =
        comparison.groups.iter().filter(|(id, it)| it.inputs.is_empty() && !excluded_ids.contains_key(*id));
    let unknown_ids = unknown_ids.count();
    let unmatched = unmatched::explain(unknown_ids, flow, inputs, &selected, &comparison);
    let refused =
        ends().flat_map(|(end, id)| end.refused.iter().map(move |(it, status)| ((it, id), *status))).collect();
    let timeline = Timeline::new(&comparison);
    let standstill = run.evidence.as_ref().and_then(Evidence::describe_standstill);
    let inversions = flow.order.as_ref().map_or(Ok(Vec::new()), |order| order::find_inversions(&comparison, order));
    let description = Description {
        timeline: &timeline,
        standstill: standstill.as_deref(),
        inversions: inversions.as_deref().unwrap_or_default(),
        uncounted: Uncounted { repeats, initial_rows, refused, unknown_ids, unmatched },
        flow,
        inputs: &selected,
        excluded: &excluded,
        outputs: &entries,
        comparison: &comparison,
        service: if run.services.is_empty() { "the service".to_owned() } else { run.services.join(" or ") },
        stops: &run.stops,
        faults: run.faults,
        queries: &run.queries,
        backlog: run.backlog.as_deref(),
        refusal: run.refusal.as_deref(),
    };
    let no_input_id = description.no_id(&comparison.inputs_without_id, inputs.items.len() - excluded.len(), "input");
    let no_output_id = description.no_id(&comparison.outputs_without_id, entries.len(), "output");
    let has_outputs_without_id = no_output_id.is_some();
    let input_gap = inputs.gap.clone().or(no_input_id);
    let output_gap = outputs.iter().find_map(|end| end.gap.clone()).or(no_output_id);
    let (has_input_gap, has_output_gap) = (input_gap.is_some(), output_gap.is_some());
    let mut result = FlowResult { name: flow.name(), vacuity: input_gap.or(output_gap), ..Default::default() };
    let is_other_flows = comparison.groups.values().all(|group| group.outputs.is_empty());
    let obstacle = match description.input_count() {
        0 => Some(description.no_inputs()),
        _ => description.no_outputs().or_else(|| description.no_match().filter(|_| !is_other_flows)),
    };
    if obstacle.is_some() {
        return FlowResult { vacuity: result.vacuity.or(obstacle), ..result };
    }
    result.vacuity = result.vacuity.or_else(|| description.ambiguity()).or_else(|| inversions.as_ref().err().cloned());
    let may_be_unreported = matches!(unmatched, Unmatched::Permitted | Unmatched::Ambiguous);
    let cases_for = |times| {
        let mut cases = comparison.cases(times, run.end, run.last_work);
        if may_be_unreported && readers[0].reads_response() && times != Times::AtLeastOnce {
            cases.extend(comparison.duplicates_without_input().filter(|case| !excluded_ids.contains_key(&case.id)));
            sorted::sort_by_key(&mut cases, |case| case.anomaly);
        }
        cases
    };
    result.record = Some(count_cases(flow.name(), description.input_count(), &cases_for(Times::ExactlyOnce)));
    let mut cases = cases_for(flow.times);
    cases.retain(|case| match case.anomaly {
        Anomaly::Unfinished => !has_outputs_without_id,
        Anomaly::Unexpected if may_be_unreported && !excluded_ids.contains_key(&case.id) => false,
        anomaly if anomaly.is_surplus() => !has_input_gap,
        _ => !has_output_gap,
    });
    cases.extend(description.inversions.iter().filter(|_| !has_output_gap).map(order::Inversion::case));
    (result.timeline, result.standstill) = (timeline.clone(), standstill.clone());
    let mut allowed = Vec::new();
    for cases in cases.chunk_by(|one, next| one.anomaly == next.anomaly) {
        let signature = format!("{SLUG}/{}/{}", cases[0].anomaly.slug(), flow.signature_suffix());
        if run.allow.iter().any(|entry| plan::allowances::covers_signature(entry, &signature)) {
            allowed.push((cases[0].anomaly, cases.len()));
            result.allowed += cases.len() as u64;
            continue;
        }
        result.timeline.add_violation(cases);
        let (summary, stamps, example) = description.violation(cases);
        if let Some(evidence) = &run.evidence {
            let journey = evidence.trace(flow.name(), &comparison, example, &stamps, !description.has_buffered_facts());
            if let Some((record, mistake)) = result.record.as_mut().zip(journey.mistake.clone()) {
                record.mistakes.insert(signature.clone(), mistake);
            }
            result.journeys.push((signature.clone(), journey));
        }
        let cause = *stamps.last().expect("a case has its item");
        let evidence =
            stamps.iter().map(|it| it.event).filter(|it| ![cause.event, EventId::ROOT].contains(it)).collect();
        let (event, at) = (cause.event, cause.at);
        result.findings.push(Finding { oracle: SLUG, signature, summary, event, at, evidence, partition: None });
        result.violations += cases.len() as u64;
    }
    result.checks = description.input_count() as u64;
    result.success = (result.findings.is_empty() && result.vacuity.is_none()).then(|| description.success(&allowed));
    result
}

/// The counts of all flows in the form of an oracle's, if the plan has flows.
pub fn report(results: &[FlowResult]) -> Option<OracleReport> {
    let sum = |count: fn(&FlowResult) -> u64| results.iter().map(count).sum::<u64>();
    let (facts, violations, allowed) = (sum(|it| it.checks), sum(|it| it.violations), sum(|it| it.allowed));
    (!results.is_empty()).then_some(OracleReport { slug: SLUG, facts, vacuous: facts == 0, violations, allowed })
}

/// Whether a violation says only that the run ended too early, which is not the bug that `expect.violation` expects.
pub fn is_unfinished(finding: &Finding) -> bool {
    let signature = plan::Signature(&finding.signature);
    (signature.oracle(), signature.kind()) == (SLUG, Anomaly::Unfinished.slug())
}

/// The topics or queues at which a flow begins or ends.
pub fn ends(plan: &Plan) -> Set<Name> {
    let ends = plan.flows.iter().flat_map(Flow::ends).filter_map(|end| match end {
        FlowEnd::Messages(name) => Some(Name::new(name)),
        FlowEnd::Facts(_) => None,
    });
    ends.collect()
}

/// Counts the cases that a comparison for `exactly-once` has found.
fn count_cases(flow: String, inputs: usize, cases: &[Case<'_>]) -> FlowRecord {
    let count = |kinds: &[Anomaly]| cases.iter().filter(|case| kinds.contains(&case.anomaly)).count() as u64;
    let mut record = FlowRecord::default();
    (record.flow, record.inputs, record.duplicates) = (flow, inputs as u64, count(&[Anomaly::Duplicate]));
    record.lost = count(&[Anomaly::Missing, Anomaly::Skipped, Anomaly::Dropped, Anomaly::Lost]);
    record.without_output = record.lost + count(&[Anomaly::DeadLettered, Anomaly::Unfinished]);
    record
}
