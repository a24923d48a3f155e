//! Decodes a value to JSON.

use apache_avro::reader::datum::GenericDatumReader;
use apache_avro::types::Value as Datum;
use apache_avro::{BigDecimal, Schema};
use serde_json::{Value, json};

use super::scalar::MAX_DIGITS;
use super::{Avro, framing, lenient};
use crate::decoded::{Decoded, with_same_digits};

impl Avro {
    /// Decodes a bare datum.
    pub fn decode(&self, mut bytes: &[u8]) -> Option<Decoded> {
        Decoded::with(|floats| self.read(&mut bytes, floats))
    }

    /// Decodes a bare datum, the single-object encoding of one, or a container file.
    pub fn decode_body(&self, mut body: &[u8]) -> Option<Decoded> {
        match framing::split_single_object(body) {
            Some((fingerprint, datum)) if fingerprint == self.crc => self.decode(datum),
            // The body is of another schema, unless it is a datum that happens to begin with the marker.
            Some(_) => {
                let decoded = Decoded::with(|floats| self.read(&mut body, floats))?;
                if body.is_empty() { Some(decoded) } else { None }
            }
            None if framing::is_container(body) => framing::decode_container(body),
            None => self.decode(body),
        }
    }

    /// Removes one datum from the start of `bytes`.
    pub(super) fn read(&self, bytes: &mut &[u8], floats: &mut Vec<f32>) -> Option<Value> {
        let reader = GenericDatumReader::builder(self.root()).writer_schemata(self.schemas.iter().collect()).ok()?;
        self.to_json(self.root(), reader.build().ok()?.read_value(bytes).ok()?, floats)
    }

    fn to_json(&self, schema: &Schema, datum: Datum, floats: &mut Vec<f32>) -> Option<Value> {
        match (self.resolve(schema), datum) {
            (Schema::Record(record), Datum::Record(values)) => {
                let fields = record.fields.iter().zip(values);
                fields
                    .map(|(it, (_, value))| Some((lenient::name(it), self.to_json(&it.schema, value, floats)?)))
                    .collect()
            }
            (Schema::Array(array), Datum::Array(items)) => {
                items.into_iter().map(|it| self.to_json(&array.items, it, floats)).collect()
            }
            (Schema::Map(map), Datum::Map(entries)) => {
                let mut entries = Vec::from_iter(entries);
                sorted::sort_by(&mut entries, |one, other| one.0.cmp(&other.0));
                entries.into_iter().map(|(key, value)| Some((key, self.to_json(&map.types, value, floats)?))).collect()
            }
            (Schema::Union(union), Datum::Union(index, value)) => {
                self.to_json(union.variants().get(index as usize)?, *value, floats)
            }
            (Schema::Enum(it), Datum::Enum(index, _)) => lenient::symbols(it).get(index as usize).map(|it| json!(it)),
            (Schema::Decimal(it), Datum::Decimal(unscaled)) => {
                decimal(&BigDecimal::new(unscaled.into(), it.scale as i64))
            }
            (_, Datum::BigDecimal(number)) => decimal(&number),
            (_, Datum::Duration(it)) => Some(json!({
                "months": u32::from(it.months()), "days": u32::from(it.days()), "milliseconds": u32::from(it.millis()),
            })),
            (Schema::Fixed(fixed), Datum::Fixed(_, bytes)) if lenient::is_uuid(fixed) => {
                Some(uuid::Uuid::from_slice(&bytes).ok()?.to_string().into())
            }
            (_, Datum::Bytes(bytes) | Datum::Fixed(_, bytes)) => Some(text_or_hex(&bytes).into()),
            (_, Datum::Float(number)) => {
                floats.push(number);
                Some(with_same_digits(number).into())
            }
            // JSON has no infinity and no NaN.
            (_, scalar) => Some(scalar.try_into().unwrap_or_default()),
        }
    }
}

fn decimal(number: &BigDecimal) -> Option<Value> {
    (number.fractional_digit_count().unsigned_abs() <= MAX_DIGITS).then(|| number.to_plain_string().into())
}

/// Bytes as the text that they are in UTF-8, as in a scenario, or else as hexadecimal digits.
fn text_or_hex(bytes: &[u8]) -> String {
    match str::from_utf8(bytes) {
        Ok(text) if !text.contains(|it: char| it.is_control() && !it.is_whitespace()) => text.to_owned(),
        _ => bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat(),
    }
}
