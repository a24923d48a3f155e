//! ControlledShutdown version 3: a broker requests that the controller move its leaderships before it stops.

use kafka_protocol::messages::TopicName;

use super::{body, structure};

/// A broker's request to hand over the partitions that it leads.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ControlledShutdownRequest {
    /// Id of the broker that is shutting down.
    pub broker_id: i32,
    /// The broker's epoch (KIP-380); -1 if unknown.
    pub broker_epoch: i64,
}

/// The response to [`ControlledShutdownRequest`].
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ControlledShutdownResponse {
    /// Error of the whole request.
    pub error_code: i16,
    /// Partitions that the broker still leads. The shutdown can proceed when there are none.
    pub remaining_partitions: Vec<RemainingPartition>,
}

/// A partition whose leadership could not be moved.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct RemainingPartition {
    /// The topic's name.
    pub topic_name: TopicName,
    /// Index within the topic.
    pub partition_index: i32,
}

body!(ControlledShutdownRequest, version 3, header 2);
body!(ControlledShutdownResponse, version 3, header 1);

structure!(ControlledShutdownRequest: broker_id, broker_epoch);
structure!(ControlledShutdownResponse: error_code, remaining_partitions);
structure!(RemainingPartition: topic_name, partition_index);
