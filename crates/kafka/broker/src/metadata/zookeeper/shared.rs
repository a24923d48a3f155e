//! What the parts of a broker share that speak to ZooKeeper.

use std::cell::{Cell, RefCell};
use std::future::Future;
use std::rc::Rc;
use std::time::Duration;

use host::Notify;
use tokio::sync::mpsc;
use trace::EventId;
use zookeeper::{Client, Reply, ZkError};

use super::control::fence::ControlFence;
use super::controller::event::Event;
use super::znodes::{self, Content, TopicConfig};
use crate::applier::MetadataApplier;
use crate::local::LocalNode;
use crate::metadata::view::View;

/// A broker's way to the metadata in ZooKeeper.
pub struct ZooKeeper {
    /// The broker.
    pub local: Rc<LocalNode>,
    /// What the broker knows of the cluster.
    pub view: Rc<View>,
    /// What the metadata makes the broker do.
    pub applier: Rc<MetadataApplier>,
    /// The client, with the broker's session.
    pub client: Client,
    /// Which control requests are carried out.
    pub fence: RefCell<ControlFence>,
    /// The broker's epoch, -1 before the first registration.
    pub broker_epoch: Cell<i64>,
    /// Notified when the broker is registered.
    pub has_registered: Notify,
    /// Whether the broker is the controller, as far as it knows.
    pub controlling: Cell<bool>,
    /// Its last `ControllerElected` event.
    pub controlling_since: Cell<EventId>,
    events: mpsc::UnboundedSender<Event>,
}

impl ZooKeeper {
    /// The broker's way to ZooKeeper, over this client; events for its controller go to the receiver.
    pub fn new(client: Client, applier: Rc<MetadataApplier>) -> (Rc<ZooKeeper>, mpsc::UnboundedReceiver<Event>) {
        let (events, queue) = mpsc::unbounded_channel();
        let zookeeper = ZooKeeper {
            local: applier.local.clone(),
            view: applier.view.clone(),
            applier,
            client,
            fence: RefCell::default(),
            broker_epoch: Cell::new(-1),
            has_registered: Notify::new(),
            controlling: Cell::new(false),
            controlling_since: Cell::new(EventId::ROOT),
            events,
        };
        (Rc::new(zookeeper), queue)
    }

    /// Waits for the first registration since the start. Before it nothing distinguishes a control request for this incarnation
    /// from one for an earlier one (KIP-380); Kafka serves no request before it.
    pub async fn registered(&self) {
        while self.broker_epoch.get() < 0 {
            self.has_registered.notified().await;
        }
    }

    /// Puts an event in the controller's queue.
    pub fn queue(&self, event: Event) {
        // Its receiver lives as long as the broker.
        let _ = self.events.send(event);
    }

    /// Tries an operation on ZooKeeper until it has an outcome, over connections and sessions, as Kafka's client does.
    pub async fn persistently<T, F>(&self, operation: impl Fn() -> F) -> Result<Reply<T>, ZkError>
    where
        F: Future<Output = Result<Reply<T>, ZkError>>,
    {
        const RETRY: Duration = Duration::from_millis(100);
        loop {
            match operation().await {
                Err(ZkError::ConnectionLoss | ZkError::SessionExpired) => {
                    self.local.host.sleep(RETRY).await;
                }
                other => return other,
            }
        }
    }

    /// Reads a topic's settings, unless they are known.
    pub async fn load_topic_settings(&self, topic: &str, cause: EventId) {
        if self.view.knows_settings(topic) {
            return;
        }
        let path = znodes::topic_config(topic);
        let read = self.persistently(|| self.client.get_data(cause, &path, false)).await;
        let own = read.ok().and_then(|reply| TopicConfig::decode(&reply.value.0)).map(|it| it.config);
        let own = own.unwrap_or_default();
        self.view.set_topic_settings(topic, Rc::new(self.view.parse(&own)));
        self.view.set_own_settings(topic, own);
    }
}
