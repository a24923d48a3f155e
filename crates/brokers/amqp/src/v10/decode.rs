//! Decodes values (section 1.6) within limits on depth and memory.
//!
//! `serde_amqp`'s decoder is not safe for a peer's bytes: it recurses without a limit, allocates a declared length before reading it,
//! and overflows on short sizes. A check in advance cannot prevent that, since the decoder ignores the sizes of lists and then
//! reads the contents of one value as the start of another.

use super::error::{DecodeError, invalid};
use super::{Array, Described, Descriptor, OrderedMap, Symbol, Value};

/// The maximum nesting of lists, maps, arrays and described values.
const MAX_DEPTH: usize = 32;
/// The maximum number of values that one [`Reader`] decodes. An array's elements can take no bytes, so the input's length is no limit.
const MAX_VALUES: usize = 1 << 17;

pub(super) const DESCRIBED: u8 = 0x00;

/// Decodes exactly one value.
///
/// # Errors
/// If the bytes are anything else, nest more than 32 deep, or hold more than 131,072 values.
pub fn decode_value(bytes: &[u8]) -> Result<Value, DecodeError> {
    let mut reader = Reader::new(bytes);
    let value = reader.value()?;
    if reader.rest.is_empty() { Ok(value) } else { Err(invalid("bytes after the end of the value")) }
}

/// A format code, and the descriptors before it from the outermost on.
struct Constructor {
    descriptors: Vec<Descriptor>,
    code: u8,
}

pub(super) struct Reader<'a> {
    pub rest: &'a [u8],
    depth: usize,
    values_left: usize,
}

