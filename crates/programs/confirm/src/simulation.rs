//! Runs the simulation, and extracts from its trace what the real run must repeat.

use harness::options::RunOptions;
use outcome::Outcome;
use plan::Plan;
use sorted::{Map, Set};
use trace::{Event, EventKind, Mode, Name, Phase, StopReason};

use crate::error::ConfirmError;
use crate::system::system_of;

/// Runs the plan on the built-in brokers with a full trace. Writes the replica assignments that the simulated controller chose
/// into `plan`.
///
/// # Errors
/// If the run fails with an error.
pub fn simulate(plan: &mut Plan) -> Result<Outcome, ConfirmError> {
    let built_in = Plan { original: Default::default(), ..plan.clone() };
    let outcome = sim::run_plan(&built_in, &RunOptions { trace: Mode::Full, ..RunOptions::default() })?;
    system_of(plan).pin_choices(plan, &outcome.events);
    Ok(outcome)
}

/// The events before the first fault could fire.
pub fn warmup(events: &[Event]) -> &[Event] {
    events.split(|event| event.kind == EventKind::PhaseBegan { phase: Phase::Chaos }).next().unwrap_or_default()
}

/// The time at which each node first started, in nanoseconds.
pub fn first_starts(events: &[Event]) -> Map<Name, u64> {
    let starts = events.iter().filter(|event| event.kind == EventKind::NodeStarted { incarnation: 0 });
    starts.map(|event| (event.node, event.at)).collect()
}

/// The nodes and incarnations that exited by themselves, as a broker does at the end of a shutdown.
pub fn clean_exits(events: &[Event]) -> Set<(Name, u32)> {
    let (mut incarnations, mut exits) = (Map::new(), Set::new());
    for event in events {
        match event.kind {
            EventKind::NodeStarted { incarnation } => _ = incarnations.insert(event.node, incarnation),
            EventKind::NodeStopped { reason: StopReason::Exit } => {
                exits.extend(incarnations.get(&event.node).map(|incarnation| (event.node, *incarnation)));
            }
            _ => {}
        }
    }
    exits
}

#[cfg(test)]
mod tests {
    use plan::OFFSETS_TOPIC;

    use super::*;
    use crate::kafka::topics;
    use crate::testing::simulated;

    #[test]
    fn the_real_run_gets_the_assignments_and_clean_exits_of_the_simulated_one() {
        let (plan, outcome) = simulated();
        assert_eq!(plan.topics[0].assignment.as_ref().map(|partitions| partitions[0].len()), Some(3));
        let internal = topics::internal_topics(&plan, &outcome.events);
        let sizes: Vec<_> = internal.iter().map(|topic| (topic.name, topic.assignment.len())).collect();
        assert_eq!(sizes, [(OFFSETS_TOPIC, 2)]);
        let exits = clean_exits(&outcome.events);
        assert!(exits.contains(&(Name::new("broker-2"), 0)) && !exits.contains(&(Name::new("broker-2"), 1)));
    }
}
