//! Writes the keys that the services of all queue brokers have.

use crate::keys::Writer;
use crate::tables::failures::Source;
use crate::tables::queue::{connection, subscriber};
use crate::write::service;
use crate::{Consumer, Duration, Subscriber};

/// Writes the way in which a consumer handles its deliveries.
pub(crate) fn write_processing(out: &mut Writer, consumer: &Consumer, subscriber: &Subscriber) {
    out.key(subscriber::keys::ACK, &subscriber.ack);
    out.fields(consumer);
    service::write_failure_policy(out, &consumer.failures, Source::Queues);
    out.literal(subscriber::keys::RESTART, service::restart(consumer.restart));
    out.fields(subscriber);
}

pub(crate) fn write_connection(out: &mut Writer, brokers: &[u32], heartbeat: Option<Duration>) {
    out.key(connection::keys::BROKERS, &brokers.to_vec());
    out.optional(connection::keys::HEARTBEAT, heartbeat.as_ref());
}
