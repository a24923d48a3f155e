//! What one broker knows of the cluster, and news of it for requests that wait.

use std::cell::{Cell, Ref, RefCell, RefMut};
use std::rc::Rc;

use host::Notify;
use sorted::Map;
use trace::EventId;

use super::cache::MetadataCache;
use super::quotas::Quotas;
use super::store::{Own, Owner};
use crate::config::{Settings, TopicSettings};

/// The cluster as this broker knows it.
pub struct View {
    /// The broker's settings as it was started, and with what was changed since.
    configured: Rc<Settings>,
    settings: RefCell<Rc<Settings>>,
    /// What was changed for all brokers, and for this one.
    changed: RefCell<(Own, Own)>,
    cache: RefCell<MetadataCache>,
    news: Notify,
    cause: Cell<EventId>,
    topics: RefCell<Map<String, Rc<TopicSettings>>>,
    own: RefCell<Map<String, Own>>,
    quotas: RefCell<Quotas>,
    cluster_id: RefCell<Option<String>>,
}

impl View {
    /// Nothing is known yet; topics have the broker's defaults.
    pub fn new(settings: Rc<Settings>) -> View {
        View {
            configured: settings.clone(),
            settings: RefCell::new(settings),
            changed: RefCell::default(),
            cache: RefCell::default(),
            news: Notify::new(),
            cause: Cell::new(EventId::ROOT),
            topics: RefCell::default(),
            own: RefCell::default(),
            quotas: RefCell::default(),
            cluster_id: RefCell::default(),
        }
    }

    /// Brokers, topics and leaders.
    pub fn cache(&self) -> Ref<'_, MetadataCache> {
        self.cache.borrow()
    }

    /// Brokers, topics and leaders, to be changed. [`View::announce`] then wakes the requests that wait.
    pub fn cache_mut(&self) -> RefMut<'_, MetadataCache> {
        self.cache.borrow_mut()
    }

    /// Wakes the requests that wait for other metadata.
    pub fn announce(&self, cause: EventId) {
        self.cause.set(cause);
        self.news.notify_waiters();
    }

    /// Waits until the metadata changes; returns the event that changed it.
    pub async fn changed(&self) -> EventId {
        self.news.notified().await;
        self.cause.get()
    }

    /// A topic's settings, as far as they were loaded.
    pub fn topic_settings(&self, topic: &str) -> Rc<TopicSettings> {
        let loaded = self.topics.borrow().get(topic).cloned();
        loaded.unwrap_or_else(|| Rc::new(self.settings().topic_defaults()))
    }

    /// The broker's settings, with what was changed since its start: topics inherit from them.
    pub fn settings(&self) -> Rc<Settings> {
        self.settings.borrow().clone()
    }

    /// What was changed since the start: for all brokers, and for this one.
    pub fn changed_settings(&self) -> Ref<'_, (Own, Own)> {
        self.changed.borrow()
    }

    /// A rate in bytes a second that was set while the broker ran, such as `leader.replication.throttled.rate`.
    pub fn rate(&self, name: &str) -> Option<u64> {
        let changed = self.changed.borrow();
        changed.1.get(name).or(changed.0.get(name))?.trim().parse().ok()
    }

    /// Takes over what was changed for all brokers, or for this one. Returns whether that is news.
    pub fn change_settings(&self, of: Owner<'_>, own: Own) -> bool {
        let mut changed = self.changed.borrow_mut();
        let place = if of == Owner::Brokers { &mut changed.0 } else { &mut changed.1 };
        if *place == own {
            return false;
        }
        *place = own;
        self.settings.replace(Rc::new(self.configured.with_overrides(&changed.0).with_overrides(&changed.1)));
        drop(changed);
        let known: Vec<String> = self.topics.borrow().keys().cloned().collect();
        for topic in known {
            self.set_topic_settings(&topic, Rc::new(self.parse(&self.own_settings(&topic))));
        }
        true
    }

    /// A topic's settings, given its own. What cannot be read counts as the defaults, as at a broker's start.
    pub fn parse(&self, own: &Own) -> TopicSettings {
        let settings = self.settings();
        TopicSettings::parse(&settings, own).unwrap_or_else(|_| settings.topic_defaults())
    }

    /// Whether a topic's settings were loaded.
    pub fn knows_settings(&self, topic: &str) -> bool {
        self.topics.borrow().contains_key(topic)
    }

    /// Takes over a topic's settings.
    pub fn set_topic_settings(&self, topic: &str, settings: Rc<TopicSettings>) {
        self.topics.borrow_mut().insert(topic.to_owned(), settings);
    }

    /// A topic's own settings as they were set, where the broker keeps them.
    pub fn own_settings(&self, topic: &str) -> Own {
        self.own.borrow().get(topic).cloned().unwrap_or_default()
    }

    /// Keeps a topic's own settings as they were set.
    pub fn set_own_settings(&self, topic: &str, own: Own) {
        self.own.borrow_mut().insert(topic.to_owned(), own);
    }

    /// Forgets a deleted topic's settings.
    pub fn forget_topic_settings(&self, topic: &str) {
        self.topics.borrow_mut().remove(topic);
        self.own.borrow_mut().remove(topic);
    }

    /// What clients may send and fetch.
    pub fn quotas(&self) -> Ref<'_, Quotas> {
        self.quotas.borrow()
    }

    /// Takes over what clients may send and fetch.
    pub fn set_quotas(&self, quotas: Quotas) {
        self.quotas.replace(quotas);
    }

    /// The cluster's id, as far as it is known.
    pub fn cluster_id(&self) -> Option<String> {
        self.cluster_id.borrow().clone()
    }

    /// Takes over the cluster's id.
    pub fn set_cluster_id(&self, id: Option<String>) {
        self.cluster_id.replace(id);
    }
}
