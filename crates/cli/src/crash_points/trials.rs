//! Builds the plan of a trial: a recorded run with one more fault, at one of its steps.

use scenario::{AtStep, Direction, Duration, Fault, FaultKind, FaultType, Plan, Selector, Trigger};
use serde::{Deserialize, Serialize};
use sim::{FlowRecord, StepKind, StepRole};

use super::plans::{Load, limits_delay};

/// The time after which a killed or stopped service starts again.
const RESTART: Duration = Duration::from_secs(1);
/// The outage of a peer that is no broker, and the shortest pause. Usual timeouts and leases are at most a minute.
const OUTAGE: Duration = Duration::from_secs(70);
/// A stall in which other workers finish their inputs, and that no usual timeout ends.
const SHORT_STALL: Duration = Duration::from_secs(1);
/// A stall that includes an automatic commit, which Kafka's clients make every 5 s.
const LONG_STALL: Duration = Duration::from_secs(6);
/// The time by which chaos outlasts the fault, so that a saved trial still reaches its step after the program has changed.
const MARGIN: Duration = Duration::from_secs(5);
/// The time from the burst on in which the middle of a backlog is looked for, in nanoseconds.
const BACKLOG_NS: u64 = 1_900_000_000;

/// A column of the table.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Failure {
    KillBefore,
    KillAfter,
    Sigterm,
    RequestLost,
    ResponseLost,
    StallKill,
    PeerDown,
    Pause,
}

impl Failure {
    pub const ALL: [Failure; 8] = {
        use Failure::*;
        [KillBefore, KillAfter, Sigterm, RequestLost, ResponseLost, StallKill, PeerDown, Pause]
    };

    /// The column's header, in two lines.
    pub fn header(self) -> [&'static str; 2] {
        match self {
            Failure::KillBefore => ["kill", "before"],
            Failure::KillAfter => ["kill", "after"],
            Failure::Sigterm => ["", "SIGTERM"],
            Failure::RequestLost => ["request", "lost"],
            Failure::ResponseLost => ["response", "lost"],
            Failure::StallKill => ["stall,", "kill"],
            Failure::PeerDown => ["peer", "down"],
            Failure::Pause => ["long", "pause"],
        }
    }

    /// The failure's name in the id of its fault and in the folder of its run.
    pub fn slug(self) -> String {
        self.header().join(" ").trim().replace(", ", "-").replace(' ', "-").to_ascii_lowercase()
    }

    pub fn describe(self, step: &str) -> String {
        match self {
            Failure::KillBefore => format!("SIGKILL before `{step}`"),
            Failure::KillAfter => format!("SIGKILL after `{step}`"),
            Failure::Sigterm => format!("SIGTERM at `{step}`"),
            Failure::RequestLost => format!("a reset connection loses `{step}`"),
            Failure::ResponseLost => format!("a reset connection loses the response to `{step}`"),
            Failure::StallKill => format!("SIGKILL while `{step}` is stalled"),
            Failure::PeerDown => format!("a long outage of the peer at `{step}`"),
            Failure::Pause => format!("a long pause before `{step}`"),
        }
    }
}

/// A plan that has passed, with the steps and the flows of its run.
#[derive(Clone)]
pub struct Recording {
    pub plan: Plan,
    pub load: Load,
    pub steps: Vec<StepKind>,
    pub flows: Vec<FlowRecord>,
}

impl Recording {
    pub fn kind(&self, service: &str, name: &str) -> Option<&StepKind> {
        self.steps.iter().find(|kind| kind.service == service && kind.name == name)
    }

    /// The kinds that are rows of the table, in the order in which a service works on an input.
    pub fn rows(&self) -> Vec<&StepKind> {
        let mut rows: Vec<&StepKind> = self.steps.iter().filter(|kind| !kind.role.is_response()).collect();
        rows.sort_by_key(|kind| kind.occurrences[self.first_after_input(kind)].at_ns);
        rows
    }

    /// The index of the first occurrence that follows an input of the service. An earlier one finishes the work of warm-up.
    fn first_after_input(&self, kind: &StepKind) -> usize {
        let inputs = self.steps.iter().filter(|it| it.service == kind.service && it.role == StepRole::Input);
        let input = inputs.map(|it| it.occurrences[0].at_ns).min().unwrap_or(0);
        kind.occurrences.iter().position(|it| it.at_ns >= input).unwrap_or(0)
    }

