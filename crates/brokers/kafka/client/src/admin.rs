//! The admin client: creates, deletes and describes topics, and lists offsets.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use host::{Address, BoxFuture, Host, Notify};
use trace::{EventId, Name, Partition};
use wire::kafka::messages::create_partitions_request::CreatePartitionsTopic;
use wire::kafka::messages::create_topics_request::{CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig};
use wire::kafka::messages::delete_topics_request::DeleteTopicState;
use wire::kafka::messages::metadata_request::MetadataRequestTopic;
use wire::kafka::messages::{
    CreatePartitionsRequest, CreateTopicsRequest, DeleteTopicsRequest, MetadataRequest, MetadataResponse,
};
use wire::kafka::{ErrorCode, Request, Response, StrBytes};

use crate::config::{ClientConfig, Isolation};
use crate::error::ClientError;
use crate::network::{Network, Reply, timeout_at, topic_name};
use crate::offsets::{OffsetSpec, list_offsets};

/// A topic to create with [`Admin::create_topics`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NewTopic {
    /// The topic's name.
    pub name: Name,
    /// The number of partitions. Ignored if `assignment` is set.
    pub partitions: i32,
    /// The replication factor. Ignored if `assignment` is set.
    pub replication: i16,
    /// The replicas of each partition, preferred leader first. With `None` the controller assigns them.
    pub assignment: Option<Vec<Vec<i32>>>,
    /// Topic-level configuration, under Kafka's names.
    pub configs: BTreeMap<String, String>,
}

/// The cluster as described by one broker's Metadata response.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Description {
    /// Broker addresses by broker id.
    pub brokers: BTreeMap<i32, Address>,
    /// The controller's broker id, if the broker knows one.
    pub controller: Option<i32>,
    /// The requested topics that exist, with their partitions by index.
    pub topics: BTreeMap<Name, BTreeMap<i32, PartitionDescription>>,
    /// The response's `FrameDelivered` event.
    pub cause: EventId,
}

/// A partition as described by one broker's Metadata response.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PartitionDescription {
    /// The leader's broker id.
    pub leader: Option<i32>,
    /// The leader epoch.
    pub leader_epoch: i32,
    /// Replicas, preferred leader first.
    pub replicas: Vec<i32>,
    /// In-sync replicas.
    pub isr: Vec<i32>,
}

/// The next action after a response from the controller.
pub(crate) enum RetryDecision {
    Done,
    Retry(Option<ClientError>),
    Fail(ClientError),
}

/// A Kafka admin client. Dropping it closes its connections.
pub struct Admin {
    pub(crate) network: Network,
}

impl Admin {
    /// Starts an admin client, which connects immediately.
    pub fn new(host: Host, bootstrap: Vec<Address>, config: ClientConfig) -> Admin {
        // Describing a topic must not create it.
        let config = ClientConfig { allow_auto_create_topics: false, ..config };
        Admin { network: Network::new(host, config, bootstrap, Rc::new(Notify::new())) }
    }

