//! Defines the parsed sections of a scenario.

use std::collections::BTreeMap;

use indexmap::IndexMap;

use crate::{Bandwidth, Condition, Config, Duration, Latency, Rate, Ratio, Size, Trigger};

/// The schema version of scenarios and plans that this crate reads.
pub const SCHEMA: u32 = 1;

/// The machines and their settings.
#[derive(Clone, Debug, PartialEq)]
pub struct Cluster {
    /// The number of brokers: `broker-1` to `broker-N`.
    pub brokers: u32,
    /// The number of ensemble members: `zk-1` to `zk-N`; 0 in a KRaft cluster.
    pub zookeepers: u32,
    /// The number of KRaft controllers: `controller-1` to `controller-N`; 0 in a ZooKeeper cluster.
    pub controllers: u32,
    /// Whether the first brokers are the controllers (`process.roles=broker,controller`).
    pub combined: bool,
    /// Names of the flaws that are switched on; see [`crate::FLAWS`].
    pub flaws: Vec<String>,
    /// Settings of all brokers and ensemble members.
    pub config: Config,
    /// The delay before a supervisor restarts a broker that exited; `None` if there is no supervisor.
    pub restart: Option<Duration>,
    /// Per-broker racks and settings.
    pub overrides: Vec<BrokerOverride>,
}

/// The nodes that store a cluster's metadata: the ZooKeeper ensemble or the KRaft controllers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MetadataNodes {
    /// The selector for all of them: `zookeepers` or `controllers`.
    pub group: &'static str,
    /// The prefix of their node names, such as `zk` in `zk-1`.
    pub stem: &'static str,
    /// The number of nodes.
    pub count: u32,
}

impl Cluster {
    /// The value of `controllers` that selects combined mode.
    pub const COMBINED: &str = "combined";

    /// The number of brokers that are also controllers in combined mode: the first three, or all if there are fewer.
    pub fn controllers_among(brokers: u32) -> u32 {
        brokers.min(3)
    }

    /// Whether brokers behave like this version of Kafka or a later one, by `inter.broker.protocol.version`.
    pub fn is_at_least(&self, major: u32, minor: u32) -> bool {
        Cluster::has_version(&self.config, major, minor)
    }

    /// Whether a broker with these settings behaves like this version of Kafka or a later one.
    pub(crate) fn has_version(config: &Config, major: u32, minor: u32) -> bool {
        let version = config.text("inter.broker.protocol.version").unwrap_or_default();
        version.split('.').filter_map(|part| part.parse::<u32>().ok()).ge([major, minor])
    }

    /// The members of the ZooKeeper ensemble, or KRaft's controllers. A queue broker has none.
    pub fn metadata_nodes(&self) -> MetadataNodes {
        match self.controllers {
            0 => MetadataNodes { group: "zookeepers", stem: "zk", count: self.zookeepers },
            count if self.combined => MetadataNodes { group: "controllers", stem: "broker", count },
            count => MetadataNodes { group: "controllers", stem: "controller", count },
        }
    }
}

/// The rack and settings of a single broker.
#[derive(Clone, Debug, PartialEq)]
pub struct BrokerOverride {
    /// The broker's id, from 1.
    pub id: u32,
    /// The value of `broker.rack`.
    pub rack: Option<String>,
    /// Settings that override the cluster's.
    pub config: Config,
}

/// The internal topic for groups and their offsets. A scenario may declare it, mainly to assign its replicas.
pub const OFFSETS_TOPIC: &str = "__consumer_offsets";

/// The internal topic for the state of transactions. A scenario may declare it, like [`OFFSETS_TOPIC`].
pub const TRANSACTIONS_TOPIC: &str = "__transaction_state";

/// The internal topic for the state of share groups. A scenario may declare it, like [`OFFSETS_TOPIC`].
pub const SHARE_STATE_TOPIC: &str = "__share_group_state";

/// A topic, created before the clients start.
#[derive(Clone, Debug, PartialEq)]
pub struct Topic {
    /// The name, which is unique in the scenario.
    pub name: String,
    /// The initial number of partitions.
    pub partitions: u32,
    /// The replication factor; the smallest one if the assignment is uneven.
    pub replication: u32,
    /// The replicas of each partition by broker id, preferred leader first. If `None`, the controller assigns them.
    pub assignment: Option<Vec<Vec<u32>>>,
    /// The topic-level settings.
    pub config: Config,
}

