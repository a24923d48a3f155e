//! The controller's word to each broker: a queue and a connection a broker, in order, again until answered.

use std::rc::Rc;
use std::time::Duration;

use host::Task;
use sorted::Map;
use tokio::sync::mpsc;
use trace::{EventId, Name, Partition};
use uuid::Uuid;
use wire::control::{LeaderAndIsrRequest, LeaderAndIsrResponse, LeaderAndIsrTopicError};
use wire::kafka::{ErrorCode, Request, Response};

use super::event::Event;
use crate::config::milliseconds;
use crate::metadata::image::LiveBroker;
use crate::metadata::zookeeper::shared::ZooKeeper;
use crate::rpc::Rpc;

struct Channel {
    queue: mpsc::UnboundedSender<(Request, EventId)>,
    task: Task,
}

/// Queues by broker id. Dropping them gives up whatever is not sent.
pub struct Channels {
    zookeeper: Rc<ZooKeeper>,
    by_broker: Map<i32, Channel>,
}

impl Channels {
    /// None yet.
    pub fn new(zookeeper: Rc<ZooKeeper>) -> Channels {
        Channels { zookeeper, by_broker: Map::new() }
    }

    /// Opens a queue to a broker, a new one if there was one.
    pub fn add(&mut self, id: i32, live: &LiveBroker) {
        self.remove(id);
        let (queue, receiver) = mpsc::unbounded_channel();
        let client_id = format!("broker-{}-controller", self.zookeeper.local.id);
        let rpc = Rpc::new(self.zookeeper.local.host.clone(), client_id, live.address);
        let task =
            self.zookeeper.local.host.spawn("controller-channel", deliver(self.zookeeper.clone(), id, rpc, receiver));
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

impl Drop for Channels {
    fn drop(&mut self) {
        for channel in self.by_broker.values() {
            channel.task.cancel();
        }
    }
}

async fn deliver(
    zookeeper: Rc<ZooKeeper>,
    id: i32,
    mut rpc: Rpc,
    mut queue: mpsc::UnboundedReceiver<(Request, EventId)>,
) {
    const RETRY: Duration = Duration::from_millis(100);
    let timeout = milliseconds(zookeeper.local.settings.controller_socket_timeout_ms);
    while let Some((request, mut cause)) = queue.recv().await {
        let answer = loop {
            match rpc.call(cause, &request, timeout).await {
                Ok(answer) => break answer,
                Err(failure) => cause = failure.cause,
            }
            zookeeper.local.host.sleep(RETRY).await;
        };
        if let (Request::LeaderAndIsr(request), Response::LeaderAndIsr(response)) = (&request, &answer.response) {
            let lost = lost(request, response);
            if !lost.is_empty() {
                zookeeper.queue(Event::ReplicasLost { broker: id, lost, cause: answer.cause });
            }
        }
        if let (Request::StopReplica(request), Response::StopReplica(response)) = (&request, &answer.response) {
            let deleting =
                request.topic_states.iter().any(|it| it.partition_states.iter().any(|it| it.delete_partition));
            let stopped = |it: &&wire::control::StopReplicaPartitionError| it.error_code == ErrorCode::None.code();
            let partition = |it: &wire::control::StopReplicaPartitionError| Partition {
                topic: Name::new(it.topic_name.as_str()),
                index: it.partition_index,
            };
            if deleting && response.error_code == 0 {
                let deleted = response.partition_errors.iter().filter(stopped).map(partition).collect();
                zookeeper.queue(Event::ReplicasDeleted { broker: id, deleted, cause: answer.cause });
            }
        }
    }
}

/// The partitions that a broker cannot have, because their log directory has failed.
fn lost(request: &LeaderAndIsrRequest, response: &LeaderAndIsrResponse) -> Vec<Partition> {
    let name = |id: Uuid| request.topic_states.iter().find(|topic| topic.topic_id == id).map(|it| &it.topic_name);
    let of = |topic: &LeaderAndIsrTopicError| {
        let failed = topic.partition_errors.iter().filter(|it| it.error_code == ErrorCode::KafkaStorageError.code());
        let topic = name(topic.topic_id);
        failed.filter_map(|it| Some(Partition::new(topic?.as_str(), it.partition_index))).collect::<Vec<_>>()
    };
    response.topics.iter().flat_map(of).collect()
}