    /// Creates topics and returns the response's event. An existing topic counts as created, since an attempt whose
    /// response was lost may have created it. Also retries errors that disappear once more brokers have registered.
    ///
    /// # Errors
    /// On a non-retriable error, or if no attempt succeeds within `timeout`.
    pub fn create_topics<'a>(
        &'a self,
        cause: EventId,
        topics: &'a [NewTopic],
        timeout: Duration,
    ) -> BoxFuture<'a, Result<EventId, ClientError>> {
        Box::pin(async move {
            let request: Request = CreateTopicsRequest::default()
                .with_topics(topics.iter().map(creatable_topic).collect())
                .with_timeout_ms(self.server_timeout_ms())
                .into();
            self.call_controller(cause, request, timeout, |response, _| {
                let Response::CreateTopics(response) = response else { return RetryDecision::Retry(None) };
                let errors = response.topics.iter().map(|topic| (Name::new(topic.name.as_str()), topic.error_code));
                classify_errors(errors, |error| error == ErrorCode::TopicAlreadyExists)
            })
            .await
        })
    }

    /// Deletes topics and returns the response's event. A topic that is unknown on a retry counts as deleted, since the
    /// response to an earlier attempt may have been lost.
    ///
    /// # Errors
    /// On a non-retriable error, or if no attempt succeeds within `timeout`.
    pub fn delete_topics<'a>(
        &'a self,
        cause: EventId,
        topics: &'a [Name],
        timeout: Duration,
    ) -> BoxFuture<'a, Result<EventId, ClientError>> {
        Box::pin(async move {
            let state = |topic: &Name| DeleteTopicState::default().with_name(Some(topic_name(*topic)));
            let request: Request = DeleteTopicsRequest::default()
                .with_topics(topics.iter().map(state).collect())
                .with_timeout_ms(self.server_timeout_ms())
                .into();
            self.call_controller(cause, request, timeout, |response, attempts| {
                let Response::DeleteTopics(response) = response else { return RetryDecision::Retry(None) };
                let errors = response
                    .responses
                    .iter()
                    .filter_map(|topic| Some((Name::new(topic.name.as_ref()?.as_str()), topic.error_code)));
                classify_errors(errors, |error| error == ErrorCode::UnknownTopicOrPartition && attempts > 1)
            })
            .await
        })
    }

    /// Increases a topic's partition count to `partitions` and returns the response's event. `INVALID_PARTITIONS` on a
    /// retry counts as success, since the response to an earlier attempt may have been lost.
    ///
    /// # Errors
    /// On a non-retriable error, or if no attempt succeeds within `timeout`.
    pub fn create_partitions(
        &self,
        cause: EventId,
        topic: Name,
        partitions: u32,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<EventId, ClientError>> {
        Box::pin(async move {
            let count = i32::try_from(partitions).unwrap_or(i32::MAX);
            let topic = CreatePartitionsTopic::default().with_name(topic_name(topic)).with_count(count);
            let request: Request = CreatePartitionsRequest::default()
                .with_topics(vec![topic.with_assignments(None)])
                .with_timeout_ms(self.server_timeout_ms())
                .into();
            self.call_controller(cause, request, timeout, |response, attempts| {
                let Response::CreatePartitions(response) = response else { return RetryDecision::Retry(None) };
                let errors = response.results.iter().map(|topic| (Name::new(topic.name.as_str()), topic.error_code));
                classify_errors(errors, |error| error == ErrorCode::InvalidPartitions && attempts > 1)
            })
            .await
        })
    }

    /// Describes the cluster and these topics, as seen by any one broker.
    ///
    /// # Errors
    /// If no broker responds within `timeout`.
    pub fn describe<'a>(
        &'a self,
        cause: EventId,
        topics: &'a [Name],
        timeout: Duration,
    ) -> BoxFuture<'a, Result<Description, ClientError>> {
        let topic = |name: &Name| MetadataRequestTopic::default().with_name(Some(topic_name(*name)));
        self.fetch_metadata(cause, Some(topics.iter().map(topic).collect()), timeout)
    }

    /// Describes the cluster and all its topics, as seen by any one broker.
    ///
    /// # Errors
    /// If no broker responds within `timeout`.
    pub fn describe_all(&self, cause: EventId, timeout: Duration) -> BoxFuture<'_, Result<Description, ClientError>> {
        self.fetch_metadata(cause, None, timeout)
    }

    fn fetch_metadata(
        &self,
        cause: EventId,
        topics: Option<Vec<MetadataRequestTopic>>,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Description, ClientError>> {
        Box::pin(async move {
            let request: Request =
                MetadataRequest::default().with_topics(topics).with_allow_auto_topic_creation(false).into();
            let retry_loop = async {
                let mut failures = 0;
                loop {
                    if let Some(node) = self.network.least_loaded()
                        && let Ok(reply) = self.network.call(node, cause, &request).await
                        && let Some(Response::Metadata(response)) = reply.response
                    {
                        return Ok(description(&response, reply.cause));
                    }
                    failures += 1;
                    self.back_off(failures).await;
                }
            };
            let deadline = self.network.host().now() + timeout;
            timeout_at(self.network.host(), deadline, retry_loop).await.unwrap_or(Err(ClientError::TimedOut))
        })
    }

    /// Looks up the offset selected by `spec` in each partition.
    ///
    /// # Errors
    /// On a non-retriable error, or if not all offsets are known within `timeout`.
    pub fn list_offsets<'a>(
        &'a self,
        cause: EventId,
        partitions: &'a [Partition],
        spec: OffsetSpec,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<BTreeMap<Partition, i64>, ClientError>> {
        Box::pin(async move {
            let deadline = self.network.host().now() + timeout;
            list_offsets(&self.network, cause, partitions, spec, Isolation::ReadUncommitted, deadline).await
        })
    }

    /// The broker-side timeout to put into a request: `request.timeout.ms`.
    pub(crate) fn server_timeout_ms(&self) -> i32 {
        i32::try_from(self.network.config().request_timeout.as_millis()).unwrap_or(i32::MAX)
    }

    pub(crate) async fn back_off(&self, failures: u32) {
        let wait = self.network.config().retry_policy().delay(failures, self.network.random());
        self.network.host().sleep(wait).await;
    }

    /// Sends `request` to the controller until `classify`, given the response and the attempt count, stops the retries.
    pub(crate) async fn call_controller(
        &self,
        cause: EventId,
        request: Request,
        timeout: Duration,
        classify: impl Fn(&Response, u32) -> RetryDecision,
    ) -> Result<EventId, ClientError> {
        let mut last_error = ClientError::TimedOut;
        let retry_loop = async {
            let mut attempts = 0;
            let mut cause = cause;
            loop {
                let controller = self.network.with_metadata(|metadata| metadata.controller());
                if let Some(controller) = controller {
                    attempts += 1;
                    match self.network.call(controller, cause, &request).await {
                        Ok(Reply { response: Some(response), cause: response_cause }) => {
                            cause = response_cause;
                            match classify(&response, attempts) {
                                RetryDecision::Done => return Ok(response_cause),
                                RetryDecision::Fail(error) => return Err(error),
                                RetryDecision::Retry(error) => last_error = error.unwrap_or(last_error),
                            }
                        }
                        Ok(Reply { cause: response_cause, .. }) => cause = response_cause,
                        Err(failure) => cause = failure.cause,
                    }
                    self.network.with_metadata(|metadata| metadata.forget_controller());
                }
                self.network.request_refresh(cause);
                self.back_off(attempts.max(1)).await;
            }
        };
        let deadline = self.network.host().now() + timeout;
        match timeout_at(self.network.host(), deadline, retry_loop).await {
            Some(result) => result,
            None => Err(last_error),
        }
    }
}

