//! Decides whether two runs agree, differ, or cannot be compared.

use outcome::Verdict;
use plan::{Fault, FaultKind, Keep, Plan};
use sim::Outcome;
use sorted::Set;
use trace::{Event, EventKind, FaultTarget, Name};

use crate::brokers::{is_checked, system_of};
use crate::compare::{compare, violation_name};
use crate::plan::{Obstacle, RealPlan};
use crate::row::Row;

/// The result of a comparison: whether the real broker behaved like the simulation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Answer {
    /// Both ran the same plan, and all rows agree.
    Agrees,
    /// Both ran the same plan, and a row differs.
    Differs,
    /// The runs differed in a condition that may have decided the result.
    NotComparable,
}

/// The comparison of a simulated run with a real one.
#[derive(Clone, PartialEq, Debug)]
pub struct Comparison {
    /// The measurements of both runs.
    pub rows: Vec<Row>,
    /// The reasons why the runs are not comparable. Empty if they are comparable.
    pub obstacles: Vec<Obstacle>,
    /// Limits of the comparison that do not change its answer.
    pub notes: Vec<String>,
}

impl Comparison {
    /// Compares the simulated run of a whole plan with the run of `real` on the real broker. Both outcomes need their full trace.
    pub fn new(real: &RealPlan, simulated: &Outcome, measured: &Outcome) -> Comparison {
        let plan = &real.plan;
        let rows = compare(plan, simulated, measured);
        let (mut obstacles, mut notes) = (real.left_out.clone(), Vec::from_iter(real.version_note.clone()));
        // Random differences between the runs. They may explain a row that differs, but do not invalidate an agreement.
        let mut random_differences = system_of(plan).random_differences(plan, simulated, measured);
        let product = plan.system().title();
        for fault in &plan.faults {
            let label = format!("fault {} ({})", fault.id, fault.kind.name());
            let (ours, theirs) = (effect(fault, &simulated.events), effect(fault, &measured.events));
            obstacles
                .extend(unequal_effect(fault, &ours, &theirs, product).map(|reason| Obstacle::new(&label, reason)));
            if let (Ok(ours), Ok(theirs)) = (&ours, &theirs) {
                random_differences.extend(
                    unequal_random_choice(plan, fault, ours, theirs).map(|reason| Obstacle::new(&label, reason)),
                );
            }
        }
        obstacles.extend(missing_evidence(simulated, measured));
        let unchecked = unchecked_violations(plan, simulated);
        // If both runs can check one violation, it decides the verdict, and the unchecked ones are only notes.
        match simulated.record.violations.iter().any(|violation| is_checked(plan, violation)) {
            true => notes.extend(unchecked.iter().map(Obstacle::to_string)),
            false => obstacles.extend(unchecked),
        }
        match rows.iter().all(|row| row.agrees) {
            true => notes.extend(random_differences.iter().map(Obstacle::to_string)),
            false => obstacles.extend(random_differences),
        }
        Comparison { rows, obstacles, notes }
    }

    /// The overall result. Any obstacle makes the runs not comparable, whatever the rows say.
    pub fn answer(&self) -> Answer {
        if !self.obstacles.is_empty() {
            Answer::NotComparable
        } else if self.rows.iter().all(|row| row.agrees) {
            Answer::Agrees
        } else {
            Answer::Differs
        }
    }
}

/// The effect of a fault that was applied.
struct FaultEffect {
    target: FaultTarget,
    /// How many processes the fault restarted.
    restarts: usize,
}

/// A fault's effect in one run, or why it had none.
fn effect(fault: &Fault, events: &[Event]) -> Result<FaultEffect, String> {
    let id = Name::new(&fault.id);
    let (mut hit, mut causes) = (None, Vec::new());
    for event in events {
        match &event.kind {
            EventKind::FaultWithoutEffect { fault, reason } if *fault == id => return Err(reason.to_string()),
            EventKind::FaultBegan { fault, target, .. } if *fault == id => {
                hit = Some(FaultEffect { target: *target, restarts: 0 });
                causes.push(event.id);
            }
            EventKind::FaultEnded { fault } if *fault == id => causes.push(event.id),
            EventKind::NodeStarted { .. } if causes.contains(&event.cause) => {
                hit.iter_mut().for_each(|hit| hit.restarts += 1)
            }
            _ => {}
        }
    }
    hit.ok_or_else(|| "its time or condition never came".to_owned())
}

