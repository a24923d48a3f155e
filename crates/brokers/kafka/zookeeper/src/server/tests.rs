use super::*;
use crate::txn::Origin;
use wire::jute::{Acl, Id, OpCode, Operation, OperationResult, Reply, Response, WatcherEvent, permission};

/// An arbitrary event, passed as the cause of every input.
const CAUSE: EventId = EventId(7);
const CLIENT_CONNECTION: ConnectionId = 1;

struct Fixture {
    server: Server,
    next_counter: u32,
}

impl Fixture {
    fn new() -> Fixture {
        let limits = SessionTimeoutLimits { min_timeout_ms: 4000, max_timeout_ms: 40_000 };
        Fixture { server: Server::new(1, limits, Tree::default(), 100), next_counter: 1 }
    }

    fn effects(&mut self) -> Vec<Effect> {
        self.server.take_effects().into_iter().map(|(_, effect)| effect).collect()
    }

    fn connect(&mut self, connection: ConnectionId, request: &ConnectRequest) -> Vec<Effect> {
        self.server.on_accepted(connection, Name::new("10.0.0.9"));
        self.server.on_frame(CAUSE, connection, request.encode(), 55);
        self.effects()
    }

    /// A server with one connected client, whose session id is 55.
    fn with_client() -> Fixture {
        let mut fixture = Fixture::new();
        let password = Bytes::from_static(&[0; 16]);
        let effects = fixture
            .connect(CLIENT_CONNECTION, &ConnectRequest { timeout: 6000, password, ..ConnectRequest::default() });
        let Effect::Submit { tag, session: 55, action } = effects[0].clone() else { panic!("{effects:?}") };
        fixture.deliver(55, tag, action);
        let replied = fixture.effects();
        let Effect::Send(CLIENT_CONNECTION, frame) = &replied[0] else { panic!("{replied:?}") };
        let response = ConnectResponse::decode(frame.clone()).unwrap();
        assert_eq!((response.session_id, response.timeout), (55, 6000));
        fixture
    }

    fn send(&mut self, xid: i32, request: Request) -> Vec<Effect> {
        self.server.on_frame(CAUSE, CLIENT_CONNECTION, jute::encode_request(xid, &request), 0);
        self.effects()
    }

    fn deliver(&mut self, session: u64, tag: u64, action: Action) {
        let zxid = Zxid::new(1, self.next_counter);
        self.next_counter += 1;
        self.server.deliver(CAUSE, zxid, &Txn { time: 0, session, origin: Origin { member: 1, tag }, action });
    }
}

fn create(path: &str) -> Request {
    Request::Write(Operation::Create { path: path.into(), data: None, acl: Acl::open(), flags: 0 })
}

fn get_data(path: &str, watch: bool) -> Request {
    Request::GetData { path: path.into(), watch }
}

/// The xids of the replies sent, with -1 for a watch event.
fn reply_xids(effects: &[Effect]) -> Vec<i32> {
    let xid = |effect: &Effect| match effect {
        Effect::Send(CLIENT_CONNECTION, frame) => match jute::decode_reply(frame.clone()).unwrap() {
            Reply::Event { .. } => Some(-1),
            Reply::Answer { header, .. } => Some(header.xid),
        },
        _ => None,
    };
    effects.iter().filter_map(xid).collect()
}

fn submitted(effects: &[Effect]) -> (u64, Action) {
    let submit = effects.iter().find_map(|effect| match effect {
        Effect::Submit { tag, action, .. } => Some((*tag, action.clone())),
        _ => None,
    });
    submit.expect("expected a Submit effect")
}

#[test]
fn a_read_waits_only_for_earlier_writes() {
    let mut fixture = Fixture::with_client();
    assert_eq!(reply_xids(&fixture.send(1, get_data("/", false))), [1]);
    let (first, create_a) = submitted(&fixture.send(2, create("/a")));
    assert!(reply_xids(&fixture.send(3, get_data("/a", false))).is_empty());
    let (second, create_b) = submitted(&fixture.send(4, create("/b")));
    assert!(reply_xids(&fixture.send(5, Request::Ping)).is_empty());
    fixture.deliver(55, first, create_a);
    assert_eq!(reply_xids(&fixture.effects()), [2, 3]);
    fixture.deliver(55, second, create_b);
    assert_eq!(reply_xids(&fixture.effects()), [4, -2]);
}

