//! Derives the plans without faults, whose runs record the steps.

use scenario::{Argument, Burst, Condition, Duration, Fault, FaultKind, Plan, Program, Rate, Selector, Trigger};
use sim::{CheckKind, CheckRecord, Checks};

/// One input each 2 s, so that a service usually finishes one before the next arrives.
pub const RATE: Rate = Rate { count: 30, per: Duration::from_secs(60) };
/// The number of inputs that arrive at once in a backlog.
const BACKLOG: u32 = 20;
/// The time for which steps are recorded. Kafka Streams commits only every 30 s.
const RECORDING: Duration = Duration::from_secs(35);
/// The time after which a killed or stopped service starts again.
pub const RESTART: Duration = Duration::from_secs(1);
/// The period of the times at which services start again, so that trials share their boots.
const RESTART_GRID: Duration = Duration::from_secs(2);
/// The longest delay of a restart in a crash loop. Kubernetes waits for up to five minutes.
const RESTART_BACKOFF: Duration = Duration::from_secs(60);
/// The least time that a service gets to recover. Inputs continue for half of it.
const SETTLE: Duration = Duration::from_secs(150);
/// The functions of conditions that measure an outage or a backlog, and so return to zero after a fault.
const DELAYS: [&str; 6] = ["blocked", "leaderless", "lag", "ready", "unacked", "depth"];
/// The other functions whose value after healing depends neither on the faults nor on the load.
const HEALTH: [&str; 3] = ["in-sync", "isr", "sessions"];

/// Refuses a plan in which crash points could find nothing.
///
/// # Errors
/// The reason, and a line with `help:`.
pub fn check(plan: &Plan) -> Result<(), String> {
    if plan.programs.is_empty() {
        return Err(format!(
            "{} has no service with a `command`, and crash points are the steps of such a program\n\
             help: give a service `command = [\"python\", \"service.py\"]`, or begin with `odradek new NAME --command COMMAND`",
            plan.name
        ));
    }
    if plan.flows.is_empty() {
        return Err(format!(
            "{} has no flow, so nothing would notice a lost message\n\
             help: add flows = [{{ from = \"orders\", to = \"invoices\", by = \"id\" }}] to [expect]; \
             see `odradek explain flows`",
            plan.name
        ));
    }
    Ok(())
}

/// The scenario's services with little load. Its faults are left out, and so are the expectations that were written for them.
pub fn without_faults(scenario: &Plan) -> Plan {
    let mut plan = scenario.clone();
    plan.remove_faults();
    (plan.restart_grid, plan.ends_early) = (plan.restart_grid.or(Some(RESTART_GRID)), true);
    plan.restart_backoff = plan.restart_backoff.or(Some(RESTART_BACKOFF));
    plan.expect
        .never
        .retain(|condition| condition.comparisons().iter().all(|it| it.function.argument != Argument::Fault));
    plan.expect
        .eventually
        .retain(|it| functions(&it.that).all(|name| DELAYS.contains(&name) || HEALTH.contains(&name)));
    (plan.phases.chaos, plan.phases.settle) = (RECORDING, plan.phases.settle.max(SETTLE));
    let rates = plan.producers.iter_mut().filter(|it| scenario.program(&it.name).is_none()).map(|it| &mut it.rate);
    for rate in rates.chain(plan.callers.iter_mut().map(|caller| &mut caller.rate)) {
        *rate = if rate.interval() < RATE.interval() { RATE } else { *rate };
    }
    plan
}

/// The checks of the scenario that its plan without faults lacks. Replacing the faults is the purpose of crash points.
pub fn left_out(scenario: &Plan, plan: &Plan) -> Checks {
    let reason = |check: &CheckRecord| match check.kind {
        CheckKind::Fault => "the crash points replace it".into(),
        _ => "it is written for the scenario's own faults and load; move it to a [[variant]]".into(),
    };
    let checks = Checks::left_out(scenario, plan, &reason);
    checks.iter().cloned().map(|check| if check.kind == CheckKind::Fault { check.optional() } else { check }).collect()
}

/// Whether a condition of `never` limits an outage or a backlog, which no service can keep during an outage of minutes.
pub fn limits_delay(condition: &Condition) -> bool {
    functions(condition).any(|name| DELAYS.contains(&name))
}

fn functions(condition: &Condition) -> impl Iterator<Item = &'static str> {
    condition.comparisons().into_iter().map(|comparison| comparison.function.name)
}

/// Adds a burst of inputs at the start of chaos. `None` if only programs produce the inputs.
pub fn with_backlog(plan: &Plan) -> Option<Plan> {
    let bursts = plan.input_sources().map(|name| (name.clone(), vec![Burst::new(Duration::ZERO, BACKLOG)])).collect();
    Some(Plan { bursts, ..plan.clone() }).filter(|plan| !plan.bursts.is_empty())
}

/// Adds the instance that can take over from a paused one. `None` if the service has one, or is a producer.
pub fn with_second_instance(plan: &Plan, service: &str) -> Option<Plan> {
    let mut plan = plan.clone();
    let consumers = plan.consumers.iter_mut().map(|it| (&it.name, &mut it.count));
    let mut counts = consumers.chain(plan.services.iter_mut().map(|it| (&it.name, &mut it.count)));
    *counts.find(|(name, count)| *name == service && **count == 1)?.1 = 2;
    Some(plan)
}

/// Stops the inputs of a plan with a backlog after its burst. `None` unless a server has checks, which see only the final state.
pub fn with_last_backlog(backlog: &Plan) -> Option<Plan> {
    let mut plan = Plan { inputs_stop: Some(RESTART), ..backlog.clone() };
    // The trials with the other loads show the recovery.
    plan.expect.allow.extend(["flow/idle", Program::UNAVAILABLE].map(String::from));
    plan.servers.iter().any(|server| !server.checks.is_empty()).then_some(plan)
}

/// Restarts a service, so that its run has the steps with which it joins or subscribes.
pub fn with_restart(plan: &Plan, service: &str, at: Duration) -> Plan {
    let (mut plan, kind) =
        (plan.clone(), FaultKind::Shutdown { node: Selector::Group(service.into()), down: Some(RESTART) });
    plan.faults.push(Fault { id: "restart".into(), trigger: Trigger::At(at), kind, optional: false, max_down: None });
    plan.phases.chaos = at.plus(RESTART);
    plan
}
