//! ControlledShutdown: the controller moves a broker's leaderships before the broker stops.

use tokio::sync::oneshot;
use wire::control::{ControlledShutdownRequest, ControlledShutdownResponse, RemainingPartition};
use wire::kafka::ErrorCode;

use crate::metadata::zookeeper::controller::event::ControllerEvent;
use crate::metadata::zookeeper::shared::ZooKeeper;
use crate::request::{Context, Reply};
use crate::util::topic_name;

/// Queues the request for the controller and waits for the result.
pub async fn handle(zookeeper: &ZooKeeper, context: Context, request: &ControlledShutdownRequest) -> Reply {
    let (respond_to, receiver) = oneshot::channel();
    let (id, epoch) = (request.broker_id, request.broker_epoch);
    zookeeper.enqueue(ControllerEvent::ControlledShutdown {
        broker: id,
        broker_epoch: epoch,
        respond_to,
        cause: context.cause,
    });
    let result = receiver.await.unwrap_or(Err(ErrorCode::NotController));
    let response = match result {
        Err(error) => ControlledShutdownResponse { error_code: error.code(), ..Default::default() },
        Ok(remaining) => ControlledShutdownResponse {
            error_code: 0,
            remaining_partitions: remaining
                .into_iter()
                .map(|partition| RemainingPartition {
                    topic_name: topic_name(partition.topic.as_str()),
                    partition_index: partition.index,
                })
                .collect(),
        },
    };
    (response.into(), context.cause)
}
