//! Tests which requests a server can be made to refuse, and what both sides get then.

use std::io::Write;

use serde_json::{Value, json};

use super::*;
use crate::Refusal;

const PING_RESPONSE: &[u8] =
    b"HTTP/1.1 200 OK\r\nX-Elastic-Product: Elasticsearch\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n";

fn reader_after(kind: Kind, earlier: &[Turn]) -> Reader {
    let mut reader = Reader::new(Some(kind), "p", false);
    for (is_sent, bytes) in earlier {
        reader.read(bytes, *is_sent);
    }
    reader
}

/// Writes a request in two pieces, of which the reader must withhold the first.
fn refusals(mut reader: Reader, request: &[u8]) -> Vec<Refusal> {
    let (first, last) = request.split_at(request.len() - 1);
    reader.on_sent(&first.to_vec().into());
    let unsent = &request[first.len() - reader.unfinished_bytes()..];
    let is_refusable = reader.on_sent(&last.to_vec().into()).iter().any(|step| step.is_refusable);
    if is_refusable { reader.refusals(unsent) } else { Vec::new() }
}

/// The bytes that the program gets for the server's response, which arrives in two pieces.
fn rewritten(refusal: &mut Refusal, response: &[u8]) -> String {
    let (first, last) = response.split_at(response.len() / 2);
    let bytes = refusal.on_arrival(first).map(|done| [&done, last].concat()).or_else(|| refusal.on_arrival(last));
    String::from_utf8_lossy(&bytes.unwrap()).into_owned()
}

/// The head and the body of the response to a refused request.
fn refuse_http(store: Store, head: &str, body: &[u8]) -> (String, String) {
    let request = [format!("{head}\r\nContent-Length: {}\r\n\r\n", body.len()).as_bytes(), body].concat();
    let mut refusal = refusals(reader_after(Kind::Store(store), &[]), &request).remove(0);
    assert!(refusal.request.starts_with(b"GET /") && refusal.request.ends_with(b"\r\n\r\n"), "the server gets a ping");
    let response = rewritten(&mut refusal, PING_RESPONSE);
    let (head, body) = response.split_once("\r\n\r\n").unwrap();
    assert!(head.contains(&format!("Content-Length: {}", body.len())) && !head.contains("chunked"), "{head}");
    (head.to_owned(), body.to_owned())
}

fn gzip(plain: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(plain).unwrap();
    encoder.finish().unwrap()
}

#[test]
fn each_action_of_a_refused_bulk_request_gets_429_within_a_response_of_200() {
    let actions = b"{\"index\":{\"_id\":\"a\"}}\n{}\n{\"update\":{\"_id\":7}}\n{\"doc\":{}}\n{\"delete\":{\"_index\":\"old\",\"_id\":\"c\"}}\n";
    for (store, coding, body, error) in [
        (Store::OpenSearch, "identity", actions.to_vec(), "rejected_execution_exception"),
        (Store::Elasticsearch, "gzip", gzip(actions), "es_rejected_execution_exception"),
    ] {
        let (head, body) =
            refuse_http(store, &format!("POST /orders/_bulk HTTP/1.1\r\nContent-Encoding: {coding}"), &body);
        assert!(head.starts_with("HTTP/1.1 200") && head.contains("X-Elastic-Product"), "{head}");
        let response: Value = serde_json::from_str(&body).unwrap();
        assert_eq!(response["errors"], true);
        let results =
            ["index", "update", "delete"].iter().zip(response["items"].as_array().unwrap()).map(|(verb, item)| {
                json!([item[verb]["_index"], item[verb]["_id"], item[verb]["status"], item[verb]["error"]["type"]])
            });
        let expected = json!([["orders", "a", 429, error], ["orders", "7", 429, error], ["old", "c", 429, error]]);
        assert_eq!(Value::from_iter(results), expected);
    }
}