#[test]
fn a_watch_event_precedes_the_reply_that_shows_the_change() {
    let mut fixture = Fixture::with_client();
    let (tag, action) = submitted(&fixture.send(1, create("/a")));
    fixture.deliver(55, tag, action);
    fixture.send(2, get_data("/a", true));
    let set = Request::Write(Operation::SetData { path: "/a".into(), data: None, version: -1 });
    let (tag, action) = submitted(&fixture.send(3, set));
    fixture.send(4, get_data("/a", false));
    fixture.deliver(55, tag, action);
    assert_eq!(reply_xids(&fixture.effects()), [-1, 3, 4]);
}

#[test]
fn a_sync_reply_waits_for_earlier_requests() {
    let mut fixture = Fixture::with_client();
    let (write, action) = submitted(&fixture.send(1, create("/a")));
    let effects = fixture.send(2, Request::Sync { path: "/a".into() });
    let Effect::Sync { tag } = effects[0] else { panic!("{effects:?}") };
    fixture.server.on_synced(CAUSE, tag);
    assert!(reply_xids(&fixture.effects()).is_empty(), "the sync must wait for the earlier write");
    fixture.deliver(55, write, action);
    assert_eq!(reply_xids(&fixture.effects()), [1, 2]);
}

#[test]
fn a_client_with_a_newer_zxid_is_disconnected() {
    let mut fixture = Fixture::with_client();
    let request = ConnectRequest { last_zxid_seen: Zxid::new(1, 9).0 as i64, ..ConnectRequest::default() };
    assert_eq!(fixture.connect(2, &request), [Effect::Close(2)]);
}

#[test]
fn resuming_a_session_requires_its_password_and_revalidation() {
    let mut fixture = Fixture::with_client();
    let mut request =
        ConnectRequest { session_id: 55, password: Bytes::from_static(b"wrong"), ..ConnectRequest::default() };
    let refused = fixture.connect(2, &request);
    let Effect::Send(2, frame) = &refused[0] else { panic!("{refused:?}") };
    assert_eq!(ConnectResponse::decode(frame.clone()).unwrap().session_id, 0);
    request.password = Bytes::copy_from_slice(&password(55));
    let effects = fixture.connect(3, &request);
    let Effect::Revalidate { tag, session: 55 } = effects[0] else { panic!("{effects:?}") };
    fixture.server.on_revalidated(CAUSE, tag, 6000);
    let opened = fixture.effects();
    assert!(matches!(opened[0], Effect::Close(CLIENT_CONNECTION)), "the session has one connection: {opened:?}");
    assert!(
        matches!(&opened[1], Effect::Send(3, frame) if ConnectResponse::decode(frame.clone()).unwrap().session_id == 55)
    );
}

#[test]
fn an_expired_session_closes_its_connection() {
    let mut fixture = Fixture::with_client();
    let zxid = Zxid::new(1, 9);
    let origin = Origin { member: 0, tag: 0 };
    fixture.server.deliver(
        CAUSE,
        zxid,
        &Txn { time: 0, session: 55, origin, action: Action::CloseSession { expired: true } },
    );
    assert_eq!(fixture.effects(), [Effect::Close(CLIENT_CONNECTION)]);
}

#[test]
fn set_watches_fires_missed_events_and_registers_the_other_watches() {
    let mut fixture = Fixture::with_client();
    for path in ["/changed", "/same", "/parent", "/parent/child"] {
        let (tag, action) = submitted(&fixture.send(1, create(path)));
        fixture.deliver(55, tag, action);
    }
    fixture.effects();
    let paths = |paths: &[&str]| paths.iter().map(|path| (*path).to_owned()).collect::<Vec<_>>();
    // The session and the four creations have the zxids 1:1 to 1:5. The client has seen up to the creation of /same.
    let request = Request::SetWatches {
        relative_zxid: Zxid::new(1, 3).0 as i64,
        data: paths(&["/changed", "/gone"]),
        exist: paths(&["/same", "/nothing"]),
        child: paths(&["/parent", "/changed"]),
    };
    let sent = fixture.send(-8, request);
    let events = Fixture::events(&sent);
    assert_eq!(events, [(2, "/gone".into()), (1, "/same".into()), (4, "/parent".into())]);
    assert_eq!(fixture.server.watches.len(), 3, "/changed twice, /nothing once");
}

