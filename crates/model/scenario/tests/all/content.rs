//! The content of producers' records: typed fields, samples, formats, headers and properties.

use std::path::Path;

use formats::{Generator, Record};
use odradek_scenario::{Options, Scenario};
use plan::Plan;

use crate::support::assert_round_trips;

const KAFKA: &str =
    "cluster = { brokers = 1, zookeepers = 1 }\ntopic = [{ name = \"t\" }]\n[[producer]]\ntopic = \"t\"";
const RABBITMQ: &str =
    "cluster = { system = \"rabbitmq\", brokers = 1 }\nqueue = [{ name = \"q\" }]\n[[producer]]\nqueue = \"q\"";
const ACTIVEMQ: &str =
    "cluster = { system = \"activemq\", brokers = 1 }\nqueue = [{ name = \"q\" }]\n[[producer]]\nqueue = \"q\"";

fn read(path: &Path, _: u64) -> Result<String, String> {
    let text = match path.to_str() {
        Some("/shop/orders.jsonl") => "{\"b\": 1.50, \"a\": {\"x\": \"{n}\"}}\r\n\r\n{\"b\": 2}\r",
        Some("/shop/order.avsc") => r#"{"type": "record", "name": "O", "fields": [{"name": "n", "type": "int"}]}"#,
        _ => return Err(format!("cannot read {}", path.display())),
    };
    Ok(text.to_owned())
}

/// The producer's `keys` begin in line 10.
fn parse(system: &str, keys: &str) -> Result<Plan, String> {
    let text = format!("schema = 1\nname = \"s\"\nintent = \"i\"\n{system}\nname = \"p\"\nrate = \"9/s\"\n{keys}");
    let folder = Some(odradek_scenario::Folder { path: "/shop".into(), read });
    let options = Options { folder, encoders: Some(&formats::AllEncoders), ..Options::default() };
    let scenario = Scenario::parse("s.toml", &text, &options);
    scenario.and_then(|scenario| scenario.resolve(1, None)).map_err(|error| error.to_string())
}

/// Record `n`, from a plan that was stored and read back without its files.
fn record(system: &str, keys: &str, n: u64) -> Record {
    let plan = parse(system, keys).unwrap_or_else(|error| panic!("{error}"));
    assert_round_trips(&plan);
    Generator::new(&plan, &plan.producers[0], 0).unwrap().unwrap().record(n, 1_500).unwrap()
}

#[test]
fn typed_fields_keep_their_types_and_their_order_on_every_broker() {
    let fields = r#"fields = { z = 1, a = [true, 2.0, { "$null" = true }], n = { "$number" = "{n}.5" }, t = { at = "{timestamp}" } }"#;
    for system in [KAFKA, RABBITMQ, ACTIVEMQ] {
        let expected = br#"{"z":1,"a":[true,2.0,null],"n":7.5,"t":{"at":"1970-01-01T00:00:01.500Z"}}"#;
        assert_eq!(record(system, fields, 7).value, expected);
    }
}

#[test]
fn texts_with_the_earlier_placeholders_need_no_input_and_keep_their_bytes_beside_headers() {
    for value in [r#"fields = { a = "{n}\"{key}", b = "{client}{n:int}" }"#, r#"template = "{k}{UUID}""#, ""] {
        let plan = parse(KAFKA, value).unwrap();
        assert!(plan.producers.iter().all(|producer| producer.input.is_none()));
        let (plain, record) =
            (plan.producers[0].render(1, 0, 3), record(KAFKA, &format!("{value}\nheaders.a = \"b\""), 3));
        assert_eq!((plain.key.into_bytes(), plain.value.into_bytes()), (record.key, record.value));
    }
}

#[test]
fn a_uuid_is_the_same_in_all_parts_of_a_record() {
    let kafka = record(KAFKA, "key = \"{uuid}\"\ntemplate = \"{uuid}\"\nheaders.id = \"{uuid}\"", 1);
    assert!(kafka.key.len() == 36 && kafka.key == kafka.value && kafka.key == kafka.headers["id"].as_bytes());
    let jms = record(ACTIVEMQ, "headers.id = \"{uuid}\"\nproperties.type = \"{uuid}\"\nmessage_type = \"text\"", 1);
    assert_eq!((&jms.headers["id"], &jms.properties["type"]), (&kafka.headers["id"], &kafka.headers["id"]));
}

