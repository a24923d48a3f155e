//! Defines the faults that began in a run, with the nodes and the times that they had.

use serde::{Deserialize, Serialize};
use trace::{Event, FaultTarget, Name, NodeList};

use super::FaultHeading;

/// A fault of the plan as it happened.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct FiredFault {
    /// The fault's `id` in the plan.
    pub id: String,
    /// The kind of fault and its target, such as `crash broker-1`.
    pub action: String,
    /// The roles that its only node had, such as ` (leads orders/0)`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub roles: String,
    /// The beginning, in nanoseconds.
    pub at: u64,
    /// The id of its `FaultBegan` event.
    pub event: u64,
    /// The time at which it was healed, if it was.
    pub end: Option<u64>,
    /// The nodes to which its selectors resolved, in their order. The exceptions of `isolate` are not known.
    pub sides: Vec<Vec<String>>,
}

impl FiredFault {
    pub(crate) fn new(event: &Event, id: Name, heading: &FaultHeading, target: FaultTarget) -> FiredFault {
        let names = |nodes: NodeList| nodes.iter().map(|node| node.to_string()).collect();
        let sides = match target {
            FaultTarget::Nodes(nodes) => vec![names(nodes)],
            FaultTarget::Links { from, to, .. } => vec![names(from), names(to)],
            FaultTarget::Topic { .. } | FaultTarget::Replicas { .. } => Vec::new(),
        };
        FiredFault {
            id: id.to_string(),
            action: heading.action.clone(),
            roles: heading.roles.clone() + &heading.elected_roles,
            at: event.at,
            event: event.id.0,
            end: None,
            sides,
        }
    }
}