impl Drop for Admin {
    fn drop(&mut self) {
        self.network.close();
    }
}

/// Returns `Done` if every error is `NONE` or accepted by `is_success`. Otherwise the first other error decides.
pub(crate) fn classify_errors(
    errors: impl Iterator<Item = (Name, i16)>,
    is_success: impl Fn(ErrorCode) -> bool,
) -> RetryDecision {
    for (topic, code) in errors {
        let error = ErrorCode::from_code(code);
        if error.is_none() || is_success(error) {
            continue;
        }
        // The last two errors occur while too few brokers are registered.
        let is_retriable =
            error.retriable() || matches!(error, ErrorCode::InvalidReplicationFactor | ErrorCode::BrokerNotAvailable);
        let error = ClientError::Topic { topic, error };
        return if is_retriable { RetryDecision::Retry(Some(error)) } else { RetryDecision::Fail(error) };
    }
    RetryDecision::Done
}

fn creatable_topic(topic: &NewTopic) -> CreatableTopic {
    let config = |(name, value): (&String, &String)| {
        CreatableTopicConfig::default()
            .with_name(StrBytes::from_string(name.clone()))
            .with_value(Some(StrBytes::from_string(value.clone())))
    };
    let creatable = CreatableTopic::default()
        .with_name(topic_name(topic.name))
        .with_configs(topic.configs.iter().map(config).collect());
    let Some(assignment) = &topic.assignment else {
        return creatable.with_num_partitions(topic.partitions).with_replication_factor(topic.replication);
    };
    // With a manual assignment Kafka requires -1 for both counts.
    let replica_assignment = |(index, replicas): (usize, &Vec<i32>)| {
        CreatableReplicaAssignment::default()
            .with_partition_index(index as i32)
            .with_broker_ids(replicas.iter().map(|id| (*id).into()).collect())
    };
    creatable
        .with_num_partitions(-1)
        .with_replication_factor(-1)
        .with_assignments(assignment.iter().enumerate().map(replica_assignment).collect())
}

fn description(response: &MetadataResponse, cause: EventId) -> Description {
    let mut topics = BTreeMap::new();
    for topic in response.topics.iter().filter(|topic| topic.error_code == 0) {
        let Some(name) = &topic.name else { continue };
        let partitions = topic.partitions.iter().map(|partition| {
            let partition_description = PartitionDescription {
                leader: Some(partition.leader_id.0).filter(|id| *id >= 0),
                leader_epoch: partition.leader_epoch,
                replicas: partition.replica_nodes.iter().map(|id| id.0).collect(),
                isr: partition.isr_nodes.iter().map(|id| id.0).collect(),
            };
            (partition.partition_index, partition_description)
        });
        topics.insert(Name::new(name.as_str()), partitions.collect());
    }
    let brokers = response.brokers.iter().filter_map(|broker| {
        Some((broker.node_id.0, Address::new(broker.host.as_str(), u16::try_from(broker.port).ok()?)))
    });
    let controller = Some(response.controller_id.0).filter(|id| *id >= 0);
    Description { brokers: brokers.collect(), controller, topics, cause }
}
