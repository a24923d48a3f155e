//! The admin client, which creates and deletes topics and adds partitions.

use std::collections::BTreeMap;
use std::time::Duration;

use send_wrapper::SendWrapper;
use trace::{EventId, Name};

use super::client::{Client, ClientContext, DefaultClientContext};
use super::config::{ClientConfig, FromClientConfig, FromClientConfigAndContext};
use super::error::{KafkaResult, RDKafkaErrorCode, client_error_code};
use super::util::Timeout;

/// Applies when [`AdminOptions::request_timeout`] is not set.
const DEFAULT_REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// The result for one topic: its name, or its name and an error code.
pub type TopicResult = Result<String, (String, RDKafkaErrorCode)>;

/// A client that creates and deletes topics and adds partitions.
pub struct AdminClient<C: ClientContext = DefaultClientContext> {
    client: Client<C>,
}

impl FromClientConfig for AdminClient {
    fn from_config(config: &ClientConfig) -> KafkaResult<AdminClient> {
        AdminClient::from_config_and_context(config, DefaultClientContext)
    }
}

impl<C: ClientContext> FromClientConfigAndContext<C> for AdminClient<C> {
    fn from_config_and_context(config: &ClientConfig, context: C) -> KafkaResult<AdminClient<C>> {
        Ok(AdminClient { client: Client::new(config, context)? })
    }
}

impl<C: ClientContext> AdminClient<C> {
    /// Returns the underlying client, which fetches metadata and watermarks.
    pub fn inner(&self) -> &Client<C> {
        &self.client
    }

    /// Creates topics, one at a time.
    ///
    /// # Errors
    /// Never fails as a whole. Check the [`TopicResult`] of each topic.
    pub async fn create_topics<'a, I>(&self, topics: I, options: &AdminOptions) -> KafkaResult<Vec<TopicResult>>
    where
        I: IntoIterator<Item = &'a NewTopic<'a>>,
    {
        let topics: Vec<::client::NewTopic> = topics.into_iter().map(NewTopic::to_client_topic).collect();
        let timeout = options.timeout();
        let create_all = SendWrapper::new(async move {
            let mut results = Vec::new();
            for topic in topics {
                let name = topic.name.to_string();
                let created = self.client.admin().create_topics(EventId::ROOT, &[topic], timeout).await;
                results.push(created.map(|_| name.clone()).map_err(|error| (name, client_error_code(error))));
            }
            results
        });
        Ok(create_all.await)
    }

    /// Deletes topics, one at a time.
    ///
    /// # Errors
    /// Never fails as a whole. Check the [`TopicResult`] of each topic.
    pub async fn delete_topics(&self, names: &[&str], options: &AdminOptions) -> KafkaResult<Vec<TopicResult>> {
        let names: Vec<Name> = names.iter().map(|name| Name::new(name)).collect();
        let timeout = options.timeout();
        let delete_all = SendWrapper::new(async move {
            let mut results = Vec::new();
            for name in names {
                let deleted = self.client.admin().delete_topics(EventId::ROOT, &[name], timeout).await;
                results.push(
                    deleted.map(|_| name.to_string()).map_err(|error| (name.to_string(), client_error_code(error))),
                );
            }
            results
        });
        Ok(delete_all.await)
    }

    /// Adds partitions to existing topics, one topic at a time.
    ///
    /// # Errors
    /// Never fails as a whole. Check the [`TopicResult`] of each topic.
    pub async fn create_partitions<'a, I>(
        &self,
        new_partitions: I,
        options: &AdminOptions,
    ) -> KafkaResult<Vec<TopicResult>>
    where
        I: IntoIterator<Item = &'a NewPartitions<'a>>,
    {
        let new_partitions: Vec<(Name, u32)> = new_partitions
            .into_iter()
            .map(|it| (Name::new(it.topic_name), u32::try_from(it.new_partition_count).unwrap_or(0)))
            .collect();
        let timeout = options.timeout();
        let create_all = SendWrapper::new(async move {
            let mut results = Vec::new();
            for (name, count) in new_partitions {
                let result = self.client.admin().create_partitions(EventId::ROOT, name, count, timeout).await;
                results.push(
                    result.map(|_| name.to_string()).map_err(|error| (name.to_string(), client_error_code(error))),
                );
            }
            results
        });
        Ok(create_all.await)
    }
}

/// Options for an admin operation.
#[derive(Clone, Copy, Debug, Default)]
pub struct AdminOptions {
    timeout: Option<Timeout>,
}

impl AdminOptions {
    /// Creates the default options.
    pub fn new() -> AdminOptions {
        AdminOptions::default()
    }

    /// Sets how long the request for each topic is retried. The default is 60 seconds.
    #[must_use]
    pub fn request_timeout<T: Into<Timeout>>(self, timeout: Option<T>) -> AdminOptions {
        AdminOptions { timeout: timeout.map(Into::into) }
    }

    /// Ignored in a simulation, where requests are retried until the request timeout.
    #[must_use]
    pub fn operation_timeout<T: Into<Timeout>>(self, _: Option<T>) -> AdminOptions {
        self
    }

    fn timeout(&self) -> Duration {
        self.timeout.map_or(DEFAULT_REQUEST_TIMEOUT, Timeout::duration)
    }
}

/// The replication factor or the replica assignment of a new topic.
#[derive(Clone, Copy, Debug)]
pub enum TopicReplication<'a> {
    /// Every partition has this many replicas.
    Fixed(i32),
    /// The broker ids of each partition's replicas.
    Variable(&'a [&'a [i32]]),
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

    fn to_client_topic(&self) -> ::client::NewTopic {
        let (replication, assignment) = match self.replication {
            TopicReplication::Fixed(replicas) => (i16::try_from(replicas).unwrap_or(-1), None),
            TopicReplication::Variable(brokers) => (-1, Some(brokers.iter().map(|ids| ids.to_vec()).collect())),
        };
        let configs: BTreeMap<String, String> =
            self.config.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        let (name, partitions) = (Name::new(self.name), self.num_partitions);
        ::client::NewTopic { name, partitions, replication, assignment, configs }
    }
}

/// The new partition count of a topic, for [`AdminClient::create_partitions`].
#[derive(Clone, Debug)]
pub struct NewPartitions<'a> {
    /// The name of an existing topic.
    pub topic_name: &'a str,
    /// The total number of partitions after the operation.
    pub new_partition_count: usize,
}

impl<'a> NewPartitions<'a> {
    /// Specifies that the topic should grow to `new_partition_count` partitions in total.
    pub fn new(topic_name: &'a str, new_partition_count: usize) -> NewPartitions<'a> {
        NewPartitions { topic_name, new_partition_count }
    }
}
