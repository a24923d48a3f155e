//! The context and the metadata requests that producers, consumers and admin clients share.

use std::error::Error;
use std::sync::Arc;

use ::client::{Admin, OffsetSpec};
use host::Address;
use send_wrapper::SendWrapper;
use trace::{EventId, Name, Partition};

use super::blocking::block_on;
use super::config::{ClientConfig, RDKafkaLogLevel};
use super::error::{KafkaError, KafkaResult, RDKafkaErrorCode, client_error_code};
use super::metadata::Metadata;
use super::node;
use super::settings::{Role, to_java_settings};
use super::util::Timeout;

/// Callbacks that are common to all clients. The simulated client calls none of them.
pub trait ClientContext: Send + Sync {
    /// Enables [`ClientContext::generate_oauth_token`] in rdkafka. Ignored in a simulation.
    const ENABLE_REFRESH_OAUTH_TOKEN: bool = false;

    /// Receives a log line. Never called in a simulation.
    #[allow(unused_variables)]
    fn log(&self, level: RDKafkaLogLevel, fac: &str, log_message: &str) {}

    /// Receives a global client error. Never called in a simulation.
    #[allow(unused_variables)]
    fn error(&self, error: KafkaError, reason: &str) {}

    /// Receives client statistics. Never called in a simulation.
    #[allow(unused_variables)]
    fn stats_raw(&self, statistics: &[u8]) {}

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
    admin: SendWrapper<Admin>,
}

/// Parses `bootstrap.servers`, or its alias `metadata.broker.list`.
pub(super) fn bootstrap(config: &ClientConfig) -> KafkaResult<Vec<Address>> {
    const DEFAULT_PORT: u16 = 9092;
    let servers = config.get("bootstrap.servers").or(config.get("metadata.broker.list")).unwrap_or_default();
    let address = |server: &str| {
        let server = server.trim().rsplit("://").next()?;
        let (host, port) = server.rsplit_once(':').unwrap_or((server, ""));
        let port = if port.is_empty() { Some(DEFAULT_PORT) } else { port.parse().ok() };
        port.filter(|_| !host.is_empty()).map(|port| Address::new(host, port))
    };
    let entries = servers.split(',').filter(|server| !server.trim().is_empty());
    let addresses: Option<Vec<Address>> = entries.map(address).collect();
    let invalid = || KafkaError::ClientCreation(format!("`{servers}` is no list of HOST:PORT"));
    addresses.filter(|addresses| !addresses.is_empty()).ok_or_else(invalid)
}

impl<C: ClientContext> Client<C> {
    pub(super) fn new(config: &ClientConfig, context: C) -> KafkaResult<Client<C>> {
        let settings = to_java_settings(&config.sorted_settings(), Role::Admin)?;
        let settings = ::client::ConsumerConfig::from_settings(&settings)
            .map_err(|error| KafkaError::ClientCreation(error.to_string()))?;
        let admin = SendWrapper::new(Admin::new(node::host(), bootstrap(config)?, settings.client));
        Ok(Client { context: Arc::new(context), admin })
    }

    /// Returns the context that the client was created with.
    pub fn context(&self) -> &Arc<C> {
        &self.context
    }

    /// Fetches the brokers and the metadata of `topic`, or of all topics for `None`. Blocks.
    ///
    /// # Errors
    /// If no broker responds in time.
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
    pub fn fetch_watermarks<T: Into<Timeout>>(
        &self,
        topic: &str,
        partition: i32,
        timeout: T,
    ) -> KafkaResult<(i64, i64)> {
        let (partition, timeout) = (Partition::new(topic, partition), timeout.into().duration());
        let list_offset = |spec| {
            let listed = block_on(self.admin.list_offsets(EventId::ROOT, &[partition], spec, timeout));
            let offset = listed.map(|offsets| offsets.get(&partition).copied());
            offset.map_err(|error| KafkaError::MetadataFetch(client_error_code(error)))
        };
        let unknown = KafkaError::MetadataFetch(RDKafkaErrorCode::UnknownPartition);
        list_offset(OffsetSpec::Earliest)?.zip(list_offset(OffsetSpec::Latest)?).ok_or(unknown)
    }

    pub(super) fn admin(&self) -> &Admin {
        &self.admin
    }
}
