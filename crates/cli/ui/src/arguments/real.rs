//! Defines the arguments of the commands that use real sockets: `serve`, `confirm`, and those that control a served
//! cluster.

use std::path::PathBuf;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, ValueEnum};
use plan::System;
use serve::control::api::TopicRequest;

use super::Changes;
use super::values::{seed, validated_time};
use crate::deployment_files::kafka::SettingsFile;

/// `odradek serve`
#[derive(Args)]
#[command(
    after_help = "The first node listens on the port that you give, and each further node on the next port. ZooKeeper nodes also use their port + 707 and + 1707 to reach each other.\nOnly for Kafka: --properties, --topic, and the options for ZooKeeper and controllers. Only for RabbitMQ: --vhost, --definitions and --management-port."
)]
pub struct Serve {
    /// Run this scenario or plan with its faults in real time, check it as `run` does, and exit.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["system", "vhost", "definitions", "management_port", "user", "tls", "brokers", "zookeepers", "controllers", "node", "port", "zookeeper_port", "controller_port", "bind", "advertise"])]
    pub scenario: Option<PathBuf>,
    /// The scenario's seed; default: 1, or the seed in a plan file.
    #[arg(long, value_parser = seed, requires = "scenario")]
    pub seed: Option<u64>,
    /// Use this variant of the scenario.
    #[arg(long, requires = "scenario")]
    pub variant: Option<String>,
    /// Switch off the scenario's historical bugs, and apply the settings in its [control] table.
    #[arg(long, requires = "scenario")]
    pub without_flaws: bool,
    /// Write the scenario's run to this folder, as `run` does.
    #[arg(long, value_name = "DIR", requires = "scenario")]
    pub out: Option<PathBuf>,
    /// Also print the tables of the scenario's result, and every check.
    #[arg(long, short, requires = "scenario")]
    pub verbose: bool,
    /// The kind of broker.
    #[arg(long, value_parser = system(), default_value = "kafka")]
    pub system: System,
    /// The number of brokers; default: 3, or 2 for ActiveMQ.
    #[arg(long, value_name = "N")]
    pub brokers: Option<u32>,
    /// The number of ZooKeeper nodes; default: 3.
    #[arg(long, value_name = "N")]
    pub zookeepers: Option<u32>,
    /// The number of KRaft controllers, instead of a ZooKeeper ensemble.
    #[arg(long, value_name = "N", conflicts_with_all = ["zookeepers", "zookeeper_port"])]
    pub controllers: Option<u32>,
    /// Run only this node, such as broker-2. Start each other node in its own process, with the same options.
    #[arg(long, value_name = "NAME")]
    pub node: Option<String>,
    /// Keep each node's data in DIR/NODE, and reuse it at the next start. A --scenario always starts empty; default: a temporary folder.
    #[arg(long, value_name = "DIR")]
    pub data: Option<PathBuf>,
    /// The first broker's port, or 0 for any free ports; default: 9092, or 5672 for RabbitMQ and ActiveMQ.
    #[arg(long)]
    pub port: Option<u16>,
    /// The first ZooKeeper node's client port, or 0 for any free ports; default: 2181.
    #[arg(long, value_name = "PORT")]
    pub zookeeper_port: Option<u16>,
    /// The first controller's port, or 0 for any free ports; default: 9192.
    #[arg(long, value_name = "PORT")]
    pub controller_port: Option<u16>,
    /// The first ActiveMQ broker's port for OpenWire, or 0 for any free ports; default: 61616, or free ports if you change --port.
    #[arg(long, value_name = "PORT", conflicts_with = "scenario")]
    pub openwire_port: Option<u16>,
    /// The first ActiveMQ broker's port for STOMP, or 0 for any free ports; default: 61613, or free ports if you change --port.
    #[arg(long, value_name = "PORT", conflicts_with = "scenario")]
    pub stomp_port: Option<u16>,
    /// A virtual host besides `/` (repeatable).
    #[arg(long, value_name = "NAME")]
    pub vhost: Vec<String>,
    /// The first broker's port for RabbitMQ's management API; default: 15672, or free ports if you change --port.
    #[arg(long, value_name = "PORT")]
    pub management_port: Option<u16>,
    /// Import this file of RabbitMQ's definitions before the cluster is ready.
    #[arg(long, value_name = "FILE")]
    pub definitions: Option<PathBuf>,
    /// A user that clients must log in as; on Kafka with SASL PLAIN or SCRAM (repeatable).
    #[arg(long, value_name = "NAME:PASSWORD")]
    pub user: Vec<String>,
    /// Require TLS from clients. Once the cluster is ready, Odradek prints the paths of the CA certificate files.
    #[arg(long, conflicts_with = "node")]
    pub tls: bool,
    /// The address to listen on.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1")]
    pub bind: std::net::IpAddr,
    /// The host that clients should connect to; default: the address to listen on.
    #[arg(long, value_name = "HOST")]
    pub advertise: Option<String>,
    /// Accept commands at this address, such as 127.0.0.1:9190: see `odradek fault`, `state` and `verdict`.
    #[arg(long, value_name = "ADDRESS", conflicts_with = "scenario")]
    pub control: Option<std::net::SocketAddr>,
    /// In every verdict, permit the losses whose signature begins with this, such as lost-write/acked-one (repeatable).
    #[arg(long, value_name = "SIGNATURE", requires = "control")]
    pub allow: Vec<String>,
    /// Change a broker setting, named as in Kafka, rabbitmq.conf or activemq.xml, or ZooKeeper's tickTime, initLimit or syncLimit. With --scenario,
    /// change a value of the scenario instead (repeatable).
    #[arg(long = "set", value_name = "NAME=VALUE")]
    pub set: Vec<String>,
    /// Read Kafka's settings from a file such as server.properties (repeatable). --set overrides the file.
    #[arg(long, value_name = "FILE", value_parser = SettingsFile::read)]
    pub properties: Vec<SettingsFile>,
    /// Notice a failed node within about 2 s, so that failovers are quick. Overrides --properties; --set overrides it.
    #[arg(long, conflicts_with = "scenario")]
    pub short_timeouts: bool,
    /// Create this topic, with up to three replicas, before the cluster is ready (repeatable); default: one partition.
    #[arg(long, value_name = "NAME[:PARTITIONS]", value_parser = topic, conflicts_with_all = ["scenario", "node"])]
    pub topic: Vec<TopicRequest>,
    /// Also stop when standard input closes, and stop by killing the nodes. Use this when a test starts the cluster.
    #[arg(long, conflicts_with = "scenario")]
    pub stop_on_eof: bool,
    /// Write the events to this file as they happen, or with --scenario at the end. A name that ends with .zst is compressed.
    #[arg(long, value_name = "FILE")]
    pub trace: Option<PathBuf>,
    /// Print the cluster's addresses, or the scenario's result, as one JSON object.
    #[arg(long)]
    pub json: bool,
}

