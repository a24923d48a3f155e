//! Decides when a process in simulated time is polled. Each request costs as much CPU time as one of a client.

use std::rc::Rc;
use std::time::Duration;

use program_harness::original::{LocalConnection, Probe};
use trace::{EventId, Name, Partition};
use wire::kafka::MAXIMUM_FRAME;

use super::monitor::Monitor;
use super::{NodeEvents, ObservedState, Record};
use crate::adapt::conditions_of;
use crate::kafka::connection::{CONSUMER_REPLICA_ID, LATEST_TIMESTAMP, Requests};
use crate::kafka::properties::{BROKER_PORT, CONTROLLER_PORT, Role, ZOOKEEPER_PORT};

/// The time after a line of the log at which roles are polled. The process has applied the change by then.
const DELAY: Duration = Duration::from_millis(20);
/// The interval at which roles are polled while the log has no new line.
const IDLE_INTERVAL: Duration = Duration::from_secs(2);
/// The interval at which commits are polled. A poll only adds those whose response was never sent.
const COMMITS_INTERVAL: Duration = Duration::from_secs(2);
/// The interval at which high watermarks are polled.
const OFFSETS_INTERVAL: Duration = Duration::from_millis(500);
/// The same, if a fault waits for an offset.
const SHORT_OFFSETS_INTERVAL: Duration = Duration::from_millis(100);

impl Requests for LocalConnection {
    async fn exchange(&mut self, frame: &[u8]) -> Option<Vec<u8>> {
        self.write(frame);
        let prefix = self.read_exact(4).await?;
        let length = u32::from_be_bytes(*prefix.first_chunk()?) as usize;
        Some([prefix, self.read_exact((length <= MAXIMUM_FRAME).then_some(length)?).await?].concat())
    }
}

/// Observes one process for as long as it runs.
pub async fn observe(monitor: Rc<Monitor>, probe: Probe, role: Role) {
    let (host, quorum) = (probe.host.clone(), probe.run.plan.quorum());
    let is_controller = role.id() <= quorum.controllers && quorum.combined || matches!(role, Role::Controller(_));
    let process = Rc::new(Process { monitor, probe });
    if is_controller {
        let process = process.clone();
        host.spawn(
            "controller observer",
            async move { process.repeat(async || process.poll_controller().await).await },
        );
    }
    match role {
        Role::ZooKeeper(_) => process.poll_zookeeper().await,
        Role::Controller(_) => {}
        Role::Broker(id) => {
            let (id, of_offsets) = (id as i32, process.clone());
            process.monitor.observer.observed.borrow_mut().on_disconnect(id);
            host.spawn("offsets observer", async move {
                of_offsets.repeat(async || of_offsets.poll_offsets(id).await).await
            });
            process.repeat(async || process.poll_roles(id).await).await;
        }
    }
}

struct Process {
    monitor: Rc<Monitor>,
    probe: Probe,
}

impl Process {
    fn name(&self) -> Name {
        self.probe.host.name()
    }

    fn record(&self, events: &dyn Fn(&mut ObservedState) -> NodeEvents) {
        let events = events(&mut self.monitor.observer.observed.borrow_mut());
        self.emit(events);
    }

    fn emit(&self, events: NodeEvents) {
        self.monitor.emit(&self.probe.run, &self.probe.host, self.probe.last_line(), events);
    }

    /// Repeats a loop of polls whenever its connection has failed.
    async fn repeat(&self, polls: impl AsyncFn() -> Option<()>) {
        loop {
            polls().await;
            self.probe.host.sleep(OFFSETS_INTERVAL).await;
        }
    }

    /// Waits until a role may have changed since the line `seen`, and updates that.
    async fn wait_for_change(&self, seen: &mut EventId) {
        self.probe.wait_for_line(*seen, IDLE_INTERVAL).await;
        self.probe.host.sleep(DELAY).await;
        *seen = self.probe.last_line();
    }

    async fn connect_to_broker(&self) -> LocalConnection {
        self.probe.connect(self.probe.run.state.address_at(self.name(), BROKER_PORT).port).await
    }

    async fn poll_roles(&self, id: i32) -> Option<()> {
        let (mut connection, mut seen) = (self.connect_to_broker().await, EventId::ROOT);
        loop {
            self.wait_for_change(&mut seen).await;
            let metadata = connection.metadata().await?;
            let world = &self.probe.run.world;
            let stopped =
                (1..=self.probe.run.plan.machines().brokers as i32).filter(|id| !world.is_up(trace::broker_name(*id)));
            stopped.for_each(|id| self.monitor.observer.observed.borrow_mut().on_disconnect(id));
            self.emit(self.monitor.on_metadata(id, metadata));
            self.monitor.observer.poll_groups(&mut connection, id, &|it| self.record(it)).await?;
        }
    }

    async fn poll_offsets(&self, id: i32) -> Option<()> {
        let conditions = self.probe.run.plan.faults.iter().flat_map(conditions_of);
        let is_awaited = conditions.flat_map(|it| it.comparisons()).any(|it| ["hw", "lag"].contains(&it.function.name));
        let interval = if is_awaited { SHORT_OFFSETS_INTERVAL } else { OFFSETS_INTERVAL };
        let mut connection = self.connect_to_broker().await;
        loop {
            for _ in 0..COMMITS_INTERVAL.as_millis() / interval.as_millis() {
                self.probe.host.sleep(interval).await;
                self.poll_high_watermarks(&mut connection, id).await?;
            }
            let commit_count = || self.monitor.decisions.borrow().commit_count;
            let before = commit_count();
            let record: Record<'_> = &|events| {
                if commit_count() == before {
                    self.record(events);
                }
            };
            self.monitor.observer.fetch_commits(&mut connection, id, true, record).await?;
        }
    }

    /// Polls the partitions of which the responses to clients have not shown that all records are committed.
    async fn poll_high_watermarks(&self, connection: &mut LocalConnection, id: i32) -> Option<()> {
        let partitions = self.monitor.replicas(id).led_with_uncommitted_records();
        if partitions.is_empty() {
            return Some(());
        }
        for topic in connection.list_offsets(CONSUMER_REPLICA_ID, &partitions, LATEST_TIMESTAMP).await?.topics {
            for listed in topic.partitions.iter().filter(|listed| listed.error_code == 0) {
                let partition = Partition::new(topic.name.as_str(), listed.partition_index);
                let moved = self
                    .monitor
                    .replicas(id)
                    .loaded(partition)
                    .and_then(|it| it.on_high_watermark(partition, listed.offset));
                self.emit(moved.map(|kind| (self.name(), kind)).into_iter().collect());
            }
        }
        Some(())
    }

    async fn poll_controller(&self) -> Option<()> {
        let (mut connection, mut seen) = (self.probe.connect(CONTROLLER_PORT).await, EventId::ROOT);
        loop {
            self.wait_for_change(&mut seen).await;
            self.monitor.observer.poll_quorum(&mut connection, self.name(), &|it| self.record(it)).await?;
        }
    }

    /// ZooKeeper logs each `srvr` command, so the line that counts is the last one after the response.
    async fn poll_zookeeper(&self) {
        let mut seen = EventId::ROOT;
        loop {
            self.wait_for_change(&mut seen).await;
            let connection = self.probe.connect(ZOOKEEPER_PORT).await;
            connection.write(b"srvr");
            let status = String::from_utf8_lossy(&connection.read_to_end().await).into_owned();
            seen = self.probe.last_line();
            // Each process has a start event of its own.
            let process = self.probe.host.started().0 as u32;
            self.record(&|observed| observed.on_zookeeper_status(self.name(), process, &status));
        }
    }
}
