mod refusals;

use formats::bson;
use host::Entropy;

use super::sql::{Dialect, statements};
use super::{Kind, Level, Reader, Step, StepReader, Store, requests};

/// The bytes of one direction, and whether the program sends them.
type Turn = (bool, Vec<u8>);

struct Conversation {
    kind: Kind,
    is_accepted: bool,
    turns: Vec<Turn>,
    steps: &'static [&'static str],
}

impl Conversation {
    /// The client's and the server's turns alternate.
    fn new(kind: Kind, is_accepted: bool, turns: &[&[u8]], steps: &'static [&'static str]) -> Conversation {
        let turns = turns.iter().enumerate().map(|(index, it)| ((index % 2 == 0) != is_accepted, it.to_vec()));
        Conversation { kind, is_accepted, turns: turns.collect(), steps }
    }

    fn read(&self, piece: &mut dyn FnMut() -> usize) -> Vec<Step> {
        let (mut reader, mut steps) = (Reader::new(Some(self.kind), "p", self.is_accepted), Vec::new());
        for (is_sent, bytes) in &self.turns {
            let mut rest = &bytes[..];
            while !rest.is_empty() {
                steps.extend(reader.read(rest.split_off(..piece().min(rest.len())).unwrap(), *is_sent));
            }
        }
        steps
    }
}

fn describe(step: &Step) -> String {
    let covers: String = step.covers.iter().map(|cover| format!(" {:?}", cover.indexes)).collect();
    format!("{:?} {}{covers} {}", step.role, step.name, step.detail).trim_end().to_owned()
}

/// Frames messages whose first byte is their type.
fn postgres(messages: &[&str]) -> Vec<u8> {
    let frame = |it: &[u8]| [&it[..1], &(it.len() as u32 + 3).to_be_bytes(), &it[1..]].concat();
    messages.iter().flat_map(|it| frame(it.as_bytes())).collect()
}

fn mysql(sequence: u8, payload: &[u8]) -> Vec<u8> {
    [&[payload.len() as u8, 0, 0, sequence], payload].concat()
}

fn mongodb(id: u32, responds_to: u32, json: &str) -> Vec<u8> {
    let body = bson::encode(&serde_json::from_str(json).unwrap()).unwrap();
    let header = [body.len() as u32 + 21, id, responds_to, 2013, 0].map(u32::to_le_bytes).concat();
    [header, vec![0], body].concat()
}

fn with_body(first_line: &str, body: &str) -> Vec<u8> {
    format!("{first_line}\r\nContent-Length: {}\r\n\r\n{body}", body.len()).into_bytes()
}

fn bulk() -> Vec<u8> {
    with_body(
        "POST /orders/_bulk HTTP/1.1",
        "{\"index\":{}}\n{\"id\":1}\n{\"delete\":{}}\n{\"index\":{}}\n{\"id\":2}\n",
    )
}

/// The last action has failed.
fn bulk_response() -> Vec<u8> {
    with_body(
        "HTTP/1.1 200 OK",
        r#"{"items":[{"index":{}},{"delete":{}},{"index":{"status":400,"error":{"type":"parse"}}}]}"#,
    )
}

/// Two calls of gRPC, of which the second fails. Its headers come from the dynamic table.
fn grpc() -> [Vec<u8>; 2] {
    let frame = |kind: u8, flags, stream, payload: &[u8]| {
        [&[0, 0, payload.len() as u8, kind, flags, 0, 0, 0, stream], payload].concat()
    };
    let mut encoders = [loona_hpack::Encoder::new(), loona_hpack::Encoder::new()];
    let mut headers = |side: usize, flags, stream, pairs: &[(&str, &str)]| {
        frame(1, flags, stream, &encoders[side].encode(pairs.iter().map(|it| (it.0.as_bytes(), it.1.as_bytes()))))
    };
    let request = [(":method", "POST"), (":path", "/shop.v1.Orders/Place"), ("content-type", "application/grpc")];
    let (mut client, mut server) = (super::http2::PREFACE.to_vec(), frame(4, 0, 0, &[]));
    for (stream, status) in [(1, "0"), (3, "14")] {
        client.extend(
            [headers(0, 4, stream, &request), frame(0, 0, stream, b"\0\0\0"), frame(0, 9, stream, b"\x01\0\x03o-1\0")]
                .concat(),
        );
        server.extend(
            [headers(1, 4, stream, &[(":status", "200")]), headers(1, 5, stream, &[("grpc-status", status)])].concat(),
        );
    }
    [client, server]
}

