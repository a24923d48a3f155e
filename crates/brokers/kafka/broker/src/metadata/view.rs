//! Holds one node's copy of the metadata and dynamic settings, and wakes the requests that wait for changes.

use std::cell::{Cell, Ref, RefCell, RefMut};
use std::rc::Rc;

use host::Notify;
use sorted::Map;
use trace::EventId;

use super::cache::MetadataCache;
use super::quotas::Quotas;
use super::store::{ConfigOverrides, ConfigResource};
use crate::config::{GroupSettings, Settings, TopicSettings};

/// One node's copy of the cluster metadata.
pub struct MetadataView {
    /// The static settings that the broker started with. `settings` adds the dynamic ones.
    configured: Rc<Settings>,
    settings: RefCell<Rc<Settings>>,
    /// Dynamic broker settings: the cluster-wide defaults and this broker's own.
    dynamic_overrides: RefCell<(ConfigOverrides, ConfigOverrides)>,
    cache: RefCell<MetadataCache>,
    change_notify: Notify,
    cause: Cell<EventId>,
    topics: RefCell<Map<String, Rc<TopicSettings>>>,
    overrides: RefCell<Map<String, ConfigOverrides>>,
    group_overrides: RefCell<Map<String, ConfigOverrides>>,
    /// The resolved settings of the groups with overrides, and under `None` those of all other groups.
    groups: RefCell<Map<Option<String>, GroupSettings>>,
    quotas: RefCell<Quotas>,
    cluster_id: RefCell<Option<String>>,
}

impl MetadataView {
    /// An empty view, in which topics have the broker's defaults.
    pub fn new(settings: Rc<Settings>) -> MetadataView {
        MetadataView {
            configured: settings.clone(),
            settings: RefCell::new(settings),
            dynamic_overrides: RefCell::default(),
            cache: RefCell::default(),
            change_notify: Notify::new(),
            cause: Cell::new(EventId::ROOT),
            topics: RefCell::default(),
            overrides: RefCell::default(),
            group_overrides: RefCell::default(),
            groups: RefCell::default(),
            quotas: RefCell::default(),
            cluster_id: RefCell::default(),
        }
    }

    /// Brokers, topics and leaders.
    pub fn cache(&self) -> Ref<'_, MetadataCache> {
        self.cache.borrow()
    }

    /// Borrows the cache for a change. Call [`MetadataView::notify_changed`] afterwards.
    pub fn cache_mut(&self) -> RefMut<'_, MetadataCache> {
        self.cache.borrow_mut()
    }

    /// Wakes the requests that wait for a metadata change.
    pub fn notify_changed(&self, cause: EventId) {
        self.cause.set(cause);
        self.change_notify.notify_waiters();
    }

    /// Waits until the metadata changes; returns the event that changed it.
    pub async fn changed(&self) -> EventId {
        self.change_notify.notified().await;
        self.cause.get()
    }

    /// A topic's settings, or the defaults if they are not loaded.
    pub fn topic_settings(&self, topic: &str) -> Rc<TopicSettings> {
        let loaded = self.topics.borrow().get(topic).cloned();
        loaded.unwrap_or_else(|| Rc::new(self.settings().topic_defaults()))
    }

    /// The broker's settings including dynamic ones. Topics inherit from them.
    pub fn settings(&self) -> Rc<Settings> {
        self.settings.borrow().clone()
    }

    /// Dynamic broker settings: the cluster-wide defaults and this broker's own.
    pub fn broker_overrides(&self) -> Ref<'_, (ConfigOverrides, ConfigOverrides)> {
        self.dynamic_overrides.borrow()
    }

    /// A dynamically set rate in bytes per second, such as `leader.replication.throttled.rate`.
    pub fn rate(&self, name: &str) -> Option<u64> {
        let dynamic_overrides = self.dynamic_overrides.borrow();
        dynamic_overrides.1.get(name).or(dynamic_overrides.0.get(name))?.trim().parse().ok()
    }

    /// Replaces the cluster-wide or this broker's dynamic settings. Returns whether they changed.
    pub fn set_broker_overrides(&self, owner: ConfigResource<'_>, overrides: ConfigOverrides) -> bool {
        let mut dynamic_overrides = self.dynamic_overrides.borrow_mut();
        let slot =
            if owner == ConfigResource::AllBrokers { &mut dynamic_overrides.0 } else { &mut dynamic_overrides.1 };
        if *slot == overrides {
            return false;
        }
        *slot = overrides;
        self.settings.replace(Rc::new(
            self.configured.with_overrides(&dynamic_overrides.0).with_overrides(&dynamic_overrides.1),
        ));
        drop(dynamic_overrides);
        self.groups.take();
        let known: Vec<String> = self.topics.borrow().keys().cloned().collect();
        for topic in known {
            self.set_topic_settings(&topic, Rc::new(self.resolve_topic_settings(&self.topic_overrides(&topic))));
        }
        true
    }

    /// Combines a topic's overrides with the broker's settings. Invalid overrides yield the defaults, as at a broker's
    /// start.
    pub fn resolve_topic_settings(&self, overrides: &ConfigOverrides) -> TopicSettings {
        let settings = self.settings();
        TopicSettings::parse(&settings, overrides).unwrap_or_else(|_| settings.topic_defaults())
    }

    /// Whether a topic's settings were loaded.
    pub fn has_topic_settings(&self, topic: &str) -> bool {
        self.topics.borrow().contains_key(topic)
    }

    pub fn set_topic_settings(&self, topic: &str, settings: Rc<TopicSettings>) {
        self.topics.borrow_mut().insert(topic.to_owned(), settings);
    }

    /// A topic's overrides, unparsed.
    pub fn topic_overrides(&self, topic: &str) -> ConfigOverrides {
        self.overrides.borrow().get(topic).cloned().unwrap_or_default()
    }

    pub fn set_topic_overrides(&self, topic: &str, overrides: ConfigOverrides) {
        self.overrides.borrow_mut().insert(topic.to_owned(), overrides);
    }

    /// Removes a deleted topic's settings.
    pub fn remove_topic_settings(&self, topic: &str) {
        self.topics.borrow_mut().remove(topic);
        self.overrides.borrow_mut().remove(topic);
    }

    /// A group's effective settings.
    pub fn group_settings(&self, group: &str) -> GroupSettings {
        let key = self.group_overrides.borrow().contains_key(group).then(|| group.to_owned());
        let resolve = || GroupSettings::resolve(&self.settings(), &self.group_overrides(group));
        *self.groups.borrow_mut().entry(key).or_insert_with(resolve)
    }

    /// A group's overrides, unparsed.
    pub fn group_overrides(&self, group: &str) -> ConfigOverrides {
        self.group_overrides.borrow().get(group).cloned().unwrap_or_default()
    }

    pub fn set_group_overrides(&self, group: &str, overrides: ConfigOverrides) {
        self.group_overrides.borrow_mut().insert(group.to_owned(), overrides);
        self.groups.take();
    }

    pub fn quotas(&self) -> Ref<'_, Quotas> {
        self.quotas.borrow()
    }

    pub fn set_quotas(&self, quotas: Quotas) {
        self.quotas.replace(quotas);
    }

    /// The cluster id, once it is known.
    pub fn cluster_id(&self) -> Option<String> {
        self.cluster_id.borrow().clone()
    }

    pub fn set_cluster_id(&self, id: Option<String>) {
        self.cluster_id.replace(id);
    }
}
