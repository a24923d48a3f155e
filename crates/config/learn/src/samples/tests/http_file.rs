//! Tests the requests of `.http` files.

use super::{Uniqueness, body, keys, send};

const FORM: &str = "POST a\nContent-Type: application/x-www-form-urlencoded\n\n";

fn send_file(text: &str) -> Result<String, String> {
    send("a.http", &[("a.http", text), ("a.txt", "Hello {{name}}\n")], Uniqueness::None)
}

#[test]
fn a_body_is_built_according_to_its_content_type() {
    let query = r#"{"query":"query {shop{id}}","variables":{"a": 1}}"#;
    for (file, expected) in [
        (&*format!("{FORM}id=o-1\n&item=tea"), "id=o-1&item=tea"),
        (&format!("{FORM}id = o-{{n}} &\nitem = green tea%21 5%"), "id=o-7&item=green%20tea%21%205%25"),
        (
            "POST a\nContent-Type: multipart/form-data; boundary=B\n\n--B\nA: b\n\n< ./a.txt\n--B--\n",
            "--B\r\nA: b\r\n\r\nHello {{name}}\n\r\n--B--\r\n",
        ),
        ("POST a\nContent-Type: application/x-ndjson\n\n{\"a\": 1}\n", "{\"a\": 1}\n"),
        ("POST a\nX-REQUEST-TYPE: GraphQL\n\nquery {shop{id}}\n\n{\"a\": 1}", query),
        ("GRAPHQL a\n\nquery {shop{id}}\n\n{\"a\": 1}", query),
        (
            "POST a\n\n[{{$randomInt 0 5}}, {{$random.integer(7, 9)}}, \"{{$datetime iso8601}}\"]",
            "[1, 7, \"1970-01-01T00:00:00.000Z\"]",
        ),
        ("< {%\n  request.variables.set(\"item\", \"tea\")\n%}\nPOST a\n\n{{item}}\n  // a comment\n\n@a = b", "tea"),
    ] {
        let request = send_file(file).unwrap();
        assert_eq!(body(&request), expected);
        assert!(request.starts_with("POST / ") && !request.contains("X-REQUEST-TYPE"), "{request}");
    }
}

#[test]
fn a_url_continues_on_the_next_lines() {
    let request =
        send_file("POST http://a/o?\n    id=1&\n    back=http://b/x\n    &c=d#e HTTP/1.1\nA: 1\na: 2").unwrap();
    assert!(
        request.starts_with("POST /o?id=1&back=http://b/x&c=d HTTP/1.1\r\n") && request.contains("A: 1, 2\r\n"),
        "{request}"
    );
}

#[test]
fn private_and_shared_environments_are_merged() {
    let files = [
        ("a.http", "GET a/{{a}}/{{b}}/{{c}}"),
        (
            "http-client.env.json",
            r#"{"$shared": {"a": "shared", "b": "x"}, "dev": {"b": "dev", "c": ""}, "prod": {"a": "x"}}"#,
        ),
        ("http-client.private.env.json", r#"{"dev": {"c": "private"}}"#),
    ];
    assert!(send("a.http", &files, Uniqueness::None).unwrap().starts_with("GET /shared/dev/private "));
    let damaged = [files[0], (files[1].0, "{")];
    assert!(send("a.http", &damaged, Uniqueness::None).unwrap_err().contains("http-client.env.json is no JSON"));
}

#[test]
fn a_definition_after_a_body_is_a_variable() {
    let file = "# @name login\nPOST a\n\n{\"a\": 1}\n\n@token = {{login.response.body.token}}\n\n###\nGET a/{{token}}";
    let expected =
        ["method = 'POST'; url = 'http://a'; body = '{'a': 1}'", "method = 'GET'; url = 'http://a/{response1:token}'"];
    assert_eq!(keys(&["a.http#2"], file, Uniqueness::None).unwrap(), expected);
}

#[test]
fn a_part_that_is_not_understood_is_refused_by_name() {
    for (file, reason) in [
        ("GET a/{{$datetime iso8601 7 d}}", "{{$datetime iso8601 7 d}} is not supported"),
        ("GET a/{{$datetime 'YYYY'}}", "{{$datetime 'YYYY'}} is not supported"),
        ("GET a/{{$timestamp}}", "{{$timestamp}} is not supported"),
        ("GET a/{{$randomInt 5 5}}", "is not supported"),
        ("@a = 1\n< {% request.variables.set('a', Date.now()) %}\nGET a/{{a}}", "{{a}} is computed by a script"),
        ("@a = 1\nPOST a/{{a}}\n###\n@a = 2\nGET a", "@a has another value"),
        ("# @name b\nGET a\n###\nPOST a/{{b.response.body.$..id}}", "simple path"),
        ("# @name b\nGET a/{{b.response.body.id}}", "depends on itself"),
        ("WEBSOCKET ws://a", "`WEBSOCKET` is no method"),
        ("GET a\nAuthorization: Digest ann secret", "`Authorization: Digest`"),
        ("POST a\n\n<@latin1 a.txt", "`<@latin1`"),
        ("POST a\n{\"a\": 1}", "is no header"),
        (&format!("{FORM}a=1\nb=2"), "line 2 of the form"),
    ] {
        let error = send_file(file).unwrap_err();
        assert!(error.contains(reason), "{error}");
    }
}
