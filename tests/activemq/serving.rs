//! Tests `odradek serve --system activemq` as a process: its options, data directories, log and control API.

use std::io::{Read, Write};

use amqp::v10::SASL_HEADER;
use serde_json::{Value, json};

use super::blocking_client::{BlockingClient, open_socket};
use crate::cli::control::{assert_ok_json, await_verdict, run_control};
use crate::cli::serving::ServeProcess;
use crate::load::until;
use crate::support::data_directory::{assert_refused_untouched, stop, unpack};
use crate::support::{Folder, assert_contains, odradek};

/// Starts a pair on free ports, and returns it with its ready line.
fn start(folder: &Folder, options: &str) -> (ServeProcess, Value) {
    let line = format!("--system activemq --port 0 --control 127.0.0.1:0 --set lockAcquireSleepInterval=100 {options}");
    ServeProcess::start_until_ready(folder, &line.split_whitespace().collect::<Vec<_>>())
}

fn address_of<'a>(ready: &'a Value, broker: &Value) -> &'a str {
    ready["bootstrap"].as_str().unwrap().split(',').nth(usize::from(broker == "broker-2")).unwrap()
}

fn connect_to_primary(ready: &Value, client_id: &str) -> BlockingClient {
    BlockingClient::connect(address_of(ready, &ready["primary"]), client_id)
}

#[test]
#[ignore = "slow"]
fn a_failover_loses_a_message_that_is_not_persistent_which_fails_the_verdict_unless_serve_allows_it() {
    for (options, violations, text) in [
        ("", &["lost-write/transient"][..], "mail: 1 message lost"),
        ("--allow lost-write/transient", &[], "1 lost as allowed (lost-write/transient)"),
    ] {
        let folder = Folder::new("activemq-loss");
        let (_serving, ready) = start(&folder, options);
        let address = ready["control"].as_str().unwrap();
        let mut client = connect_to_primary(&ready, "");
        client.send("mail", "kept");
        client.send_as("mail", "lost", false);
        assert_ok_json(&run_control(&folder, address, &["fault", "crash", "primary"]));
        let primary = || assert_ok_json(&run_control(&folder, address, &["state"]))["primary"].clone();
        until("the standby is the primary", || ![Value::Null, ready["primary"].clone()].contains(&primary()));
        assert_contains(&await_verdict(&folder, address, violations, &[]), &[text]);
    }
}

#[test]
#[ignore = "slow"]
fn the_standby_takes_over_on_command_and_the_state_and_the_log_show_it() {
    let folder = Folder::new("activemq-control");
    let (serving, ready) = start(&folder, "");
    let address = ready["control"].as_str().unwrap();
    let control = |arguments: &[&str]| assert_ok_json(&run_control(&folder, address, arguments));
    connect_to_primary(&ready, "").send("mail", "before");
    until("the cluster is healthy", || control(&["state"])["healthy"] == true);
    let standby = &control(&["state"])["standbys"][0];
    for (selector, node) in [("standby", standby), ("store", &json!("store-1")), ("leader(mail)", &ready["primary"])] {
        assert_eq!(control(&["fault", "slow-link", selector, "--latency", "1ms"])["nodes"], json!([node]));
    }
    assert_eq!(control(&["fault", "crash", "primary"])["nodes"], json!([ready["primary"]]));
    until("the standby is the primary", || control(&["state"])["primary"] == *standby);
    let mut client = BlockingClient::connect(address_of(&ready, standby), "");
    client.send("mail", "after");
    assert_eq!(control(&["state"])["healthy"], false);
    control(&["fault", "heal"]);
    until("the cluster is healthy", || control(&["state"])["healthy"] == true);
    let state = String::from_utf8(odradek(&folder.0, &["state", "--control", address]).stdout).unwrap();
    let standby = standby.as_str().unwrap();
    assert_contains(&state, &[&format!("{standby}     up, primary"), " ready 2, unacked 0"]);
    assert_eq!(client.drain("mail"), ["before", "after"]);
    assert_eq!(control(&["verdict"])["verdict"], "pass");
    let log = stop(serving);
    for line in [&format!("{standby}   becomes the primary"), "no longer holds the lock", "store-1    stops: exit"] {
        assert!(log.contains(line), "`{line}` is not in {log}");
    }
}

