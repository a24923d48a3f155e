//! Derives the plans of the runs from the scenario's plan.

use std::collections::BTreeSet;

use flows::inventory::ProgramStep;
use plan::{
    ARRIVAL, AtStep, Burst, Duration, Fault, FaultKind, Learning, Plan, Rate, Ratio, Reseed, Selector, Trigger,
};
use steps::Role;

/// The time for which the start is watched, which is also the time that a service has to begin listening.
const START: Duration = Duration::from_secs(60);
/// The time between two of the inputs that are followed.
pub const INTERVAL: Duration = Duration::from_secs(1);
/// The time in which the inputs after a burst are sent.
const INPUTS: Duration = Duration::from_millis(5900);
const RATE: Rate = Rate { count: 1, per: INTERVAL };
const FEW_INPUTS: u32 = 6;
/// Neither of these is a multiple of the number of keys or amounts, so that sums differ from counts.
pub const MANY_INPUTS: u32 = 22;
const INPUTS_BEFORE_LONG_END: u32 = 29;
/// The time after which the inputs' effects are read once more, which shows those of timers.
const LONG_ARRIVAL: Duration = Duration::from_secs(300);
/// The number of inputs that follow the last aborted request.
pub const INPUTS_AFTER_ABORTS: usize = 16;
/// The number of inputs that arrive at once, as in the backlog of crash points.
const BURST: u32 = 20;
/// The delay of a late response, as in the column `late` of crash points.
const LATENESS: Duration = Duration::from_secs(3);
/// A rate at which a late response and a redelivery end before the next input.
const DELAYED_RATE: Rate = Rate { count: 10, per: Duration::from_secs(60) };

/// A short run in which inputs overlap, without the scenario's faults and the expectations that may depend on them. It lists its
/// effects, which learning compares with a run that it has made already.
pub fn with_burst(scenario: &Plan) -> Plan {
    let mut plan = scenario.clone();
    plan.remove_faults();
    plan.expect.never.clear();
    plan.expect.eventually.clear();
    plan.expect.reference = None;
    plan.learning = Some(Learning::Inputs);
    plan.set_bursts(&[Burst { at: Duration::ZERO, count: BURST }]);
    (plan.phases.chaos, plan.phases.settle) = (INPUTS, ARRIVAL);
    plan
}

/// The run that only starts the services.
pub fn without_inputs(scenario: &Plan) -> Plan {
    let mut plan = with_few_inputs(scenario);
    plan.learning = Some(Learning::Start);
    plan.callers.clone_from(&scenario.callers);
    plan.set_bursts(&[]);
    (plan.phases.warmup, plan.phases.settle) = (plan.phases.warmup.max(START), INTERVAL);
    plan
}

/// The run that finds the places of the inputs.
pub fn with_few_inputs(scenario: &Plan) -> Plan {
    scenario.undisturbed(FEW_INPUTS, RATE)
}

/// The run from which the checks are derived.
pub fn with_many_inputs(scenario: &Plan) -> Plan {
    scenario.undisturbed(MANY_INPUTS, sustainable_rate(scenario))
}

/// The same run with other random numbers in the programs. It has further inputs, so that a formula must hold for another number of
/// them, and more time at its end.
pub fn with_other_random_numbers(scenario: &Plan) -> Plan {
    let mut plan = scenario.undisturbed(INPUTS_BEFORE_LONG_END, sustainable_rate(scenario));
    plan.learning = Some(Learning::OtherRandomNumbers);
    plan.phases.settle = LONG_ARRIVAL;
    plan
}

/// The run with many inputs, with other delays of the network and the disks. The programs keep their random numbers.
pub fn with_other_schedule(scenario: &Plan) -> Plan {
    let mut plan = with_many_inputs(scenario);
    plan.reseeds.push(Reseed { at: Duration::ZERO, seed: plan.seed + 1, faults: true });
    plan
}

fn sustainable_rate(scenario: &Plan) -> Rate {
    let slowest = scenario.input_rates().chain([RATE]).max_by_key(|rate| rate.interval());
    slowest.filter(|rate| rate.interval() <= Duration::from_secs(60)).unwrap_or(RATE)
}

