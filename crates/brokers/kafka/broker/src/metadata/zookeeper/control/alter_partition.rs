//! AlterPartition: a leader requests an ISR change from the controller (KIP-497).

use tokio::sync::oneshot;
use wire::kafka::messages::alter_partition_response::{PartitionData, TopicData};
use wire::kafka::messages::{AlterPartitionRequest, AlterPartitionResponse};
use wire::kafka::{BrokerId, ErrorCode};

use crate::metadata::election::RequestedIsr;
use crate::metadata::zookeeper::controller::event::{AlteredIsr, ControllerEvent};
use crate::metadata::zookeeper::shared::ZooKeeper;
use crate::partitions::alter_partition::requested_isr;
use crate::request::{Context, Reply};

/// Queues the changes for the controller and waits for the results.
pub async fn handle(zookeeper: &ZooKeeper, context: Context, request: AlterPartitionRequest) -> Reply {
    let requested: Vec<RequestedIsr> = request
        .topics
        .iter()
        .flat_map(|topic| {
            topic.partitions.iter().map(|partition| RequestedIsr {
                topic: topic.topic_id,
                index: partition.partition_index,
                leader_epoch: partition.leader_epoch,
                isr: requested_isr(partition),
                partition_epoch: partition.partition_epoch,
            })
        })
        .collect();
    let (respond_to, receiver) = oneshot::channel();
    let (broker, broker_epoch, cause) = (request.broker_id.0, request.broker_epoch, context.cause);
    zookeeper.enqueue(ControllerEvent::AlterIsrs { broker, broker_epoch, requested, respond_to, cause });
    let response = match receiver.await.unwrap_or(Err(ErrorCode::NotController)) {
        Err(error) => AlterPartitionResponse::default().with_error_code(error.code()),
        Ok(altered) => {
            let mut altered = altered.into_iter();
            let topics = request.topics.iter().map(|topic| {
                let partitions = topic.partitions.iter().zip(altered.by_ref());
                let partitions = partitions
                    .map(|(partition_request, altered)| partition_response(partition_request.partition_index, altered));
                TopicData::default().with_topic_id(topic.topic_id).with_partitions(partitions.collect())
            });
            AlterPartitionResponse::default().with_topics(topics.collect())
        }
    };
    (response.into(), context.cause)
}

fn partition_response(index: i32, altered: AlteredIsr) -> PartitionData {
    let data = PartitionData::default().with_partition_index(index);
    match altered {
        Err(error) => data.with_error_code(error.code()),
        Ok(stored) => data
            .with_leader_id(BrokerId(stored.leader))
            .with_leader_epoch(stored.leader_epoch)
            .with_isr(stored.isr.into_iter().map(BrokerId).collect())
            .with_partition_epoch(stored.partition_epoch),
    }
}
