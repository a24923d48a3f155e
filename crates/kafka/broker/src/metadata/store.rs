//! What a broker asks of the place where the cluster's metadata is kept, whichever that is.

use std::collections::BTreeMap;
use std::ops::Range;

use host::BoxFuture;
use sorted::Map;
use trace::{EventId, Name, Partition};
use uuid::Uuid;
use wire::kafka::{ErrorCode, Request};

use super::quotas::{Changes, Entity, Quotas};
use super::reassignment::Placement;
use crate::config::definitions::{Catalogue, find_topic_key, is_listener, is_per_broker};
use crate::config::{Settings, TopicSettings};
use crate::request::{ApiError, Context, Reply};
use crate::util::{BROKER_RESOURCE, TOPIC_RESOURCE};

/// The settings that a topic or brokers have of their own, by their names.
pub type Own = BTreeMap<String, String>;

/// Replicas of each partition, preferred leader first.
pub type Assigned = Map<i32, Vec<i32>>;

/// Whose settings.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Owner<'a> {
    /// A topic's own.
    Topic(&'a str),
    /// Those that were changed for all brokers while the cluster ran.
    Brokers,
    /// Those that were changed for one.
    Broker(i32),
}

impl Owner<'_> {
    /// Kafka's code for its kind, and its name.
    pub fn resource(self) -> (i8, String) {
        match self {
            Owner::Topic(name) => (TOPIC_RESOURCE, name.to_owned()),
            Owner::Brokers => (BROKER_RESOURCE, String::new()),
            Owner::Broker(id) => (BROKER_RESOURCE, id.to_string()),
        }
    }

    /// Whether these may be its settings in a Kafka with this catalogue, where topics inherit from `brokers`.
    ///
    /// # Errors
    /// If they may not.
    pub fn check(self, own: &Own, brokers: &Settings, catalogue: &Catalogue) -> Result<(), ApiError> {
        let is_topic = matches!(self, Owner::Topic(_));
        let (all, error) = match is_topic {
            true => (&catalogue.topics, ErrorCode::InvalidConfig),
            false => (&catalogue.brokers, ErrorCode::InvalidRequest),
        };
        let refused = |why: String| Err(ApiError::new(error, why));
        for (name, value) in own {
            // What another release has is taken too: a scenario may run on both kinds of cluster.
            let known = all.get(name.as_str()).or_else(|| find_topic_key(name).filter(|_| is_topic));
            match known {
                None if is_topic => return refused(format!("Unknown topic config name: {name}")),
                // Brokers take settings of any name: plugins may read them.
                None => {}
                Some(known) if !is_topic && !known.is_dynamic => {
                    return refused(format!("Cannot update these configs dynamically: {}", catalogue.format_set(name)));
                }
                Some(_) if matches!(self, Owner::Brokers) && is_per_broker(name) => {
                    let names = catalogue.format_set(name);
                    let why = "Cannot update these configs at default cluster level, broker id must be specified";
                    return refused(format!("{why}: {names}"));
                }
                Some(known) if known.check(value).is_err() => return refused(known.error_message(value)),
                Some(_) if !is_topic && name == "listeners" => {
                    if let Some(wrong) = value.split(',').map(str::trim).find(|it| !is_listener(it)) {
                        let shown = if catalogue.has_quorum { format!("[{value}]") } else { value.clone() };
                        let why = format!("Unable to parse {wrong} to a broker endpoint");
                        return refused(format!("Error creating broker listeners from '{shown}': {why}"));
                    }
                }
                Some(_) => {}
            }
        }
        if is_topic {
            TopicSettings::parse(brokers, own).map_err(|it| ApiError::new(error, it.to_string()))?;
        }
        Ok(())
    }
}

/// Changes settings, or says why not.
pub type Edit<'a> = &'a dyn Fn(&mut Own) -> Result<(), ApiError>;

