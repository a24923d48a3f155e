//! Scenarios with `system = "rabbitmq"`.

mod chaos;
mod definitions;
mod errors;
mod plans;
mod warnings;

use odradek_scenario::{Diagnostic, Options, Plan, Scenario, ScenarioError};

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
    let options = Options { set: set.iter().map(ToString::to_string).collect(), ..Options::default() };
    Scenario::parse_with("f.toml", &format!("{MAIL}{extra}"), &options)
}

fn plan(extra: &str, set: &[&str]) -> Plan {
    parse(extra, set).and_then(|scenario| scenario.resolve(1, None)).unwrap_or_else(|error| panic!("{error}"))
}

/// A `[[fault]]` at 5s with these keys, which are separated by `;`.
pub(crate) fn fault(keys: &str) -> String {
    format!("[[fault]]\nat = '5s'\n{}\n", keys.replace("; ", "\n"))
}

/// Formats each diagnostic as `message [help]`.
pub(crate) fn summarize(diagnostics: &[Diagnostic]) -> Vec<String> {
    let summary = |diagnostic: &Diagnostic| match &diagnostic.suggestion {
        Some(help) => format!("{} [{help}]", diagnostic.message),
        None => diagnostic.message.clone(),
    };
    diagnostics.iter().map(summary).collect()
}

pub(crate) fn assert_round_trips(plan: &Plan) {
    let text = plan.to_toml();
    let read = Plan::parse("plan.toml", &text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    assert_eq!(read, *plan, "{text}");
}
