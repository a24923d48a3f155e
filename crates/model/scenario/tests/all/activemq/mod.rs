//! Scenarios with `system = "activemq"`.

mod chaos;
mod errors;
mod plans;
mod warnings;

use odradek_scenario::Scenario;
use plan::{Plan, ScenarioError};

use crate::rabbitmq::fault;
use crate::support::{parse_text, resolve};

const SHOP: &str = r#"schema = 1
name = "shop"
intent = "Nothing is wrong here."
cluster = { system = "activemq", brokers = 2 }

[[queue]]
name = "mail"

[[topic]]
name = "orders"

[[producer]]
name = "shop"
queue = "mail"
rate = "20/s"
headers = { region = "eu" }

[[producer]]
name = "till"
topic = "orders"
rate = "20/s"
keys = 4
headers = { shelf = "s{k}" }

[[consumer]]
name = "mailer"
queues = ["mail"]

[[consumer]]
name = "audit"
topics = ["orders"]
"#;

/// Parses [`SHOP`] with `extra` appended and with overrides as in `--set`.
fn parse(extra: &str, set: &[&str]) -> Result<Scenario, ScenarioError> {
    parse_text(&format!("{SHOP}{extra}"), set)
}

fn plan(extra: &str, set: &[&str]) -> Plan {
    resolve(&format!("{SHOP}{extra}"), set)
}
