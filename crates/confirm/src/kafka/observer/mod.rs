//! Polls Kafka's processes and records what is new as events, so that conditions, selectors and oracles work as in the simulation.
//!
//! Each process has a task of its own: one that is paused delays no other. [`crate::kafka::observable`] lists what these events answer.

mod seen;

use std::cell::RefCell;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use host::real::RealWorld;
use scenario::Plan;
use sorted::Set;
use trace::{EventId, Name, broker_name};
use wire::kafka::messages::describe_quorum_request::{PartitionData, TopicData};
use wire::kafka::messages::{DescribeGroupsRequest, DescribeQuorumRequest, OffsetFetchRequest};
use wire::kafka::{GroupId, Response};

use crate::kafka::connection::{CONSUMER, Connection, EARLIEST, LATEST, text, topic_name};
use crate::kafka::properties::CONTROLLER_PORT;
use crate::machines::Machines;
use seen::{News, Seen};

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
        groups: plan.consumers.iter().filter_map(|consumer| consumer.group.as_deref().map(Name::new)).collect(),
        seen: RefCell::new(Seen::new(is_kraft)),
    });
    for id in 1..=plan.cluster.brokers as i32 {
        let observer = observer.clone();
        world.spawn(async move {
            loop {
                observer.poll_broker(id).await;
                observer.seen.borrow_mut().on_disconnect(id);
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        });
    }
    for node in plan.group(plan.cluster.keepers().group).unwrap_or_default() {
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
    groups: Set<Name>,
    seen: RefCell<Seen>,
}

impl Observer {
    /// Records what a response of `node` says, unless the run counts that node as down.
    fn record(&self, node: Name, news: impl FnOnce(&mut Seen) -> News) {
        if self.world.is_up(node) {
            for (node, kind) in news(&mut self.seen.borrow_mut()) {
                self.world.emit_of(node, EventId::ROOT, kind);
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
            // A process that still shuts down must not pass for its successor.
            self.machines.process_id(node.as_str()).filter(|current| *current == process)?;
            self.record(node, |seen| seen.on_metadata(id, metadata));
            self.poll_offsets(&mut connection, id).await?;
            self.poll_groups(&mut connection, id).await?;
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn poll_offsets(&self, connection: &mut Connection, id: i32) -> Option<()> {
        let led = self.seen.borrow().led_by(id);
        for timestamp in [LATEST, EARLIEST].into_iter().filter(|_| !led.is_empty()) {
            let response = connection.list_offsets(CONSUMER, &led, timestamp).await?;
            self.record(broker_name(id), |seen| seen.on_offsets(id, timestamp, &response));
        }
        Some(())
    }

    async fn poll_groups(&self, connection: &mut Connection, id: i32) -> Option<()> {
        for group in self.groups.iter().filter(|group| self.seen.borrow().coordinator(**group) == Some(id)) {
            let group_id = GroupId(text(group.as_str()));
            let request = DescribeGroupsRequest::default().with_groups(vec![group_id.clone()]);
            let Response::DescribeGroups(response) = connection.call(4, request).await? else { return None };
            self.record(broker_name(id), |seen| seen.on_groups(id, &response));
            let request = OffsetFetchRequest::default().with_group_id(group_id).with_topics(None);
            let Response::OffsetFetch(response) = connection.call(5, request).await? else { return None };
            self.record(broker_name(id), |seen| seen.on_commits(id, *group, &response));
        }
        Some(())
    }

    /// Polls a KRaft controller until a request fails. Only the leader answers DescribeQuorum without an error.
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
                self.record(node, |seen| seen.on_quorum_leader(node, log.leader_epoch));
            }
            tokio::time::sleep(ELECTION_POLL_INTERVAL).await;
        }
    }

    async fn poll_zookeeper(&self, node: Name) -> Option<()> {
        let connection = Connection::open(self.machines.socket(node.as_str())?, REQUEST_TIMEOUT).await?;
        let status = connection.zookeeper_status().await?;
        let process = self.machines.process_id(node.as_str())?;
        self.record(node, |seen| seen.on_zookeeper_status(node, process, &status));
        Some(())
    }
}
