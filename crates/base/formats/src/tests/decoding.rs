//! Tests the decoding of values that other libraries have written. The encoded samples are from fastavro and from protoc.

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;

use super::*;

const ORDER: &str = r#"{"type": "record", "name": "Order", "namespace": "shop", "doc": "x", "fields": [
    {"name": "id", "type": "bytes"}, {"name": "amount", "type": "float"},
    {"name": "ref", "type": {"type": "fixed", "name": "Ref", "size": 16, "logicalType": "uuid"}},
    {"name": "again", "type": ["null", "Ref"]},
    {"name": "tags", "type": {"type": "map", "values": {"type": "array", "items": {"type": "enum", "name": "a.Tag", "symbols": ["X"]}}}},
    {"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}}]}"#;
/// The beginning of a single object of that schema.
const ORDER_HEADER: &[u8] = b"\xc3\x01\x0f\x2e\xd9\xa1\x37\x96\x12\x80";

const EDITION: &str = r#"// Orders.
    edition = "2023";
    option features.field_presence = IMPLICIT;
    message Order {
      string id = 1;
      int32 count = 2;
      int32 discount = 3 [features.field_presence = EXPLICIT];
      Line line = 4 [features.message_encoding = DELIMITED];
      State state = 5 [features.field_presence = EXPLICIT];
      map<string, int32> tags = 6;
      message Line { float price = 1; }
    }
    enum State { option features.enum_type = CLOSED; NEW = 1; }"#;
const EDITION_DESCRIPTOR: &str = "CgdlLnByb3RvIt8BCgVPcmRlchIKCgJpZBgBIAEoCRINCgVjb3VudBgCIAEoBRIXCghkaXNjb3VudBgDIAEoBUIFqgECCAESIAoEbGluZRgEIAEoCzILLk9yZGVyLkxpbmVCBaoBAigCEhwKBXN0YXRlGAUgASgOMgYuU3RhdGVCBaoBAggBEh4KBHRhZ3MYBiADKAsyEC5PcmRlci5UYWdzRW50cnkaKwoJVGFnc0VudHJ5EgsKA2tleRgBIAEoCRINCgV2YWx1ZRgCIAEoBToCOAEaFQoETGluZRINCgVwcmljZRgBIAEoAioWCgVTdGF0ZRIHCgNORVcQARoEOgIQAkIFkgMCCAJiCGVkaXRpb25zcOgH";

fn order() -> Value {
    let uuid = "00112233-4455-6677-8899-aabbccddeeff";
    json!({"id": "o-é", "amount": 19.99, "ref": uuid, "again": uuid, "tags": {}, "at": 5})
}

/// Encodes and decodes a message of a file that imports Protobuf's own types.
fn protobuf_round_trip(declarations: &str, value: &Value) -> Value {
    let message = first_message(declarations);
    let bytes = protobuf::encode_plain(&message, value).unwrap();
    protobuf::decode_plain(message, &bytes).unwrap().json
}

fn first_message(declarations: &str) -> prost_reflect::MessageDescriptor {
    let imports =
        ["any", "wrappers", "timestamp"].map(|name| format!("import 'google/protobuf/{name}.proto';")).concat();
    Protobuf::parse(&format!("syntax = 'proto3'; {imports} {declarations}"), &[]).unwrap().message(None).unwrap()
}

#[test]
fn avro_gives_a_float_its_own_digits_and_bytes_and_a_fixed_uuid_as_text() {
    let avro = Avro::parse(ORDER, &[]).unwrap();
    let decoded = avro.decode(&avro.encode(&order()).unwrap()).unwrap();
    assert_eq!((decoded.json, decoded.floats), (order(), vec![19.99]));
    assert_eq!(Avro::parse("\"bytes\"", &[]).unwrap().decode(&[4, 0, 7]).unwrap().json, "0007");
}

#[test]
fn protobuf_gives_a_float_its_own_digits_wherever_it_is() {
    let declarations = "message P { float a = 1; repeated float b = 2; map<int32, float> c = 3; google.protobuf.FloatValue d = 4; double e = 5; }";
    let value = json!({"a": 19.99, "b": [0.1, "NaN"], "c": {"7": 1e-7}, "d": 2.35, "e": 19.989999771118164});
    assert_eq!(protobuf_round_trip(declarations, &value), value);
}

#[test]
fn an_any_has_the_fields_of_a_known_type_and_the_bytes_of_another() {
    let declarations =
        "message Envelope { string id = 1; google.protobuf.Any detail = 2; } message Known { float a = 1; }";
    for detail in [
        json!({"@type": "type.googleapis.com/Known", "a": 19.99}),
        json!({"@type": "type.googleapis.com/google.protobuf.Timestamp", "value": "1970-01-01T00:00:05Z"}),
    ] {
        let value = json!({"id": "o-1", "detail": detail});
        assert_eq!(protobuf_round_trip(declarations, &value), value);
    }
    let bytes = b"\x0a\x03o-1\x12\x25\x0a\x1ftype.googleapis.com/shop.Detail\x12\x02\x08\x01";
    let expected = json!({"id": "o-1", "detail": {"@type": "type.googleapis.com/shop.Detail", "value": "CAE="}});
    assert_eq!(protobuf::decode_plain(first_message(declarations), bytes).unwrap().json, expected);
}

#[test]
fn a_timestamp_out_of_range_leaves_the_other_fields_readable() {
    let message = first_message("message P { string id = 1; google.protobuf.Timestamp at = 2; }");
    let decoded = protobuf::decode_plain(message, b"\x0a\x01a\x12\x07\x08\x80\x80\x80\x80\x80\x40").unwrap();
    assert_eq!(decoded.json, json!({"id": "a", "at": {"seconds": 1_u64 << 41, "nanos": 0}}));
}

#[test]
fn a_schema_of_an_edition_is_read_with_its_features_from_a_text_and_from_a_descriptor() {
    let value = b"\0\0\0\0\x01\0\n\x03o-1#\r\x85\xeb\x9fA$(\x012\x05\n\x01a\x10\x01";
    for schema in [EDITION, EDITION_DESCRIPTOR] {
        let registry = &mut Registry::default();
        let body = json!({"schema": schema, "schemaType": "PROTOBUF"}).to_string();
        assert_eq!(registry.respond("POST", "/subjects/a/versions", body.as_bytes()).unreadable_schema, None);
        let expected = json!({"id": "o-1", "count": 0, "line": {"price": 19.99}, "state": "NEW", "tags": {"a": 1}});
        assert_eq!(registry.decode(value).unwrap().json, expected);
    }
    assert_eq!(Protobuf::parse(EDITION_DESCRIPTOR, &[]).unwrap().serialized(), EDITION_DESCRIPTOR);
}

#[test]
fn a_descriptor_without_messages_is_accepted_and_one_of_an_unknown_syntax_is_named() {
    assert!(Protobuf::parse("CgdlLnByb3RvYghlZGl0aW9uc3DoBw==", &[]).is_ok());
    assert!(Protobuf::parse(&BASE64.encode(b"\x62\x06proto4"), &[]).is_err_and(|error| error.contains("proto4")));
}

#[test]
fn no_changed_byte_of_a_descriptor_causes_a_panic() {
    let original = BASE64.decode(EDITION_DESCRIPTOR).unwrap();
    let mut decoded = 0;
    for (index, byte) in (0..original.len()).flat_map(|index| [0, 3, 9, 0x48, 0x7f].map(|byte| (index, byte))) {
        let changed = [&original[..index], &[byte], &original[index + 1..]].concat();
        if let Ok(file) = Protobuf::parse(&BASE64.encode(changed), &[]) {
            decoded += usize::from(file.decode(b"\0\n\x03o-12\x05\n\x01a\x10\x01").is_some());
        }
    }
    assert!(decoded > 0);
}

#[test]
fn a_single_object_is_read_only_with_the_schema_that_it_names() {
    let avro = Avro::parse(ORDER, &[]).unwrap();
    let body = [ORDER_HEADER, &avro.encode(&order()).unwrap()].concat();
    assert_eq!(avro.decode_body(&body).unwrap().json, order());
    assert_eq!(Avro::parse("\"long\"", &[]).unwrap().decode_body(&body), None);
    let registry = &mut Registry::default();
    assert_eq!(registry.decode(&body), None);
    post(registry, "/subjects/a/versions", &json!({"schema": ORDER}));
    assert_eq!(registry.decode(&body).unwrap().json, order());
}

#[test]
fn a_container_file_is_read_with_its_own_schema_unless_it_is_cut() {
    for encoded in [
        "T2JqAQQUYXZyby5jb2RlYwhudWxsFmF2cm8uc2NoZW1hmgF7InR5cGUiOiAicmVjb3JkIiwgIm5hbWUiOiAiTyIsICJmaWVsZHMiOiBbeyJuYW1lIjogImlkIiwgInR5cGUiOiAic3RyaW5nIn1dfQAwMTIzNDU2Nzg5YWJjZGVmAggGby0xMDEyMzQ1Njc4OWFiY2RlZgIIBm8tMjAxMjM0NTY3ODlhYmNkZWY=",
        "T2JqAQQUYXZyby5jb2RlYw5kZWZsYXRlFmF2cm8uc2NoZW1hmgF7InR5cGUiOiAicmVjb3JkIiwgIm5hbWUiOiAiTyIsICJmaWVsZHMiOiBbeyJuYW1lIjogImlkIiwgInR5cGUiOiAic3RyaW5nIn1dfQAwMTIzNDU2Nzg5YWJjZGVmAgxjy9c1BAAwMTIzNDU2Nzg5YWJjZGVmAgxjy9c1AgAwMTIzNDU2Nzg5YWJjZGVm",
        "T2JqAQQUYXZyby5jb2RlYwxzbmFwcHkWYXZyby5zY2hlbWGaAXsidHlwZSI6ICJyZWNvcmQiLCAibmFtZSI6ICJPIiwgImZpZWxkcyI6IFt7Im5hbWUiOiAiaWQiLCAidHlwZSI6ICJzdHJpbmcifV19ADAxMjM0NTY3ODlhYmNkZWYCFAQMBm8tMTZQVggwMTIzNDU2Nzg5YWJjZGVmAhQEDAZvLTKvWQeyMDEyMzQ1Njc4OWFiY2RlZg==",
        "T2JqAQQUYXZyby5jb2RlYxJ6c3RhbmRhcmQWYXZyby5zY2hlbWGaAXsidHlwZSI6ICJyZWNvcmQiLCAibmFtZSI6ICJPIiwgImZpZWxkcyI6IFt7Im5hbWUiOiAiaWQiLCAidHlwZSI6ICJzdHJpbmcifV19ADAxMjM0NTY3ODlhYmNkZWYCGii1L/0gBCEAAAZvLTEwMTIzNDU2Nzg5YWJjZGVmAhootS/9IAQhAAAGby0yMDEyMzQ1Njc4OWFiY2RlZg==",
    ] {
        let body = BASE64.decode(encoded).unwrap();
        let expected = json!([{"id": "o-1"}, {"id": "o-2"}]);
        assert_eq!(Registry::default().decode(&body).unwrap().json, expected);
        assert_eq!(Avro::parse(ORDER, &[]).unwrap().decode_body(&body).unwrap().json, expected);
        assert_eq!(Registry::default().decode(&body[..body.len() - 1]), None);
    }
}
