//! How a broker becomes the controller, by holding `/controller`, and how it ceases to be.

use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use host::Task;
use tokio::sync::{mpsc, oneshot};
use trace::{EventId, EventKind};
use wire::kafka::ErrorCode;
use zookeeper::{CreateMode, Op, OpResult, ZkError};

use super::active::Active;
use super::event::Event;
use super::store::{Lost, Store};
use crate::metadata::zookeeper::shared::ZooKeeper;
use crate::metadata::zookeeper::znodes::{self, Content};

/// A broker's part in being, or becoming, the controller.
pub struct Controller {
    zookeeper: Rc<ZooKeeper>,
    active: Option<Active>,
    rebalancing: Option<Task>,
}

/// Handles events one after the other, for as long as the broker runs.
pub async fn run_controller(zookeeper: Rc<ZooKeeper>, mut events: mpsc::UnboundedReceiver<Event>) {
    let mut controller = Controller { zookeeper, active: None, rebalancing: None };
    while let Some(event) = events.recv().await {
        let cause = event.cause();
        controller.zookeeper.local.host.buggify_delay("broker/controller-slow", Duration::from_secs(1), cause).await;
        if let Err(lost) = controller.handle(event).await {
            controller.resign(cause);
            if lost == Lost::Moved {
                controller.zookeeper.queue(Event::ControllerChanged { cause });
            }
        }
    }
}

/// Asks for a look at the leaders' balance 5 s after the election, then every `leader.imbalance.check.interval.seconds`.
async fn run_rebalance_timer(zookeeper: Rc<ZooKeeper>, elected: EventId) {
    const FIRST: Duration = Duration::from_secs(5);
    let seconds = u64::try_from(zookeeper.local.settings.leader_imbalance_check_interval_seconds).unwrap_or(300);
    let host = &zookeeper.local.host;
    host.sleep(FIRST).await;
    loop {
        zookeeper.queue(Event::Rebalance { cause: elected });
        host.sleep(Duration::from_secs(seconds)).await;
    }
}

impl Controller {
    async fn handle(&mut self, event: Event) -> Result<(), Lost> {
        match event {
            Event::Registered { cause } | Event::ControllerChanged { cause } => return self.elect(cause).await,
            Event::SessionExpired { cause } => {
                self.resign(cause);
                return Ok(());
            }
            _ => {}
        }
        let Some(active) = &mut self.active else { return Ok(()) };
        match event {
            Event::BrokersChanged { cause } => active.brokers_changed(cause).await,
            Event::TopicsChanged { cause } => active.topics_changed(cause).await,
            Event::IsrsChanged { cause } => active.isrs_changed(cause).await,
            Event::DirectoriesFailed { cause } => active.directories_failed(cause).await,
            Event::ReplicasLost { broker, lost, cause } => active.replicas_lost(broker, &lost, cause).await,
            Event::DeletionsChanged { cause } => active.deletions_changed(cause).await,
            Event::ReplicasDeleted { broker, deleted, cause } => active.replicas_deleted(broker, deleted, cause).await,
            Event::AddPartitions { topic, added, answer, cause } => {
                respond(answer, active.add_partitions(topic, added, cause).await)
            }
            Event::ElectLeaders { partitions, unclean, answer, cause } => {
                respond(answer, active.elect_leaders(&partitions, unclean, cause).await.map(Ok))
            }
            Event::Reassign { wanted, answer, cause } => respond(answer, active.reassign(wanted, cause).await.map(Ok)),
            Event::ListMoves { answer, .. } => {
                let moves = active.image.moves().map(|(partition, placement)| (partition, placement.clone()));
                respond(answer, Ok(Ok(moves.collect())))
            }
            Event::SettingsChanged { topic, cause } => active.settings_changed(topic, cause).await,
            Event::Rebalance { cause } => active.rebalance(cause).await,
            Event::AlterIsrs { broker, broker_epoch, wanted, answer, cause } => {
                respond(answer, active.alter_isrs(broker, broker_epoch, &wanted, cause).await)
            }
            Event::Relieve { broker, broker_epoch, answer, cause } => {
                respond(answer, active.relieve(broker, broker_epoch, cause).await)
            }
            Event::Registered { .. } | Event::ControllerChanged { .. } | Event::SessionExpired { .. } => Ok(()),
        }
    }

    fn resign(&mut self, cause: EventId) {
        if let Some(timer) = self.rebalancing.take() {
            timer.cancel();
        }
        if let Some(active) = self.active.take() {
            self.zookeeper.controlling.set(false);
            self.zookeeper.local.host.emit(cause, EventKind::ControllerResigned { epoch: active.epoch() });
        }
    }

