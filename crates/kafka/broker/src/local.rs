//! What every part of a broker may know of the broker itself.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use host::{Address, Entropy, Host};
use sorted::Map;
use trace::EventId;
use uuid::Uuid;

use crate::Flaws;
use crate::config::own::configured;
use crate::config::{BrokerConfig, Settings};
use crate::threads::Threads;

/// The broker: its host, its name, its settings.
pub struct Local {
    /// The way to the world.
    pub host: Host,
    /// `broker.id`.
    pub id: i32,
    /// The event that stands for this broker's start.
    pub started: EventId,
    /// The epoch of its registration with KRaft's active controller, -1 before.
    pub epoch: Cell<i64>,
    /// Where it is reached.
    pub address: Address,
    /// Its rack.
    pub rack: Option<String>,
    /// Its settings.
    pub settings: Rc<Settings>,
    /// Those among them that were configured, as they were, and what follows from which broker it is.
    pub configured: BTreeMap<String, String>,
    /// Its request handlers.
    pub threads: Threads,
    /// Flaws switched on.
    pub flaws: Flaws,
    /// How long its supervisor waits before it starts the process again; none if there is no supervisor.
    pub restart: Option<Duration>,
    entropy: RefCell<Map<&'static str, Entropy>>,
}

impl Local {
    /// The broker of this configuration, whose settings were read.
    pub fn new(host: Host, config: &BrokerConfig, settings: Rc<Settings>) -> Local {
        Local {
            id: config.id,
            started: host.started(),
            epoch: Cell::new(-1),
            address: config.advertised,
            rack: config.rack.clone(),
            threads: Threads::new(settings.num_io_threads),
            configured: configured(config, &settings, &host),
            settings,
            flaws: config.flaws,
            restart: config.restart,
            entropy: RefCell::default(),
            host,
        }
    }

    /// A random id (UUID version 4) from a stream of this name.
    pub fn new_id(&self, stream: &'static str) -> Uuid {
        let high = self.draw(stream, u64::MAX);
        let low = self.draw(stream, u64::MAX);
        uuid::Builder::from_random_bytes((u128::from(high) << 64 | u128::from(low)).to_be_bytes()).into_uuid()
    }

    /// Where the placement of a new topic begins: two numbers below the number of brokers.
    pub fn draw_placement(&self, brokers: usize) -> (usize, usize) {
        let draw = || self.draw("placement", brokers as u64) as usize;
        (draw(), draw())
    }

    /// An id for a fetch session, which after a restart is hardly one that a fetcher still names.
    pub fn draw_fetch_session(&self) -> i32 {
        self.draw("fetch sessions", 1 << 31) as i32
    }

    fn draw(&self, stream: &'static str, bound: u64) -> u64 {
        self.entropy.borrow_mut().entry(stream).or_insert_with(|| self.host.entropy(stream)).below(bound)
    }
}
