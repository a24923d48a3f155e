//! Writes a producer's [`Input`]. Files are embedded, so that a stored plan needs none.

use indexmap::IndexMap;

use crate::keys::{ToToml, Writer, table};
use crate::tables::input::{Fields, Input, Schema};
use crate::tables::producer::{kafka, workload};
use crate::tables::queue::publisher;
use crate::values::toml::text;

pub(super) fn write(out: &mut Writer, input: &Input) {
    out.literal(workload::FIELDS, input.fields.as_ref().map(Fields::to_toml));
    if !input.samples.is_empty() {
        out.literal(workload::SAMPLES, format!("{{ text = {} }}", text(&input.samples.join("\n"))));
    }
    if !input.histories.is_empty() {
        out.literal(workload::HISTORIES, input.histories.to_toml());
    }
    out.key(kafka::KEY_FORMAT, &input.key_format);
    out.key(workload::FORMAT, &input.format);
    if let Some(schema) = &input.schema {
        out.literal(workload::SCHEMA, schema.to_toml());
    }
    if !input.headers.is_empty() {
        out.literal(kafka::HEADERS, input.headers.to_toml());
    }
    if !input.properties.is_empty() {
        out.literal(publisher::keys::PROPERTIES, input.properties.to_toml());
    }
    if input.is_text_message {
        out.literal(publisher::activemq::MESSAGE_TYPE, text("text"));
    }
}

impl ToToml for Fields {
    fn to_toml(&self) -> String {
        Fields::to_toml(self)
    }
}

impl ToToml for Schema {
    fn to_toml(&self) -> String {
        let message = self.message.as_ref().map(|name| format!(", message = {}", text(name)));
        format!("{{ text = {}{} }}", text(&self.text), message.unwrap_or_default())
    }
}

impl ToToml for IndexMap<String, Schema> {
    fn to_toml(&self) -> String {
        table(self)
    }
}
