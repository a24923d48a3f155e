//! Writes a producer's [`Input`] as TOML. Files are embedded, so that a stored plan needs none.

use super::{Format, Input};
use crate::write::{Writer, inline_table, key, text};

pub(crate) fn write(out: &mut Writer, input: &Input) {
    out.optional("fields", input.fields.as_ref().map(super::Fields::to_toml));
    if !input.samples.is_empty() {
        out.key("samples", format!("{{ text = {} }}", text(&input.samples.join("\n"))));
    }
    for (name, format) in [("key_format", input.key_format), ("format", input.format)] {
        out.optional(name, (format != Format::Text).then(|| text(format.name())));
    }
    if let Some(schema) = &input.schema {
        let message = schema.message.as_ref().map(|name| format!(", message = {}", text(name)));
        out.key("schema", format!("{{ text = {}{} }}", text(&schema.text), message.unwrap_or_default()));
    }
    for (name, table) in [("headers", &input.headers), ("properties", &input.properties)] {
        let entries: Vec<String> = table.iter().map(|(name, it)| format!("{} = {}", key(name), text(it))).collect();
        out.optional(name, (!entries.is_empty()).then(|| inline_table(&entries)));
    }
    out.optional("message_type", input.is_text_message.then(|| text("text")));
}
