//! Restricts the candidates of a plan in which functions of the user replace producers or consumers.

use scenario::Plan;

/// Whether `candidate` still has everything of `plan` that the code of `services` may rely on.
///
/// A plan does not say which topics that code uses, how many replicas it needs, or how long it takes to catch up. Without
/// them the service would fail its checks for a reason that the original run does not have.
pub fn is_preserved(services: &[String], plan: &Plan, candidate: &Plan) -> bool {
    let has_service = |service: &String| candidate.clients().any(|(name, _)| name == service);
    let topics = |plan: &Plan| plan.topics.iter().map(|it| (it.name.clone(), it.replication)).collect::<Vec<_>>();
    services.is_empty()
        || (services.iter().all(has_service)
            && topics(candidate) == topics(plan)
            && candidate.cluster == plan.cluster
            && candidate.phases.settle == plan.phases.settle)
}
