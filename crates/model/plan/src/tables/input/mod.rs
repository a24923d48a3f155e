//! Describes the content that built-in clients send: typed fields, their templates, samples, formats and properties.

mod fields;
mod histories;
mod placeholders;
mod responses;

use std::collections::BTreeMap;

use crate::keys::Choice;

pub use fields::{Field, Fields};
pub use histories::{HistoryMessage, HistoryPosition};
pub use placeholders::Placeholders;
pub use responses::SetupResponse;

/// The content of a producer's records, where [`Producer`](crate::Producer) cannot describe it. With `fields`,
/// `samples` or `histories`, the producer's `payload` serves only to estimate sizes.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Input {
    /// The fields of each value. They replace those of a sample.
    pub fields: Option<Fields>,
    /// JSON values, which the producer's nodes send in turn.
    pub samples: Vec<String>,
    /// The messages about one thing each, which every node sends in turn. None is empty.
    pub histories: Vec<Vec<HistoryMessage>>,
    /// The encoding of keys. Never one that needs a schema.
    pub key_format: Format,
    /// The encoding of values.
    pub format: Format,
    /// The schema of a `format` that needs one.
    pub schema: Option<Schema>,
    /// The templates of Kafka's headers. A queue broker's are in [`Publisher`](crate::Publisher).
    pub headers: BTreeMap<String, String>,
    /// The templates of AMQP's properties, by names such as `content_type`.
    pub properties: BTreeMap<String, String>,
    /// Whether a JMS consumer receives a `TextMessage` and not a `BytesMessage`.
    pub is_text_message: bool,
}

/// The way in which the rendered text of a key or a value becomes bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Format {
    /// UTF-8.
    #[default]
    Text,
    /// The text is the bytes in hexadecimal.
    Hex,
    /// The text is the bytes in Base64.
    Base64,
    /// A number in 4 bytes, big-endian, as Java's `IntegerSerializer` writes it.
    Int,
    /// A number in 8 bytes, big-endian, as Java's `LongSerializer` writes it.
    Long,
    /// JSON becomes Avro, in Confluent's wire format.
    Avro,
    /// JSON becomes Protobuf, in Confluent's wire format.
    Protobuf,
    /// JSON becomes Protobuf, without a prefix.
    PlainProtobuf,
}

impl Format {
    /// Every format with its name.
    pub const ALL: &'static [(&'static str, Format)] = &[
        ("text", Format::Text),
        ("hex", Format::Hex),
        ("base64", Format::Base64),
        ("int", Format::Int),
        ("long", Format::Long),
        ("avro", Format::Avro),
        ("protobuf", Format::Protobuf),
        ("plain-protobuf", Format::PlainProtobuf),
    ];

    /// The value of `format`.
    pub fn name(self) -> &'static str {
        Self::ALL[self as usize].0
    }

    /// Whether the format encodes JSON with a schema.
    pub fn needs_schema(self) -> bool {
        matches!(self, Format::Avro | Format::Protobuf | Format::PlainProtobuf)
    }
}

/// The schema of a producer's values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Schema {
    /// The content of an `.avsc` or `.proto` file.
    pub text: String,
    /// The name of the Protobuf message; `None` for the first one.
    pub message: Option<String>,
}

impl Choice for Format {
    fn choices() -> Vec<(&'static str, Format)> {
        Format::ALL.to_vec()
    }
}
