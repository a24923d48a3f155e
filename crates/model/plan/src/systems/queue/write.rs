//! Writes the keys that the services of all queue brokers have.

use crate::keys::Writer;
use crate::tables::failures::Source;
use crate::tables::queue::{connection, subscriber};
use crate::write::service;
use crate::{Consumer, Subscriber};

/// Writes the way in which a consumer handles its deliveries, which precedes the keys of its connection.
pub(crate) fn write_processing(out: &mut Writer, consumer: &Consumer, subscriber: &Subscriber) {
    out.keys(subscriber, &[subscriber::keys::ACK]);
    out.fields_except(consumer, &[subscriber::keys::RESTART]);
    service::write_failure_policy(out, &consumer.failures, Source::Queues);
    out.fields(consumer);
    out.fields_except(subscriber, &[connection::keys::BROKERS, connection::keys::HEARTBEAT]);
}
