//! Derives the plans without faults, whose runs record the steps.

use outcome::{CheckKind, CheckRecord, Checks};
use plan::{
    Argument, Burst, Condition, Duration, Fault, FaultKind, Plan, Program, Query, Rate, Reseed, Selector, Trigger,
};

/// One input each 2 s, so that a service usually finishes one before the next arrives.
pub const RATE: Rate = Rate { count: 30, per: Duration::from_secs(60) };
/// The number of inputs that arrive at once in a backlog.
const BACKLOG: u32 = 20;
/// The time for which steps are recorded. Kafka Streams commits only every 30 s.
const RECORDING: Duration = Duration::from_secs(35);
/// The least time after which a killed or stopped service starts again.
pub const RESTART: Duration = Duration::from_secs(1);
/// The time from the start of chaos at which such a service is due to start again, so that all trials share one boot. The longest stall
/// at a step of the first input has ended by then.
const SHARED_RESTART: Duration = Duration::from_millis(9_500);
/// The period of the times at which services start again, so that trials share their boots.
const RESTART_GRID: Duration = Duration::from_secs(2);
/// The longest delay of a restart in a crash loop. Kubernetes waits for up to five minutes.
const RESTART_BACKOFF: Duration = Duration::from_secs(60);
/// The number of crashes in one outage after which further starts would only repeat the last one.
const RESTART_LIMIT: u32 = 3;
/// The least time that a service gets to recover. Inputs continue for half of it.
pub const SETTLE: Duration = Duration::from_secs(150);
/// The longest `restart` of a service that is not taken for a scheduled job.
const MAX_RESTART_AFTER_CRASH: Duration = Duration::from_secs(3);
/// The longest time in which a run without faults gets its inputs.
const MAX_CHAOS: Duration = Duration::from_secs(3600);
/// The functions of conditions that measure an outage or a backlog, and so return to zero after a fault.
const DELAYS: [&str; 6] = ["blocked", "leaderless", "lag", "ready", "unacked", "depth"];
/// The other functions whose value after healing depends neither on the faults nor on the load.
const HEALTH: [&str; 3] = ["in-sync", "isr", "sessions"];

