//! Converts between JSON and BSON, as far as commands and their replies need it (bsonspec.org).
//!
//! The crate `bson` would switch on `preserve_order` of `serde_json`, which changes the order of keys in the whole program.

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};

/// The depth to which a document may be nested. MongoDB stores at most 180 levels.
const MAX_DEPTH: usize = 200;

/// A JSON value whose keys keep their order, because the first key of a command is its name.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Value {
    /// Null.
    Null,
    /// A boolean.
    Boolean(bool),
    /// An integer of either width.
    Integer(i64),
    /// A floating-point number.
    Double(f64),
    /// A string, or the text form of another type.
    Text(String),
    /// An array.
    Array(Vec<Value>),
    /// A document, with its fields in their order.
    Document(IndexMap<String, Value>),
}

impl From<&str> for Value {
    fn from(text: &str) -> Value {
        Value::Text(text.to_owned())
    }
}

impl Value {
    /// A document with one field.
    pub fn of(key: &str, value: Value) -> Value {
        Value::Document([(key.to_owned(), value)].into())
    }

    /// Adds a field to a document, unless it has one with this key.
    pub fn with(mut self, key: &str, value: Value) -> Value {
        if let Value::Document(fields) = &mut self {
            fields.entry(key.to_owned()).or_insert(value);
        }
        self
    }

    /// The value of a field, or null.
    pub fn get(&self, key: &str) -> &Value {
        match self {
            Value::Document(fields) => fields.get(key).unwrap_or(&Value::Null),
            _ => &Value::Null,
        }
    }

    /// The elements of an array. Empty for any other value.
    pub fn elements(&self) -> &[Value] {
        if let Value::Array(elements) = self { elements } else { &[] }
    }
}

/// Encodes a document. Of Extended JSON it reads `$oid`, `$uuid`, `$numberLong`, and `$date` with milliseconds.
pub fn encode(document: &Value) -> Result<Vec<u8>, String> {
    typed(document).map(|(_, bytes)| bytes)
}

/// The type's number and the encoded value.
fn typed(value: &Value) -> Result<(u8, Vec<u8>), String> {
    Ok(match value {
        Value::Null => (0x0a, Vec::new()),
        Value::Boolean(value) => (0x08, vec![u8::from(*value)]),
        Value::Integer(number) => match i32::try_from(*number) {
            Ok(number) => (0x10, number.to_le_bytes().into()),
            Err(_) => (0x12, number.to_le_bytes().into()),
        },
        Value::Double(number) => (0x01, number.to_le_bytes().into()),
        Value::Text(text) => (0x02, [&(text.len() as u32 + 1).to_le_bytes(), text.as_bytes(), &[0]].concat()),
        Value::Array(elements) => (0x04, fields(&mut (0..).map(|index: usize| index.to_string()).zip(elements))?),
        Value::Document(entries) => match entries.first().filter(|(key, _)| is_extended(key)) {
            Some((key, value)) => extended(key, value).ok_or_else(|| {
                format!(
                    "this `{key}` is not supported; write `$oid`, `$uuid`, `$numberLong`, or `$date` with milliseconds"
                )
            })?,
            None => (0x03, fields(&mut entries.iter().map(|(key, value)| (key.clone(), value)))?),
        },
    })
}

fn is_extended(key: &str) -> bool {
    key.starts_with("$number")
        || ["$oid", "$date", "$binary", "$uuid", "$timestamp", "$regularExpression"].contains(&key)
}

fn extended(key: &str, value: &Value) -> Option<(u8, Vec<u8>)> {
    match (key, value) {
        ("$oid", Value::Text(hex)) if hex.len() == 24 => {
            Some((0x07, u128::from_str_radix(hex, 16).ok()?.to_be_bytes()[4..].into()))
        }
        ("$uuid", Value::Text(text)) => {
            Some((0x05, [&[16, 0, 0, 0, 4][..], uuid::Uuid::parse_str(text).ok()?.as_bytes()].concat()))
        }
        ("$numberLong", Value::Text(number)) => Some((0x12, number.parse::<i64>().ok()?.to_le_bytes().into())),
        ("$date", Value::Integer(millis)) => Some((0x09, millis.to_le_bytes().into())),
        _ => None,
    }
}

fn fields(entries: &mut dyn Iterator<Item = (String, &Value)>) -> Result<Vec<u8>, String> {
    let mut body = Vec::new();
    for (key, value) in entries {
        if key.contains('\0') {
            return Err("a key cannot contain the character NUL".into());
        }
        let (kind, bytes) = typed(value)?;
        body.extend([&[kind], key.as_bytes(), &[0], &bytes].concat());
    }
    Ok([&(body.len() as u32 + 5).to_le_bytes()[..], &body, &[0]].concat())
}

/// Decodes a document, or returns `None` if it is malformed. An object id and binary data become hexadecimal text, a
/// UUID and a decimal their usual text, and a date its milliseconds, so that a flow can compare them.
pub fn decode(bytes: &[u8]) -> Option<Value> {
    Reader(bytes).value(0x03, 0)
}

struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    fn take(&mut self, count: usize) -> Option<&'a [u8]> {
        self.0.split_off(..count)
    }

    fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        self.take(N)?.try_into().ok()
    }

    fn length(&mut self) -> Option<usize> {
        self.array().map(|bytes| u32::from_le_bytes(bytes) as usize)
    }

    fn text_until_nul(&mut self) -> Option<String> {
        let end = self.0.iter().position(|byte| *byte == 0)?;
        Some(String::from_utf8_lossy(&self.take(end + 1)?[..end]).into_owned())
    }

    fn fields(&mut self, depth: usize) -> Option<IndexMap<String, Value>> {
        let length = self.length()?.checked_sub(4).filter(|_| depth < MAX_DEPTH)?;
        let (mut body, mut fields) = (Reader(self.take(length)?), IndexMap::new());
        loop {
            match body.array()? {
                [0] => return Some(fields),
                [kind] => fields.insert(body.text_until_nul()?, body.value(kind, depth + 1)?),
            };
        }
    }

    fn value(&mut self, kind: u8, depth: usize) -> Option<Value> {
        Some(match kind {
            0x01 => Value::Double(f64::from_le_bytes(self.array()?)),
            0x02 | 0x0d | 0x0e => {
                let length = self.length()?;
                Value::Text(String::from_utf8_lossy(self.take(length)?.split_last()?.1).into_owned())
            }
            0x03 => Value::Document(self.fields(depth)?),
            0x04 => Value::Array(self.fields(depth)?.into_values().collect()),
            0x05 => {
                let (length, [subtype]) = (self.length()?, self.array()?);
                let text = hex(self.take(length)?);
                let parts = [0..8, 8..12, 12..16, 16..20, 20..32];
                Value::Text(if subtype == 4 && length == 16 { parts.map(|part| &text[part]).join("-") } else { text })
            }
            0x06 | 0x0a | 0x7f | 0xff => Value::Null,
            0x07 => Value::Text(hex(self.take(12)?)),
            0x08 => Value::Boolean(self.array()? != [0]),
            0x09 | 0x11 | 0x12 => Value::Integer(i64::from_le_bytes(self.array()?)),
            0x0b => Value::Text(format!("/{}/{}", self.text_until_nul()?, self.text_until_nul()?)),
            0x10 => Value::Integer(i32::from_le_bytes(self.array()?).into()),
            0x13 => Value::Text(decimal(u128::from_le_bytes(self.array()?))),
            _ => return None,
        })
    }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Prints a decimal128 of IEEE 754 in its binary encoding.
fn decimal(bits: u128) -> String {
    const EXPONENT_BIAS: i32 = 6176;
    let sign = if bits >> 127 == 1 { "-" } else { "" };
    let (digits, exponent) = (bits & ((1 << 113) - 1), ((bits >> 113) & 0x3fff) as i32 - EXPONENT_BIAS);
    match ((bits >> 122) & 0x1f, exponent) {
        (0x1f, _) => "NaN".into(),
        (0x1e, _) => format!("{sign}Infinity"),
        (_, 0) => format!("{sign}{digits}"),
        (_, -34..0) => {
            let (unit, width) = (10_u128.pow(exponent.unsigned_abs()), exponent.unsigned_abs() as usize);
            format!("{sign}{}.{:0width$}", digits / unit, digits % unit)
        }
        _ => format!("{sign}{digits}E{exponent:+}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SAMPLE: &str = r#"{"z":"é","a":[1,5000000000,1.5,null,true],"b":{"c":{}}}"#;

    fn encoded(json: &str) -> Vec<u8> {
        encode(&serde_json::from_str(json).unwrap()).unwrap()
    }

    fn decoded(bytes: &[u8]) -> String {
        serde_json::to_string(&decode(bytes).unwrap()).unwrap()
    }

    #[test]
    fn a_document_has_the_bytes_of_the_specification_and_is_read_back() {
        assert_eq!(encoded(r#"{"hello":"world"}"#), b"\x16\0\0\0\x02hello\0\x06\0\0\0world\0\0");
        assert_eq!(decoded(&encoded(SAMPLE)), SAMPLE);
        let extended = encoded(r#"{"i":{"$oid":"0102030405060708090a0b0c"},"d":{"$date":5},"l":{"$numberLong":"7"}}"#);
        assert_eq!(decoded(&extended), r#"{"i":"0102030405060708090a0b0c","d":5,"l":7}"#);
        assert_eq!(decimal(1 << 127 | 6174 << 113 | 1205), "-12.05");
    }

    #[test]
    fn a_cut_document_is_refused_and_a_changed_byte_never_panics() {
        let bytes = encoded(SAMPLE);
        for index in 0..bytes.len() {
            assert_eq!(decode(&bytes[..index]), None);
            for byte in 0..=u8::MAX {
                decode(&[&bytes[..index], &[byte], &bytes[index + 1..]].concat());
            }
        }
    }
}
