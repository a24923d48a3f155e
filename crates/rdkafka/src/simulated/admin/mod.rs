//! The admin client, which manages topics, settings, groups and records.
//!
//! As in librdkafka, an operation starts when it is called, waits for a connection, and sends its request once.

mod configs;
mod topics;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt;
use std::pin::Pin;
use std::rc::Rc;
use std::time::Duration;

use ::client::{Admin, Recipient};
use futures_channel::oneshot;
use host::{Host, Task, Time};
use send_wrapper::SendWrapper;
use trace::{EventId, Name, Partition};
use wire::kafka::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use wire::kafka::messages::{DeleteGroupsRequest, DeleteRecordsRequest, GroupId};
use wire::kafka::{Request, Response, StrBytes, TopicName};

pub use self::configs::*;
pub use self::topics::*;
use super::client::{Client, ClientContext, DefaultClientContext};
use super::config::{ClientConfig, FromClientConfig, FromClientConfigAndContext};
use super::error::{KafkaError, KafkaResult, RDKafkaErrorCode, client_error_code, request_error_code};
use super::topic_partition_list::{Offset, TopicPartitionList};
use super::util::Timeout;
use super::{node, settings};

/// The result for one group: its name, or its name and an error code.
pub type GroupResult = Result<String, (String, RDKafkaErrorCode)>;

/// The result of an admin operation. `AdminOp` means that no response arrived, and `Canceled` that the client was
/// dropped first.
pub type AdminFuture<T> = Pin<Box<dyn Future<Output = KafkaResult<T>> + Send + Sync>>;

type Outcome<T> = Result<T, RDKafkaErrorCode>;

/// A client that manages topics, settings, groups and records.
pub struct AdminClient<C: ClientContext = DefaultClientContext> {
    client: Client<C>,
    /// `socket.timeout.ms`, which is the default of both timeouts in [`AdminOptions`].
    default_timeout: Duration,
    tasks: SendWrapper<RefCell<Vec<Task>>>,
}

impl FromClientConfig for AdminClient {
    fn from_config(config: &ClientConfig) -> KafkaResult<AdminClient> {
        AdminClient::from_config_and_context(config, DefaultClientContext)
    }
}

impl<C: ClientContext> FromClientConfigAndContext<C> for AdminClient<C> {
    fn from_config_and_context(config: &ClientConfig, context: C) -> KafkaResult<AdminClient<C>> {
        let client = Client::new(config, context)?;
        let default_timeout = Duration::from_millis(settings::value(config, "socket.timeout.ms").parse().unwrap_or(0));
        Ok(AdminClient { client, default_timeout, tasks: SendWrapper::new(RefCell::default()) })
    }
}

impl<C: ClientContext> fmt::Debug for AdminClient<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AdminClient").finish_non_exhaustive()
    }
}

impl<C: ClientContext> Drop for AdminClient<C> {
    fn drop(&mut self) {
        self.tasks.borrow().iter().for_each(Task::cancel);
    }
}

impl<C: ClientContext> AdminClient<C> {
    /// Returns the underlying client, which fetches metadata and watermarks.
    pub fn inner(&self) -> &Client<C> {
        &self.client
    }

    /// Deletes groups that have no members, with their committed offsets.
    pub fn delete_groups(&self, group_names: &[&str], options: &AdminOptions) -> AdminFuture<Vec<GroupResult>> {
        let groups: Vec<Name> = group_names.iter().map(|name| Name::new(name)).collect();
        self.start(options, async move |operation| {
            let mut results = Vec::new();
            for group in groups {
                let request = DeleteGroupsRequest::default().with_groups_names(vec![GroupId(text(group.as_str()))]);
                results.push(match operation.call(Recipient::Coordinator(group), request).await {
                    Ok(Response::DeleteGroups(response)) => {
                        result_for(group.to_string(), response.results.first().map_or(-1, |result| result.error_code))
                    }
                    Ok(_) => return Err(RDKafkaErrorCode::BadMessage),
                    Err(code) => Err((group.to_string(), code)),
                });
            }
            Ok(results)
        })
    }

    /// Deletes the records before the given offsets, or all records for [`Offset::End`]. Each element of the result has
    /// the partition's new low watermark, or an error.
    pub fn delete_records(
        &self,
        offsets: &TopicPartitionList,
        options: &AdminOptions,
    ) -> AdminFuture<TopicPartitionList> {
        let offsets: BTreeMap<Partition, i64> = offsets
            .elements()
            .iter()
            .map(|element| {
                (Partition::new(element.topic(), element.partition()), element.offset().to_raw().unwrap_or(-2))
            })
            .collect();
        self.start(options, async move |operation| {
            let mut topics: Vec<Name> = offsets.keys().map(|partition| partition.topic).collect();
            topics.dedup();
            let description = operation.admin.describe(EventId::ROOT, &topics, operation.remaining()).await;
            let topics = description.map_err(client_error_code)?.topics;
            let mut results = TopicPartitionList::new();
            for (partition, offset) in offsets {
                let described = topics.get(&partition.topic).and_then(|partitions| partitions.get(&partition.index));
                let low_watermark = match described.map(|described| described.leader) {
                    Some(Some(leader)) => operation.delete_records(leader, partition, offset).await,
                    Some(None) => Err(RDKafkaErrorCode::LeaderNotAvailable),
                    None => Err(RDKafkaErrorCode::UnknownPartition),
                };
                results.push_result(partition, low_watermark.map(Offset::Offset));
            }
            Ok(results)
        })
    }

