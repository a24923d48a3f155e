//! Tests how the real host handles external clients, including misbehaving ones.

// The clients are plain sockets.
#![allow(clippy::disallowed_types, clippy::disallowed_methods)]

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use host::real::{Addresses, Limits, NodeExit, NodeOptions, NodeThread, SharedRecorder};
use host::{CloseReason, Host, LocalBoxFuture};
use trace::{EventKind, Mode, Name, StopReason};

use crate::conformance::{TempDir, free_port, real_options};
use crate::support::*;

/// A node that echoes frames on a real port.
struct EchoNode {
    thread: NodeThread,
    port: u16,
    recorder: SharedRecorder,
    _directory: TempDir,
}

impl EchoNode {
    fn start(name: &str, limits: Limits) -> EchoNode {
        let (directory, recorder, port) = (TempDir::new(name), SharedRecorder::new(Mode::None), free_port());
        let addresses = Addresses::from([(server(), ([127, 0, 0, 1], port).into())]);
        let options = NodeOptions { limits, ..real_options(&directory, addresses, &recorder) };
        let (ready, listening) = std::sync::mpsc::channel();
        let boot = move |host: Host| -> LocalBoxFuture<()> {
            Box::pin(async move {
                let listener = host.listen(PORT, FRAMING).await.unwrap();
                ready.send(()).unwrap();
                loop {
                    host.spawn("echo", echo(listener.accept().await));
                }
            })
        };
        let thread = NodeThread::start(options, boot).unwrap();
        listening.recv().unwrap();
        EchoNode { thread, port, recorder, _directory: directory }
    }

    fn connect(&self) -> TcpStream {
        let client = TcpStream::connect(("127.0.0.1", self.port)).unwrap();
        client.set_nodelay(true).unwrap();
        client.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        client
    }

    /// Stops the node, and asserts that it was still running.
    fn stop(self) {
        self.thread.stopper.stop();
        assert_eq!(self.thread.join(), NodeExit::Stopped);
    }
}

#[test]
fn real_node_responds_to_an_external_client_and_ends_when_stopped() {
    let node = EchoNode::start("client", Limits::default());
    let recorder = node.recorder.clone();
    let mut client = node.connect();
    let request = frame(b'a', 42, b"over a real socket");
    client.write_all(&request[..7]).unwrap();
    client.write_all(&request[7..]).unwrap();
    let mut response = vec![0; request.len()];
    client.read_exact(&mut response).unwrap();
    assert_eq!(response, frame(0, 42, b"over a real socket"));
    client.write_all(&[0, 0, 0, 1, 9]).unwrap(); // shorter than any frame: the connection is closed
    assert_eq!(client.read(&mut response).unwrap(), 0);
    node.stop();
    let mut events = Vec::new();
    recorder.take_events(&mut events);
    let response_label = events.iter().find_map(|event| match event.kind {
        EventKind::FrameSent(info) => Some((info.api.as_str(), info.correlation, info.response)),
        _ => None,
    });
    assert_eq!(response_label, Some(("Alpha", 42, true)));
    let is_bad_frame_close =
        |event: &trace::Event| matches!(event.kind, EventKind::ConnectionClosed { reason: CloseReason::BadFrame, .. });
    assert!(events.iter().any(is_bad_frame_close));
}

/// Sends a request, and returns whether the node responded rather than closed the connection.
fn gets_response(client: &mut TcpStream) -> bool {
    let request = frame(b'a', 1, b"are you there?");
    let mut response = vec![0; request.len()];
    client.write_all(&request).and_then(|()| client.read_exact(&mut response)).is_ok()
}

#[test]
fn connection_over_the_limit_is_closed_and_the_others_are_served() {
    let limits = Limits { connections: 2, ..Limits::default() };
    let node = EchoNode::start("many", limits);
    let (mut first, mut second) = (node.connect(), node.connect());
    assert!(gets_response(&mut first) && gets_response(&mut second));
    assert!(!gets_response(&mut node.connect()));
    assert!(gets_response(&mut first));
    drop(second);
    let wait_start = std::time::Instant::now();
    while !gets_response(&mut node.connect()) {
        assert!(wait_start.elapsed() < Duration::from_secs(60), "the closed connection's slot was never freed");
    }
    node.stop();
}

#[test]
fn idle_connection_is_closed_even_in_the_middle_of_a_frame() {
    let limits = Limits { idle: Duration::from_millis(200), ..Limits::default() };
    let node = EchoNode::start("idle", limits);
    let (mut silent, mut mid_frame) = (node.connect(), node.connect());
    assert!(gets_response(&mut silent));
    mid_frame.write_all(&frame(b'a', 1, b"whole")[..9]).unwrap();
    let mut byte = [0];
    assert_eq!(silent.read(&mut byte).unwrap(), 0);
    assert_eq!(mid_frame.read(&mut byte).unwrap(), 0);
    assert!(gets_response(&mut node.connect()));
    node.stop();
}

#[test]
#[ignore = "slow"]
fn client_that_never_reads_is_closed_after_the_idle_timeout() {
    let limits = Limits { idle: Duration::from_millis(500), ..Limits::default() };
    let node = EchoNode::start("unread", limits);
    let mut client = node.connect();
    let request = frame(b'a', 1, &vec![0; 1 << 20]);
    // The node stops reading once too many responses are queued, and eventually closes the connection.
    let refused = (0..10_000).find_map(|_| client.write_all(&request).err());
    assert!(refused.is_some(), "the node accepted gigabytes of requests");
    node.stop();
}

#[test]
fn panic_on_the_real_host_is_recorded_and_ends_the_node() {
    let (directory, recorder) = (TempDir::new("panic"), SharedRecorder::new(Mode::None));
    let options = real_options(&directory, Addresses::new(), &recorder);
    let boot = |host: Host| -> LocalBoxFuture<()> {
        Box::pin(async move {
            host.spawn("faulty", async { panic!("broken") });
            std::future::pending::<()>().await;
        })
    };
    let NodeExit::Panicked(message) = NodeThread::start(options, boot).unwrap().join() else {
        panic!("the node did not panic")
    };
    assert!(message.starts_with("broken at ") && message.contains("real.rs:"), "{message}");
    let mut events = Vec::new();
    recorder.take_events(&mut events);
    let kinds: Vec<_> = events.into_iter().map(|event| event.kind).collect();
    let panic_event = EventKind::NodePanicked { message: Name::new(&message) };
    let stopped = EventKind::NodeStopped { reason: StopReason::Panic };
    assert_eq!(kinds[1..], [panic_event, stopped]);
}
