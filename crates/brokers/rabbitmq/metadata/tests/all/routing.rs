//! Tests each rule of routing.

use amqp::v091::AMQPValue;
use odradek_rabbitmq_metadata::*;

use crate::support::*;

#[test]
fn the_default_exchange_routes_to_the_queue_named_by_the_key() {
    let store = Store::with_queues(&["a", "b"]);
    assert_eq!([store.route("", "b"), store.route("", "c"), store.route("missing", "a")], ["b", "", ""]);
}

#[test]
fn direct_needs_an_equal_key_and_fanout_ignores_the_key() {
    let mut store = Store::with_queues(&["a", "b", "c"]);
    for (queue, key) in [("a", "red"), ("b", "red"), ("b", "blue"), ("c", "#")] {
        store.bind(to_queue("amq.direct", queue, key));
        store.bind(to_queue("amq.fanout", queue, key));
    }
    assert_eq!(["red", "blue", "green"].map(|key| store.route("amq.direct", key)), ["a b", "b", ""]);
    assert_eq!(store.route("amq.fanout", "green"), "a b c");
}

/// The definition of topic matching, in exponential time.
fn matches_by_definition(pattern: &[&str], key: &[&str]) -> bool {
    match (pattern, key) {
        ([], _) => key.is_empty(),
        (["#", rest @ ..], _) => (0..=key.len()).any(|taken| matches_by_definition(rest, &key[taken..])),
        ([expected, rest @ ..], [word, key @ ..]) => ["*", word].contains(expected) && matches_by_definition(rest, key),
        (_, []) => false,
    }
}