fn conversations() -> Vec<Conversation> {
    let postgres: &[&[u8]] = &[
        b"\0\0\0\x08\x04\xd2\x16\x2f",
        b"N",
        b"\0\0\0\x09\0\x03\0\0\0",
        &postgres(&["ZI"]),
        &postgres(&["QBEGIN; select * from outbox; COMMIT; BEGIN\0"]),
        &postgres(&["CBEGIN\0", "CSELECT 0\0", "CCOMMIT\0", "CBEGIN\0", "ZT"]),
        &postgres(&["Ps\0insert into orders values ($1)\0", "B\0s\0\0\0\0\x01\0\0\0\x03o-1", "E\0", "E\0", "S"]),
        &postgres(&["1", "2", "CINSERT 0 1\0", "EMduplicate\0\0", "ZE"]),
        &postgres(&["QCOMMIT\0"]),
        &postgres(&["CROLLBACK\0", "ZI"]),
    ];
    let mysql: &[&[u8]] = &[
        &[mysql(1, &[0, 2]), mysql(0, b"\x03SET autocommit=0")].concat(),
        &mysql(1, &[0; 7]),
        &mysql(0, b"\x16UPDATE `outbox` SET a = ?"),
        &mysql(1, &[0, 7, 0, 0, 0]),
        &mysql(0, b"\x17\x07\0\0\0o-1"),
        &mysql(1, &[0, 1, 0, 1, 0, 0, 0]),
        &mysql(0, b"\x03COMMIT"),
        &mysql(1, b"\xff\0\0#40001deadlock"),
    ];
    let redis: &[&[u8]] = &[
        b"*2\r\n$4\r\nMGET\r\n$1\r\na\r\n*1\r\n$5\r\nMULTI\r\n*2\r\n$4\r\nincr\r\n$6\r\nlock:x\r\n*1\r\n$4\r\nEXEC\r\n",
        b"*1\r\n$2\r\n\r\n\r\n+OK\r\n+QUEUED\r\n*-1\r\n",
    ];
    let mongodb: &[&[u8]] = &[
        &[mongodb(1, 0, r#"{"ping":1}"#), mongodb(2, 0, r#"{"insert":"orders"}"#)].concat(),
        &[mongodb(8, 1, r#"{"ok":1}"#), mongodb(9, 2, r#"{"writeErrors":[{"errmsg":"E11000"}]}"#)].concat(),
    ];
    let http: &[&[u8]] = &[
        b"HEAD /a?b HTTP/1.1\r\n\r\nPOST /v1/o-1 HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n",
        b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nHTTP/1.1 100 C\r\n\r\nHTTP/1.1 503 S\r\nContent-Length: 1\r\n\r\nx",
    ];
    let smtp: &[&[u8]] = &[b"DATA\r\n", b"354 go\r\n", b"a\r\n..\r\n.\r\n", b"250 OK\r\n"];
    vec![
        Conversation::new(
            Kind::Postgres(Level::default()),
            false,
            postgres,
            &[
                "Read SELECT outbox to p",
                "Response response to SELECT outbox to p 1..=1 0 rows",
                "Write INSERT orders to p in a transaction",
                "Write INSERT orders to p in a transaction",
                "Response response to INSERT orders to p 2..=2",
                "Error response to INSERT orders to p 3..=3 duplicate",
                "Commit COMMIT to p (INSERT orders) 2..=3",
                "Error response to COMMIT to p (INSERT orders) 4..=4 rolled back",
            ],
        ),
        Conversation::new(
            Kind::MySql,
            false,
            mysql,
            &[
                "Write UPDATE outbox to p in a transaction",
                "Response response to UPDATE outbox to p 1..=1",
                "Commit COMMIT to p (UPDATE outbox) 1..=1",
                "Error response to COMMIT to p (UPDATE outbox) 2..=2 deadlock",
            ],
        ),
        Conversation::new(
            Kind::Redis,
            false,
            redis,
            &[
                "Read MGET a to p",
                "Write INCR lock:* to p in a transaction",
                "Commit EXEC to p (INCR lock:*) 2..=2",
                "Response response to MGET a to p 1..=1",
                "Response response to INCR lock:* to p 2..=2",
                "Error response to EXEC to p (INCR lock:*) 3..=3 a watched key has changed",
            ],
        ),
        Conversation::new(
            Kind::MongoDb,
            false,
            mongodb,
            &["Write insert orders to p", "Error response to insert orders to p 1..=1 E11000"],
        ),
        Conversation::new(
            Kind::Http,
            false,
            http,
            &[
                "Read HEAD /a to p",
                "Write POST /v1/* to p",
                "Response response to HEAD /a to p 1..=1 status 200",
                "Error response to POST /v1/* to p 2..=2 status 503",
            ],
        ),
        Conversation::new(
            Kind::Http,
            true,
            http,
            &[
                "Input HEAD /a from p",
                "Input POST /v1/* from p",
                "Acknowledge response to p 1..=1 status 200",
                "Reject response to p 2..=2 status 503",
            ],
        ),
        Conversation::new(
            Kind::Http2,
            false,
            &grpc().each_ref().map(Vec::as_slice),
            &[
                "Write Orders/Place to p",
                "Write Orders/Place to p",
                "Response response to Orders/Place to p 1..=1 gRPC status 0",
                "Error response to Orders/Place to p 3..=3 gRPC status 14",
            ],
        ),
        Conversation::new(
            Kind::Http2,
            true,
            &grpc().each_ref().map(Vec::as_slice),
            &[
                "Input Orders/Place from p",
                "Input Orders/Place from p",
                "Acknowledge response to p 1..=1 gRPC status 0",
                "Reject response to p 3..=3 gRPC status 14",
            ],
        ),
        Conversation::new(
            Kind::Store(Store::OpenSearch),
            false,
            &[&with_body("GET / HTTP/1.1", ""), &with_body("HTTP/1.1 200 OK", "{}"), &bulk(), &bulk_response()],
            &[
                "Write bulk orders to p",
                "Response response to bulk orders to p 1..=1 2..=2",
                "Error response to bulk orders to p 3..=3 parse",
            ],
        ),
        Conversation::new(
            Kind::Store(Store::ClickHouse),
            false,
            &[
                &with_body("POST / HTTP/1.1", "select name from system.columns"),
                &with_body("HTTP/1.1 200 OK", "id"),
                &with_body("POST /?query=INSERT+INTO%20shop.orders+FORMAT+JSONEachRow HTTP/1.1", "{}\n{}"),
                &with_body("HTTP/1.1 500 Internal Server Error", "Code: 252"),
            ],
            &["Write INSERT orders to p", "Error response to INSERT orders to p 1..=3 status 500"],
        ),
        Conversation::new(Kind::Smtp, false, smtp, &["Write mail to p", "Response response to mail to p 1..=1"]),
    ]
}

#[test]
fn a_conversation_has_the_same_steps_however_its_bytes_are_split() {
    let mut entropy = Entropy::new(1, &["splits"]);
    for conversation in conversations() {
        let whole = conversation.read(&mut || usize::MAX);
        assert_eq!(whole.iter().map(describe).collect::<Vec<_>>(), conversation.steps);
        for longest in 1..40 {
            assert_eq!(conversation.read(&mut || 1 + entropy.below(longest) as usize), whole);
        }
    }
}

#[test]
fn mutated_and_random_bytes_give_printable_names_and_never_panic() {
    let mut entropy = Entropy::new(1, &["mutations"]);
    for round in 0..200 {
        for mut conversation in conversations() {
            let ppm = if round % 10 == 0 { 1_000_000 } else { 20_000 };
            for byte in conversation.turns.iter_mut().flat_map(|(_, bytes)| bytes) {
                *byte = if entropy.chance(ppm) { entropy.below(256) as u8 } else { *byte };
            }
            let steps = conversation.read(&mut || 1 + entropy.below(100) as usize);
            assert!(steps.iter().all(|step| !step.name.as_str().contains(char::is_control)));
        }
    }
}

#[test]
fn a_statement_is_named_by_its_verb_and_its_table() {
    for (text, name) in [
        ("/* ; */ DELETE FROM ONLY public.\"Outbox\" WHERE a = ';'", "DELETE outbox to p"),
        ("with a as (select 1 from b for update skip locked) update outbox set c = $x$;$x$", "UPDATE outbox to p"),
        ("select extract(epoch from at) from orders", "SELECT orders to p"),
        ("select pg_advisory_lock(1)", "SELECT pg_advisory_lock to p"),
        ("select 1; select version(); select a from pg_catalog.pg_type; rollback to savepoint a; commit", ""),
    ] {
        let (mut requests, all) = (requests::Requests::new("p"), statements(text.as_bytes(), Dialect::Postgres));
        let names: String =
            all.iter().filter_map(|it| it.step(&mut requests, &[])).map(|step| step.name.to_string()).collect();
        assert_eq!(names, name);
    }
}

#[test]
fn in_an_unknown_protocol_the_first_arrival_after_writes_is_their_response() {
    let mut reader = Reader::new(None, "p", false);
    let steps = [true, true, false, false].into_iter().flat_map(|is_sent| reader.read(b"\x01", is_sent));
    let expected = ["Write data to p", "Write data to p", "Response response to data to p 1..=2", "Input data from p"];
    assert_eq!(steps.map(|step| describe(&step)).collect::<Vec<_>>(), expected);
}

#[test]
fn a_function_that_may_write_gives_its_transaction_a_commit() {
    for (text, last) in [
        ("select * from place_order($1)", "COMMIT to p (SELECT place_order)"),
        ("select pg_catalog.pg_logical_emit_message(true, 'a', $1)", "COMMIT to p (SELECT pg_logical_emit_message)"),
        ("insert into orders values (1); select pg_notify('a', 'b')", "COMMIT to p (INSERT orders)"),
        ("select * from unnest($1)", "SELECT unnest to p"),
    ] {
        let (mut requests, all) =
            (requests::Requests::new("p"), statements(format!("begin; {text}; commit").as_bytes(), Dialect::Postgres));
        let steps: Vec<Step> = all.iter().filter_map(|it| it.step(&mut requests, &[])).collect();
        assert_eq!(steps.last().unwrap().name.as_str(), last);
    }
}
