//! The parts of serving that only ActiveMQ needs: its nodes, settings, data, log lines and readiness check.

mod control;
mod directory;
mod event_formatter;
mod probe;
mod protocol;
mod settings;
mod setup;

pub(crate) use activemq_store::STORE_NODE;
pub use protocol::ActiveMqProtocol;
pub use setup::{ActiveMqOptions, ActiveMqSetup};

use crate::profile::{PortHelp, Profile};
use crate::queue;

pub(crate) static PROFILE: Profile = Profile {
    title_with_article: "an ActiveMQ",
    default_brokers: || crate::ActiveMqOptions::default().brokers,
    short_timeouts: &["lockAcquireSleepInterval=200"],
    node_groups: &["brokers", "store"],
    port_help: PortHelp {
        in_use: "another program uses this port: stop it, or change --port, --openwire-port or --stomp-port",
        ..queue::PORT_HELP
    },
    manifest_kinds: &["activemq"],
    owns_folder: |root, name| name == STORE_NODE && root.join(name).join(activemq_store::DIRECTORY).is_dir(),
    new_log: event_formatter::new_log,
    new_rules: || Box::new(control::ActiveMqRules),
};