#[test]
fn any_other_write_to_a_search_engine_gets_429_as_a_whole() {
    for (line, error) in [
        ("DELETE /orders/_doc/1", "rejected_execution_exception"),
        ("POST /orders/_update/1", "rejected_execution_exception"),
        ("POST /orders/_delete_by_query", "circuit_breaking_exception"),
        ("POST /_bulk", "rejected_execution_exception"),
    ] {
        let (head, body) = refuse_http(Store::OpenSearch, &format!("{line} HTTP/1.1"), b"not JSON");
        assert!(head.starts_with("HTTP/1.1 429") && body.contains(error), "{line}: {body}");
    }
}

#[test]
fn an_insert_into_clickhouse_gets_error_252_in_every_format_and_compression() {
    let plain = b"INSERT INTO orders FORMAT Native\n\x01\x01\x02id\x06String\x03o-1";
    let mut lz4_frame = lz4::EncoderBuilder::new().build(Vec::new()).unwrap();
    lz4_frame.write_all(plain).unwrap();
    let block = lz4::block::compress(plain, None, false).unwrap();
    let sizes = [block.len() as u32 + 9, plain.len() as u32].map(u32::to_le_bytes).concat();
    for (target, coding, body) in [
        ("/", "identity", plain.to_vec()),
        ("/", "gzip", gzip(plain)),
        ("/", "zstd", zstd::encode_all(&plain[..], 1).unwrap()),
        ("/", "lz4", lz4_frame.finish().0),
        ("/?decompress=1", "identity", [&[0; 16][..], &[0x82], &sizes, &block].concat()),
        ("/?query=INSERT+INTO+orders+FORMAT+CSV", "identity", b"o-1,100\n".to_vec()),
        ("/?query=INSERT+INTO+orders+FORMAT+TSV", "br", b"\x8b\x01".to_vec()),
    ] {
        let head = format!("POST {target} HTTP/1.1\r\nContent-Encoding: {coding}");
        let (head, body) = refuse_http(Store::ClickHouse, &head, &body);
        assert!(head.contains("Exception-Code: 252") && body.contains("TOO_MANY_PARTS"), "{target} {coding}: {body}");
    }
}

#[test]
fn a_write_to_clickhouse_that_is_no_known_insert_gets_an_error_that_any_query_can() {
    for (coding, body) in [("identity", "ALTER TABLE orders DELETE WHERE id = 1"), ("br", "?")] {
        let head = format!("POST / HTTP/1.1\r\nContent-Encoding: {coding}");
        assert!(refuse_http(Store::ClickHouse, &head, body.as_bytes()).1.starts_with("Code: 202."));
    }
}

#[test]
fn a_request_whose_head_the_server_has_got_is_not_refused() {
    let search = || reader_after(Kind::Store(Store::OpenSearch), &[]);
    assert!(refusals(search(), &with_body("POST /_bulk HTTP/1.1\r\nExpect: 100-continue", "{}")).is_empty());
    let (mut reader, request) = (search(), bulk());
    for piece in [&request[..60], &request[60..]] {
        reader.on_sent(&piece.to_vec().into());
    }
    assert_eq!([&request[..], &request[60..]].map(|unsent| reader.refusals(unsent).len()), [1, 0]);
}

fn native_greetings() -> Vec<Turn> {
    vec![(true, b"\0\x06driver\x14\x0a\xc4\xa9\x03\0\x07default\0".to_vec()), (false, b"\0\x0aClickHouse".to_vec())]
}

fn native_query(statement: &str) -> Vec<u8> {
    [b"\x01\0\x01\0\0\x090.0.0.0:0\x01\0\0\x02\0", &[statement.len() as u8][..], statement.as_bytes(), b"\0"].concat()
}

