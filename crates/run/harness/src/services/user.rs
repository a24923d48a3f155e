//! User services: the caller's code that replaces a scenario's producers or consumers, and the checks on its facts.

use std::fmt;
use std::sync::Arc;

pub use flows::Fact;
use host::{Host, LocalBoxFuture};
use judge::{Context, Finding};
use plan::Plan;
use sorted::Map;
use trace::{Event, EventId, EventKind, Name};

/// The entry point of a user service, called each time one of its nodes starts.
pub type ServiceFn = Arc<dyn Fn(Host) -> LocalBoxFuture<()> + Send + Sync>;

/// A violation found by a [`Check`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Broken {
    /// The violation in one sentence.
    pub summary: String,
    /// The events of the facts that show the violation, latest first. Empty if the violation is a missing fact.
    pub evidence: Vec<EventId>,
}

/// Examines all facts at the end of a run and returns the violations.
pub type CheckFn = Arc<dyn Fn(&[Fact]) -> Vec<Broken> + Send + Sync>;

/// Receives an event that a user service has recorded.
pub type ObserverFn = Arc<dyn Fn(&Event) + Send + Sync>;

/// A user-defined property of the facts that services report.
#[derive(Clone)]
pub struct Check {
    /// The property in a few words. Part of a violation's signature.
    pub name: String,
    /// Finds the violations of the property.
    pub judge: CheckFn,
}

/// The user services of a run and the checks on their facts.
#[derive(Clone, Default)]
pub struct UserServices {
    /// Entry points, keyed by the name of the producer or consumer that each replaces.
    pub services: Map<String, ServiceFn>,
    /// The checks to run at the end.
    pub checks: Vec<Check>,
    /// Receives each `Did`, `ProgramWarned` and `ProgramExited` event, also in a run without a trace.
    pub observer: Option<ObserverFn>,
}

impl fmt::Debug for UserServices {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let checks = self.checks.iter().map(|check| &check.name);
        f.debug_struct("UserServices")
            .field("services", &self.services.keys().collect::<Vec<_>>())
            .field("checks", &checks.collect::<Vec<_>>())
            .finish_non_exhaustive()
    }
}

impl UserServices {
    /// Passes an event to the observer, if it is of a kind that the observer receives.
    #[inline]
    pub(crate) fn observe(&self, event: &Event) {
        if let EventKind::Did { .. } | EventKind::ProgramWarned { .. } | EventKind::ProgramExited { .. } = event.kind
            && let Some(observer) = &self.observer
        {
            observer(event);
        }
    }

    /// Weakens the oracles' assumptions: user code need not follow the scenario's settings or rate.
    pub(crate) fn relax_context(&self, context: &mut Context, plan: &Plan) {
        if !self.services.is_empty() {
            context.services_delete_topics = true;
            // User records may have any size and any timestamp.
            context.topics.values_mut().for_each(|topic| topic.retention_ns = 0);
        }
        for name in self.services.keys() {
            for node in plan.group(name).unwrap_or_default() {
                if let Some(spec) = context.clients.get_mut(&Name::new(&node)) {
                    (spec.acks, spec.idempotent, spec.max_in_flight) = (-1, false, u32::MAX);
                    (spec.ordered_keys, spec.interval_ns) = (false, 0);
                }
            }
        }
    }

    /// Runs the checks. A violation without evidence is attributed to `last`, the final event and its time.
    pub(crate) fn run_checks(&self, facts: &[Fact], last: (EventId, u64)) -> Vec<Finding> {
        let mut findings = Vec::new();
        for check in &self.checks {
            for Broken { summary, evidence } in (check.judge)(facts) {
                let latest = evidence.first().and_then(|event| facts.iter().find(|fact| fact.event == *event));
                let (event, at) = latest.map_or(last, |fact| (fact.event, fact.at));
                findings.push(Finding {
                    oracle: "service",
                    signature: format!("service/{}", check.name),
                    summary: format!("{}: {summary}", check.name),
                    headline: None,
                    event,
                    at,
                    evidence,
                    subject: trace::Subject::Run,
                    participant: None,
                    count: 1,
                });
            }
        }
        findings
    }
}
