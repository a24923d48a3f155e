//! The services behind the cluster: those that publish, those that consume, and the run's own helpers.
//!
//! Each is a node that knows only its Host; what must outlive its process (the next record's number, what it was told to
//! stop) stands in a [`Ledger`], as a real service would keep it in its database.

mod auditor;
mod consumer;
mod direct;
mod operator;
mod processor;
mod producer;
mod setup;
mod transactional;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

pub use auditor::{add_written, audit, audit_limit, audit_report, audited};
pub use consumer::{GOODBYE, consume};
pub use operator::{Errand, operate, operator};
pub use processor::process;
pub use producer::produce;
pub use setup::create_topics;

use host::{Address, Host};
use oracle::FreshRead;
use scenario::Config;
use sorted::{Map, Set};
use tokio::sync::Notify;
use trace::{EventId, Name, Partition};

/// In `group.instance.id` and `transactional.id`, stands for the node's name: each node of a service has its own.
const NODE: &str = "{node}";

/// The port of every broker.
pub const KAFKA_PORT: u16 = 9092;

/// What services and runner share.
#[derive(Default)]
pub struct Ledger {
    /// Whether the topics exist: services start working then.
    pub topics_ready: Cell<Option<EventId>>,
    /// Why setup gave up.
    pub setup_failed: RefCell<Option<String>>,
    /// Whether producers should stop.
    pub stop_producing: Cell<bool>,
    /// The next record's number of each producing node.
    next: RefCell<Map<Name, Rc<Cell<u64>>>>,
    /// How long consumers work on a record while a fault slows them.
    pub pace: RefCell<Map<Name, Duration>>,
    /// Services whose process gave up, for their supervisor.
    pub gave_up: RefCell<Vec<Name>>,
    /// One more did.
    pub one_gave_up: Notify,
    /// How often brokers came back under another address.
    pub moves: RefCell<Map<Name, u16>>,
    /// What faults ask of operators, by the fault's place in the plan.
    pub errands: RefCell<Map<usize, Rc<Errand>>>,
    /// The topics that faults have created.
    pub created: RefCell<Set<String>>,
    /// What the auditor is to read.
    pub to_read: RefCell<Vec<Partition>>,
    /// What the auditor read.
    pub reads: RefCell<Vec<FreshRead>>,
    /// Whether the auditor is done.
    pub audited: Cell<bool>,
}

impl Ledger {
    /// Where a broker listens now.
    pub fn address(&self, broker: Name) -> Address {
        // Far from the ports of controllers.
        let moves = self.moves.borrow().get(&broker).copied().unwrap_or(0);
        Address::new(broker.as_str(), KAFKA_PORT + 100 * moves)
    }

    /// Where all brokers listen now, for those who keep up with it.
    pub fn addresses(&self, plan: &scenario::Plan) -> Vec<Address> {
        (1..=plan.cluster.brokers).map(|id| self.address(trace::broker_name(id as i32))).collect()
    }

    /// Whether an operator has created this topic, before the run or as a fault asked.
    pub fn has_topic(&self, plan: &scenario::Plan, topic: &str) -> bool {
        self.topics_ready.get().is_some()
            && (!plan.is_created_by_a_fault(topic) || self.created.borrow().contains(topic))
    }

    /// A process gives up; its supervisor may start it again.
    pub fn give_up(&self, host: &Host) {
        self.gave_up.borrow_mut().push(host.name());
        self.one_gave_up.notify_one();
    }

    /// The number of a node's next record.
    pub fn next_number(&self, host: &Host) -> Rc<Cell<u64>> {
        self.next.borrow_mut().entry(host.name()).or_default().clone()
    }

    /// Takes that number.
    pub fn take_number(&self, host: &Host) -> u64 {
        let next = self.next_number(host);
        next.replace(next.get() + 1)
    }

    /// Works on one record: as long as the service needs, or as a fault makes it need.
    pub async fn work(&self, host: &Host, own: Duration) {
        let time = self.time_per_record(host, own);
        if !time.is_zero() {
            host.sleep(time).await;
        }
    }

    /// How long [`Ledger::work`] takes now.
    pub fn time_per_record(&self, host: &Host, own: Duration) -> Duration {
        self.pace.borrow().get(&host.name()).copied().unwrap_or(own)
    }
}

/// The brokers to ask first, as services were configured with them.
pub fn bootstrap(plan: &scenario::Plan) -> Vec<Address> {
    (1..=plan.cluster.brokers).map(|id| Address::new(&format!("broker-{id}"), KAFKA_PORT)).collect()
}

/// The given settings as Kafka's names and plain values.
pub fn settings(config: &Config) -> BTreeMap<String, String> {
    config.given().map(|(name, value)| (name.to_owned(), value.to_string())).collect()
}

/// A shared ledger.
pub type SharedLedger = Rc<Ledger>;
