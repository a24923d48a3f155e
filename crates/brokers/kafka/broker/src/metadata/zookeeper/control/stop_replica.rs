//! StopReplica: stops or deletes replicas on this broker.

use trace::EventId;
use wire::control::{StopReplicaPartitionError, StopReplicaPartitionState, StopReplicaRequest, StopReplicaResponse};
use wire::kafka::{Api, ErrorCode};

use super::admit;
use crate::metadata::zookeeper::shared::ZooKeeper;
use crate::request::Context;

/// Applies the request unless it is stale. Rejects single partitions whose leader epoch is stale (KIP-570).
pub async fn handle(zookeeper: &ZooKeeper, context: Context, request: &StopReplicaRequest) -> StopReplicaResponse {
    let admitted =
        admit(zookeeper, context, Api::StopReplica.key(), request.controller_epoch, request.broker_epoch).await;
    let event = match admitted {
        Ok(event) => event,
        Err(error) => return StopReplicaResponse { error_code: error.code(), ..Default::default() },
    };
    let mut partition_errors = Vec::new();
    for topic in &request.topic_states {
        for state in &topic.partition_states {
            let stopped = stop(zookeeper, topic.topic_name.as_str(), state, event);
            partition_errors.push(StopReplicaPartitionError {
                topic_name: topic.topic_name.clone(),
                partition_index: state.partition_index,
                error_code: crate::util::code(&stopped),
            });
        }
    }
    if zookeeper.applier.partitions.delete_stopped_logs().await.is_err() {
        zookeeper.applier.partitions.halt(event);
    }
    StopReplicaResponse { error_code: 0, partition_errors }
}

fn stop(
    zookeeper: &ZooKeeper,
    topic: &str,
    state: &StopReplicaPartitionState,
    cause: EventId,
) -> Result<(), ErrorCode> {
    let partitions = &zookeeper.applier.partitions;
    let Some(replica) = partitions.find(topic, state.partition_index) else {
        // An offline replica's files still exist, so the controller must wait until they can be deleted.
        let is_lost = partitions.is_offline(topic, state.partition_index);
        return if is_lost { Err(ErrorCode::KafkaStorageError) } else { Ok(()) };
    };
    // Negative epochs always pass. They mark a topic deletion, or an epoch unknown to the controller.
    if state.leader_epoch >= 0 && state.leader_epoch < replica.leader_epoch() {
        return Err(ErrorCode::FencedLeaderEpoch);
    }
    zookeeper.applier.stop_replica(&replica, state.delete_partition, cause)
}
