//! Tests the parts of a connection that the recorded conversations do not reach: content in both directions, and errors of the broker.

use std::time::Duration;

use bytes::Bytes;
use odradek_amqp::v091::{Content, Exception, Frame, Method, Output, Payload, Properties, ReplyCode, ServerConfig};

use crate::support::{Server, client_frames, conversations, decode};

/// A server with `frame_max` 8192 and channel 1 open.
fn connected(config: ServerConfig) -> Server {
    let (_, lines) = conversations().find(|(name, _)| *name == "open and close").unwrap();
    let mut server = Server::new(config);
    server.receive(&client_frames(&lines)[..5].concat());
    assert!(server.connection.is_open(1));
    server.sent.clear();
    server
}

fn publish(body: &[u8]) -> Vec<u8> {
    let method = Method::BasicPublish {
        ticket: 0,
        exchange: "".into(),
        routing_key: "mail".into(),
        mandatory: false,
        immediate: false,
    };
    let header =
        Payload::Header { class: 60, body_size: body.len() as u64, properties: Properties::default().encode() };
    let parts = body.chunks(3).map(|part| Payload::Body(Bytes::copy_from_slice(part)));
    [Payload::Method(method), header]
        .into_iter()
        .chain(parts)
        .flat_map(|payload| Frame { channel: 1, payload }.encode())
        .collect()
}

fn sent(server: &mut Server) -> Vec<Frame> {
    server.process_outputs();
    server.sent.drain(..).map(|(_, bytes)| decode(&bytes.unwrap())).collect()
}

#[test]
fn the_handshake_records_the_user_the_virtual_host_and_the_limits() {
    let server = connected(ServerConfig::default());
    let session = server.connection.session();
    assert_eq!((&*session.user, &*session.virtual_host, session.frame_max), ("guest", "/", 8192));
    assert!(session.has_capability("authentication_failure_close") && !session.has_capability("basic.nack"));
}

#[test]
fn body_frames_are_joined_into_one_command() {
    let mut server = connected(ServerConfig::default());
    server.connection.on_bytes(&publish(b"an order"), Duration::ZERO);
    let outputs = server.connection.take_outputs();
    let [Output::Command(1, command)] = &outputs[..] else { panic!("{outputs:?}") };
    assert_eq!(command.content.as_ref().unwrap().body, b"an order"[..]);
}

#[test]
fn a_message_above_the_limit_closes_only_its_channel() {
    let mut server = connected(ServerConfig { max_message_size: 7, ..ServerConfig::default() });
    server.receive(&publish(b"1234567"));
    assert_eq!(sent(&mut server), []);
    server.receive(&publish(b"12345678"));
    let reply_text = "PRECONDITION_FAILED - message size 8 is larger than configured max size 7".into();
    let close = Method::ChannelClose { reply_code: 406, reply_text, class_id: 60, method_id: 40 };
    assert_eq!(sent(&mut server), [Frame { channel: 1, payload: Payload::Method(close) }]);
    assert!(server.connection.is_open(0) && !server.connection.is_open(1));
}

#[test]
fn a_large_body_is_sent_in_frames_of_the_negotiated_size() {
    let mut server = connected(ServerConfig::default());
    let method = Method::BasicReturn {
        reply_code: 312,
        reply_text: "NO_ROUTE".into(),
        exchange: "".into(),
        routing_key: "mail".into(),
    };
    let content = Content { properties: Properties::default().encode(), body: vec![7; 20_000].into() };
    server.connection.send_content(1, method, &content);
    let sizes: Vec<usize> = sent(&mut server)[2..].iter().map(|frame| frame.encode().len()).collect();
    assert_eq!(sizes, [8192, 8192, 20_000 - 2 * 8184 + 8]);
}

#[test]
fn nothing_is_sent_on_a_channel_after_its_close_and_a_long_error_is_truncated() {
    let mut server = connected(ServerConfig::default());
    server.connection.fail(1, &Exception::new(ReplyCode::NotFound, "ü".repeat(200)), Duration::ZERO);
    server.connection.send(1, Method::BasicQosOk);
    let frames = sent(&mut server);
    let [Frame { channel: 1, payload: Payload::Method(Method::ChannelClose { reply_text, .. }) }] = &frames[..] else {
        panic!("{frames:?}")
    };
    assert_eq!(reply_text.len(), 254);
}

#[test]
fn a_closed_socket_closes_its_channels_once() {
    let mut server = connected(ServerConfig::default());
    server.connection.disconnect();
    server.connection.disconnect();
    assert_eq!(server.connection.take_outputs(), [Output::ChannelClosed(1), Output::Disconnect]);
    assert_eq!(server.connection.next_timer(), None);
}

#[test]
fn a_client_that_sends_heartbeats_stays_connected() {
    let (_, lines) = conversations().find(|(name, _)| *name == "missed heartbeats").unwrap();
    let mut server = Server::new(ServerConfig::default());
    server.receive(&client_frames(&lines).concat());
    for _ in 0..100 {
        server.wait(Duration::from_secs(3));
        server.receive(&Frame { channel: 0, payload: Payload::Heartbeat }.encode());
    }
    assert!(server.connection.is_open(0));
}

#[test]
fn a_deferred_close_is_a_command_and_gets_its_response_when_accepted() {
    let (_, lines) = conversations().find(|(name, _)| *name == "open and close").unwrap();
    let mut connection = Server::new(ServerConfig::default()).connection.with_deferred_closes();
    connection.on_bytes(&client_frames(&lines)[..5].concat(), Duration::ZERO);
    connection.take_outputs();
    let (reply_code, class_id, method_id) = (200, 0, 0);
    for (channel, close, response) in [
        (1, Method::ChannelClose { reply_code, reply_text: "".into(), class_id, method_id }, Method::ChannelCloseOk),
        (
            0,
            Method::ConnectionClose { reply_code, reply_text: "".into(), class_id, method_id },
            Method::ConnectionCloseOk,
        ),
    ] {
        connection.on_bytes(&Frame { channel, payload: Payload::Method(close.clone()) }.encode(), Duration::ZERO);
        assert!(
            matches!(&connection.take_outputs()[..], [Output::Command(on, it)] if *on == channel && it.method == close)
        );
        assert!(connection.is_open(channel));
        connection.accept_close(channel, Duration::ZERO);
        let response = Output::Send(Frame { channel, payload: Payload::Method(response) }.encode());
        assert_eq!(connection.take_outputs().last(), Some(&response));
        assert!(!connection.is_open(channel));
    }
}

#[test]
fn a_frame_max_of_4096_is_refused_with_the_minimum_unless_small_frames_are_allowed() {
    let (_, lines) = conversations().find(|(name, _)| *name == "frame_max too small").unwrap();
    let [mut current, mut earlier] = [(); 2].map(|()| Server::new(ServerConfig::default()));
    earlier.connection.allow_small_frames();
    for server in [&mut current, &mut earlier] {
        server.receive(&client_frames(&lines).concat());
    }
    let reason = format!("{:?}", current.connection.take_silent_close());
    assert!(reason.contains("frame_max = 4096 is lower than the minimum allowed value (8192)"), "{reason}");
    assert!(earlier.connection.take_silent_close().is_none());
    assert_eq!((earlier.connection.session().frame_max, earlier.connection.session().channel_max > 0), (4096, true));
}