#[test]
fn a_native_insert_has_a_step_for_its_statement_and_one_for_its_rows() {
    let mut reader = reader_after(Kind::Store(Store::ClickHouse), &native_greetings());
    let empty_block = b"\x02\0\x01\0\x02\xff\xff\xff\xff\0\0\0";
    let turns: [(bool, &[u8]); 9] = [
        (true, b"\0"),
        (true, b"\x04"),
        (false, b"\x04"),
        (true, &native_query("INSERT INTO shop.orders VALUES")),
        (true, empty_block),
        (false, b"\x01\0"),
        (true, b"\x02\0o-1"),
        (true, empty_block),
        (false, b"\x02\xf1\0\0\0\x0dDB::Exception\x06memory\0\0"),
    ];
    let steps = turns.into_iter().flat_map(|(is_sent, bytes)| reader.read(bytes, is_sent));
    let expected = [
        "Write INSERT orders to p",
        "Response response to INSERT orders to p 1..=1",
        "Write rows orders to p",
        "Write rows orders to p",
        "Error response to rows orders to p 3..=3 2..=2 memory",
    ];
    assert_eq!(steps.map(|step| describe(&step)).collect::<Vec<_>>(), expected);
}

#[test]
fn a_native_insert_gets_error_252_in_place_of_the_request_for_its_rows() {
    let mut reader = reader_after(Kind::Store(Store::ClickHouse), &native_greetings());
    let query = native_query("insert into orders values");
    assert!(reader.on_sent(&query.clone().into())[0].is_refusable);
    let mut refusal = reader.refusals(&query).remove(0);
    assert_eq!(refusal.request, native_query("SELECT * FROM system.odradek_refused"));
    let of_server = b"\x02\x3c\0\0\0\x0dDB::Exception\x08no table\x05stack\0";
    assert_eq!(refusal.on_arrival(&of_server[..of_server.len() - 1]), None);
    let response = refusal.on_arrival(b"\0").unwrap();
    assert!(response.starts_with(b"\x02\xfc\0\0\0\x0dDB::Exception") && response.ends_with(b"(TOO_MANY_PARTS)\0\0"));
}

#[test]
fn the_first_write_in_a_transaction_of_redis_is_refused() {
    let request = b"*1\r\n$5\r\nMULTI\r\n*2\r\n$4\r\nINCR\r\n$1\r\na\r\n*1\r\n$4\r\nEXEC\r\n";
    let mut reader = reader_after(Kind::Redis, &[]);
    assert!(reader.on_sent(&request.to_vec().into())[0].is_refusable);
    let mut refusal = reader.refusals(request).remove(0);
    let substitute = String::from_utf8_lossy(&refusal.request).into_owned();
    assert!(!substitute.contains("INCR") && substitute.ends_with("EXEC\r\n"), "{substitute}");
    let response = rewritten(&mut refusal, b"+OK\r\n-ERR unknown command 'odradek-refused'\r\n-EXECABORT\r\n");
    assert_eq!(response, "+OK\r\n-OOM command not allowed when used memory > 'maxmemory'.\r\n-EXECABORT\r\n");
}

#[test]
fn a_command_of_redis_that_is_written_in_pieces_is_refused() {
    assert_eq!(refusals(reader_after(Kind::Redis, &[]), b"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\nb\r\n").len(), 1);
}

#[test]
fn a_subscription_lacks_no_error_and_other_undecoded_bytes_do() {
    let cannot_fail = |bytes: &[u8]| reader_after(Kind::Redis, &[]).read(bytes, true)[0].cannot_fail;
    assert!(cannot_fail(b"*2\r\n$9\r\nSUBSCRIBE\r\n$1\r\na\r\n"));
    assert!(!cannot_fail(b"\x16\x03\x01"));
}

/// The SQLSTATEs that a statement can get after the earlier ones, on a connection with these parameters.
fn postgres_errors(parameters: &str, earlier: &str, statement: &str) -> String {
    let startup = [&(parameters.len() as u32 + 8).to_be_bytes(), b"\0\x03\0\0", parameters.as_bytes()].concat();
    let turns = [(true, startup), (true, postgres(&[&format!("Q{earlier}\0")]))];
    let reader = reader_after(Kind::Postgres(Level::default()), &turns);
    let response = postgres(&["ESERROR\0Modradek-deadlock\0\0", "ZE", "CROLLBACK\0", "ZI"]);
    let state = |mut refusal: Refusal| rewritten(&mut refusal, &response).split_once("\0C").unwrap().1[..5].to_owned();
    let states = refusals(reader, &postgres(&[&format!("Q{statement}\0")])).into_iter().map(state);
    states.collect::<Vec<_>>().join(" ")
}

