//! Prints ActiveMQ's primary, the store's lock, and its destinations for `odradek show --at`.

use std::io;
use std::io::Write;

use plan::{Plan, System};
use state::{ClusterState, QueueState, Router, limit_name};
use trace::Name;

use crate::brokers::queue::state::{print_clients, retain_queues};
use crate::brokers::state_listing::{print_problems, retain_node};

/// The state before the first event. Only the plan tells which queues a new primary creates at their first use.
pub(super) fn initial(plan: &Plan) -> ClusterState {
    let mut state = ClusterState::default();
    state.queueing.router = Router::of(plan).into();
    state
}

pub(super) fn print(out: &mut dyn Write, mut state: ClusterState, node: Option<&str>) -> io::Result<()> {
    // The standbys are found among all nodes.
    print_primary(out, &state)?;
    retain_node(&mut state, node, retain_queues);
    print_problems(out, &state)?;
    print_destinations(out, &state)
}

/// Prints the roles of the brokers, and the holder of the lock.
fn print_primary(out: &mut dyn Write, state: &ClusterState) -> io::Result<()> {
    let [primary, holder] =
        [state.primary(), state.queueing.store.lock_holder].map(|it| it.map_or("none", Name::as_str));
    let standbys = list(state.standbys().into_iter().map(Name::as_str).collect());
    writeln!(out, "primary {primary}; standby {standbys}; holder of the store's lock {holder}")?;
    for node in state.queueing.store.primaries.iter().filter(|node| node.as_str() != holder) {
        writeln!(out, "{node} still acts as the primary, without the lock")?;
    }
    Ok(())
}

/// Prints the limits that are reached, each topic, queue and subscription, and the counts of the clients.
fn print_destinations(out: &mut dyn Write, state: &ClusterState) -> io::Result<()> {
    for (broker, view) in &state.queueing.brokers {
        view.alarms.iter().try_for_each(|resource| writeln!(out, "{broker} is at its {}", limit_name(*resource)))?;
    }
    for (topic, queues) in state.topics_with_queues() {
        writeln!(out, "\n{topic}  topic, copied to: {}", list(queues))?;
    }
    for (name, queue) in state.queueing.queues.iter().filter(|(_, it)| it.queue_type.is_some() && !it.deleted) {
        print_queue(out, *name, queue, state)?;
    }
    print_clients(out, state, System::ActiveMq)
}

fn print_queue(out: &mut dyn Write, name: Name, queue: &QueueState, state: &ClusterState) -> io::Result<()> {
    let (kind, ready, unacked, dead_letters) =
        (state.destination_kind(name), queue.ready(), queue.unacked(), queue.dead_letters);
    writeln!(out, "\n{name}  {kind}: {ready} ready, {unacked} unacknowledged, {dead_letters} dead-lettered")?;
    for (id, consumer) in &queue.consumers {
        let copy = queue.copy_of(consumer.broker, 0);
        let held = copy.map_or(0, |copy| copy.unacked.values().filter(|holder| *holder == id).count());
        writeln!(out, "   {} consumes through {}, holds {held}", consumer.client, consumer.broker)?;
    }
    Ok(())
}

fn list(names: Vec<&str>) -> String {
    if names.is_empty() { "none".into() } else { names.join(", ") }
}
