//! Checks `expect.flows`: that each item of one topic, queue or kind of fact appears in another.
//!
//! During the run, `history` and the cluster's fold follow the events, and `contents` keeps keys and values. At its end, `collect`
//! gathers the items, and `verdict` decides each flow: `matching` groups the items by id, `compare` finds the inputs without an output,
//! `fates` follows those through the services, and `describe` words the result. In a run with programs, `journey` traces the message
//! behind each violation.
//!
//! This crate is internal.

mod aftermath;
mod anomaly;
mod calls;
mod causes;
mod collect;
mod compare;
mod connections;
mod contents;
mod copies;
mod describe;
mod fact;
mod fates;
mod history;
mod initial;
pub mod inventory;
mod item;
mod journey;
mod matching;
mod order;
mod part;
mod repeats;
pub mod replay;
#[cfg(test)]
mod tests;
mod timeline;
mod unmatched;
mod values;
mod verdict;

use std::collections::BTreeSet;

use bytes::Bytes;
use judge::{Finding, OracleReport, service_of};
use outcome::FlowRecord;
use plan::secrets::Secrets;
use plan::{Flow, FlowEnd, Plan};
use sorted::Set;
use trace::{Journey, Name};

use self::anomaly::Anomaly;
pub use self::collect::{FinishedRun, Side, workers};
pub use self::contents::{Contents, PartitionContents, Publish, StoredRecord};
pub use self::fact::{Fact, fact_of};
use self::fates::Detours;
use self::history::{FaultSpan, Stop};
pub use self::history::{History, record_hash};
pub use self::item::{End, Envelope, Headers, Item, Location, Message, MessageState, Progress, Stamp};
use self::journey::Evidence;
pub use self::part::IdReader;
use self::part::Selection;
pub use self::timeline::{Passage, Timeline};
use self::verdict::judge;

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
    detours: Detours,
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
        let causes = self.record.iter_mut().flat_map(|it| it.causes.values_mut()).flatten();
        secrets.hide_all(causes.flat_map(|cause| cause.texts_mut()));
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
    /// The destinations of all flows.
    destinations: Vec<&'a FlowEnd>,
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
    /// The messages of all topics and queues, each with whether a program has published it.
    messages: Vec<(&'a Message, bool)>,
    /// The inputs that earlier flows have found on another path.
    detours: Detours,
    /// See [`Timeline::last_sent`].
    last_sent: Option<u64>,
}

/// Judges the plan's flows after the final read.
pub fn check(sources: &FinishedRun<'_>) -> Vec<FlowResult> {
    let (secrets, mut detours) = (sources.plan.secrets(), Detours::new());
    let check_flow = |flow| {
        let run = Circumstances { detours: detours.clone(), ..circumstances(sources, flow) };
        let mut result = judge(flow, &sources.inputs(flow), &sources.outputs(flow), &run);
        detours.append(&mut result.detours);
        result.without_secrets(&secrets)
    };
    sources.plan.flows.iter().map(check_flow).collect()
}

fn circumstances<'a>(sources: &'a FinishedRun<'a>, flow: &'a Flow) -> Circumstances<'a> {
    let FinishedRun { plan, history, .. } = *sources;
    let services: Vec<&str> = workers(plan, flow).iter().map(|consumer| consumer.name.as_str()).collect();
    let is_involved = |service: &str| match services.is_empty() {
        true => plan.program(service).is_some() || plan.consumers.iter().any(|consumer| consumer.name == service),
        false => services.contains(&service),
    };
    let is_relevant = |stop: &&Stop| is_involved(service_of(stop.node)) || history.servers.contains(&stop.node);
    let refusal = history.connections.refusals.iter().find(|(node, _)| is_involved(service_of(**node)));
    let refusal = refusal.map(|(node, it)| format!("a broker refused a request of {node}: {}", it.reason));
    Circumstances {
        end: history.verify.map_or(0, |verify| verify.at),
        stops: history.stops.iter().filter(is_relevant).copied().collect(),
        faults: &history.faults,
        queries: flow.ends().filter(|end| sources.is_query(end)).collect(),
        destinations: plan.flows.iter().flat_map(Flow::destinations).collect(),
        last_work: history.last_consumed.filter(|_| flow.destinations().any(|to| sources.is_query(to))),
        refusal,
        backlog: sources.backlog.clone(),
        services,
        other_inputs: other_inputs(sources, flow),
        allow: &plan.expect.allow,
        evidence: Evidence::new(plan, flow, history, sources.steps),
        messages: sources.all_messages.iter().map(|it| (it, plan.program(service_of(it.writer)).is_some())).collect(),
        detours: Detours::new(),
        last_sent: sources.last_sent(flow),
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
