//! Scenarios with `system = "rabbitmq"`.

mod chaos;
mod definitions;
mod errors;
mod plans;
mod warnings;

use odradek_scenario::Scenario;
use plan::{Plan, ScenarioError};

use crate::support::{parse_text, resolve};

const MAIL: &str = r#"schema = 1
name = "mail"
intent = "Nothing is wrong here."

[cluster]
system = "rabbitmq"
brokers = 3

[[queue]]
name = "mail"

[[queue]]
name = "mail.retry"
type = "classic"

[[exchange]]
name = "orders"
type = "topic"

[[binding]]
exchange = "orders"
queue = "mail"
routing_key = "order.*"

[[producer]]
name = "shop"
exchange = "orders"
routing_key = "order.{k}"
rate = "20/s"

[[consumer]]
name = "mailer"
queues = ["mail"]
"#;

/// Parses [`MAIL`] with `extra` appended and with overrides as in `--set`.
fn parse(extra: &str, set: &[&str]) -> Result<Scenario, ScenarioError> {
    parse_text(&format!("{MAIL}{extra}"), set)
}

fn plan(extra: &str, set: &[&str]) -> Plan {
    resolve(&format!("{MAIL}{extra}"), set)
}

/// A `[[fault]]` at 5s with these keys, which are separated by `;`.
pub(crate) fn fault(keys: &str) -> String {
    format!("[[fault]]\nat = '5s'\n{}\n", keys.replace("; ", "\n"))
}
