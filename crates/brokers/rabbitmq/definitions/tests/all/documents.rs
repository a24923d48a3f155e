//! Tests the reader and the writer of definitions files.

use odradek_rabbitmq_definitions::{Definitions, Kind, Version};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

/// An export of RabbitMQ 4.2.5.
const EXPORT: &str = include_str!("../../../../../../tests/external/originals/policies/definitions.json");

fn read(document: &Value) -> Result<Definitions, String> {
    Definitions::from_json(document, None, Version::V4_2)
}

#[test]
fn an_export_of_rabbitmq_is_read_without_warnings_and_is_the_same_after_writing() {
    let definitions = Definitions::parse(&EXPORT.replace('\n', "\r\n"), None, Version::V4_2).unwrap();
    assert_eq!(format!("{definitions:?}"), "Definitions(3 vhosts, 3 users, 17 policies, 12 queues)");
    assert_eq!(definitions.vhost("billing").unwrap().default_queue_type, Some(Kind::Quorum));
    assert_eq!(definitions.warnings(), [""; 0]);
    assert_eq!(read(&definitions.to_json()), Ok(definitions));
}

#[test]
fn an_error_names_the_entry() {
    for (document, error) in [
        (json!([]), "the definitions must be a JSON object"),
        (json!({"queues": {}}), "queues must be a list"),
        (json!({"queues": [{"name": "q"}]}), r#"queues[0] ("q"): "vhost" is missing; export"#),
        (json!({"queues": [{"name": "q", "vhost": "/", "durable": "yes"}]}), r#"queues[0] ("q"): "durable" must be"#),
        (json!({"vhosts": [{"name": "a"}, 7]}), "vhosts[1]: the entry must be an object"),
        (json!({"users": [{"name": "u", "password": 1234}]}), r#"users[0] ("u"): "password_hash" or "password" must"#),
        (json!({"policies": [{"name": "p", "vhost": "/", "pattern": ""}]}), r#"policies[0] ("p"): no policy provided"#),
        (json!({"vhosts": vec![Value::Null; 10_001]}), "vhosts has 10001 entries, and the limit is 10000"),
    ] {
        let found = read(&document).unwrap_err();
        assert!(found.starts_with(error), "{found}");
    }
    assert!(Definitions::parse("{\n,", None, Version::V4_2).unwrap_err().ends_with("at line 2 column 1"));
}

#[test]
fn parts_that_are_not_modelled_are_left_out_with_a_warning_and_without_their_values() {
    let definitions = read(&json!({
        "queues": [{"name": "log", "vhost": "/", "arguments": {"x-queue-type": "stream"}}],
        "exchanges": [{"name": "later", "vhost": "/", "type": "x-delayed-message"}],
        "bindings": [{"source": "amq.topic", "vhost": "/", "destination": "log", "destination_type": "queue"}],
        "parameters": [{"component": "shovel", "vhost": "/", "name": "s", "value": {"src-uri": "amqp://u:secret@h"}}],
        "operator_policies": [{}],
    }));
    let written = definitions.unwrap().to_json();
    let definitions = read(&written).unwrap();
    assert_eq!(format!("{definitions:?}"), "Definitions(0 vhosts, 0 users, 0 policies, 0 queues)");
    assert!(definitions.bindings.is_empty() && !written.to_string().contains("secret"));
    let names = ["shovel", "x-delayed-message", "streams", "binding from 'amq.topic'", "operator_policies"];
    assert_eq!(definitions.warnings().len(), names.len());
    assert!(definitions.warnings().iter().zip(names).all(|(warning, name)| warning.contains(name)));
}

#[test]
fn keys_of_virtual_hosts_and_users_that_are_not_read_get_a_warning() {
    let definitions = read(&json!({
        "vhosts": [
            {"name": "outer", "default_queue_type": "quorum"},
            {"name": "both", "default_queue_type": "quorum", "metadata": {"default_queue_type": "quorum"}},
            {"name": "plain", "default_queue_type": "undefined", "tracing": false, "limits": [], "tags": []},
            {"name": "keys", "tracing": true, "metadata": {"queue_type": "quorum"}},
        ],
        "users": [{"name": "u", "password": "", "tag": "administrator"}],
    }));
    let definitions = definitions.unwrap();
    let types: Vec<_> = definitions.vhosts.iter().map(|vhost| vhost.default_queue_type).collect();
    assert_eq!(types, [None, Some(Kind::Quorum), None, None]);
    let names = [r#""default_queue_type" of the vhost 'outer'"#, r#""tracing""#, r#""queue_type""#, r#""tag""#];
    assert_eq!(definitions.warnings().len(), names.len());
    assert!(definitions.warnings().iter().zip(names).all(|(warning, name)| warning.contains(name)));
}

#[test]
fn an_import_into_one_virtual_host_warns_of_each_list_of_the_cluster() {
    let warnings = Definitions::parse(EXPORT, Some("shop"), Version::V4_2).unwrap().warnings();
    let keys: Vec<_> = warnings.iter().filter_map(|warning| warning.split('"').nth(1)).collect();
    assert_eq!(keys, ["vhosts", "users", "permissions", "global_parameters"]);
}

/// Replaces the value at the position `remaining` of a walk through the document.
fn replace(value: &mut Value, remaining: &mut usize, new: &Value) {
    *remaining = remaining.wrapping_sub(1);
    match value {
        _ if *remaining == 0 => *value = new.clone(),
        Value::Array(items) => items.iter_mut().for_each(|item| replace(item, remaining, new)),
        Value::Object(object) => object.values_mut().for_each(|item| replace(item, remaining, new)),
        _ => {}
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 128, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Default::default() })]

    #[test]
    fn a_changed_export_is_refused_or_is_the_same_after_writing(
        mut position in 1..400_usize,
        choice in 0..8_usize,
        text in r"(\^\(\?!)?[a-zé().*|\[\]\\$]{0,12}",
    ) {
        let values = [json!(null), json!(-1), json!(0.5), json!([[]]), json!({}), json!("x".repeat(256))];
        let mut document: Value = serde_json::from_str(EXPORT).unwrap();
        replace(&mut document, &mut position, values.get(choice).unwrap_or(&text.into()));
        if let Ok(definitions) = read(&document) {
            prop_assert_eq!(read(&definitions.to_json()), Ok(definitions));
        }
    }
}
