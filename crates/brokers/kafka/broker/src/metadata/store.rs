//! Defines [`MetadataStore`], through which the client APIs read and change metadata in ZooKeeper or KRaft.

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
use crate::config::{GroupSettings, Settings, TopicSettings};
use crate::request::{ApiError, Context, Reply};
use crate::util::{BROKER_RESOURCE, GROUP_RESOURCE, TOPIC_RESOURCE};

/// Dynamic settings of a topic or of brokers, by name.
pub type ConfigOverrides = BTreeMap<String, String>;

/// Replicas of each partition, preferred leader first.
pub type ReplicaAssignment = Map<i32, Vec<i32>>;

/// The owner of dynamic settings.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ConfigResource<'a> {
    Topic(&'a str),
    /// The cluster-wide default for brokers.
    AllBrokers,
    /// One broker.
    Broker(i32),
    /// A consumer group or a share group, which need not exist. KRaft only.
    Group(&'a str),
}

impl ConfigResource<'_> {
    /// Kafka's resource type and resource name.
    pub fn key(self) -> (i8, String) {
        match self {
            ConfigResource::Topic(name) => (TOPIC_RESOURCE, name.to_owned()),
            ConfigResource::AllBrokers => (BROKER_RESOURCE, String::new()),
            ConfigResource::Broker(id) => (BROKER_RESOURCE, id.to_string()),
            ConfigResource::Group(name) => (GROUP_RESOURCE, name.to_owned()),
        }
    }

    /// Validates overrides for this resource against a Kafka release's `catalogue`. Topics inherit from `brokers`.
    ///
    /// # Errors
    /// `INVALID_CONFIG` for a topic or a group and `INVALID_REQUEST` for brokers, with Kafka's message.
    pub fn validate(
        self,
        overrides: &ConfigOverrides,
        brokers: &Settings,
        catalogue: &Catalogue,
    ) -> Result<(), InvalidOverrides> {
        if let ConfigResource::Group(_) = self {
            return GroupSettings::validate(brokers, overrides)
                .map_err(|it| InvalidOverrides::Other(ApiError::new(ErrorCode::InvalidConfig, it)));
        }
        let is_topic = matches!(self, ConfigResource::Topic(_));
        let (all, error) = match is_topic {
            true => (&catalogue.topics, ErrorCode::InvalidConfig),
            false => (&catalogue.brokers, ErrorCode::InvalidRequest),
        };
        let refused = |reason: String| Err(InvalidOverrides::Other(ApiError::new(error, reason)));
        for (name, value) in overrides {
            // Also accepts topic settings of the other release, because a scenario may run on both ZooKeeper and KRaft.
            let known = all.get(name.as_str()).or_else(|| find_topic_key(name).filter(|_| is_topic));
            match known {
                None if is_topic => return refused(format!("Unknown topic config name: {name}")),
                // Brokers accept unknown settings, because plugins may read them.
                None => {}
                Some(known) if !is_topic && !known.is_dynamic => {
                    return refused(format!("Cannot update these configs dynamically: {}", catalogue.format_set(name)));
                }
                Some(_) if matches!(self, ConfigResource::AllBrokers) && is_per_broker(name) => {
                    let names = catalogue.format_set(name);
                    let reason = "Cannot update these configs at default cluster level, broker id must be specified";
                    return refused(format!("{reason}: {names}"));
                }
                Some(known) if known.check(value).is_err() => {
                    return Err(InvalidOverrides::Value(ApiError::new(error, known.error_message(value))));
                }
                Some(_) if !is_topic && name == "listeners" => {
                    if let Some(invalid_listener) = value.split(',').map(str::trim).find(|it| !is_listener(it)) {
                        let shown = if catalogue.has_quorum { format!("[{value}]") } else { value.clone() };
                        let reason = format!("Unable to parse {invalid_listener} to a broker endpoint");
                        return refused(format!("Error creating broker listeners from '{shown}': {reason}"));
                    }
                }
                Some(_) => {}
            }
        }
        if is_topic && let Err(problem) = TopicSettings::parse(brokers, overrides) {
            return refused(problem.to_string());
        }
        Ok(())
    }
}

/// The reason why [`ConfigResource::validate`] refuses overrides.
#[derive(Debug)]
pub enum InvalidOverrides {
    /// A value of a topic or a broker has the wrong type or is out of its range: Kafka's `ConfigException`.
    Value(ApiError),
    /// Any other reason, such as an unknown name.
    Other(ApiError),
}

