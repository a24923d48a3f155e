//! The typed values of properties, of map and stream messages, and of the negotiation.

use bytes::Bytes;

use crate::field::{Field, Reader, write_bytes, write_utf};
use crate::{DecodeError, text};

/// The most values in one map or stream, with the nested ones. A value of one byte takes 40 in memory.
const MAX_VALUES: usize = 1 << 20;
/// The number of UTF-16 units from which a string has a length of 32 bits.
const BIG_STRING: usize = i16::MAX as usize / 4;

/// Named values, in the order of their encoding.
pub type PrimitiveMap = Vec<(String, Primitive)>;

/// A value of one of Java's types.
#[derive(Clone, PartialEq, Debug)]
#[allow(missing_docs, reason = "variants have the names of Java's types")]
pub enum Primitive {
    Null,
    Bool(bool),
    Byte(i8),
    /// One UTF-16 unit.
    Char(u16),
    Short(i16),
    Int(i32),
    Long(i64),
    Double(f64),
    Float(f32),
    String(String),
    Bytes(Bytes),
    Map(PrimitiveMap),
    List(Vec<Primitive>),
}

struct Decoder {
    input: Reader,
    values: usize,
}

impl Decoder {
    fn map(&mut self) -> Result<PrimitiveMap, DecodeError> {
        // A null map has the size -1.
        (0..self.input.read::<i32>()?).map(|_| Ok((self.input.utf()?, self.value()?))).collect()
    }

    fn value(&mut self) -> Result<Primitive, DecodeError> {
        self.values += 1;
        if self.values > MAX_VALUES {
            return Err(DecodeError::Limit("the number of values", MAX_VALUES));
        }
        self.input.enter()?;
        let input = &mut self.input;
        let value = match input.read::<u8>()? {
            0 => Primitive::Null,
            1 => Primitive::Bool(input.read()?),
            2 => Primitive::Byte(input.read()?),
            3 => Primitive::Char(input.read()?),
            4 => Primitive::Short(input.read()?),
            5 => Primitive::Int(input.read()?),
            6 => Primitive::Long(input.read()?),
            7 => Primitive::Double(input.read()?),
            8 => Primitive::Float(input.read()?),
            9 => Primitive::String(input.utf()?),
            10 => Primitive::Bytes(input.bytes()?),
            11 => Primitive::Map(self.map()?),
            12 => Primitive::List((0..input.read::<i32>()?).map(|_| self.value()).collect::<Result<_, _>>()?),
            13 => Primitive::String(text::decode(&input.bytes()?)?),
            _ => return Err(DecodeError::Invalid("unknown primitive type")),
        };
        self.input.leave();
        Ok(value)
    }
}

pub fn decode_map(bytes: Option<Bytes>) -> Result<PrimitiveMap, DecodeError> {
    bytes.map_or(Ok(Vec::new()), |bytes| Decoder { input: Reader::new(bytes), values: 0 }.map())
}

pub fn decode_stream(bytes: Bytes) -> Result<Vec<Primitive>, DecodeError> {
    let mut decoder = Decoder { input: Reader::new(bytes), values: 0 };
    std::iter::from_fn(|| (!decoder.input.rest.is_empty()).then(|| decoder.value())).collect()
}

pub fn encode_map(map: &PrimitiveMap) -> Bytes {
    let mut out = Vec::new();
    write_map(map, &mut out);
    out.into()
}

fn write_map(map: &PrimitiveMap, out: &mut Vec<u8>) {
    (map.len() as i32).write(out);
    for (name, value) in map {
        write_utf(name, out);
        write_primitive(value, out);
    }
}

pub fn write_primitive(value: &Primitive, out: &mut Vec<u8>) {
    fn typed(code: u8, out: &mut Vec<u8>) -> &mut Vec<u8> {
        out.push(code);
        out
    }
    match value {
        Primitive::Null => out.push(0),
        Primitive::Bool(value) => value.write(typed(1, out)),
        Primitive::Byte(value) => value.write(typed(2, out)),
        Primitive::Char(value) => value.write(typed(3, out)),
        Primitive::Short(value) => value.write(typed(4, out)),
        Primitive::Int(value) => value.write(typed(5, out)),
        Primitive::Long(value) => value.write(typed(6, out)),
        Primitive::Double(value) => value.write(typed(7, out)),
        Primitive::Float(value) => value.write(typed(8, out)),
        Primitive::String(text) if text.encode_utf16().count() < BIG_STRING => write_utf(text, typed(9, out)),
        Primitive::String(text) => write_bytes(&text::encode(text, usize::MAX), typed(13, out)),
        Primitive::Bytes(bytes) => write_bytes(bytes, typed(10, out)),
        Primitive::Map(map) => write_map(map, typed(11, out)),
        Primitive::List(items) => {
            (items.len() as i32).write(typed(12, out));
            items.iter().for_each(|item| write_primitive(item, out));
        }
    }
}
