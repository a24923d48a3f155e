//! Keeps the broker registered at `/brokers/ids/N`, and dispatches session and watch events.

use std::rc::Rc;
use std::time::Duration;

use host::Task;
use tokio::sync::mpsc;
use trace::{EventId, EventKind};
use zookeeper::{ClientEvent, CreateMode, ZkError};

use super::controller::event::ControllerEvent;
use super::notifications::run_config_listener;
use super::shared::ZooKeeper;
use super::znodes::{self, Content, Registration};
use crate::Flaw;
use crate::fatal::FatalError;

/// Creates the registration in this session; its czxid becomes the broker epoch (KIP-380). Returns `None` if the
/// session ends first, and the next session registers again.
///
/// Creation fails while the previous incarnation's znode exists, which only its session's expiry may delete
/// (KAFKA-1387). Kafka then exits, and a supervisor restarts it after a pause.
async fn register(zookeeper: &ZooKeeper, session: u64, cause: EventId) -> Option<EventId> {
    const RETRY_BACKOFF: Duration = Duration::from_millis(500);
    let path = znodes::broker(zookeeper.local.id);
    let is_first = zookeeper.broker_epoch.get() < 0;
    let mut cause = cause;
    while zookeeper.client.session_id() == session {
        let registration =
            Registration::new(zookeeper.local.address, zookeeper.local.rack.clone(), zookeeper.local.host.wall())
                .encode();
        let czxid = match zookeeper.client.create(cause, &path, registration, CreateMode::Ephemeral).await {
            Ok(reply) => {
                cause = reply.cause;
                Some(reply.value.czxid)
            }
            Err(ZkError::NodeExists) => {
                let own_czxid = own_registration(zookeeper, &path, session, &mut cause).await;
                if own_czxid.is_none() && is_first {
                    match zookeeper.local.restart {
                        Some(pause) => zookeeper.local.host.sleep(pause).await,
                        None => {
                            FatalError::BrokerIdTaken(zookeeper.local.id).exit(&zookeeper.local.host, cause);
                            return None;
                        }
                    }
                    continue;
                }
                own_czxid
            }
            Err(_) => None,
        };
        if let Some(czxid) = czxid {
            let broker_epoch = i64::try_from(czxid).unwrap_or(i64::MAX);
            zookeeper.broker_epoch.set(broker_epoch);
            zookeeper.has_registered.notify_waiters();
            return Some(zookeeper.local.host.emit(cause, EventKind::BrokerRegistered { broker_epoch, session }));
        }
        zookeeper.local.host.sleep(RETRY_BACKOFF).await;
    }
    None
}

/// The registration's czxid if this session created it, with a request whose response was lost.
async fn own_registration(zookeeper: &ZooKeeper, path: &str, session: u64, cause: &mut EventId) -> Option<u64> {
    let reply = zookeeper.client.exists(*cause, path, false).await.ok()?;
    *cause = reply.cause;
    let ignores_owner = zookeeper.local.flaws.is_on(Flaw::EphemeralConflict);
    let stat = reply.value.filter(|stat| ignores_owner || stat.ephemeral_owner == session)?;
    Some(stat.czxid)
}

async fn register_and_notify_controller(zookeeper: Rc<ZooKeeper>, session: u64, cause: EventId) {
    if let Some(cause) = register(&zookeeper, session, cause).await {
        zookeeper.enqueue(ControllerEvent::Registered { cause });
    }
}

/// Registers in each new session, and passes ZooKeeper's events to the controller and the config listener.
pub async fn run_session(zookeeper: Rc<ZooKeeper>) {
    let (sender, triggers) = mpsc::unbounded_channel();
    tokio::join!(dispatch_events(&zookeeper, sender), run_config_listener(&zookeeper, triggers));
}

async fn dispatch_events(zookeeper: &Rc<ZooKeeper>, config_triggers: mpsc::UnboundedSender<EventId>) {
    let mut registering: Option<Task> = None;
    let read_config_changes = |cause| {
        // The receiver lives as long as the broker.
        let _ = config_triggers.send(cause);
    };
    loop {
        match zookeeper.client.next_event().await {
            ClientEvent::Connected { session, new: true, cause } => {
                if let Some(task) = registering.take() {
                    task.cancel();
                }
                let task = register_and_notify_controller(zookeeper.clone(), session, cause);
                registering = Some(zookeeper.local.host.spawn("register", task));
                read_config_changes(cause);
            }
            ClientEvent::Connected { .. } | ClientEvent::Disconnected { .. } => {}
            ClientEvent::SessionExpired { cause, .. } => {
                zookeeper
                    .applier
                    .transactions
                    .never_resigns
                    .set(zookeeper.local.flaws.is_on(Flaw::PartialBecomeFollower));
                zookeeper.enqueue(ControllerEvent::SessionExpired { cause });
            }
            ClientEvent::Watch { path, cause, .. } => match path.as_str() {
                znodes::CONTROLLER => zookeeper.enqueue(ControllerEvent::ControllerChanged { cause }),
                znodes::BROKER_IDS => zookeeper.enqueue(ControllerEvent::BrokersChanged { cause }),
                znodes::TOPICS => zookeeper.enqueue(ControllerEvent::TopicsChanged { cause }),
                znodes::ISR_CHANGES => zookeeper.enqueue(ControllerEvent::IsrsChanged { cause }),
                znodes::LOG_DIR_EVENTS => zookeeper.enqueue(ControllerEvent::DirectoriesFailed { cause }),
                znodes::DELETE_TOPICS => zookeeper.enqueue(ControllerEvent::DeletionsChanged { cause }),
                znodes::CONFIG_CHANGES => read_config_changes(cause),
                _ => {}
            },
        }
    }
}
