//! Encodes a JSON value. The library's own encoder writes maps in a random order, and names no field in its errors.

use apache_avro::Schema;
use apache_avro::schema::RecordSchema;
use serde_json::{Map, Value};

use super::scalar::{self, Notation, long, with_length};
use super::{Avro, lenient};
use crate::{EncodeError, Part};

/// The deepest nesting of an encoded value. A default can contain its own record.
const MAX_DEPTH: usize = 64;

type Encoded = Result<Vec<u8>, EncodeError>;

impl Avro {
    pub fn encode(&self, value: &Value) -> Encoded {
        self.encode_as(self.root(), value, Notation::Scenario, 0)
    }

    fn encode_as(&self, schema: &Schema, value: &Value, notation: Notation, depth: usize) -> Encoded {
        if depth > MAX_DEPTH {
            return Err(EncodeError::new(Part::Value, format!("it is nested more than {MAX_DEPTH} levels deep")));
        }
        let mismatch =
            || EncodeError::new(Part::Value, format!("expected {}, not {}", self.describe(schema), label(value)));
        let child = |schema, value| self.encode_as(schema, value, notation, depth + 1);
        match (self.resolve(schema), value) {
            (Schema::Record(record), Value::Object(fields)) => self.encode_record(record, fields, notation, depth),
            (Schema::Array(array), Value::Array(items)) => {
                let items = items.iter().enumerate().map(|(i, it)| child(&array.items, it).map_err(|e| e.within(i)));
                Ok(block(items.collect::<Result<_, _>>()?))
            }
            (Schema::Map(map), Value::Object(entries)) => {
                let entries = entries.iter().map(|(name, value)| {
                    let value = child(&map.types, value).map_err(|error| error.within(name))?;
                    Ok([with_length(name.clone().into_bytes()), value].concat())
                });
                Ok(block(entries.collect::<Result<_, _>>()?))
            }
            (Schema::Union(union), _) => {
                let mut inner_error = None;
                for (index, branch) in union.variants().iter().enumerate() {
                    match child(branch, value) {
                        Ok(bytes) => return Ok([long(index), bytes].concat()),
                        Err(error) if !error.path.is_empty() => inner_error = inner_error.or(Some(error)),
                        Err(_) => {}
                    }
                }
                Err(inner_error.unwrap_or_else(mismatch))
            }
            (schema, _) => scalar::encode(schema, value, notation).ok_or_else(mismatch),
        }
    }

    fn encode_record(
        &self,
        record: &RecordSchema,
        given: &Map<String, Value>,
        notation: Notation,
        depth: usize,
    ) -> Encoded {
        let known: Vec<&str> = record.fields.iter().map(lenient::name).collect();
        if let Some(unknown) = given.keys().find(|key| !known.contains(&key.as_str())) {
            let message = format!("`{}` has only the fields {}", record.name, known.join(", "));
            return Err(EncodeError::new(Part::Value, message).within(unknown));
        }
        let fields = record.fields.iter().zip(known).map(|(field, name)| {
            let encode = |value, notation| self.encode_as(&field.schema, value, notation, depth + 1);
            let missing = |_| EncodeError::new(Part::Value, "it is missing, and has no default");
            let bytes = match (given.get(name), lenient::default(field)) {
                (Some(value), _) => encode(value, notation),
                (None, Some(default)) => encode(default, Notation::Default),
                (None, None) => encode(&Value::Null, notation).map_err(missing),
            };
            bytes.map_err(|error| error.within(name))
        });
        Ok(fields.collect::<Result<Vec<_>, _>>()?.concat())
    }

    /// The type for an error message.
    fn describe(&self, schema: &Schema) -> String {
        match self.resolve(schema) {
            Schema::Union(it) => it.variants().iter().map(|it| self.describe(it)).collect::<Vec<_>>().join(" or "),
            Schema::Enum(it) => format!("one of {}", lenient::symbols(it).join(", ")),
            Schema::Record(it) => format!("the record `{}`", it.name),
            Schema::Fixed(it) => format!("{} bytes", it.size),
            Schema::Array(_) => "an array".to_owned(),
            Schema::Map(_) => "a map".to_owned(),
            Schema::Decimal(_) | Schema::BigDecimal => "a decimal".to_owned(),
            Schema::Duration(_) => "a table with months, days and milliseconds".to_owned(),
            primitive => format!("{primitive:?}").to_lowercase(),
        }
    }
}

/// The items of an array or a map as one block, followed by the empty block that ends them.
fn block(items: Vec<Vec<u8>>) -> Vec<u8> {
    let count = if items.is_empty() { Vec::new() } else { long(items.len()) };
    [count, items.concat(), long(0)].concat()
}

fn label(value: &Value) -> String {
    match value {
        Value::Array(_) => "a list".to_owned(),
        Value::Object(_) => "a table".to_owned(),
        Value::String(text) => format!("the text \"{}\"", text.chars().take(60).collect::<String>()),
        other => other.to_string(),
    }
}
