//! Creates and deletes topics, and adds partitions.

use ::client::Recipient;
use wire::kafka::messages::create_partitions_request::{CreatePartitionsAssignment, CreatePartitionsTopic};
use wire::kafka::messages::create_topics_request::{CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig};
use wire::kafka::messages::delete_topics_request::DeleteTopicState;
use wire::kafka::messages::{CreatePartitionsRequest, CreateTopicsRequest, DeleteTopicsRequest};
use wire::kafka::{BrokerId, ErrorCode, Response, TopicName};

use super::{AdminClient, AdminFuture, AdminOptions, Operation, result_for, text, topic_name};
use crate::simulated::client::ClientContext;
use crate::simulated::error::{KafkaError, RDKafkaErrorCode};

/// The result for one topic: its name, or its name and an error code.
pub type TopicResult = Result<String, (String, RDKafkaErrorCode)>;

/// The broker ids of each partition's replicas.
pub type PartitionAssignment<'a> = &'a [&'a [i32]];

impl<C: ClientContext> AdminClient<C> {
    /// Creates topics. The result for a topic that exists is `TopicAlreadyExists`.
    pub fn create_topics<'a, I>(&self, topics: I, options: &AdminOptions) -> AdminFuture<Vec<TopicResult>>
    where
        I: IntoIterator<Item = &'a NewTopic<'a>>,
    {
        let topics = match topics.into_iter().map(NewTopic::to_wire).collect() {
            Ok(topics) => topics,
            Err(error) => return Box::pin(std::future::ready(Err(error))),
        };
        self.start(options, async move |operation| {
            let request = CreateTopicsRequest::default()
                .with_topics(topics)
                .with_timeout_ms(operation.broker_timeout_ms)
                .with_validate_only(operation.options.validate_only);
            let Response::CreateTopics(response) = operation.call(Recipient::Controller, request).await? else {
                return Err(RDKafkaErrorCode::BadMessage);
            };
            Ok(response.topics.iter().map(|topic| operation.topic_result(&topic.name, topic.error_code)).collect())
        })
    }

    /// Deletes topics.
    pub fn delete_topics(&self, names: &[&str], options: &AdminOptions) -> AdminFuture<Vec<TopicResult>> {
        let topics = names.iter().map(|name| DeleteTopicState::default().with_name(Some(topic_name(name)))).collect();
        self.start(options, async move |operation| {
            let request =
                DeleteTopicsRequest::default().with_topics(topics).with_timeout_ms(operation.broker_timeout_ms);
            let Response::DeleteTopics(response) = operation.call(Recipient::Controller, request).await? else {
                return Err(RDKafkaErrorCode::BadMessage);
            };
            let topics = response.responses.iter();
            Ok(topics
                .filter_map(|topic| Some(operation.topic_result(topic.name.as_ref()?, topic.error_code)))
                .collect())
        })
    }

    /// Adds partitions to existing topics.
    pub fn create_partitions<'a, I>(&self, partitions: I, options: &AdminOptions) -> AdminFuture<Vec<TopicResult>>
    where
        I: IntoIterator<Item = &'a NewPartitions<'a>>,
    {
        let topics = partitions.into_iter().map(NewPartitions::to_wire).collect();
        self.start(options, async move |operation| {
            let request = CreatePartitionsRequest::default()
                .with_topics(topics)
                .with_timeout_ms(operation.broker_timeout_ms)
                .with_validate_only(operation.options.validate_only);
            let Response::CreatePartitions(response) = operation.call(Recipient::Controller, request).await? else {
                return Err(RDKafkaErrorCode::BadMessage);
            };
            Ok(response.results.iter().map(|topic| operation.topic_result(&topic.name, topic.error_code)).collect())
        })
    }
}

impl Operation {
    /// Without an operation timeout, a broker returns `REQUEST_TIMED_OUT` for a change that it has begun, which
    /// librdkafka reports as success.
    fn topic_result(&self, name: &TopicName, error_code: i16) -> TopicResult {
        let has_begun = self.broker_timeout_ms == 0 && ErrorCode::from_code(error_code) == ErrorCode::RequestTimedOut;
        result_for(name.as_str().to_owned(), if has_begun { 0 } else { error_code })
    }
}

fn broker_ids(ids: &[i32]) -> Vec<BrokerId> {
    ids.iter().copied().map(BrokerId).collect()
}

/// The replication factor or the replica assignment of a new topic.
#[derive(Clone, Copy, Debug)]
pub enum TopicReplication<'a> {
    /// Every partition has this many replicas.
    Fixed(i32),
    /// The broker ids of each partition's replicas.
    Variable(PartitionAssignment<'a>),
}

/// The specification of a topic for [`AdminClient::create_topics`].
#[derive(Clone, Debug)]
pub struct NewTopic<'a> {
    /// The name of the new topic.
    pub name: &'a str,
    /// The initial number of partitions.
    pub num_partitions: i32,
    /// The replication factor or the replica assignment.
    pub replication: TopicReplication<'a>,
    /// Topic-level settings, as key-value pairs.
    pub config: Vec<(&'a str, &'a str)>,
}

