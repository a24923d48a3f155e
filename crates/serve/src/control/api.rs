//! What is asked and answered over HTTP, as JSON. docs/control.md describes it for people: fields are added, never changed.

use scenario::FaultType;
use serde::{Deserialize, Serialize};

/// Where faults are: `POST` begins one, `DELETE` ends all.
pub const FAULTS: &str = "/v1/faults";
/// Where the cluster's state is.
pub const STATE: &str = "/v1/state";
/// Where the verdict is.
pub const VERDICT: &str = "/v1/verdict";

/// What can be done to nodes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// The process dies; what it wrote stays.
    Crash,
    /// It is asked to end, as with SIGTERM.
    Shutdown,
    /// It stops where it stands, as in a long garbage collection.
    Pause,
    /// It is cut off from all others, clients included.
    Isolate,
    /// Nothing passes between it and the nodes of `to`.
    Partition,
    /// What passes between it and the nodes of `to`, or all others, takes longer.
    SlowLink,
}

impl From<Kind> for FaultType {
    fn from(kind: Kind) -> FaultType {
        match kind {
            Kind::Crash => FaultType::Crash,
            Kind::Shutdown => FaultType::Shutdown,
            Kind::Pause => FaultType::Pause,
            Kind::Isolate => FaultType::Isolate,
            Kind::Partition => FaultType::Partition,
            Kind::SlowLink => FaultType::SlowLink,
        }
    }
}

/// A fault that is asked for.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Wanted {
    /// What is done.
    pub kind: Kind,
    /// To whom: a selector of scenarios, such as `leader(orders/0)`.
    pub node: String,
    /// The other side of a link, a selector too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// How much longer frames take, such as `200ms`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub latency: Option<String>,
    /// For how long, such as `10s`; without it until all faults are ended.
    #[serde(rename = "for", default, skip_serializing_if = "Option::is_none")]
    pub lasts: Option<String>,
}

/// A fault that has begun.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Begun {
    /// Its name in the trace.
    pub fault: String,
    /// Whom it hit.
    pub nodes: Vec<String>,
}

/// Faults that were ended.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Healed {
    /// Their names.
    pub ended: Vec<String>,
}

/// A node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NodeState {
    /// Its name.
    pub name: String,
    /// `up`, `down` or `paused`.
    pub state: String,
}

/// A partition.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PartitionState {
    /// Its topic.
    pub topic: String,
    /// Its index.
    pub partition: i32,
    /// The broker that leads it, by its id.
    pub leader: Option<i32>,
    /// The leader epoch.
    pub leader_epoch: i32,
    /// The in-sync replicas.
    pub isr: Vec<i32>,
    /// All replicas.
    pub replicas: Vec<i32>,
}

/// The cluster now.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct State {
    /// The active controller.
    pub controller: Option<String>,
    /// Whether all nodes run, no link between them is harmed, and all replicas are in sync.
    pub healthy: bool,
    /// Faults that are not over.
    pub faults: Vec<Begun>,
    /// All nodes.
    pub nodes: Vec<NodeState>,
    /// All partitions.
    pub partitions: Vec<PartitionState>,
}

/// Something that must never happen.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Violation {
    /// Which oracle says so.
    pub oracle: String,
    /// What happened.
    pub summary: String,
    /// When, in seconds since the start.
    pub at: f64,
}

/// What the oracles say of all that happened so far.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Verdict {
    /// `pass`, `fail`, or `nothing` if there was nothing to judge yet.
    pub verdict: String,
    /// How many facts the oracles saw.
    pub facts: u64,
    /// What must never happen and did.
    pub violations: Vec<Violation>,
}

/// Why a request was refused.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Refusal {
    /// What is wrong, and what to do.
    pub error: String,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kind_has_the_same_name_in_json_and_in_traces() {
        for kind in [Kind::Crash, Kind::Shutdown, Kind::Pause, Kind::Isolate, Kind::Partition, Kind::SlowLink] {
            assert_eq!(serde_json::to_value(kind).unwrap(), FaultType::from(kind).name());
        }
    }
}
