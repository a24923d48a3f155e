//! Derives the plans of the runs from the scenario's plan.

use flows::inventory::ProgramStep;
use plan::{AtStep, Burst, Duration, Fault, FaultKind, Learning, Plan, Rate, Selector, Trigger};

/// The time for which the start is watched, which is also the time that a service has to begin listening.
const START: Duration = Duration::from_secs(60);
/// The time between two of the inputs that are followed.
pub const INTERVAL: Duration = Duration::from_secs(1);
/// The time in which six inputs are sent.
const INPUTS: Duration = Duration::from_millis(5900);
/// The time that those inputs have to arrive. Kafka Streams commits only every 30 s.
const ARRIVAL: Duration = Duration::from_secs(40);
/// The time after which the inputs' effects are read once more, which shows those of timers.
const LONG_ARRIVAL: Duration = Duration::from_secs(300);
/// The number of inputs that follow the last aborted request.
pub const INPUTS_AFTER_ABORTS: usize = 16;
/// The number of inputs that arrive at once, as in the backlog of crash points.
const BURST: u32 = 20;

/// The scenario as it is, without its faults and the expectations that may depend on them.
pub fn at_full_length(scenario: &Plan) -> Plan {
    let mut plan = scenario.clone();
    plan.remove_faults();
    (plan.expect.never, plan.expect.eventually) = Default::default();
    plan
}

/// A short run in which inputs overlap.
pub fn with_burst(scenario: &Plan) -> Plan {
    let mut plan = at_full_length(scenario);
    plan.bursts = plan.input_sources().map(|name| (name.clone(), vec![Burst::new(Duration::ZERO, BURST)])).collect();
    (plan.phases.chaos, plan.phases.settle) = (INPUTS, ARRIVAL);
    plan
}

fn for_inventory(scenario: &Plan, learning: Learning) -> Plan {
    let mut plan = at_full_length(scenario);
    (plan.flows, plan.expect.allow, plan.original) = Default::default();
    plan.servers.iter_mut().for_each(|server| (server.queries, server.checks) = Default::default());
    (plan.learning, plan.ends_early) = (Some(learning), false);
    (plan.inputs_start, plan.inputs_stop, plan.phases.chaos) =
        (Some(Duration::ZERO), Some(INPUTS), INPUTS.plus(INTERVAL));
    plan
}

/// The run that only starts the services.
pub fn without_inputs(scenario: &Plan) -> Plan {
    let mut plan = for_inventory(scenario, Learning::Start);
    (plan.phases.warmup, plan.phases.settle) = (plan.phases.warmup.max(START), INTERVAL);
    plan
}

/// The run whose inputs are followed.
pub fn with_few_inputs(scenario: &Plan) -> Plan {
    let mut plan = for_inventory(scenario, Learning::Inputs);
    plan.phases.settle = ARRIVAL;
    let producers = plan.producers.iter_mut().filter(|it| scenario.program(&it.name).is_none()).map(|it| &mut it.rate);
    producers
        .chain(plan.callers.iter_mut().map(|it| &mut it.rate))
        .for_each(|rate| *rate = Rate { count: 1, per: INTERVAL });
    // The warm-up has been chosen to include the delays.
    plan.callers.iter_mut().filter(|it| it.setup.is_empty()).for_each(|caller| caller.delay = Duration::ZERO);
    plan
}

/// The same run with more time at its end.
pub fn with_long_end(scenario: &Plan) -> Plan {
    let mut plan = with_few_inputs(scenario);
    plan.phases.settle = LONG_ARRIVAL;
    plan
}

/// A run in which each of these writes fails once, so that counters which only happened to agree move apart.
pub fn with_aborts(scenario: &Plan, writes: &[&ProgramStep]) -> Plan {
    let mut plan = with_few_inputs(scenario);
    for (index, write) in (1..).zip(writes) {
        let (id, trigger) = (format!("abort-{index}"), Trigger::At(Duration::from_secs(2 * index)));
        let kind = FaultKind::ResetConnections { from: Selector::emitter(), to: Selector::Node(write.peer.clone()) };
        plan.fault_steps.insert(id.clone(), AtStep::new(write.service.clone(), write.name.to_string(), true, 1));
        plan.faults.push(Fault { id, trigger, kind, optional: true, max_down: None });
    }
    let inputs = Duration::from_secs((2 * writes.len() + INPUTS_AFTER_ABORTS) as u64);
    (plan.inputs_stop, plan.phases.chaos) = (Some(inputs), inputs.plus(INTERVAL));
    plan
}
