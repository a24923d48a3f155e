//! The parts of `odradek show --at` that are the same for every cluster.

use std::io::{self, Write};

use state::ClusterState;
use trace::{Name, NodeName};

/// Removes the parts of a broker's own state that involve no node that the predicate accepts.
pub type RetainOwn = fn(&mut ClusterState, &dyn Fn(&Name) -> bool);

/// Keeps only the state that involves `node`. Without a node, removes only the runner's nodes.
pub fn retain_node(state: &mut ClusterState, node: Option<&str>, retain_own: RetainOwn) {
    let keep = |name: &Name| node.map_or(!NodeName::of(*name).is_runner(), |node| name.as_str() == node);
    state.nodes.retain(|name, _| keep(name));
    state.clients.retain(|name, _| keep(name));
    if node.is_some() {
        retain_own(state, &keep);
    }
}

/// Prints the nodes that are down or paused, and the active faults.
pub fn print_problems(out: &mut dyn Write, state: &ClusterState) -> io::Result<()> {
    for (name, node) in state.nodes.iter().filter(|(_, node)| !node.up || node.paused) {
        writeln!(out, "{name} is {}", if node.up { "paused" } else { "down" })?;
    }
    for (name, fault) in state.faults.iter().filter(|(_, fault)| fault.ended.is_none()) {
        writeln!(out, "fault {name}: {} {} since {:.3}s", fault.kind, fault.target, fault.began as f64 / 1e9)?;
    }
    Ok(())
}
