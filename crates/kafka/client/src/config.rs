//! Client configuration, with Kafka's names and defaults.

use std::collections::BTreeMap;
use std::str::FromStr;
use std::time::Duration;

use trace::Name;
use wire::batch::Compression;

use crate::backoff::Backoff;
use crate::error::ConfigError;
use crate::hash::Partitioner;
use assignor::Strategy;

/// Settings shared by producers, consumers and admin clients.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ClientConfig {
    /// `request.timeout.ms`: the connection is closed when a request times out.
    pub request_timeout: Duration,
    /// `retry.backoff.ms`.
    pub retry_backoff: Duration,
    /// `retry.backoff.max.ms`.
    pub retry_backoff_max: Duration,
    /// `reconnect.backoff.ms`.
    pub reconnect_backoff: Duration,
    /// `reconnect.backoff.max.ms`.
    pub reconnect_backoff_max: Duration,
    /// `socket.connection.setup.timeout.ms`.
    pub connection_setup_timeout: Duration,
    /// `metadata.max.age.ms`.
    pub metadata_max_age: Duration,
    /// `metadata.recovery.strategy=rebootstrap`: falls back to the bootstrap servers when no known broker is reachable
    /// (KIP-899).
    pub rebootstraps: bool,
    /// `allow.auto.create.topics`: whether this client's Metadata requests may create topics.
    pub allow_auto_create_topics: bool,
}

impl Default for ClientConfig {
    fn default() -> Self {
        Self::read(&mut Settings::new(&BTreeMap::new())).expect("defaults are valid")
    }
}

impl ClientConfig {
    pub(crate) fn retry_policy(&self) -> Backoff {
        Backoff { initial: self.retry_backoff, maximum: self.retry_backoff_max }
    }

    pub(crate) fn reconnect_policy(&self) -> Backoff {
        Backoff { initial: self.reconnect_backoff, maximum: self.reconnect_backoff_max }
    }

    fn read(settings: &mut Settings) -> Result<Self, ConfigError> {
        let strategy: String = settings.get("metadata.recovery.strategy", "none".to_owned(), "")?;
        if !matches!(strategy.as_str(), "none" | "rebootstrap") {
            return Err(value_error("metadata.recovery.strategy", &strategy, "none or rebootstrap"));
        }
        let reconnect_backoff = settings.millis("reconnect.backoff.ms", 50)?;
        // As in Kafka, setting only `reconnect.backoff.ms` disables exponential backoff.
        let default_max =
            if settings.is_set("reconnect.backoff.ms") { reconnect_backoff } else { Duration::from_secs(1) };
        let default_max = u64::try_from(default_max.as_millis()).unwrap_or(u64::MAX);
        Ok(Self {
            request_timeout: settings.millis("request.timeout.ms", 30_000)?,
            retry_backoff: settings.millis("retry.backoff.ms", 100)?,
            retry_backoff_max: settings.millis("retry.backoff.max.ms", 1_000)?,
            reconnect_backoff,
            reconnect_backoff_max: settings.millis("reconnect.backoff.max.ms", default_max)?,
            rebootstraps: strategy == "rebootstrap",
            connection_setup_timeout: settings.millis("socket.connection.setup.timeout.ms", 10_000)?,
            metadata_max_age: settings.millis("metadata.max.age.ms", 300_000)?,
            allow_auto_create_topics: settings.get("allow.auto.create.topics", true, "true or false")?,
        })
    }
}

/// `acks`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Acks {
    /// `0`: the broker sends no response.
    None,
    /// `1`: the leader responds after appending the batch.
    Leader,
    /// `all`: the leader responds once all in-sync replicas have the batch.
    All,
}

impl Acks {
    /// The value on the wire.
    pub(crate) const fn code(self) -> i16 {
        match self {
            Acks::None => 0,
            Acks::Leader => 1,
            Acks::All => -1,
        }
    }
}

impl FromStr for Acks {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        match text {
            "0" => Ok(Acks::None),
            "1" => Ok(Acks::Leader),
            "all" | "-1" => Ok(Acks::All),
            _ => Err(()),
        }
    }
}