/// Returns all keys of up to four words. A single empty word is left out, because it is written as no word is.
fn all_keys(words: [&'static str; 4]) -> Vec<Vec<&'static str>> {
    let key = move |length, number: usize| (0..length).map(|at| words[(number >> (2 * at)) & 3]).collect::<Vec<_>>();
    let keys = (0..=4).flat_map(|length| (0..1 << (2 * length)).map(move |number| key(length, number)));
    keys.filter(|key| *key != [""]).collect()
}

#[test]
fn topic_routing_agrees_with_the_definition_for_all_short_patterns() {
    let (mut store, patterns) = (Store::default(), all_keys(["a", "", "*", "#"]));
    for pattern in patterns.iter().map(|pattern| pattern.join(".")) {
        store.run(Command::DeclareQueue(queue(&pattern)));
        store.bind(to_queue("amq.topic", &pattern, &pattern));
    }
    for key in all_keys(["a", "ab", "", "*"]) {
        let matching = patterns.iter().filter(|pattern| matches_by_definition(pattern, &key));
        let expected: Vec<_> = matching.map(|pattern| pattern.join(".")).collect();
        assert_eq!(store.route_with("amq.topic", &key.join("."), None), expected, "{key:?}");
    }
}

#[test]
fn a_pattern_with_many_wildcards_is_matched_quickly() {
    let mut store = Store::with_queues(&["q"]);
    store.bind(to_queue("amq.topic", "q", &format!("{}b", "#.a.".repeat(60))));
    assert_eq!(["b", "c"].map(|end| store.route("amq.topic", &("a.".repeat(120) + end))), ["q", ""]);
}

#[test]
fn headers_match_by_the_mode_of_the_binding() {
    let modes = ["all", "any", "all-with-x", "any-with-x"];
    let mut store = Store::with_queues(&modes);
    let (a, b, x) = (("a", text("1")), ("b", text("2")), ("x-c", text("3")));
    for mode in modes {
        let arguments = table(&[("x-match", text(mode)), a.clone(), b.clone(), x.clone()]);
        store.bind(Binding { arguments, ..to_queue("amq.headers", mode, "ignored") });
    }
    let route = |headers: &[_]| store.route_with("amq.headers", "", Some(&table(headers))).join(" ");
    assert_eq!(route(&[a.clone(), b.clone(), x.clone()]), "all any all-with-x any-with-x");
    assert_eq!(route(&[a.clone(), b]), "all any any-with-x");
    assert_eq!(route(&[a]), "any any-with-x");
    assert_eq!(route(&[x]), "any-with-x");
    assert_eq!(route(&[("a", text("2"))]), "");
}

#[test]
fn header_values_match_across_widths_and_a_void_argument_matches_any_value() {
    let mut store = Store::with_queues(&["empty", "empty-any", "number", "void"]);
    for (queue, arguments) in [
        ("empty", table(&[])),
        ("empty-any", table(&[("x-match", text("any"))])),
        ("number", table(&[("n", AMQPValue::LongInt(1))])),
        ("void", table(&[("n", AMQPValue::Void)])),
    ] {
        store.bind(Binding { arguments, ..to_queue("amq.match", queue, "") });
    }
    let route = |value| store.route_with("amq.match", "", Some(&table(&[("n", value)]))).join(" ");
    assert_eq!(route(AMQPValue::ShortShortInt(1)), "empty number void");
    assert_eq!([route(AMQPValue::Double(1.0)), route(text("1"))], ["empty void"; 2]);
    assert_eq!(store.route("amq.match", ""), "empty");
}

#[test]
fn a_cycle_of_exchanges_reaches_each_queue_once() {
    let mut store = Store::with_queues(&["a", "b"]);
    for (from, to) in [("amq.fanout", "amq.topic"), ("amq.topic", "amq.fanout"), ("amq.topic", "amq.topic")] {
        store.bind(to_exchange(from, to, "#"));
        store.bind(to_queue(from, "a", "#"));
    }
    store.bind(to_queue("amq.topic", "b", "red"));
    assert_eq!([store.route("amq.fanout", "red"), store.route("amq.topic", "blue")], ["a b", "a"]);
}

#[test]
fn the_alternate_exchange_gets_only_messages_that_match_no_binding() {
    let mut store = Store::with_queues(&["a", "rest"]);
    store.declare(with_alternate("x", "second"));
    store.bind(to_queue("x", "a", "red"));
    store.bind(to_exchange("x", "amq.topic", "nowhere"));
    assert_eq!(store.route("x", "blue"), "", "the alternate exchange is missing");
    store.declare(with_alternate("second", "amq.fanout"));
    assert_eq!(store.route("x", "blue"), "", "the alternate exchanges have no binding");
    store.bind(to_queue("amq.fanout", "rest", ""));
    assert_eq!(["red", "blue", "nowhere"].map(|key| store.route("x", key)), ["a", "rest", ""]);
}

#[test]
fn a_cycle_of_alternate_exchanges_routes_to_no_queue() {
    let mut store = Store::with_queues(&["a"]);
    store.declare(with_alternate("x", "y"));
    store.declare(with_alternate("y", "x"));
    assert_eq!(store.route("x", "a"), "");
}

#[test]
fn cc_and_bcc_add_routing_keys() {
    let mut store = Store::with_queues(&["a", "b", "c", "d"]);
    let array = |values: Vec<AMQPValue>| AMQPValue::FieldArray(values.into());
    let headers = table(&[("CC", array(vec![text("b"), text("a"), true.into()])), ("BCC", array(vec![text("c")]))]);
    for name in ["a", "b", "c", "d"] {
        store.bind(to_queue("amq.direct", name, name));
        store.bind(to_queue("amq.topic", name, name));
    }
    for exchange in ["", "amq.direct", "amq.topic"] {
        assert_eq!(store.route_with(exchange, "a", Some(&headers)), ["a", "b", "c"]);
    }
    let error = routing_keys("a", Some(&table(&[("CC", text("b"))]))).unwrap_err();
    assert_eq!(error.explanation, "invalid message: {unacceptable_type_in_header,\"CC\",longstr}");
}

#[test]
fn publishing_to_a_missing_or_internal_exchange_is_refused() {
    let store = Store::default();
    let error = |name| store.vhost().check_publish(name).map_err(|error| (error.code as u16, error.explanation));
    assert_eq!(error(""), Ok(()));
    assert_eq!(error("X"), Err((404, "no exchange 'X' in vhost '/'".into())));
    let internal = "cannot publish to internal exchange 'amq.rabbitmq.trace' in vhost '/'";
    assert_eq!(error("amq.rabbitmq.trace"), Err((403, internal.into())));
}