/// The reason why a fault did not have the same effect in both runs, if any.
fn unequal_effect(
    fault: &Fault,
    ours: &Result<FaultEffect, String>,
    theirs: &Result<FaultEffect, String>,
    product: &str,
) -> Option<String> {
    let is_rolling = matches!(fault.kind, FaultKind::RollingRestart { .. });
    match (ours, theirs) {
        (Err(_), Err(_)) if fault.optional => None,
        (Err(_), Err(reason)) => Some(format!("it had no effect in either run: {reason}")),
        (Ok(_), Err(reason)) => Some(format!("it was not applied on real {product}: {reason}")),
        (Err(reason), Ok(_)) => Some(format!("it was not applied in the simulation: {reason}")),
        (Ok(ours), Ok(theirs)) => (is_rolling && ours.restarts != theirs.restarts).then(|| {
            format!("it restarted {} nodes in the simulation and {} on real {product}", ours.restarts, theirs.restarts)
        }),
    }
}

/// Describes a random choice of a fault that came out differently in the real run, if any.
fn unequal_random_choice(plan: &Plan, fault: &Fault, ours: &FaultEffect, theirs: &FaultEffect) -> Option<String> {
    let product = plan.system().title();
    // Controllers and ZooKeeper servers are interchangeable, but brokers lead different partitions or queues.
    if ours.target != theirs.target && ours.target.nodes().any(|node| trace::broker_id(node).is_some()) {
        return Some(format!("it hit {} in the simulation and {} on real {product}", ours.target, theirs.target));
    }
    matches!(fault.kind, FaultKind::PowerLoss { keep: Keep::Random, .. }).then(|| {
        let theirs = if plan.original.is_selected() { "other data" } else { "none" };
        format!(
            "the simulation kept unsynced data at random, real {product} {theirs}; keep = \"none\" makes both alike"
        )
    })
}

/// Obstacles for a run that ended in an error, or for runs that both sent no records. Their agreement would prove
/// nothing.
fn missing_evidence(simulated: &Outcome, measured: &Outcome) -> Vec<Obstacle> {
    let runs = [("the simulated run", &simulated.record), ("the real run", &measured.record)];
    let broken = runs.iter().filter(|(_, record)| record.verdict == Verdict::Error);
    let mut obstacles: Vec<Obstacle> = broken.map(|(run, record)| Obstacle::new(*run, &record.reason)).collect();
    if obstacles.is_empty() && runs.iter().all(|(_, record)| record.records.sent == 0) {
        obstacles.push(Obstacle::new("records", "neither run sent one"));
    }
    obstacles
}

/// The violations of the simulated run that the real run could not have shown.
fn unchecked_violations(plan: &Plan, simulated: &Outcome) -> Vec<Obstacle> {
    let unchecked = simulated.record.violations.iter().filter(|violation| !is_checked(plan, violation));
    let names: Set<String> = unchecked.map(violation_name).collect();
    let reason = format!("the simulated run has it, and it cannot be checked on real {}", plan.system().title());
    names.iter().map(|name| Obstacle::new(format!("violation of {name}"), &reason)).collect()
}

#[cfg(test)]
mod tests {
    use outcome::ViolationRecord;

    use super::*;
    use crate::Installation;
    use crate::testing::{kafka, simulated};

    /// Compares a simulated run with a copy that stands for the real one, after `change` has edited the plan and both runs.
    fn compare_after(change: impl FnOnce(&mut RealPlan, &mut Outcome, &mut Outcome)) -> Comparison {
        let (plan, mut ours) = simulated();
        let (mut real, mut theirs) =
            (RealPlan::with_shim(&plan, &ours.events, &Installation::Kafka(kafka("3.6.1")), Ok(None)), ours.clone());
        change(&mut real, &mut ours, &mut theirs);
        Comparison::new(&real, &ours, &theirs)
    }

    fn add_violation(outcome: &mut Outcome, signature: &str) {
        let oracle = plan::Signature(signature).oracle().to_owned();
        let (signature, at, summary) = (signature.to_owned(), String::new(), String::new());
        outcome.record.violations.push(ViolationRecord {
            oracle,
            signature,
            event: 1,
            at,
            summary,
            ..Default::default()
        });
    }

    fn remove_fault(outcome: &mut Outcome) {
        outcome.events.retain(|event| !matches!(event.kind, EventKind::FaultBegan { .. }));
    }

    #[track_caller]
    fn assert_not_comparable(comparison: &Comparison, expected: &str) {
        assert_eq!(comparison.answer(), Answer::NotComparable);
        assert!(comparison.obstacles.iter().any(|it| it.to_string().contains(expected)), "{:?}", comparison.obstacles);
    }

    #[test]
    fn equal_runs_of_the_whole_plan_agree() {
        let comparison = compare_after(|_, _, _| {});
        assert_eq!(comparison.answer(), Answer::Agrees, "{comparison:?}");
    }

    #[test]
    fn equal_runs_are_not_comparable_if_something_was_left_out() {
        let comparison = compare_after(|real, _, _| real.left_out.push(Obstacle::new("fault power", "no cc")));
        assert!(comparison.rows.iter().all(|row| row.agrees));
        assert_not_comparable(&comparison, "fault power: no cc");
    }

