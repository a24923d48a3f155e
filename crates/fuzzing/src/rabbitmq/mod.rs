//! Fuzzes the parser of HTTP requests, and RabbitMQ's management API without a running node.

use std::rc::Rc;
use std::time::Duration;

use amqp::v091::{AccessControl, Connection, Exception, Output, ServerConfig};
use bytes::Bytes;
use http1::{Parsed, Parser, Request};
use rabbitmq_management::{Action, NodeStatus, Session, Statistics, View, handle};
use rabbitmq_metadata::{Command, Metadata, Queue, User};

/// The header with `guest:guest`.
const AUTHORIZATION: (&str, &str) = ("Authorization", "Basic Z3Vlc3Q6Z3Vlc3Q=");

/// Handles the input as the bytes of a connection, and also as `METHOD TARGET BODY`, since few mutations keep a
/// request's length and password.
///
/// # Panics
/// If the parser or a handler panics, or a change leaves metadata that cannot be stored.
pub fn management_requests(input: &[u8]) {
    let mut parser = Parser::default();
    for piece in input.chunks(64) {
        parser.push(piece);
        while let Parsed::Request(request) = parser.next_request() {
            respond(&request, &parser.headers);
        }
    }
    if let [method, target, body] = input.splitn(3, |byte| *byte == b' ').collect::<Vec<_>>()[..] {
        let [method, target] = [method, target].map(|text| String::from_utf8_lossy(text).into_owned());
        let headers = [(AUTHORIZATION.0.to_owned(), Bytes::from_static(AUTHORIZATION.1.as_bytes()))];
        respond(&Request { method, target, body: body.to_vec(), keeps_alive: true }, &headers);
    }
}

fn respond(request: &Request, headers: &[(String, Bytes)]) {
    let (mut metadata, users) = (Metadata::new(), [User::administrator("guest", "guest")]);
    let queue = Queue { vhost: "/".into(), name: "q".into(), members: vec![1], ..Queue::default() };
    metadata.apply(1, Command::DeclareQueue(queue));
    let view = View {
        metadata: &metadata,
        accounts: metadata.accounts(&users),
        root_vhost: Some("/"),
        version: rabbitmq_definitions::Version::V4_2,
        default_queue_type: rabbitmq_definitions::Kind::Classic,
        id: 1,
        nodes: vec![NodeStatus { id: 1, is_running: true, ..NodeStatus::default() }],
        ports: Default::default(),
        statistics: Some(&Statistics::default()),
    };
    match handle(&view, request, headers) {
        Action::Respond(response) | Action::Import(_, response) => drop(response.encode(Some(request))),
        Action::CollectStatistics => panic!("the view has statistics"),
        Action::Change(commands, _) => {
            commands.into_iter().zip(2..).for_each(|(command, index)| drop(metadata.apply(index, command)));
            assert_eq!(Metadata::restore(metadata.snapshot()).as_ref(), Ok(&metadata));
        }
        Action::Connect(session) => connect(*session),
    }
}

struct AllowAll;

impl AccessControl for AllowAll {
    fn log_in(&self, _: &str, _: Option<(&[u8], &[u8])>) -> Option<String> {
        Some("guest".into())
    }

    fn open(&self, _: &str, _: &str) -> Result<(), Exception> {
        Ok(())
    }
}

/// Runs a session up to its first method on the channel, which must be encodable.
fn connect(mut session: Session) {
    let mut server = Connection::new(Rc::new(ServerConfig::default()), Duration::ZERO);
    while let (frames, None) = session.poll()
        && !frames.is_empty()
    {
        frames.iter().for_each(|frame| server.on_bytes_with(frame, Duration::ZERO, &AllowAll));
        for output in server.take_outputs() {
            if let Output::Send(frame) = output {
                session.on_frame(&frame);
            }
        }
    }
}

const REQUESTS: [(&str, &str); 13] = [
    ("overview", "GET /api/overview?columns=object_totals.queues,node "),
    ("queues", "GET /api/queues/%2F?page=1&page_size=2&name=q&use_regex=true&sort=arguments.x "),
    ("health", "GET /api/health/checks/protocol-listener/amqp,http "),
    ("queue", r#"PUT /api/queues/%2F/a {"durable":true,"arguments":{"x-max-length":1,"a":[{"b":0.5}]}}"#),
    ("exchange", r#"PUT /api/exchanges/%2F/x {"type":"topic","internal":"false"}"#),
    ("bind", r#"POST /api/bindings/%2F/e/amq.topic/q/q {"routing_key":"a.*","arguments":{"k":"v"}}"#),
    ("unbind", "DELETE /api/bindings/%2F/e/amq.default/q/q/q "),
    ("get", r#"POST /api/queues/%2F/q/get {"count":2,"ackmode":"ack_requeue_true","encoding":"auto","truncate":1}"#),
    (
        "publish",
        r#"POST /api/exchanges/%2F/amq.topic/publish {"routing_key":"k","payload":"AA==","payload_encoding":"base64",
        "properties":{"priority":1,"message_id":"m","headers":{"h":true}}}"#,
    ),
    ("policy", r#"PUT /api/policies/%2F/p {"pattern":"^(?!amq).*","definition":{"max-length":5},"priority":1}"#),
    ("user", r#"PUT /api/users/u {"password_hash":"kI3GCqW5JLMJa4iX1lo7","tags":"management"}"#),
    ("permission", r#"PUT /api/permissions/%2F/guest {"configure":"^a\\.","write":".*","read":""}"#),
    (
        "definitions",
        r#"POST /api/definitions {"vhosts":[{"name":"v"}],"queues":[{"vhost":"v","name":"q","durable":true}]}"#,
    ),
];

pub(crate) fn seeds() -> Vec<(String, Bytes)> {
    let head = |line: &str| format!("{line} HTTP/1.1\r\n{}: {}\r\n", AUTHORIZATION.0, AUTHORIZATION.1);
    let chunked =
        head("PUT /api/vhosts/v") + "Transfer-Encoding: chunked\r\n\r\n1\r\n{\r\n1;e\r\n}\r\n0\r\nA: b\r\n\r\n";
    let pipelined =
        head("POST /api/definitions") + "Content-Length: 2\r\n\r\n{}" + &head("GET /api/definitions") + "\r\n";
    let short = REQUESTS.map(|(name, text)| (name.to_owned(), Bytes::from_static(text.as_bytes())));
    short.into_iter().chain([("chunked".into(), chunked.into()), ("pipelined".into(), pipelined.into())]).collect()
}
