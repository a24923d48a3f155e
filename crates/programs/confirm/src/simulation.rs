//! Runs the simulation that the real run is compared with.

use plan::Plan;
use sim::{Outcome, RunRequest};
use trace::Mode;

use crate::brokers::system_of;
use crate::error::ConfirmError;

/// Runs the plan on the built-in brokers with a full trace. Writes the replica assignments that the simulated controller chose
/// into `plan`.
///
/// # Errors
/// If the run fails with an error.
pub fn simulate(plan: &mut Plan) -> Result<Outcome, ConfirmError> {
    let built_in = Plan { original: Default::default(), ..plan.clone() };
    let outcome = sim::run(&built_in, RunRequest { trace: Mode::Full, ..RunRequest::default() })?;
    system_of(plan).pin_choices(plan, &outcome.events);
    Ok(outcome)
}

#[cfg(test)]
mod tests {
    use plan::OFFSETS_TOPIC;
    use trace::Name;

    use crate::brokers::kafka::topics;
    use crate::events::clean_exits;
    use crate::testing::simulated;

    #[test]
    fn the_real_run_gets_the_assignments_and_clean_exits_of_the_simulated_one() {
        let (plan, outcome) = simulated();
        assert_eq!(plan.topics()[0].assignment.as_ref().map(|partitions| partitions[0].len()), Some(3));
        let internal = topics::internal_topics(&plan, &outcome.events);
        let sizes: Vec<_> = internal.iter().map(|topic| (topic.name, topic.assignment.len())).collect();
        assert_eq!(sizes, [(OFFSETS_TOPIC, 2)]);
        let exits = clean_exits(&outcome.events);
        assert!(exits.contains(&(Name::new("broker-2"), 0)) && !exits.contains(&(Name::new("broker-2"), 1)));
    }
}
