//! Tests `odradek serve --user` with Kafka, and the log's lines about requests that are not served.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use bytes::Bytes;
use serde_json::Value;
use wire::kafka::messages::{MetadataRequest, SaslAuthenticateRequest, SaslHandshakeRequest};
use wire::kafka::{Request, RequestHeader, Response, StrBytes, decode_response, encode_request};

use crate::cli::serving::ServeProcess;
use crate::support::data_directory::stop;
use crate::support::{Folder, assert_contains, command};

const KRAFT: [&str; 4] = ["--controllers", "1", "--controller-port", "0"];
const USER: [&str; 2] = ["--user", "billing:hunter2"];

fn connect(ready: &Value, field: &str) -> TcpStream {
    let stream = TcpStream::connect(ready[field].as_str().unwrap()).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    stream
}

/// Sends version 1 of a request. Returns `None` if the connection is closed.
fn call(stream: &mut TcpStream, request: impl Into<Request>) -> Option<Response> {
    let request = request.into();
    stream.write_all(&encode_request(&RequestHeader::new(request.api(), 1, 7, None), &request).unwrap().join()).ok()?;
    let mut prefix = [0; 4];
    stream.read_exact(&mut prefix).ok()?;
    let mut body = vec![0; u32::from_be_bytes(prefix) as usize];
    stream.read_exact(&mut body).unwrap();
    Some(decode_response(request.api().key(), 1, Bytes::from([&prefix, &body[..]].concat())).unwrap().1)
}

/// Connects and sends the first token. Also returns the error code and the token of the response.
fn log_in(ready: &Value, mechanism: &'static str, token: &'static str) -> (TcpStream, i16, Vec<u8>) {
    let mut stream = connect(ready, "bootstrap");
    call(&mut stream, SaslHandshakeRequest::default().with_mechanism(StrBytes::from_static_str(mechanism))).unwrap();
    match call(&mut stream, SaslAuthenticateRequest::default().with_auth_bytes(token.into())) {
        Some(Response::SaslAuthenticate(response)) => (stream, response.error_code, response.auth_bytes.to_vec()),
        other => panic!("{other:?}"),
    }
}

fn is_served(mut stream: TcpStream) -> bool {
    call(&mut stream, MetadataRequest::default()).is_some()
}

#[test]
#[ignore = "slow"]
fn with_users_only_a_client_that_has_logged_in_to_a_broker_is_served() {
    let zookeeper = ["--zookeepers", "1", "--zookeeper-port", "0"];
    let mut challenges = Vec::new();
    for (options, metadata_nodes) in [(KRAFT, "controllers"), (zookeeper, "zookeeper")] {
        let folder = Folder::new("serving-sasl");
        let (serving, ready) = ServeProcess::start_one_broker(&folder, &[&options, &USER, &["--topic", "orders"]]);
        assert_eq!(ready["security_protocol"], "SASL_PLAINTEXT");
        assert!(!is_served(connect(&ready, "bootstrap")) && !is_served(connect(&ready, metadata_nodes)));
        for (token, error) in [("\0billing\0hunter2", 0), ("\0billing\0hunter3", 58)] {
            let (stream, code, _) = log_in(&ready, "PLAIN", token);
            assert_eq!((code, is_served(stream)), (error, error == 0));
        }
        challenges.push(log_in(&ready, "SCRAM-SHA-256", "n,,n=billing,r=a").2);
        let log = stop(serving);
        for line in ["Metadata before a SASL login", "only the brokers serve clients", "wrong password for the user"] {
            assert_eq!(log.matches(line).count(), 1, "{log}");
        }
        assert!(!log.contains("hunter"), "{log}");
    }
    assert_ne!(challenges[0], challenges[1], "nonces and salts must not repeat");
}

#[test]
#[ignore = "slow"]
fn the_size_limit_before_a_login_applies_to_the_declared_length_and_ends_with_the_login() {
    let folder = Folder::new("serving-sasl-limit");
    let (serving, ready) = ServeProcess::start_one_broker(&folder, &[&KRAFT, &USER]);
    let mut stream = connect(&ready, "bootstrap");
    stream.write_all(&600_000_u32.to_be_bytes()).unwrap();
    assert_eq!(stream.read(&mut [0]).unwrap(), 0);
    let large = SaslAuthenticateRequest::default().with_auth_bytes(vec![0; 600_000].into());
    assert!(call(&mut log_in(&ready, "PLAIN", "\0billing\0hunter2").0, large).is_some());
    let log = stop(serving);
    assert_contains(&log, &["over 524292 bytes", "re-authentication (KIP-368) is not served"]);
}

#[test]
#[ignore = "slow"]
fn without_users_a_login_and_a_request_that_is_not_served_each_get_a_line_with_the_remedy() {
    let folder = Folder::new("serving-sasl-without");
    let (serving, ready) = ServeProcess::start_one_broker(&folder, &[&KRAFT]);
    assert_eq!(log_in(&ready, "PLAIN", "\0billing\0hunter2").1, 34);
    let mut stream = connect(&ready, "bootstrap");
    stream.write_all(b"\0\0\0\x0a\0\x1d\0\x01\0\0\0\x07\xff\xff").unwrap();
    assert_eq!(stream.read(&mut [0]).unwrap(), 0);
    let log = stop(serving);
    let unserved = "DescribeAcls (API key 29) is not served; if Kafka serves it, use `odradek run --original`";
    assert!(log.contains("no user; add one with [[user]] or `serve --user`") && log.contains(unserved), "{log}");
}

#[test]
fn users_are_refused_with_a_single_node_and_without_a_mechanism_that_is_served() {
    let folder = Folder::new("serving-sasl-refused");
    for (options, error) in [
        (["--node", "broker-1", "--data", "data"], "cannot log in to each other"),
        (["--set", "sasl.enabled.mechanisms=GSSAPI", "--port", "0"], "has no mechanism that is served"),
    ] {
        let output = command(&folder.0, &[&["serve"][..], &USER, &options].concat()).output().unwrap();
        let text = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(2) && text.contains(error), "{text}");
    }
}