    /// Becomes the controller if no one is, resigns if another broker is. `/controller` is watched from then on.
    async fn elect(&mut self, cause: EventId) -> Result<(), Lost> {
        const RETRY: Duration = Duration::from_millis(100);
        let store = Store::new(self.zookeeper.clone(), -1);
        loop {
            store.watch(cause, znodes::CONTROLLER).await?;
            if let Some((_, stat, found)) = store.get(cause, znodes::CONTROLLER).await? {
                let own = stat.ephemeral_owner == self.zookeeper.client.session_id();
                match (own, self.active.is_some()) {
                    (true, true) => return Ok(()),
                    (false, _) => {
                        self.resign(found);
                        return Ok(());
                    }
                    // Created by a transaction whose answer was lost.
                    (true, false) => {
                        let Some((epoch, version, found)) = epoch(&store, found).await? else { continue };
                        return self.begin(epoch, version, found).await;
                    }
                }
            }
            self.resign(cause);
            match self.register(&store, cause).await? {
                Some((epoch, version, elected)) => return self.begin(epoch, version, elected).await,
                None => self.zookeeper.local.host.sleep(RETRY).await,
            }
        }
    }

    /// Creates `/controller` and raises the epoch, both or neither. None if another broker was faster, or the outcome is unknown.
    async fn register(&self, store: &Store, cause: EventId) -> Result<Option<(i32, i32, EventId)>, Lost> {
        let zookeeper = &self.zookeeper.client;
        let Some((epoch, version, found)) = epoch(store, cause).await? else {
            let first = Bytes::from_static(b"0");
            let created = zookeeper.create(cause, znodes::CONTROLLER_EPOCH, first, CreateMode::Persistent).await;
            return if created == Err(ZkError::SessionExpired) { Err(Lost::Session) } else { Ok(None) };
        };
        let me = znodes::Controller {
            version: 1,
            brokerid: self.zookeeper.local.id,
            timestamp: self.zookeeper.local.host.wall().to_string(),
        };
        let operations = vec![
            Op::Create { path: znodes::CONTROLLER.to_owned(), data: me.encode(), mode: CreateMode::Ephemeral },
            Op::SetData { path: znodes::CONTROLLER_EPOCH.to_owned(), data: (epoch + 1).to_string().into(), version },
        ];
        match zookeeper.multi(found, operations).await {
            Ok(reply) => match reply.value.last() {
                Some(OpResult::Set(stat)) => Ok(Some((epoch + 1, stat.version, reply.cause))),
                _ => Ok(None),
            },
            Err(ZkError::SessionExpired | ZkError::Closed) => Err(Lost::Session),
            Err(_) => Ok(None),
        }
    }

    /// Begins to act as the controller.
    async fn begin(&mut self, epoch: i32, epoch_version: i32, cause: EventId) -> Result<(), Lost> {
        let elected = self.zookeeper.local.host.emit(cause, EventKind::ControllerElected { epoch });
        self.zookeeper.controlling.set(true);
        self.zookeeper.controlling_since.set(elected);
        if self.zookeeper.local.settings.auto_leader_rebalance_enable {
            let timer = run_rebalance_timer(self.zookeeper.clone(), elected);
            self.rebalancing = Some(self.zookeeper.local.host.spawn("rebalance-timer", timer));
        }
        let active = self.active.insert(Active::new(&self.zookeeper, epoch, epoch_version));
        active.take_over(elected).await
    }
}

/// Answers the broker that asked; a controller that has lost its office answers `NOT_CONTROLLER`.
fn respond<T>(
    answer: oneshot::Sender<Result<T, ErrorCode>>,
    outcome: Result<Result<T, ErrorCode>, Lost>,
) -> Result<(), Lost> {
    let (response, result) = match outcome {
        Ok(response) => (response, Ok(())),
        Err(lost) => (Err(ErrorCode::NotController), Err(lost)),
    };
    // The broker that asked may have gone.
    let _ = answer.send(response);
    result
}

/// The controller epoch, its version, and the event it was read by; none if there never was a controller.
async fn epoch(store: &Store, cause: EventId) -> Result<Option<(i32, i32, EventId)>, Lost> {
    let Some((data, stat, cause)) = store.get(cause, znodes::CONTROLLER_EPOCH).await? else { return Ok(None) };
    let epoch = std::str::from_utf8(&data).ok().and_then(|text| text.trim().parse().ok()).unwrap_or(0);
    Ok(Some((epoch, stat.version, cause)))
}
