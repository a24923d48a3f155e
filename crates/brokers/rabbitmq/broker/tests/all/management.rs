//! The management HTTP API on a cluster. tests/external/rabbitmq-management compares its responses with RabbitMQ's.

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use host::Address;
use odradek_rabbitmq_broker::{MANAGEMENT_PORT, Version};
use rabbitmq_client::AMQPValue;
use serde_json::{Value, json};
use trace::{EventKind, RemovalReason, broker_name};

use crate::support::*;

/// Sends bytes on a new connection, and returns all that arrives until the node closes it.
async fn exchange(cluster: &Cluster, node: i32, bytes: String) -> String {
    let address = Address::new(broker_name(node), MANAGEMENT_PORT);
    let mut connection = cluster.client.connect(address, http1::framing(), ROOT).await.unwrap();
    connection.sender.send(ROOT, bytes.into()).await.unwrap();
    let mut received = Vec::new();
    while let Ok(frame) = connection.receiver.next().await {
        received.extend(frame.bytes);
    }
    String::from_utf8(received).unwrap()
}

/// Sends `METHOD PATH [BODY]` as `NAME:PASSWORD`, and returns the status and the body.
pub async fn http_as(cluster: &Cluster, node: i32, login: &str, line: &str) -> (u16, Value) {
    let (method, rest) = line.split_once(' ').unwrap();
    let ((path, body), login) = (rest.split_once(' ').unwrap_or((rest, "")), BASE64.encode(login));
    let headers = format!("Authorization: Basic {login}\r\nConnection: close\r\nContent-Length: {}", body.len());
    let response = exchange(cluster, node, format!("{method} /api/{path} HTTP/1.1\r\n{headers}\r\n\r\n{body}")).await;
    let (head, body) = response.split_once("\r\n\r\n").unwrap();
    (head[9..12].parse().unwrap(), serde_json::from_str(body).unwrap_or_default())
}

/// Sends a request as `guest`, asserts its status, and returns the body.
pub async fn assert_status(cluster: &Cluster, node: i32, status: u16, line: &str) -> Value {
    let (actual, body) = http_as(cluster, node, "guest:guest", line).await;
    assert_eq!(actual, status, "{line}: {body}");
    body
}

/// The texts of all events that a log shows for a refusal.
pub fn refusals(cluster: &Cluster) -> Vec<String> {
    let of_brokers = cluster.events(|_| true).into_iter().filter(|event| trace::broker_id(event.node).is_some());
    let text = |event: trace::Event| match event.kind {
        EventKind::RequestRefused { reason: text, .. }
        | EventKind::AmqpException { text, .. }
        | EventKind::AmqpError { text, .. } => Some(text.to_string()),
        _ => None,
    };
    of_brokers.filter_map(text).collect()
}

#[test]
fn any_node_counts_the_messages_and_consumers_of_all_queues() {
    on_three_nodes(async |cluster| {
        cluster.declare(1, "classic", classic()).await;
        cluster.declare(2, "quorum", quorum()).await;
        let mut publisher = cluster.publisher(1).await;
        call(&mut publisher, declare("private", "exclusive", classic())).await;
        for queue in ["classic", "quorum", "private"] {
            assert_confirmed(&mut publisher, queue, 1..=3).await;
        }
        let mut consumer = cluster.consumer(1, "quorum", 1).await;
        next_delivery(&mut consumer).await;
        let listed = assert_status(cluster, 3, 200, "GET queues?columns=node,messages,messages_ready,consumers").await;
        let row =
            |node, ready, count| json!({"node": node, "messages": 3, "messages_ready": ready, "consumers": count});
        let (first, second) = ("rabbit@broker-1", "rabbit@broker-2");
        assert_eq!(listed, json!([row(first, 3, 0), row(first, 3, 0), row(second, 2, 1)]));
        let overview = assert_status(cluster, 3, 200, "GET overview").await;
        assert_eq!([&overview["queue_totals"]["messages"], &overview["object_totals"]["consumers"]], [9, 1]);
    });
}

#[test]
fn listing_a_queue_does_not_delay_its_expiry() {
    on_one_node(async |cluster| {
        cluster.declare(1, "q", table([("x-expires", AMQPValue::LongInt(1000))])).await;
        for status in [200, 404] {
            cluster.sleep(0.7).await;
            assert_status(cluster, 1, status, "GET queues/%2F/q").await;
        }
    });
}

#[test]
fn a_lost_node_shows_in_its_queues_the_nodes_and_the_quorum_check() {
    on_three_nodes(async |cluster| {
        cluster.declare(2, "q", classic()).await;
        assert_status(cluster, 1, 200, "GET health/checks/node-is-quorum-critical").await;
        cluster.isolate(2);
        let queue = cluster.assert_takes(2.0..=3.0, assert_status(cluster, 1, 200, "GET queues/%2F/q")).await;
        assert_eq!((&queue["state"], queue.get("messages")), (&json!("down"), None));
        assert_status(cluster, 2, 500, "PUT vhosts/v").await;
        cluster.sleep(60.0).await;
        assert_eq!(assert_status(cluster, 1, 200, "GET nodes/rabbit@broker-2").await["running"], false);
        assert_status(cluster, 1, 503, "GET health/checks/node-is-quorum-critical").await;
    });
}

