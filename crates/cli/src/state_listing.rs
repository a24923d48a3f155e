//! The parts of `odradek show --at` that are the same for every cluster.

use std::io::{self, Write};

use state::ClusterState;
use trace::Name;

/// Removes the parts of a broker's own state that involve no node that the predicate accepts.
pub type RetainOwn = fn(&mut ClusterState, &dyn Fn(&Name) -> bool);

/// Keeps only the state that involves `node`. Without a node, removes only the runner's nodes.
pub fn retain_node(state: &mut ClusterState, node: Option<&str>, retain_own: RetainOwn) {
    let keep = |name: &Name| node.map_or(!is_runner_node(name), |node| name.as_str() == node);
    state.nodes.retain(|name, _| keep(name));
    state.clients.retain(|name, _| keep(name));
    if node.is_some() {
        retain_own(state, &keep);
    }
}

/// Whether a node belongs to the runner: `setup` creates the topics, `auditor` reads them at the end, and operators
/// change them for faults.
fn is_runner_node(node: &Name) -> bool {
    // A service may also be called `operator`, but its nodes are numbered.
    let operator = node.as_str().strip_prefix("operator-");
    let is_fault = |name: &str| !name.bytes().all(|byte| byte.is_ascii_digit());
    matches!(node.as_str(), "setup" | "auditor") || operator.is_some_and(is_fault)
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
