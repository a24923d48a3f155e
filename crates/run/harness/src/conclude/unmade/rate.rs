//! Finds a built-in producer that stayed below its `rate` although no fault had begun.

use plan::{Plan, Producer, Terms};

use super::Shortfall;
use crate::conclude::{Recording, Subject};
use crate::topology::{Topology, nodes_of};

/// The share of its rate that a producer must reach, in percent.
const MIN_PERCENT: u64 = 90;
/// The time after the run's first record within which a producer has connected.
const START_NS: u64 = 1_000_000_000;
/// The same for a transactional producer, which also waits for the creation of `__transaction_state`.
const TRANSACTIONAL_START_NS: u64 = 3 * START_NS;

pub(super) fn shortfalls(plan: &Plan, subject: Subject<'_>, recording: &Recording) -> Vec<Shortfall> {
    let stop = recording.services.stopped_at.filter(|_| plan.phases.ends_early).unwrap_or(plan.end_of_inputs().nanos());
    // The user's code sets its own rate, and a direct call never waits for an earlier one.
    let is_checked = |it: &&Producer| {
        let is_built_in = it.program.is_none() && !recording.user_services.contains(&it.name);
        is_built_in && it.direct.is_none() && !plan.is_created_by_a_fault(&it.topic)
    };
    plan.producers
        .iter()
        .filter(is_checked)
        .filter_map(|producer| shortfall(plan, subject.cluster?, producer, stop, recording))
        .collect()
}

fn shortfall(
    plan: &Plan,
    cluster: &dyn Topology,
    producer: &Producer,
    stop: u64,
    Recording { results, .. }: &Recording,
) -> Option<Shortfall> {
    let Producer { name, rate, count, .. } = producer;
    let start = results.tally.first_sent_at()?.saturating_add(producer.delay.map_or(0, |it| it.nanos()));
    let due_by = |time: u64| {
        let bursts = producer.bursts.iter();
        let begun = bursts.filter(|it| plan.phases.chaos_starts().plus(it.at).nanos().max(start) < time);
        let in_bursts: u64 = begun.map(|it| u64::from(it.count)).sum();
        let pause = plan.pause_of_inputs();
        let paused = pause.end.min(time).saturating_sub(pause.start.max(start));
        (time.saturating_sub(start + paused) / rate.interval().nanos().max(1) + in_bursts) * u64::from(*count)
    };
    let slack = if producer.transactions.is_some() { TRANSACTIONAL_START_NS } else { START_NS };
    let is_behind = |sent: u64, time: u64| sent * 100 < due_by(time.saturating_sub(slack)) * MIN_PERCENT;

    let nodes = nodes_of(plan, name);
    let sent = nodes.iter().filter_map(|node| results.state.clients.get(node)).map(|client| client.sent).sum();
    let first_fault = results.load.at_first_fault.as_ref();
    let is_explained =
        first_fault.is_some_and(|(at, sent)| !is_behind(nodes.iter().filter_map(|node| sent.get(node)).sum(), *at));
    (is_behind(sent, stop) && !is_explained).then(|| {
        let (record, due) = (Terms::of(plan.system()).record, due_by(stop));
        let faults = if first_fault.is_some() { "and was behind before the first fault" } else { "without any fault" };
        let waits = cluster.wording().producer_waits;
        let rate = if producer.bursts.is_empty() { rate.to_string() } else { format!("{rate} and its bursts") };
        let message = format!(
            "{name} did not reach its rate of {rate}: it sent {sent} of about {due} {record}s, {faults}. \
             A node can wait {waits}; `count` divides a load among more nodes."
        );
        Shortfall {
            kind: "rate-not-reached",
            service: name.clone(),
            key: "rate",
            message,
            is_required: has_limits(plan),
        }
    })
}

/// Whether the scenario has a limit that a lower load meets more easily. The oracles judge each record at any load.
fn has_limits(plan: &Plan) -> bool {
    !plan.expect.never.is_empty()
        || !plan.expect.eventually.is_empty()
        || plan.expect.flows.iter().any(|flow| flow.within.is_some())
}
