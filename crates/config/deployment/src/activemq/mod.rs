//! Describes the brokers of ActiveMQ Classic that share one store, with their destinations.

mod combine;
mod part;
mod pattern;
mod setting;
mod tables;

pub(crate) use self::combine::combine;
pub(crate) use self::part::{Name, Part, PolicyMap};
pub(crate) use self::pattern::matches;
pub use self::setting::Setting;
use crate::kafka::Storage;
use crate::{Origin, Sourced};

/// A primary and its standbys.
#[derive(Clone, PartialEq, Debug)]
pub struct Cluster {
    /// The version of ActiveMQ Classic.
    pub version: Sourced<String>,
    /// The number of brokers, at least one. All but one are standbys.
    pub brokers: Sourced<u32>,
    /// The persistence adapter, which has no effect with [`Setting::NotPersistent`].
    pub store: Sourced<Store>,
    /// The lifetime of the store's files. The site makes them persistent, and takes no value.
    pub storage: Sourced<Storage>,
    /// The times of a rolling update, if Kubernetes runs the brokers.
    pub pod: Option<crate::PodTiming>,
    /// The settings of all brokers together. A site restores a safe value, and takes none.
    pub settings: Vec<Sourced<Setting>>,
    /// At least one queue, and any number of topics.
    pub destinations: Vec<Destination>,
}

/// A persistence adapter.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Store {
    /// KahaDB, or several of them.
    KahaDb,
    /// A database.
    Jdbc,
    /// The broker's memory.
    Memory,
}

/// A queue or a topic, or all that a wildcard stands for.
#[derive(Clone, PartialEq, Debug)]
pub struct Destination {
    /// The name. That of a topic begins with `topic://`, and a wildcard for queues with `queue://`.
    pub label: String,
    /// Whether this is a topic.
    pub is_topic: bool,
    /// The line that names the destination, or the reason why it is assumed.
    pub origin: Origin,
    /// The settings of the policies that apply, as in [`Cluster::settings`].
    pub policy: Vec<Sourced<Setting>>,
}