#[test]
fn each_level_of_isolation_has_only_the_errors_that_postgres_gives_at_it() {
    for (statement, expected) in [
        ("select * from a", ["", "", ""]),
        ("select * from a for update skip locked", ["", "", ""]),
        ("select * from a for update", ["40P01", "40P01 40001", "40P01 40001"]),
        ("update a set b = 1", ["40P01", "40P01 40001", "40P01 40001"]),
        ("insert into a values (1) on conflict do nothing", ["40P01", "40P01 40001", "40P01 40001"]),
        ("insert into a values (1)", ["40P01", "40P01", "40P01 40001"]),
        ("commit", ["", "", "40001"]),
    ] {
        let errors = ["read committed", "repeatable read", "serializable"]
            .map(|level| postgres_errors("", &format!("begin isolation level {level}; delete from a"), statement));
        assert_eq!(errors, expected, "{statement}");
    }
}

#[test]
fn a_serialization_failure_follows_the_level_of_its_own_transaction() {
    const AT_START: &str = "options\0-c default_transaction_isolation=serializable\0\0";
    for (parameters, earlier, can_fail) in [
        ("", "begin isolation level serializable; select count(*) from a; commit; begin", false),
        ("", "begin; set transaction isolation level serializable", true),
        ("", "begin; set transaction isolation level serializable; rollback; begin", false),
        ("", "begin isolation level serializable; savepoint a; rollback to a", true),
        ("", "start transaction isolation level serializable; commit and chain; begin", true),
        ("", "set session characteristics as transaction isolation level serializable; begin; commit; begin", true),
        ("", "SET default_transaction_isolation TO 'serializable'; begin", true),
        ("", "set default_transaction_isolation = 'serializable'; discard all; begin", false),
        ("", "begin; set default_transaction_isolation = 'serializable'; rollback; begin", false),
        ("", "/* not serializable */ begin", false),
        ("application_name\0serializable\0\0", "begin", false),
        (AT_START, "begin", true),
        (AT_START, "begin isolation level read committed", false),
        (AT_START, "set default_transaction_isolation = 'read committed'; reset all; begin", true),
    ] {
        let errors = postgres_errors(parameters, &format!("{earlier}; delete from a"), "commit");
        assert_eq!(errors == "40001", can_fail, "{parameters} {earlier}");
    }
}

#[test]
fn a_write_to_mongodb_gets_an_error_that_aborts_its_transaction_if_it_has_one() {
    let session = r#""lsid":{"id":{"$uuid":"00112233-4455-6677-8899-aabbccddeeff"}},"txnNumber":{"$numberLong":"3"}"#;
    for (options, substitute, error) in [
        (String::new(), r#""ping":1"#.to_owned(), "ShutdownInProgress"),
        (format!(",{session}"), r#""ping":1"#.to_owned(), "RetryableWriteError"),
        (
            format!(r#",{session},"autocommit":false"#),
            format!(r#""abortTransaction":1,{session},"autocommit":false"#),
            "WriteConflict",
        ),
    ] {
        let request = mongodb(7, 0, &format!(r#"{{"insert":"orders"{options}}}"#));
        let mut refusal = refusals(reader_after(Kind::MongoDb, &[]), &request).remove(0);
        assert_eq!(refusal.request, mongodb(7, 0, &format!(r#"{{{substitute},"$db":"admin"}}"#)));
        assert!(rewritten(&mut refusal, &mongodb(8, 7, r#"{"ok":1}"#)).contains(error));
    }
}
