//! ZooKeeper as the [`Store`] that brokers use for their clients.

use std::ops::Range;

use host::BoxFuture;
use sorted::Map;
use tokio::sync::oneshot;
use trace::{EventId, Name, Partition};
use wire::kafka::{ErrorCode, Request};

use super::controller::event::Event;
use super::shared::ZooKeeper;
use super::{control, producer_ids, quotas, settings, topics};
use crate::metadata::quotas::{Changes, Entity, Quotas};
use crate::metadata::reassignment::Placement;
use crate::metadata::store::{Assigned, Edit, NewTopic, Outcomes, Own, Owner, Store, StoreError};
use crate::request::{ApiError, Context, Reply};

impl ZooKeeper {
    /// Puts an event in the queue of this broker's controller, which answers it.
    fn order<T: 'static>(
        &self,
        event: impl FnOnce(oneshot::Sender<Result<T, ErrorCode>>) -> Event,
    ) -> BoxFuture<'_, Result<T, ErrorCode>> {
        let (answer, answered) = oneshot::channel();
        self.queue(event(answer));
        // An event that no one handles is dropped: this broker is not the controller any more.
        Box::pin(async { answered.await.unwrap_or(Err(ErrorCode::NotController)) })
    }
}

impl Store for ZooKeeper {
    fn changes_topics(&self) -> bool {
        self.controlling.get()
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

    /// The controller stores them itself: no other writer and no watch on every topic is needed.
    fn add_partitions(
        &self,
        topic: Name,
        added: Assigned,
        cause: EventId,
    ) -> BoxFuture<'_, Result<EventId, ErrorCode>> {
        self.order(|answer| Event::AddPartitions { topic, added, answer, cause })
    }

    fn elect_leaders(
        &self,
        partitions: Vec<Partition>,
        unclean: bool,
        cause: EventId,
    ) -> BoxFuture<'_, Result<(Outcomes, EventId), ErrorCode>> {
        self.order(|answer| Event::ElectLeaders { partitions, unclean, answer, cause })
    }

    fn reassign(
        &self,
        wanted: Vec<(Partition, Option<Vec<i32>>)>,
        cause: EventId,
    ) -> BoxFuture<'_, Result<(Outcomes, EventId), ErrorCode>> {
        self.order(|answer| Event::Reassign { wanted, answer, cause })
    }

    fn reassignments(&self, cause: EventId) -> BoxFuture<'_, Result<Map<Partition, Placement>, ErrorCode>> {
        self.order(|answer| Event::ListMoves { answer, cause })
    }

    fn settings<'a>(&'a self, of: Owner<'a>, cause: EventId) -> BoxFuture<'a, Result<Own, ApiError>> {
        Box::pin(settings::read(self, of, cause))
    }

    fn change_settings<'a>(
        &'a self,
        of: Owner<'a>,
        edit: Edit<'a>,
        only_check: bool,
        cause: EventId,
    ) -> BoxFuture<'a, Result<EventId, ApiError>> {
        Box::pin(settings::change(self, of, edit, only_check, cause))
    }

    fn quotas(&self, cause: EventId) -> BoxFuture<'_, Result<Quotas, ApiError>> {
        Box::pin(quotas::read(self, cause))
    }

    fn change_quotas<'a>(
        &'a self,
        of: &'a Entity,
        changes: &'a Changes,
        cause: EventId,
    ) -> BoxFuture<'a, Result<EventId, ApiError>> {
        Box::pin(quotas::change(self, of, changes, cause))
    }

    fn take_producer_ids<'a>(&'a self, cause: &'a mut EventId) -> BoxFuture<'a, Result<Range<i64>, ErrorCode>> {
        Box::pin(producer_ids::take_block(self, cause))
    }

    fn handle_control(&self, context: Context, request: Request) -> BoxFuture<'_, Option<Reply>> {
        Box::pin(control::handle(self, context, request))
    }
}