/// Producer bugs that can be switched on. All are off by default.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ProducerFlaws {
    /// A batch that the leader rejects as out of order is resent under the next epoch, although it may be in the log.
    /// Java's producer still does this (KIP-360), and so do the services of a scenario.
    pub resends_in_doubt: bool,
    /// When a Metadata response lacks the topic, its sequence numbers restart at 0 without an epoch bump (librdkafka
    /// before 1.9.0).
    pub metadata_blip_resets_sequences: bool,
    /// The buffer memory of a retried batch is never released.
    pub leaks_buffer_memory: bool,
    /// An error such as `NOT_LEADER_OR_FOLLOWER` does not trigger a metadata refresh.
    pub keeps_former_leader: bool,
    /// After a transaction ends, the sequence numbers of lost batches are reused under the same epoch (before KIP-360).
    pub reuses_lost_sequences: bool,
    /// A lost batch does not fail the transaction. Instead of committing, the producer requests a new epoch, which
    /// aborts its writes, and reports a successful commit (librdkafka #3575).
    pub renews_epoch_within_transaction: bool,
}

/// A producer's settings. [`ProducerConfig::default`] has Kafka's defaults.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ProducerConfig {
    /// Settings shared by all clients.
    pub client: ClientConfig,
    /// `acks`.
    pub acks: Acks,
    /// `enable.idempotence`.
    pub enable_idempotence: bool,
    /// `batch.size` in bytes.
    pub batch_size: usize,
    /// `linger.ms`.
    pub linger: Duration,
    /// `compression.type`.
    pub compression: Compression,
    /// `buffer.memory` in bytes.
    pub buffer_memory: usize,
    /// `max.block.ms`.
    pub max_block: Duration,
    /// `max.request.size` in bytes.
    pub max_request_size: usize,
    /// `retries`.
    pub retries: u32,
    /// `delivery.timeout.ms`.
    pub delivery_timeout: Duration,
    /// `max.in.flight.requests.per.connection`.
    pub max_in_flight: usize,
    /// `transactional.id`: makes the producer transactional.
    pub transactional_id: Option<Name>,
    /// `transaction.timeout.ms`.
    pub transaction_timeout: Duration,
    /// librdkafka's `partitioner`.
    pub partitioner: Partitioner,
    /// Whether a batch that gets `MESSAGE_TOO_LARGE` is split, as in Java. librdkafka fails it. Not a Kafka setting.
    pub splits_batches: bool,
    /// The enabled flaws. Not a Kafka setting.
    pub flaws: ProducerFlaws,
}

impl Default for ProducerConfig {
    fn default() -> Self {
        Self::from_settings(&BTreeMap::new()).expect("defaults are valid")
    }
}

impl ProducerConfig {
    /// Parses settings given under Kafka's names, with times in ms. Missing settings get Kafka's defaults.
    ///
    /// # Errors
    /// On an unknown name, an invalid value, or a combination that Kafka also rejects.
    pub fn from_settings(settings: &BTreeMap<String, String>) -> Result<Self, ConfigError> {
        let mut settings = Settings::new(settings);
        let client = ClientConfig::read(&mut settings)?;
        let compression: String = settings.get("compression.type", "none".to_owned(), "")?;
        let compression = Compression::from_name(&compression)
            .ok_or_else(|| value_error("compression.type", &compression, "none, gzip, snappy, lz4 or zstd"))?;
        let linger = settings.millis("linger.ms", 0)?;
        let transactional_id: String = settings.get("transactional.id", String::new(), "a producer's name")?;
        let mut config = Self {
            acks: settings.get("acks", Acks::All, "0, 1 or all")?,
            enable_idempotence: settings.get("enable.idempotence", true, "true or false")?,
            batch_size: settings.number("batch.size", 16_384, 0..=i32::MAX as u64)? as usize,
            linger,
            compression,
            buffer_memory: settings.number("buffer.memory", 33_554_432, 0..=u64::from(u32::MAX))? as usize,
            max_block: settings.millis("max.block.ms", 60_000)?,
            max_request_size: settings.number("max.request.size", 1_048_576, 0..=i32::MAX as u64)? as usize,
            retries: settings.number("retries", i32::MAX as u64, 0..=i32::MAX as u64)? as u32,
            delivery_timeout: settings.millis("delivery.timeout.ms", 120_000)?,
            max_in_flight: settings.number("max.in.flight.requests.per.connection", 5, 1..=i32::MAX as u64)? as usize,
            partitioner: settings.get("partitioner", Partitioner::Murmur2, "murmur2_random or consistent_random")?,
            splits_batches: true,
            transactional_id: (!transactional_id.is_empty()).then(|| Name::new(&transactional_id)),
            transaction_timeout: settings.millis("transaction.timeout.ms", 60_000)?,
            flaws: ProducerFlaws::default(),
            client,
        };
        resolve_idempotence(&mut config, &settings)?;
        if config.transactional_id.is_some() && !config.enable_idempotence {
            return Err(ConfigError::Conflict("transactional.id needs enable.idempotence, and acks=all"));
        }
        resolve_delivery_timeout(&mut config, &settings)?;
        settings.reject_unknown()?;
        Ok(config)
    }
}

