//! What a scenario says, once read.

use std::collections::BTreeMap;

use indexmap::IndexMap;

use crate::{Bandwidth, Condition, Config, Distribution, Duration, Latency, Range, Rate, Ratio, Size, Trigger};

/// The schema version of scenarios and plans that this crate reads.
pub const SCHEMA: u32 = 1;

/// The machines and their settings.
#[derive(Clone, Debug, PartialEq)]
pub struct Cluster {
    /// How many brokers: `broker-1` to `broker-N`.
    pub brokers: u32,
    /// How many ensemble members: `zk-1` to `zk-N`; none in a KRaft cluster.
    pub zookeepers: u32,
    /// How many KRaft controllers: `controller-1` to `controller-N`; none in a ZooKeeper cluster.
    pub controllers: u32,
    /// Whether the first brokers are the controllers (`process.roles=broker,controller`).
    pub combined: bool,
    /// Names of the flaws that are switched on; see [`crate::FLAWS`].
    pub flaws: Vec<String>,
    /// Settings of all brokers and ensemble members.
    pub config: Config,
    /// How long after a broker's process gave up its supervisor starts it again; none if there is no supervisor.
    pub restart: Option<Duration>,
    /// What single brokers have otherwise.
    pub overrides: Vec<BrokerOverride>,
}

/// The machines that keep a cluster's metadata.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Keepers {
    /// What selectors call them all.
    pub group: &'static str,
    /// What their names begin with.
    pub stem: &'static str,
    /// How many there are.
    pub count: u32,
}

impl Cluster {
    /// What `controllers` says if brokers do that work as well.
    pub const COMBINED: &str = "combined";

    /// How many of so many brokers are controllers as well: the first three, or all if there are fewer.
    pub fn controllers_among(brokers: u32) -> u32 {
        brokers.min(3)
    }

    /// Whether brokers behave like this version of Kafka or a later one, by `inter.broker.protocol.version`.
    pub fn is_at_least(&self, major: u32, minor: u32) -> bool {
        let version = self.config.text("inter.broker.protocol.version").unwrap_or_default();
        version.split('.').filter_map(|part| part.parse::<u32>().ok()).ge([major, minor])
    }

    /// The members of the ZooKeeper ensemble, or KRaft's controllers.
    pub fn keepers(&self) -> Keepers {
        match self.controllers {
            0 => Keepers { group: "zookeepers", stem: "zk", count: self.zookeepers },
            count if self.combined => Keepers { group: "controllers", stem: "broker", count },
            count => Keepers { group: "controllers", stem: "controller", count },
        }
    }
}

/// What one broker has otherwise than the rest.
#[derive(Clone, Debug, PartialEq)]
pub struct BrokerOverride {
    /// The broker's id, from 1.
    pub id: u32,
    /// Its rack.
    pub rack: Option<String>,
    /// Its settings.
    pub config: Config,
}

/// The brokers' own topic, in which groups and their offsets are. A scenario may declare it, above all to say where its replicas are.
pub const OFFSETS_TOPIC: &str = "__consumer_offsets";

/// The brokers' own topic for the state of transactions. A scenario may declare it, like [`OFFSETS_TOPIC`].
pub const TRANSACTIONS_TOPIC: &str = "__transaction_state";

/// A topic, created before the clients start.
#[derive(Clone, Debug, PartialEq)]
pub struct Topic {
    /// Its name.
    pub name: String,
    /// How many partitions.
    pub partitions: u32,
    /// How many replicas each; the fewest, if the assignment gives some partitions more.
    pub replication: u32,
    /// The replicas of each partition by broker id, preferred leader first; otherwise the controller places them.
    pub assignment: Option<Vec<Vec<u32>>>,
    /// Its settings.
    pub config: Config,
}

/// A service that writes.
#[derive(Clone, Debug, PartialEq)]
pub struct Producer {
    /// Its name; its nodes are `NAME-0` and so on.
    pub name: String,
    /// How many nodes.
    pub count: u32,
    /// Where it writes. One that calls a service directly has that service's name here.
    pub topic: String,
    /// The consumer that it calls itself, with no broker in between, for comparison.
    pub direct: Option<String>,
    /// How often each node sends a record, with constant spacing.
    pub rate: Rate,
    /// How many different keys.
    pub keys: u32,
    /// A key's text: `{k}` is its number, below `keys`.
    pub key: String,
    /// What it writes.
    pub payload: Payload,
    /// How it works in transactions, if it does.
    pub transactions: Option<Transactions>,
    /// Whether it sends a record again that Kafka's producer gave up.
    pub resends: bool,
    /// Its settings.
    pub config: Config,
}

