//! UpdateMetadata version 8: the controller sends every broker the state from which it serves Metadata requests.

use kafka_protocol::messages::TopicName;
use kafka_protocol::protocol::StrBytes;
use uuid::Uuid;

use super::{body, structure};

/// The controller's update to a broker's metadata cache.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct UpdateMetadataRequest {
    /// The controller's broker id.
    pub controller_id: i32,
    /// Whether the sender is a KRaft controller, during a migration.
    pub is_kraft_controller: bool,
    /// 0 unknown, 1 incremental, 2 full. KRaft migration only.
    pub request_type: i8,
    /// The controller's epoch.
    pub controller_epoch: i32,
    /// The target broker's epoch; -1 for any.
    pub broker_epoch: i64,
    /// Partitions that changed, by topic.
    pub topic_states: Vec<UpdateMetadataTopicState>,
    /// All live brokers.
    pub live_brokers: Vec<UpdateMetadataBroker>,
}

/// Partitions of one topic.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct UpdateMetadataTopicState {
    /// The topic's name.
    pub topic_name: TopicName,
    /// The topic's id; nil if it has none.
    pub topic_id: Uuid,
    /// The states of the topic's partitions.
    pub partition_states: Vec<UpdateMetadataPartitionState>,
}

/// One partition's state, as reported to clients.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct UpdateMetadataPartitionState {
    /// Index within the topic.
    pub partition_index: i32,
    /// Epoch of the controller that last changed this state.
    pub controller_epoch: i32,
    /// The leader's broker id; -1 if there is none, -2 while the topic is being deleted.
    pub leader: i32,
    /// The leader's epoch.
    pub leader_epoch: i32,
    /// In-sync replicas.
    pub isr: Vec<i32>,
    /// The version of the state znode.
    pub zk_version: i32,
    /// All replicas, the preferred one first.
    pub replicas: Vec<i32>,
    /// Replicas on dead brokers or failed disks.
    pub offline_replicas: Vec<i32>,
}

/// A live broker.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct UpdateMetadataBroker {
    /// The broker id.
    pub id: i32,
    /// One address per listener.
    pub endpoints: Vec<UpdateMetadataEndpoint>,
    /// The value of `broker.rack`, if set.
    pub rack: Option<StrBytes>,
}

/// One address of a broker.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct UpdateMetadataEndpoint {
    /// The listener's port.
    pub port: i32,
    /// The listener's host name.
    pub host: StrBytes,
    /// The listener's name.
    pub listener: StrBytes,
    /// 0 plaintext, 1 SSL, 2 SASL over plaintext, 3 SASL over SSL.
    pub security_protocol: i16,
}

/// The response to [`UpdateMetadataRequest`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct UpdateMetadataResponse {
    /// Error of the whole request.
    pub error_code: i16,
}

body!(UpdateMetadataRequest, version 8, header 2);
body!(UpdateMetadataResponse, version 8, header 1);

structure!(UpdateMetadataRequest:
    controller_id, is_kraft_controller, request_type, controller_epoch, broker_epoch, topic_states, live_brokers);
structure!(UpdateMetadataTopicState: topic_name, topic_id, partition_states);
structure!(UpdateMetadataPartitionState:
    partition_index, controller_epoch, leader, leader_epoch, isr, zk_version, replicas, offline_replicas);
structure!(UpdateMetadataBroker: id, endpoints, rack);
structure!(UpdateMetadataEndpoint: port, host, listener, security_protocol);
structure!(UpdateMetadataResponse: error_code);
