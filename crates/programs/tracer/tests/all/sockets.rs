//! Tests connections as the program and the caller see them.

use tracer::{ConnectError, ConnectionId, Input, Output};

use crate::harness::Run;

/// Starts a function, and returns the connection that it opens to port 7.
fn connecting(function: &str, expected_host: &str) -> (Run, ConnectionId) {
    let mut run = Run::start(function, 1);
    run.until(1).unwrap();
    let [Output::Connect { id, host, port: 7 }] = &std::mem::take(&mut run.outputs)[..] else {
        panic!("no connection")
    };
    assert_eq!(host, expected_host);
    (run, *id)
}

fn request_ended_by(end: fn(ConnectionId) -> Input) -> (Run, ConnectionId) {
    let (mut run, id) = connecting("request", "db.example.org");
    run.input_at(2, Input::Connected(id));
    run.input_at(3, Input::Received(id, b"pong".to_vec()));
    run.input_at(3, end(id));
    (run, id)
}

#[test]
fn a_program_reads_the_response_and_the_end_of_the_stream_after_its_half_close() {
    let (mut run, id) = request_ended_by(Input::PeerClosed);
    assert_eq!(run.finish(), "pong end\n");
    assert_eq!(run.outputs, [Output::Wrote(id, b"ping".to_vec()), Output::HalfClosed(id), Output::Closed(id)]);
}

#[test]
fn a_reset_differs_from_a_close() {
    assert_eq!(request_ended_by(Input::Reset).0.finish(), "pong Connection reset by peer\n");
}

#[test]
fn a_blocking_connect_returns_the_callers_error() {
    let (mut run, id) = connecting("request", "db.example.org");
    run.input_at(2, Input::ConnectFailed(id, ConnectError::TimedOut));
    assert_eq!(run.finish(), "Connection timed out\n");
}

#[test]
fn a_nonblocking_connect_reports_its_failure_through_so_error() {
    let (mut run, id) = connecting("nonblocking", "listed");
    run.input_at(3, Input::ConnectFailed(id, ConnectError::Refused));
    assert_eq!(run.finish(), "1 0, 111 at 3, 0 at 3\n");
}

#[test]
fn a_socket_is_writable_only_while_it_is_connected_and_the_caller_takes_its_bytes() {
    let (mut run, id) = connecting("nonblocking", "listed");
    run.input_at(3, Input::Connected(id));
    run.input_at(8, Input::Taken(id, 1));
    assert_eq!(run.finish(), "1 0, 0 at 3, 262144 at 8\n");
}

#[test]
fn each_query_over_udp_gets_a_datagram_from_the_name_server() {
    let mut run = Run::start("udp_queries", 1);
    assert_eq!((&*run.finish(), &run.outputs[..]), ("36 10.77 20 0 0\n", &[][..]));
}