    #[test]
    fn a_fault_without_effect_in_either_run_makes_them_not_comparable() {
        assert_not_comparable(&compare_after(|_, _, theirs| remove_fault(theirs)), "not applied on real Kafka");
        assert_not_comparable(&compare_after(|_, ours, _| remove_fault(ours)), "not applied in the simulation");
        let in_neither = |optional| {
            compare_after(|real, ours, theirs| {
                real.plan.faults[0].optional = optional;
                remove_fault(ours);
                remove_fault(theirs);
            })
        };
        assert_not_comparable(&in_neither(false), "no effect in either run");
        assert_eq!(in_neither(true).answer(), Answer::Agrees);
    }

    #[test]
    fn a_rolling_restart_that_stalls_or_stops_early_on_kafka_is_not_comparable() {
        let stalled = compare_after(|_, _, theirs| {
            let (fault, reason) = (Name::new("roll"), Name::new("`in-sync()` did not become true"));
            theirs.events.last_mut().unwrap().kind = EventKind::FaultWithoutEffect { fault, reason };
        });
        assert_not_comparable(&stalled, "fault roll (rolling-restart): it was not applied on real Kafka: `in-sync()`");
        let short = compare_after(|_, _, theirs| {
            theirs.events.retain(|it| it.kind != EventKind::NodeStarted { incarnation: 1 })
        });
        assert_not_comparable(&short, "1 nodes in the simulation and 0 on real Kafka");
    }

    #[test]
    fn a_violation_in_only_one_run_makes_the_runs_differ() {
        for (signature, row) in [
            ("duplicate/read", "violation of duplicate"),
            ("never/failed(orders) > 0", "violation of never failed(orders) > 0"),
        ] {
            let real_only = compare_after(|_, _, theirs| add_violation(theirs, signature));
            let simulated_only = compare_after(|_, ours, _| add_violation(ours, signature));
            for (comparison, on_kafka) in [(real_only, "yes"), (simulated_only, "no")] {
                assert_eq!(comparison.answer(), Answer::Differs);
                let differing = comparison.rows.iter().filter(|row| !row.agrees);
                assert_eq!(differing.map(|row| (&*row.what, &*row.theirs)).collect::<Vec<_>>(), [(row, on_kafka)]);
            }
        }
    }

    #[test]
    fn a_failure_that_only_the_simulator_can_see_is_not_comparable() {
        assert_not_comparable(
            &compare_after(|_, ours, _| add_violation(ours, "liveness/leaderless")),
            "violation of liveness",
        );
        let with_loss = compare_after(|_, ours, theirs| {
            add_violation(ours, "committed-durability/truncated");
            add_violation(ours, "lost-write/acked-all/power-loss");
            add_violation(theirs, "lost-write/acked-all/unknown");
        });
        assert_eq!(with_loss.answer(), Answer::Agrees);
        assert!(with_loss.notes[0].starts_with("violation of committed-durability"), "{:?}", with_loss.notes);
    }

    #[test]
    fn a_difference_is_not_comparable_if_the_fault_hit_another_broker() {
        let with_other_target = |lost| {
            compare_after(|_, _, theirs| {
                theirs.record.records.lost = lost;
                for event in &mut theirs.events {
                    if let EventKind::FaultBegan { target, .. } = &mut event.kind {
                        *target = FaultTarget::node(Name::new("broker-3"));
                    }
                }
            })
        };
        assert_eq!(with_other_target(0).answer(), Answer::Agrees);
        assert_not_comparable(&with_other_target(1), "it hit broker-2 in the simulation and broker-3 on real Kafka");
    }

    #[test]
    fn a_difference_is_not_comparable_if_kafka_was_not_ready_for_the_faults() {
        let late = compare_after(|_, _, theirs| {
            theirs.record.records.failed = 100;
            theirs.events.retain(|event| !matches!(event.kind, EventKind::RecordAcked { .. }));
        });
        assert_not_comparable(&late, "phases.warmup");
    }

    #[test]
    fn a_difference_is_not_comparable_if_a_jvm_did_not_start_in_time() {
        let late = compare_after(|_, _, theirs| {
            theirs.record.records.failed = 100;
            let is_role =
                |kind: &EventKind| matches!(kind, EventKind::BecameLeader { .. } | EventKind::BecameFollower { .. });
            theirs.events.retain(|event| !is_role(&event.kind));
        });
        assert_not_comparable(&late, "restart of broker-2");
    }

    #[test]
    fn runs_with_an_error_or_without_records_are_not_comparable() {
        assert_not_comparable(&compare_after(|_, _, theirs| theirs.record.verdict = Verdict::Error), "the real run");
        let idle = compare_after(|_, ours, theirs| (ours.record.records, theirs.record.records) = Default::default());
        assert_not_comparable(&idle, "neither run sent one");
    }
}
