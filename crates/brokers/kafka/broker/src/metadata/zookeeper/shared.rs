//! The state that a broker's ZooKeeper tasks share.

use std::cell::{Cell, RefCell};
use std::future::Future;
use std::rc::Rc;
use std::time::Duration;

use host::Notify;
use tokio::sync::mpsc;
use trace::EventId;
use zookeeper::{Client, Reply, ZkError};

use super::control::fence::ControlFence;
use super::controller::event::ControllerEvent;
use super::znodes::{self, Content, TopicConfig};
use crate::applier::MetadataApplier;
use crate::local::LocalNode;
use crate::metadata::view::MetadataView;

/// A broker's ZooKeeper session, its registration and its controller's event queue.
pub struct ZooKeeper {
    pub local: Rc<LocalNode>,
    pub view: Rc<MetadataView>,
    pub applier: Rc<MetadataApplier>,
    /// The client, with the broker's session.
    pub client: Client,
    /// Rejects stale control requests.
    pub fence: RefCell<ControlFence>,
    /// The broker's epoch, -1 before the first registration.
    pub broker_epoch: Cell<i64>,
    /// Notified when the broker is registered.
    pub has_registered: Notify,
    /// Whether the broker is the controller, as far as it knows.
    pub is_controller: Cell<bool>,
    /// This broker's last `ControllerElected` event.
    pub elected_event: Cell<EventId>,
    events: mpsc::UnboundedSender<ControllerEvent>,
}

impl ZooKeeper {
    /// Also returns the receiver of the controller's event queue.
    pub fn new(
        client: Client,
        applier: Rc<MetadataApplier>,
    ) -> (Rc<ZooKeeper>, mpsc::UnboundedReceiver<ControllerEvent>) {
        let (events, queue) = mpsc::unbounded_channel();
        let zookeeper = ZooKeeper {
            local: applier.local.clone(),
            view: applier.view.clone(),
            applier,
            client,
            fence: RefCell::default(),
            broker_epoch: Cell::new(-1),
            has_registered: Notify::new(),
            is_controller: Cell::new(false),
            elected_event: Cell::new(EventId::ROOT),
            events,
        };
        (Rc::new(zookeeper), queue)
    }

    /// Waits for this process's first registration. Until then the broker cannot detect control requests for a previous
    /// incarnation (KIP-380), and Kafka serves no requests.
    pub async fn await_registration(&self) {
        while self.broker_epoch.get() < 0 {
            self.has_registered.notified().await;
        }
    }

    /// Puts an event in the controller's queue.
    pub fn enqueue(&self, event: ControllerEvent) {
        // The receiver lives as long as the broker.
        let _ = self.events.send(event);
    }

    /// Retries an operation across lost connections and expired sessions, like Kafka's `retryRequestUntilConnected`.
    pub async fn retry_until_connected<T, F>(&self, operation: impl Fn() -> F) -> Result<Reply<T>, ZkError>
    where
        F: Future<Output = Result<Reply<T>, ZkError>>,
    {
        const RETRY_BACKOFF: Duration = Duration::from_millis(100);
        loop {
            match operation().await {
                Err(ZkError::ConnectionLoss | ZkError::SessionExpired) => {
                    self.local.host.sleep(RETRY_BACKOFF).await;
                }
                other => return other,
            }
        }
    }

    /// Reads a topic's settings, unless they are known.
    pub async fn load_topic_settings(&self, topic: &str, cause: EventId) {
        if self.view.has_topic_settings(topic) {
            return;
        }
        let path = znodes::topic_config(topic);
        let read = self.retry_until_connected(|| self.client.get_data(cause, &path, false)).await;
        let overrides = read.ok().and_then(|reply| TopicConfig::decode(&reply.value.0)).map(|it| it.config);
        let overrides = overrides.unwrap_or_default();
        self.view.set_topic_settings(topic, Rc::new(self.view.resolve_topic_settings(&overrides)));
        self.view.set_topic_overrides(topic, overrides);
    }
}
