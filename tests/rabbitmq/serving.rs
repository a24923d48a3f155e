//! Tests `odradek serve --system rabbitmq` as a process: its options, data directories, traces and control API.

use std::io::{Read, Write};
use std::net::TcpStream;

use serde_json::{Value, json};

use super::blocking_client::BlockingClient;
use crate::cli::control::{assert_ok_json, await_verdict, run_control};
use crate::cli::serving::ServeProcess;
use crate::load::until;
use crate::support::data_directory::{assert_refused_untouched, stop, unpack};
use crate::support::{Folder, assert_contains, odradek};

/// Starts a cluster on free ports, and returns it with its ready line.
pub(super) fn start(folder: &Folder, options: &str) -> (ServeProcess, Value) {
    let line = format!("--system rabbitmq --port 0 --control 127.0.0.1:0 {options}");
    ServeProcess::start_until_ready(folder, &line.split_whitespace().collect::<Vec<_>>())
}

pub(super) fn connect(ready: &Value, broker: usize) -> BlockingClient {
    BlockingClient::connect(ready["bootstrap"].as_str().unwrap().split(',').nth(broker - 1).unwrap())
}

fn control(folder: &Folder, ready: &Value, arguments: &[&str]) -> Value {
    assert_ok_json(&run_control(folder, ready["control"].as_str().unwrap(), arguments))
}

#[test]
#[ignore = "slow"]
fn a_queue_fails_over_on_command_and_the_state_log_and_trace_show_it() {
    let folder = Folder::new("rabbitmq-control");
    let (serving, ready) = start(&folder, "--trace t.jsonl");
    let control = |arguments: &[&str]| control(&folder, &ready, arguments);
    connect(&ready, 2).declare("mail", "quorum");
    let mut client = connect(&ready, 3);
    client.publish("", "mail", "before");
    assert_eq!(control(&["fault", "crash", "leader(mail)"])["nodes"], json!(["broker-2"]));
    client.publish("", "mail", "after");
    assert_eq!(control(&["state"])["healthy"], false);
    control(&["fault", "heal"]);
    until("the cluster is healthy", || control(&["state"])["healthy"] == true);
    let queue = &control(&["state"])["queues"][0];
    assert_eq!(json!([queue["name"], queue["type"], queue["ready"]]), json!(["mail", "quorum", 2]));
    assert_eq!(connect(&ready, 2).drain("mail"), ["before", "after"]);
    assert_eq!(control(&["verdict"])["verdict"], "pass");
    let log = stop(serving);
    assert_contains(&log, &["queue mail declared: quorum", "broker-2   leads mail", "broker-3   stops: exit"]);
    let shown = odradek(&folder.0, &["show", "t.jsonl", "--kind", "MessageEnqueued"]);
    assert!(String::from_utf8_lossy(&shown.stdout).contains("mail enqueues message"), "{shown:?}");
}

#[test]
#[ignore = "slow"]
fn a_crash_leaves_a_persistent_message_unchecked_until_the_restart_and_loses_a_transient_one() {
    let folder = Folder::new("rabbitmq-loss");
    let (_serving, ready) = start(&folder, "--brokers 1");
    let await_verdict = |violations: &[&str], unchecked: &[&str]| {
        await_verdict(&folder, ready["control"].as_str().unwrap(), violations, unchecked)
    };
    let mut client = connect(&ready, 1);
    client.declare("mail", "classic");
    client.publish_with_mode("", "mail", "consumed", 1);
    assert_eq!(client.drain("mail"), ["consumed"]);
    client.publish("", "mail", "kept");
    control(&folder, &ready, &["fault", "crash", "broker-1"]);
    assert_contains(&await_verdict(&[], &["lost-write/unreadable"]), &["INCOMPLETE: ", "has 1 accepted message"]);
    control(&folder, &ready, &["fault", "heal"]);
    assert_contains(&await_verdict(&[], &[]), &["PASS: "]);

    until("the cluster is healthy", || control(&folder, &ready, &["state"])["healthy"] == true);
    connect(&ready, 1).publish_with_mode("", "mail", "lost", 1);
    control(&folder, &ready, &["fault", "crash", "broker-1", "--for", "100ms"]);
    assert_contains(&await_verdict(&["lost-write/transient"], &[]), &["mail: 1 message lost"]);
}

