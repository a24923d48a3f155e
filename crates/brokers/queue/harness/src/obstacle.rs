//! Finds the reason why a queue or a service of a queue broker makes no progress.

use harness::judge::View;
use plan::Target;
use state::Obstacle;
use trace::Name;

/// The obstacle of a condition's subject.
pub fn find(target: &Target, view: &View<'_>) -> Option<Obstacle> {
    match target {
        Target::Name(name) => of_name(name, view),
        // The node that declares the queues exits when it is done, which blocks nothing.
        Target::Cluster => view.plan.nodes().iter().find_map(|node| view.state.obstacle_of_node(Name::new(node))),
        _ => None,
    }
}

/// The consumers of each queue, if every queue has a leader and a majority, and no alarm blocks a publisher.
pub fn served_readers(View { state, .. }: &View<'_>) -> Vec<(Name, Name)> {
    let is_up = |node: Name| state.obstacle_of_node(node).is_none();
    let queues = || state.queueing.queues.iter().filter(|(_, queue)| !queue.deleted);
    let is_serving = queues().all(|(_, queue)| {
        let running = queue.members.iter().filter(|id| is_up(trace::broker_name(*id))).count();
        let has_majority = queue.queue_type != Some(trace::QueueType::Quorum) || 2 * running > queue.members.len();
        queue.leader.is_some_and(is_up) && has_majority
    });
    if !is_serving || state.queueing.publishers.values().any(|it| it.is_blocked_by_alarm) {
        return Vec::new();
    }
    let consumers = queues().flat_map(|(name, queue)| queue.consumers.values().map(|consumer| (*name, consumer)));
    consumers.filter(|(_, consumer)| is_up(consumer.broker)).map(|(name, consumer)| (name, consumer.client)).collect()
}

/// The obstacle of the queue or the service with this name.
fn of_name(name: &str, view: &View<'_>) -> Option<Obstacle> {
    let (plan, state) = (view.plan, view.state);
    let of_queue = |queue: &str| state.obstacle_of_queue(Name::new(queue));
    let of_nodes =
        |service: &str| plan.first_nodes(service).iter().find_map(|node| state.obstacle_of_node(Name::new(node)));
    if plan.queueing().queue(name).is_some() || plan.undeclared.iter().any(|it| it == name) {
        let mut consumers = plan.consumers.iter().filter(|consumer| consumer.topics.iter().any(|queue| queue == name));
        return of_queue(name).or_else(|| consumers.find_map(|consumer| of_nodes(&consumer.name)));
    }
    let consumed =
        plan.consumers.iter().filter(|it| it.name == name).flat_map(|it| it.topics.iter().map(String::as_str));
    let produced = plan.producers.iter().filter(|it| it.name == name).flat_map(|it| plan.queues_of(it));
    of_nodes(name).or_else(|| consumed.chain(produced).find_map(of_queue))
}
