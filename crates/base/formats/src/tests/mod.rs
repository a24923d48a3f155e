//! Tests the formats and the registry's API. tests/external/formats compares them with Confluent's serializers.

mod decoding;

use plan::random::Stream;
use serde_json::{Value, json};

use crate::avro::Avro;
use crate::protobuf::{self, Protobuf};
use crate::{Registry, Unsupported};

const AVRO: &str = r#"{"type": "record", "name": "Order", "namespace": "shop", "fields": [
    {"name": "id", "type": "long"},
    {"name": "price", "type": "double", "default": 2},
    {"name": "tags", "type": {"type": "map", "values": "int"}, "default": {}},
    {"name": "payment", "type": ["null",
        {"type": "record", "name": "Card", "fields": [{"name": "number", "type": "string"}]},
        {"type": "record", "name": "Cash", "fields": [
            {"name": "currency", "type": {"type": "enum", "name": "Currency", "symbols": ["EUR", "CZK"]}},
            {"name": "exact", "type": "boolean", "default": true}]}]}]}"#;
const PROTO: &str = r#"syntax = "proto3"; package shop;
    message Other {}
    message Order { int64 order_id = 1; map<string, int32> tags = 2; Line line = 3; message Line { uint32 count = 1; } }"#;

fn post(registry: &mut Registry, path: &str, body: &Value) -> (u16, Value, Option<Unsupported>) {
    let response = registry.respond("POST", path, body.to_string().as_bytes());
    (response.status, serde_json::from_str(&response.body).unwrap(), response.unsupported)
}

fn get(registry: &mut Registry, path: &str) -> Value {
    serde_json::from_str(&registry.respond("GET", path, b"").body).unwrap()
}

#[test]
fn avro_fills_in_defaults_and_chooses_the_branch_that_fits() {
    let avro = Avro::parse(AVRO, &[]).unwrap();
    let bytes = avro.encode(&json!({"id": -2, "payment": {"currency": "CZK"}})).unwrap();
    assert_eq!(bytes, [3, 0, 0, 0, 0, 0, 0, 0, 0x40, 0, 4, 2, 1]);
    let whole = json!({"id": -2, "price": 2.0, "tags": {}, "payment": {"currency": "CZK", "exact": true}});
    assert_eq!(avro.decode(&bytes).unwrap().json, whole);
}

#[test]
fn an_avro_value_that_does_not_fit_names_its_field() {
    let error = |value| Avro::parse(AVRO, &[]).unwrap().encode(&value).unwrap_err().to_string();
    assert_eq!(error(json!({"id": "7"})), "the field `id` does not fit the schema: expected long, not the text \"7\"");
    assert!(error(json!({})).ends_with("it is missing, and has no default"));
    assert!(error(json!({"id": 1.5})).contains("`id`"));
    assert!(error(json!({"id": 1, "prize": 1})).contains("`prize`"));
    assert!(error(json!({"id": 1, "tags": {"a": 1_u64 << 31}})).contains("`tags.a`"));
}

#[test]
fn protobuf_has_the_message_indexes_and_sorted_maps() {
    let file = Protobuf::parse(PROTO, &[]).unwrap();
    let encode = |name, value| protobuf::encode(&file.message(name).unwrap(), &value);
    assert_eq!(encode(None, json!({})).unwrap(), [0]);
    // The entry of the map `tags` is the first message within `Order`.
    assert_eq!(encode(Some("Order.Line"), json!({"count": 5})).unwrap(), [4, 2, 2, 8, 5]);
    let bytes = encode(Some("Order"), json!({"tags": {"c": 3, "a": 1, "b": 2, "d": 4}})).unwrap();
    assert_eq!(bytes.iter().filter(|byte| byte.is_ascii_lowercase()).copied().collect::<Vec<_>>(), b"abcd");
    assert_eq!(file.decode(&bytes).unwrap().json["order_id"], 0);
    assert_eq!(encode(Some("shop.Order"), json!({"line": {"count": -1}})).unwrap_err().path, ["line", "count"]);
}