#[test]
fn invalid_requests_get_a_reply_and_a_bad_header_closes_the_connection() {
    let mut fixture = Fixture::with_client();
    let container = Request::Write(Operation::Create { path: "/c".into(), data: None, acl: Acl::open(), flags: 4 });
    assert_eq!(reply_xids(&fixture.send(1, container)), [1]);
    assert_eq!(reply_xids(&fixture.send(2, Request::SetAcl { path: "/".into(), acl: vec![], version: -1 })), [2]);
    fixture.server.on_frame(CAUSE, CLIENT_CONNECTION, Bytes::from_static(b"\0\0\0\x02xx"), 0);
    assert_eq!(fixture.effects(), [Effect::Close(CLIENT_CONNECTION)]);
}

#[test]
fn a_failed_multi_returns_per_operation_errors_as_in_zookeeper() {
    let mut fixture = Fixture::with_client();
    let operations = ["/a", "/zookeeper", "/b"];
    let operations =
        operations.map(|path| Operation::Create { path: path.into(), data: None, acl: Acl::open(), flags: 0 }).to_vec();
    let (tag, action) = submitted(&fixture.send(1, Request::Multi(operations)));
    fixture.deliver(55, tag, action);
    let results = Fixture::results(&fixture.effects());
    let codes = [0, ErrorCode::NodeExists.code(), ErrorCode::RuntimeInconsistency.code()];
    assert_eq!(results, codes.map(OperationResult::Error));
}

impl Fixture {
    /// Sends a request, delivers its transaction if it has one, and returns the resulting effects.
    fn round_trip(&mut self, request: Request) -> Vec<Effect> {
        let effects = self.send(1, request);
        let submit = effects.iter().find_map(|effect| match effect {
            Effect::Submit { tag, session, action } => Some((*tag, *session, action.clone())),
            _ => None,
        });
        let Some((tag, session, action)) = submit else { return effects };
        self.deliver(session, tag, action);
        self.effects()
    }

    /// Sends each request and asserts the error code of its reply.
    fn assert_error_codes(&mut self, cases: &[(Request, i32)]) {
        for (request, expected) in cases {
            let sent = self.round_trip(request.clone());
            let error = sent.iter().find_map(|effect| match effect {
                Effect::Send(CLIENT_CONNECTION, frame) => match jute::decode_reply(frame.clone()).unwrap() {
                    Reply::Answer { header, .. } => Some(header.error),
                    Reply::Event { .. } => None,
                },
                _ => None,
            });
            assert_eq!(error, Some(*expected), "{request:?}");
        }
    }

    fn events(sent: &[Effect]) -> Vec<(i32, String)> {
        let event = |effect: &Effect| match effect {
            Effect::Send(CLIENT_CONNECTION, frame) => match jute::decode_reply(frame.clone()).unwrap() {
                Reply::Event { event: WatcherEvent { event_type, path, .. }, .. } => Some((event_type, path)),
                Reply::Answer { .. } => None,
            },
            _ => None,
        };
        sent.iter().filter_map(event).collect()
    }

    fn results(sent: &[Effect]) -> Vec<OperationResult> {
        let Effect::Send(CLIENT_CONNECTION, frame) = &sent[0] else { panic!("{sent:?}") };
        let Reply::Answer { header, body } = jute::decode_reply(frame.clone()).unwrap() else {
            panic!("expected a reply")
        };
        assert_eq!(header.error, 0, "a multi reports errors per operation, not in the header");
        let Response::Multi(results) = Response::get(OpCode::Multi, body).unwrap() else {
            panic!("expected a multi response")
        };
        results
    }
}

fn acl(permissions: i32, scheme: &str, id: &str) -> Acl {
    Acl { permissions, id: Id { scheme: scheme.into(), id: id.into() } }
}

fn create_with(path: &str, acl: Vec<Acl>) -> Operation {
    Operation::Create { path: path.into(), data: None, acl, flags: 0 }
}

