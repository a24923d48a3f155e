//! Runs the controller's event loop, including its election through `/controller` and its resignation.

use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use host::Task;
use tokio::sync::{mpsc, oneshot};
use trace::{EventId, EventKind};
use wire::kafka::ErrorCode;
use zookeeper::{CreateMode, Op, OpResult, ZkError};

use super::active::ActiveController;
use super::event::ControllerEvent;
use super::store::{ControllerStore, ResignReason};
use crate::metadata::zookeeper::shared::ZooKeeper;
use crate::metadata::zookeeper::znodes::{self, Content};

/// The controller that every broker runs, active or not.
pub struct KafkaController {
    zookeeper: Rc<ZooKeeper>,
    active: Option<ActiveController>,
    rebalance_timer: Option<Task>,
}

/// Handles events in order for as long as the broker runs.
pub async fn run_controller(zookeeper: Rc<ZooKeeper>, mut events: mpsc::UnboundedReceiver<ControllerEvent>) {
    let mut controller = KafkaController { zookeeper, active: None, rebalance_timer: None };
    while let Some(event) = events.recv().await {
        let cause = event.cause();
        controller.zookeeper.local.host.buggify_delay("broker/controller-slow", Duration::from_secs(1), cause).await;
        if let Err(reason) = controller.handle(event).await {
            controller.resign(cause);
            if reason == ResignReason::ControllerMoved {
                controller.zookeeper.enqueue(ControllerEvent::ControllerChanged { cause });
            }
        }
    }
}

/// Queues a leader balance check 5 s after the election, then every `leader.imbalance.check.interval.seconds`.
async fn run_rebalance_timer(zookeeper: Rc<ZooKeeper>, elected: EventId) {
    const INITIAL_DELAY: Duration = Duration::from_secs(5);
    let seconds = u64::try_from(zookeeper.local.settings.leader_imbalance_check_interval_seconds).unwrap_or(300);
    let host = &zookeeper.local.host;
    host.sleep(INITIAL_DELAY).await;
    loop {
        zookeeper.enqueue(ControllerEvent::Rebalance { cause: elected });
        host.sleep(Duration::from_secs(seconds)).await;
    }
}

impl KafkaController {
    async fn handle(&mut self, event: ControllerEvent) -> Result<(), ResignReason> {
        match event {
            ControllerEvent::Registered { cause } | ControllerEvent::ControllerChanged { cause } => {
                return self.elect(cause).await;
            }
            ControllerEvent::SessionExpired { cause } => {
                self.resign(cause);
                return Ok(());
            }
            _ => {}
        }
        let Some(active) = &mut self.active else { return Ok(()) };
        match event {
            ControllerEvent::BrokersChanged { cause } => active.on_brokers_changed(cause).await,
            ControllerEvent::TopicsChanged { cause } => active.on_topics_changed(cause).await,
            ControllerEvent::IsrsChanged { cause } => active.on_isrs_changed(cause).await,
            ControllerEvent::DirectoriesFailed { cause } => active.on_directories_failed(cause).await,
            ControllerEvent::ReplicasLost { broker, lost, cause } => {
                active.on_replicas_lost(broker, &lost, cause).await
            }
            ControllerEvent::DeletionsChanged { cause } => active.on_deletions_changed(cause).await,
            ControllerEvent::ReplicasDeleted { broker, deleted, cause } => {
                active.on_replicas_deleted(broker, deleted, cause).await
            }
            ControllerEvent::AddPartitions { topic, added, respond_to, cause } => {
                respond(respond_to, active.add_partitions(topic, added, cause).await)
            }
            ControllerEvent::ElectLeaders { partitions, unclean, respond_to, cause } => {
                respond(respond_to, active.elect_leaders(&partitions, unclean, cause).await.map(Ok))
            }
            ControllerEvent::Reassign { requested, respond_to, cause } => {
                respond(respond_to, active.reassign(requested, cause).await.map(Ok))
            }
            ControllerEvent::ListReassignments { respond_to, .. } => {
                let reassignments =
                    active.context.reassignments().map(|(partition, placement)| (partition, placement.clone()));
                respond(respond_to, Ok(Ok(reassignments.collect())))
            }
            ControllerEvent::SettingsChanged { topic, cause } => active.on_settings_changed(topic, cause).await,
            ControllerEvent::Rebalance { cause } => active.rebalance(cause).await,
            ControllerEvent::AlterIsrs { broker, broker_epoch, requested, respond_to, cause } => {
                respond(respond_to, active.alter_isrs(broker, broker_epoch, &requested, cause).await)
            }
            ControllerEvent::ControlledShutdown { broker, broker_epoch, respond_to, cause } => {
                respond(respond_to, active.controlled_shutdown(broker, broker_epoch, cause).await)
            }
            ControllerEvent::Registered { .. }
            | ControllerEvent::ControllerChanged { .. }
            | ControllerEvent::SessionExpired { .. } => Ok(()),
        }
    }

