//! The parts of serving that only Kafka needs: its nodes, ports, settings, data and readiness check.

mod control;
mod directory;
pub(crate) mod event_formatter;
mod launch;
mod layout;
mod losses;
mod probe;
mod settings;
mod setup;
mod topics;

pub use layout::{KAFKA_PORT, Layout, LayoutOptions, ZOOKEEPER_PORT};
pub use settings::ClusterSettings;
pub use setup::KafkaSetup;

use crate::Node;
use crate::directory::entries::parse_node;
use crate::profile::{PortHelp, Profile};

pub(crate) static PROFILE: Profile = Profile {
    title_with_article: "a Kafka",
    default_brokers: || 3,
    short_timeouts: &[
        "broker.session.timeout.ms=2000",
        "broker.heartbeat.interval.ms=300",
        "zookeeper.session.timeout.ms=2000",
        // ZooKeeper grants no session timeout below two ticks.
        "tickTime=500",
        "controller.socket.timeout.ms=3000",
        "request.timeout.ms=3000",
        "replica.lag.time.max.ms=3000",
        "replica.socket.timeout.ms=3000",
        "replica.fetch.backoff.ms=100",
        "group.initial.rebalance.delay.ms=0",
        "group.min.session.timeout.ms=1000",
    ],
    node_groups: &["brokers", "zookeepers", "controllers"],
    port_help: PortHelp {
        in_use: "another program uses this port: stop it, or change --port or --zookeeper-port",
        other: "see --bind, --port and --zookeeper-port",
    },
    manifest_kinds: &["zookeeper", "kraft"],
    owns_folder: |root, name| match parse_node(name) {
        Some(Node::Broker(_)) => root.join(name).join(directory::LOG_DIR).is_dir(),
        node => matches!(node, Some(Node::Member(_) | Node::Controller(_))),
    },
    new_log: event_formatter::new_log,
    new_rules: || Box::<control::KafkaRules>::default(),
};
