//! Implements [`MetadataStore`] on the active controller, for the admin APIs.

use std::ops::Range;
use std::rc::Rc;

use host::BoxFuture;
use sorted::Map;
use trace::{EventId, Name, Partition};
use uuid::Uuid;
use wire::kafka::{ErrorCode, Request};
use wire::metadata::MetadataRecord;

use super::active::QuorumController;
use super::state::{ControllerState, validate_min_isr_change};
use crate::config::definitions::catalogue;
use crate::metadata::quotas::{Changes, Entity, Quotas};
use crate::metadata::reassignment::Placement;
use crate::metadata::store::{
    ConfigEdit, ConfigOverrides, ConfigResource, MetadataStore, NewTopic, PartitionResults, ReplicaAssignment,
    StoreError,
};
use crate::request::{ApiError, Context, Reply};

/// The store of a controller node.
pub struct QuorumStore(pub Rc<QuorumController>);

impl MetadataStore for QuorumStore {
    fn accepts_topic_changes(&self) -> bool {
        self.0.is_active()
    }

    fn has_quorum(&self) -> bool {
        true
    }

    fn has_topic<'a>(&'a self, name: &'a str, _cause: EventId) -> BoxFuture<'a, Result<bool, StoreError>> {
        Box::pin(async move { Ok(self.0.view.cache().topic(name).is_some()) })
    }

    fn create_topic(&self, topic: NewTopic, cause: EventId) -> BoxFuture<'_, Result<EventId, StoreError>> {
        Box::pin(async move {
            let created = self.0.execute(cause, |it, _| Ok((it.create_topic(&topic)?, ()))).await;
            created.map(|(_, event)| event).map_err(|error| match error {
                ErrorCode::TopicAlreadyExists => StoreError::Exists,
                error => StoreError::Failed(error.name().to_owned()),
            })
        })
    }

    fn delete_topic<'a>(&'a self, name: &'a str, cause: EventId) -> BoxFuture<'a, Result<EventId, StoreError>> {
        Box::pin(async move {
            let deleted = self.0.execute(cause, |it, _| Ok((it.delete_topic(name)?, ()))).await;
            deleted.map(|(_, event)| event).map_err(|error| StoreError::Failed(error.name().to_owned()))
        })
    }

    fn add_partitions(
        &self,
        topic: Name,
        added: ReplicaAssignment,
        cause: EventId,
    ) -> BoxFuture<'_, Result<EventId, ErrorCode>> {
        Box::pin(async move {
            let result = self.0.execute(cause, |it, _| Ok((it.add_partitions(topic.as_str(), &added)?, ()))).await;
            result.map(|(_, event)| event)
        })
    }

    fn elect_leaders(
        &self,
        partitions: Vec<Partition>,
        unclean: bool,
        cause: EventId,
    ) -> BoxFuture<'_, Result<(PartitionResults, EventId), ErrorCode>> {
        Box::pin(async move {
            let requested = partitions.iter().map(|partition| (*partition, ()));
            self.for_each_partition(requested, cause, |it, id, ()| Ok(it.elect_leader(id, unclean)?)).await
        })
    }

    fn reassign(
        &self,
        requested: Vec<(Partition, Option<Vec<i32>>)>,
        cause: EventId,
    ) -> BoxFuture<'_, Result<(PartitionResults, EventId), ErrorCode>> {
        Box::pin(
            self.for_each_partition(requested.into_iter(), cause, |it, id, target| it.reassign(id, target.as_deref())),
        )
    }

    fn reassignments(&self, cause: EventId) -> BoxFuture<'_, Result<Map<Partition, Placement>, ErrorCode>> {
        Box::pin(
            async move { Ok(self.0.submit(cause, |it, _| Ok((Vec::new(), it.image.reassignments().collect())))?.0) },
        )
    }

    fn settings<'a>(
        &'a self,
        owner: ConfigResource<'a>,
        cause: EventId,
    ) -> BoxFuture<'a, Result<ConfigOverrides, ApiError>> {
        Box::pin(async move { self.read_overrides(owner, cause) })
    }

    fn change_settings<'a>(
        &'a self,
        owner: ConfigResource<'a>,
        edit: ConfigEdit<'a>,
        validate_only: bool,
        cause: EventId,
    ) -> BoxFuture<'a, Result<EventId, ApiError>> {
        Box::pin(async move {
            let before = self.read_overrides(owner, cause)?;
            let mut overrides = before.clone();
            edit(&mut overrides)?;
            if self.0.metadata_log.settings.has_eligible_leader_replicas() {
                validate_min_isr_change(owner, &before, &overrides)?;
            }
            owner.validate(&overrides, &self.0.metadata_log.settings, catalogue(true))?;
            if validate_only {
                return Ok(cause);
            }
            let stored = self.0.execute(cause, |it, _| Ok((it.alter_configs(owner, &overrides), ()))).await;
            stored.map(|(_, event)| event).map_err(|error| ApiError::new(error, "not stored"))
        })
    }

    /// Unsupported here: brokers serve quotas from their own copy of the metadata log.
    fn quotas(&self, _cause: EventId) -> BoxFuture<'_, Result<Quotas, ApiError>> {
        Box::pin(async { Err(ErrorCode::InvalidRequest.into()) })
    }

    fn change_quotas<'a>(
        &'a self,
        entity: &'a Entity,
        changes: &'a Changes,
        cause: EventId,
    ) -> BoxFuture<'a, Result<EventId, ApiError>> {
        Box::pin(async move {
            let stored = self.0.execute(cause, |it, _| Ok((it.alter_quotas(entity, changes), ()))).await;
            stored.map(|(_, event)| event).map_err(|error| ApiError::new(error, "not stored"))
        })
    }

    /// Unsupported here: brokers send AllocateProducerIds.
    fn allocate_producer_ids<'a>(&'a self, _cause: &'a mut EventId) -> BoxFuture<'a, Result<Range<i64>, ErrorCode>> {
        Box::pin(async { Err(ErrorCode::InvalidRequest) })
    }

    fn handle_control(&self, _context: Context, _request: Request) -> BoxFuture<'_, Option<Reply>> {
        Box::pin(async { None })
    }
}

