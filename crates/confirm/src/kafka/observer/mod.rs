//! Polls Kafka's processes and records changes as events, so that conditions, selectors and oracles work as in the
//! simulation.
//!
//! Each process is polled by its own task, so a paused process does not delay the others. [`super::observable`] lists
//! the checks that these events support.

mod groups;
mod observed;

use std::cell::RefCell;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use host::real::RealWorld;
use scenario::Plan;
use sorted::Map;
use trace::{EventId, GroupType, Name, broker_name};
use wire::kafka::messages::describe_quorum_request::{PartitionData, TopicData};
use wire::kafka::messages::{DescribeQuorumRequest, OffsetFetchRequest};
use wire::kafka::{GroupId, Response};

use crate::kafka::connection::{
    CONSUMER_REPLICA_ID, Connection, EARLIEST_TIMESTAMP, LATEST_TIMESTAMP, text, topic_name,
};
use crate::kafka::groups::group_types;
use crate::kafka::properties::CONTROLLER_PORT;
use crate::machines::Machines;
use observed::{NodeEvents, ObservedState};

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Elections take seconds, and ZooKeeper's `srvr` needs a new connection each time.
const ELECTION_POLL_INTERVAL: Duration = Duration::from_millis(500);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);

/// Starts the tasks, which poll until the run ends.
pub fn start(world: &RealWorld, machines: &Arc<Machines>, plan: &Plan) {
    let is_kraft = plan.cluster.controllers > 0;
    let observer = Rc::new(Observer {
        world: world.clone(),
        machines: machines.clone(),
        groups: group_types(plan),
        observed: RefCell::new(ObservedState::new(is_kraft)),
    });
    for id in 1..=plan.cluster.brokers as i32 {
        let observer = observer.clone();
        world.spawn(async move {
            loop {
                observer.poll_broker(id).await;
                observer.observed.borrow_mut().on_disconnect(id);
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        });
    }
    for node in plan.group(plan.cluster.metadata_nodes().group).unwrap_or_default() {
        let (observer, node) = (observer.clone(), Name::new(&node));
        world.spawn(async move {
            loop {
                match is_kraft {
                    true => observer.poll_controller(node).await,
                    false => observer.poll_zookeeper(node).await,
                };
                tokio::time::sleep(ELECTION_POLL_INTERVAL).await;
            }
        });
    }
}

struct Observer {
    world: RealWorld,
    machines: Arc<Machines>,
    groups: Map<Name, GroupType>,
    observed: RefCell<ObservedState>,
}

impl Observer {
    /// Emits the events derived from a response of `node`, unless the run considers that node down.
    fn record(&self, node: Name, events: impl FnOnce(&mut ObservedState) -> NodeEvents) {
        if self.world.is_up(node) {
            for (node, kind) in events(&mut self.observed.borrow_mut()) {
                self.world.emit_for(node, EventId::ROOT, kind);
            }
        }
    }

    /// Polls one process of a broker until a request fails.
    async fn poll_broker(&self, id: i32) -> Option<()> {
        let node = broker_name(id);
        let mut connection = Connection::open(self.machines.socket(node.as_str())?, REQUEST_TIMEOUT).await?;
        let process = self.machines.process_id(node.as_str())?;
        loop {
            let metadata = connection.metadata().await?;
            // A process that is still shutting down must not be mistaken for its successor.
            self.machines.process_id(node.as_str()).filter(|current| *current == process)?;
            self.record(node, |observed| observed.on_metadata(id, metadata));
            self.poll_offsets(&mut connection, id).await?;
            self.poll_groups(&mut connection, id).await?;
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn poll_offsets(&self, connection: &mut Connection, id: i32) -> Option<()> {
        let led = self.observed.borrow().led_by(id);
        for timestamp in [LATEST_TIMESTAMP, EARLIEST_TIMESTAMP].into_iter().filter(|_| !led.is_empty()) {
            let response = connection.list_offsets(CONSUMER_REPLICA_ID, &led, timestamp).await?;
            self.record(broker_name(id), |observed| observed.on_offsets(id, timestamp, &response));
        }
        Some(())
    }

    async fn poll_groups(&self, connection: &mut Connection, id: i32) -> Option<()> {
        let is_coordinator = |group: Name| self.observed.borrow().coordinator(group) == Some(id);
        for (group, group_type) in self.groups.iter().filter(|(group, _)| is_coordinator(**group)) {
            if let Some(description) = groups::describe(connection, *group, *group_type).await? {
                self.record(broker_name(id), |observed| observed.on_group(id, *group, description));
            }
            if *group_type == GroupType::Share {
                continue;
            }
            let group_id = GroupId(text(group.as_str()));
            let request = OffsetFetchRequest::default().with_group_id(group_id).with_topics(None);
            let Response::OffsetFetch(response) = connection.call(5, request).await? else { return None };
            self.record(broker_name(id), |observed| observed.on_commits(id, *group, &response));
        }
        Some(())
    }

    /// Polls a KRaft controller until a request fails. Only the leader responds to DescribeQuorum without an error.
    async fn poll_controller(&self, node: Name) -> Option<()> {
        let socket = SocketAddr::new(self.machines.socket(node.as_str())?.ip(), CONTROLLER_PORT);
        let mut connection = Connection::open(socket, REQUEST_TIMEOUT).await?;
        let log = TopicData::default().with_topic_name(topic_name("__cluster_metadata"));
        let request =
            DescribeQuorumRequest::default().with_topics(vec![log.with_partitions(vec![PartitionData::default()])]);
        loop {
            let Response::DescribeQuorum(response) = connection.call(0, request.clone()).await? else { return None };
            let log = response.topics.first()?.partitions.first()?;
            if log.error_code == 0 {
                self.record(node, |observed| observed.on_quorum_leader(node, log.leader_epoch));
            }
            tokio::time::sleep(ELECTION_POLL_INTERVAL).await;
        }
    }

    async fn poll_zookeeper(&self, node: Name) -> Option<()> {
        let connection = Connection::open(self.machines.socket(node.as_str())?, REQUEST_TIMEOUT).await?;
        let status = connection.zookeeper_status().await?;
        let process = self.machines.process_id(node.as_str())?;
        self.record(node, |observed| observed.on_zookeeper_status(node, process, &status));
        Some(())
    }
}