const PUBLISH: &str = r#"POST exchanges/%2F/amq.default/publish
    {"routing_key": "q", "payload": "7", "payload_encoding": "string", "properties": {}}"#;

#[test]
fn an_alarm_fails_the_health_check_and_a_publish_times_out() {
    let settings = &[("vm_memory_high_watermark.absolute", "0")];
    Setup { nodes: 1, settings, ..Setup::default() }.run(async |cluster| {
        let failed = assert_status(cluster, 1, 503, "GET health/checks/alarms").await;
        assert_eq!(failed["alarms"], json!([{"node": "rabbit@broker-1", "resource": "memory"}]));
        assert_status(cluster, 1, 500, &PUBLISH.replace('\n', "")).await;
    });
}

#[test]
fn changes_over_http_reach_amqp_clients_and_emit_the_usual_events() {
    for version in [Version::V4_2, Version::V3_10] {
        Setup { version, ..Setup::default() }.run(async |cluster| {
            let declare = r#"PUT queues/%2F/q {"durable": true, "arguments": {"x-queue-type": "quorum"}}"#;
            assert_status(cluster, 1, 201, declare).await;
            assert_status(cluster, 1, 204, declare).await;
            assert_eq!(assert_status(cluster, 2, 200, &PUBLISH.replace('\n', "")).await["routed"], true);
            let peek = r#"POST queues/%2F/q/get {"count": 5, "ackmode": "ack_requeue_true", "encoding": "auto"}"#;
            assert_eq!(assert_status(cluster, 3, 200, peek).await[0]["payload"], "7");
            cluster.sleep(0.1).await;
            assert_eq!(cluster.drain(1, "q").await, [7]);
            assert_confirmed(&mut cluster.publisher(1).await, "q", 1..=2).await;
            assert_status(cluster, 2, 204, "DELETE queues/%2F/q/contents").await;
            assert_status(cluster, 2, 204, "DELETE queues/%2F/q").await;
            let is_purge = |kind: &_| matches!(kind, EventKind::MessageRemoved { reason: RemovalReason::Purged, .. });
            assert_eq!(cluster.events(is_purge).len(), 2);
            assert_eq!(cluster.events(|kind| matches!(kind, EventKind::QueueDeleted { .. })).len(), 1);
            assert_eq!(refusals(cluster), [""; 0]);
        });
    }
}

#[test]
fn exported_definitions_restore_a_deleted_virtual_host() {
    on_one_node(async |cluster| {
        for line in [
            r#"PUT vhosts/v {"default_queue_type": "quorum"}"#,
            r#"PUT queues/v/q {"durable": true}"#,
            r#"POST bindings/v/e/amq.topic/q/q {"routing_key": "a.*"}"#,
            r#"PUT policies/v/p {"pattern": "q", "definition": {"max-length": 5}}"#,
        ] {
            assert_status(cluster, 1, 201, line).await;
        }
        let exported = assert_status(cluster, 1, 200, "GET definitions").await;
        assert_status(cluster, 1, 204, "DELETE vhosts/v").await;
        assert_eq!(assert_status(cluster, 1, 200, "GET queues").await, json!([]));
        assert_status(cluster, 1, 204, &format!("POST definitions {exported}")).await;
        assert_eq!(assert_status(cluster, 1, 200, "GET definitions").await, exported);
        let queue = assert_status(cluster, 1, 200, "GET queues/v/q?columns=type,policy").await;
        assert_eq!(queue, json!({"type": "quorum", "policy": "p"}));
    });
}