impl From<InvalidOverrides> for ApiError {
    fn from(invalid: InvalidOverrides) -> ApiError {
        let (InvalidOverrides::Value(error) | InvalidOverrides::Other(error)) = invalid;
        error
    }
}

/// Edits overrides in place, or rejects the change.
pub type ConfigEdit<'a> = &'a dyn Fn(&mut ConfigOverrides) -> Result<(), ApiError>;

/// A topic to be created.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NewTopic {
    pub name: String,
    pub id: Uuid,
    pub partitions: ReplicaAssignment,
    pub settings: ConfigOverrides,
}

/// One result for each partition of a request, in the request's order.
pub type PartitionResults = Vec<Result<(), ApiError>>;

/// A failed operation on a topic.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum StoreError {
    /// The topic already exists.
    Exists,
    /// Any other failure, with its reason.
    Failed(String),
}

/// The operations on cluster metadata that the client APIs need.
pub trait MetadataStore {
    /// Whether this node accepts requests that change topics. Other nodes return `NOT_CONTROLLER`.
    fn accepts_topic_changes(&self) -> bool;

    /// Whether the cluster uses KRaft.
    fn has_quorum(&self) -> bool {
        false
    }

    /// Forwards a request that only the controller can handle. `None` if this node handles it itself.
    fn forward<'a>(&'a self, _context: Context, _request: &'a Request) -> Option<BoxFuture<'a, Option<Reply>>> {
        None
    }

    /// Whether the topic exists in the store.
    fn has_topic<'a>(&'a self, name: &'a str, cause: EventId) -> BoxFuture<'a, Result<bool, StoreError>>;

    /// Stores a new topic. The controller then elects its leaders.
    fn create_topic(&self, topic: NewTopic, cause: EventId) -> BoxFuture<'_, Result<EventId, StoreError>>;

    /// Marks a topic for deletion.
    fn delete_topic<'a>(&'a self, name: &'a str, cause: EventId) -> BoxFuture<'a, Result<EventId, StoreError>>;

    /// Stores a topic's additional partitions. The controller then elects their leaders.
    fn add_partitions(
        &self,
        topic: Name,
        added: ReplicaAssignment,
        cause: EventId,
    ) -> BoxFuture<'_, Result<EventId, ErrorCode>>;

    /// Elects the preferred leaders of these partitions or, with `unclean`, any replica for those without a leader.
    fn elect_leaders(
        &self,
        partitions: Vec<Partition>,
        unclean: bool,
        cause: EventId,
    ) -> BoxFuture<'_, Result<(PartitionResults, EventId), ErrorCode>>;

    /// Starts reassigning partitions to these brokers. `None` cancels the reassignment in progress.
    fn reassign(
        &self,
        requested: Vec<(Partition, Option<Vec<i32>>)>,
        cause: EventId,
    ) -> BoxFuture<'_, Result<(PartitionResults, EventId), ErrorCode>>;

    /// Lists the reassignments in progress.
    fn reassignments(&self, cause: EventId) -> BoxFuture<'_, Result<Map<Partition, Placement>, ErrorCode>>;

    /// Reads a resource's dynamic settings, which this broker applies from then on.
    fn settings<'a>(
        &'a self,
        owner: ConfigResource<'a>,
        cause: EventId,
    ) -> BoxFuture<'a, Result<ConfigOverrides, ApiError>>;

    /// Changes a resource's dynamic settings on all affected brokers, or only validates the change.
    fn change_settings<'a>(
        &'a self,
        owner: ConfigResource<'a>,
        edit: ConfigEdit<'a>,
        validate_only: bool,
        cause: EventId,
    ) -> BoxFuture<'a, Result<EventId, ApiError>>;

    /// Reads all client quotas, which this broker enforces from then on.
    fn quotas(&self, cause: EventId) -> BoxFuture<'_, Result<Quotas, ApiError>>;

    /// Changes an entity's quotas on all brokers.
    fn change_quotas<'a>(
        &'a self,
        owner: &'a Entity,
        changes: &'a Changes,
        cause: EventId,
    ) -> BoxFuture<'a, Result<EventId, ApiError>>;

    /// Allocates a block of producer ids that no other broker hands out.
    fn allocate_producer_ids<'a>(&'a self, cause: &'a mut EventId) -> BoxFuture<'a, Result<Range<i64>, ErrorCode>>;

    /// Handles a control request between brokers and the controller. `None` for any other request.
    fn handle_control(&self, context: Context, request: Request) -> BoxFuture<'_, Option<Reply>>;
}