/// Disables idempotence if another setting rules it out. If it was enabled explicitly, that is an error (KIP-679).
fn resolve_idempotence(config: &mut ProducerConfig, settings: &Settings) -> Result<(), ConfigError> {
    let supports_idempotence = config.acks == Acks::All && config.retries > 0 && config.max_in_flight <= 5;
    if config.enable_idempotence && !supports_idempotence {
        if settings.is_set("enable.idempotence") {
            return Err(ConfigError::Conflict(
                "enable.idempotence needs acks=all, retries > 0 and max.in.flight.requests.per.connection <= 5",
            ));
        }
        config.enable_idempotence = false;
    }
    Ok(())
}

/// The delivery timeout must cover `linger.ms` and one request. As in Kafka, the default is raised to fit, and a
/// shorter explicit value is an error.
fn resolve_delivery_timeout(config: &mut ProducerConfig, settings: &Settings) -> Result<(), ConfigError> {
    let min_timeout = config.linger + config.client.request_timeout;
    if config.delivery_timeout < min_timeout {
        if settings.is_set("delivery.timeout.ms") {
            return Err(ConfigError::Conflict("delivery.timeout.ms must be at least linger.ms + request.timeout.ms"));
        }
        config.delivery_timeout = min_timeout;
    }
    Ok(())
}

/// `auto.offset.reset`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OffsetReset {
    /// Reset to the log start offset.
    Earliest,
    /// Reset to the end of the log.
    Latest,
    /// Do not reset: the partition stops with an error.
    None,
}

impl FromStr for OffsetReset {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        match text {
            "earliest" => Ok(OffsetReset::Earliest),
            "latest" => Ok(OffsetReset::Latest),
            "none" => Ok(OffsetReset::None),
            _ => Err(()),
        }
    }
}

/// `isolation.level`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Isolation {
    /// All records below the high watermark.
    ReadUncommitted,
    /// Records below the last stable offset, except those of aborted transactions.
    ReadCommitted,
}

impl Isolation {
    /// The value on the wire.
    pub(crate) const fn code(self) -> i8 {
        match self {
            Isolation::ReadUncommitted => 0,
            Isolation::ReadCommitted => 1,
        }
    }
}

impl FromStr for Isolation {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        match text {
            "read_uncommitted" => Ok(Isolation::ReadUncommitted),
            "read_committed" => Ok(Isolation::ReadCommitted),
            _ => Err(()),
        }
    }
}

/// Historical consumer bugs that can be switched on. All are off by default.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ConsumerFlaws {
    /// The sticky assignors accept the owned partitions of a member that missed a generation (KAFKA-12983, KAFKA-12984,
    /// KAFKA-13419, KAFKA-14639).
    pub sticky_double_ownership: bool,
    /// While the commit before a revocation is in flight, poll keeps returning records of the partitions being revoked
    /// (KAFKA-14196, KAFKA-14024).
    pub fetch_during_revocation_commit: bool,
    /// The offset stored when a partition was revoked is committed when the partition is assigned again (librdkafka
    /// before 1.9.0).
    pub store_offset_after_revoke: bool,
    /// A lost connection resets the position according to `auto.offset.reset` (librdkafka 1.8.0).
    pub reset_on_transient_error: bool,
    /// The lower leader epochs of a recreated topic are ignored as stale (KAFKA-12257).
    pub topic_recreated_same_name: bool,
    /// After a transaction that wrote nothing is aborted, its producer's later records are skipped as aborted
    /// (librdkafka 1.7.0).
    pub aborted_list_misfilter: bool,
}

