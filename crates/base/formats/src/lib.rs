//! Encodes the records of built-in producers, and keeps the schemas with which records are decoded.

mod avro;
pub mod bson;
mod decoded;
mod examples;
mod generator;
mod odd;
mod plain;
mod protobuf;
mod registry;
#[cfg(test)]
mod tests;

pub use decoded::Decoded;
pub use examples::AllEncoders;
pub use generator::{Generator, Record};
pub use odd::{INPUTS_WITH_ODD_ONES, OddInput};
pub use plain::PlainDecoder;
pub use registry::{Registry, Response, SCHEMA_ID_HEADER, Unsupported};

/// A part of a producer's table that cannot be encoded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EncodeError {
    /// The part of the record.
    pub part: Part,
    /// The names and indexes that lead to a field of the value.
    pub path: Vec<String>,
    /// The reason.
    pub message: String,
}

/// A part of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// The key.
    Key,
    /// The value.
    Value,
    /// The schema of the value.
    Schema,
}

impl EncodeError {
    fn new(part: Part, message: impl ToString) -> EncodeError {
        EncodeError { part, path: Vec::new(), message: message.to_string() }
    }

    /// The same error, seen from the object or array that has the field `name`.
    fn within(mut self, name: impl ToString) -> EncodeError {
        self.path.insert(0, name.to_string());
        self
    }
}

impl std::fmt::Display for EncodeError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match (self.part, self.path.as_slice()) {
            (Part::Key, _) => write!(f, "invalid key: {}", self.message),
            (Part::Schema, _) => write!(f, "invalid schema: {}", self.message),
            (Part::Value, []) => write!(f, "invalid value: {}", self.message),
            (Part::Value, path) => {
                write!(f, "the field `{}` does not fit the schema: {}", path.join("."), self.message)
            }
        }
    }
}
