//! The active controller as the [`Store`] that the APIs for administrators use.

use std::ops::Range;
use std::rc::Rc;

use host::BoxFuture;
use sorted::Map;
use trace::{EventId, Name, Partition};
use uuid::Uuid;
use wire::kafka::{ErrorCode, Request};
use wire::metadata::MetadataRecord;

use super::active::Controller;
use super::decisions::{Decisions, keeps_min_isr};
use crate::config::definitions::catalogue;
use crate::metadata::quotas::{Changes, Entity, Quotas};
use crate::metadata::reassignment::Placement;
use crate::metadata::store::{Assigned, Edit, NewTopic, Outcomes, Own, Owner, Store, StoreError};
use crate::request::{ApiError, Context, Reply};

/// The store, on the node whose controller it is.
pub struct ActiveStore(pub Rc<Controller>);

impl Store for ActiveStore {
    fn changes_topics(&self) -> bool {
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
            let created = self.0.carry_out(cause, |it, _| Ok((it.create_topic(&topic)?, ()))).await;
            created.map(|(_, event)| event).map_err(|error| match error {
                ErrorCode::TopicAlreadyExists => StoreError::Exists,
                error => StoreError::Failed(error.name().to_owned()),
            })
        })
    }

    fn delete_topic<'a>(&'a self, name: &'a str, cause: EventId) -> BoxFuture<'a, Result<EventId, StoreError>> {
        Box::pin(async move {
            let deleted = self.0.carry_out(cause, |it, _| Ok((it.delete_topic(name)?, ()))).await;
            deleted.map(|(_, event)| event).map_err(|error| StoreError::Failed(error.name().to_owned()))
        })
    }

    fn add_partitions(
        &self,
        topic: Name,
        added: Assigned,
        cause: EventId,
    ) -> BoxFuture<'_, Result<EventId, ErrorCode>> {
        Box::pin(async move {
            let grown = self.0.carry_out(cause, |it, _| Ok((it.add_partitions(topic.as_str(), &added)?, ()))).await;
            grown.map(|(_, event)| event)
        })
    }

    fn elect_leaders(
        &self,
        partitions: Vec<Partition>,
        unclean: bool,
        cause: EventId,
    ) -> BoxFuture<'_, Result<(Outcomes, EventId), ErrorCode>> {
        Box::pin(async move {
            let asked = partitions.iter().map(|partition| (*partition, ()));
            self.for_each(asked, cause, |it, place, ()| Ok(it.elect_one(place, unclean)?)).await
        })
    }

    fn reassign(
        &self,
        wanted: Vec<(Partition, Option<Vec<i32>>)>,
        cause: EventId,
    ) -> BoxFuture<'_, Result<(Outcomes, EventId), ErrorCode>> {
        Box::pin(self.for_each(wanted.into_iter(), cause, |it, place, target| it.reassign(place, target.as_deref())))
    }

    fn reassignments(&self, cause: EventId) -> BoxFuture<'_, Result<Map<Partition, Placement>, ErrorCode>> {
        Box::pin(async move { Ok(self.0.decide(cause, |it, _| Ok((Vec::new(), it.image.moves().collect())))?.0) })
    }

    fn settings<'a>(&'a self, of: Owner<'a>, cause: EventId) -> BoxFuture<'a, Result<Own, ApiError>> {
        Box::pin(async move { self.own(of, cause) })
    }

    fn change_settings<'a>(
        &'a self,
        of: Owner<'a>,
        edit: Edit<'a>,
        only_check: bool,
        cause: EventId,
    ) -> BoxFuture<'a, Result<EventId, ApiError>> {
        Box::pin(async move {
            let before = self.own(of, cause)?;
            let mut own = before.clone();
            edit(&mut own)?;
            if self.0.journal.settings.has_eligible_leader_replicas() {
                keeps_min_isr(of, &before, &own)?;
            }
            of.check(&own, &self.0.journal.settings, catalogue(true))?;
            if only_check {
                return Ok(cause);
            }
            let stored = self.0.carry_out(cause, |it, _| Ok((it.configure(of, &own), ()))).await;
            stored.map(|(_, event)| event).map_err(|error| ApiError::new(error, "not stored"))
        })
    }

    /// Brokers know them from the metadata log.
    fn quotas(&self, _cause: EventId) -> BoxFuture<'_, Result<Quotas, ApiError>> {
        Box::pin(async { Err(ErrorCode::InvalidRequest.into()) })
    }

    fn change_quotas<'a>(
        &'a self,
        of: &'a Entity,
        changes: &'a Changes,
        cause: EventId,
    ) -> BoxFuture<'a, Result<EventId, ApiError>> {
        Box::pin(async move {
            let stored = self.0.carry_out(cause, |it, _| Ok((it.limit(of, changes), ()))).await;
            stored.map(|(_, event)| event).map_err(|error| ApiError::new(error, "not stored"))
        })
    }

    /// Brokers ask for them by a request of their own.
    fn take_producer_ids<'a>(&'a self, _cause: &'a mut EventId) -> BoxFuture<'a, Result<Range<i64>, ErrorCode>> {
        Box::pin(async { Err(ErrorCode::InvalidRequest) })
    }

    fn handle_control(&self, _context: Context, _request: Request) -> BoxFuture<'_, Option<Reply>> {
        Box::pin(async { None })
    }
}

impl ActiveStore {
    /// Decides about partitions one after the other, and waits until all of it is committed.
    async fn for_each<T>(
        &self,
        asked: impl Iterator<Item = (Partition, T)>,
        cause: EventId,
        decide: impl Fn(&mut Decisions, (Uuid, i32), T) -> Result<Vec<MetadataRecord>, ApiError>,
    ) -> Result<(Outcomes, EventId), ErrorCode> {
        let all = |it: &mut Decisions, _| {
            let (mut records, mut outcomes) = (Vec::new(), Vec::new());
            for (Partition { topic, index }, what) in asked {
                let unknown = || ErrorCode::UnknownTopicOrPartition.into();
                let id = it.image.ids.get(topic.as_str()).copied().ok_or_else(unknown);
                let decided = id.and_then(|id| decide(it, (id, index), what));
                outcomes.push(decided.map(|more| records.extend(more)));
            }
            Ok((records, outcomes))
        };
        self.0.carry_out(cause, all).await
    }

    /// Settings as they were decided last.
    fn own(&self, of: Owner<'_>, cause: EventId) -> Result<Own, ApiError> {
        let read = self.0.decide(cause, |it, _| {
            let unknown = match of {
                Owner::Topic(topic) if !it.image.ids.contains_key(topic) => Some(topic),
                _ => None,
            };
            Ok((Vec::new(), unknown.map_or_else(|| Ok(it.image.own_settings(of)), Err)))
        });
        let (own, _) = read.map_err(|error| ApiError::new(error, "this controller is not active"))?;
        let refused =
            |topic| ApiError::new(ErrorCode::UnknownTopicOrPartition, format!("The topic '{topic}' does not exist."));
        own.map_err(refused)
    }
}
