//! A broker's configuration, with Kafka's setting names and defaults.
//!
//! [`settings`] declares the settings that take effect, [`value`] parses their values and [`ranges`] checks them.
//! [`definitions`] lists every setting that Kafka has. [`static_config`] gives the settings that DescribeConfigs
//! reports as static. [`group`] resolves the settings of a group.

pub mod definitions;
mod group;
mod ranges;
mod settings;
pub mod static_config;
mod value;

use std::collections::BTreeMap;
use std::time::Duration;

use host::Address;

pub use self::group::{GroupSettings, ShareOffsetReset};
pub(crate) use self::settings::DAY_MS;
pub use self::settings::{Settings, TopicSettings};
pub use self::value::{ConfigError, milliseconds};
use crate::Flaws;

/// Dedicated KRaft controllers have ids from this value plus one, so that they cannot collide with broker ids.
pub const CONTROLLER_ID_BASE: i32 = 3_000;

/// The configuration of a broker or a KRaft controller.
#[derive(Clone, Debug)]
pub struct BrokerConfig {
    /// `broker.id`, from 1 to 255.
    pub id: i32,
    /// `broker.rack`: reported to clients; placement ignores it.
    pub rack: Option<String>,
    /// The listener's port; 9092 in simulations.
    pub port: u16,
    /// The address that other brokers and clients connect to.
    pub advertised: Address,
    /// The ZooKeeper servers; empty in a KRaft cluster.
    pub zookeeper: Vec<Address>,
    /// The KRaft controllers by id, which are the voters of the metadata log. Empty in a ZooKeeper cluster.
    pub controllers: BTreeMap<i32, Address>,
    /// Settings by Kafka's names. Missing ones have Kafka's defaults.
    pub settings: BTreeMap<String, String>,
    /// Historical flaws switched on.
    pub flaws: Flaws,
    /// The data directory, relative to the node's root: `data`.
    pub data: String,
    /// How long a supervisor waits before it restarts the process; `None` without a supervisor. Kafka exits when it
    /// finds the registration of its previous ZooKeeper session.
    pub restart: Option<Duration>,
}
