//! Prints the queues and clients of a cluster for `odradek show --at`.

use std::io::{self, Write};

use state::{ClientState, ClusterState, QueueState};
use trace::{Name, QuorumRole, broker_name};

/// Keeps only the queues of which `keep` accepts a member or a consumer.
pub fn retain_node(state: &mut ClusterState, keep: impl Fn(&Name) -> bool) {
    state.queueing.queues.retain(|_, queue| {
        queue.members.iter().any(|id| keep(&broker_name(id))) || queue.consumers.values().any(|it| keep(&it.client))
    });
    state.queueing.brokers.retain(|name, _| keep(name));
}

/// Prints the brokers' problems, each queue with its members and consumers, and the counts of the clients.
pub fn print_queues(out: &mut impl Write, state: &ClusterState) -> io::Result<()> {
    for (broker, view) in &state.queueing.brokers {
        let unreachable: sorted::Set<Name> = view.unreachable.iter().map(|(peer, _)| *peer).collect();
        unreachable.iter().try_for_each(|peer| writeln!(out, "{broker} considers {peer} down"))?;
        view.alarms.iter().try_for_each(|resource| writeln!(out, "{broker} has a {resource} alarm"))?;
    }
    for (name, queue) in state.queueing.queues.iter().filter(|(_, queue)| !queue.deleted) {
        print_queue(out, *name, queue, state)?;
    }
    print_clients(out, state, ["published", "confirmed"])
}

/// Prints the counts of each client, with these words for a producer's first two.
pub(super) fn print_clients(
    out: &mut impl Write,
    state: &ClusterState,
    [published, confirmed]: [&str; 2],
) -> io::Result<()> {
    writeln!(out)?;
    for (name, ClientState { sent, acked, failed, unknown, polled, redelivered, processed, .. }) in &state.clients {
        match sent {
            0 => writeln!(out, "{name}: received {polled}, redelivered {redelivered}, processed {processed}")?,
            _ => writeln!(out, "{name}: {published} {sent}, {confirmed} {acked}, failed {failed}, unknown {unknown}")?,
        }
    }
    Ok(())
}

fn print_queue(out: &mut impl Write, name: Name, queue: &QueueState, state: &ClusterState) -> io::Result<()> {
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