#[test]
#[ignore = "slow"]
fn confirmed_messages_survive_a_kill_and_a_shutdown() {
    let folder = Folder::new("rabbitmq-restart");
    let (serving, ready) = start(&folder, "--data data");
    let mut client = connect(&ready, 1);
    for queue in ["classic", "quorum"] {
        client.declare(queue, queue);
        client.publish("", queue, "before the kill");
    }
    drop(serving); // kill -9
    let (serving, ready) = start(&folder, "--data data");
    let mut client = connect(&ready, 2);
    ["classic", "quorum"].into_iter().for_each(|queue| client.publish("", queue, "before the shutdown"));
    stop(serving);
    let (serving, ready) = start(&folder, "--data data");
    for queue in ["classic", "quorum"] {
        assert_eq!(connect(&ready, 3).drain(queue), ["before the kill", "before the shutdown"], "{queue}");
    }
    stop(serving);
}

#[test]
#[ignore = "slow"]
fn a_directory_of_format_2_or_3_opens_with_its_queues_bindings_and_messages() {
    for archive in ["format-2-rabbitmq", "fc0996d-rabbitmq"] {
        let folder = unpack(archive, "whole");
        let (serving, ready) = start(&folder, "--data data");
        let mut client = connect(&ready, 3);
        client.publish("events", "order.placed", "order 12");
        let orders: Vec<String> = (2..=12).map(|number| format!("order {number}")).collect();
        for queue in ["mail", "audit"] {
            assert_eq!(client.drain(queue), orders, "{queue}");
        }
        assert_eq!(client.drain("dead"), ["order 1"]);
        stop(serving);
    }
}

#[test]
fn a_directory_of_the_other_system_or_of_another_size_is_refused() {
    let kafka = unpack("a98499a-kraft", "other-system");
    assert_refused_untouched(&kafka, "--system rabbitmq --port 0 --data data", "open it with `--system kafka`");
    let rabbitmq = unpack("format-2-rabbitmq", "other-system");
    assert_refused_untouched(&rabbitmq, "--system rabbitmq --port 0 --data data --brokers 5", "--brokers 3`");
    let as_kafka = "--port 0 --zookeeper-port 0 --data data";
    assert_refused_untouched(&rabbitmq, as_kafka, "open it with `--system rabbitmq`");
    std::fs::remove_file(rabbitmq.0.join("data/odradek-data.json")).unwrap();
    assert_refused_untouched(&rabbitmq, as_kafka, "open it with `--system rabbitmq`");
}

#[test]
fn options_of_the_other_system_are_refused() {
    let folder = Folder::with_file("rabbitmq-options", "server.properties", "num.partitions=2\n");
    for option in [
        "--zookeepers 3",
        "--zookeeper-port 0",
        "--controllers 0",
        "--controller-port 0",
        "--properties server.properties",
    ] {
        let expected = format!("{} applies only to Kafka", option.split_once(' ').unwrap().0);
        assert_refused_untouched(&folder, &format!("--system rabbitmq --port 0 --data data {option}"), &expected);
    }
    assert_refused_untouched(&folder, "--port 0 --zookeeper-port 0 --vhost shop", "--vhost applies only to RabbitMQ");
    assert_refused_untouched(
        &folder,
        "--system rabbitmq --node broker-1 --control 127.0.0.1:0",
        "events of all brokers",
    );
    assert_refused_untouched(&folder, "--system rabbitmq --scenario mail", "cannot be used with");
}

