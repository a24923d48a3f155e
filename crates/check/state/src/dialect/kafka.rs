//! Kafka's own events and its settings.

use super::Dialect;
use crate::describe::describe_in_common_words;

pub(super) static DIALECT: Dialect = Dialect {
    is_own_event: |kind| matches!(kind, trace::kafka_events!()),
    describe: describe_in_common_words,
    address_setting: "bootstrap.servers",
    wait_settings: &[
        "bootstrap.servers",
        "message.timestamp.after.max.ms",
        "on_failure",
        "segment.ms",
        "unclean.leader.election.enable",
    ],
    diagnose_start: |_, _, _| None,
};
