//! Gathers the parts of a run that concern one flow.

use std::collections::BTreeSet;

use bytes::Bytes;
use judge::service_of;
use plan::{Flow, FlowEnd, Plan};
use trace::Name;

use crate::collect::{FinishedRun, history_position, other_inputs, workers};
use crate::evidence::Evidence;
use crate::fate::Detours;
use crate::history::{FaultSpan, Stop};
use crate::item::{End, Message};

/// The parts of a run besides its items that decide a flow's result.
#[derive(Default)]
pub struct Circumstances<'a> {
    /// The time at which the services' work ended, in nanoseconds.
    pub end: u64,
    /// The names of the flow's `workers`.
    pub services: Vec<&'a str>,
    pub stops: Vec<Stop>,
    pub faults: &'a [FaultSpan],
    /// The flow's ends that are queries.
    pub queries: Vec<&'a FlowEnd>,
    /// The destinations of all flows.
    pub destinations: Vec<&'a FlowEnd>,
    /// The time of the last commit or acknowledgement, if the outputs are rows, which do not show when they were written.
    pub last_work: Option<u64>,
    /// See [`FinishedRun::backlog`].
    pub backlog: Option<String>,
    /// A clause about a request of the services that a broker has refused.
    pub refusal: Option<String>,
    /// The ids of the inputs of other flows that lead to the same end.
    pub other_inputs: BTreeSet<Bytes>,
    /// `expect.allow`.
    pub allow: &'a [String],
    /// `None` without programs.
    pub evidence: Option<Evidence<'a>>,
    /// The messages of all topics and queues, each with whether a program has published it.
    pub messages: Vec<(&'a Message, bool)>,
    /// The inputs that earlier flows have found on another path.
    pub detours: Detours,
    /// See [`Timeline::last_sent`](crate::fate::Timeline::last_sent).
    pub last_sent: Option<u64>,
}

impl<'a> Circumstances<'a> {
    pub fn new(run: &'a FinishedRun<'a>, flow: &'a Flow, inputs: &End, detours: Detours) -> Circumstances<'a> {
        let FinishedRun { plan, history, .. } = *run;
        let services: Vec<&str> = workers(plan, flow).iter().map(|consumer| consumer.name.as_str()).collect();
        let is_relevant =
            |stop: &&Stop| is_involved(plan, &services, stop.node) || history.servers.contains(&stop.node);
        let refusal = history.connections.refusals.iter().find(|(node, _)| is_involved(plan, &services, **node));
        let has_rows_as_outputs = flow.destinations().any(|to| run.is_query(to));
        let is_from_program = |message: &Message| plan.program(service_of(message.writer)).is_some();
        // The work on other traffic is no sign that the inputs are unfinished.
        let has_other_traffic = inputs.other_traffic.iter().any(|item| history_position(item).is_none());
        Circumstances {
            end: history.verify.map_or(0, |verify| verify.at),
            stops: history.stops.iter().filter(is_relevant).copied().collect(),
            faults: &history.faults,
            queries: flow.ends().filter(|end| run.is_query(end)).collect(),
            destinations: plan.expect.flows.iter().flat_map(Flow::destinations).collect(),
            last_work: if has_rows_as_outputs && !has_other_traffic { history.last_consumed } else { None },
            refusal: refusal.map(|(node, refusal)| format!("a broker refused a request of {node}: {}", refusal.reason)),
            backlog: if has_other_traffic { None } else { run.backlog.clone() },
            services,
            other_inputs: other_inputs(run, flow, inputs),
            allow: &plan.expect.allow,
            evidence: Evidence::new(plan, flow, inputs, history, run.steps),
            messages: run.all_messages.iter().map(|message| (message, is_from_program(message))).collect(),
            detours,
            last_sent: run.last_sent(flow),
        }
    }
}

/// Whether the node belongs to one of the flow's workers. Without those, any program or consumer may be involved.
fn is_involved(plan: &Plan, workers: &[&str], node: Name) -> bool {
    let service = service_of(node);
    if !workers.is_empty() {
        return workers.contains(&service);
    }
    plan.program(service).is_some() || plan.consumers.iter().any(|consumer| consumer.name == service)
}