/// Sends bytes to the address in a URL, and returns all that arrives until the broker closes the connection.
fn exchange(url: &Value, bytes: &[u8]) -> String {
    let address = url.as_str().unwrap().rsplit(['/', '@']).find(|part| part.contains(':')).unwrap();
    let (mut stream, mut received) = (TcpStream::connect(address).unwrap(), Vec::new());
    stream.write_all(bytes).unwrap();
    let _ = stream.read_to_end(&mut received);
    String::from_utf8_lossy(&received).into_owned()
}

/// The status of a request with the Base64 of `NAME:PASSWORD`.
fn status(url: &Value, login: &str, line: &str, body: &str) -> String {
    let headers = format!("Authorization: Basic {login}\r\nConnection: close\r\nContent-Length: {}", body.len());
    exchange(url, format!("{line} HTTP/1.1\r\n{headers}\r\n\r\n{body}").as_bytes())[9..12].to_owned()
}

#[test]
#[ignore = "slow"]
fn declared_users_replace_guest_and_added_ones_are_stored_without_their_passwords() {
    // The Base64 of `ops:hunter2`, `app:hunter3` and `guest:guest`.
    let (ops, app, guest) = ("b3BzOmh1bnRlcjI=", "YXBwOmh1bnRlcjM=", "Z3Vlc3Q6Z3Vlc3Q=");
    let folder = Folder::new("rabbitmq-users");
    let (serving, ready) = start(&folder, "--data data --user ops:hunter2");
    let (api, user) = (&ready["management_urls"][2], r#"{"password": "hunter3", "tags": "management"}"#);
    assert_eq!(
        [status(api, guest, "GET /api/whoami", ""), status(api, ops, "PUT /api/users/app", user)],
        ["401", "201"]
    );
    let log = stop(serving);
    assert!(log.contains("there is no user 'guest'; declare users with `serve --user"), "{log}");
    let stored = std::fs::read(folder.0.join("data/broker-3/rabbitmq/raft.wal")).unwrap();
    assert!(!format!("{ready}{log}{}", String::from_utf8_lossy(&stored)).contains("hunter"));
    let (serving, ready) = start(&folder, "--data data");
    let logins = [app, guest, ops].map(|login| status(&ready["management"], login, "GET /api/whoami", ""));
    assert_eq!(logins, ["200", "200", "401"]);
    stop(serving);
    assert_refused_untouched(&folder, "--system rabbitmq --node broker-1 --user ops:hunter2", "which have no login");
}

#[test]
#[ignore = "slow"]
fn a_directory_of_format_2_opens_with_its_users_and_permissions() {
    // The Base64 of `app:secret` and `guest:guest`.
    let (app, guest) = ("YXBwOnNlY3JldA==", "Z3Vlc3Q6Z3Vlc3Q=");
    let folder = unpack("format-2-rabbitmq-users", "users");
    let (serving, ready) = start(&folder, "--data data --brokers 1");
    for (login, line, expected) in [
        (app, "PUT /api/queues/shop/app.mail", "201"),
        (app, "PUT /api/queues/shop/other", "401"),
        (guest, "GET /api/aliveness-test/shop", "401"),
        (guest, "GET /api/vhosts/gone", "404"),
        (guest, "GET /api/users/old", "404"),
    ] {
        assert_eq!(status(&ready["management"], login, line, ""), expected, "{line}");
    }
    stop(serving);
}

#[test]
#[ignore = "slow"]
fn a_client_of_another_protocol_gets_one_line_in_the_log() {
    let folder = Folder::new("rabbitmq-protocols");
    let (serving, ready) = start(&folder, "--brokers 1");
    exchange(&ready["url"], b"CONNECT\naccept-version:1.2\n\n\0");
    exchange(&ready["management"], b"\x16\x03\x01\x02\x00\x01\x00\x01");
    let log = stop(serving);
    let lines: Vec<_> = log.lines().filter(|line| line.contains("127.0.0.1")).collect();
    assert!(matches!(lines[..], [stomp, tls] if stomp.contains("STOMP") && tls.contains("add --tls")), "{log}");
}
