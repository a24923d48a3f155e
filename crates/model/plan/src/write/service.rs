//! Writes the keys that built-in services have on every kind of broker.

use crate::keys::{Custom, ToToml, TypedKey, Writer};
use crate::tables::failures::{self, Source};
use crate::tables::producer::workload;
use crate::tables::service::keys;
use crate::values::toml::{quoted, text};
use crate::{Burst, Duration, FailurePolicy, Payload, Producer, Reaction, RetryStage};

/// Begins the table of a service.
pub(crate) fn begin(out: &mut Writer, table: &str, name: &str, count: u32) {
    out.header(table);
    out.literal(keys::NAME, text(name));
    out.key(keys::COUNT, &count);
}

/// Writes the rate, the keys and the payload.
pub(crate) fn write_workload(out: &mut Writer, producer: &Producer) {
    out.key(workload::RATE, &producer.rate);
    out.key(workload::KEYS, &producer.keys);
    if producer.keys > 0 {
        out.key(workload::KEY, &producer.key);
    }
    if let Some(input) = &producer.input {
        super::input::write(out, input);
        if input.fields.is_some() || !input.samples.is_empty() {
            // The payload is only an estimate of the input's size.
            return;
        }
    }
    match &producer.payload {
        Payload::Bytes(size) => out.key(workload::VALUE, size),
        Payload::Template(template) => out.key(workload::TEMPLATE, template),
        Payload::Fields(fields) => out.literal(workload::FIELDS, fields.to_toml()),
    }
}

pub(crate) fn write_bursts(out: &mut Writer, key: &TypedKey<Custom>, bursts: &[Burst]) {
    if bursts.is_empty() {
        return;
    }
    let tables: Vec<String> =
        bursts.iter().map(|burst| format!("{{ at = {}, count = {} }}", quoted(burst.at), burst.count)).collect();
    out.literal(key, format!("[{}]", tables.join(", ")));
}

pub(crate) fn write_failure_policy(out: &mut Writer, policy: &FailurePolicy, source: Source) {
    out.key(failures::keys::FAILS, &policy.fails);
    if policy.fails_for == Some(Duration::NEVER) {
        out.literal(failures::keys::FAILS_FOR, text("ever"));
    } else {
        out.optional(failures::keys::FAILS_FOR, policy.fails_for.as_ref());
    }
    out.key(failures::keys::RETRIES, &policy.retries);
    if policy.backoff != Duration::ZERO {
        out.key(failures::keys::BACKOFF, &policy.backoff);
    }
    if !policy.retry_stages.is_empty() {
        let (stages_key, destination_key) = source.stage_keys();
        let format_stage = |stage: &RetryStage| {
            format!("{{ {destination_key} = {}, delay = {} }}", text(&stage.to), quoted(stage.delay))
        };
        let stages: Vec<String> = policy.retry_stages.iter().map(format_stage).collect();
        out.literal(stages_key, format!("[{}]", stages.join(", ")));
    }
    out.literal(failures::keys::ON_FAILURE, text(policy.on_failure.name()));
    if let Reaction::DeadLetter(to) = &policy.on_failure {
        out.key(failures::keys::DEAD_LETTER, to);
    }
}

/// The value of a `restart` that can be "never".
pub(crate) fn restart(delay: Option<Duration>) -> String {
    match delay {
        Some(delay) => delay.to_toml(),
        None => text("never"),
    }
}
