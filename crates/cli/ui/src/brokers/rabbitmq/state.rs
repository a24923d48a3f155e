//! Prints RabbitMQ's metadata leader, queues and clients for `odradek show --at`.

use std::io;
use std::io::Write;

use plan::System;
use state::{ClusterState, QueueState};
use trace::{Name, QuorumRole};

use crate::brokers::queue::state::{print_clients, retain_queues};
use crate::brokers::state_listing::{print_problems, retain_node};

pub(super) fn print(out: &mut dyn Write, mut state: ClusterState, node: Option<&str>) -> io::Result<()> {
    retain_node(&mut state, node, retain_queues);
    writeln!(out, "metadata leader {}", state.metadata_leader().map_or("none", Name::as_str))?;
    print_problems(out, &state)?;
    print_queues(out, &state)
}

/// Prints the brokers' problems, each queue with its members and consumers, and the counts of the clients.
fn print_queues(out: &mut dyn Write, state: &ClusterState) -> io::Result<()> {
    for (broker, view) in &state.queueing.brokers {
        let unreachable: sorted::Set<Name> = view.unreachable.iter().map(|(peer, _)| *peer).collect();
        unreachable.iter().try_for_each(|peer| writeln!(out, "{broker} considers {peer} down"))?;
        view.alarms.iter().try_for_each(|resource| writeln!(out, "{broker} has a {resource} alarm"))?;
    }
    for (name, queue) in state.queueing.queues.iter().filter(|(_, queue)| !queue.deleted) {
        print_queue(out, *name, queue, state)?;
    }
    print_clients(out, state, System::RabbitMq)
}

fn print_queue(out: &mut dyn Write, name: Name, queue: &QueueState, state: &ClusterState) -> io::Result<()> {
    let Some(queue_type) = queue.queue_type else { return Ok(()) };
    let (leader, ready, unacked) = (queue.leader.map_or("none", Name::as_str), queue.ready(), queue.unacked());
    let dead_letters = queue.dead_letters;
    writeln!(
        out,
        "\n{name}  {queue_type} queue, leader {leader}: {ready} ready, {unacked} unacknowledged, {dead_letters} dead-lettered"
    )?;
    for (node, member) in state.queueing.raft.get(&queue.index).into_iter().flat_map(|group| &group.members) {
        let role = match member.role {
            QuorumRole::Leader => "leads",
            QuorumRole::Follower => "follows",
            _ => "is electing",
        };
        writeln!(out, "   {:<10} {role:<11} term {:<3} applied {}", node.as_str(), member.term, member.applied)?;
    }
    for (id, consumer) in &queue.consumers {
        let held = queue.copy().map_or(0, |copy| copy.unacked.values().filter(|holder| *holder == id).count());
        writeln!(
            out,
            "   {} consumes through {}, prefetch {}, holds {held}",
            consumer.client, consumer.broker, consumer.prefetch
        )?;
    }
    Ok(())
}