/// A service that writes records.
#[derive(Clone, Debug, PartialEq)]
pub struct Producer {
    /// The service's name. Its nodes are `NAME-0`, `NAME-1` and so on.
    pub name: String,
    /// The number of nodes.
    pub count: u32,
    /// The topic to write to, or the queue or exchange. With `direct`, the name of the called service.
    pub topic: String,
    /// The consumer to call directly, without a broker, as a baseline for comparison.
    pub direct: Option<String>,
    /// How often each node sends a record, with constant spacing.
    pub rate: Rate,
    /// The number of distinct keys; 0 if the records have no key.
    pub keys: u32,
    /// The template of a key: `{k}` is its number, below `keys`.
    pub key: String,
    /// The content of the values.
    pub payload: Payload,
    /// `None` if the producer is not transactional.
    pub transactions: Option<Transactions>,
    /// Whether the service sends a record again after Kafka's producer reported it as failed.
    pub resends: bool,
    /// The settings of Kafka's producer.
    pub config: Config,
}

/// The transaction pattern of a producer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Transactions {
    /// The number of records per transaction.
    pub records: u32,
    /// The share of transactions that the producer aborts on purpose.
    pub aborted: Ratio,
}

/// The content of a producer's values. In templates, `{n}` is the record's number at its node (from 0), `{key}` its
/// key, `{k}` the key's number and `{client}` the node's name.
#[derive(Clone, Debug, PartialEq)]
pub enum Payload {
    /// Filler of this size.
    Bytes(Size),
    /// A string template.
    Template(String),
    /// A JSON object whose values are string templates.
    Fields(IndexMap<String, String>),
}

/// A service that reads records. A `[[processor]]` is a consumer with an [`Output`].
#[derive(Clone, Debug, PartialEq)]
pub struct Consumer {
    /// The service's name. Its nodes are `NAME-0`, `NAME-1` and so on.
    pub name: String,
    /// The initial number of nodes.
    pub count: u32,
    /// The consumer group or share group; see [`crate::Plan::share_group`]. Without one, each node reads every partition.
    pub group: Option<String>,
    /// The topics or queues to read. With `pattern`, the scenario's topics that match it.
    pub topics: Vec<String>,
    /// The subscription pattern, in which `.*` matches any text.
    pub pattern: Option<String>,
    /// The processing time of one record.
    pub process: Duration,
    /// The point at which offsets are committed.
    pub commit: Commit,
    /// The delay before a supervisor restarts a process that exited, such as a fenced static member; `None` for never.
    pub restart: Option<Duration>,
    /// The output, if the service is a processor.
    pub output: Option<Output>,
    /// The settings of Kafka's consumer.
    pub config: Config,
}

/// The output of a processor: one record for each input record.
#[derive(Clone, Debug, PartialEq)]
pub struct Output {
    /// The topic to write to.
    pub to: String,
    /// Whether output records and consumed offsets are committed atomically, in transactions.
    pub exactly_once: bool,
    /// The settings of the processor's producer.
    pub config: Config,
}

/// The point at which a consumer commits its offsets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Commit {
    /// Never: the only mode without a group.
    #[default]
    None,
    /// After processing the polled records.
    AfterProcessing,
    /// Before processing the polled records.
    BeforeProcessing,
    /// Periodically during poll (`enable.auto.commit`).
    Auto,
}

impl Commit {
    /// Every mode with its name.
    pub const NAMES: [(&'static str, Commit); 4] = [
        ("none", Commit::None),
        ("after-processing", Commit::AfterProcessing),
        ("before-processing", Commit::BeforeProcessing),
        ("auto", Commit::Auto),
    ];
}

/// The properties of all links, unless a fault overrides them.
#[derive(Clone, Debug, PartialEq)]
pub struct Network {
    /// The latency of a frame.
    pub latency: Latency,
    /// The capacity of a link; `None` for unlimited.
    pub bandwidth: Option<Bandwidth>,
    /// The share of frames that is lost and retransmitted.
    pub loss: Ratio,
}

/// The properties of all disks, unless a fault overrides them.
#[derive(Clone, Debug, PartialEq)]
pub struct Disk {
    /// The latency of a sync.
    pub sync: Latency,
}

/// The duration of each phase of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Phases {
    /// The first phase, without faults.
    pub warmup: Duration,
    /// The phase with faults, whose times count from its start.
    pub chaos: Duration,
    /// The recovery phase. Faults are healed at its start, and liveness deadlines run.
    pub settle: Duration,
}

/// The live core: the nodes that are healed when settle begins.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Core {
    /// All nodes.
    #[default]
    All,
    /// A random majority of the metadata nodes and of the brokers, drawn per seed. A plan lists them as `Nodes`.
    Random,
    /// These machines, and the links between them and to clients. Faults on other nodes are never healed.
    Nodes(Vec<String>),
}

impl Phases {
    /// The start of chaos, from the start of the run.
    pub fn chaos_starts(&self) -> Duration {
        self.warmup
    }

    /// The start of settle, from the start of the run.
    pub fn settle_starts(&self) -> Duration {
        self.warmup.plus(self.chaos)
    }

