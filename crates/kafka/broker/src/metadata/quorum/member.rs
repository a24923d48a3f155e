//! A broker as a member of a KRaft cluster, and the [`Store`] that its clients reach through it.

use std::cell::{Cell, RefCell};
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use host::{BoxFuture, Notify};
use sorted::Map;
use trace::{EventId, Name, Partition};
use uuid::Uuid;
use wire::kafka::messages::create_topics_request::{CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig};
use wire::kafka::messages::{AllocateProducerIdsRequest, CreateTopicsRequest};
use wire::kafka::{Api, BrokerId, ErrorCode, Request, Response, StrBytes};

use super::journal::Journal;
use super::stopped;
use super::way::Way;
use super::whereabouts::Whereabouts;
use crate::applier::MetadataApplier;
use crate::config::milliseconds;
use crate::local::LocalNode;
use crate::metadata::quotas::{Changes, Entity, Quotas};
use crate::metadata::reassignment::Placement;
use crate::metadata::store::{Assigned, Edit, NewTopic, Outcomes, Own, Owner, Store, StoreError};
use crate::metadata::view::View;
use crate::request::{ApiError, Context, Reply};
use crate::util::topic_name;

/// How long a broker keeps what it passes on for a client, and tries again: a request that the client has given up can still take effect.
const FORWARDING: Duration = Duration::from_secs(60);

/// A broker's part in the cluster.
pub struct Member {
    /// The broker.
    pub local: Rc<LocalNode>,
    /// What it knows of the cluster.
    pub view: Rc<View>,
    /// What the metadata makes it do.
    pub applier: Rc<MetadataApplier>,
    /// Its copy of the metadata log.
    pub journal: Rc<Journal>,
    /// This process.
    pub incarnation: Uuid,
    /// The epoch in the clean-shutdown marker when this process started, or -1.
    pub previous_epoch: i64,
    /// The last offset of the metadata log that is applied here.
    pub applied: Cell<i64>,
    /// Whether the controller says that it knows of its own registration.
    pub caught_up: Cell<bool>,
    /// Whether it is ready to serve.
    pub ready: Cell<bool>,
    /// The event that asks it to end, if one has.
    pub stopping: Cell<Option<EventId>>,
    /// Whether the controller lets it end.
    pub released: Cell<bool>,
    /// What the controller does not know yet of this broker's replicas.
    pub whereabouts: RefCell<Whereabouts>,
    /// Notified when one of these changes.
    pub news: Notify,
    forwarding: Way,
}

impl Member {
    /// It takes part in nothing yet.
    pub fn new(applier: Rc<MetadataApplier>, journal: Rc<Journal>) -> Member {
        Member {
            local: applier.local.clone(),
            view: applier.view.clone(),
            incarnation: applier.local.new_id("incarnation"),
            previous_epoch: stopped::read(&journal.host.disk()),
            applied: Cell::new(-1),
            caught_up: Cell::new(false),
            ready: Cell::new(false),
            stopping: Cell::new(None),
            released: Cell::new(false),
            whereabouts: RefCell::default(),
            news: Notify::new(),
            forwarding: Way::new(journal.clone(), "forwarding"),
            applier,
            journal,
        }
    }

    /// Something has changed that others wait for.
    pub fn stir(&self) {
        self.news.notify_waiters();
    }

    /// Asks the active controller something for a client.
    async fn pass_on(&self, cause: EventId, request: &Request, version: i16) -> Option<Reply> {
        let timeout = milliseconds(self.local.settings.controller_socket_timeout_ms);
        let answer = self.forwarding.ask(cause, request, version, timeout, FORWARDING).await?;
        Some((answer.response, answer.cause))
    }
}

impl Store for Member {
    fn changes_topics(&self) -> bool {
        true
    }

    fn has_quorum(&self) -> bool {
        true
    }

