//! Reduces a destination to the values that can change a result.

use deployment::activemq::{Cluster, Destination, Setting};

use super::{MESSAGE_BYTES, RATE};
use crate::queues::WEEKEND_SECONDS;

/// The size of the messages that one destination gets during a weekend.
const WEEKEND_BYTES: u64 = WEEKEND_SECONDS * RATE * MESSAGE_BYTES;

/// Destinations with equal shapes share a row.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Shape {
    pub is_topic: bool,
    pub discards_dead_letters: bool,
    /// The time to live in milliseconds, if a weekend outlasts it.
    pub expiry: Option<u64>,
    /// Whether expired messages are discarded, although dead letters may be kept.
    pub discards_expired: bool,
    /// Whether a weekend outlasts a durable subscription.
    pub loses_subscription: bool,
    /// Whether the backlog of a weekend reaches the limit of the store, or of the memory that holds it.
    pub fills_store: bool,
    pub fills_memory: bool,
}

/// Whether a setting is a limit of time or size that a weekend without consumers reaches.
pub(super) fn is_reached(setting: Setting) -> bool {
    match setting {
        Setting::StoreLimit(bytes) | Setting::MemoryLimit(bytes) => bytes < WEEKEND_BYTES,
        Setting::Expiry(millis) | Setting::SubscriptionTimeout(millis) => millis < WEEKEND_SECONDS * 1000,
        _ => false,
    }
}

impl Shape {
    pub fn new(cluster: &Cluster, destination: &Destination) -> Shape {
        let all = || cluster.settings.iter().chain(&destination.policy).map(|setting| setting.value);
        let has = |setting| all().any(|it| it == setting);
        let reached = || all().filter(|setting| is_reached(*setting));
        let expiry =
            reached().filter_map(|it| if let Setting::Expiry(millis) = it { Some(millis) } else { None }).min();
        let is_in_memory = has(Setting::NotPersistent) || has(Setting::MemoryCursor);
        Shape {
            is_topic: destination.is_topic,
            discards_dead_letters: has(Setting::DiscardsDeadLetters),
            expiry,
            discards_expired: expiry.is_some() && has(Setting::DiscardsExpired),
            loses_subscription: destination.is_topic
                && reached().any(|it| matches!(it, Setting::SubscriptionTimeout(_))),
            fills_store: !has(Setting::NotPersistent) && reached().any(|it| matches!(it, Setting::StoreLimit(_))),
            fills_memory: is_in_memory
                && !has(Setting::NoFlowControl)
                && reached().any(|it| matches!(it, Setting::MemoryLimit(_))),
        }
    }

    /// Whether producers are stopped during a weekend.
    pub fn fills(&self) -> bool {
        self.fills_store || self.fills_memory
    }
}