/// The run with other random numbers, whose inputs also come slowly and have old timestamps, and in which each of these requests gets one
/// late response. No input overtakes another, and no process ends. Only the first inputs get the long end.
pub fn with_harmless_changes(scenario: &Plan, requests: &[&ProgramStep]) -> Plan {
    let rate = [DELAYED_RATE, sustainable_rate(scenario)].into_iter().max_by_key(|rate| rate.interval());
    let rate = rate.expect("the array has two rates");
    let mut plan = scenario.undisturbed(INPUTS_BEFORE_LONG_END, rate);
    plan.learning = Some(Learning::OtherRandomNumbers);
    // The faults must be active when the first input is sent.
    plan.phases.inputs_start = Some(INTERVAL);
    plan.phases.inputs_stop = plan.phases.inputs_stop.map(|stop| stop.plus(INTERVAL));
    plan.phases.chaos = plan.phases.chaos.plus(INTERVAL);
    plan.phases.settle =
        Duration::from_nanos(LONG_ARRIVAL.nanos().saturating_sub(plan.phases.chaos.nanos())).max(ARRIVAL);
    let node = sources(scenario);
    let old_clock = FaultKind::Clock { node, jump: LONG_ARRIVAL, drift: Ratio(0), back: true, lasts: None };
    add_fault(&mut plan, Duration::ZERO, None, old_clock);
    for (index, request) in (0..u64::from(MANY_INPUTS)).zip(requests) {
        let at = INTERVAL.plus(Duration::from_nanos(index * rate.interval().nanos()));
        let to = peers(scenario, request);
        let stall = FaultKind::StallConnection { from: Selector::emitter(), to, lasts: Some(LATENESS) };
        add_fault(&mut plan, at, Some(first_occurrence(request, false)), stall);
    }
    plan
}

/// A run in which each of these writes fails once, so that counters which only happened to agree move apart.
pub fn with_aborts(scenario: &Plan, writes: &[&ProgramStep]) -> Plan {
    let mut plan = with_few_inputs(scenario);
    for (index, write) in (1..).zip(writes) {
        let reset = FaultKind::ResetConnections { from: Selector::emitter(), to: peers(scenario, write) };
        add_fault(&mut plan, Duration::from_secs(2 * index), Some(first_occurrence(write, true)), reset);
    }
    let inputs = Duration::from_secs((2 * writes.len() + INPUTS_AFTER_ABORTS) as u64);
    (plan.phases.inputs_stop, plan.phases.chaos) = (Some(inputs), inputs.plus(INTERVAL));
    plan
}

/// The first step of each kind that has one of these roles.
pub fn first_of_each_kind<'a>(steps: impl Iterator<Item = &'a ProgramStep>, roles: &[Role]) -> Vec<&'a ProgramStep> {
    let mut kinds = BTreeSet::new();
    steps.filter(|step| roles.contains(&step.role) && kinds.insert((&step.service, &step.name))).collect()
}

fn sources(plan: &Plan) -> Selector {
    Selector::List(plan.input_sources().map(|name| Selector::Group(name.clone())).collect())
}

/// Another occurrence of a step may go to another broker.
fn peers(plan: &Plan, step: &ProgramStep) -> Selector {
    let is_broker = plan.group("brokers").is_some_and(|brokers| brokers.contains(&step.peer));
    if is_broker { Selector::Group("brokers".into()) } else { Selector::Node(step.peer.clone()) }
}

fn first_occurrence(step: &ProgramStep, is_before: bool) -> AtStep {
    AtStep::new(step.service.clone(), step.name.to_string(), is_before, 1)
}

fn add_fault(plan: &mut Plan, at: Duration, step: Option<AtStep>, kind: FaultKind) {
    let id = format!("probe-{}", plan.faults.len() + 1);
    let trigger = Trigger::At(at);
    plan.faults.push(Fault { id, trigger, step, kind, upgrade_to: None, optional: true, max_down: None });
}
