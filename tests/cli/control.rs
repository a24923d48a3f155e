//! Tests fault injection through `odradek serve --control` and the commands `fault`, `state` and `verdict`.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Output;

use serde_json::Value;

use super::serving::ServeProcess;
use crate::load::{Load, check_records, create_topic, read_topic, until};
use crate::support::{Folder, assert_exit, odradek};

const OPTIONS: [&str; 8] = ["--port", "0", "--zookeeper-port", "0", "--zookeepers", "1", "--control", "127.0.0.1:0"];

/// Runs a command against the control endpoint, with `--json`.
pub fn run_control(folder: &Folder, control: &str, arguments: &[&str]) -> Output {
    odradek(&folder.0, &[arguments, &["--control", control, "--json"]].concat())
}

pub fn assert_ok_json(output: &Output) -> Value {
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).expect("JSON")
}

/// Waits until the verdict has these signatures of violations and of unchecked records. Returns its text.
pub fn await_verdict(folder: &Folder, control: &str, violations: &[&str], unchecked: &[&str]) -> String {
    until(&format!("the verdict has {violations:?} and {unchecked:?}"), || {
        let verdict: Value = serde_json::from_slice(&run_control(folder, control, &["verdict"]).stdout).expect("JSON");
        let signatures =
            |list: &str| verdict[list].as_array().unwrap().iter().map(|it| it["signature"].clone()).collect::<Vec<_>>();
        signatures("violations") == violations && signatures("unchecked") == unchecked
    });
    let output = odradek(&folder.0, &["verdict", "--control", control]);
    assert_eq!(output.status.success(), violations.is_empty() && unchecked.is_empty(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
#[ignore = "slow"]
fn faults_injected_through_the_control_endpoint_heal_and_lose_no_acknowledged_record() {
    let folder = Folder::new("control");
    let mut serving = ServeProcess::start(&folder.0, &OPTIONS);
    let ready = serving.ready();
    let (bootstrap, control) = (ready["bootstrap"].as_str().unwrap(), ready["control"].as_str().unwrap());
    create_topic(bootstrap, "orders");
    let load = Load::start("load", bootstrap, "orders");
    load.wait_for(100);
    let state = || assert_ok_json(&run_control(&folder, control, &["state"]));
    until("the cluster is healthy", || state()["healthy"] == true);
    let hit = assert_ok_json(&run_control(&folder, control, &["fault", "crash", "leader(orders/0)", "--for", "1s"]));
    let node = hit["nodes"][0].as_str().unwrap().to_owned();
    assert!(node.starts_with("broker-"), "{hit}");
    until("the crashed broker is down", || {
        state()["nodes"].as_array().unwrap().iter().any(|it| it["name"] == *node && it["state"] == "down")
    });
    until("the crashed broker is back in sync", || state()["healthy"] == true);
    assert_ok_json(&run_control(&folder, control, &["fault", "pause", "brokers"]));
    until("all brokers are paused", || {
        state()["nodes"].as_array().unwrap().iter().filter(|it| it["state"] == "paused").count() == 3
    });
    let healed = assert_ok_json(&run_control(&folder, control, &["fault", "heal"]));
    assert_eq!(healed["ended"][0], "control-2");
    until("the brokers resume", || state()["healthy"] == true);
    let leader = || {
        state()["partitions"].as_array().unwrap().iter().find(|it| it["topic"] == "orders").unwrap()["leader"].clone()
    };
    let before = leader();
    assert_ok_json(&run_control(&folder, control, &["fault", "isolate", "leader(orders/0)"]));
    until("another broker replaces the isolated leader", || leader() != before && leader().is_number());
    assert_ok_json(&run_control(&folder, control, &["fault", "heal"]));
    until("the isolated broker is back in sync", || state()["healthy"] == true);
    assert_ok_json(&run_control(
        &folder,
        control,
        &["fault", "slow-link", "brokers", "--to", "brokers", "--latency", "20ms", "--for", "1s"],
    ));
    load.wait_for(100);
    let partitioned =
        run_control(&folder, control, &["fault", "partition", "broker-1", "--to", "broker-2", "--for", "500ms"]);
    assert_eq!(assert_ok_json(&partitioned)["nodes"][0], "broker-1");
    load.wait_for(100);
    until("no fault is left", || state()["faults"].as_array().unwrap().is_empty());
    check_records(&load.finish(), &read_topic(bootstrap, "orders"));
    let verdict = assert_ok_json(&run_control(&folder, control, &["verdict"]));
    assert_eq!(verdict["verdict"], "pass", "{verdict}");
    assert!(verdict["facts"].as_u64().unwrap() > 200, "{verdict}");
    serving.signal("-TERM");
    assert_eq!(serving.wait().code(), Some(0), "{}", serving.stderr_text());
}

#[test]
#[ignore = "slow"]
fn invalid_control_requests_are_rejected_and_the_cluster_keeps_running() {
    let folder = Folder::new("control-refusals");
    let mut serving = ServeProcess::start(&folder.0, &[&OPTIONS[..], &["--brokers", "1"]].concat());
    let control = serving.ready()["control"].as_str().unwrap().to_owned();
    for (arguments, expected) in [
        (vec!["fault", "crash", "broker-9"], vec!["broker-9", "broker-1"]),
        (vec!["fault", "crash", "leader(orders/0)"], vec!["there is no topic `orders`"]),
        (vec!["fault", "crash", "controllers"], vec!["controllers", "brokers and zookeepers"]),
        (vec!["fault", "crash", "laeder(orders/0)"], vec!["laeder", "leader"]),
        (vec!["fault", "crash"], vec!["<NODE>"]),
        (vec!["fault", "crash", "broker-1", "--for", "soon"], vec!["soon", "12.5s"]),
        (vec!["fault", "melt", "broker-1"], vec!["melt", "crash"]),
        (vec!["fault", "partition", "broker-1"], vec!["to:", "isolate"]),
        (vec!["fault", "slow-link", "broker-1"], vec!["latency:", "200ms"]),
    ] {
        let output = run_control(&folder, &control, &arguments);
        let stderr_text = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(2), "{arguments:?}: {stderr_text}");
        assert!(
            expected.iter().all(|word| stderr_text.contains(word)),
            "{arguments:?} should say {expected:?}: {stderr_text}"
        );
    }
    let raw = |head: &str, body: &str| {
        let mut stream = TcpStream::connect(&control).unwrap();
        write!(stream, "{head}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{body}", body.len()).unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        response.split_whitespace().nth(1).unwrap_or_default().to_owned()
    };
    let json = "Content-Type: application/json";
    for (head, body, status) in [
        (format!("POST /v1/faults HTTP/1.1\r\nHost: localhost\r\n{json}"), "{no json", "400"),
        ("POST /v1/faults HTTP/1.1\r\nHost: localhost".to_owned(), "{}", "415"),
        ("GET /v1/state HTTP/1.1\r\nHost: page.example".to_owned(), "", "403"),
        (format!("POST /v1/topics HTTP/1.1\r\nHost: localhost\r\n{json}"), r#"{"name": "mail"}"#, "200"),
        (format!("POST /v1/topics HTTP/1.1\r\nHost: localhost\r\n{json}"), r#"{"name": "mail"}"#, "400"),
        ("GET /v2/state HTTP/1.1\r\nHost: localhost".to_owned(), "", "404"),
        ("PUT /v1/state HTTP/1.1\r\nHost: localhost".to_owned(), "", "405"),
    ] {
        assert_eq!(raw(&head, body), status, "{head}");
    }
    // Like Java's HTTP client, offer an upgrade to HTTP/2 and keep the connection open.
    let mut stream = TcpStream::connect(&control).unwrap();
    stream.set_read_timeout(Some(std::time::Duration::from_secs(20))).unwrap();
    let offer = "Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAEAAEAA";
    write!(stream, "GET /v1/state HTTP/1.1\r\nHost: localhost\r\n{offer}\r\n\r\n").unwrap();
    let mut status = [0; 12];
    stream.read_exact(&mut status).expect("the server responds while the connection stays open");
    assert_eq!(&status, b"HTTP/1.1 200");
    assert!(run_control(&folder, &control, &["state"]).status.success());
    let public_bind =
        assert_exit(&folder.0, &["serve", "--port", "0", "--zookeeper-port", "0", "--control", "0.0.0.0:0"], 2);
    assert!(String::from_utf8_lossy(&public_bind.stderr).contains("ODRADEK_CONTROL_TOKEN"));
    let unreachable_cluster = odradek(&folder.0, &["state", "--control", "127.0.0.1:1"]);
    assert!(
        String::from_utf8_lossy(&unreachable_cluster.stderr).contains("is `odradek serve --control` running there?")
    );
}