    /// The time at which producers stop: halfway through settle.
    pub fn producers_stop(&self) -> Duration {
        self.settle_starts().plus(Duration::from_nanos(self.settle.nanos() / 2))
    }

    /// The total duration of the run.
    pub fn end(&self) -> Duration {
        self.settle_starts().plus(self.settle)
    }
}

/// Reseeds all random streams at a point in time. Until then, the run equals the one without the reseed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reseed {
    /// The time from the start of chaos.
    pub at: Duration,
    /// The new seed.
    pub seed: u64,
    /// Whether faults still start after the reseed.
    pub faults: bool,
}

/// A comment from the scenario's author, shown when its trigger fires.
#[derive(Clone, Debug, PartialEq)]
pub struct Note {
    /// The time or condition at which the note is shown.
    pub trigger: Trigger,
    /// The text by language code; always includes `en`.
    pub text: BTreeMap<String, String>,
}

/// The expectations by which a run passes or fails.
#[derive(Clone, Debug, PartialEq)]
pub struct Expect {
    /// `default`, slugs of oracles, and `-slug` to leave one out; see [`Expect::oracles`].
    pub always: Vec<String>,
    /// Conditions that must never hold.
    pub never: Vec<Condition>,
    /// Marks that a sweep should reach.
    pub sometimes: Vec<String>,
    /// Anomalies that this configuration legally permits.
    pub allow: Vec<String>,
    /// Conditions that must hold in the end.
    pub eventually: Vec<Eventually>,
    /// Violations that must all occur; any other fails the run.
    pub violation: Vec<String>,
    /// The effects of an input that no check covers, which each result lists.
    pub unchecked: Vec<String>,
}

/// A condition that must become true during settle.
#[derive(Clone, Debug, PartialEq)]
pub struct Eventually {
    /// The condition to wait for.
    pub that: Condition,
    /// The deadline, from the start of settle.
    pub within: Duration,
}

impl Expect {
    /// The oracles that `always` names explicitly.
    pub fn named_oracles(&self) -> impl Iterator<Item = &str> {
        self.always.iter().map(String::as_str).filter(|entry| *entry != "default" && !entry.starts_with('-'))
    }

    /// The slugs of the oracles that judge a run of Kafka, in catalogue order: `default` is every implemented one.
    /// [`Plan::oracles`](crate::Plan::oracles) serves any system.
    pub fn oracles(&self) -> Vec<&'static str> {
        self.oracles_among(crate::ORACLES)
    }
}

impl Cluster {
    /// The default of [`Cluster::restart`].
    pub const RESTART: Duration = Duration::from_secs(2);

    /// The settings of broker `id`: the cluster's broker settings, overridden by its own.
    pub fn broker_config(&self, id: u32) -> Config {
        let common = self.config.only(crate::Scope::Broker);
        match self.overrides.iter().find(|broker| broker.id == id) {
            Some(broker) => broker.config.over(&common),
            None => common,
        }
    }

    /// How many log directories each broker has.
    pub fn log_dirs(&self) -> u32 {
        let paths = self.config.only(crate::Scope::Broker).text("log.dirs").unwrap_or_default();
        paths.split(',').filter(|path| !path.trim().is_empty()).count().max(1) as u32
    }

    /// The rack of broker `id`.
    pub fn rack(&self, id: u32) -> Option<&str> {
        self.overrides.iter().find(|broker| broker.id == id)?.rack.as_deref()
    }
}

/// Whether the topic is one of Kafka's internal topics.
pub fn is_internal(topic: &str) -> bool {
    [OFFSETS_TOPIC, TRANSACTIONS_TOPIC, SHARE_STATE_TOPIC].contains(&topic)
}

impl Topic {
    /// Whether this is one of Kafka's internal topics.
    pub fn is_internal(&self) -> bool {
        is_internal(&self.name)
    }

    /// The topic's settings, with the cluster's equivalents filled in for unset ones.
    pub fn effective_config(&self, cluster: &Cluster) -> Config {
        self.config.over_broker(&cluster.config)
    }
}

impl Consumer {
    /// The default delay before a processor that exited is restarted, such as one whose `transactional.id` was fenced.
    pub const RESTART: Duration = Duration::from_secs(1);
}

impl Producer {
    /// Whether the producer is idempotent; see [`is_idempotent`].
    pub fn idempotent(&self) -> bool {
        is_idempotent(&self.config)
    }
}

/// Whether a producer with these settings is idempotent. As in Kafka, conflicting settings disable idempotence unless
/// it is enabled explicitly.
pub fn is_idempotent(config: &Config) -> bool {
    let is_compatible = config.text("acks").as_deref() == Some("all")
        && config.integer("max.in.flight.requests.per.connection") <= 5
        && config.integer("retries") > 0;
    config.boolean("enable.idempotence") && (is_compatible || config.gives("enable.idempotence"))
}