#[test]
fn a_schema_has_one_id_in_all_subjects_and_a_second_version_is_reported() {
    let registry = &mut Registry::default();
    let respaced = serde_json::from_str::<Value>(AVRO).unwrap().to_string();
    assert_eq!(post(registry, "/subjects/a/versions", &json!({"schema": AVRO})).1["id"], 1);
    assert_eq!(post(registry, "/subjects/b%2Fc/versions?normalize=False", &json!({"schema": respaced})).1["id"], 1);
    let second = post(registry, "/subjects/a/versions", &json!({"schema": "\"string\""}));
    assert_eq!((&second.1["id"], second.2), (&json!(2), Some(Unsupported::Compatibility)));
    assert_eq!(get(registry, "/subjects"), json!(["a", "b/c"]));
    assert_eq!(get(registry, "/subjects/a/versions/latest")["version"], 2);
    assert_eq!(get(registry, "/schemas/ids/1")["schema"], AVRO);
    assert_eq!(post(registry, "/subjects/a", &json!({"schema": {"type": "x"}})).0, 422);
    assert_eq!(post(registry, "/subjects/a", &json!({"schema": "{\"type\": \"string\"}"})).1["version"], 2);
    assert_eq!(post(registry, "/subjects/a", &json!({"schema": "\"int\""})).1["error_code"], 40403);
    assert_eq!(get(registry, "/subjects/a/versions/3")["error_code"], 40402);
    assert_eq!(post(registry, "/exporters", &json!({})).2, Some(Unsupported::Route));
    assert_eq!(registry.decode(b"\0\0\0\0\x02\x04ok").unwrap().json, json!("ok"));
}