/// The additional settings of a consumer that belongs to a group.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct GroupConfig {
    /// `group.id`.
    pub id: Name,
    /// `group.instance.id`: static membership (KIP-345).
    pub instance: Option<Name>,
    /// `session.timeout.ms`.
    pub session_timeout: Duration,
    /// `heartbeat.interval.ms`.
    pub heartbeat_interval: Duration,
    /// `max.poll.interval.ms`; also this member's rebalance timeout.
    pub max_poll_interval: Duration,
    /// `auto.commit.interval.ms`; `None` if `enable.auto.commit` is false.
    pub auto_commit: Option<Duration>,
    /// `partition.assignment.strategy`, in order of preference.
    pub strategies: Vec<Strategy>,
}

impl GroupConfig {
    /// Returns `None` without a `group.id`.
    fn read(settings: &mut Settings) -> Result<Option<Self>, ConfigError> {
        let id: String = settings.get("group.id", String::new(), "a group's name")?;
        let instance: String = settings.get("group.instance.id", String::new(), "a member's name")?;
        let enable_auto_commit = settings.get("enable.auto.commit", true, "true or false")?;
        let interval = settings.millis("auto.commit.interval.ms", 5_000)?;
        let strategies: String =
            settings.get("partition.assignment.strategy", "range,cooperative-sticky".to_owned(), "")?;
        let config = Self {
            id: Name::new(&id),
            instance: (!instance.is_empty()).then(|| Name::new(&instance)),
            session_timeout: settings.millis("session.timeout.ms", 45_000)?,
            heartbeat_interval: settings.millis("heartbeat.interval.ms", 3_000)?,
            max_poll_interval: settings.millis("max.poll.interval.ms", 300_000)?,
            auto_commit: enable_auto_commit.then_some(interval),
            strategies: read_strategies(&strategies)?,
        };
        let protocol: String = settings.get("group.protocol", "classic".to_owned(), "")?;
        if protocol != "classic" {
            return Err(value_error("group.protocol", &protocol, "only `classic` is built"));
        }
        if id.is_empty() {
            if enable_auto_commit && settings.is_set("enable.auto.commit") {
                return Err(ConfigError::Conflict("enable.auto.commit needs a group.id"));
            }
            return Ok(None);
        }
        config.check()?;
        Ok(Some(config))
    }

    fn check(&self) -> Result<(), ConfigError> {
        if self.heartbeat_interval >= self.session_timeout {
            return Err(ConfigError::Conflict("heartbeat.interval.ms must be below session.timeout.ms"));
        }
        if self.heartbeat_interval.is_zero() || self.max_poll_interval.is_zero() {
            return Err(ConfigError::Conflict("heartbeat.interval.ms and max.poll.interval.ms must be positive"));
        }
        Ok(())
    }
}

fn read_strategies(text: &str) -> Result<Vec<Strategy>, ConfigError> {
    const EXPECTED: &str = "a list of range, roundrobin, sticky and cooperative-sticky, each at most once";
    let mut strategies: Vec<Strategy> = Vec::new();
    for name in text.split(',').map(str::trim) {
        match name.parse() {
            Ok(strategy) if !strategies.contains(&strategy) => strategies.push(strategy),
            _ => return Err(value_error("partition.assignment.strategy", text, EXPECTED)),
        }
    }
    Ok(strategies)
}