    /// Runs an operation in a task of its own.
    fn start<T: Send + 'static>(
        &self,
        options: &AdminOptions,
        run: impl AsyncFnOnce(Operation) -> Outcome<T> + 'static,
    ) -> AdminFuture<T> {
        let host = node::host();
        let or_default = |timeout: Option<Timeout>| timeout.map_or(self.default_timeout, Timeout::duration);
        let operation = Operation {
            admin: self.client.admin().clone(),
            deadline: host.now() + or_default(options.request_timeout),
            broker_timeout_ms: i32::try_from(or_default(options.operation_timeout).as_millis()).unwrap_or(i32::MAX),
            options: *options,
            host: host.clone(),
        };
        let (sender, receiver) = oneshot::channel();
        // The receiver is gone if the caller dropped the future, which does not stop the operation.
        let task = host.spawn("rdkafka admin", async move { drop(sender.send(run(operation).await)) });
        self.tasks.borrow_mut().push(task);
        Box::pin(async { receiver.await.map_err(|_| KafkaError::Canceled)?.map_err(KafkaError::AdminOp) })
    }
}

/// One call of an [`AdminClient`].
struct Operation {
    host: Host,
    admin: Rc<Admin>,
    options: AdminOptions,
    deadline: Time,
    broker_timeout_ms: i32,
}

impl Operation {
    fn remaining(&self) -> Duration {
        self.deadline.max(self.host.now()) - self.host.now()
    }

    /// Sends a request to `recipient`, unless the options name a broker.
    async fn call(&self, recipient: Recipient, request: impl Into<Request>) -> Outcome<Response> {
        let recipient = self.options.broker_id.map_or(recipient, Recipient::Broker);
        let request = request.into();
        self.admin.call_once(EventId::ROOT, recipient, &request, self.remaining()).await.map_err(request_error_code)
    }

    async fn delete_records(&self, leader: i32, partition: Partition, offset: i64) -> Outcome<i64> {
        let entry = DeleteRecordsPartition::default().with_partition_index(partition.index).with_offset(offset);
        let topic =
            DeleteRecordsTopic::default().with_name(topic_name(partition.topic.as_str())).with_partitions(vec![entry]);
        let request = DeleteRecordsRequest::default().with_topics(vec![topic]).with_timeout_ms(self.broker_timeout_ms);
        let Response::DeleteRecords(response) = self.call(Recipient::Broker(leader), request).await? else {
            return Err(RDKafkaErrorCode::BadMessage);
        };
        let result = response.topics.iter().flat_map(|topic| &topic.partitions).next();
        let result = result.ok_or(RDKafkaErrorCode::BadMessage)?;
        result_for(result.low_watermark, result.error_code).map_err(|(_, code)| code)
    }
}

/// Pairs `subject` with the error that a broker returned for it, if any.
fn result_for<T>(subject: T, error_code: i16) -> Result<T, (T, RDKafkaErrorCode)> {
    if error_code == 0 { Ok(subject) } else { Err((subject, RDKafkaErrorCode::from_code(error_code.into()))) }
}

fn text(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

fn topic_name(name: &str) -> TopicName {
    TopicName(text(name))
}

/// Options for an admin operation.
#[derive(Clone, Copy, Debug, Default)]
pub struct AdminOptions {
    request_timeout: Option<Timeout>,
    operation_timeout: Option<Timeout>,
    validate_only: bool,
    broker_id: Option<i32>,
}

impl AdminOptions {
    /// Creates the default options.
    pub fn new() -> AdminOptions {
        AdminOptions::default()
    }

    /// Sets how long the whole operation may take. The default is `socket.timeout.ms`.
    #[must_use]
    pub fn request_timeout<T: Into<Timeout>>(self, timeout: Option<T>) -> AdminOptions {
        AdminOptions { request_timeout: timeout.map(Into::into), ..self }
    }

    /// Sets how long the broker waits for the change to take effect. The default is `socket.timeout.ms`.
    #[must_use]
    pub fn operation_timeout<T: Into<Timeout>>(self, timeout: Option<T>) -> AdminOptions {
        AdminOptions { operation_timeout: timeout.map(Into::into), ..self }
    }

    /// Makes the broker check new topics, partitions or settings without applying them.
    #[must_use]
    pub fn validate_only(self, validate_only: bool) -> AdminOptions {
        AdminOptions { validate_only, ..self }
    }

    /// Sends the request to this broker instead of the one that is responsible.
    #[must_use]
    pub fn broker_id<T: Into<Option<i32>>>(self, broker_id: T) -> AdminOptions {
        AdminOptions { broker_id: broker_id.into(), ..self }
    }
}
