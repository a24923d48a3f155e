//! Writes the keys that built-in services have on every kind of broker.

use crate::keys::{ToToml, Writer};
use crate::tables::failures::{self, Source};
use crate::tables::producer::workload;
use crate::tables::service::keys;
use crate::values::toml::{quoted, text};
use crate::{Burst, FailurePolicy, Payload, Producer, Reaction, RetryStage};

/// Begins the table of a service.
pub(crate) fn begin(out: &mut Writer, table: &str, name: &str, count: u32) {
    out.header(table);
    out.literal(keys::NAME, text(name));
    out.key(keys::COUNT, &count);
}

/// Writes the rate, the keys and the payload.
pub(crate) fn write_workload(out: &mut Writer, producer: &Producer) {
    out.keys(producer, &[workload::RATE, workload::KEYS]);
    if producer.keys > 0 {
        out.keys(producer, &[workload::KEY]);
    } else {
        out.omit(workload::KEY);
    }
    if let Some(input) = &producer.input {
        super::input::write(out, input);
        if input.fields.is_some() || !input.samples.is_empty() || !input.histories.is_empty() {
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

impl ToToml for Burst {
    fn to_toml(&self) -> String {
        format!("{{ at = {}, count = {} }}", quoted(self.at), self.count)
    }
}

pub(crate) fn write_failure_policy(out: &mut Writer, policy: &FailurePolicy, source: Source) {
    out.fields(policy);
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