/// How a producer works in transactions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Transactions {
    /// How many records go into one.
    pub records: u32,
    /// Which share of them it aborts by itself.
    pub aborted: Ratio,
}

/// What a producer writes. In texts, `{n}` is the record's number from 0 at its node, `{key}` its key,
/// `{k}` the key's number and `{client}` the node's name.
#[derive(Clone, Debug, PartialEq)]
pub enum Payload {
    /// So many bytes of filler.
    Bytes(Size),
    /// A text.
    Template(String),
    /// A JSON object of texts.
    Fields(IndexMap<String, String>),
}

/// A service that reads. One that also writes what it makes of it has an [`Output`]: `[[processor]]`.
#[derive(Clone, Debug, PartialEq)]
pub struct Consumer {
    /// Its name; its nodes are `NAME-0` and so on.
    pub name: String,
    /// How many nodes.
    pub count: u32,
    /// Its group; without one, each node reads every partition by itself.
    pub group: Option<String>,
    /// What it reads: with a pattern, the scenario's topics that match.
    pub topics: Vec<String>,
    /// What the names of its topics look like; `.*` in it stands for any text.
    pub pattern: Option<String>,
    /// How long it works on a record.
    pub process: Duration,
    /// When it commits.
    pub commit: Commit,
    /// How long after a process gave up (another has its `group.instance.id`) its supervisor starts it again; else never.
    pub restart: Option<Duration>,
    /// What it makes of the records.
    pub output: Option<Output>,
    /// Its settings.
    pub config: Config,
}

/// What a service makes of what it reads: one record of each.
#[derive(Clone, Debug, PartialEq)]
pub struct Output {
    /// Where it writes.
    pub to: String,
    /// Whether in transactions: then what it writes and how far it has read count together, or not at all.
    pub exactly_once: bool,
    /// Its producer's settings.
    pub config: Config,
}

/// When a consumer commits its offsets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Commit {
    /// Never: the only mode without a group.
    #[default]
    None,
    /// After it processed the polled records.
    AfterProcessing,
    /// Before it processes them.
    BeforeProcessing,
    /// By the client's timer, at poll.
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

/// All links, unless a fault says otherwise.
#[derive(Clone, Debug, PartialEq)]
pub struct Network {
    /// How long a frame takes.
    pub latency: Latency,
    /// How much a link carries; unlimited by default.
    pub bandwidth: Option<Bandwidth>,
    /// Which share of frames is lost, and sent again.
    pub loss: Ratio,
}

/// All disks.
#[derive(Clone, Debug, PartialEq)]
pub struct Disk {
    /// How long a sync takes.
    pub sync: Latency,
}

/// How long each part of a run is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Phases {
    /// No faults yet.
    pub warmup: Duration,
    /// Faults; their times count from its start.
    pub chaos: Duration,
    /// All is healed at its start; the liveness clock runs.
    pub settle: Duration,
}

/// What is healed when settle begins.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Core {
    /// Everything.
    #[default]
    All,
    /// A quorum of ensemble members and of brokers that each seed draws; a plan names them.
    Random,
    /// These machines, and the links between them and to clients; faults that touch others last for ever.
    Nodes(Vec<String>),
}

impl Phases {
    /// When chaos starts, from the start of the run.
    pub fn chaos_starts(&self) -> Duration {
        self.warmup
    }

    /// When settle starts, from the start of the run.
    pub fn settle_starts(&self) -> Duration {
        self.warmup.plus(self.chaos)
    }

    /// When producers stop: half of settle.
    pub fn producers_stop(&self) -> Duration {
        self.settle_starts().plus(Duration::from_nanos(self.settle.nanos() / 2))
    }

    /// When the run ends.
    pub fn end(&self) -> Duration {
        self.settle_starts().plus(self.settle)
    }
}

/// Faults that are drawn per seed.
#[derive(Clone, Debug, PartialEq)]
pub struct Chaos {
    /// How many kinds of fault a seed gets.
    pub kinds: Range,
    /// How long between two faults.
    pub gap: Distribution,
    /// How many nodes of each group may be down at once.
    pub max_down: BTreeMap<String, u32>,
    /// How often each kind is drawn, relative to the others.
    pub weights: BTreeMap<String, u32>,
    /// Settings that are drawn: path to range, as written.
    pub vary: BTreeMap<String, String>,
    /// Whether disk faults may destroy every copy; then safety alone is judged, not liveness.
    pub unrestricted: bool,
    /// Whether buggify marks are switched on; see [`crate::BUGGIFY`].
    pub buggify: bool,
    /// Whether a power loss may hit all brokers, or the whole ensemble, at once, whatever `max_down` says.
    pub correlated: bool,
}