#[test]
fn each_refused_request_has_its_status_and_one_line_without_a_password() {
    on_one_node(async |cluster| {
        for (login, line, status, expected) in [
            ("guest:hunter2", "DELETE vhosts/%2F", 401, "HTTP login refused: wrong password for user 'guest'"),
            ("", "GET nothing", 401, "needs Basic authentication"),
            ("guest:guest", "GET nothing", 404, "no such path below /api/nothing"),
            ("guest:guest", "POST overview", 405, "takes GET, and not POST"),
            ("guest:guest", "GET connections", 501, "does not serve /api/connections; use --original"),
            ("guest:guest", "GET auth/hash_password/hunter2", 501, "does not serve /api/auth;"),
            ("guest:guest", "GET queues?lengths_age=60", 501, "the query parameter `lengths_age`"),
            ("guest:guest", r#"PUT vhosts/v {"tracing": true}"#, 201, "`tracing` of vhost 'v' is not applied"),
        ] {
            let before = refusals(cluster).len();
            assert_eq!(http_as(cluster, 1, login, line).await.0, status, "{line}");
            let lines = &refusals(cluster)[before..];
            assert!(matches!(lines, [it] if it.contains(expected) && !it.contains("hunter2")), "{lines:?}");
        }
        assert_status(cluster, 1, 200, "GET vhosts/%2F").await;
    });
}

#[test]
fn a_malformed_oversized_or_idle_connection_is_closed_and_the_next_is_served() {
    on_one_node(async |cluster| {
        for bytes in ["GET / HTTP/1.1\r\nno colon\r\n\r\n", "PUT / HTTP/1.1\r\nContent-Length: 99999999\r\n\r\n"] {
            assert!(exchange(cluster, 1, bytes.into()).await.starts_with("HTTP/1.1 400 "));
        }
        assert_eq!(refusals(cluster).len(), 2);
        assert_eq!(cluster.assert_takes(60.0..=61.0, exchange(cluster, 1, "GET /".into())).await, "");
        assert_status(cluster, 1, 400, &format!("PUT queues/%2F/{}", "q".repeat(256))).await;
        let arguments = json!({"arguments": {"a": "a".repeat(200_000)}});
        assert_status(cluster, 1, 400, &format!("PUT queues/%2F/q {arguments}")).await;
        assert_status(cluster, 1, 200, "GET aliveness-test/%2F").await;
    });
}

#[test]
fn a_name_that_an_import_would_refuse_is_not_added() {
    on_one_node(async |cluster| {
        let exported = assert_status(cluster, 1, 200, "GET definitions").await;
        let body = r#"{"pattern": "q", "definition": {"max-length": 5}, "password": "p", "tags": []}"#;
        for path in ["vhosts", "users", "policies/%2F", "operator-policies/%2F", "queues/%2F", "exchanges/%2F"] {
            for name in ["%0A", "a%0Db", &"n".repeat(300)] {
                assert_status(cluster, 1, 400, &format!("PUT {path}/{name} {body}")).await;
            }
        }
        assert_status(cluster, 1, 400, "POST bindings/%2F/e/amq.topic%0A/e/amq.direct").await;
        assert_eq!(assert_status(cluster, 1, 200, "GET definitions").await, exported);
    });
}

#[test]
fn only_requests_that_can_remove_messages_are_recorded_as_orders() {
    on_one_node(async |cluster| {
        cluster.declare(1, "q", classic()).await;
        assert_confirmed(&mut cluster.publisher(1).await, "q", 1..=3).await;
        for mode in ["ack_requeue_true", "reject_requeue_true", "ack_requeue_false", "reject_requeue_false"] {
            let body = json!({"count": 1, "ackmode": mode, "encoding": "auto"});
            assert_status(cluster, 1, 200, &format!("POST queues/%2F/q/get {body}")).await;
        }
        assert_status(cluster, 1, 400, "DELETE queues/%2F/q?if-empty=true").await;
        assert_status(cluster, 1, 204, "DELETE queues/%2F/q/contents").await;
        assert_status(cluster, 1, 204, "DELETE queues/%2F/q").await;
        let name = |event: trace::Event| match event.kind {
            EventKind::ManagementRequested { operation, .. } => Some(operation.to_string()),
            EventKind::MessageRemoved { reason, .. } => Some(reason.to_string()),
            EventKind::QueueDeleted { .. } => Some("deleted".into()),
            _ => None,
        };
        let names: Vec<_> = cluster.events(|_| true).into_iter().filter_map(name).collect();
        assert_eq!(names.join(" "), "acked get reject rejected delete end purge purged end delete deleted end");
    });
}

#[test]
fn a_policy_is_recorded_only_for_the_queues_and_arguments_that_it_changes() {
    on_three_nodes(async |cluster| {
        for line in [
            "PUT vhosts/v",
            "PUT queues/%2F/q",
            "PUT queues/v/other",
            r#"PUT queues/v/q {"arguments": {"x-max-length": 1}}"#,
            r#"PUT policies/v/p {"pattern": "^q", "definition": {"max-length": 5, "dead-letter-exchange": "x"}}"#,
            r#"PUT policies/v/none {"pattern": "^none", "definition": {"max-length": 5}}"#,
            "PUT queues/v/q2",
        ] {
            assert_status(cluster, 2, 201, line).await;
        }
        assert_status(cluster, 2, 204, "DELETE queues/v/q2").await;
        assert_status(cluster, 2, 204, "DELETE policies/v/p").await;
        let describe = |event: trace::Event| match event.kind {
            EventKind::QueueArgumentChanged { queue, argument, value, .. } => {
                Some(format!("{queue} {argument}={value}"))
            }
            _ => None,
        };
        let changes: Vec<_> = cluster.events(|_| true).into_iter().filter_map(describe).collect();
        let expected = [
            "v/q x-dead-letter-exchange=v/x",
            "v/q2 x-dead-letter-exchange=v/x",
            "v/q2 x-max-length=5",
            "v/q x-dead-letter-exchange=",
        ];
        assert_eq!(changes, expected);
    });
}