impl Serve {
    /// The users of `--user`. clap does not parse them, because its errors repeat the argument.
    pub fn users(&self) -> Result<Vec<plan::User>, runner::error::CliError> {
        let mut users: Vec<plan::User> = Vec::new();
        for argument in &self.user {
            let user = match argument.split_once(':') {
                None => Err("write NAME:PASSWORD".to_owned()),
                Some((name, _)) if users.iter().any(|user| user.name == name) => {
                    Err(format!("duplicate user `{name}`"))
                }
                Some((name, password)) => plan::User::new(name.to_owned(), password.to_owned()),
            };
            users.push(user.map_err(|problem| runner::error::CliError::input(format!("error: --user: {problem}")))?);
        }
        Ok(users)
    }

    /// The number of brokers.
    pub fn brokers(&self) -> u32 {
        self.brokers.unwrap_or_else(|| serve::default_brokers(self.system))
    }

    /// The `NAME=VALUE` settings of `--short-timeouts` and then those of `--set`, which override them.
    pub fn settings(&self) -> Vec<String> {
        let preset = if self.short_timeouts { serve::short_timeouts(self.system) } else { &[] };
        preset.iter().map(|setting| (*setting).to_owned()).chain(self.set.iter().cloned()).collect()
    }

    /// The number of ZooKeeper nodes, unless there are controllers.
    pub fn zookeepers(&self) -> u32 {
        self.zookeepers.unwrap_or(3)
    }

    /// The number of KRaft controllers; 0 with ZooKeeper.
    pub fn controllers(&self) -> u32 {
        self.controllers.unwrap_or(0)
    }
}

fn topic(text: &str) -> Result<TopicRequest, String> {
    let (name, partitions) = text.split_once(':').unwrap_or((text, "1"));
    let partitions = partitions.parse().ok().filter(|count| *count > 0);
    let partitions = partitions.ok_or("the number of partitions must be at least 1, as in orders:3")?;
    Ok(TopicRequest { name: name.to_owned(), partitions: Some(partitions), ..TopicRequest::default() })
}

