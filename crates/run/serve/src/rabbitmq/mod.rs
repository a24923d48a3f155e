//! The parts of serving that only RabbitMQ needs: its ports, settings, data, log lines and readiness check.

mod control;
mod directory;
pub(crate) mod event_formatter;
mod layout;
mod management;
mod probe;
mod settings;
mod setup;

use directory::DATA_DIR;
pub use setup::{RabbitMqOptions, RabbitMqSetup};

use crate::directory::entries::parse_node;
use crate::profile::Profile;
use crate::{Node, queue};

pub(crate) static PROFILE: Profile = Profile {
    title_with_article: "a RabbitMQ",
    default_brokers: || 3,
    short_timeouts: &["net_ticktime=4", "raft.adaptive_failure_detector.poll_interval=1000"],
    node_groups: &["brokers", "zookeepers", "controllers"],
    port_help: queue::PORT_HELP,
    manifest_kinds: &["rabbitmq"],
    owns_folder: |root, name| {
        matches!(parse_node(name), Some(Node::Broker(_))) && root.join(name).join(DATA_DIR).is_dir()
    },
    new_log: event_formatter::new_log,
    new_rules: || Box::new(control::RabbitMqRules),
};