/// A topic to be created.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NewTopic {
    /// Its name.
    pub name: String,
    /// Its id.
    pub id: Uuid,
    /// Its replicas.
    pub partitions: Assigned,
    /// Its own settings.
    pub settings: Own,
}

/// What became of each partition that something was ordered for.
pub type Outcomes = Vec<Result<(), ApiError>>;

/// Why the store did not do what it was asked for.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum StoreError {
    /// It is there already.
    Exists,
    /// It cannot now; the text says why.
    Failed(String),
}

/// The store of the cluster's metadata, as brokers use it for their clients.
pub trait Store {
    /// Whether this broker changes topics for clients; others answer `NOT_CONTROLLER`.
    fn changes_topics(&self) -> bool;

    /// Whether a quorum of controllers keeps the metadata.
    fn has_quorum(&self) -> bool {
        false
    }

    /// Passes on what only the controller can do; none if this broker does it itself.
    fn forward<'a>(&'a self, _context: Context, _request: &'a Request) -> Option<BoxFuture<'a, Option<Reply>>> {
        None
    }

    /// Whether there is a topic, as the store has it now.
    fn has_topic<'a>(&'a self, name: &'a str, cause: EventId) -> BoxFuture<'a, Result<bool, StoreError>>;

    /// Stores a new topic; the controller then gives it leaders.
    fn create_topic(&self, topic: NewTopic, cause: EventId) -> BoxFuture<'_, Result<EventId, StoreError>>;

    /// Marks a topic as one to be deleted.
    fn delete_topic<'a>(&'a self, name: &'a str, cause: EventId) -> BoxFuture<'a, Result<EventId, StoreError>>;

    /// Stores a topic's additional partitions; the controller then gives them leaders.
    fn add_partitions(&self, topic: Name, added: Assigned, cause: EventId)
    -> BoxFuture<'_, Result<EventId, ErrorCode>>;

    /// Elects the preferred leaders of these partitions; with `unclean` any leader, for those that have none.
    fn elect_leaders(
        &self,
        partitions: Vec<Partition>,
        unclean: bool,
        cause: EventId,
    ) -> BoxFuture<'_, Result<(Outcomes, EventId), ErrorCode>>;

    /// Begins to move partitions' replicas to these brokers; none takes back the reassignment that is under way.
    fn reassign(
        &self,
        wanted: Vec<(Partition, Option<Vec<i32>>)>,
        cause: EventId,
    ) -> BoxFuture<'_, Result<(Outcomes, EventId), ErrorCode>>;

    /// The reassignments that are under way.
    fn reassignments(&self, cause: EventId) -> BoxFuture<'_, Result<Map<Partition, Placement>, ErrorCode>>;

    /// The settings that a topic or brokers have of their own; this broker uses them from then on.
    fn settings<'a>(&'a self, of: Owner<'a>, cause: EventId) -> BoxFuture<'a, Result<Own, ApiError>>;

    /// Changes such settings in all brokers that they concern, or only checks the change.
    fn change_settings<'a>(
        &'a self,
        of: Owner<'a>,
        edit: Edit<'a>,
        only_check: bool,
        cause: EventId,
    ) -> BoxFuture<'a, Result<EventId, ApiError>>;

    /// What clients may send and fetch; this broker limits them by that from then on.
    fn quotas(&self, cause: EventId) -> BoxFuture<'_, Result<Quotas, ApiError>>;

    /// Changes what these clients may send and fetch, in all brokers.
    fn change_quotas<'a>(
        &'a self,
        of: &'a Entity,
        changes: &'a Changes,
        cause: EventId,
    ) -> BoxFuture<'a, Result<EventId, ApiError>>;

    /// Ids for idempotent producers that no other broker hands out.
    fn take_producer_ids<'a>(&'a self, cause: &'a mut EventId) -> BoxFuture<'a, Result<Range<i64>, ErrorCode>>;

    /// Handles what brokers and controllers ask of each other; none for a request that is not of that kind.
    fn handle_control(&self, context: Context, request: Request) -> BoxFuture<'_, Option<Reply>>;
}
