//! Implements [`MetadataStore`] on ZooKeeper.

use std::ops::Range;

use host::BoxFuture;
use sorted::Map;
use tokio::sync::oneshot;
use trace::{EventId, Name, Partition};
use wire::kafka::{ErrorCode, Request};

use super::controller::event::ControllerEvent;
use super::shared::ZooKeeper;
use super::{control, producer_ids, quotas, settings, topics};
use crate::metadata::quotas::{Changes, Entity, Quotas};
use crate::metadata::reassignment::Placement;
use crate::metadata::store::{
    ConfigEdit, ConfigOverrides, ConfigResource, MetadataStore, NewTopic, PartitionResults, ReplicaAssignment,
    StoreError,
};
use crate::request::{ApiError, Context, Reply};

impl ZooKeeper {
    /// Queues an event for this broker's controller and waits for its result.
    fn call_controller<T: 'static>(
        &self,
        event: impl FnOnce(oneshot::Sender<Result<T, ErrorCode>>) -> ControllerEvent,
    ) -> BoxFuture<'_, Result<T, ErrorCode>> {
        let (respond_to, receiver) = oneshot::channel();
        self.enqueue(event(respond_to));
        // A broker that is no longer the controller drops the event.
        Box::pin(async { receiver.await.unwrap_or(Err(ErrorCode::NotController)) })
    }
}

impl MetadataStore for ZooKeeper {
    fn accepts_topic_changes(&self) -> bool {
        self.is_controller.get()
    }

    fn has_topic<'a>(&'a self, name: &'a str, cause: EventId) -> BoxFuture<'a, Result<bool, StoreError>> {
        Box::pin(topics::exists(self, name, cause))
    }

    fn create_topic(&self, topic: NewTopic, cause: EventId) -> BoxFuture<'_, Result<EventId, StoreError>> {
        Box::pin(topics::create(self, topic, cause))
    }

    fn delete_topic<'a>(&'a self, name: &'a str, cause: EventId) -> BoxFuture<'a, Result<EventId, StoreError>> {
        Box::pin(topics::delete(self, name, cause))
    }

    /// The controller writes the partitions itself, so the topic's znode needs no watch and has no other writer.
    fn add_partitions(
        &self,
        topic: Name,
        added: ReplicaAssignment,
        cause: EventId,
    ) -> BoxFuture<'_, Result<EventId, ErrorCode>> {
        self.call_controller(|respond_to| ControllerEvent::AddPartitions { topic, added, respond_to, cause })
    }

    fn elect_leaders(
        &self,
        partitions: Vec<Partition>,
        unclean: bool,
        cause: EventId,
    ) -> BoxFuture<'_, Result<(PartitionResults, EventId), ErrorCode>> {
        self.call_controller(|respond_to| ControllerEvent::ElectLeaders { partitions, unclean, respond_to, cause })
    }

    fn reassign(
        &self,
        requested: Vec<(Partition, Option<Vec<i32>>)>,
        cause: EventId,
    ) -> BoxFuture<'_, Result<(PartitionResults, EventId), ErrorCode>> {
        self.call_controller(|respond_to| ControllerEvent::Reassign { requested, respond_to, cause })
    }

    fn reassignments(&self, cause: EventId) -> BoxFuture<'_, Result<Map<Partition, Placement>, ErrorCode>> {
        self.call_controller(|respond_to| ControllerEvent::ListReassignments { respond_to, cause })
    }

    fn settings<'a>(
        &'a self,
        owner: ConfigResource<'a>,
        cause: EventId,
    ) -> BoxFuture<'a, Result<ConfigOverrides, ApiError>> {
        Box::pin(settings::read(self, owner, cause))
    }

    fn change_settings<'a>(
        &'a self,
        owner: ConfigResource<'a>,
        edit: ConfigEdit<'a>,
        validate_only: bool,
        cause: EventId,
    ) -> BoxFuture<'a, Result<EventId, ApiError>> {
        Box::pin(settings::change(self, owner, edit, validate_only, cause))
    }

    fn quotas(&self, cause: EventId) -> BoxFuture<'_, Result<Quotas, ApiError>> {
        Box::pin(quotas::read(self, cause))
    }

    fn change_quotas<'a>(
        &'a self,
        entity: &'a Entity,
        changes: &'a Changes,
        cause: EventId,
    ) -> BoxFuture<'a, Result<EventId, ApiError>> {
        Box::pin(quotas::change(self, entity, changes, cause))
    }

    fn allocate_producer_ids<'a>(&'a self, cause: &'a mut EventId) -> BoxFuture<'a, Result<Range<i64>, ErrorCode>> {
        Box::pin(producer_ids::allocate_block(self, cause))
    }

    fn handle_control(&self, context: Context, request: Request) -> BoxFuture<'_, Option<Reply>> {
        Box::pin(control::handle(self, context, request))
    }
}