#[test]
#[ignore = "slow"]
fn accepted_messages_survive_a_kill_and_a_shutdown() {
    let folder = Folder::new("activemq-restart");
    let (serving, ready) = start(&folder, "--data data");
    connect_to_primary(&ready, "").send("mail", "before the kill");
    drop(serving); // kill -9
    let (serving, ready) = start(&folder, "--data data");
    connect_to_primary(&ready, "").send("mail", "before the shutdown");
    stop(serving);
    let (serving, ready) = start(&folder, "--data data --brokers 1");
    assert_eq!(connect_to_primary(&ready, "").drain("mail"), ["before the kill", "before the shutdown"]);
    stop(serving);
}

#[test]
#[ignore = "slow"]
fn a_directory_of_format_3_or_4_opens_with_its_queues_and_subscriptions_even_if_a_missing_broker_held_its_lock() {
    for archive in ["format-3-activemq", "fc0996d-activemq"] {
        let folder = unpack(archive, "whole");
        let (serving, ready) = start(&folder, "--data data --brokers 1");
        let mut client = connect_to_primary(&ready, "shop");
        client.send("topic://VirtualTopic.Orders", "order 5");
        assert_eq!(client.drain("Consumer.mail.VirtualTopic.Orders"), ["order 2", "order 3", "order 4", "order 5"]);
        assert_eq!(client.drain("topic://VirtualTopic.Orders"), [0, 1, 2, 3, 4, 5].map(|it| format!("order {it}")));
        assert_eq!(client.drain("ActiveMQ.DLQ"), ["order 1"]);
        stop(serving);
    }
}

#[test]
#[ignore = "slow"]
fn a_wrong_frame_or_protocol_ends_only_its_own_connection_and_the_log_gives_the_reason() {
    let folder = Folder::new("activemq-frames");
    let (serving, ready) = start(&folder, "");
    let mut bystander = connect_to_primary(&ready, "");
    bystander.send("mail", "before");
    let frames: [(&[u8], &str); 5] = [
        (b"\0\0\0\x08\x01\0\0\0", "amqp:connection:framing-error"), // the data offset is within the header
        (b"\x7f\xff\xff\xff\x02\0\0\0", "amqp:connection:framing-error"), // larger than max-frame-size
        (b"\0\0\0\x0c\x02\0\0\0\xff\xff\xff\xff", "amqp:decode-error"), // no performative
        (b"\0\0\0\x0c\x02\0\0\0\0\x53\x11\x45", "amqp:decode-error"), // begin without its mandatory fields
        (b"\0\0\0\x0c\x02\0\0\x09\0\x53\x17\x45", "amqp:illegal-state"), // end on a channel without a session
    ];
    for (frame, condition) in frames {
        assert_eq!(connect_to_primary(&ready, "").condition_after(frame), condition, "{frame:?}");
    }
    let greetings: [(&[u8], &str); 4] = [
        (b"\0\0\0\x0e\x01ActiveMQ\0\0\0\x0c\0", "the client speaks OpenWire, and this port expects AMQP"),
        (b"AMQP\0\0\x09\x01", "the client speaks AMQP 0-9-1"),
        (b"AMQP\0\x01\0\0", "the client skipped SASL"),
        (b"CONNECT\naccept-version:1.2\n\n\0", "the client speaks STOMP, and this port expects AMQP"),
    ];
    for (greeting, _) in greetings {
        let (mut socket, mut response) = (open_socket(address_of(&ready, &ready["primary"])), Vec::new());
        socket.write_all(greeting).unwrap();
        socket.read_to_end(&mut response).unwrap();
        assert_eq!(response, SASL_HEADER);
    }
    assert_eq!(bystander.drain("mail"), ["before"]);
    let log = stop(serving);
    for (_, reason) in frames.into_iter().chain(greetings) {
        assert!(log.contains(reason), "`{reason}` is not in {log}");
    }
}

