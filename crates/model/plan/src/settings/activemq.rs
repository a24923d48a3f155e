//! The settings of an ActiveMQ broker, with the names and defaults of `activemq.xml` in version 6.3.

use super::Scope::Broker;
use super::{Setting, bytes, count, millis, switch, text};
use crate::{Fallback, Kind};

/// The maximum length of `brokerName`.
pub const BROKER_NAME_BYTES: usize = 128;

#[rustfmt::skip] // one row per line
pub(crate) const BROKER: &[Setting] = &[
    text(Broker, "brokerName", Fallback::Text("localhost"), "The name that the broker gives its clients, and uses in its errors."),
    bytes(Broker, "memoryUsage.limit", 1 << 30, 1, "The memory for messages. Non-persistent messages beyond it go to the temp store."),
    bytes(Broker, "storeUsage.limit", 100 << 30, 1, "The size of the journal at which flow control blocks the producers of persistent messages."),
    bytes(Broker, "tempUsage.limit", 50 << 30, 1, "The size of the temp store at which flow control blocks the producers of non-persistent messages."),
    switch(Broker, "sendFailIfNoSpace", false, "Whether a send fails at a limit, instead of blocking."),
    bytes(Broker, "journalMaxFileLength", 32 << 20, 1_024, "The size of a journal file. Space is freed only in whole files."),
    millis(Broker, "cleanupInterval", 30_000, 100, "The interval at which the primary deletes the journal files that it no longer needs."),
    millis(Broker, "lockAcquireSleepInterval", 10_000, 100, "The interval at which a standby tries to get the store's lock."),
    count(Broker, "maxFailoverProducersToTrack", 64, 0, "The number of JMS producers whose last message the producer audit remembers; 0 turns the audit off."),
    millis(Broker, "expireMessagesPeriod", 30_000, 100, "The interval at which a queue looks for expired messages that no consumer has come for."),
    count(Broker, "maxPageSize", 200, 1, "The number of messages at the head of a queue that selectors see."),
    count(Broker, "constantPendingMessageLimitStrategy.limit", 1_000, -1, "The number of messages that wait for a subscriber that is not durable. Older ones are discarded; with -1, none is."),
    millis(Broker, "wireFormat.idleTimeout", 30_000, 100, "The silence after which the broker closes the connection of an AMQP client."),
    millis(Broker, "wireFormat.maxInactivityDuration", 30_000, 100, "The interval at which the broker checks that a JMS client has sent anything."),
];

/// The largest value of a numeric setting; `None` if ActiveMQ has no such setting.
pub(crate) fn max(name: &str) -> Option<i64> {
    let setting = BROKER.iter().find(|setting| setting.name == name)?;
    Some(match (name, setting.kind) {
        ("journalMaxFileLength", _) | (_, Kind::Count) => 1 << 30,
        (_, Kind::Milliseconds) => 1 << 31,
        _ => 1 << 60,
    })
}
