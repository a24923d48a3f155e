//! The nodes that use a Kafka cluster: producers, consumers and processors, and the setup, operator and auditor nodes.

mod auditor;
mod consumer;
mod direct;
mod operator;
mod processor;
mod producer;
mod register;
mod setup;
mod transactional;

use std::collections::BTreeMap;

pub use auditor::{AUDITOR, Audit, final_read};
pub use consumer::GOODBYE;
pub use operator::operator;
pub use register::add_services;
pub use setup::SETUP;

use broker::Flaws;
use host::Address;
use scenario::{Config, Plan};
use trace::Name;

use crate::run_state::{Ledger, SharedLedger};

/// In `group.instance.id` and `transactional.id`, stands for the node's name: each node of a service has its own.
const NODE: &str = "{node}";

/// The port of every broker.
pub const KAFKA_PORT: u16 = 9092;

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
}

/// The brokers to ask first, as services were configured with them.
pub fn bootstrap(plan: &scenario::Plan) -> Vec<Address> {
    (1..=plan.cluster.brokers).map(|id| Address::new(&format!("broker-{id}"), KAFKA_PORT)).collect()
}

/// The given settings as Kafka's names and plain values.
pub fn settings(config: &Config) -> BTreeMap<String, String> {
    config.given().map(|(name, value)| (name.to_owned(), value.to_string())).collect()
}

/// The flaws that the plan switches on: brokers' and clients'.
pub fn flaws(plan: &Plan) -> Flaws {
    Flaws::parse(plan.cluster.flaws.iter().map(String::as_str))
        .unwrap_or_else(|error| panic!("the scenario says that this flaw is built: {error}"))
}
