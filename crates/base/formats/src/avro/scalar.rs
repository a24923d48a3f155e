//! Encodes the types that contain no other type.

use apache_avro::schema::{DecimalSchema, InnerDecimalSchema};
use apache_avro::types::Value as Datum;
use apache_avro::writer::datum::GenericDatumWriter;
use apache_avro::{BigDecimal, Schema};
use bigdecimal::RoundingMode;
use serde_json::Value;

use super::lenient;

/// The highest scale or exponent of a decimal, and the most bytes of a fixed one.
pub const MAX_DIGITS: u64 = 1_000;

/// The rules by which JSON gives bytes and decimals.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Notation {
    /// In a scenario, bytes are a text in UTF-8, and a decimal is a number.
    Scenario,
    /// In a schema's default, both are a text with one code point for each byte.
    Default,
}

/// `None` if the value does not fit.
pub fn encode(schema: &Schema, value: &Value, notation: Notation) -> Option<Vec<u8>> {
    let bytes = || match notation {
        Notation::Scenario => value.as_str().map(Vec::from),
        Notation::Default => value.as_str()?.chars().map(|it| u8::try_from(it).ok()).collect(),
    };
    let is_raw = notation == Notation::Default && value.is_string();
    let datum = match schema {
        Schema::Null => value.as_null().map(|()| Datum::Null)?,
        Schema::Boolean => Datum::Boolean(value.as_bool()?),
        Schema::Int => Datum::Int(value.as_i64()?.try_into().ok()?),
        Schema::Long => Datum::Long(value.as_i64()?),
        Schema::Float => Datum::Float(value.as_f64()? as f32),
        Schema::Double => Datum::Double(value.as_f64()?),
        Schema::String => Datum::String(value.as_str()?.into()),
        Schema::Bytes => Datum::Bytes(bytes()?),
        Schema::Enum(it) => return lenient::symbols(it).iter().position(|symbol| value == symbol).map(long),
        Schema::Fixed(fixed) if lenient::is_uuid(fixed) && value.as_str()?.chars().count() != fixed.size => {
            return Some(uuid::Uuid::parse_str(value.as_str()?).ok()?.as_bytes().to_vec());
        }
        Schema::Fixed(fixed) => return bytes().filter(|bytes| bytes.len() == fixed.size),
        Schema::Decimal(decimal) => return pad(decimal, if is_raw { bytes()? } else { unscaled(decimal, value)? }),
        Schema::BigDecimal if is_raw => return bytes().map(with_length),
        Schema::BigDecimal => Datum::BigDecimal(number(value)?),
        Schema::Duration(fixed) if is_raw => return bytes().filter(|bytes| bytes.len() == fixed.size),
        Schema::Duration(_) => {
            let part = |index: usize, name: &str| u32::try_from(value.get(name).or(value.get(index))?.as_u64()?).ok();
            return Some(
                [part(0, "months")?, part(1, "days")?, part(2, "milliseconds")?].map(u32::to_le_bytes).concat(),
            );
        }
        _ => return None,
    };
    write(schema, datum)
}

pub fn long(value: usize) -> Vec<u8> {
    write(&Schema::Long, Datum::Long(value as i64)).expect("every i64 is a long")
}

pub fn with_length(bytes: Vec<u8>) -> Vec<u8> {
    [long(bytes.len()), bytes].concat()
}

fn write(schema: &Schema, datum: Datum) -> Option<Vec<u8>> {
    GenericDatumWriter::builder(schema).build().ok()?.write_value_to_vec(datum).ok()
}

/// Reads a number, or a text with one.
fn number(value: &Value) -> Option<BigDecimal> {
    let number: BigDecimal = value.as_str().map_or(value.to_string(), str::to_owned).parse().ok()?;
    (number.fractional_digit_count().unsigned_abs() <= MAX_DIGITS).then_some(number)
}

/// The number times ten to the scale, in two's complement and big-endian.
fn unscaled(decimal: &DecimalSchema, value: &Value) -> Option<Vec<u8>> {
    let scale = Some(decimal.scale as u64).filter(|scale| *scale <= MAX_DIGITS)?;
    let rounded = number(value)?.with_scale_round(scale as i64, RoundingMode::HalfUp);
    Some(rounded.into_bigint_and_scale().0.to_signed_bytes_be())
}

/// Adds the length of a decimal, or extends its sign to the fixed size.
fn pad(decimal: &DecimalSchema, bytes: Vec<u8>) -> Option<Vec<u8>> {
    let InnerDecimalSchema::Fixed(fixed) = &decimal.inner else { return Some(with_length(bytes)) };
    let missing = fixed.size.checked_sub(bytes.len()).filter(|missing| *missing as u64 <= MAX_DIGITS)?;
    let sign = if bytes.first().is_some_and(|byte| *byte >= 0x80) { 0xff } else { 0 };
    Some([vec![sign; missing], bytes].concat())
}
