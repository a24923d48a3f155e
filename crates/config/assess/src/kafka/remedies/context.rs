//! The row for which remedies are proposed.

use std::collections::BTreeSet;

use deployment::kafka::{Client, Cluster, Topic};
use deployment::{Origin, Settings, Sourced};
use plan::Scope;

use crate::kafka::effective::{self, is_internal};
use crate::subject::RowSpec;

/// The reason of [`Origin::Assumed`] for a value that a remedy has set.
pub(super) const SET_BY_REMEDY: &str = "a fix sets it";

/// A row of a cluster.
pub(super) struct Context<'a> {
    pub cluster: &'a Cluster,
    pub row: &'a RowSpec,
    /// The topic that is simulated for the row.
    pub topic: &'a Topic,
}

impl<'a> Context<'a> {
    /// The topics of the row.
    pub fn topics(&self) -> Vec<&'a Topic> {
        let names: BTreeSet<&String> = self.row.topics.iter().collect();
        self.cluster.topics.iter().filter(|topic| names.contains(&topic.name)).collect()
    }

    /// The topics of the row that have a setting of their own, and those that get it from the brokers.
    pub fn owners_and_heirs(&self, name: &str) -> (Vec<&'a Topic>, Vec<&'a Topic>) {
        self.topics().into_iter().partition(|topic| topic.settings.get(name).is_some())
    }

    /// All topics that are not internal.
    pub fn all_topics(&self) -> impl Iterator<Item = &'a Topic> + use<'a> {
        self.cluster.topics.iter().filter(|topic| !is_internal(topic))
    }

    pub fn brokers(&self) -> u32 {
        effective::brokers(self.cluster).count() as u32
    }

    /// The row's producer or consumer. An assumed one has the settings that remedies gave it.
    pub fn client(&self, scope: Scope) -> Client {
        let clients = if scope == Scope::Producer { &self.cluster.producers } else { &self.cluster.consumers };
        let name = &self.row.clients;
        let known = match self.client_index(scope) {
            Some(index) => clients.get(index),
            None => clients.iter().rfind(|client| is_stand_in(client, name)),
        };
        known.cloned().unwrap_or_else(|| Client {
            name: name.clone(),
            origin: Origin::Assumed(SET_BY_REMEDY.to_owned()),
            library: Sourced::assumed(self.row.assumed_library, SET_BY_REMEDY),
            topics: Vec::new(),
            settings: Settings::default(),
            members: None,
        })
    }

    pub fn client_index(&self, scope: Scope) -> Option<usize> {
        if scope == Scope::Producer { self.row.producer } else { self.row.consumer }
    }
}

/// Whether a remedy added this client to change the assumed client `name`.
pub(super) fn is_stand_in(client: &Client, name: &str) -> bool {
    client.name == name && matches!(&client.origin, Origin::Assumed(reason) if reason == SET_BY_REMEDY)
}
