//! Tests of reading RabbitMQ's definitions and `rabbitmq.conf`.

use odradek_deployment::rabbitmq::{Queue, QueueType};
use odradek_deployment::{Deployment, Message, Options, Origin};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::support::{rabbitmq, read, try_read};

const CASE: &str = include_str!("../../../../../tests/cases/assess/rabbitmq-definitions.json");

fn queue<'a>(deployment: &'a Deployment, label: &str) -> &'a Queue {
    rabbitmq(deployment).queues.iter().find(|queue| queue.label == label).expect("the queue is read")
}

/// Reads definitions with these keys, which begin in line 2.
fn definitions(version: &str, keys: &str) -> Deployment {
    read(&[("definitions.json", &format!("{{\"rabbit_version\": \"{version}\",\n{keys}}}"))])
}

fn error(text: &str) -> Message {
    try_read(&[("file", text)], &[], &Options::default()).expect_err("the file is refused")
}

fn assert_reports(messages: &[Message], expected: &[(usize, &str)]) {
    assert_eq!(messages.len(), expected.len(), "{messages:#?}");
    for (line, text) in expected {
        assert!(messages.iter().any(|it| it.location.line == *line && it.text.contains(text)), "{text}: {messages:#?}");
    }
}

#[test]
fn the_case_gives_its_copies_and_its_lines_without_effect() {
    let deployment = read(&[("definitions.json", CASE)]);
    let cluster = rabbitmq(&deployment);
    let copies: Vec<_> = cluster.queues.iter().map(|queue| (queue.label.as_str(), cluster.copies(queue))).collect();
    assert_eq!(copies, [("jobs", 1), ("scratch", 1), ("letters", 2)]);
    assert!(matches!(cluster.nodes.origin, Origin::Assumed(_)));
    assert!(!queue(&deployment, "scratch").durable.value);
    let letters = queue(&deployment, "letters");
    assert_eq!((letters.number("x-max-length"), letters.dead_letter_queue), (Some(1000), None));
    assert_reports(&deployment.ineffective, &[(5, "ha-mode"), (6, "higher priority"), (6, "returns has no binding")]);
}

#[test]
fn tabs_do_not_change_the_result() {
    assert_eq!(read(&[("d.json", &CASE.replace("  ", "\t").replace(": ", ":\t"))]), read(&[("d.json", CASE)]));
}

#[test]
#[ignore = "slow"]
fn a_large_export_in_one_line_is_read() {
    let queue = |number| format!(r#"{{"name":"q{number}","vhost":"\/","arguments":{{"note":"\ud83d\ude00"}}}}"#);
    let queues: Vec<String> = (0..5000).map(queue).collect();
    let deployment = definitions("4.1.0", &format!("\"queues\":[{}]", queues.join(",")));
    assert_eq!(rabbitmq(&deployment).queues.len(), 5000);
}

#[test]
fn the_type_comes_from_the_argument_then_the_vhost_then_the_node() {
    let json = r#"{"vhosts": [{"name": "old", "metadata": {"default_queue_type": "classic"}}], "queues": [
        {"vhost": "old", "name": "own", "arguments": {"x-queue-type": "quorum"}},
        {"vhost": "old", "name": "plain"},
        {"vhost": "/", "name": "plain"},
        {"vhost": "/", "name": "transient", "durable": false},
        {"vhost": "/", "name": "log", "arguments": {"x-queue-type": "stream"}}]}"#;
    let deployment = read(&[("definitions.json", json), ("rabbitmq.conf", "default_queue_type = quorum")]);
    let types: Vec<_> = rabbitmq(&deployment).queues.iter().map(|it| (&*it.label, it.kind.value.name())).collect();
    assert_eq!(types, [("own", "quorum"), ("plain@old", "classic"), ("plain@/", "quorum"), ("transient", "classic")]);
    assert_reports(&deployment.warnings, &[(6, "stream")]);
}

#[test]
fn the_lowest_limit_counts_and_an_argument_overrides_other_keys() {
    let deployment = definitions(
        "4.1.0",
        r#""queues": [{"name": "q", "arguments": {"x-max-length": 5, "x-message-ttl": 900, "x-overflow": "drop-head"}}],
        "parameters": [
          {"component": "policy", "name": "p", "value": {"pattern": "", "definition":
            {"max-length": 7, "message-ttl": 800, "overflow": "reject-publish", "expires": 50}}},
          {"component": "operator_policy", "name": "o", "value": {"pattern": "", "definition": {"expires": 40}}}]"#,
    );
    let values = ["x-max-length", "x-message-ttl", "x-overflow", "x-expires"]
        .map(|argument| queue(&deployment, "q").arguments.value(argument).unwrap_or_default());
    assert_eq!(values, ["5", "800", "drop-head", "40"]);
}

