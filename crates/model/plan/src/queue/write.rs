//! Serializes the keys that the services of all queue brokers have as TOML.

use std::collections::BTreeMap;

use crate::failures::Source;
use crate::write::{Writer, inline_table, key, quoted, text};
use crate::{Consumer, Duration, Plan, Subscriber};

/// Writes the way in which a consumer handles its deliveries.
pub(crate) fn processing(out: &mut Writer, plan: &Plan, consumer: &Consumer, subscriber: &Subscriber) {
    out.key("prefetch", subscriber.prefetch);
    out.key("ack", text(subscriber.ack.name()));
    out.key("process", quoted(consumer.process));
    out.failure_policy(&plan.failure_policy(&consumer.name), Source::Queues);
    out.key("restart", consumer.restart.map_or_else(|| text("never"), quoted));
}

pub(crate) fn connection(out: &mut Writer, brokers: &[u32], heartbeat: Option<Duration>) {
    out.optional("brokers", (!brokers.is_empty()).then(|| format!("{brokers:?}")));
    out.optional("heartbeat", heartbeat.map(quoted));
}

pub(crate) fn headers(out: &mut Writer, headers: &BTreeMap<String, String>) {
    let parts = headers.iter().map(|(name, value)| format!("{} = {}", key(name), text(value)));
    table(out, "headers", &parts.collect::<Vec<_>>());
}

/// Writes an inline table, unless it is empty.
pub(crate) fn table(out: &mut Writer, name: &str, parts: &[String]) {
    out.optional(name, (!parts.is_empty()).then(|| inline_table(parts)));
}
