//! Finds the differences between two runs on a queue broker that chance or a slow machine has caused.

use plan::Plan;
use sim::Outcome;
use trace::{Event, EventKind, Name, broker_id};

use super::Labels;
use super::measure::{is_confirm, is_serving, leaders};
use super::rows::pauses;
use crate::events::warmup;
use crate::outage::late_broker;
use crate::plan::{Obstacle, remedy_for_slowness};

/// The differences that may explain a row that differs, on a broker whose queues elect their leaders.
pub fn random_differences(plan: &Plan, simulated: &Outcome, real: &Outcome, labels: &Labels) -> Vec<Obstacle> {
    let [ours, theirs] = [simulated, real].map(|run| late_broker(&run.events, is_serving));
    let mut differences = slow_machine(plan, simulated, real, theirs.filter(|_| ours.is_none()), labels);
    differences.extend(
        plan.queueing().queues.iter().filter_map(|queue| other_winner(&queue.name, &simulated.events, &real.events)),
    );
    differences
}

/// The differences that the time to start real processes has caused. `late_broker` was still starting at the next step of the real run.
pub fn slow_machine(
    plan: &Plan,
    simulated: &Outcome,
    real: &Outcome,
    late_broker: Option<Name>,
    labels: &Labels,
) -> Vec<Obstacle> {
    let mut differences = Vec::new();
    if [simulated, real].map(|run| warmup(&run.events).iter().any(is_confirm)) == [true, false] {
        let (product, confirmed) = (plan.system().title(), labels.confirmed);
        let reason = format!("real {product} {confirmed} no message before the faults began: make it longer");
        let reason = remedy_for_slowness(plan, &reason);
        differences.push(Obstacle::new("phases.warmup", reason));
    }
    if let Some(broker) = late_broker {
        let reason =
            remedy_for_slowness(plan, "it was still starting at the next fault or at the end: leave more time");
        differences.push(Obstacle::new(format!("restart of {broker}"), reason));
    }
    differences.extend(slow_start(plan, simulated, real, labels));
    differences
}

/// Whether both runs lost messages, or neither did.
pub fn has_same_losses(simulated: &Outcome, real: &Outcome) -> bool {
    (simulated.record.records.lost > 0) == (real.record.records.lost > 0)
}

/// The start of a broker that made an outage much longer, so that more messages were nacked, failed or expired. It explains no
/// difference in a duration or in the losses.
fn slow_start(plan: &Plan, simulated: &Outcome, real: &Outcome, labels: &Labels) -> Option<Obstacle> {
    let pauses = pauses(plan, simulated, real, labels);
    let prolonged = pauses.iter().find(|pause| pause.is_prolonged_by_startup(labels))?;
    let reason = format!(
        "it made an outage {:.1} s longer, which changes the counts: {}",
        prolonged.startup, labels.slow_start_advice
    );
    let explains_all = has_same_losses(simulated, real) && pauses.iter().all(|pause| pause.row(labels).agrees);
    explains_all.then(|| Obstacle::new(format!("start of {}", labels.process), reason))
}

/// An election that another broker won in the real run, if a fault followed it.
fn other_winner(queue: &str, simulated: &[Event], real: &[Event]) -> Option<Obstacle> {
    let mut elections = leaders(simulated, queue).into_iter().zip(leaders(real, queue)).skip(1);
    let ((ours, _), (theirs, at)) = elections.find(|((ours, _), (theirs, _))| ours != theirs)?;
    let is_fault = |event: &Event| match event.kind {
        EventKind::FaultBegan { .. } => true,
        EventKind::NodeStopped { .. } => broker_id(event.node).is_some(),
        _ => false,
    };
    // The old leader of a rolling restart may hand over before it has stopped.
    let old_leader = leaders(real, queue).into_iter().take_while(|(_, since)| *since < at).last()?.0;
    let is_followed = real.iter().any(|event| event.at > at && event.node != old_leader && is_fault(event));
    let reason = format!("{ours} won it in the simulation and {theirs} in the real run, and another fault followed");
    is_followed.then(|| Obstacle::new(format!("election of {queue}"), reason))
}
