//! Builds the plan of a trial: a recorded run with faults that begin at one of its steps.

use plan::{AtStep, Duration, Fault, FaultKind, Plan, Trigger};
use results::crash_points::{Failure, allowed_in_trial};
use steps::StepKind;

use crate::base_run::BaseRun;
use crate::plans::{self, RESTART, limits_delay};

/// The time by which chaos outlasts the faults.
const MARGIN: Duration = Duration::from_millis(500);
/// The time for which a later fault waits for its step. Inputs arrive every 2 s.
const WAIT_FOR_STEP: Duration = Duration::from_secs(5);
/// The times at the start and at the end of a long outage in which inputs arrive.
const INPUTS_AT_START: Duration = Duration::from_secs(10);
const INPUTS_AT_END: Duration = Duration::from_secs(5);

/// A plan that is being built.
#[derive(Clone)]
pub struct Trial<'a> {
    pub plan: Plan,
    /// The node at the other end of the step's connection.
    pub peer: Option<&'a str>,
    /// Whether the trial is a harsher form of the one before it. It runs only if the application has not noticed that one.
    pub is_escalation: bool,
    step: AtStep,
    /// The time of the step from the start of chaos, rounded up.
    at: Duration,
    /// The id of the first fault, and the beginning of the others'.
    id: String,
    added: usize,
}

impl<'a> Trial<'a> {
    /// A trial whose faults fire before a step. `None` if the run lacks that occurrence.
    pub fn new(base: &BaseRun, kind: &'a StepKind, index: usize, failure: Failure) -> Option<Trial<'a>> {
        let (occurrence, mut plan) = (kind.occurrences.get(index)?, base.plan.clone());
        plan.phases.ends_early = true;
        plan.expect.allow = allowed_in_trial(&plan.expect.allow);
        plan.expect.never.retain(|condition| !(failure.is_long() && limits_delay(condition)));
        let id = if plan.faults.is_empty() { failure.slug() } else { format!("then-{}", failure.slug()) };
        if plan.faults.is_empty() {
            plan.phases.chaos = plan.phases.inputs_stop.map_or(Duration::ZERO, |stop| stop.plus(MARGIN));
        }
        let step = AtStep::new(kind.service.clone(), kind.name.clone(), true, index as u32 + 1);
        let at = Duration::from_millis(occurrence.at_ns / 1_000_000 + 1);
        Some(Trial { plan, peer: occurrence.peer.as_deref(), is_escalation: false, step, at, id, added: 0 })
    }

    /// Lets the faults that are added from now on fire after the step.
    pub fn after(mut self) -> Self {
        self.step.is_before = false;
        self
    }

    /// The downtime of a service that is stopped `delay` after the step.
    pub fn downtime(&self, delay: Duration) -> Option<Duration> {
        Some(plans::downtime(&self.plan, self.at.plus(delay)))
    }

    /// Adds a fault at the step.
    pub fn with(self, kind: FaultKind) -> Self {
        self.with_stall(None, kind)
    }

    /// Adds a fault that fires after the step's connection has been stalled for some time.
    pub fn with_stall(self, stall: Option<Duration>, kind: FaultKind) -> Self {
        let mut step = self.step.clone();
        step.stall = stall;
        self.add(Duration::ZERO, Some(step), stall.unwrap_or(Duration::ZERO), kind)
    }

    /// Adds a fault some time after the step.
    pub fn then(self, delay: Duration, kind: FaultKind) -> Self {
        let at = self.at.plus(delay);
        self.add(at, None, delay, kind)
    }

    /// Adds a fault before the service's first step with this name that comes at least `delay` after the step.
    pub fn then_at(self, delay: Duration, name: &str, kind: FaultKind) -> Self {
        let (at, step) = (self.at.plus(delay), AtStep::new(self.step.service.clone(), name.into(), true, 1));
        self.add(at, Some(step), delay.plus(WAIT_FOR_STEP), kind)
    }

    /// Adds a fault at the start of chaos, after which the programs first start. The inputs begin after `inputs_delay`.
    pub fn before_first_start(mut self, kind: FaultKind, inputs_delay: Duration) -> Self {
        self.at = Duration::ZERO;
        (self.plan.phases.programs_start, self.plan.phases.inputs_start) = (Some(RESTART), Some(inputs_delay));
        self.then(Duration::ZERO, kind).lasting(inputs_delay)
    }

    /// Lets chaos last at least so long after the step.
    pub fn lasting(mut self, duration: Duration) -> Self {
        self.plan.phases.chaos = self.plan.phases.chaos.max(self.at.plus(duration).plus(MARGIN));
        self
    }

    /// Leaves out the inputs in the middle of the outage that begins at the step and lasts until settle.
    pub fn with_pause_of_inputs(mut self) -> Self {
        let end =
            Duration::from_millis(self.plan.phases.chaos.millis().saturating_sub(INPUTS_AT_END.plus(MARGIN).millis()));
        let start = self.at.plus(INPUTS_AT_START);
        let phases = &mut self.plan.phases;
        let has_pause = start < end && phases.inputs_stop.is_none();
        phases.inputs_pause = has_pause.then_some(start);
        phases.inputs_resume = has_pause.then_some(end);
        self
    }

    /// Requires the last fault to hit, in place of the first.
    pub fn requiring_last_fault(mut self) -> Self {
        let first = self.plan.faults.len() - self.added;
        let faults = &mut self.plan.faults[first..];
        faults[0].optional = true;
        faults[faults.len() - 1].optional = false;
        self
    }

    /// Gives the service this much more time to recover.
    pub fn with_longer_settle(mut self, duration: Duration) -> Self {
        self.plan.phases.settle = self.plan.phases.settle.plus(duration);
        self
    }

    /// Only the first fault must hit, since the program's reaction decides whether the others can.
    fn add(mut self, at: Duration, step: Option<AtStep>, delay: Duration, kind: FaultKind) -> Self {
        self.added += 1;
        let id = if self.added == 1 { self.id.clone() } else { format!("{}-{}", self.id, self.added) };
        let end = delay.plus(kind.lasts().unwrap_or(Duration::ZERO));
        self.plan.faults.push(Fault {
            id,
            trigger: Trigger::At(at),
            step,
            kind,
            upgrade_to: None,
            optional: self.added > 1,
            max_down: None,
        });
        self.lasting(end)
    }
}

#[cfg(test)]
mod tests {
    use plan::Selector;
    use results::crash_points::Load;
    use scenario::Scenario;
    use serde_json::json;

    use super::*;

    #[test]
    fn chaos_outlasts_the_inputs_of_a_last_backlog_even_if_the_fault_is_over_at_once() {
        let text = "schema = 1\nname = 'a'\nintent = 'b'\nphases.inputs_stop = '1s'\nservice = [{ name = 'app', command = ['true'] }]";
        let plan = Scenario::parse("a.toml", text, &Default::default()).unwrap().resolve(1, None).unwrap();
        let base = BaseRun { plan, load: Load::LastBacklog, steps: Vec::new(), flows: Vec::new() };
        let kind = json!({ "service": "app", "name": "COMMIT", "role": steps::Role::Commit, "is_received": false, "occurrences": [{ "at_ns": 5 }] });
        let (kind, node) = (serde_json::from_value(kind).unwrap(), Selector::emitter());
        let trial = Trial::new(&base, &kind, 0, Failure::RequestLost).unwrap();
        let plan = trial.with(FaultKind::ResetConnections { from: node.clone(), to: node }).plan;
        assert!(plan.phases.inputs_stop.is_some_and(|stop| stop < plan.phases.chaos));
    }
}
