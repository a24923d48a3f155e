//! LeaderAndIsr version 7: the controller notifies a broker of the partitions that it leads or follows.

use kafka_protocol::messages::TopicName;
use kafka_protocol::protocol::StrBytes;
use uuid::Uuid;

use super::{body, structure};

/// The controller's request that a broker become leader or follower of some partitions.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct LeaderAndIsrRequest {
    /// The controller's broker id.
    pub controller_id: i32,
    /// Whether the sender is a KRaft controller, during a migration.
    pub is_kraft_controller: bool,
    /// The controller's epoch. A broker rejects an epoch below the latest it has seen (STALE_CONTROLLER_EPOCH).
    pub controller_epoch: i32,
    /// The target broker's epoch, which is the czxid of its znode (KIP-380); -1 for any.
    pub broker_epoch: i64,
    /// 0 unknown, 1 incremental, 2 full. KRaft migration only.
    pub request_type: i8,
    /// The new partition states, by topic.
    pub topic_states: Vec<LeaderAndIsrTopicState>,
    /// Addresses of the leaders in `topic_states`.
    pub live_leaders: Vec<LeaderAndIsrLiveLeader>,
}

/// Partitions of one topic.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct LeaderAndIsrTopicState {
    /// The topic's name.
    pub topic_name: TopicName,
    /// The topic's id; nil if it has none.
    pub topic_id: Uuid,
    /// The states of the topic's partitions.
    pub partition_states: Vec<LeaderAndIsrPartitionState>,
}

/// One partition's leadership.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct LeaderAndIsrPartitionState {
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
    /// The version of the state znode, for the leader's compare-and-set.
    pub partition_epoch: i32,
    /// All replicas, the preferred one first.
    pub replicas: Vec<i32>,
    /// Replicas being added by a reassignment.
    pub adding_replicas: Vec<i32>,
    /// Replicas being removed by a reassignment.
    pub removing_replicas: Vec<i32>,
    /// Whether the replica is expected not to exist yet.
    pub is_new: bool,
    /// 0 recovered, 1 recovering from an unclean election (KIP-704).
    pub leader_recovery_state: i8,
}

/// A leader's address.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct LeaderAndIsrLiveLeader {
    /// The leader's broker id.
    pub broker_id: i32,
    /// The leader's host name.
    pub host_name: StrBytes,
    /// The leader's port.
    pub port: i32,
}

/// The response to [`LeaderAndIsrRequest`].
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct LeaderAndIsrResponse {
    /// Error of the whole request.
    pub error_code: i16,
    /// Results by topic.
    pub topics: Vec<LeaderAndIsrTopicError>,
}

/// Results of one topic.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct LeaderAndIsrTopicError {
    /// The topic's id.
    pub topic_id: Uuid,
    /// Results by partition.
    pub partition_errors: Vec<LeaderAndIsrPartitionError>,
}

/// Result of one partition.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct LeaderAndIsrPartitionError {
    /// Index within the topic.
    pub partition_index: i32,
    /// The partition's error code, or 0.
    pub error_code: i16,
}

body!(LeaderAndIsrRequest, version 7, header 2);
body!(LeaderAndIsrResponse, version 7, header 1);

structure!(LeaderAndIsrRequest:
    controller_id, is_kraft_controller, controller_epoch, broker_epoch, request_type, topic_states, live_leaders);
structure!(LeaderAndIsrTopicState: topic_name, topic_id, partition_states);
structure!(LeaderAndIsrPartitionState:
    partition_index, controller_epoch, leader, leader_epoch, isr, partition_epoch, replicas, adding_replicas,
    removing_replicas, is_new, leader_recovery_state);
structure!(LeaderAndIsrLiveLeader: broker_id, host_name, port);
structure!(LeaderAndIsrResponse: error_code, topics);
structure!(LeaderAndIsrTopicError: topic_id, partition_errors);
structure!(LeaderAndIsrPartitionError: partition_index, error_code);