    fn forward<'a>(&'a self, context: Context, request: &'a Request) -> Option<BoxFuture<'a, Option<Reply>>> {
        let concerns_controller = matches!(
            request,
            Request::CreateTopics(_)
                | Request::DeleteTopics(_)
                | Request::CreatePartitions(_)
                | Request::ElectLeaders(_)
                | Request::AlterPartitionReassignments(_)
                | Request::ListPartitionReassignments(_)
                | Request::AlterConfigs(_)
                | Request::IncrementalAlterConfigs(_)
                | Request::AlterClientQuotas(_)
                | Request::DescribeQuorum(_)
        );
        concerns_controller.then(|| -> BoxFuture<'a, Option<Reply>> {
            Box::pin(async move { self.pass_on(context.cause, request, context.version).await })
        })
    }

    fn has_topic<'a>(&'a self, name: &'a str, _cause: EventId) -> BoxFuture<'a, Result<bool, StoreError>> {
        Box::pin(async move { Ok(self.view.cache().topic(name).is_some()) })
    }

    /// A topic that a client's question creates. The controller gives it an id.
    fn create_topic(&self, topic: NewTopic, cause: EventId) -> BoxFuture<'_, Result<EventId, StoreError>> {
        Box::pin(async move {
            let request = creation(&topic);
            let answer = self.pass_on(cause, &request, Api::CreateTopics.range().maximum).await;
            let unavailable = || StoreError::Failed("no controller".into());
            let (response, event) = answer.ok_or_else(unavailable)?;
            let Response::CreateTopics(response) = response else { return Err(unavailable()) };
            match response.topics.first().map(|topic| ErrorCode::from_code(topic.error_code)) {
                Some(ErrorCode::None) => Ok(event),
                Some(ErrorCode::TopicAlreadyExists) => Err(StoreError::Exists),
                Some(error) => Err(StoreError::Failed(error.name().into())),
                None => Err(unavailable()),
            }
        })
    }

    fn delete_topic<'a>(&'a self, _name: &'a str, _cause: EventId) -> BoxFuture<'a, Result<EventId, StoreError>> {
        Box::pin(async { unreachable!("the controller deletes topics") })
    }

    fn add_partitions(
        &self,
        _topic: Name,
        _added: Assigned,
        _cause: EventId,
    ) -> BoxFuture<'_, Result<EventId, ErrorCode>> {
        Box::pin(async { unreachable!("the controller adds partitions") })
    }

    fn elect_leaders(
        &self,
        _partitions: Vec<Partition>,
        _unclean: bool,
        _cause: EventId,
    ) -> BoxFuture<'_, Result<(Outcomes, EventId), ErrorCode>> {
        Box::pin(async { unreachable!("the controller elects leaders") })
    }

    fn reassign(
        &self,
        _wanted: Vec<(Partition, Option<Vec<i32>>)>,
        _cause: EventId,
    ) -> BoxFuture<'_, Result<(Outcomes, EventId), ErrorCode>> {
        Box::pin(async { unreachable!("the controller moves replicas") })
    }

    fn reassignments(&self, _cause: EventId) -> BoxFuture<'_, Result<Map<Partition, Placement>, ErrorCode>> {
        Box::pin(async { unreachable!("the controller knows the reassignments") })
    }

    fn settings<'a>(&'a self, of: Owner<'a>, _cause: EventId) -> BoxFuture<'a, Result<Own, ApiError>> {
        Box::pin(async move {
            match of {
                Owner::Topic(topic) if self.view.cache().topic(topic).is_none() => {
                    Err(ErrorCode::UnknownTopicOrPartition.into())
                }
                Owner::Topic(topic) => Ok(self.view.own_settings(topic)),
                Owner::Brokers => Ok(self.view.changed_settings().0.clone()),
                Owner::Broker(_) => Ok(self.view.changed_settings().1.clone()),
            }
        })
    }

    fn change_settings<'a>(
        &'a self,
        _of: Owner<'a>,
        _edit: Edit<'a>,
        _only_check: bool,
        _cause: EventId,
    ) -> BoxFuture<'a, Result<EventId, ApiError>> {
        Box::pin(async { unreachable!("the controller changes settings") })
    }

    fn quotas(&self, _cause: EventId) -> BoxFuture<'_, Result<Quotas, ApiError>> {
        Box::pin(async { Ok(self.view.quotas().clone()) })
    }

    fn change_quotas<'a>(
        &'a self,
        _of: &'a Entity,
        _changes: &'a Changes,
        _cause: EventId,
    ) -> BoxFuture<'a, Result<EventId, ApiError>> {
        Box::pin(async { unreachable!("the controller changes quotas") })
    }

    fn take_producer_ids<'a>(&'a self, cause: &'a mut EventId) -> BoxFuture<'a, Result<Range<i64>, ErrorCode>> {
        Box::pin(async move {
            let request = AllocateProducerIdsRequest::default()
                .with_broker_id(BrokerId(self.local.id))
                .with_broker_epoch(self.local.epoch.get())
                .into();
            let answer = self.pass_on(*cause, &request, Api::AllocateProducerIds.range().maximum).await;
            let Some((Response::AllocateProducerIds(response), event)) = answer else {
                return Err(ErrorCode::CoordinatorLoadInProgress);
            };
            *cause = event;
            match ErrorCode::from_code(response.error_code) {
                ErrorCode::None => {
                    let first = response.producer_id_start.0;
                    Ok(first..first + i64::from(response.producer_id_len))
                }
                _ => Err(ErrorCode::CoordinatorLoadInProgress),
            }
        })
    }

    fn handle_control(&self, _context: Context, _request: Request) -> BoxFuture<'_, Option<Reply>> {
        Box::pin(async { None })
    }
}

fn creation(topic: &NewTopic) -> Request {
    let assignments = topic.partitions.iter().map(|(index, replicas)| {
        CreatableReplicaAssignment::default()
            .with_partition_index(*index)
            .with_broker_ids(replicas.iter().copied().map(BrokerId).collect())
    });
    let configs = topic.settings.iter().map(|(name, value)| {
        CreatableTopicConfig::default()
            .with_name(StrBytes::from_string(name.clone()))
            .with_value(Some(StrBytes::from_string(value.clone())))
    });
    let topic = CreatableTopic::default()
        .with_name(topic_name(&topic.name))
        .with_num_partitions(-1)
        .with_replication_factor(-1)
        .with_assignments(assignments.collect())
        .with_configs(configs.collect());
    CreateTopicsRequest::default().with_timeout_ms(0).with_topics(vec![topic]).into()
}