fn auth(scheme: &str) -> Request {
    Request::Auth { kind: 0, scheme: scheme.into(), auth: Some(Bytes::from_static(b"me:secret")) }
}

#[test]
fn acl_rejects_requests_until_the_connection_authenticates() {
    let mut fixture = Fixture::with_client();
    let path = || "/mine".to_owned();
    let get = get_data("/mine", false);
    let list = |watch| Request::GetChildren2 { path: path(), watch };
    let set = Request::Write(Operation::SetData { path: path(), data: None, version: -1 });
    let set_acl = |acl| Request::SetAcl { path: path(), acl, version: -1 };
    let get_acl = Request::GetAcl { path: path() };
    let owner_acl = vec![acl(permission::ALL, "digest", "me:n2uO7gCPjc2LrOtmYJVrrlGgYp8=")];
    let (no_auth, invalid) = (ErrorCode::NoAuth.code(), ErrorCode::InvalidAcl.code());
    fixture.assert_error_codes(&[
        (Request::Write(create_with("/mine", vec![])), invalid),
        (Request::Write(create_with("/mine", vec![acl(permission::ALL, "auth", "")])), invalid),
        (create("/mine"), 0),
        (set_acl(vec![acl(31, "nobody", "knows")]), invalid),
        (auth("digest"), 0),
        (set_acl(vec![acl(permission::ALL, "auth", "")]), 0),
        (get.clone(), 0),
        (get_acl.clone(), 0),
    ]);
    // Credentials belong to the connection, so they are lost on a reconnect.
    let password = Bytes::copy_from_slice(&password(55));
    let request = ConnectRequest { session_id: 55, password, ..ConnectRequest::default() };
    fixture.server.on_closed(CLIENT_CONNECTION);
    let effects = fixture.connect(CLIENT_CONNECTION, &request);
    let Effect::Revalidate { tag, .. } = effects[0] else { panic!("{effects:?}") };
    fixture.server.on_revalidated(CAUSE, tag, 6000);
    fixture.effects();
    fixture.assert_error_codes(&[
        (get.clone(), no_auth),
        (list(true), no_auth),
        (set.clone(), no_auth),
        (get_acl.clone(), no_auth),
        (set_acl(owner_acl.clone()), no_auth),
        (create("/mine/child"), no_auth),
        (Request::Write(Operation::Delete { path: "/mine/child".into(), version: -1 }), no_auth),
        (Request::Exists { path: path(), watch: false }, 0),
    ]);
    assert!(fixture.server.watches.is_empty(), "a rejected read must not set a watch");
    fixture.assert_error_codes(&[
        (auth("digest"), 0),
        (get, 0),
        (list(false), 0),
        (set, 0),
        (get_acl, 0),
        (create("/mine/child"), 0),
    ]);
}

#[test]
fn failed_authentication_returns_auth_failed_and_closes_the_connection() {
    let mut fixture = Fixture::with_client();
    let sent = fixture.send(-4, auth("kerberos"));
    let Effect::Send(CLIENT_CONNECTION, frame) = &sent[0] else { panic!("{sent:?}") };
    let Reply::Answer { header, .. } = jute::decode_reply(frame.clone()).unwrap() else { panic!("expected a reply") };
    assert_eq!((header.xid, header.error), (xid::AUTH, ErrorCode::AuthFailed.code()));
    assert_eq!(sent[1], Effect::Close(CLIENT_CONNECTION));
}

#[test]
fn requests_buffered_behind_a_failed_authentication_are_dropped() {
    let mut fixture = Fixture::new();
    let password = Bytes::from_static(&[0; 16]);
    let effects =
        fixture.connect(CLIENT_CONNECTION, &ConnectRequest { timeout: 6000, password, ..ConnectRequest::default() });
    let (tag, action) = submitted(&effects);
    assert!(fixture.send(-4, auth("kerberos")).is_empty(), "the session is not open yet");
    assert!(fixture.send(1, get_data("/", false)).is_empty());
    fixture.deliver(55, tag, action);
    assert_eq!(fixture.effects().last(), Some(&Effect::Close(CLIENT_CONNECTION)));
}