/// A consumer's settings. [`ConsumerConfig::default`] has Kafka's defaults.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ConsumerConfig {
    /// Settings shared by all clients.
    pub client: ClientConfig,
    /// `auto.offset.reset`.
    pub auto_offset_reset: OffsetReset,
    /// `isolation.level`.
    pub isolation: Isolation,
    /// `fetch.min.bytes`.
    pub fetch_min_bytes: i32,
    /// `fetch.max.bytes`.
    pub fetch_max_bytes: i32,
    /// `fetch.max.wait.ms`.
    pub fetch_max_wait: Duration,
    /// `max.partition.fetch.bytes`.
    pub max_partition_fetch_bytes: i32,
    /// `max.poll.records`.
    pub max_poll_records: usize,
    /// `check.crcs`.
    pub check_crcs: bool,
    /// `client.rack`: sent with every fetch (KIP-392).
    pub rack: Option<Name>,
    /// The group settings, if `group.id` is set.
    pub group: Option<GroupConfig>,
    /// The enabled flaws. Not a Kafka setting.
    pub flaws: ConsumerFlaws,
}

impl Default for ConsumerConfig {
    fn default() -> Self {
        Self::from_settings(&BTreeMap::new()).expect("defaults are valid")
    }
}

impl ConsumerConfig {
    /// Parses settings given under Kafka's names, with times in ms. Missing settings get Kafka's defaults.
    ///
    /// # Errors
    /// On an unknown name, an invalid value, or a combination that Kafka also rejects.
    pub fn from_settings(settings: &BTreeMap<String, String>) -> Result<Self, ConfigError> {
        const INT_RANGE: std::ops::RangeInclusive<u64> = 0..=i32::MAX as u64;
        let mut settings = Settings::new(settings);
        let rack: String = settings.get("client.rack", String::new(), "a rack's name")?;
        let config = Self {
            client: ClientConfig::read(&mut settings)?,
            auto_offset_reset: settings.get("auto.offset.reset", OffsetReset::Latest, "earliest, latest or none")?,
            isolation: settings.get(
                "isolation.level",
                Isolation::ReadUncommitted,
                "read_uncommitted or read_committed",
            )?,
            fetch_min_bytes: settings.number("fetch.min.bytes", 1, INT_RANGE)? as i32,
            fetch_max_bytes: settings.number("fetch.max.bytes", 52_428_800, INT_RANGE)? as i32,
            fetch_max_wait: settings.millis("fetch.max.wait.ms", 500)?,
            max_partition_fetch_bytes: settings.number("max.partition.fetch.bytes", 1_048_576, INT_RANGE)? as i32,
            max_poll_records: settings.number("max.poll.records", 500, 1..=i32::MAX as u64)? as usize,
            check_crcs: settings.get("check.crcs", true, "true or false")?,
            rack: (!rack.is_empty()).then(|| Name::new(&rack)),
            group: GroupConfig::read(&mut settings)?,
            flaws: ConsumerFlaws::default(),
        };
        settings.ignore(&["default.api.timeout.ms"]);
        settings.reject_unknown()?;
        Ok(config)
    }
}

/// Parses settings and tracks which names were read, so that the others can be rejected as unknown.
struct Settings<'a> {
    values: &'a BTreeMap<String, String>,
    known_names: Vec<&'static str>,
}

impl<'a> Settings<'a> {
    fn new(values: &'a BTreeMap<String, String>) -> Self {
        Self { values, known_names: Vec::new() }
    }

    fn is_set(&self, name: &str) -> bool {
        self.values.contains_key(name)
    }

    fn get<T: FromStr>(&mut self, name: &'static str, default: T, expected: &'static str) -> Result<T, ConfigError> {
        self.known_names.push(name);
        match self.values.get(name) {
            None => Ok(default),
            Some(value) => value.parse().map_err(|_| value_error(name, value, expected)),
        }
    }

    fn number(
        &mut self,
        name: &'static str,
        default: u64,
        range: std::ops::RangeInclusive<u64>,
    ) -> Result<u64, ConfigError> {
        let number = self.get(name, default, "a whole number, not negative")?;
        if range.contains(&number) { Ok(number) } else { Err(value_error(name, &number.to_string(), "out of range")) }
    }

    fn millis(&mut self, name: &'static str, default: u64) -> Result<Duration, ConfigError> {
        // Kafka uses `Long.MAX_VALUE` for "forever".
        self.number(name, default, 0..=i64::MAX as u64).map(Duration::from_millis)
    }

