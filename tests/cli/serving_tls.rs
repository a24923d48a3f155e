//! Tests `odradek serve` with TLS, and with clients of the wrong protocol.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::{Command, Stdio};

use serde_json::Value;

use super::serving::ServeProcess;
use crate::support::Folder;
use crate::support::data_directory::stop;

const KAFKA: [&str; 6] = ["--controllers", "1", "--controller-port", "0", "--system", "kafka"];
/// ApiVersions with the correlation id 7.
const API_VERSIONS: &[u8] = b"\0\0\0\x0a\0\x12\0\0\0\0\0\x07\xff\xff";
/// A broker responds to an unknown version with its own protocol header, and closes the connection.
const AMQP_HEADER: &[u8] = b"AMQP\0\x09\x09\x09";

fn exchange_plain(ready: &Value, request: &[u8]) -> Vec<u8> {
    let mut stream = TcpStream::connect(ready["bootstrap"].as_str().unwrap()).unwrap();
    stream.write_all(request).unwrap();
    let mut response = Vec::new();
    let _ = stream.read_to_end(&mut response); // may end with a reset
    response
}

fn exchange_over_tls(ready: &Value, authority: &str, request: &[u8]) -> Vec<u8> {
    let (host, port) = ready["bootstrap"].as_str().unwrap().split_once(':').unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_tls-client"));
    command.args([host, port, authority]).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    // Kafka closes the connection only after the client's `close_notify`.
    command.envs((request == API_VERSIONS).then_some(("HALF_CLOSE", "1")));
    let mut client = command.spawn().unwrap();
    let _ = client.stdin.take().unwrap().write_all(request); // the handshake may have failed
    client.wait_with_output().unwrap().stdout
}

#[test]
#[ignore = "slow"]
fn each_broker_with_tls_serves_only_clients_that_use_it_and_logs_each_refusal_once() {
    let systems: [(&[&str], _, &[u8]); 3] = [
        (&KAFKA, API_VERSIONS, b"\0\0\0\x07"),
        (&["--system", "rabbitmq"], AMQP_HEADER, b"AMQP"),
        (&["--system", "activemq"], AMQP_HEADER, b"AMQP"),
    ];
    for (options, request, expected) in systems {
        let folder = Folder::new("serving-tls");
        let (serving, ready) = ServeProcess::start_one_broker(&folder, &[options, &["--tls"]]);
        let is_served = |response: Vec<u8>| response.windows(4).any(|it| it == expected);
        assert!(!is_served(exchange_plain(&ready, request)) && !is_served(exchange_plain(&ready, request)));
        assert!(!is_served(exchange_over_tls(&ready, "", request)));
        assert!(is_served(exchange_over_tls(&ready, ready["ca"].as_str().unwrap(), request)), "{options:?}");
        let log = stop(serving);
        for line in ["TLS, which this port requires", "the client refused the certificate"] {
            assert_eq!(log.matches(line).count(), 1, "{log}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn each_broker_names_the_protocol_of_a_client_that_it_does_not_serve() {
    for options in [&KAFKA[..], &["--system", "rabbitmq"], &["--system", "activemq"]] {
        let folder = Folder::new("serving-wrong-protocol");
        let (serving, ready) = ServeProcess::start_one_broker(&folder, &[options]);
        exchange_over_tls(&ready, "", b"");
        for request in [
            &b"GET / HTTP/1.1\r\n\r\n"[..],
            b"CONNECT\naccept-version:1.2\n\n\0",
            b"\x10\x0c\0\x04MQTT\x04\x02\0\0\0\0",
        ] {
            exchange_plain(&ready, request);
        }
        let log = stop(serving);
        for line in ["without it; add --tls", "speaks HTTP", "speaks STOMP", "speaks MQTT"] {
            assert_eq!(log.matches(line).count(), 1, "{log}");
        }
    }
}