#[test]
fn a_multi_fails_at_its_first_invalid_operation() {
    let valid_create = |path: &str| create_with(path, Acl::open());
    let bad_acl = || create_with("/acl", vec![]);
    let bad_mode = || Operation::Create { path: "/mode".into(), data: None, acl: Acl::open(), flags: 9 };
    let container = || Operation::Create2 { path: "/container".into(), data: None, acl: Acl::open(), flags: 4 };
    let missing = || Operation::Check { path: "/none".into(), version: -1 };
    let cases: [(Vec<Operation>, Vec<i32>); 5] = [
        (vec![valid_create("/a"), bad_acl(), valid_create("/b")], vec![0, -114, -2]),
        (vec![missing(), bad_acl()], vec![-101, -2]),
        (vec![valid_create("/a"), bad_mode()], vec![0, -8]),
        (vec![container(), valid_create("/a")], vec![-6, -2]),
        (vec![valid_create("/a"), valid_create("/a")], vec![0, -110]),
    ];
    for (operations, codes) in cases {
        let mut fixture = Fixture::with_client();
        let results = Fixture::results(&fixture.round_trip(Request::Multi(operations.clone())));
        let expected: Vec<_> = codes.into_iter().map(OperationResult::Error).collect();
        assert_eq!(results, expected, "{operations:?}");
        assert_eq!(fixture.server.tree().stat("/a"), None, "all or nothing");
    }
    let mut fixture = Fixture::with_client();
    assert_eq!(Fixture::results(&fixture.round_trip(Request::Multi(vec![]))), []);
}

#[test]
fn an_added_watch_fires_until_it_is_removed() {
    let mut fixture = Fixture::with_client();
    let path = || "/a".to_owned();
    let add = |mode| Request::AddWatch { path: path(), mode };
    let removal = |kind| Request::RemoveWatches { path: path(), kind };
    let (no_watcher, bad_arguments) = (ErrorCode::NoWatcher.code(), ErrorCode::BadArguments.code());
    let check_for = |kind| Request::CheckWatches { path: path(), kind };
    fixture.assert_error_codes(&[
        (add(7), bad_arguments),
        (check_for(3), no_watcher),
        (add(1), 0),
        (check_for(3), 0),
        (check_for(9), bad_arguments),
    ]);
    for (created, event) in [("/a", 1), ("/a/b", 1)] {
        assert_eq!(Fixture::events(&fixture.round_trip(create(created))), [(event, created.to_owned())]);
    }
    fixture.assert_error_codes(&[(removal(2), no_watcher), (removal(3), 0), (removal(3), no_watcher)]);
    assert!(Fixture::events(&fixture.round_trip(create("/a/c"))).is_empty());
    let restored = Request::SetWatches2 {
        relative_zxid: 0,
        data: vec![],
        exist: vec![],
        child: vec![],
        persistent: vec![path()],
        recursive: vec![],
    };
    fixture.assert_error_codes(&[(restored, 0)]);
    assert_eq!(Fixture::events(&fixture.round_trip(create("/a/d"))), [(4, "/a".to_owned())]);
}

#[test]
fn a_four_letter_word_is_accepted_only_as_the_first_frame() {
    let mut fixture = Fixture::with_client();
    fixture.server.on_accepted(2, Name::new("10.0.0.9"));
    fixture.server.on_frame(CAUSE, 2, Bytes::from_static(b"ruok"), 0);
    assert_eq!(fixture.effects(), [Effect::FourLetterWord(2, "ruok"), Effect::Close(2)]);
    fixture.server.on_frame(CAUSE, CLIENT_CONNECTION, Bytes::from_static(b"ruok"), 0);
    assert_eq!(fixture.effects(), [Effect::Close(CLIENT_CONNECTION)]);
}

#[test]
fn connect_response_has_the_read_only_byte_only_if_the_request_does() {
    for read_only in [None, Some(false), Some(true)] {
        let mut fixture = Fixture::with_client();
        let password = Bytes::from_static(b"wrong");
        let refused = fixture.connect(2, &ConnectRequest { session_id: 55, password, read_only, ..Default::default() });
        let Effect::Send(2, frame) = &refused[0] else { panic!("{refused:?}") };
        let response = ConnectResponse::decode(frame.clone()).unwrap();
        assert_eq!(response.read_only, read_only.map(|_| false), "no member is read-only");
    }
}