#[test]
fn a_value_is_decoded_with_the_schemas_that_its_schema_references() {
    let registry = &mut Registry::default();
    post(registry, "/subjects/id/versions", &json!({"schema": r#"{"type": "enum", "name": "Id", "symbols": ["A"]}"#}));
    let schema = r#"{"type": "record", "name": "R", "fields": [{"name": "id", "type": "Id"}]}"#;
    let references = json!([{"name": "Id", "subject": "id", "version": 1}]);
    post(registry, "/subjects/r/versions", &json!({"schema": schema, "references": references}));
    assert_eq!(registry.decode(&[0, 0, 0, 0, 2, 0]).unwrap().json, json!({"id": "A"}));
}

#[test]
fn random_values_and_damaged_schemas_cause_no_panic() {
    let (registry, mut random) = (&mut Registry::default(), Stream::new(1, "formats"));
    for (text, schema_type) in [(AVRO, "AVRO"), (PROTO, "PROTOBUF")].repeat(20) {
        let mut text = text.to_owned();
        if get(registry, "/schemas/ids/2")["schema"].is_string() {
            text.remove(random.below(text.len() as u64) as usize);
        }
        assert_eq!(post(registry, "/subjects/a/versions", &json!({"schema": text, "schemaType": schema_type})).0, 200);
    }
    let values = (0..2_000).map(|_| {
        let mut value = vec![0, 0, 0, 0, random.below(4) as u8];
        value.extend((0..random.below(16)).map(|_| *random.pick(&[0, 0, 1, 2, 4, 8, 18, 0x80, 0xff])));
        value
    });
    assert!(values.filter_map(|value| registry.decode(&value)).count() > 0);
}

/// Encodes and decodes a record with the one field `a`, which has these further keys.
fn round_trip(keys: &str, value: Value) -> (Vec<u8>, Value) {
    let avro = Avro::parse(&format!(r#"{{"type": "record", "name": "R", "fields": [{{"name": "a", {keys}}}]}}"#), &[])
        .unwrap();
    let bytes = avro.encode(&value).unwrap();
    let decoded = avro.decode(&bytes).unwrap().json["a"].take();
    (bytes, decoded)
}

const DECIMAL: &str = r#""logicalType": "decimal", "precision": 6, "scale": 2"#;

#[test]
fn a_default_of_bytes_has_one_code_point_for_each_byte() {
    for (field, default, bytes, decoded) in [
        (r#""bytes""#, r#""\u00ff""#, &[2, 0xff][..], json!("ff")),
        (r#"{"type": "fixed", "name": "F", "size": 1}"#, r#""\u00ff""#, &[0xff], json!("ff")),
        (r#"{"type": "array", "items": "bytes"}"#, r#"["\u00ff"]"#, &[2, 2, 0xff, 0], json!(["ff"])),
        (&format!(r#"{{"type": "bytes", {DECIMAL}}}"#), r#""2""#, &[2, 50], json!("0.50")),
        (&format!(r#"{{"type": "bytes", {DECIMAL}}}"#), r#""\u0000""#, &[2, 0], json!("0.00")),
    ] {
        assert_eq!(
            round_trip(&format!(r#""type": {field}, "default": {default}"#), json!({})),
            (bytes.into(), decoded)
        );
    }
}

#[test]
fn a_given_decimal_is_scaled_and_keeps_its_sign() {
    let decimal =
        |base: &str, value: Value| round_trip(&format!(r#""type": {{{base}, {DECIMAL}}}"#), json!({"a": value}));
    assert_eq!(decimal(r#""type": "bytes""#, json!(1.28)), (vec![4, 0, 0x80], json!("1.28")));
    let fixed = r#""type": "fixed", "name": "F", "size": 3"#;
    assert_eq!(decimal(fixed, json!("-1.285")), (vec![0xff, 0xff, 0x7f], json!("-1.29")));
}

#[test]
fn a_schema_with_invalid_names_and_unused_invalid_defaults_is_accepted() {
    let schema = r#"{"type": "record", "name": "Value", "namespace": "my-db.1st", "fields": [
        {"name": "order.id", "type": {"type": "string", "logicalType": "uuid"}, "default": null},
        {"name": "state", "type": {"type": "enum", "name": "S", "symbols": ["new", "in-stock"]}},
        {"name": "next", "type": ["null", "my-db.1st.Value", "S"]}]}"#;
    let value =
        json!({"order.id": "o-1", "state": "in-stock", "next": {"order.id": "", "state": "new", "next": "new"}});
    let avro = Avro::parse(schema, &[]).unwrap();
    assert_eq!(avro.decode(&avro.encode(&value).unwrap()).unwrap().json, value);
}

#[test]
fn protobuf_imports_each_built_in_file_without_a_reference() {
    let imports: String = protobuf::built_in_files().map(|(name, _)| format!("import '{name}';")).collect();
    let message =
        "message P { google.type.Money fee = 1 [(confluent.field_meta).doc = 'a']; confluent.type.Decimal d = 2; }";
    let file = Protobuf::parse(&format!("syntax = 'proto3'; {imports} {message}"), &[]).unwrap();
    assert_eq!(file.decode(&[0, 10, 2, 16, 7]).unwrap().json["fee"]["units"], 7);
}

#[test]
fn an_unreadable_schema_is_served_and_named() {
    let body = json!({"schema": "import 'missing.proto';", "schemaType": "PROTOBUF"}).to_string();
    let response = Registry::default().respond("POST", "/subjects/a/versions", body.as_bytes());
    let reason = response.unreadable_schema.unwrap();
    assert!(response.status == 200 && reason.starts_with("a: ") && reason.contains("missing.proto"), "{reason}");
}

#[test]
fn a_guid_finds_its_schema_and_decodes_a_value() {
    let registry = &mut Registry::default();
    let response = post(registry, "/subjects/a/versions", &json!({"schema": "\"string\""})).1;
    let guid: uuid::Uuid = response["guid"].as_str().unwrap().parse().unwrap();
    assert_eq!(get(registry, &format!("/schemas/guids/{guid}"))["schema"], "\"string\"");
    assert_eq!(registry.decode(&[&[1], &guid.as_bytes()[..], b"\x04ok"].concat()).unwrap().json, json!("ok"));
}

#[test]
fn both_forms_of_a_type_are_one_version_and_prefixes_and_levels_are_checked() {
    let registry = &mut Registry::default();
    for (subject, schema) in [("a", r#""string""#), ("a", r#"{"type": "string"}"#), ("b", r#""int""#)] {
        assert_eq!(
            post(registry, &format!("/subjects/{subject}/versions"), &json!({"schema": schema})).1["version"],
            1
        );
    }
    assert_eq!(get(registry, "/subjects?subjectPrefix=b"), json!(["b"]));
    assert_eq!(get(registry, "/subjects?subjectPrefix=%3A*%3A"), json!(["a", "b"]));
    let set = |level| registry.respond("PUT", "/config", json!({"compatibility": level}).to_string().as_bytes()).status;
    assert_eq!(["full", "SIDEWAYS"].map(set), [200, 422]);
}