/// Refuses a plan in which crash points could find nothing.
///
/// # Errors
/// The reason, and a line with `help:`.
pub fn check(plan: &Plan) -> Result<(), String> {
    if !plan.has_programs() {
        return Err(format!(
            "{} has no service with a `command`, and crash points are the steps of such a program\n\
             help: give a service `command = [\"python\", \"service.py\"]`, or begin with `odradek new NAME --command COMMAND`",
            plan.name
        ));
    }
    if plan.expect.flows.is_empty() && plan.expect.unchecked_services.is_empty() {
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
    // These make the table incomplete, and must not keep it from finding failures; see `left_out`.
    plan.expect.undecided.clear();
    plan.expect.ignored_settings.clear();
    (plan.phases.restart_grid, plan.phases.ends_early) = (plan.phases.restart_grid.or(Some(RESTART_GRID)), true);
    plan.phases.restart_backoff = plan.phases.restart_backoff.or(Some(RESTART_BACKOFF));
    plan.phases.restart_limit = plan.phases.restart_limit.or(Some(RESTART_LIMIT));
    plan.expect
        .never
        .retain(|condition| condition.comparisons().iter().all(|it| it.function.argument != Argument::Fault));
    plan.expect
        .eventually
        .retain(|it| functions(&it.that).all(|name| DELAYS.contains(&name) || HEALTH.contains(&name)));
    (plan.phases.chaos, plan.phases.settle) = (RECORDING, plan.phases.settle.max(SETTLE));
    let rates = plan.producers.iter_mut().filter(|it| it.program.is_none()).map(|it| &mut it.rate);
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
    let checks =
        checks.iter().cloned().map(|check| if check.kind == CheckKind::Fault { check.optional() } else { check });
    let open_entries = outcome::open_entries(scenario).into_iter();
    let of_table =
        open_entries.map(|check| CheckRecord::held(CheckKind::Sweep, check.subject).not_checked(check.reason));
    checks.chain(of_table).collect()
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
    let mut plan = plan.clone();
    plan.set_bursts(&[Burst { at: Duration::ZERO, count: BACKLOG }]);
    plan.has_bursts().then_some(plan)
}

/// Adds the instance that can take over from a paused one. `None` if the service has one, or is a producer.
pub fn with_second_instance(plan: &Plan, service: &str) -> Option<Plan> {
    let mut plan = plan.clone();
    let consumers = plan.consumers.iter_mut().map(|it| (&it.name, &mut it.count));
    let mut counts = consumers.chain(plan.services.iter_mut().map(|it| (&it.name, &mut it.count)));
    *counts.find(|(name, count)| *name == service && **count == 1)?.1 = 2;
    Some(plan)
}

/// Stops the inputs of a plan with a backlog after its burst. `None` unless a check sees only a final state, which later inputs may repair.
pub fn with_last_backlog(backlog: &Plan) -> Option<Plan> {
    let mut plan = backlog.clone();
    plan.phases.inputs_stop = Some(RESTART);
    // The trials with the other loads show the recovery.
    plan.expect.allow.extend(["flow/idle", Program::UNAVAILABLE].map(String::from));
    let has_checks = plan.servers.iter().any(|server| !server.checks.is_empty());
    if has_checks || plan.has_repairable_aggregate() { Some(plan) } else { None }
}

/// Sends each odd input between ordinary ones. `None` unless the scenario asks for that.
pub fn with_odd_inputs(base: &Plan) -> Option<Plan> {
    if !base.expect.odd_inputs {
        return None;
    }
    let mut plan = with_inputs(base, formats::INPUTS_WITH_ODD_ONES);
    plan.phases.sends_odd_inputs = true;
    // A service may reject an odd input, or store it in any form. The flows show whether the others get through.
    let rejections = plan.oracles().contains(&"unprocessed").then_some("unprocessed/rejected");
    let queries = plan.servers.iter().any(|server| !server.checks.is_empty()).then_some(Query::SLUG);
    for entry in rejections.into_iter().chain(queries) {
        if !plan.expect.allow.iter().any(|known| known == entry) {
            plan.expect.allow.push(entry.to_owned());
        }
    }
    Some(plan)
}

/// Sends enough inputs to exceed `max_growth` if each leaves a connection or a thread behind. `None` without that key.
pub fn with_many_inputs(base: &Plan, scenario: &Plan) -> Option<Plan> {
    let limit = u64::from(base.expect.max_growth?);
    let mut plan = base.clone();
    // The scenario's own rates are known to be sustainable.
    plan.producers.clone_from(&scenario.producers);
    plan.callers.clone_from(&scenario.callers);
    plan.set_bursts(&[]);
    Some(with_inputs(&plan, limit + limit.div_ceil(10)))
}

/// Sends a backlog with other delays of the network and the disks. `None` unless the scenario has a comparison.
pub fn with_other_schedule(base: &Plan) -> Option<Plan> {
    base.reference()?;
    let mut plan = with_backlog(base).unwrap_or_else(|| base.clone());
    plan.reseeds.push(Reseed { at: Duration::ZERO, seed: plan.seed.wrapping_add(1), faults: true });
    Some(plan)
}

/// Lets chaos last until the fastest source has sent so many inputs.
fn with_inputs(base: &Plan, count: u64) -> Plan {
    let interval = base.input_rates().map(Rate::interval).min().unwrap_or(RATE.interval());
    let mut plan = base.clone();
    plan.phases.chaos = Duration::from_nanos(interval.nanos().saturating_mul(count)).clamp(RESTART, MAX_CHAOS);
    plan
}

/// Whether a service waits so long before it starts again that it is probably meant to exit after each run.
pub fn is_scheduled_job(plan: &Plan, service: &str) -> bool {
    plan.program(service).is_some_and(|program| program.restart > MAX_RESTART_AFTER_CRASH)
}

/// The time for which a service stays down if it is stopped `at` this time of chaos.
pub fn downtime(plan: &Plan, at: Duration) -> Duration {
    // A limit on a delay was written for a prompt restart.
    if plan.expect.never.iter().any(limits_delay) || plan.expect.flows.iter().any(|flow| flow.within.is_some()) {
        return RESTART;
    }
    Duration::from_millis(SHARED_RESTART.millis().saturating_sub(at.millis())).max(RESTART)
}

/// Restarts a service, so that its run has the steps with which it joins or subscribes.
pub fn with_restart(plan: &Plan, service: &str, at: Duration) -> Plan {
    let (mut plan, down) = (plan.clone(), downtime(plan, at));
    let kind = FaultKind::shutdown(Selector::Group(service.into()), Some(down));
    // A scheduled job is usually not running then, and starts again by itself.
    let optional = is_scheduled_job(&plan, service);
    plan.faults.push(Fault {
        id: "restart".into(),
        trigger: Trigger::At(at),
        step: None,
        kind,
        upgrade_to: None,
        optional,
        max_down: None,
    });
    plan.phases.chaos = at.plus(down);
    plan
}
