//! The JSON requests and responses of the control API, documented in docs/guides/real-time.md.
//! Fields may be added, but never changed.

use std::collections::BTreeMap;

use plan::FaultType;
use serde::{Deserialize, Serialize};

/// The route for faults: `POST` injects one, `DELETE` heals all.
pub const FAULTS: &str = "/v1/faults";
/// The route whose `POST` creates a Kafka topic.
pub const TOPICS: &str = "/v1/topics";
/// The route whose `GET` returns the [`StateResponse`].
pub const STATE: &str = "/v1/state";
/// The route whose `GET` returns the [`Verdict`]. Each parameter `allow` permits the losses with a signature.
pub const VERDICT: &str = "/v1/verdict";

/// The JSON form of the [`FaultType`]s that a served cluster supports.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// The process is killed; written data stays.
    Crash,
    /// The node shuts down cleanly, as on SIGTERM.
    Shutdown,
    /// The node freezes, as in a long garbage collection.
    Pause,
    /// The node is cut off from all others, clients included.
    Isolate,
    /// The links between the node and the nodes of `to` are cut.
    Partition,
    /// Frames between the node and the nodes of `to`, or all others, are delayed.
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

/// The body of `POST /v1/faults`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FaultRequest {
    /// The kind of fault to inject.
    pub kind: Kind,
    /// The target nodes, as a scenario selector such as `leader(orders/0)`.
    pub node: String,
    /// The other side of a link fault, as a selector.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// The delay that `slow-link` adds to frames, such as `200ms`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub latency: Option<String>,
    /// The duration, such as `10s`. By default the fault lasts until all faults are healed.
    #[serde(rename = "for", default, skip_serializing_if = "Option::is_none")]
    pub lasts: Option<String>,
}

/// A fault that was injected and has not ended. Also the response to `POST /v1/faults`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ActiveFault {
    /// The fault's name in the trace.
    pub fault: String,
    /// The names of the target nodes.
    pub nodes: Vec<String>,
}

/// The response to `DELETE /v1/faults`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct HealResponse {
    /// The names of the faults that were healed.
    pub ended: Vec<String>,
}

/// The body of `POST /v1/topics`.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TopicRequest {
    /// The name of the topic.
    pub name: String,
    /// The number of partitions; default: 1.
    pub partitions: Option<i32>,
    /// The number of replicas of each partition; default: 3, or the number of brokers if that is lower.
    pub replication_factor: Option<i16>,
    /// The topic's settings, such as `min.insync.replicas`.
    #[serde(default)]
    pub config: BTreeMap<String, String>,
}

/// The response to `POST /v1/topics`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TopicResponse {
    /// The name of the topic that was created.
    pub topic: String,
}

/// One node in the [`State`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NodeState {
    /// The node's name, such as `broker-1`.
    pub name: String,
    /// `up`, `down` or `paused`.
    pub state: String,
}

/// One partition in the [`State`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PartitionState {
    /// The name of the topic.
    pub topic: String,
    /// The partition's index in its topic.
    pub partition: i32,
    /// The broker id of the leader, if there is one.
    pub leader: Option<i32>,
    /// The leader epoch.
    pub leader_epoch: i32,
    /// The broker ids of the in-sync replicas.
    pub isr: Vec<i32>,
    /// The broker ids of all assigned replicas.
    pub replicas: Vec<i32>,
}

/// The fields of the response to `GET /v1/state` that every kind of broker has.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct State {
    /// The node name of Kafka's active controller.
    pub controller: Option<String>,
    /// Whether all nodes are up, no link fault is active, and all replicas are in sync or ActiveMQ has one primary.
    pub healthy: bool,
    /// The faults that have not ended.
    pub faults: Vec<ActiveFault>,
    /// All nodes, running or not.
    pub nodes: Vec<NodeState>,
    /// All partitions that are not deleted.
    pub partitions: Vec<PartitionState>,
}

/// One queue in the [`QueueStates`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct QueueState {
    /// The queue's name; outside the default virtual host, `VHOST/NAME`. A subscription of ActiveMQ is `CLIENT_ID:LINK_NAME`.
    pub name: String,
    /// `classic` or `quorum`; with ActiveMQ, `shared`.
    #[serde(rename = "type")]
    pub queue_type: String,
    /// The name of the node that serves the queue, if there is one.
    pub leader: Option<String>,
    /// The names of the nodes that hold the queue.
    pub members: Vec<String>,
    /// The number of messages that wait for a consumer.
    pub ready: u64,
    /// The number of messages that consumers hold.
    pub unacked: u64,
    /// The number of subscriptions.
    pub consumers: usize,
}

/// The fields of the response to `GET /v1/state` that only queue brokers have.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct QueueStates {
    /// The name of the node that leads the metadata store.
    pub metadata_leader: Option<String>,
    /// All queues that are not deleted.
    pub queues: Vec<QueueState>,
}

/// The fields of the response to `GET /v1/state` that only ActiveMQ has.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SharedStoreState {
    /// The name of the broker that became the primary last, unless it has stopped.
    pub primary: Option<String>,
    /// The names of the running brokers that wait for the store's lock.
    pub standbys: Vec<String>,
    /// The name of the broker that holds the lock, by the store's account.
    pub lock_holder: Option<String>,
}

/// The response to `GET /v1/state`: one object with the fields of all parts.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StateResponse {
    /// The nodes, faults and partitions.
    #[serde(flatten)]
    pub state: State,
    /// The queues; `None` for Kafka.
    #[serde(flatten)]
    pub queueing: Option<QueueStates>,
    /// The brokers' roles; `None` except for ActiveMQ.
    #[serde(flatten)]
    pub shared_store: Option<SharedStoreState>,
}

/// A failed check of an oracle.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Violation {
    /// The oracle's slug, such as `log-matching`.
    pub oracle: String,
    /// The oracle with the kind of violation, such as `lost-write/acked-one/after-election`.
    pub signature: String,
    /// A description of the violation.
    pub summary: String,
    /// The time in seconds since the start.
    pub at: f64,
}

/// Records of which it is not known whether they are lost.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Unchecked {
    /// The signature with which `allow` permits their loss.
    pub signature: String,
    /// The records, and the reason.
    pub summary: String,
}

/// The response to `GET /v1/verdict`: the oracles' verdict on the events so far.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct Verdict {
    /// `pass`, `fail`, or `nothing` if there was nothing to judge yet. As in a run's record, an incomplete verdict is `fail`.
    pub verdict: String,
    /// Whether there is no violation, and something is `unchecked`.
    pub incomplete: bool,
    /// The number of checks that the oracles made.
    pub facts: u64,
    /// The violations found so far, in the order of time.
    pub violations: Vec<Violation>,
    /// The records that could not be checked.
    pub unchecked: Vec<Unchecked>,
    /// The number of lost records for each signature that `allow` permits.
    pub allowed: BTreeMap<String, u64>,
}

/// The body of a response with an error status.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ErrorResponse {
    /// The cause and the remedy.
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