#[test]
fn a_policy_with_a_key_of_another_queue_type_does_not_apply() {
    let deployment = definitions(
        "4.1.0",
        r#""policies": [{"name": "p", "pattern": ".*", "definition": {"max-length": 7, "delivery-limit": 3}}],
        "queues": [{"name": "q"}]"#,
    );
    assert!(queue(&deployment, "q").arguments.entries.is_empty());
    assert_reports(&deployment.ineffective, &[(2, "does not support delivery-limit")]);
}

#[test]
fn version_3_mirrors_the_queues_that_a_look_ahead_does_not_exclude() {
    let deployment = definitions(
        "3.12.1",
        r#""policies": [{"name": "ha", "pattern": "^(?!(amq|tmp)\\.).*", "definition": {"ha-mode": "all"}}],
        "queues": [{"name": "jobs"}, {"name": "tmp.1"}]"#,
    );
    assert_eq!(queue(&deployment, "jobs").kind.value, QueueType::Mirrored);
    assert_eq!(queue(&deployment, "tmp.1").kind.value, QueueType::Classic);
    assert_reports(&deployment.warnings, &[(2, "automatic synchronisation")]);
}

#[test]
fn dead_letters_follow_the_bindings_that_match_their_key() {
    let deployment = definitions(
        "4.1.0",
        r#""queues": [{"name": "dead"},
          {"name": "routed", "arguments": {"x-dead-letter-exchange": "x", "x-dead-letter-routing-key": "a.b.failed"}},
          {"name": "unmatched", "arguments": {"x-dead-letter-exchange": "x", "x-dead-letter-routing-key": "failed"}},
          {"name": "missing", "arguments": {"x-dead-letter-exchange": "y"}}],
        "exchanges": [{"name": "x", "type": "topic"}],
        "bindings": [
          {"source": "x", "destination": "amq.fanout", "destination_type": "exchange", "routing_key": "*.#.failed"},
          {"source": "amq.fanout", "destination": "dead", "destination_type": "queue"}]"#,
    );
    assert_eq!(queue(&deployment, "routed").dead_letter_queue, Some(0));
    assert_reports(&deployment.ineffective, &[(4, "no binding of the exchange x"), (5, "y is not declared")]);
}

#[test]
fn a_configuration_gives_nodes_and_settings_and_loads_the_definitions_beside_it() {
    let conf = "cluster_formation.classic_config.nodes.1 = rabbit@a\n\
                cluster_formation.classic_config.nodes.2 = rabbit@b\n\
                # cluster_formation.classic_config.nodes.3 = rabbit@c\n\
                heartbeat = 30 # seconds\n\
                load_definitions = /etc/rabbitmq/defs.json\n";
    let deployment = try_read(&[("etc/rabbitmq.conf", conf)], &[("etc/defs.json", CASE)], &Options::default()).unwrap();
    let cluster = rabbitmq(&deployment);
    assert_eq!((cluster.nodes.value, cluster.settings.value("heartbeat"), cluster.queues.len()), (2, Some("30"), 3));
}

#[test]
fn passwords_are_not_stored_even_if_they_are_templates() {
    let json = r#"{"vhosts": [], "queues": [], "users": [{"name": "hunter", "password": "${hunter}"}],
        "parameters": [{"component": "shovel", "name": "s", "value": {"src-uri": "amqp://u:hunter@host"}}]}"#;
    let deployment = read(&[("definitions.json", json), ("rabbitmq.conf", "default_pass = $(hunter)")]);
    assert!(!format!("{deployment:?}").contains("hunter"));
    assert!(matches!(rabbitmq(&deployment).queues[0].origin, Origin::Assumed(_)));
}

#[test]
fn templates_and_invalid_values_are_refused_with_their_line() {
    let json = |queue: &str| format!("{{\"vhosts\": [],\n\"queues\": [{queue}]}}");
    let cases = [
        (json(r#"{"name": "{{ hunter }}"}"#), "template"),
        (json("{{ range .hunter }}"), "template"),
        (json(r#"{"name": "q", "arguments": {"x-max-length": "hunter"}}"#), "whole number"),
        (json(r#"{"name": "q", "durable": false, "arguments": {"x-queue-type": "quorum"}}"#), "refuses"),
        ("default_user = a\n{% for hunter in nodes %}".into(), "template"),
        ("default_user = a\nnet_ticktime = $(hunter)".into(), "must be a number"),
    ];
    for (text, expected) in cases {
        let message = error(&text);
        assert!(message.location.line == 2 && message.text.contains(expected), "{text}: {message}");
        assert!(!message.to_string().contains("hunter"), "{message}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn arbitrary_lines_and_patterns_cause_no_panic(text in r"(\^\(\?!)?[a-zé().*|=#'$ {}\n]{0,24}") {
        let conf = format!("default_user = a\nheartbeat{text}\nload_definitions = {text}");
        let json = format!(r#"{{"vhosts": [], "policies": [{{"name": "p", "pattern": "{text}"}}]}}"#);
        for file in [conf, json] {
            let _ = try_read(&[("file", &file)], &[], &Options::default());
        }
    }
}