impl QuorumStore {
    /// Runs `decide` for each partition in order, and waits until all records are committed.
    async fn for_each_partition<T>(
        &self,
        requested: impl Iterator<Item = (Partition, T)>,
        cause: EventId,
        decide: impl Fn(&mut ControllerState, (Uuid, i32), T) -> Result<Vec<MetadataRecord>, ApiError>,
    ) -> Result<(PartitionResults, EventId), ErrorCode> {
        let decide_all = |it: &mut ControllerState, _| {
            let (mut records, mut outcomes) = (Vec::new(), Vec::new());
            for (Partition { topic, index }, argument) in requested {
                let unknown = || ErrorCode::UnknownTopicOrPartition.into();
                let id = it.image.ids.get(topic.as_str()).copied().ok_or_else(unknown);
                let decided = id.and_then(|id| decide(it, (id, index), argument));
                outcomes.push(decided.map(|new_records| records.extend(new_records)));
            }
            Ok((records, outcomes))
        };
        self.0.execute(cause, decide_all).await
    }

    /// A resource's dynamic settings, including uncommitted changes.
    fn read_overrides(&self, owner: ConfigResource<'_>, cause: EventId) -> Result<ConfigOverrides, ApiError> {
        let read = self.0.submit(cause, |it, _| {
            let unknown = match owner {
                ConfigResource::Topic(topic) if !it.image.ids.contains_key(topic) => Some(topic),
                _ => None,
            };
            Ok((Vec::new(), unknown.map_or_else(|| Ok(it.image.overrides(owner)), Err)))
        });
        let (overrides, _) = read.map_err(|error| ApiError::new(error, "this controller is not active"))?;
        let refused =
            |topic| ApiError::new(ErrorCode::UnknownTopicOrPartition, format!("The topic '{topic}' does not exist."));
        overrides.map_err(refused)
    }
}
