//! The context and the metadata requests that producers, consumers and admin clients share.

use std::cell::LazyCell;
use std::error::Error;
use std::rc::Rc;
use std::sync::Arc;

use ::client::{Admin, OffsetSpec};
use send_wrapper::SendWrapper;
use trace::{EventId, Name, Partition};

use super::blocking::block_on;
pub(super) use super::bootstrap::bootstrap;
use super::config::{ClientConfig, RDKafkaLogLevel};
use super::error::{KafkaError, KafkaResult, RDKafkaErrorCode, client_error_code};
use super::events::Events;
use super::groups::GroupList;
use super::metadata::Metadata;
use super::node;
use super::settings::{Role, to_java_settings};
use super::statistics::Statistics;
use super::util::Timeout;

/// Callbacks that are common to all clients. They run while the client is polled.
pub trait ClientContext: Send + Sync {
    /// Enables [`ClientContext::generate_oauth_token`] in rdkafka. Ignored in a simulation.
    const ENABLE_REFRESH_OAUTH_TOKEN: bool = false;

    /// Receives a log line. A simulation logs only failures of connections.
    #[allow(unused_variables)]
    fn log(&self, level: RDKafkaLogLevel, fac: &str, log_message: &str) {}

    /// Receives an error that concerns the whole client, such as a refused connection.
    #[allow(unused_variables)]
    fn error(&self, error: KafkaError, reason: &str) {}

    /// Receives the client's statistics every `statistics.interval.ms`.
    #[allow(unused_variables)]
    fn stats(&self, statistics: Statistics) {}

    /// Receives the statistics as JSON. The default implementation decodes them and calls [`ClientContext::stats`].
    fn stats_raw(&self, statistics: &[u8]) {
        if let Ok(statistics) = serde_json::from_slice(statistics) {
            self.stats(statistics);
        }
    }

    /// Generates a token for `OAUTHBEARER` authentication. Never called in a simulation.
    ///
    /// # Errors
    /// The default implementation always fails.
    #[allow(unused_variables)]
    fn generate_oauth_token(&self, oauthbearer_config: Option<&str>) -> Result<OAuthToken, Box<dyn Error>> {
        Err("this context makes no tokens".into())
    }
}

/// A token for `OAUTHBEARER` authentication.
#[derive(Clone, Debug)]
pub struct OAuthToken {
    /// The token value.
    pub token: String,
    /// The Kafka principal that the token identifies.
    pub principal_name: String,
    /// The expiry time, in milliseconds since the Unix epoch.
    pub lifetime_ms: i64,
}

/// A [`ClientContext`] that uses the default for every callback.
#[derive(Clone, Debug, Default)]
pub struct DefaultClientContext;

impl ClientContext for DefaultClientContext {}

/// The part of a producer, consumer or admin client that holds the context and fetches metadata.
pub struct Client<C: ClientContext = DefaultClientContext> {
    context: Arc<C>,
    admin: SendWrapper<LazyAdmin>,
    events: SendWrapper<Rc<Events>>,
}

/// Connects at the first use, since most producers and consumers never need it.
type LazyAdmin = LazyCell<Rc<Admin>, Box<dyn FnOnce() -> Rc<Admin>>>;

impl<C: ClientContext> Client<C> {
    pub(super) fn new(config: &ClientConfig, context: C) -> KafkaResult<Client<C>> {
        let settings = to_java_settings(&config.sorted_settings(), Role::Admin)?;
        let settings = ::client::ConsumerConfig::from_settings(&settings)
            .map_err(|error| KafkaError::ClientCreation(error.to_string()))?;
        let (host, bootstrap) = (node::host(), bootstrap(config)?);
        let events = SendWrapper::new(Rc::new(Events::new(host.clone(), config)));
        let admin = LazyAdmin::new(Box::new(move || Rc::new(Admin::new(host, bootstrap, settings.client))));
        Ok(Client { context: Arc::new(context), admin: SendWrapper::new(admin), events })
    }

    /// Returns the code and the description of the error that has made the client unusable, if there is one.
    pub fn fatal_error(&self) -> Option<(RDKafkaErrorCode, String)> {
        self.events.fatal_error()
    }

    /// Replaces the SASL credentials, which a simulation does not check.
    ///
    /// # Errors
    /// Never in a simulation.
    pub fn sasl_set_credentials(&self, _username: &str, _password: &str) -> KafkaResult<()> {
        Ok(())
    }

    pub(super) fn events(&self) -> &Rc<Events> {
        &self.events
    }

    /// Returns the context that the client was created with.
    pub fn context(&self) -> &Arc<C> {
        &self.context
    }

    /// Fetches the brokers and the metadata of `topic`, or of all topics for `None`. Blocks.
    ///
    /// # Errors
    /// If no broker responds in time.
    #[track_caller]
    pub fn fetch_metadata<T: Into<Timeout>>(&self, topic: Option<&str>, timeout: T) -> KafkaResult<Metadata> {
        let (names, timeout) = (topic.map(Name::new), timeout.into().duration());
        let description = match &names {
            Some(name) => block_on(self.admin.describe(EventId::ROOT, std::slice::from_ref(name), timeout)),
            None => block_on(self.admin.describe_all(EventId::ROOT, timeout)),
        };
        let description = description.map_err(|error| KafkaError::MetadataFetch(client_error_code(error)))?;
        let all_topics = || description.topics.keys().map(Name::to_string).collect();
        Ok(Metadata::new(&description, &names.map_or_else(all_topics, |name| vec![name.to_string()])))
    }

    /// Fetches a partition's low and high watermarks, which are its earliest and latest offsets. Blocks.
    ///
    /// # Errors
    /// If the partition's leader does not respond in time.
    #[track_caller]
    pub fn fetch_watermarks<T: Into<Timeout>>(
        &self,
        topic: &str,
        partition: i32,
        timeout: T,
    ) -> KafkaResult<(i64, i64)> {
        let (partition, timeout) = (Partition::new(topic, partition), timeout.into().duration());
        let list_offset = async |spec| {
            let listed = self.admin.list_offsets(EventId::ROOT, &[partition], spec, timeout).await;
            let offset = listed.map(|offsets| offsets.get(&partition).copied());
            offset.map_err(|error| KafkaError::MetadataFetch(client_error_code(error)))
        };
        let unknown = KafkaError::MetadataFetch(RDKafkaErrorCode::UnknownPartition);
        block_on(list_offset(OffsetSpec::Earliest))?.zip(block_on(list_offset(OffsetSpec::Latest))?).ok_or(unknown)
    }

    /// Fetches the group with this name and its members, or all groups for `None`. Blocks.
    ///
    /// # Errors
    /// If a broker does not respond in time.
    #[track_caller]
    pub fn fetch_group_list<T: Into<Timeout>>(&self, group: Option<&str>, timeout: T) -> KafkaResult<GroupList> {
        block_on(GroupList::fetch(&self.admin, group, timeout.into().duration())).map_err(KafkaError::GroupListFetch)
    }

    pub(super) fn admin(&self) -> &Rc<Admin> {
        &self.admin
    }
}
