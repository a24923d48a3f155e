//! Tests the dumps that `--message` takes.

use plan::System;
use serde_json::json;

use crate::samples::{Message, Setting, Uniqueness};

fn message(dump: &str) -> Result<Message, String> {
    Message::parse("orders=@dump", None, &|_| Ok(dump.to_owned()))
}

/// The producer's keys without their quotes.
fn keys(system: System, dump: &str) -> String {
    let keys = message(dump).unwrap().keys(&Setting { system, ..Setting::default() }, Uniqueness::None);
    keys.replace(['"', '\''], "")
}

fn kcat(key: &str, payload: &str) -> String {
    let headers = ["__TypeId__", "Order2"];
    format!(
        "{}\n",
        json!({ "topic": "t", "partition": 0, "offset": 0, "headers": headers, "key": key, "payload": payload })
    )
}

#[test]
fn records_with_one_id_are_a_history_and_each_kind_of_history_is_kept_once() {
    let events =
        [("1", "created"), ("2", "created"), ("1", "paid"), ("3", "created"), ("3", "paid"), ("2", "cancelled")];
    let record = |((order, kind), number): (&(&str, &str), u32)| {
        let body =
            json!({ "event_id": format!("e-{number}"), "order_id": format!("o-{order}"), "sku": "a-1", "type": kind });
        kcat(&format!("o-{order}"), &body.to_string())
    };
    let dump: String = events.iter().zip(1..).map(record).collect();
    let line = |event: u32, kind: &str| {
        let body = format!("{{event_id:e-{event}{{n}},order_id:o-7310{{n}},sku:a-1,type:{kind}}}");
        format!("        {{ key = o-7310{{n}}, value = {body}, headers = {{ __TypeId__ = Order2 }} }},\n")
    };
    let history = |last| format!("    [\n{}{}    ],\n", line(7311, "created"), line(7312, last));
    let expected = format!("histories = [\n{}{}]\n", history("paid"), history("cancelled"));
    assert!(keys(System::Kafka, &dump).ends_with(&expected), "{}", keys(System::Kafka, &dump));
}

#[test]
fn the_console_consumer_is_read_with_and_without_its_further_columns() {
    for columns in ["", "CreateTime:17\tPartition:0\tOffset:4\tNO_HEADERS\t", "tags:a,b,region:eu\t"] {
        let dump =
            format!("{columns}7\t{{\"id\": 7, \"total\": 7}}\n{columns}7\tnull\nProcessed a total of 2 messages\n");
        let keys = keys(System::Kafka, &dump);
        assert!(keys.contains("{ key = 7310{n}, value = {id: 7310{n}, total: 7}"), "{keys}");
        assert_eq!(keys.contains("headers = { region = eu, tags = a,b }"), columns.starts_with("tags"));
        assert!(message(&dump).unwrap().notes[0].contains("1 record without a value"));
    }
}

#[test]
fn the_management_api_gives_properties_and_each_uuid_of_a_history_gets_its_own_placeholder() {
    let uuid = |last: u32| format!("5b1c0e0a-7d55-4c7e-9a11-00000000000{last}");
    let of_event = |event: u32| {
        let properties =
            json!({ "type": "Placed", "delivery_mode": 2, "headers": { "x-delivery-count": 1, "region": "eu" } });
        let payload = json!({ "id": uuid(event), "note": "{n}", "order_id": uuid(0) }).to_string();
        json!({ "routing_key": "a", "payload": payload, "payload_encoding": "string", "properties": properties })
    };
    let keys = keys(System::RabbitMq, &json!([of_event(1), of_event(2)]).to_string());
    let last = "{ value = {id:{uuid:3},note:{brace}n},order_id:{uuid}}, headers = { region = eu }, properties = { type = Placed } }";
    assert!(keys.contains(last), "{keys}");
}

#[test]
fn a_batch_and_a_table_with_tabs_stay_one_message() {
    for sample in ["{\"id\": 1}\n{\"id\": 2}", "o-1\ttea\no-2\tcoffee", "{\n\t\"id\": 1\n}"] {
        assert!(keys(System::Kafka, sample).contains("template = "), "{sample}");
    }
}

#[test]
fn a_dump_of_several_topics_or_with_a_binary_or_cut_body_is_refused() {
    let body = |encoding: &str, bytes: u32| {
        json!([{ "routing_key": "", "payload": "/w==", "payload_encoding": encoding, "payload_bytes": bytes }])
            .to_string()
    };
    let two_topics = kcat("a", "1") + &kcat("a", "2").replace("\"t\"", "\"u\"");
    for (dump, phrase) in
        [(two_topics, "the topics t, u"), (body("base64", 1), "is no text"), (body("string", 9), "cut off")]
    {
        assert!(message(&dump).is_err_and(|error| error.contains(phrase)), "{dump}");
    }
}

#[test]
fn the_real_outputs_of_kcat_and_the_console_consumer_give_the_same_histories() {
    let of_kcat = keys(System::Kafka, include_str!("dumps/kcat-1.7.1.jsonl"));
    assert!(
        of_kcat.contains("headers = { __TypeId__ = Order, tags = a,b }") && of_kcat.contains("type: paid"),
        "{of_kcat}"
    );
    assert_eq!(keys(System::Kafka, include_str!("dumps/console-consumer-4.3.2-all.txt")), of_kcat);
    let without_headers = keys(System::Kafka, include_str!("dumps/console-consumer-4.3.2-keys.txt"));
    assert_eq!(without_headers.matches("{ key = o-7310{n}, value = {order_id: o-7310{n}").count(), 3);
}

#[test]
fn a_real_response_of_rabbitmq_keeps_its_routing_keys_if_it_is_sent_to_an_exchange() {
    let read = |_: &std::path::Path| Ok(include_str!("dumps/rabbitmq-management.json").to_owned());
    let keys = |value| {
        let message = Message::parse(value, None, &read).unwrap();
        let keys = message.keys(&Setting { system: System::RabbitMq, ..Setting::default() }, Uniqueness::None);
        (keys.replace(['"', '\''], ""), message.notes.concat())
    };
    let (to_exchange, _) = keys("shop:=@dump");
    assert!(to_exchange.starts_with("exchange = shop\nrouting_key = order.created\n"), "{to_exchange}");
    assert!(to_exchange.contains("{ key = order.paid, value = {order_id: o-7310{n}}"), "{to_exchange}");
    let (to_queue, notes) = keys("orders=@dump");
    assert!(!to_queue.contains("order.paid") && notes.contains("--message 'shop:=@dump'"), "{to_queue}{notes}");
}
