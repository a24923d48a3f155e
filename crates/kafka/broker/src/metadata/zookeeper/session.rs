//! `/brokers/ids/N`: how a broker is known to live.

use std::rc::Rc;
use std::time::Duration;

use host::Task;
use trace::{EventId, EventKind};
use zookeeper::{ClientEvent, CreateMode, ZkError};

use super::controller::event::Event;
use super::shared::ZooKeeper;
use super::znodes::{self, Content, Registration};
use crate::Flaw;
use crate::fatal::FatalError;

/// Creates the registration in the current session. While the node of an earlier incarnation lives that fails: that session will
/// expire, and no one else may delete its node (KAFKA-1387). Kafka's process ends then; with a supervisor it is back after a pause. The creating transaction's id becomes the
/// broker epoch (KIP-380). None if the session ended first: the next one registers again.
async fn register(zookeeper: &ZooKeeper, session: u64, cause: EventId) -> Option<EventId> {
    const RETRY: Duration = Duration::from_millis(500);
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
                let own = own_registration(zookeeper, &path, session, &mut cause).await;
                if own.is_none() && is_first {
                    match zookeeper.local.restart {
                        Some(pause) => zookeeper.local.host.sleep(pause).await,
                        None => {
                            FatalError::BrokerIdTaken(zookeeper.local.id).exit(&zookeeper.local.host, cause);
                            return None;
                        }
                    }
                    continue;
                }
                own
            }
            Err(_) => None,
        };
        if let Some(czxid) = czxid {
            let broker_epoch = i64::try_from(czxid).unwrap_or(i64::MAX);
            zookeeper.broker_epoch.set(broker_epoch);
            zookeeper.has_registered.notify_waiters();
            return Some(zookeeper.local.host.emit(cause, EventKind::BrokerRegistered { broker_epoch, session }));
        }
        zookeeper.local.host.sleep(RETRY).await;
    }
    None
}

/// The czxid of the registration, if this session created it: by a request whose answer was lost.
async fn own_registration(zookeeper: &ZooKeeper, path: &str, session: u64, cause: &mut EventId) -> Option<u64> {
    let reply = zookeeper.client.exists(*cause, path, false).await.ok()?;
    *cause = reply.cause;
    let mistaken = zookeeper.local.flaws.has(Flaw::EphemeralConflict);
    let stat = reply.value.filter(|stat| mistaken || stat.ephemeral_owner == session)?;
    Some(stat.czxid)
}

async fn register_and_stand(zookeeper: Rc<ZooKeeper>, session: u64, cause: EventId) {
    if let Some(cause) = register(&zookeeper, session, cause).await {
        zookeeper.queue(Event::Registered { cause });
    }
}

/// Follows the session: registers in each new one, and passes on what ZooKeeper says.
pub async fn run_session(zookeeper: Rc<ZooKeeper>) {
    let mut registering: Option<Task> = None;
    loop {
        match zookeeper.client.next_event().await {
            ClientEvent::Connected { session, new: true, cause } => {
                if let Some(task) = registering.take() {
                    task.cancel();
                }
                let task = register_and_stand(zookeeper.clone(), session, cause);
                registering = Some(zookeeper.local.host.spawn("register", task));
            }
            ClientEvent::Connected { .. } | ClientEvent::Disconnected { .. } => {}
            ClientEvent::SessionExpired { cause, .. } => {
                zookeeper.applier.transactions.clings.set(zookeeper.local.flaws.has(Flaw::PartialBecomeFollower));
                zookeeper.queue(Event::SessionExpired { cause });
            }
            ClientEvent::Watch { path, cause, .. } => match path.as_str() {
                znodes::CONTROLLER => zookeeper.queue(Event::ControllerChanged { cause }),
                znodes::BROKER_IDS => zookeeper.queue(Event::BrokersChanged { cause }),
                znodes::TOPICS => zookeeper.queue(Event::TopicsChanged { cause }),
                znodes::ISR_CHANGES => zookeeper.queue(Event::IsrsChanged { cause }),
                znodes::LOG_DIR_EVENTS => zookeeper.queue(Event::DirectoriesFailed { cause }),
                znodes::DELETE_TOPICS => zookeeper.queue(Event::DeletionsChanged { cause }),
                _ => {}
            },
        }
    }
}
