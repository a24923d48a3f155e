//! The operations through which faults reach a node's process and disk.

use host::sim::{DiskFault, Keep};
use plan::Fault;
use trace::{EventId, Name};

use crate::context::RunContext;

/// Acts on the processes and disks of all nodes. The provided methods are right for a node that the world simulates.
pub trait NodeControl {
    /// Whether the node runs the user's own service or server.
    fn is_application(&self, _run: &RunContext, _node: Name) -> bool {
        false
    }

    /// Sends SIGTERM to the node's process. Returns false if the process does not handle it, and must be killed instead.
    fn request_shutdown(&self, run: &RunContext, node: Name, cause: EventId) -> bool {
        run.shutdowns.request(node, cause)
    }

    /// Whether the node's latest process was sent SIGTERM, and has a grace period of its own.
    fn is_stopping(&self, _run: &RunContext, _node: Name) -> bool {
        false
    }

    /// Whether the node has done its work, and must not be started again.
    fn is_done(&self, _run: &RunContext, _node: Name) -> bool {
        false
    }

    /// Gives the next processes of these nodes the release that the fault names, if it names one.
    fn upgrade(&self, _run: &RunContext, _fault: &Fault, _nodes: &[Name]) {}

    /// Begins a fault on the node's disk.
    fn add_disk_fault(&self, run: &RunContext, begun: EventId, node: Name, fault: DiskFault) {
        run.world.disk_fault(begun, node, fault);
    }

    /// Whether the fault has affected a use of the disk of one of these nodes.
    fn was_disk_hit(&self, run: &RunContext, begun: EventId, nodes: &[Name]) -> bool {
        nodes.iter().any(|node| run.world.disk_hit(begun, *node) > 0)
    }

    /// Ends a fault on the disks of all nodes.
    fn heal_disks(&self, run: &RunContext, begun: EventId) {
        run.world.heal(begun);
    }

    /// Cuts the node's power.
    fn lose_power(&self, run: &RunContext, node: Name, cause: EventId, keep: Keep) {
        run.world.power_loss(node, cause, keep);
    }

    /// Replaces the disk of a node that is down.
    fn replace_disk(&self, run: &RunContext, node: Name, _cause: EventId) {
        run.world.replace_disk(node);
    }
}

/// The control of a run whose nodes are all simulated.
pub(super) struct SimulatedNodes;

impl NodeControl for SimulatedNodes {}
