//! Tracks the use of the machines' network cards and disks.

use trace::{EventId, Name, Resource, Usage};

use crate::fold::ClusterState;

/// The latest measurement of one resource of one node.
#[derive(Clone, Copy, Debug)]
pub struct ResourceState {
    /// The measurement.
    pub usage: Usage,
    /// The `ResourceUsed` event that reported this usage.
    pub event: EventId,
}

impl ClusterState {
    /// The latest measurement of a node's resource. `None` if the scenario does not limit it.
    pub fn resource(&self, node: Name, resource: Resource) -> Option<&ResourceState> {
        self.resources.get(&(node, resource))
    }
}