impl<'a> Reader<'a> {
    pub fn new(bytes: &'a [u8]) -> Reader<'a> {
        Reader { rest: bytes, depth: 0, values_left: MAX_VALUES }
    }

    pub fn value(&mut self) -> Result<Value, DecodeError> {
        let constructor = self.constructor()?;
        self.element(&constructor)
    }

    /// Reads the start of a described value, up to the value itself.
    pub fn descriptor(&mut self) -> Result<Descriptor, DecodeError> {
        let [DESCRIBED, code] = self.fixed()? else { return Err(invalid("expected a described value")) };
        let is_allowed = matches!(code, 0x44 | 0x53 | 0x80 | 0xa3 | 0xb3);
        match is_allowed.then(|| self.primitive(code)).transpose()? {
            Some(Value::Ulong(code)) => Ok(Descriptor::Code(code)),
            Some(Value::Symbol(name)) => Ok(Descriptor::Name(name)),
            _ => Err(invalid("a descriptor must be a symbol or an unsigned long")),
        }
    }

    /// Passes over a value without decoding it. Returns its format code and its bytes after the size.
    pub fn skip(&mut self) -> Result<(u8, &'a [u8]), DecodeError> {
        let code = self.constructor()?.code;
        Ok((code, self.data(code)?))
    }

    fn constructor(&mut self) -> Result<Constructor, DecodeError> {
        let mut descriptors = Vec::new();
        while self.rest.first() == Some(&DESCRIBED) {
            descriptors.push(self.descriptor()?);
            self.check_depth(descriptors.len())?;
        }
        let [code] = self.fixed()?;
        Ok(Constructor { descriptors, code })
    }

    fn check_depth(&self, more: usize) -> Result<(), DecodeError> {
        if self.depth + more > MAX_DEPTH {
            return Err(DecodeError::Invalid(format!("values nest more than {MAX_DEPTH} deep")));
        }
        Ok(())
    }

    fn element(&mut self, Constructor { descriptors, code }: &Constructor) -> Result<Value, DecodeError> {
        // Each element of an array gets a copy of the descriptors, so their bytes count as values.
        let copied = descriptors.iter().map(|it| if let Descriptor::Name(name) = it { 1 + name.len() } else { 1 });
        let too_many = || DecodeError::Invalid(format!("more than {MAX_VALUES} values"));
        self.values_left = self.values_left.checked_sub(1 + copied.sum::<usize>()).ok_or_else(too_many)?;
        let levels = 1 + descriptors.len();
        self.check_depth(levels)?;
        self.depth += levels;
        let value = if *code >= 0xc0 { self.compound(*code) } else { self.primitive(*code) }?;
        self.depth -= levels;
        let describe = |value, descriptor| Value::Described(Box::new(Described { descriptor, value }));
        Ok(descriptors.iter().rev().cloned().fold(value, describe))
    }

    fn primitive(&mut self, code: u8) -> Result<Value, DecodeError> {
        Ok(match code {
            0x40 => Value::Null,
            0x41 => Value::Bool(true),
            0x42 => Value::Bool(false),
            0x43 => Value::Uint(0),
            0x44 => Value::Ulong(0),
            0x45 => Value::List(Vec::new()),
            0x50 => Value::Ubyte(u8::from_be_bytes(self.fixed()?)),
            0x51 => Value::Byte(i8::from_be_bytes(self.fixed()?)),
            0x52 => Value::Uint(u8::from_be_bytes(self.fixed()?).into()),
            0x53 => Value::Ulong(u8::from_be_bytes(self.fixed()?).into()),
            0x54 => Value::Int(i8::from_be_bytes(self.fixed()?).into()),
            0x55 => Value::Long(i8::from_be_bytes(self.fixed()?).into()),
            0x56 => match self.fixed()? {
                [byte @ (0 | 1)] => Value::Bool(byte == 1),
                _ => return Err(invalid("a boolean must be 0 or 1")),
            },
            0x60 => Value::Ushort(u16::from_be_bytes(self.fixed()?)),
            0x61 => Value::Short(i16::from_be_bytes(self.fixed()?)),
            0x70 => Value::Uint(u32::from_be_bytes(self.fixed()?)),
            0x71 => Value::Int(i32::from_be_bytes(self.fixed()?)),
            0x72 => Value::Float(f32::from_be_bytes(self.fixed()?).into()),
            0x73 => {
                Value::Char(char::from_u32(u32::from_be_bytes(self.fixed()?)).ok_or_else(|| invalid("invalid char"))?)
            }
            0x74 => Value::Decimal32(self.fixed::<4>()?.into()),
            0x80 => Value::Ulong(u64::from_be_bytes(self.fixed()?)),
            0x81 => Value::Long(i64::from_be_bytes(self.fixed()?)),
            0x82 => Value::Double(f64::from_be_bytes(self.fixed()?).into()),
            0x83 => Value::Timestamp(i64::from_be_bytes(self.fixed()?).into()),
            0x84 => Value::Decimal64(self.fixed::<8>()?.into()),
            0x94 => Value::Decimal128(self.fixed::<16>()?.into()),
            0x98 => Value::Uuid(self.fixed::<16>()?.into()),
            0xa0 | 0xb0 => Value::Binary(self.data(code)?.to_vec().into()),
            0xa1 | 0xb1 => Value::String(self.text(code)?),
            0xa3 | 0xb3 => Value::Symbol(Symbol(self.text(code)?)),
            _ => return Err(unknown_code(code)),
        })
    }

    fn compound(&mut self, code: u8) -> Result<Value, DecodeError> {
        let contents = self.data(code)?;
        let after = std::mem::replace(&mut self.rest, contents);
        let count = self.size(code)?;
        let value = match code {
            0xc0 | 0xd0 => Value::List((0..count).map(|_| self.value()).collect::<Result<_, _>>()?),
            0xc1 | 0xd1 if count % 2 == 1 => return Err(invalid("a map has a key without a value")),
            0xc1 | 0xd1 => {
                let mut map = OrderedMap::new();
                for _ in 0..count / 2 {
                    map.insert(self.value()?, self.value()?);
                }
                Value::Map(map)
            }
            // Some encoders omit the constructor of an empty array.
            0xe0 | 0xf0 if count == 0 && self.rest.is_empty() => Value::Array(Array(Vec::new())),
            0xe0 | 0xf0 => {
                let constructor = self.constructor()?;
                Value::Array(Array((0..count).map(|_| self.element(&constructor)).collect::<Result<_, _>>()?))
            }
            _ => return Err(unknown_code(code)),
        };
        if !self.rest.is_empty() {
            return Err(invalid("the size of a list, map or array exceeds its elements"));
        }
        self.rest = after;
        Ok(value)
    }

    fn text(&mut self, code: u8) -> Result<String, DecodeError> {
        String::from_utf8(self.data(code)?.to_vec()).map_err(|_| invalid("a string or symbol is not UTF-8"))
    }

    /// The upper half of a format code gives the width of the value, or of its size.
    fn data(&mut self, code: u8) -> Result<&'a [u8], DecodeError> {
        let length = match code >> 4 {
            0..=3 => return Err(unknown_code(code)),
            4 => 0,
            category @ 5..=9 => 1 << (category - 5),
            _ => self.size(code)?,
        };
        self.rest.split_off(..length).ok_or_else(truncated)
    }

    fn size(&mut self, code: u8) -> Result<usize, DecodeError> {
        Ok(if code & 0x10 == 0 { self.fixed::<1>()?[0].into() } else { u32::from_be_bytes(self.fixed()?) as usize })
    }

    fn fixed<const N: usize>(&mut self) -> Result<[u8; N], DecodeError> {
        let (bytes, rest) = self.rest.split_first_chunk().ok_or_else(truncated)?;
        self.rest = rest;
        Ok(*bytes)
    }
}

fn truncated() -> DecodeError {
    invalid("a value is truncated")
}

fn unknown_code(code: u8) -> DecodeError {
    DecodeError::Invalid(format!("unknown format code {code:#04x}"))
}
