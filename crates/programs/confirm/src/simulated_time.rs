//! Adapts a plan for a comparison with the original broker in simulated time.

use ::plan::Plan;
use original::support;
use trace::Event;

use crate::brokers::system_of;
use crate::plan::{Obstacle, RealPlan, built_in_only};

impl RealPlan {
    /// Adapts a plan that names an original release, so that [`sim::run`] can run it. `simulated` are the events
    /// of its run on the built-in brokers.
    ///
    /// # Panics
    /// If the plan names no release.
    pub fn for_original(full_plan: &Plan, simulated: &[Event]) -> RealPlan {
        assert!(full_plan.original.is_selected(), "the plan names no original release");
        let (mut plan, skipped) = sim::without_faults(full_plan, |fault| support::unsupported_reason(full_plan, fault));
        plan.reseeds.clone_from(&full_plan.reseeds);
        if let Some(machines) = plan.machines_mut() {
            machines.flaws.clear();
        }
        plan.expect.violation.retain(|oracle| !support::is_unchecked(full_plan, oracle));
        system_of(full_plan).declare_choices(&mut plan, simulated);
        let mut real = RealPlan::with_skipped(plan, skipped, simulated);
        real.left_out.extend(built_in_only(full_plan).into_iter().chain(original_only(full_plan)));
        real
    }
}

/// The parts of a plan that the built-in brokers do not apply.
fn original_only(plan: &Plan) -> impl Iterator<Item = Obstacle> {
    let of_topics = plan.topics().iter().flat_map(|topic| topic.original_config.keys());
    let upgrades = plan.faults.iter().filter(|fault| fault.upgrade_to.is_some());
    let parts = (plan.original.config.keys().chain(of_topics).map(|name| format!("setting {name}")))
        .chain(plan.original.plugins.iter().map(|plugin| format!("plugin {plugin}")))
        .chain(upgrades.map(|fault| format!("upgrade_to of fault {}", fault.id)));
    parts.map(|part| Obstacle::new(part, "only the original broker has it"))
}

#[cfg(test)]
mod tests {
    use ::plan::OFFSETS_TOPIC;
    use outcome::ViolationRecord;

    use super::*;
    use crate::testing::{plan, simulated};
    use crate::{Answer, Comparison};

    fn on_original(mut plan: Plan) -> Plan {
        plan.original.release = Some("4.3.2".into());
        plan
    }

    fn left_out(cluster: &str, rest: &str) -> Vec<String> {
        let real = RealPlan::for_original(&on_original(plan(&format!("controllers = 3\n{cluster}"), rest)), &[]);
        assert!(real.plan.machines().flaws.is_empty() && real.plan.buggify.is_empty());
        real.left_out.into_iter().map(|obstacle| obstacle.what).collect()
    }

    #[test]
    fn the_faults_and_networks_that_real_time_lacks_are_compared() {
        let faults = ["'clock'\njump = '5s'", "'stall-disk'", "'power-loss'\nkeep = 'random'"];
        let faults = faults.map(|kind| format!("[[fault]]\nat = '1s'\nnode = 'broker-1'\nkind = {kind}\n")).concat();
        assert_eq!(left_out("", &format!("{faults}[network]\nloss = '5%'")), [""; 0]);
    }

    #[test]
    fn a_part_that_only_one_kind_of_broker_has_is_left_out_by_name() {
        assert_eq!(left_out("flaws = ['canary']", ""), ["flaw canary"]);
        let own = "[original]\nrelease = '4.3.2'\nconfig = { num.network.threads = 1 }";
        assert_eq!(left_out("", own), ["setting num.network.threads"]);
    }

    #[test]
    fn the_original_gets_the_internal_topics_of_the_built_in_run() {
        let (plan, outcome) = simulated();
        let real = RealPlan::for_original(&on_original(plan), &outcome.events);
        let offsets = real.plan.topics().iter().find(|topic| topic.name == OFFSETS_TOPIC).unwrap();
        assert_eq!(offsets.assignment.as_ref().map(Vec::len), Some(2));
        assert_eq!(scenario::parse_plan("plan.toml", &real.plan.to_toml()).unwrap(), real.plan);
    }

    #[test]
    fn a_flow_that_fails_only_on_the_built_in_brokers_is_a_difference() {
        let (plan, original) = simulated();
        let real = RealPlan::for_original(&on_original(plan), &original.events);
        let mut built_in = original.clone();
        let (oracle, signature, at, summary) = ("flow".into(), "flow/missing/a/b".into(), String::new(), String::new());
        built_in.record.violations.push(ViolationRecord {
            oracle,
            signature,
            event: 1,
            at,
            summary,
            ..Default::default()
        });
        assert_eq!(Comparison::new(&real, &original, &original).answer(), Answer::Agrees);
        assert_eq!(Comparison::new(&real, &built_in, &original).answer(), Answer::Differs);
    }
}
