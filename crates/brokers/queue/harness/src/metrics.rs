//! Evaluates the condition functions of queue brokers on the cluster state.

use harness::judge::View;
use plan::{Function, Target};
use state::{ClientState, PublisherState, QueueState};
use trace::{Name, Phase};

use crate::takeovers::Takeovers;

/// The value of a function; `None` while its queue does not exist, or the value is unknown.
pub fn value(view: &View<'_>, takeovers: &Takeovers, function: &Function, target: &Target) -> Option<i64> {
    let value = match (function.name, target) {
        ("in-sync", Target::Cluster) => is_cluster_in_sync(view)?.into(),
        (_, Target::Name(name))
            if view.plan.queueing().queue(name).is_some() || view.plan.undeclared.contains(name) =>
        {
            of_queue(view, takeovers, function.name, name)?
        }
        (_, Target::Name(name)) => of_service(view, function.name, name)?,
        _ => return None,
    };
    Some(i64::try_from(value).unwrap_or(i64::MAX))
}

fn is_cluster_in_sync(View { plan, state, now, .. }: &View<'_>) -> Option<bool> {
    let mut queues = plan.queueing().queues.iter().filter_map(|queue| state.queue(&queue.name)).peekable();
    if queues.peek().is_some() {
        return Some(queues.all(|queue| state.is_queue_in_sync(queue, *now)));
    }
    // Without a queue the brokers decide, once they have had the time to start.
    state.phase.filter(|(phase, _)| *phase != Phase::Warmup)?;
    if state.queueing.store.is_in_use() {
        return Some(state.is_store_in_sync());
    }
    let is_running = |node: &String| state.nodes.get(&Name::new(node)).is_some_and(|node| node.up && !node.paused);
    Some(plan.group("brokers")?.iter().all(is_running))
}

fn of_queue(view: &View<'_>, takeovers: &Takeovers, function: &str, name: &str) -> Option<u64> {
    let existing = || view.state.queue(name);
    let recovered = || existing().filter(|_| !takeovers.is_recovering(name, view.now));
    // The counts of a run outlive a deleted queue.
    let total = |count: &dyn Fn(&QueueState) -> u64| view.state.queueing.queues.get(&Name::new(name)).map_or(0, count);
    Some(match function {
        "depth" => recovered()?.depth(),
        "ready" => recovered()?.ready(),
        "unacked" => recovered()?.unacked(),
        "consumers" => existing()?.consumers.len() as u64,
        "leaderless" => existing()?.leaderless_for(view.now),
        "in-sync" => view.state.is_queue_in_sync(existing()?, view.now).into(),
        "dead-letters" => total(&|queue| queue.dead_letters),
        "blocked" => total(&|queue| queue.blocked_for(view.now)),
        "acked" => total(&|queue| queue.confirmed),
        "failed" => total(&|queue| queue.failed),
        "delivered" => total(&|queue| queue.delivered),
        "redelivered" => total(&|queue| queue.redelivered),
        _ => return None,
    })
}

fn of_service(view: &View<'_>, function: &str, name: &str) -> Option<u64> {
    let nodes: Vec<Name> = view.plan.group(name)?.iter().map(|node| Name::new(node)).collect();
    let sum =
        |count: fn(&ClientState) -> u64| nodes.iter().filter_map(|node| view.state.clients.get(node)).map(count).sum();
    let publishers = nodes.iter().filter_map(|node| view.state.queueing.publishers.get(node));
    Some(match function {
        "blocked" => publishers.map(|it: &PublisherState| it.blocked.open_duration(view.now)).max().unwrap_or(0),
        "failed" => publishers.map(|it| it.failed_attempts).sum(),
        "acked" => sum(|client| client.acked),
        "delivered" => sum(|client| client.polled),
        "redelivered" => sum(|client| client.redelivered),
        _ => return None,
    })
}
