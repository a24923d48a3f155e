//! Restricts the candidates of a plan in which functions of the user replace producers or consumers.

use plan::{Plan, Trigger};

/// Whether `candidate` still has everything of `plan` that the code of `services` may rely on.
///
/// A plan does not say which topics that code uses, how many replicas it needs, or how long it takes to catch up. Without
/// them the service would fail its checks for a reason that the original run does not have.
pub fn is_preserved(services: &[String], plan: &Plan, candidate: &Plan) -> bool {
    let has_service = |service: &String| candidate.clients().any(|(name, _)| name == service);
    let topics = |plan: &Plan| plan.topics().iter().map(|it| (it.name.clone(), it.replication)).collect::<Vec<_>>();
    services.is_empty()
        || (services.iter().all(has_service)
            && topics(candidate) == topics(plan)
            && candidate.machines() == plan.machines()
            && candidate.phases.settle == plan.phases.settle
            && count_late_faults(candidate) <= count_late_faults(plan))
}

/// Counts the faults that begin after the chaos phase. Settle does not heal them, so they take from the time to catch up.
fn count_late_faults(plan: &Plan) -> usize {
    plan.faults.iter().filter(|fault| matches!(fault.trigger, Trigger::At(at) if at >= plan.phases.chaos)).count()
}
