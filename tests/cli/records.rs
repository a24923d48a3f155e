//! Tests producers whose content fits its format only in some records.

use crate::support::{Folder, assert_status};

/// The schema has a symbol for each record number that the reader of scenarios tries: 0, 1 and the last.
const PRODUCER: &str = r#"
phases = { warmup = "3s", chaos = "1s", settle = "5s" }
[[producer]]
name = "shop"
rate = "1/s"
format = "avro"
fields = { state = "s{n}" }
schema.text = """{"type": "record", "name": "O", "fields": [
    {"name": "state", "type": {"type": "enum", "name": "S", "symbols": ["s0", "s1", "s9"]}}]}"""
"#;

#[test]
fn a_later_record_that_does_not_fit_its_schema_is_an_error_that_names_it_and_the_field() {
    let folder = Folder::new("later-record");
    for (cluster, target) in [
        ("cluster = { brokers = 1, controllers = 'combined' }\ntopic = [{ name = 't' }]", "topic = 't'"),
        ("cluster = { system = 'rabbitmq', brokers = 1 }\nqueue = [{ name = 'q' }]", "queue = 'q'"),
        ("cluster = { system = 'activemq', brokers = 1 }\nqueue = [{ name = 'q' }]", "queue = 'q'"),
    ] {
        let text = format!("schema = 1\nname = 's'\nintent = 'A test.'\n{cluster}{PRODUCER}{target}");
        folder.write("s.toml", text);
        let text = assert_status(&folder, "run s.toml", 2).split_whitespace().collect::<Vec<_>>().join(" ");
        let expected = "error: shop-0, record with {n} = 2: the field `state` does not fit the schema";
        assert!(text.contains(expected) && !text.contains("panic"), "{text}");
    }
}
