//! Checks `expect.flows`: that each item of one topic, queue or kind of fact appears in another.
//!
//! During the run, `history` and the cluster's fold follow the events, and `contents` keeps keys and values. At its end, `collect`
//! gathers the items, `compare` matches them, and `describe` words the result.

mod collect;
mod compare;
mod contents;
mod describe;
mod history;
mod item;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use bytes::Bytes;
use oracle::{Finding, OracleReport};
use plan::{Flow, FlowEnd, Plan};
use sorted::Set;
use trace::{EventId, Name};

pub use self::collect::{Side, Sources, workers};
use self::compare::{Anomaly, Comparison};
pub use self::contents::{Contents, PartitionContents, Publish, StoredRecord};
use self::describe::Description;
pub use self::history::History;
use self::history::Stop;
pub use self::item::{End, Item, Location, Progress, Stamp};
use crate::service_rows::service_of;

const SLUG: &str = Flow::SLUG;

/// The result of one flow.
#[derive(Default)]
pub struct FlowResult {
    /// For example `orders to invoices`.
    pub(crate) name: String,
    /// One violation for each kind of anomaly.
    pub findings: Vec<Finding>,
    /// The reason why the flow could not be judged, or only in part.
    pub vacuity: Option<String>,
    /// The flow with its counts, if it holds.
    pub(crate) success: Option<String>,
    checks: u64,
    violations: u64,
    allowed: u64,
}

/// The parts of a run besides its items that decide a flow's result.
#[derive(Default)]
struct Circumstances<'a> {
    /// The time at which the services' work ended, in nanoseconds.
    end: u64,
    /// The names of the flow's `workers`.
    services: Vec<&'a str>,
    stops: Vec<Stop>,
    /// The ids of the inputs of other flows that lead to the same end.
    other_inputs: BTreeSet<Bytes>,
    /// `expect.allow`.
    allow: &'a [String],
}

/// Judges the plan's flows after the final read.
pub fn check(sources: &Sources<'_>) -> Vec<FlowResult> {
    let check_flow = |flow| {
        let (inputs, outputs) = (sources.end(flow, Side::Input), sources.end(flow, Side::Output));
        judge(flow, &inputs, &outputs, &circumstances(sources, flow))
    };
    sources.plan.flows.iter().map(check_flow).collect()
}

fn circumstances<'a>(sources: &Sources<'a>, flow: &Flow) -> Circumstances<'a> {
    let Sources { plan, history, .. } = *sources;
    let services: Vec<&str> = workers(plan, flow).iter().map(|consumer| consumer.name.as_str()).collect();
    let is_involved = |service: &str| match services.is_empty() {
        true => plan.program(service).is_some() || plan.consumers.iter().any(|consumer| consumer.name == service),
        false => services.contains(&service),
    };
    let stops = history.stops.iter().filter(|stop| is_involved(service_of(stop.node))).copied().collect();
    let others = plan.flows.iter().filter(|other| other.to == flow.to && other.from != flow.from);
    let other_inputs = others.flat_map(|other| sources.end(other, Side::Input).items);
    Circumstances {
        end: history.verify.map_or(0, |verify| verify.at),
        stops,
        services,
        other_inputs: other_inputs.filter_map(|input| input.id(&flow.by).ok()).collect(),
        allow: &plan.expect.allow,
    }
}

/// Decides one flow. An anomaly that unknown items could explain is not reported; the flow is vacuous instead.
fn judge(flow: &Flow, inputs: &End, outputs: &End, run: &Circumstances<'_>) -> FlowResult {
    let mut comparison = Comparison::new(&inputs.items, &outputs.items, &flow.by);
    comparison.groups.retain(|id, group| !group.inputs.is_empty() || !run.other_inputs.contains(id));
    let description = Description {
        flow,
        inputs: &inputs.items,
        outputs: &outputs.items,
        comparison: &comparison,
        service: if run.services.is_empty() { "the service".to_owned() } else { run.services.join(" or ") },
        stops: run.stops.clone(),
    };
    let no_input_id = description.no_id(&comparison.inputs_without_id, inputs.items.len(), "input");
    let no_output_id = description.no_id(&comparison.outputs_without_id, outputs.items.len(), "output");
    let has_outputs_without_id = no_output_id.is_some();
    let (input_gap, output_gap) = (inputs.gap.clone().or(no_input_id), outputs.gap.clone().or(no_output_id));
    let (has_input_gap, has_output_gap) = (input_gap.is_some(), output_gap.is_some());
    let mut result = FlowResult { name: describe::name(flow), vacuity: input_gap.or(output_gap), ..Default::default() };
    let is_other_flows = comparison.groups.values().all(|group| group.outputs.is_empty());
    let obstacle = match description.input_count() {
        0 => Some(description.no_inputs()),
        _ => description.no_outputs().or_else(|| description.no_match().filter(|_| !is_other_flows)),
    };
    if obstacle.is_some() {
        return FlowResult { vacuity: result.vacuity.or(obstacle), ..result };
    }
    let mut cases = comparison.cases(flow.times, run.end);
    cases.retain(|case| match case.anomaly {
        Anomaly::Unfinished => !has_outputs_without_id,
        // A write may be stored although its service failed or died before it could report the fact.
        Anomaly::Unexpected if matches!(flow.from, FlowEnd::Facts(_)) => false,
        anomaly if anomaly.is_surplus() => !has_input_gap,
        _ => !has_output_gap,
    });
    let mut allowed = Vec::new();
    for cases in cases.chunk_by(|one, next| one.anomaly == next.anomaly) {
        let signature = format!("{SLUG}/{}/{}/{}", cases[0].anomaly.slug(), flow.from, flow.to);
        if run.allow.iter().any(|prefix| format!("{signature}/").starts_with(&format!("{prefix}/"))) {
            allowed.push((cases[0].anomaly, cases.len()));
            result.allowed += cases.len() as u64;
            continue;
        }
        let (summary, stamps) = description.violation(cases);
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
pub(crate) fn report(results: &[FlowResult]) -> Option<OracleReport> {
    let sum = |count: fn(&FlowResult) -> u64| results.iter().map(count).sum::<u64>();
    let (facts, violations, allowed) = (sum(|it| it.checks), sum(|it| it.violations), sum(|it| it.allowed));
    (!results.is_empty()).then_some(OracleReport { slug: SLUG, facts, vacuous: facts == 0, violations, allowed })
}

/// Whether a violation says only that the run ended too early, which is not the bug that `expect.violation` expects.
pub(crate) fn is_unfinished(finding: &Finding) -> bool {
    finding.signature.starts_with(&format!("{SLUG}/{}/", Anomaly::Unfinished.slug()))
}

/// The topics or queues at which a flow begins or ends.
pub fn ends(plan: &Plan) -> Set<Name> {
    let ends = plan.flows.iter().flat_map(|flow| [&flow.from, &flow.to]).filter_map(|end| match end {
        FlowEnd::Messages(name) => Some(Name::new(name)),
        FlowEnd::Facts(_) => None,
    });
    ends.collect()
}
