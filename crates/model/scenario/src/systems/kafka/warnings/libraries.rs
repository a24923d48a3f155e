//! Warns about settings with which the run differs from a service on the real client library.

use plan::{ClientLibrary, Config, Consumer, Plan, Problem};

use super::Warnings;

/// The name of a setting, and the warning about it.
type Finding = (&'static str, Problem);

/// Settings of Java's clients that librdkafka lacks, with their effect on the run.
const ONLY_JAVA: [(&str, &str); 3] = [
    ("max.block.ms", "a send waits that long in this run, and in librdkafka it never waits"),
    ("default.api.timeout.ms", "it limits the service's commits in this run"),
    ("max.poll.records", "it limits the records between two commits in this run"),
];

/// Checks the settings of every producer, consumer and processor that is built on librdkafka.
pub(super) fn check(plan: &Plan, warnings: &mut Warnings<'_>) {
    let mut report = |owner: String, config: &Config, refusals: Vec<Finding>| {
        if config.library() == ClientLibrary::Librdkafka {
            let paths = |name| [format!("{owner}.config.{name}"), format!("{owner}.config"), owner.clone()];
            for (name, problem) in missing_settings(config) {
                warnings.add(&paths(name), problem);
            }
            for (name, problem) in refusals {
                warnings.add_unapplied(&paths(name), problem);
            }
        }
    };
    for producer in &plan.producers {
        let refusals = producer_refusals(&producer.config, producer.transactions.is_some());
        report(format!("producer.{}", producer.name), &producer.config, refusals);
    }
    for consumer in &plan.consumers {
        report(format!("consumer.{}", consumer.name), &consumer.config, consumer_refusals(consumer));
        if let Some(output) = &consumer.output {
            let refusals = producer_refusals(&output.config, output.exactly_once);
            report(format!("producer.{}", consumer.name), &output.config, refusals);
        }
    }
}

fn missing_settings(config: &Config) -> impl Iterator<Item = Finding> {
    let given = ONLY_JAVA.into_iter().filter(|(name, _)| config.gives(name));
    given.map(|(name, effect)| (name, Problem::new(format!("librdkafka has no `{name}`: {effect}"))))
}

fn producer_refusals(config: &Config, transactional: bool) -> Vec<Finding> {
    let (delivery, transaction) = (config.duration("delivery.timeout.ms"), config.duration("transaction.timeout.ms"));
    if !transactional || delivery <= transaction {
        return Vec::new();
    }
    vec![refusal("delivery.timeout.ms", &format!("({delivery}) above transaction.timeout.ms ({transaction})"))]
}

fn consumer_refusals(consumer: &Consumer) -> Vec<Finding> {
    const STRATEGY: &str = "partition.assignment.strategy";
    // With the consumer protocol, the brokers choose the session timeout and the assignor.
    if consumer.uses_consumer_protocol() {
        return Vec::new();
    }
    let (config, mut found) = (&consumer.config, Vec::new());
    let (interval, session) = (config.duration("max.poll.interval.ms"), config.duration("session.timeout.ms"));
    if interval < session {
        found.push(refusal("max.poll.interval.ms", &format!("({interval}) below session.timeout.ms ({session})")));
    }
    let strategies = config.text(STRATEGY).unwrap_or_default();
    let assignors: Vec<&str> = strategies.split(',').collect();
    if assignors.contains(&"sticky") {
        found.push(refusal(STRATEGY, "with the assignor `sticky`"));
    } else if assignors.len() > 1 && assignors.contains(&"cooperative-sticky") {
        found.push(refusal(STRATEGY, "with both cooperative and eager assignors"));
    }
    found
}

fn refusal(name: &'static str, condition: &str) -> Finding {
    let message = format!("librdkafka refuses `{name}` {condition}");
    (name, Problem::with_help(message, "this run applies the value, but the real service would not start"))
}
