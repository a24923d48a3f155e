//! What an operator changes in a cluster that runs: settings, leaders, the places of replicas.

use std::collections::BTreeMap;
use std::time::Duration;

use host::Later;
use trace::{EventId, Name, Partition};
use wire::kafka::messages::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
use wire::kafka::messages::elect_leaders_request::TopicPartitions;
use wire::kafka::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use wire::kafka::messages::list_partition_reassignments_request::ListPartitionReassignmentsTopics;
use wire::kafka::messages::{
    AlterPartitionReassignmentsRequest, ElectLeadersRequest, IncrementalAlterConfigsRequest,
    ListPartitionReassignmentsRequest,
};
use wire::kafka::{BrokerId, ErrorCode, Request, Response, StrBytes};

use crate::admin::{Admin, Verdict, verdict};
use crate::error::ClientError;
use crate::network::topic_name;

/// Kafka's codes for the settings of topics and of brokers, and for what is done to one of them.
const TOPIC_RESOURCE: i8 = 2;
const BROKER_RESOURCE: i8 = 4;
const SET: i8 = 0;
const DELETE: i8 = 1;

/// Whose settings change, by Kafka's code and name: each gets a value, or goes back to what it inherits.
type Change = (i8, &'static str, BTreeMap<String, Option<String>>);

impl Admin {
    /// Gives a topic these settings, by Kafka's names, and leaves the others; returns the answer's frame.
    ///
    /// # Errors
    /// If the cluster refuses for good, or nothing was settled after `timeout`.
    pub fn configure_topic<'a>(
        &'a self,
        cause: EventId,
        topic: Name,
        settings: &'a BTreeMap<String, String>,
        timeout: Duration,
    ) -> Later<'a, Result<EventId, ClientError>> {
        let settings = settings.iter().map(|(name, value)| (name.clone(), Some(value.clone()))).collect();
        Box::pin(self.configure(cause, topic, vec![(TOPIC_RESOURCE, topic.as_str(), settings)], timeout))
    }

    /// Limits how fast replicas of the partition copy it that are not in sync, in bytes a second; none takes the limit away. Returns the
    /// answer's frame.
    ///
    /// # Errors
    /// As [`Admin::configure_topic`].
    pub fn throttle(
        &self,
        cause: EventId,
        partition: Partition,
        rate: Option<u64>,
        timeout: Duration,
    ) -> Later<'_, Result<EventId, ClientError>> {
        let both = |what: &str, value: Option<String>| {
            let name = |side: &str| format!("{side}.replication.throttled.{what}");
            BTreeMap::from([(name("leader"), value.clone()), (name("follower"), value)])
        };
        let (brokers, topic) =
            (both("rate", rate.map(|rate| rate.to_string())), both("replicas", rate.map(|_| "*".into())));
        let resources = vec![(BROKER_RESOURCE, "", brokers), (TOPIC_RESOURCE, partition.topic.as_str(), topic)];
        Box::pin(self.configure(cause, partition.topic, resources, timeout))
    }

    /// Changes single settings of several owners.
    async fn configure(
        &self,
        cause: EventId,
        topic: Name,
        changes: Vec<Change>,
        timeout: Duration,
    ) -> Result<EventId, ClientError> {
        let config = |(name, value): (String, Option<String>)| {
            AlterableConfig::default()
                .with_name(StrBytes::from_string(name))
                .with_config_operation(if value.is_some() { SET } else { DELETE })
                .with_value(value.map(StrBytes::from_string))
        };
        let resource = |(kind, name, settings): Change| {
            AlterConfigsResource::default()
                .with_resource_type(kind)
                .with_resource_name(StrBytes::from_static_str(name))
                .with_configs(settings.into_iter().map(config).collect())
        };
        let resources = changes.into_iter().map(resource).collect();
        let request = IncrementalAlterConfigsRequest::default().with_resources(resources).into();
        self.ask_controller(cause, request, timeout, |response, _| {
            let Response::IncrementalAlterConfigs(response) = response else { return Verdict::Again(None) };
            verdict(response.responses.iter().map(|it| (topic, it.error_code)), |_| false)
        })
        .await
    }

    /// Has the preferred leaders of all of a topic's partitions elected; returns the answer's frame.
    ///
    /// # Errors
    /// If a preferred leader could not be elected in `timeout`, or the cluster refuses for good.
    pub fn elect_preferred_leaders(
        &self,
        cause: EventId,
        topic: Name,
        timeout: Duration,
    ) -> Later<'_, Result<EventId, ClientError>> {
        Box::pin(async move {
            let described = self.describe(cause, &[topic], timeout).await?;
            let unknown = ClientError::Topic { topic, error: ErrorCode::UnknownTopicOrPartition };
            let partitions = described.topics.get(&topic).ok_or(unknown)?.keys().copied().collect();
            let asked = TopicPartitions::default().with_topic(topic_name(topic)).with_partitions(partitions);
            let request: Request = ElectLeadersRequest::default()
                .with_topic_partitions(Some(vec![asked]))
                .with_timeout_ms(self.server_timeout())
                .into();
            self.ask_controller(described.cause, request, timeout, |response, _| {
                let Response::ElectLeaders(response) = response else { return Verdict::Again(None) };
                let results = response.replica_election_results.iter().flat_map(|topic| &topic.partition_result);
                let errors = results.map(|it| it.error_code).chain([response.error_code]);
                verdict(errors.map(|error| (topic, error)), |error| error == ErrorCode::ElectionNotNeeded)
            })
            .await
        })
    }

    /// Begins to move a partition's replicas to these brokers, preferred leader first; returns the answer's frame.
    ///
    /// # Errors
    /// If the cluster refuses for good, or nothing was settled after `timeout`.
    pub fn reassign<'a>(
        &'a self,
        cause: EventId,
        partition: Partition,
        replicas: &'a [i32],
        timeout: Duration,
    ) -> Later<'a, Result<EventId, ClientError>> {
        Box::pin(async move {
            let asked = ReassignablePartition::default()
                .with_partition_index(partition.index)
                .with_replicas(Some(replicas.iter().copied().map(BrokerId).collect()));
            let asked =
                ReassignableTopic::default().with_name(topic_name(partition.topic)).with_partitions(vec![asked]);
            let request: Request = AlterPartitionReassignmentsRequest::default()
                .with_timeout_ms(self.server_timeout())
                .with_topics(vec![asked])
                .into();
            self.ask_controller(cause, request, timeout, |response, _| {
                let Response::AlterPartitionReassignments(response) = response else { return Verdict::Again(None) };
                let results = response.responses.iter().flat_map(|topic| &topic.partitions);
                let errors = results.map(|it| it.error_code).chain([response.error_code]);
                verdict(errors.map(|error| (partition.topic, error)), |_| false)
            })
            .await
        })
    }

    /// Waits until no reassignment of the partition is under way; returns the answer's frame.
    ///
    /// # Errors
    /// `REASSIGNMENT_IN_PROGRESS` if one still is after `timeout`.
    pub fn reassigned(
        &self,
        cause: EventId,
        partition: Partition,
        timeout: Duration,
    ) -> Later<'_, Result<EventId, ClientError>> {
        Box::pin(async move {
            let topic = partition.topic;
            let asked = ListPartitionReassignmentsTopics::default()
                .with_name(topic_name(topic))
                .with_partition_indexes(vec![partition.index]);
            let request: Request = ListPartitionReassignmentsRequest::default()
                .with_timeout_ms(self.server_timeout())
                .with_topics(Some(vec![asked]))
                .into();
            self.ask_controller(cause, request, timeout, |response, _| match response {
                Response::ListPartitionReassignments(response) if response.error_code == 0 => {
                    let error = ErrorCode::ReassignmentInProgress;
                    match response.topics.is_empty() {
                        true => Verdict::Done,
                        false => Verdict::Again(Some(ClientError::Topic { topic, error })),
                    }
                }
                _ => Verdict::Again(None),
            })
            .await
        })
    }
}
