//! The parts of `odradek show --at` that all queue brokers share.

use std::io::{self, Write};

use plan::{System, Terms};
use state::{ClientState, ClusterState};
use trace::{Name, broker_name};

/// Keeps only the queues of which `keep` accepts a member or a consumer.
pub fn retain_queues(state: &mut ClusterState, keep: &dyn Fn(&Name) -> bool) {
    state.queueing.queues.retain(|_, queue| {
        queue.members.iter().any(|id| keep(&broker_name(id))) || queue.consumers.values().any(|it| keep(&it.client))
    });
    state.queueing.brokers.retain(|name, _| keep(name));
}

/// Prints the counts of each client.
pub fn print_clients(out: &mut dyn Write, state: &ClusterState, system: System) -> io::Result<()> {
    let Terms { published, acked: confirmed, .. } = Terms::of(system);
    writeln!(out)?;
    for (name, ClientState { sent, acked, failed, unknown, polled, redelivered, processed, .. }) in &state.clients {
        match sent {
            0 => writeln!(out, "{name}: received {polled}, redelivered {redelivered}, processed {processed}")?,
            _ => writeln!(out, "{name}: {published} {sent}, {confirmed} {acked}, failed {failed}, unknown {unknown}")?,
        }
    }
    Ok(())
}