#[test]
fn malformed_frames_affect_only_their_own_connection() {
    let with_length_prefix = |body: &[u8]| Bytes::from([&(body.len() as i32).to_be_bytes(), body].concat());
    let request = |operation: i32, body: &[u8]| {
        with_length_prefix(&[&1i32.to_be_bytes(), &operation.to_be_bytes()[..], body].concat())
    };
    let huge_length = i32::MAX.to_be_bytes();
    let fatal_frames = [
        with_length_prefix(b""),
        with_length_prefix(b"short"),
        Bytes::from_static(b"GET / HTTP/1.1"),
        with_length_prefix(&[0xff; 7]),
    ];
    let unimplemented = [16, 19, 20, 21, 22, 102, 107, -1, 0, -10, 9999, i32::MIN];
    let malformed = [
        request(1, b""),
        request(4, &huge_length),
        request(4, &[0xff; 4]),
        request(5, &[&[0, 0, 0, 2], &b"/a"[..], &huge_length, &[0; 4]].concat()),
        request(14, &[0xff; 3]),
        request(14, &[&4i32.to_be_bytes()[..], &[0; 5], b"\0\0\0\x02/a\x01"].concat()),
        request(101, &[&[0; 8][..], &huge_length].concat()),
        request(7, &[&b"\0\0\0\x02/a"[..], &(-7i32).to_be_bytes()].concat()),
    ];
    let mut fixture = Fixture::with_client();
    for (index, frame) in fatal_frames.into_iter().enumerate() {
        for opened in [false, true] {
            let connection = 10 + 2 * index as u64 + u64::from(opened);
            fixture.server.on_accepted(connection, Name::new("10.0.0.9"));
            if opened {
                fixture.server.on_frame(CAUSE, connection, ConnectRequest::default().encode(), connection);
                let (tag, action) = submitted(&fixture.effects());
                fixture.deliver(connection, tag, action);
                fixture.effects();
            }
            fixture.server.on_frame(CAUSE, connection, frame.clone(), 99);
            assert_eq!(fixture.effects(), [Effect::Close(connection)], "{frame:?}");
        }
    }
    let marshalling = malformed.map(|frame| (frame, ErrorCode::Marshalling));
    let unknown = unimplemented.map(|operation| (request(operation, b"anything"), ErrorCode::Unimplemented));
    for (frame, error) in marshalling.into_iter().chain(unknown) {
        fixture.server.on_frame(CAUSE, CLIENT_CONNECTION, frame.clone(), 0);
        let zxid = fixture.server.tree().last_zxid();
        assert_eq!(fixture.effects(), [Effect::Send(CLIENT_CONNECTION, replies::error(1, zxid, error))], "{frame:?}");
    }
    fixture.assert_error_codes(&[(get_data("/", false), 0)]);
}

#[test]
fn an_oversized_request_or_reply_closes_the_connection() {
    let mut fixture = Fixture::with_client();
    let max_length = jute::MAXIMUM_REQUEST;
    let frame_of_length = |length: usize| Bytes::from([&(length as i32).to_be_bytes()[..], &vec![7; length]].concat());
    let set = |length| Operation::SetData {
        path: "/zookeeper".into(),
        data: Some(Bytes::from(vec![7; length])),
        version: -1,
    };
    fixture.assert_error_codes(&[(Request::Write(set(max_length - 40)), 0), (get_data("/zookeeper", false), 0)]);
    for name in 0..40 {
        let path = format!("/zookeeper/{}{name}", "x".repeat(120_000));
        fixture.assert_error_codes(&[(create(&path), 0)]);
    }
    let list = Request::GetChildren { path: "/zookeeper".into(), watch: false };
    assert_eq!(fixture.send(1, list), [Effect::Close(CLIENT_CONNECTION)], "the reply exceeds the frame limit");
    fixture.server.on_accepted(2, Name::new("10.0.0.9"));
    fixture.server.on_frame(CAUSE, 2, frame_of_length(max_length + 1), 0);
    assert_eq!(fixture.effects(), [Effect::Close(2)]);
}
