//! Generates smaller candidates from a plan with programs or flows.
//!
//! A program may use any topic, queue, stub or service, and the removal of a flow's producer or route would fail the flow by
//! itself. So would less time to start or to catch up. These plans therefore keep their cluster, warmup and settle.

use plan::{Plan, Signature};

use crate::reductions::{Reduction, candidate_with, min_chaos, without_extras};

/// Selects the reductions for a signature, other than removing faults. Omits any that would cause the failure by themselves.
pub fn for_signature(signature: &str) -> &'static [Reduction] {
    match Signature(signature).oracle() {
        "eventually" | "vacuous" => &[without_extras],
        "never" => &[without_idle_chaos, without_extras],
        _ => &[without_idle_chaos, single_nodes, without_extras],
    }
}

/// Ends chaos after the last fault.
pub fn without_idle_chaos(plan: &Plan) -> Vec<Plan> {
    candidate_with(plan, |plan| plan.phases.chaos = min_chaos(plan).min(plan.phases.chaos)).into_iter().collect()
}

/// Leaves one node of a producer, a consumer or a caller.
fn single_nodes(plan: &Plan) -> Vec<Plan> {
    let producers = (0..plan.producers.len()).map(|index| candidate_with(plan, |plan| plan.producers[index].count = 1));
    let consumers = (0..plan.consumers.len()).map(|index| candidate_with(plan, |plan| plan.consumers[index].count = 1));
    let callers = (0..plan.callers.len()).map(|index| candidate_with(plan, |plan| plan.callers[index].count = 1));
    producers.chain(consumers).chain(callers).flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Failure, Runner, Search, ShrinkTarget};

    const BILLING: &str = r#"
        schema = 1
        name = "billing"
        intent = "Each order is charged."
        seed = 1
        cluster = { brokers = 3, controllers = 3 }
        topic = [{ name = "orders", partitions = 3 }, { name = "undeclared-output" }]
        producer = [{ name = "shop", topic = "orders", rate = "4/s" }]
        consumer = [{ name = "billing", count = 2, topics = ["orders"], command = ["billing"] }]
        stub = [{ name = "payments" }]
        expect.flows = [{ from = "orders", to = "fact(payments)", by = "key" }]
        fault = [
            { at = "1s", kind = "pause", node = "payments", for = "1s" },
            { at = "2s", kind = "kill-client", node = "billing-0", down = "1s" },
            { at = "3s", kind = "crash", node = "broker-1", down = "1s" },
        ]
    "#;

    /// Reports a failure for every plan in which a client is killed.
    struct NeedsKill;

    impl Runner for NeedsKill {
        fn failure(&mut self, plan: &Plan, _: &str) -> Option<Failure> {
            plan.faults.iter().any(|fault| fault.kind.name() == "kill-client").then(Failure::default)
        }
    }

    #[test]
    fn a_plan_with_a_program_loses_faults_and_nodes_in_few_runs_and_keeps_all_that_the_program_may_use() {
        let plan = scenario::parse_plan("plan.toml", BILLING).unwrap_or_else(|error| panic!("{error}"));
        let target = ShrinkTarget { wanted: "flow/missing".into(), schedules: 1 };
        let mut search = Search::new(target, vec![NeedsKill], 1_000).expect("a flow can be shrunk");
        let small = search.shrink(plan.clone());
        let mut expected = plan;
        expected.faults.retain(|fault| fault.kind.name() == "kill-client");
        (expected.consumers[0].count, expected.phases.chaos) = (1, plan::Duration::from_millis(3_501));
        assert_eq!(small, expected);
        assert!(search.attempts() <= 8, "{} runs", search.attempts());
    }

    #[test]
    fn a_removed_fault_takes_its_upgrade_along() {
        let text = BILLING.replace("node = \"broker-1\"", "node = \"broker-1\", upgrade_to = \"4.3.2\"");
        let plan = scenario::parse_plan("plan.toml", &format!("{text}original.release = \"3.9.1\"")).unwrap();
        let target = ShrinkTarget { wanted: "flow/missing".into(), schedules: 1 };
        let small = Search::new(target, vec![NeedsKill], 1_000).unwrap().shrink(plan);
        assert_eq!(small.original_releases().collect::<Vec<_>>(), ["3.9.1"]);
    }
}