    fn resign(&mut self, cause: EventId) {
        if let Some(timer) = self.rebalance_timer.take() {
            timer.cancel();
        }
        if let Some(active) = self.active.take() {
            self.zookeeper.is_controller.set(false);
            self.zookeeper.local.host.emit(cause, EventKind::ControllerResigned { epoch: active.epoch() });
        }
    }

    /// Becomes the controller if there is none, or resigns if another broker is the controller. Leaves a watch on
    /// `/controller`.
    async fn elect(&mut self, cause: EventId) -> Result<(), ResignReason> {
        const RETRY_BACKOFF: Duration = Duration::from_millis(100);
        let store = ControllerStore::new(self.zookeeper.clone(), -1);
        loop {
            store.watch(cause, znodes::CONTROLLER).await?;
            if let Some((_, stat, found)) = store.get(cause, znodes::CONTROLLER).await? {
                let is_own = stat.ephemeral_owner == self.zookeeper.client.session_id();
                match (is_own, self.active.is_some()) {
                    (true, true) => return Ok(()),
                    (false, _) => {
                        self.resign(found);
                        return Ok(());
                    }
                    // This broker created the znode, but the response was lost.
                    (true, false) => {
                        let Some((epoch, version, found)) = read_epoch(&store, found).await? else { continue };
                        return self.become_active(epoch, version, found).await;
                    }
                }
            }
            self.resign(cause);
            match self.register(&store, cause).await? {
                Some((epoch, version, elected)) => return self.become_active(epoch, version, elected).await,
                None => self.zookeeper.local.host.sleep(RETRY_BACKOFF).await,
            }
        }
    }

    /// Creates `/controller` and increments the epoch in one transaction. `None` if another broker won or the outcome
    /// is unknown.
    async fn register(
        &self,
        store: &ControllerStore,
        cause: EventId,
    ) -> Result<Option<(i32, i32, EventId)>, ResignReason> {
        let zookeeper = &self.zookeeper.client;
        let Some((epoch, version, found)) = read_epoch(store, cause).await? else {
            let first = Bytes::from_static(b"0");
            let created = zookeeper.create(cause, znodes::CONTROLLER_EPOCH, first, CreateMode::Persistent).await;
            return if created == Err(ZkError::SessionExpired) { Err(ResignReason::SessionExpired) } else { Ok(None) };
        };
        let controller_znode = znodes::Controller {
            version: 1,
            brokerid: self.zookeeper.local.id,
            timestamp: self.zookeeper.local.host.wall().to_string(),
        };
        let operations = vec![
            Op::Create {
                path: znodes::CONTROLLER.to_owned(),
                data: controller_znode.encode(),
                mode: CreateMode::Ephemeral,
            },
            Op::SetData { path: znodes::CONTROLLER_EPOCH.to_owned(), data: (epoch + 1).to_string().into(), version },
        ];
        match zookeeper.multi(found, operations).await {
            Ok(reply) => match reply.value.last() {
                Some(OpResult::Set(stat)) => Ok(Some((epoch + 1, stat.version, reply.cause))),
                _ => Ok(None),
            },
            Err(ZkError::SessionExpired | ZkError::Closed) => Err(ResignReason::SessionExpired),
            Err(_) => Ok(None),
        }
    }

    async fn become_active(&mut self, epoch: i32, epoch_version: i32, cause: EventId) -> Result<(), ResignReason> {
        let elected = self.zookeeper.local.host.emit(cause, EventKind::ControllerElected { epoch });
        self.zookeeper.is_controller.set(true);
        self.zookeeper.elected_event.set(elected);
        if self.zookeeper.local.settings.auto_leader_rebalance_enable {
            let timer = run_rebalance_timer(self.zookeeper.clone(), elected);
            self.rebalance_timer = Some(self.zookeeper.local.host.spawn("rebalance-timer", timer));
        }
        let active = self.active.insert(ActiveController::new(&self.zookeeper, epoch, epoch_version));
        active.on_failover(elected).await
    }
}

/// Sends an event's result to its requester, or `NOT_CONTROLLER` if the controller must resign.
fn respond<T>(
    respond_to: oneshot::Sender<Result<T, ErrorCode>>,
    outcome: Result<Result<T, ErrorCode>, ResignReason>,
) -> Result<(), ResignReason> {
    let (response, result) = match outcome {
        Ok(response) => (response, Ok(())),
        Err(reason) => (Err(ErrorCode::NotController), Err(reason)),
    };
    // The requester may be gone.
    let _ = respond_to.send(response);
    result
}

/// Reads the controller epoch, its znode's version and the event of the read. `None` if there never was a controller.
async fn read_epoch(store: &ControllerStore, cause: EventId) -> Result<Option<(i32, i32, EventId)>, ResignReason> {
    let Some((data, stat, cause)) = store.get(cause, znodes::CONTROLLER_EPOCH).await? else { return Ok(None) };
    let epoch = std::str::from_utf8(&data).ok().and_then(|text| text.trim().parse().ok()).unwrap_or(0);
    Ok(Some((epoch, stat.version, cause)))
}