fn system() -> impl TypedValueParser<Value = System> {
    let by_name = |name: String| System::ALL.iter().copied().find(|it| it.name() == name).expect("a listed name");
    PossibleValuesParser::new(System::ALL.iter().map(|system| system.name())).map(by_name)
}

/// `odradek confirm`
#[derive(Args)]
pub struct Confirm {
    /// A run directory, a plan, or a scenario (a file, or a name such as `mail`).
    #[arg(value_name = "RUN|PLAN|SCENARIO")]
    pub what: PathBuf,
    /// Run the original broker in simulated time. The result is repeatable, includes all faults and your own services, and
    /// needs no privileges. Unless you give a folder, Odradek uses the release that the built-in broker imitates.
    #[arg(long)]
    pub simulated: bool,
    /// An unpacked release of Apache Kafka, or a folder with its jars; Java comes from the PATH.
    #[arg(long, value_name = "DIR")]
    pub kafka: Option<PathBuf>,
    /// A conda prefix with RabbitMQ, or its generic Unix package; default: the environment variable ODRADEK_RABBITMQ, or
    /// rabbitmq-server on the PATH.
    #[arg(long, value_name = "DIR", conflicts_with = "kafka")]
    pub rabbitmq: Option<PathBuf>,
    /// A folder with the jars of ActiveMQ Classic, directly or below lib/; default: the environment variable
    /// ODRADEK_ACTIVEMQ. A JDK comes from the PATH.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["kafka", "rabbitmq"])]
    pub activemq: Option<PathBuf>,
    /// The scenario's seed; default: 1, or the seed of the stored run or plan.
    #[arg(long, value_parser = seed)]
    pub seed: Option<u64>,
    /// Use this variant of the scenario.
    #[arg(long)]
    pub variant: Option<String>,
    #[command(flatten)]
    pub changes: Changes,
    /// Keep the files and logs of all processes in this folder; default: in memory, freed at the end. With
    /// --simulated, keep both runs there.
    #[arg(long, value_name = "DIR")]
    pub data: Option<PathBuf>,
    /// Print one JSON object.
    #[arg(long)]
    pub json: bool,
}

/// Which cluster is meant.
#[derive(Args)]
pub struct Control {
    /// The address that you gave to `serve --control`; default: the environment variable ODRADEK_CONTROL.
    #[arg(long, value_name = "ADDRESS")]
    pub control: Option<String>,
    /// Print one JSON object.
    #[arg(long)]
    pub json: bool,
}

/// The arguments of `verdict`.
#[derive(Args)]
pub struct Verdict {
    /// Permit the losses whose signature begins with this, such as lost-write/acked-one (repeatable).
    #[arg(long, value_name = "SIGNATURE")]
    pub allow: Vec<String>,
    #[command(flatten)]
    pub control: Control,
}

/// The faults that a served cluster accepts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub enum FaultKind {
    /// Kill the process; its files stay.
    Crash,
    /// Shut the process down, as with SIGTERM.
    Shutdown,
    /// Suspend the process, as in a long garbage collection.
    Pause,
    /// Cut the node off from all others, clients included.
    Isolate,
    /// Cut the links between the node and the nodes given with --to.
    Partition,
    /// Add --latency to all links of the node, or only to its links to the nodes given with --to.
    SlowLink,
    /// End all faults and restart the nodes that are down.
    Heal,
}

/// `odradek fault`
#[derive(Args)]
pub struct Fault {
    /// The kind of fault.
    pub kind: FaultKind,
    /// The target: a selector as in scenarios, such as broker-1, controller, 'leader(orders/0)' or 'leader(QUEUE)'; for ActiveMQ also primary,
    /// standby and store.
    #[arg(required_if_eq_any = [("kind", "crash"), ("kind", "shutdown"), ("kind", "pause"), ("kind", "isolate"), ("kind", "partition"), ("kind", "slow-link")])]
    pub node: Option<String>,
    /// The other side of a partition or a slow link, also as a selector.
    #[arg(long, value_name = "NODE")]
    pub to: Option<String>,
    /// The latency that a slow link adds, such as 200ms.
    #[arg(long, value_name = "TIME", value_parser = validated_time)]
    pub latency: Option<String>,
    /// How long the fault lasts; default: until `odradek fault heal`.
    #[arg(long = "for", value_name = "TIME", value_parser = validated_time)]
    pub lasts: Option<String>,
    /// Which cluster.
    #[command(flatten)]
    pub control: Control,
}
