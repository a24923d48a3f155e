//! Reads the content that built-in clients send: fields, samples, formats, schemas, headers and properties.

mod check;
pub(crate) mod content;
pub(crate) mod fields;
mod histories;
mod metadata;
mod value;

pub(crate) use check::check;
pub(crate) use metadata::{check_queue_header, kafka_headers, message_type, properties};
pub(crate) use value::{complete_key, value};

use plan::input::Placeholders;

/// The placeholders that only a producer with an [`Input`](plan::input::Input) can render.
const GENERATED: [&str; 6] = ["{uuid}", "{uuid:", "{timestamp}", "{millis}", "{brace}", Placeholders::CYCLE];

/// Whether a template depends on more than the number of the record's key.
fn varies_by_record(template: &str) -> bool {
    GENERATED.iter().chain(&["{n}", "{client}"]).any(|placeholder| template.contains(placeholder))
}
