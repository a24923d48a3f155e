//! Sends control requests to brokers. Each broker has one queue and one connection; requests go out in order and are
//! retried until they get a response.

use std::rc::Rc;
use std::time::Duration;

use host::Task;
use sorted::Map;
use tokio::sync::mpsc;
use trace::{EventId, Name, Partition};
use uuid::Uuid;
use wire::control::{LeaderAndIsrRequest, LeaderAndIsrResponse, LeaderAndIsrTopicError};
use wire::kafka::{ErrorCode, Request, Response};

use super::event::ControllerEvent;
use crate::config::milliseconds;
use crate::metadata::controller_context::LiveBroker;
use crate::metadata::zookeeper::shared::ZooKeeper;
use crate::rpc::Rpc;

struct Channel {
    queue: mpsc::UnboundedSender<(Request, EventId)>,
    task: Task,
}

/// The request queues by broker id. Dropping this discards unsent requests.
pub struct ControllerChannelManager {
    zookeeper: Rc<ZooKeeper>,
    by_broker: Map<i32, Channel>,
}

impl ControllerChannelManager {
    pub fn new(zookeeper: Rc<ZooKeeper>) -> ControllerChannelManager {
        ControllerChannelManager { zookeeper, by_broker: Map::new() }
    }

    /// Opens a queue to a broker, replacing any existing one.
    pub fn add(&mut self, id: i32, live: &LiveBroker) {
        self.remove(id);
        let (queue, receiver) = mpsc::unbounded_channel();
        let client_id = format!("broker-{}-controller", self.zookeeper.local.id);
        let rpc = Rpc::new(self.zookeeper.local.host.clone(), client_id, live.address);
        let task = self
            .zookeeper
            .local
            .host
            .spawn("controller-channel", run_sender(self.zookeeper.clone(), id, rpc, receiver));
        self.by_broker.insert(id, Channel { queue, task });
    }

    /// Closes the queue to a broker.
    pub fn remove(&mut self, id: i32) {
        if let Some(channel) = self.by_broker.remove(&id) {
            channel.task.cancel();
        }
    }

    /// Queues a request.
    pub fn send(&self, id: i32, request: Request, cause: EventId) {
        if let Some(channel) = self.by_broker.get(&id) {
            // The receiver lives as long as its channel.
            let _ = channel.queue.send((request, cause));
        }
    }
}

impl Drop for ControllerChannelManager {
    fn drop(&mut self) {
        for channel in self.by_broker.values() {
            channel.task.cancel();
        }
    }
}

async fn run_sender(
    zookeeper: Rc<ZooKeeper>,
    id: i32,
    mut rpc: Rpc,
    mut queue: mpsc::UnboundedReceiver<(Request, EventId)>,
) {
    const RETRY_BACKOFF: Duration = Duration::from_millis(100);
    // Kafka's `RequestSendThread` uses `controller.socket.timeout.ms` only for connecting.
    let timeout = milliseconds(zookeeper.local.settings.request_timeout_ms);
    while let Some((request, mut cause)) = queue.recv().await {
        let reply = loop {
            match rpc.call(cause, &request, timeout).await {
                Ok(reply) => break reply,
                Err(failure) => cause = failure.cause,
            }
            zookeeper.local.host.sleep(RETRY_BACKOFF).await;
        };
        if let (Request::LeaderAndIsr(request), Response::LeaderAndIsr(response)) = (&request, &reply.response) {
            let lost = offline_partitions(request, response);
            if !lost.is_empty() {
                zookeeper.enqueue(ControllerEvent::ReplicasLost { broker: id, lost, cause: reply.cause });
            }
        }
        if let (Request::StopReplica(request), Response::StopReplica(response)) = (&request, &reply.response) {
            let deleting =
                request.topic_states.iter().any(|it| it.partition_states.iter().any(|it| it.delete_partition));
            let stopped = |it: &&wire::control::StopReplicaPartitionError| it.error_code == ErrorCode::None.code();
            let partition = |it: &wire::control::StopReplicaPartitionError| Partition {
                topic: Name::new(it.topic_name.as_str()),
                index: it.partition_index,
            };
            if deleting && response.error_code == 0 {
                let deleted = response.partition_errors.iter().filter(stopped).map(partition).collect();
                zookeeper.enqueue(ControllerEvent::ReplicasDeleted { broker: id, deleted, cause: reply.cause });
            }
        }
    }
}

/// The partitions for which a broker returned `KAFKA_STORAGE_ERROR`, because their log directory has failed.
fn offline_partitions(request: &LeaderAndIsrRequest, response: &LeaderAndIsrResponse) -> Vec<Partition> {
    let name = |id: Uuid| request.topic_states.iter().find(|topic| topic.topic_id == id).map(|it| &it.topic_name);
    let partitions_of = |topic: &LeaderAndIsrTopicError| {
        let failed = topic.partition_errors.iter().filter(|it| it.error_code == ErrorCode::KafkaStorageError.code());
        let topic = name(topic.topic_id);
        failed.filter_map(|it| Some(Partition::new(topic?.as_str(), it.partition_index))).collect::<Vec<_>>()
    };
    response.topics.iter().flat_map(partitions_of).collect()
}