impl<'a> NewTopic<'a> {
    /// Specifies a topic with the brokers' default settings.
    pub fn new(name: &'a str, num_partitions: i32, replication: TopicReplication<'a>) -> NewTopic<'a> {
        NewTopic { name, num_partitions, replication, config: Vec::new() }
    }

    /// Adds a topic-level setting.
    #[must_use]
    pub fn set(mut self, key: &'a str, value: &'a str) -> NewTopic<'a> {
        self.config.push((key, value));
        self
    }

    fn to_wire(&self) -> Result<CreatableTopic, KafkaError> {
        let config = |(name, value): &(&str, &str)| {
            CreatableTopicConfig::default().with_name(text(name)).with_value(Some(text(value)))
        };
        let topic = CreatableTopic::default()
            .with_name(topic_name(self.name))
            .with_configs(self.config.iter().map(config).collect());
        match self.replication {
            TopicReplication::Fixed(replicas) => Ok(topic
                .with_num_partitions(self.num_partitions)
                .with_replication_factor(i16::try_from(replicas).unwrap_or(i16::MAX))),
            TopicReplication::Variable(assignment) if usize::try_from(self.num_partitions) == Ok(assignment.len()) => {
                let replicas = |(index, ids): (i32, &&[i32])| {
                    CreatableReplicaAssignment::default().with_partition_index(index).with_broker_ids(broker_ids(ids))
                };
                let assignments = (0..).zip(assignment).map(replicas).collect();
                // With an assignment Kafka requires -1 for both counts.
                Ok(topic.with_num_partitions(-1).with_replication_factor(-1).with_assignments(assignments))
            }
            TopicReplication::Variable(assignment) => Err(KafkaError::AdminOpCreation(format!(
                "topic `{}` has {} partitions, but replicas are assigned for {}",
                self.name,
                self.num_partitions,
                assignment.len()
            ))),
        }
    }
}

/// The new partition count of a topic, for [`AdminClient::create_partitions`].
#[derive(Clone, Debug)]
pub struct NewPartitions<'a> {
    /// The name of an existing topic.
    pub topic_name: &'a str,
    /// The total number of partitions after the operation.
    pub new_partition_count: usize,
    /// The replicas of the added partitions. With `None` the controller assigns them.
    pub assignment: Option<PartitionAssignment<'a>>,
}

impl<'a> NewPartitions<'a> {
    /// Specifies that the topic should grow to `new_partition_count` partitions in total.
    pub fn new(topic_name: &'a str, new_partition_count: usize) -> NewPartitions<'a> {
        NewPartitions { topic_name, new_partition_count, assignment: None }
    }

    /// Assigns the replicas of the added partitions.
    #[must_use]
    pub fn assign(self, assignment: PartitionAssignment<'a>) -> NewPartitions<'a> {
        NewPartitions { assignment: Some(assignment), ..self }
    }

    fn to_wire(&self) -> CreatePartitionsTopic {
        let replicas = |ids: &&[i32]| CreatePartitionsAssignment::default().with_broker_ids(broker_ids(ids));
        CreatePartitionsTopic::default()
            .with_name(topic_name(self.topic_name))
            .with_count(i32::try_from(self.new_partition_count).unwrap_or(i32::MAX))
            .with_assignments(self.assignment.map(|assignment| assignment.iter().map(replicas).collect()))
    }
}
