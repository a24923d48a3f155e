//! The identity, settings and host of this node, shared by all parts of a broker or controller.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use host::{Address, Entropy, Host};
use sorted::Map;
use trace::EventId;
use uuid::Uuid;

use crate::Flaws;
use crate::config::static_config::configured;
use crate::config::{BrokerConfig, Settings};
use crate::threads::IoThreads;

/// This broker or controller.
pub struct LocalNode {
    /// The node's clock, network and disk.
    pub host: Host,
    /// `broker.id`.
    pub id: i32,
    /// The event of this process's start.
    pub started: EventId,
    /// The broker epoch from the registration with the KRaft controller; -1 until registered.
    pub epoch: Cell<i64>,
    /// The advertised address.
    pub address: Address,
    /// `broker.rack`.
    pub rack: Option<String>,
    /// The static settings, without dynamic changes.
    pub settings: Rc<Settings>,
    /// The static settings as text, for DescribeConfigs: the configured ones, and those derived from the broker's id
    /// and address.
    pub configured: BTreeMap<String, String>,
    pub threads: IoThreads,
    /// Flaws switched on.
    pub flaws: Flaws,
    /// How long the supervisor waits before it restarts the process; `None` without a supervisor.
    pub restart: Option<Duration>,
    entropy: RefCell<Map<&'static str, Entropy>>,
}

impl LocalNode {
    /// `settings` are the parsed `config.settings`.
    pub fn new(host: Host, config: &BrokerConfig, settings: Rc<Settings>) -> LocalNode {
        LocalNode {
            id: config.id,
            started: host.started(),
            epoch: Cell::new(-1),
            address: config.advertised,
            rack: config.rack.clone(),
            threads: IoThreads::new(settings.num_io_threads),
            configured: configured(config, &settings, &host),
            settings,
            flaws: config.flaws,
            restart: config.restart,
            entropy: RefCell::default(),
            host,
        }
    }

    /// Draws a version 4 UUID from the named random stream.
    pub fn new_id(&self, stream: &'static str) -> Uuid {
        let high = self.draw(stream, u64::MAX);
        let low = self.draw(stream, u64::MAX);
        uuid::Builder::from_random_bytes((u128::from(high) << 64 | u128::from(low)).to_be_bytes()).into_uuid()
    }

    /// Draws the start index and the replica shift for placing a new topic, both below `brokers`.
    pub fn draw_placement(&self, brokers: usize) -> (usize, usize) {
        let draw = || self.draw("placement", brokers as u64) as usize;
        (draw(), draw())
    }

    /// Draws a fetch session id. Random, so that an id from before a restart is unlikely to match.
    pub fn draw_fetch_session(&self) -> i32 {
        self.draw("fetch sessions", 1 << 31) as i32
    }

    fn draw(&self, stream: &'static str, bound: u64) -> u64 {
        self.entropy.borrow_mut().entry(stream).or_insert_with(|| self.host.entropy(stream)).below(bound)
    }
}