/// The same scenario with other settings.
#[derive(Clone, Debug, PartialEq)]
pub struct Variant {
    /// Its name.
    pub name: String,
    /// What it sets: path to value, as TOML.
    pub set: BTreeMap<String, String>,
}

/// All randomness is drawn again from a moment on: up to it, the run is the one without.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reseed {
    /// When, from the start of chaos.
    pub at: Duration,
    /// What decides the new numbers.
    pub seed: u64,
    /// Whether faults begin after it.
    pub faults: bool,
}

/// An explanation for people, shown when its trigger fires.
#[derive(Clone, Debug, PartialEq)]
pub struct Note {
    /// When it is shown.
    pub trigger: Trigger,
    /// Its text by language code; always has `en`.
    pub text: BTreeMap<String, String>,
}

/// What a run must and may show.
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
    /// Violations that must all fire; any other fails the run.
    pub violation: Vec<String>,
}

/// A condition that must turn true.
#[derive(Clone, Debug, PartialEq)]
pub struct Eventually {
    /// What must hold.
    pub that: Condition,
    /// By when, from the start of settle.
    pub within: Duration,
}

impl Expect {
    /// The oracles that `always` names one by one.
    pub fn named_oracles(&self) -> impl Iterator<Item = &str> {
        self.always.iter().map(String::as_str).filter(|entry| *entry != "default" && !entry.starts_with('-'))
    }

    /// The slugs of the oracles that judge the run, in catalogue order: `default` is every implemented one.
    pub fn oracles(&self) -> Vec<&'static str> {
        let mut chosen = Vec::new();
        for oracle in crate::ORACLES {
            let named = |slug: &str| self.always.iter().any(|entry| entry == slug);
            let included = (named("default") && oracle.implemented) || named(oracle.slug);
            if included && !named(&format!("-{}", oracle.slug)) {
                chosen.push(oracle.slug);
            }
        }
        chosen
    }
}

impl Cluster {
    /// How soon supervisors start a broker again, if the scenario does not say.
    pub const RESTART: Duration = Duration::from_secs(2);

    /// The settings of broker `id`: the cluster's (without those of the ensemble), and its own over them.
    pub fn broker_config(&self, id: u32) -> Config {
        let common = self.config.only(crate::Scope::Broker);
        match self.overrides.iter().find(|broker| broker.id == id) {
            Some(broker) => broker.config.over(&common),
            None => common,
        }
    }

    /// How many log directories each broker has.
    pub fn log_dirs(&self) -> u32 {
        let named = self.config.only(crate::Scope::Broker).text("log.dirs").unwrap_or_default();
        named.split(',').filter(|path| !path.trim().is_empty()).count().max(1) as u32
    }

    /// The rack of broker `id`.
    pub fn rack(&self, id: u32) -> Option<&str> {
        self.overrides.iter().find(|broker| broker.id == id)?.rack.as_deref()
    }
}

/// Whether the topic of this name belongs to the brokers.
pub(crate) fn is_internal(topic: &str) -> bool {
    topic == OFFSETS_TOPIC || topic == TRANSACTIONS_TOPIC
}

impl Topic {
    /// Whether it belongs to the brokers.
    pub fn is_internal(&self) -> bool {
        is_internal(&self.name)
    }

    /// The topic's settings, with those that the cluster gives in their place.
    pub fn effective_config(&self, cluster: &Cluster) -> Config {
        self.config.over_broker(&cluster.config)
    }
}

impl Consumer {
    /// How soon a supervisor starts a processor again that gave up, such as one whose `transactional.id` another has taken over.
    pub const RESTART: Duration = Duration::from_secs(1);
}

impl Producer {
    /// Whether it runs with idempotence; see [`is_idempotent`].
    pub fn idempotent(&self) -> bool {
        is_idempotent(&self.config)
    }
}

/// Whether a producer with these settings runs with idempotence: as in Kafka, the default (on) yields to settings that conflict with it.
pub fn is_idempotent(config: &Config) -> bool {
    let fits = config.text("acks").as_deref() == Some("all")
        && config.integer("max.in.flight.requests.per.connection") <= 5
        && config.integer("retries") > 0;
    config.boolean("enable.idempotence") && (fits || config.gives("enable.idempotence"))
}
