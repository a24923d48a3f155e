//! Reads the two forms in which Avro names its own schema: the single-object encoding, and container files.

use std::io::Read;

use apache_avro::Schema;
use apache_avro::reader::datum::GenericDatumReader;
use apache_avro::types::Value as Datum;
use serde_json::{Value, json};

use super::Avro;
use crate::Decoded;

const SINGLE_OBJECT: &[u8] = b"\xc3\x01";
const CONTAINER: &[u8] = b"Obj\x01";
const SYNC_MARKER_BYTES: usize = 16;
/// The size above which a block of a container is not read, in bytes.
const MAX_BLOCK_BYTES: usize = 64 << 20;
const PRIMITIVES: [&str; 8] = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"];

/// The fingerprint of the schema and the datum, if a body has the marker of the single-object encoding.
pub fn split_single_object(body: &[u8]) -> Option<(u64, &[u8])> {
    let (fingerprint, datum) = body.strip_prefix(SINGLE_OBJECT)?.split_first_chunk()?;
    Some((u64::from_le_bytes(*fingerprint), datum))
}

/// The CRC-64-AVRO of a schema's parsing canonical form. The library's is of the schema as `lenient.rs` has rewritten it.
pub fn fingerprint(schema: &Value) -> u64 {
    const EMPTY: u64 = 0xc15d_213a_a4d7_a795;
    let add = |crc: u64, byte: u8| (0..8).fold(crc ^ u64::from(byte), |crc, _| (crc >> 1) ^ (EMPTY * (crc & 1)));
    canonical_form(schema, "").bytes().fold(EMPTY, add)
}

fn canonical_form(schema: &Value, namespace: &str) -> String {
    let full_name = |name: &str, namespace: &str| {
        if name.contains('.') || namespace.is_empty() { name.to_owned() } else { format!("{namespace}.{name}") }
    };
    let list = |items: &Value, form: &dyn Fn(&Value) -> String| {
        format!("[{}]", items.as_array().into_iter().flatten().map(form).collect::<Vec<_>>().join(","))
    };
    let kind = match schema {
        Value::String(name) if PRIMITIVES.contains(&name.as_str()) => return schema.to_string(),
        Value::String(name) => return json!(full_name(name, namespace)).to_string(),
        Value::Array(_) => return list(schema, &|branch| canonical_form(branch, namespace)),
        Value::Object(_) => schema["type"].as_str().unwrap_or_default(),
        _ => return String::new(),
    };
    let name =
        full_name(schema["name"].as_str().unwrap_or_default(), schema["namespace"].as_str().unwrap_or(namespace));
    let named = format!(r#""name":{},"type":"{kind}""#, json!(name));
    match kind {
        "array" => format!(r#"{{"type":"array","items":{}}}"#, canonical_form(&schema["items"], namespace)),
        "map" => format!(r#"{{"type":"map","values":{}}}"#, canonical_form(&schema["values"], namespace)),
        "enum" => format!(r#"{{{named},"symbols":{}}}"#, schema["symbols"]),
        "fixed" => format!(r#"{{{named},"size":{}}}"#, schema["size"]),
        "record" => {
            let namespace = name.rsplit_once('.').map_or("", |(namespace, _)| namespace);
            let field =
                |it: &Value| format!(r#"{{"name":{},"type":{}}}"#, it["name"], canonical_form(&it["type"], namespace));
            format!(r#"{{{named},"fields":{}}}"#, list(&schema["fields"], &field))
        }
        _ => canonical_form(&schema["type"], namespace),
    }
}

pub fn is_container(body: &[u8]) -> bool {
    body.starts_with(CONTAINER)
}

/// The only datum of a container file, or else the array of all. `None` for any other body.
pub fn decode_container(body: &[u8]) -> Option<Decoded> {
    let mut rest = body.strip_prefix(CONTAINER)?;
    let Datum::Map(metadata) = read(&Schema::map(Schema::Bytes).build(), &mut rest)? else { return None };
    let entry = |name: &str| match metadata.get(name)? {
        Datum::Bytes(bytes) => str::from_utf8(bytes).ok(),
        _ => None,
    };
    let avro = Avro::parse(entry("avro.schema")?, &[]).ok()?;
    let marker = rest.split_off(..SYNC_MARKER_BYTES)?;
    Decoded::with(|floats| {
        let mut values = Vec::new();
        while !rest.is_empty() {
            let Datum::Long(count) = read(&Schema::Long, &mut rest)? else { return None };
            let Datum::Bytes(block) = read(&Schema::Bytes, &mut rest)? else { return None };
            rest = rest.strip_prefix(marker)?;
            let block = decompress(entry("avro.codec").unwrap_or("null"), block)?;
            // A datum may have no bytes, so the count alone could be endless.
            if usize::try_from(count).ok()? > block.len() {
                return None;
            }
            let mut datums = &block[..];
            for _ in 0..count {
                values.push(avro.read(&mut datums, floats)?);
            }
        }
        if values.len() == 1 { values.pop() } else { Some(values.into()) }
    })
}

fn read(schema: &Schema, bytes: &mut &[u8]) -> Option<Datum> {
    GenericDatumReader::builder(schema).build().ok()?.read_value(bytes).ok()
}

fn decompress(codec: &str, block: Vec<u8>) -> Option<Vec<u8>> {
    let decoder: Box<dyn Read + '_> = match codec {
        "null" => return Some(block),
        "deflate" => Box::new(flate2::read::DeflateDecoder::new(&block[..])),
        "zstandard" => Box::new(zstd::Decoder::with_buffer(&block[..]).ok()?),
        "snappy" => {
            // A checksum follows the data.
            let (data, _) = block.split_last_chunk::<4>()?;
            if snap::raw::decompress_len(data).ok()? > MAX_BLOCK_BYTES {
                return None;
            }
            return snap::raw::Decoder::new().decompress_vec(data).ok();
        }
        _ => return None,
    };
    let mut plain = Vec::new();
    decoder.take(MAX_BLOCK_BYTES as u64).read_to_end(&mut plain).ok()?;
    Some(plain)
}
