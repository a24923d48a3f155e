//! A broker's configuration: Kafka's own names, typed, with Kafka's defaults; topics override what they may.

pub mod known;
pub mod own;
mod ranges;
mod settings;
mod value;

use std::collections::BTreeMap;
use std::time::Duration;

use host::Address;

pub use self::settings::{Settings, TopicSettings};
pub use self::value::{ConfigError, ValueType, milliseconds};
use crate::Flaws;

/// KRaft's controllers are numbered from the next id on, so that none has the id of a broker.
pub const BEFORE_CONTROLLERS: i32 = 3_000;

/// All that `run_broker` must know.
#[derive(Clone, Debug)]
pub struct BrokerConfig {
    /// `broker.id`, from 1 to 255.
    pub id: i32,
    /// `broker.rack`: reported to clients; placement ignores it.
    pub rack: Option<String>,
    /// The port it listens on, 9092 in simulations.
    pub port: u16,
    /// The address that other brokers and clients reach it by.
    pub advertised: Address,
    /// The ensemble's members; none in a KRaft cluster.
    pub zookeeper: Vec<Address>,
    /// KRaft's controllers by their ids: the voters of the metadata log. None in a ZooKeeper cluster.
    pub controllers: BTreeMap<i32, Address>,
    /// Settings by Kafka's names; what is missing has Kafka's default.
    pub settings: BTreeMap<String, String>,
    /// Historical flaws switched on.
    pub flaws: Flaws,
    /// The data directory, relative to the node's root: `data`.
    pub data: String,
    /// Kafka's process ends where it finds the registration of its former session. How long a supervisor then waits before it starts
    /// another one; none if there is no supervisor.
    pub restart: Option<Duration>,
}