/// Sends frames to the primary's port for STOMP, and returns all that it sends until it closes the connection.
fn talk_stomp(ready: &Value, frames: &str) -> String {
    let address = ready["stomp"].as_str().unwrap().split(',').nth(usize::from(ready["primary"] == "broker-2")).unwrap();
    let (mut socket, mut response) = (open_socket(address), String::new());
    socket.write_all(frames.as_bytes()).unwrap();
    socket.read_to_string(&mut response).unwrap();
    response
}

#[test]
fn with_users_a_wrong_login_gets_a_line_and_no_password_is_printed() {
    let folder = Folder::new("activemq-users");
    let (serving, ready) = start(&folder, "--user shop:right-secret");
    let log_in = |password| format!("CONNECT\nlogin:shop\npasscode:{password}\n\n\0");
    assert!(talk_stomp(&ready, &log_in("wrong-secret")).contains("message:User name [shop] or password is invalid."));
    assert!(talk_stomp(&ready, &(log_in("right-secret") + "DISCONNECT\n\n\0")).starts_with("CONNECTED\n"));
    assert_eq!(ready["openwire"].as_str().unwrap().matches("tcp://127.0.0.1:").count(), 2);
    let log = stop(serving) + &ready.to_string();
    assert!(log.contains("User name [shop] or password is invalid.") && !log.contains("secret"), "{log}");
}

#[test]
#[ignore = "slow"]
fn a_directory_of_format_3_with_openwire_messages_opens() {
    let folder = unpack("format-3-activemq-openwire", "whole");
    let (serving, ready) = start(&folder, "--data data");
    let subscribe = |queue| format!("SUBSCRIBE\ndestination:/queue/{queue}\n\n\0");
    let frames = format!("CONNECT\n\n\0{}{}DISCONNECT\n\n\0", subscribe("mail"), subscribe("ActiveMQ.DLQ"));
    let response = talk_stomp(&ready, &frames);
    let bodies: Vec<_> = response.split('\0').filter_map(|frame| Some(frame.split_once("\n\n")?.1)).collect();
    assert_eq!(bodies, ["", "mail 2", "mail 3", "mail 1"], "{response}");
    stop(serving);
}

#[test]
#[ignore = "slow"]
fn directories_and_options_of_other_systems_are_refused() {
    let own = "--system activemq --port 0 --data data";
    assert_refused_untouched(&unpack("a98499a-kraft", "as-activemq"), own, "open it with `--system kafka`");
    assert_refused_untouched(&unpack("format-2-rabbitmq", "as-activemq"), own, "open it with `--system rabbitmq`");
    let folder = unpack("format-3-activemq", "other-system");
    for (option, expected) in [
        ("--controllers 3", "--controllers applies only to Kafka"),
        ("--vhost shop", "--vhost applies only to RabbitMQ"),
        ("--node broker-1", "run in one process"),
        ("--openwire-port 65535", "--openwire-port 65535: "),
        ("--openwire-port 7001 --stomp-port 7000", "broker-2 would get port 7001"),
        ("--brokers 9", "must be 1 to 8"),
    ] {
        assert_refused_untouched(&folder, &format!("{own} {option}"), expected);
    }
    let help = "open it with `--system activemq`";
    assert_refused_untouched(&folder, "--system rabbitmq --port 0 --data data", help);
    assert_refused_untouched(&folder, "--stomp-port 0 --data data", "--stomp-port applies only to ActiveMQ");
    std::fs::remove_file(folder.0.join("data/odradek-data.json")).unwrap();
    assert_refused_untouched(&folder, "--port 0 --zookeeper-port 0 --data data", help);
}
