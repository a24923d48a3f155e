//! The client's side of a connection, against the server's side.

use std::time::Duration;

use bytes::Bytes;
use odradek_amqp::v091::{
    ClientConfig, ClientConnection, ClientOutput, CloseReply, Command, Content, Disconnect, MAX_FRAME_LENGTH, Method,
    Properties, ServerConfig, frame_label, frame_length,
};

use crate::support::Server;

struct Pair {
    client: ClientConnection,
    server: Server,
    /// The labels of the frames that the client sent.
    labels: Vec<&'static str>,
}

impl Pair {
    fn new(config: ClientConfig) -> Pair {
        Pair { client: ClientConnection::new(config), server: Server::new(ServerConfig::default()), labels: Vec::new() }
    }

    fn with_open_channel() -> Pair {
        let mut pair = Pair::new(ClientConfig::default());
        assert_eq!(pair.exchange(), [ClientOutput::Opened]);
        assert_eq!(pair.client.open_channel(), Some(1));
        pair.exchange();
        pair
    }

    /// Passes frames both ways until there are no more. Returns the client's other outputs.
    fn exchange(&mut self) -> Vec<ClientOutput> {
        let mut others = Vec::new();
        while let outputs = self.client.take_outputs()
            && !outputs.is_empty()
        {
            for output in outputs {
                match output {
                    ClientOutput::Send(frame) => {
                        assert_eq!(frame_length(&frame), Some(frame.len()));
                        self.labels.push(frame_label(&frame));
                        self.server.receive(&frame);
                    }
                    other => others.push(other),
                }
            }
            for frame in self.server.sent.drain(..).filter_map(|(_, frame)| frame) {
                self.client.on_bytes(&frame, Duration::ZERO);
            }
        }
        others
    }
}

#[test]
fn a_large_message_is_split_into_frames_and_confirmed() {
    let mut pair = Pair::with_open_channel();
    pair.client.send(1, Method::ConfirmSelect { nowait: true });
    let (exchange, routing_key) = ("".into(), "mail".into());
    let publish = Method::BasicPublish { ticket: 0, exchange, routing_key, mandatory: false, immediate: false };
    let content = Content { properties: Properties::default().encode(), body: Bytes::from(vec![7; 200_000]) };
    pair.client.send_content(1, publish, &content);
    let method = Method::BasicAck { delivery_tag: 1, multiple: false };
    assert_eq!(pair.exchange(), [ClientOutput::Command(1, Command { method, content: None })]);
    let expected = "protocol-header connection.start-ok connection.tune-ok connection.open channel.open confirm.select \
                    basic.publish content-header content-body content-body";
    assert_eq!(pair.labels.join(" "), expected);
}

#[test]
fn a_channel_error_has_the_servers_text_and_frees_the_number() {
    let mut pair = Pair::with_open_channel();
    pair.client.send(1, Method::BasicAck { delivery_tag: 7, multiple: false });
    let reply = CloseReply { code: 406, text: "PRECONDITION_FAILED - unknown delivery tag 7".into() };
    assert_eq!(pair.exchange(), [ClientOutput::ChannelClosed(1, Some(reply))]);
    assert_eq!(pair.client.open_channel(), Some(1));
}

#[test]
fn a_channel_that_both_sides_close_at_once_leaves_the_connection_open() {
    let mut pair = Pair::with_open_channel();
    pair.client.send(1, Method::BasicAck { delivery_tag: 7, multiple: false });
    pair.client.close_channel(1);
    assert_eq!(pair.exchange(), [ClientOutput::ChannelClosed(1, None)]);
    pair.client.close();
    assert_eq!(pair.exchange(), [ClientOutput::Disconnected(Disconnect::ByClient)]);
}

#[test]
fn a_wrong_password_ends_the_connection_with_403() {
    let outputs = Pair::new(ClientConfig { password: "wrong".into(), ..ClientConfig::default() }).exchange();
    assert!(matches!(&outputs[..], [ClientOutput::Disconnected(Disconnect::ByServer(reply))] if reply.code == 403));
}

#[test]
fn a_silent_server_is_detected_after_three_intervals() {
    let mut client = Pair::with_open_channel().client;
    let mut now = Duration::ZERO;
    while let Some(timer) = client.next_timer() {
        now = timer;
        client.on_timer(now);
    }
    assert_eq!(now, Duration::from_secs(180));
    assert_eq!(client.take_outputs().pop(), Some(ClientOutput::Disconnected(Disconnect::MissedHeartbeats)));
}

#[test]
fn a_server_of_another_protocol_is_a_protocol_error() {
    let mut client = ClientConnection::new(ClientConfig::default());
    client.on_bytes(b"HTTP/1.1 400 Bad Request\r\n", Duration::ZERO);
    assert!(matches!(client.take_outputs().pop(), Some(ClientOutput::Disconnected(Disconnect::Protocol(_)))));
}

#[test]
fn invalid_bytes_count_as_one_frame() {
    assert_eq!(frame_length(&[1, 0, 1, 0, 0, 0]), None);
    assert_eq!(frame_length(b"GET / HTTP/1.1"), Some(14));
    assert_eq!(frame_length(&[3, 0, 1, 0xff, 0xff, 0xff, 0xff, 9]), Some(8));
    assert_eq!(frame_length(&vec![0; 2 * MAX_FRAME_LENGTH]), Some(MAX_FRAME_LENGTH));
    assert_eq!(frame_label(&[1, 0, 1]), "invalid");
}
