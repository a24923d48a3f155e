//! StopReplica version 4: the controller requests that a broker stop replicating some partitions, and optionally delete
//! them.

use kafka_protocol::messages::TopicName;

use super::{body, structure};

/// The controller's request to stop or delete replicas.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct StopReplicaRequest {
    /// The controller's broker id.
    pub controller_id: i32,
    /// Whether the sender is a KRaft controller, during a migration.
    pub is_kraft_controller: bool,
    /// The controller's epoch.
    pub controller_epoch: i32,
    /// The target broker's epoch; -1 for any.
    pub broker_epoch: i64,
    /// The replicas to stop, by topic.
    pub topic_states: Vec<StopReplicaTopicState>,
}

/// Partitions of one topic.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct StopReplicaTopicState {
    /// The topic's name.
    pub topic_name: TopicName,
    /// The topic's partitions to stop.
    pub partition_states: Vec<StopReplicaPartitionState>,
}

/// One replica to stop.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct StopReplicaPartitionState {
    /// Index within the topic.
    pub partition_index: i32,
    /// The leader epoch, so that a delayed request cannot stop a newer replica (KIP-570); -1 if unknown, -2 if the
    /// topic is being deleted.
    pub leader_epoch: i32,
    /// Whether to delete the replica's log too.
    pub delete_partition: bool,
}

/// The response to [`StopReplicaRequest`].
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct StopReplicaResponse {
    /// Error of the whole request.
    pub error_code: i16,
    /// Results by partition.
    pub partition_errors: Vec<StopReplicaPartitionError>,
}

/// Result of one partition.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct StopReplicaPartitionError {
    /// The topic's name.
    pub topic_name: TopicName,
    /// Index within the topic.
    pub partition_index: i32,
    /// The partition's error code, or 0.
    pub error_code: i16,
}

body!(StopReplicaRequest, version 4, header 2);
body!(StopReplicaResponse, version 4, header 1);

structure!(StopReplicaRequest: controller_id, is_kraft_controller, controller_epoch, broker_epoch, topic_states);
structure!(StopReplicaTopicState: topic_name, partition_states);
structure!(StopReplicaPartitionState: partition_index, leader_epoch, delete_partition);
structure!(StopReplicaResponse: error_code, partition_errors);
structure!(StopReplicaPartitionError: topic_name, partition_index, error_code);