#[test]
fn samples_are_sent_in_turn_and_unchanged_unless_fields_replace_some() {
    let samples = "samples = \"orders.jsonl\"";
    assert_eq!(record(KAFKA, samples, 2).value, br#"{"b": 1.50, "a": {"x": "{n}"}}"#);
    assert_eq!(record(KAFKA, samples, 3).value, br#"{"b": 2}"#);
    let merged = record(RABBITMQ, &format!("{samples}\nfields.a.y = \"{{n}}\""), 4);
    assert_eq!(merged.value, br#"{"b":1.5,"a":{"x":"{n}","y":"4"}}"#);
}

#[test]
fn binary_formats_give_the_bytes_of_java_and_confluent() {
    let long = record(KAFKA, "key = \"{n}\"\nkey_format = \"long\"\ntemplate = \"AP8=\"\nformat = \"base64\"", 258);
    assert_eq!((long.key, long.value), (vec![0, 0, 0, 0, 0, 0, 1, 2], vec![0, 255]));
    let avro = "format = \"avro\"\nschema = \"order.avsc\"\nfields.n = { \"$number\" = \"{n}\" }\nkey_format = \"int\"";
    let avro = record(KAFKA, avro, 3);
    assert_eq!((avro.key.len(), avro.value), (4, vec![0, 0, 0, 0, 1, 6]));
}

#[test]
fn content_that_cannot_be_sent_is_an_error_at_its_line() {
    let avro = "format = \"avro\"\nschema = \"order.avsc\"\n";
    let selector = "headers.a = \"{n}\"\n[[consumer]]\nname = \"c\"\nqueues = [\"q\"]\nselector = \"a = '1'\"";
    for (system, keys, line, message) in [
        (KAFKA, &*format!("{avro}[producer.fields]\nn = \"1\""), 13, "the field `n` does not fit the schema"),
        (KAFKA, &format!("{avro}fields.n = {{ \"$number\" = \"{{n}}00000000\" }}"), 12, "expected int"),
        (KAFKA, &format!("{avro}samples = \"orders.jsonl\""), 12, "sample 1: the field `a`"),
        (KAFKA, "fields = {}\nformat = \"protobuf\"\nschema.text = \"message {\"", 12, "invalid schema: line 1"),
        (KAFKA, "fields = {}\nformat = \"avro\"", 11, "needs `schema`"),
        (KAFKA, "samples = \"missing\"", 10, "cannot read /shop/missing"),
        (KAFKA, "samples.text = \"1\\n\\n{\"", 10, "line 3 of `samples` is not JSON"),
        (KAFKA, "fields.a = { \"$number\" = \"{uuid}\" }", 10, "`$number`"),
        (KAFKA, "key = \"k{k}\"\nkey_format = \"long\"", 10, "invalid key"),
        (KAFKA, "template = \"{n}0\"\nformat = \"hex\"", 10, "pairs of hexadecimal digits"),
        (KAFKA, "keys = 0\nheaders.a = \"{key}\"", 11, "needs a key"),
        (KAFKA, "headers.odradek = \"a\"", 10, "reserved"),
        (RABBITMQ, "key = \"{uuid}\"", 10, "unknown placeholder"),
        (RABBITMQ, "key_format = \"long\"", 10, "unknown key"),
        (RABBITMQ, &format!("properties.type = \"{}\"", "{uuid}".repeat(8)), 10, "at most 255 bytes"),
        (ACTIVEMQ, selector, 10, "a binding or a selector reads the header `a`"),
    ] {
        let error = parse(system, keys).expect_err(keys);
        assert!(error.contains(message) && error.contains(&format!("s.toml:{line}:")), "{keys}\n{error}");
    }
}
