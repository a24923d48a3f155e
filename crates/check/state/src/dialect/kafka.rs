//! Kafka's own events and its settings.

use super::Dialect;
use crate::describe::describe_in_common_words;

pub(super) static DIALECT: Dialect = Dialect {
    is_own_event: |kind| matches!(kind, trace::kafka_events!()),
    describe: describe_in_common_words,
    address_setting: "bootstrap.servers",
    timeout_setting: "request.timeout.ms",
    silent_consumer_setting: |_, _| (plan::Scope::Consumer, "session.timeout.ms"),
    wait_settings: &[
        "bootstrap.servers",
        "broker.session.timeout.ms",
        "group.consumer.session.timeout.ms",
        "max.poll.interval.ms",
        "message.timestamp.after.max.ms",
        "metadata.max.age.ms",
        "on_failure",
        "replica.lag.time.max.ms",
        "request.timeout.ms",
        "segment.ms",
        "session.timeout.ms",
        "transaction.timeout.ms",
        "unclean.leader.election.enable",
        "zookeeper.session.timeout.ms",
    ],
    diagnose_start: |_, _, _| None,
};
