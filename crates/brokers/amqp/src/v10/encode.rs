//! Encodes values (section 1.6).

use super::decode::DESCRIBED;
use super::{Descriptor, Value};

/// Appends the value's encoding.
///
/// # Panics
/// If an array has elements of different types, or a value takes 4 GiB. Decoded values never do.
pub fn encode_value(value: &Value, out: &mut Vec<u8>) {
    match *value {
        Value::Described(ref described) => {
            write_descriptor(&described.descriptor, out);
            encode_value(&described.value, out);
        }
        Value::Bool(flag) => out.push(if flag { 0x41 } else { 0x42 }),
        Value::Uint(0) => out.push(0x43),
        Value::Ulong(0) => out.push(0x44),
        Value::List(ref items) if items.is_empty() => out.push(0x45),
        Value::Uint(small @ ..=255) => out.extend([0x52, small as u8]),
        Value::Ulong(small @ ..=255) => out.extend([0x53, small as u8]),
        Value::Int(small @ -128..=127) => out.extend([0x54, small as u8]),
        Value::Long(small @ -128..=127) => out.extend([0x55, small as u8]),
        _ => {
            let start = out.len();
            write_constructor(value, out);
            write_data(value, out);
            narrow(start, out);
        }
    }
}

pub(super) fn write_descriptor(descriptor: &Descriptor, out: &mut Vec<u8>) {
    out.push(DESCRIBED);
    match descriptor {
        Descriptor::Code(code) => encode_value(&Value::Ulong(*code), out),
        Descriptor::Name(name) => encode_value(&Value::Symbol(name.clone()), out),
    }
}

/// Rewrites the last value, which begins at `start`, with a size and a count of one byte each if they fit.
fn narrow(start: usize, out: &mut Vec<u8>) {
    let code = out[start];
    let numbers = match code >> 4 {
        0xb => 1,
        0xd | 0xf => 2,
        _ => return,
    };
    let contents = start + 1 + 4 * numbers;
    let Ok(size) = u8::try_from(out.len() - contents + numbers - 1) else { return };
    if let [0, 0, 0, count] = out[contents - 4..contents] {
        out.splice(start..contents, [code - 0x10, size, count].into_iter().take(1 + numbers));
    }
}

/// Writes the constructor of the widest encoding, which suits every element of an array.
fn write_constructor(value: &Value, out: &mut Vec<u8>) {
    let code = match value {
        Value::Described(described) => {
            write_descriptor(&described.descriptor, out);
            return write_constructor(&described.value, out);
        }
        Value::Null => 0x40,
        Value::Ubyte(_) => 0x50,
        Value::Byte(_) => 0x51,
        Value::Bool(_) => 0x56,
        Value::Ushort(_) => 0x60,
        Value::Short(_) => 0x61,
        Value::Uint(_) => 0x70,
        Value::Int(_) => 0x71,
        Value::Float(_) => 0x72,
        Value::Char(_) => 0x73,
        Value::Decimal32(_) => 0x74,
        Value::Ulong(_) => 0x80,
        Value::Long(_) => 0x81,
        Value::Double(_) => 0x82,
        Value::Timestamp(_) => 0x83,
        Value::Decimal64(_) => 0x84,
        Value::Decimal128(_) => 0x94,
        Value::Uuid(_) => 0x98,
        Value::Binary(_) => 0xb0,
        Value::String(_) => 0xb1,
        Value::Symbol(_) => 0xb3,
        Value::List(_) => 0xd0,
        Value::Map(_) => 0xd1,
        Value::Array(_) => 0xf0,
    };
    out.push(code);
}

fn write_data(value: &Value, out: &mut Vec<u8>) {
    match value {
        Value::Described(described) => write_data(&described.value, out),
        Value::Null => {}
        Value::Bool(it) => out.push(u8::from(*it)),
        Value::Ubyte(it) => out.push(*it),
        Value::Byte(it) => out.extend(it.to_be_bytes()),
        Value::Ushort(it) => out.extend(it.to_be_bytes()),
        Value::Short(it) => out.extend(it.to_be_bytes()),
        Value::Uint(it) => out.extend(it.to_be_bytes()),
        Value::Int(it) => out.extend(it.to_be_bytes()),
        Value::Float(it) => out.extend(it.0.to_be_bytes()),
        Value::Char(it) => out.extend(u32::from(*it).to_be_bytes()),
        Value::Ulong(it) => out.extend(it.to_be_bytes()),
        Value::Long(it) => out.extend(it.to_be_bytes()),
        Value::Double(it) => out.extend(it.0.to_be_bytes()),
        Value::Timestamp(it) => out.extend(it.milliseconds().to_be_bytes()),
        Value::Decimal32(it) => out.extend(it.clone().into_inner()),
        Value::Decimal64(it) => out.extend(it.clone().into_inner()),
        Value::Decimal128(it) => out.extend(it.clone().into_inner()),
        Value::Uuid(it) => out.extend(it.as_inner()),
        Value::Binary(it) => write_sized(out, &|out| out.extend_from_slice(it)),
        Value::String(it) => write_sized(out, &|out| out.extend_from_slice(it.as_bytes())),
        Value::Symbol(it) => write_sized(out, &|out| out.extend_from_slice(it.as_bytes())),
        Value::List(items) => write_sized(out, &|out| {
            out.extend(size(items.len()));
            items.iter().for_each(|item| encode_value(item, out));
        }),
        Value::Map(map) => write_sized(out, &|out| {
            out.extend(size(2 * map.len()));
            map.iter().flat_map(|(key, value)| [key, value]).for_each(|item| encode_value(item, out));
        }),
        Value::Array(items) => write_sized(out, &|out| write_array(items, out)),
    }
}

fn write_array(items: &[Value], out: &mut Vec<u8>) {
    let constructor_of = |item| {
        let mut constructor = Vec::new();
        write_constructor(item, &mut constructor);
        constructor
    };
    // An empty array has lost its type. The arrays in performatives hold symbols.
    let constructor = items.first().map_or(vec![0xa3], constructor_of);
    out.extend(size(items.len()));
    out.extend(&constructor);
    for item in items {
        assert_eq!(constructor_of(item), constructor, "the elements of an array have one type");
        write_data(item, out);
    }
}

/// Writes the contents after their size.
fn write_sized(out: &mut Vec<u8>, write: &dyn Fn(&mut Vec<u8>)) {
    out.extend([0; 4]);
    let start = out.len();
    write(out);
    let length = size(out.len() - start);
    out[start - 4..start].copy_from_slice(&length);
}

fn size(number: usize) -> [u8; 4] {
    u32::try_from(number).expect("a value is shorter than 4 GiB").to_be_bytes()
}