    fn ignore(&mut self, names: &[&'static str]) {
        self.known_names.extend_from_slice(names);
    }

    fn reject_unknown(&self) -> Result<(), ConfigError> {
        match self.values.keys().find(|name| !self.known_names.contains(&name.as_str())) {
            None => Ok(()),
            Some(name) => Err(ConfigError::Unknown(name.clone())),
        }
    }
}

fn value_error(name: &str, value: &str, expected: &'static str) -> ConfigError {
    ConfigError::Value { name: name.to_owned(), value: value.to_owned(), expected }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
        pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    #[test]
    fn acks_1_disables_default_idempotence_but_conflicts_with_explicit_idempotence() {
        let config = ProducerConfig::from_settings(&settings(&[("acks", "1")])).unwrap();
        assert!(!config.enable_idempotence);
        let explicit = ProducerConfig::from_settings(&settings(&[("acks", "1"), ("enable.idempotence", "true")]));
        assert!(matches!(explicit, Err(ConfigError::Conflict(_))));
        assert!(ProducerConfig::default().enable_idempotence);
    }

    #[test]
    fn transactions_need_idempotence() {
        let config = ProducerConfig::from_settings(&settings(&[("transactional.id", "billing")])).unwrap();
        assert_eq!((config.transactional_id, config.transaction_timeout.as_secs()), (Some(Name::new("billing")), 60));
        let conflict = ProducerConfig::from_settings(&settings(&[("transactional.id", "billing"), ("acks", "1")]));
        assert!(matches!(conflict, Err(ConfigError::Conflict(_))));
    }

    #[test]
    fn an_unknown_setting_is_rejected_with_its_name() {
        let error = ConsumerConfig::from_settings(&settings(&[("fetch.min.byte", "1")])).unwrap_err();
        assert_eq!(error, ConfigError::Unknown("fetch.min.byte".to_owned()));
    }

    #[test]
    fn supported_values_are_accepted_and_an_unknown_codec_is_rejected() {
        let compressed = |name| ProducerConfig::from_settings(&settings(&[("compression.type", name)]));
        assert_eq!(compressed("zstd").map(|config| config.compression), Ok(Compression::Zstd));
        assert!(compressed("zip").is_err());
        assert!(ConsumerConfig::from_settings(&settings(&[("session.timeout.ms", "6000")])).is_ok());
    }

    #[test]
    fn invalid_group_settings_are_rejected() {
        let read = |pairs: &[(&str, &str)]| ConsumerConfig::from_settings(&settings(pairs));
        let conflict = |pairs| matches!(read(pairs), Err(ConfigError::Conflict(_)));
        assert!(
            conflict(&[("group.id", "mail"), ("session.timeout.ms", "3000")]),
            "the session timeout equals the heartbeat interval"
        );
        assert!(conflict(&[("enable.auto.commit", "true")]), "commits need a group");
        for strategies in ["range,range", "", "fair"] {
            assert!(read(&[("group.id", "mail"), ("partition.assignment.strategy", strategies)]).is_err());
        }
        assert!(read(&[("group.protocol", "consumer")]).is_err());
    }

    #[test]
    fn a_group_has_kafkas_defaults() {
        let group = ConsumerConfig::from_settings(&settings(&[("group.id", "mail")])).unwrap().group.unwrap();
        assert_eq!((group.session_timeout.as_secs(), group.heartbeat_interval.as_secs()), (45, 3));
        assert_eq!((group.max_poll_interval.as_secs(), group.auto_commit), (300, Some(Duration::from_secs(5))));
        assert_eq!(group.strategies, [Strategy::Range, Strategy::CooperativeSticky]);
        assert_eq!(ConsumerConfig::default().group, None);
    }

    #[test]
    fn a_too_short_delivery_timeout_is_rejected_if_explicit_and_raised_if_default() {
        let error = ProducerConfig::from_settings(&settings(&[("delivery.timeout.ms", "10000")])).unwrap_err();
        assert!(matches!(error, ConfigError::Conflict(_)));
        let raised = ProducerConfig::from_settings(&settings(&[("request.timeout.ms", "200000")])).unwrap();
        assert_eq!(raised.delivery_timeout, Duration::from_secs(200));
    }
}
