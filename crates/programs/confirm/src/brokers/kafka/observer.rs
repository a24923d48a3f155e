//! Polls Kafka's processes in real time. Each process has its own task, so a paused process does not delay the others.

use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use host::real::RealWorld;
use original::kafka::connection::{EARLIEST_TIMESTAMP, LATEST_TIMESTAMP, Requests};
use original::kafka::observer::{NodeEvents, ObservedState, Observer, Record};
use original::kafka::properties::CONTROLLER_PORT;
use plan::Plan;
use trace::{EventId, Name, broker_name};

use crate::brokers::kafka::connection::Connection;
use crate::machines::Machines;

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Elections take seconds, and ZooKeeper's `srvr` needs a new connection each time.
const ELECTION_POLL_INTERVAL: Duration = Duration::from_millis(500);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);

/// Starts the tasks, which poll until the run ends.
pub fn start(world: &RealWorld, machines: &Arc<Machines>, plan: &Plan) {
    let is_kraft = plan.quorum().controllers > 0;
    let poller = Rc::new(Poller { world: world.clone(), machines: machines.clone(), observer: Observer::new(plan) });
    for id in 1..=plan.machines().brokers as i32 {
        let poller = poller.clone();
        world.spawn(async move {
            loop {
                poller.poll_broker(id).await;
                poller.observer.observed.borrow_mut().on_disconnect(id);
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        });
    }
    for node in plan.group(plan.quorum().nodes().group).unwrap_or_default() {
        let (poller, node) = (poller.clone(), Name::new(&node));
        world.spawn(async move {
            loop {
                match is_kraft {
                    true => poller.poll_controller(node).await,
                    false => poller.poll_zookeeper(node).await,
                };
                tokio::time::sleep(ELECTION_POLL_INTERVAL).await;
            }
        });
    }
}

struct Poller {
    world: RealWorld,
    machines: Arc<Machines>,
    observer: Observer,
}

impl Poller {
    /// Emits the events derived from a response of `node`, unless the run considers that node down.
    fn record(&self, node: Name, events: impl FnOnce(&mut ObservedState) -> NodeEvents) {
        if self.world.is_up(node) {
            for (node, kind) in events(&mut self.observer.observed.borrow_mut()) {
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
            let record: Record<'_> = &|events| self.record(node, events);
            for timestamp in [LATEST_TIMESTAMP, EARLIEST_TIMESTAMP] {
                self.observer.poll_offsets(&mut connection, id, timestamp, record).await?;
            }
            self.observer.poll_groups(&mut connection, id, record).await?;
            self.observer.poll_commits(&mut connection, id, record).await?;
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Polls a KRaft controller until a request fails.
    async fn poll_controller(&self, node: Name) -> Option<()> {
        let socket = SocketAddr::new(self.machines.socket(node.as_str())?.ip(), CONTROLLER_PORT);
        let mut connection = Connection::open(socket, REQUEST_TIMEOUT).await?;
        loop {
            self.observer.poll_quorum(&mut connection, node, &|events| self.record(node, events)).await?;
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