    /// The index of the occurrence that a trial hits: with a backlog, one that has work before it and after it.
    fn chosen(&self, kind: &StepKind) -> usize {
        let in_backlog = kind.occurrences.iter().filter(|it| it.at_ns < BACKLOG_NS).count();
        let middle = if self.load == Load::Backlog { in_backlog.saturating_sub(1) / 2 } else { 0 };
        middle.max(self.first_after_input(kind))
    }

    /// The plans with a failure at a step. Empty if the run has no such step, or the failure does not apply to it.
    pub fn trials(&self, service: &str, step: &str, failure: Failure) -> Vec<Plan> {
        let stalls: &[Option<Duration>] = match (failure, self.load) {
            (Failure::StallKill, Load::Single) => &[Some(LONG_STALL)],
            (Failure::StallKill, Load::Backlog) => &[Some(SHORT_STALL), Some(LONG_STALL)],
            _ => &[None],
        };
        stalls.iter().filter_map(|stall| self.trial(service, step, failure, *stall)).collect()
    }

    fn trial(&self, service: &str, step: &str, failure: Failure, stall: Option<Duration>) -> Option<Plan> {
        let request = self.kind(service, step)?;
        let kind = match failure {
            Failure::ResponseLost => self.steps.iter().find(|kind| kind.responds_to(request))?,
            Failure::StallKill if !matches!(request.role, StepRole::Read | StepRole::Write | StepRole::Commit) => {
                return None;
            }
            _ => request,
        };
        let index = self.chosen(kind);
        let occurrence = &kind.occurrences[index];
        let fault = fault_kind(&self.plan, failure, occurrence.peer.as_deref())?;
        let mut plan = self.plan.clone();
        // A timer that a restart sets may repeat an output much later.
        plan.ends_early = (failure, self.load) != (Failure::KillAfter, Load::Single);
        plan.expect.never.retain(|it| !(matches!(failure, Failure::PeerDown | Failure::Pause) && limits_delay(it)));
        let begin = Duration::from_millis(occurrence.at_ns / 1_000_000).plus(stall.unwrap_or(Duration::ZERO));
        let end = begin.plus(fault.lasts()?).plus(MARGIN);
        plan.phases.chaos = if plan.faults.is_empty() { end } else { end.max(plan.phases.chaos) };
        let id = if plan.faults.is_empty() { failure.slug() } else { format!("then-{}", failure.slug()) };
        let mut at = AtStep::new(service.into(), kind.name.clone(), failure != Failure::KillAfter, index as u32 + 1);
        at.stall = stall;
        plan.fault_steps.insert(id.clone(), at);
        plan.faults.push(Fault {
            id,
            trigger: Trigger::At(Duration::ZERO),
            kind: fault,
            optional: false,
            max_down: None,
        });
        Some(plan)
    }
}

fn fault_kind(plan: &Plan, failure: Failure, peer: Option<&str>) -> Option<FaultKind> {
    let (node, down) = (Selector::emitter(), Some(RESTART));
    let outages = plan.system.catalogue().long_outages;
    Some(match failure {
        Failure::KillBefore | Failure::KillAfter | Failure::StallKill => FaultKind::KillClient { node, down },
        Failure::Sigterm => FaultKind::Shutdown { node, down },
        Failure::RequestLost | Failure::ResponseLost => {
            FaultKind::ResetConnections { from: node, to: Selector::Group(group_of(plan, peer?)) }
        }
        Failure::Pause if plan.has_cluster() => FaultKind::Pause { node, lasts: Some(outages.session.max(OUTAGE)) },
        Failure::Pause => FaultKind::Pause { node, lasts: Some(OUTAGE) },
        Failure::PeerDown => match (group_of(plan, peer?), Selector::Node(peer?.into()), Some(outages.request)) {
            (group, to, lasts) if group == BROKERS && outages.fault == FaultType::Partition => {
                FaultKind::Partition { from: node, to, direction: Direction::Both, lasts }
            }
            (group, node, down) if group == BROKERS => FaultKind::Crash { node, down },
            // A caller is the source of the inputs, and no part of the application.
            (group, ..) if plan.caller(&group).is_some() => return None,
            (group, ..) => FaultKind::Crash { node: Selector::Group(group), down: Some(OUTAGE) },
        },
    })
}

const BROKERS: &str = "brokers";

/// The selector of all nodes that can replace this one: the brokers, a service or a caller, or else the server or stub itself.
fn group_of(plan: &Plan, node: &str) -> String {
    let mut groups = std::iter::once(BROKERS).chain(plan.clients().map(|(name, _)| name));
    groups.find(|group| plan.group(group).is_some_and(|nodes| nodes.iter().any(|it| it == node))).unwrap_or(node).into()
}
