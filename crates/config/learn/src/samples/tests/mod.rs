mod dumps;
mod http_file;
mod openapi;
mod real_curl;

use std::path::Path;

use proptest::prelude::*;

use super::{Sample, Uniqueness};

const HTTP_FILE: &str = "@base = https://shop.example/v1\n\n### Log in\n# @name login\nPOST {{base}}/login HTTP/1.1\nAuthorization: Basic a b\n\n\
    > {% client.global.set(\"user\", response.body.users[0]); %}\n\n### Order\nPOST {{base}}/orders\n  ?dry=no\n\
    Authorization: Bearer {{login.response.body.$.token}}\n\n{\"id\": \"{{$guid}}\", \"user\": {{user}}}\n";
const OPENAPI: &str = "openapi: 3.1.0
servers: [{ url: 'http://localhost:{port}/', variables: { port: { default: 81 } } }]
paths:
  /shops/{shop}/orders:
    parameters: [{ name: shop, in: path, example: a b }]
    get: {}
    post:
      operationId: placeOrder
      requestBody: { content: { application/json: { schema: { $ref: '#/components/Order' } } } }
      responses: { 201: {} }
components:
  Order:
    allOf: [{ properties: { id: { type: string, readOnly: true }, email: { type: string, format: email } } }]
    properties: { lines: { type: array, items: { type: [integer, 'null'], minimum: 3 } }, kind: { enum: [gift] } }";

/// The keys of each request, on one line. Every file has the same text, and there is no file of environments.
fn keys(values: &[&str], file: &str, uniqueness: Uniqueness) -> Result<Vec<String>, String> {
    let read = |path: &Path| {
        if path.to_string_lossy().contains(".env.") { Err(String::new()) } else { Ok(file.to_owned()) }
    };
    let sample = Sample::of_requests(&Vec::from_iter(values.iter().map(ToString::to_string)), &read)?;
    let Sample::Requests { setup, input } = sample else { unreachable!() };
    let all = Vec::from_iter(setup.iter().chain([&input.with_unique_values(uniqueness)]).map(|it| it.keys()));
    all.iter().for_each(|keys| _ = keys.parse::<toml_edit::DocumentMut>().expect(keys));
    Ok(all.iter().map(|keys| keys.trim().replace('\n', "; ").replace('"', "'")).collect())
}

/// The bytes that the caller of a scenario sends for the sample's input with the number 7.
fn send(value: &str, files: &[(&str, &str)], uniqueness: Uniqueness) -> Result<String, String> {
    let read = |path: &Path| {
        files.iter().find(|it| path.ends_with(it.0)).map(|it| it.1.to_owned()).ok_or("no such file".to_owned())
    };
    let Sample::Requests { setup, input } = Sample::of_requests(&[value.to_owned()], &read)? else { unreachable!() };
    let setup = String::from_iter(setup.iter().map(|it| format!("[[caller.setup]]\n{}", it.keys())));
    let text = format!(
        "schema = 1\nname = 's'\nintent = 'A test.'\nservice = [{{ name = 'a', port = {}, command = ['a'] }}]\n\
         [[caller]]\nname = 'c'\nrate = '1/s'\n{}{setup}",
        input.port().unwrap(),
        input.with_unique_values(uniqueness).keys()
    );
    let scenario =
        scenario::Scenario::parse("s.toml", &text, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
    let plan = scenario.resolve(1, None).unwrap();
    let (caller, values) = (&plan.callers[0], plan::input::Placeholders::new(1, "c-0", 7, 0));
    let request = callers::Request::new(caller, &caller.parse_url(&plan).unwrap(), &values, &Default::default());
    Ok(String::from_utf8(request.bytes.to_vec()).unwrap())
}

fn body(request: &str) -> &str {
    request.split_once("\r\n\r\n").unwrap().1
}

#[test]
fn unique_values_leave_the_order_and_the_notation_of_json_unchanged() {
    for rest in
        [r#""b":1e3,"a":"\u0021""#, r#""b":1.50,"a":-0"#, r#""b":1.50,"a":[{}]"#, r#""a":1,"a":2"#, r#""$null":true"#]
    {
        let request = send(&format!("curl a --json '{{\"z\":null,\"id\":\"o-1\",{rest}}}'"), &[], Uniqueness::OwnIds);
        assert_eq!(body(&request.unwrap()), format!("{{\"z\":null,\"id\":\"o-73107\",{rest}}}"));
    }
}

#[test]
fn braces_that_are_no_placeholders_are_sent_literally() {
    let json = r#"{"text":"Hello {{name}}, {{uuid}} and {{ a b }}","query":"{shop{id}}"}"#;
    assert_eq!(body(&send(&format!("curl a --json '{json}'"), &[], Uniqueness::None).unwrap()), json);
    let file = [("a.http", "POST a\n\nHello {brace}{brace}name}}")];
    assert_eq!(body(&send("a.http", &file, Uniqueness::IdsAndTexts).unwrap()), "Hello {{name}}");
}

#[test]
fn a_substitution_of_uuidgen_becomes_a_placeholder() {
    assert!(
        keys(&["curl a -d \"id=$(uuidgen)&b=`uuidgen`\""], "", Uniqueness::None).unwrap()[0]
            .ends_with("'id={uuid}&b={uuid}'")
    );
}

#[test]
fn a_curl_command_keeps_its_method_headers_and_body() {
    let command = "$ curl -sSXPUT localhost:81/a \\\r\n -u a:b -H 'Accept-Encoding: gzip' -d name=Ann --data-urlencode 'city=a b' | jq";
    let headers = "headers = { Authorization = 'Basic YTpi', Content-Type = 'application/x-www-form-urlencoded' }";
    let expected =
        format!("method = 'PUT'; url = 'http://localhost:81/a'; {headers}; body = 'name=Ann7310{{n}}&city=a+b'");
    assert_eq!(keys(&[command], "", Uniqueness::IdsAndTexts).unwrap(), [expected]);
}

#[test]
fn values_that_may_refer_to_existing_data_are_changed_last() {
    let body = r#"{"email": "a@b.org", "lines": [{"id": 5}], "orderId": 1, "sku": "tea", "type": "gift", "z": 12345678901234567890123}"#;
    let changed = Uniqueness::ALL.map(|uniqueness| {
        let keys = keys(&["curl a/orders --json @order.json"], body, uniqueness).unwrap().concat();
        assert!(keys.contains(": 12345678901234567890123}"), "{keys}");
        let fields = keys.split_once("body = '{").unwrap().1.split(", ").filter(|it| it.contains("{n}"));
        Vec::from_iter(fields.filter_map(|it| it.split('\'').nth(1))).join(" ")
    });
    assert_eq!(changed, ["email orderId", "orderId", "", "email lines orderId sku", ""]);
}

#[test]
fn a_request_of_an_http_file_follows_those_whose_responses_it_uses() {
    let expected = [
        "method = 'POST'; url = 'http://shop.example/v1/login'; headers = { Authorization = 'Basic YTpi' }",
        "method = 'POST'; url = 'http://shop.example/v1/orders?dry=no'; headers = { Authorization = 'Bearer {response1:token}' }; \
         body = '{'id': '{uuid}', 'user': {response1:users.0}}'",
    ];
    assert_eq!(keys(&["a.http#order"], HTTP_FILE, Uniqueness::Most).unwrap(), expected);
    assert_eq!(keys(&["A.HTTP#1", "A.HTTP#2"], &HTTP_FILE.replace('\n', "\r\n"), Uniqueness::Most).unwrap(), expected);
}

#[test]
fn an_operation_of_openapi_gets_its_examples_and_otherwise_values_of_its_types() {
    let expected = "method = 'POST'; url = 'http://localhost:81/shops/a%20b/orders'; body = '{'email':'user7310{n}@example.org','kind':'gift','lines':[3]}'";
    for name in ["api.yaml", "api.YML#placeOrder", "api.yaml#post /shops/{shop}/orders"] {
        assert_eq!(keys(&[name], OPENAPI, Uniqueness::IdsAndTexts).unwrap(), [expected]);
    }
}

#[test]
fn a_sample_that_cannot_be_sent_as_written_is_refused_with_the_reason() {
    for (value, file, reason) in [
        ("curl -F a=@b localhost", "", "'-F'"),
        ("curl 'localhost", "", "unclosed quote"),
        ("curl localhost/{{token}}", "", "{{token}} has no value"),
        ("a.http", HTTP_FILE, "#2  POST {{base}}/orders, Order"),
        ("a.http", "@a = {{a}}\nGET {{a}}", "depends on itself"),
        ("a.yaml", &OPENAPI.replace("'#/", "'other.yaml#/"), "is not in this file"),
        ("curl a -H \"Authorization: Bearer $TOKEN\"", "", "`$TOKEN` needs a shell"),
        ("curl a -d id=${ID}", "", "`${ID}` needs a shell"),
        ("curl a -d \"at=$(date +%s)\"", "", "`$(date +%s)` needs a shell"),
        ("curl a?b=1&c=2", "", "unquoted `&`"),
        ("curl a -d {\"a\":1,\"b\":2}", "", "unquoted `{`"),
        ("curl a\n-d b", "", "`-d` begins a second command"),
        ("curl a b", "", "2 URLs"),
        ("curl 'a/{id}'", "", "would expand `{id}`"),
        ("curl 'a/[1-3]'", "", "would expand `[1-3]`"),
        ("curl a/b/../c", "", "which curl removes"),
        ("curl ftp://a", "", "the scheme ftp://"),
        ("curl a -d b -H 'Content-Type:'", "", "cannot leave out the header `Content-Type`"),
        ("curl a -H 'Host: a' -H 'host: b'", "", "has two values"),
        ("curl a -u ann", "", "has no password"),
        ("curl a -u 'ann:{{password}}'", "", "{{password}} has no value"),
        ("curl a -b jar", "", "a file of cookies"),
        ("curl a -H 'Content-Type: multipart/mixed' --data-binary @f", "--B\n", "needs CRLF"),
        ("curl a -d @-", "", "standard input"),
        ("curl a -X post", "", "capital letters"),
        ("a.json", "{}", "it has no request"),
    ] {
        let error = keys(&[value], file, Uniqueness::None).unwrap_err();
        assert!(error.contains(reason), "{error}");
    }
}

#[test]
fn placeholders_files_and_less_common_forms_reach_the_request() {
    let other_lines = |schema| OPENAPI.replace("{ type: [integer, 'null'], minimum: 3 }", schema);
    for (value, file, part) in [
        ("curl a --data-urlencode 'id=o {n}' --data-urlencode x@f", "a&b", "body = 'id=o+{n}&x=a%26b'"),
        ("curl -XPUT a/orders/o-1?v=2", "", "url = 'http://a/orders/o-7310{n}?v=2'"),
        ("curl a:81", "", "url = 'http://a:81'"),
        ("a.http", "POST a\n\nAnn wrote:\n> thank you\n> check.js", r"wrote:\n> thank you'"),
        ("a.http", "POST a\n\n<@ a.http", "body = 'POST a"),
        ("a.yaml", &OPENAPI.replace("a b", "'s-{n}'"), "/shops/s-{n}/orders"),
        (
            "a.yaml",
            &OPENAPI.replace("a b }", "a }, { name: Idempotency-Key, in: header, example: k }"),
            "Key = '{uuid}'",
        ),
        ("a.yaml", &other_lines("{ type: ['null', number], minimum: 9.5 }"), "'lines':[10]"),
        ("a.yaml", &other_lines("{ anyOf: [{ type: 'null' }, { type: boolean }] }"), "'lines':[true]"),
        (
            "a.yaml",
            &OPENAPI.replace("enum: [gift]", "$ref: '#/components/Order/allOf/0/properties/id'"),
            "org','lines'",
        ),
    ] {
        let keys = keys(&[value], file, Uniqueness::Path).unwrap().concat();
        assert!(keys.contains(part), "no {part} in {keys}");
    }
}

#[test]
fn a_further_sample_gets_other_ids_than_the_earlier_ones() {
    assert_eq!(super::with_unused_base("id = 'o-7310{n}'", "'o-7310{n}' 'p7311{n}'"), "id = 'o-7312{n}'");
}

#[test]
fn deeply_nested_json_is_sent_as_a_text() {
    let body = format!("{}1{}", r#"{"a":"#.repeat(100), "}".repeat(100));
    assert!(keys(&["curl a --json @file"], &body, Uniqueness::Most).unwrap()[0].contains("; body = "));
}

proptest! {
    #[test]
    fn a_damaged_sample_gives_an_error_or_valid_keys(kind in 0..3_usize, at in 0..600_usize, length in 0..9_usize, new in "[{}$#@:=ü\"'\n\\\\ \\[]{0,4}") {
        let (name, text) = [("a.http#2", HTTP_FILE), ("a.yaml", OPENAPI), ("a.sh", "curl a/b?c=d -H 'A: b' -d '{\"id\": \"0123456789abcd\"}'")][kind];
        let text = [&text[..at % text.len()], &new, text.get(at % text.len() + length..).unwrap_or_default()].concat();
        _ = keys(&[name], &text, Uniqueness::Most);
    }
}

#[test]
fn a_sample_with_invalid_json_is_refused_with_the_position_of_the_mistake() {
    let error = |body: &str| super::Message::parse(&format!("orders={body}"), None, &|_| Err(String::new())).err();
    for (body, expected) in [
        (r#"{"id": {n}, "amount": 1,}"#, "trailing comma at line 1 column 25"),
        ("{'id': 'o-1'}", "key must be a string at line 1 column 2"),
        ("{id: 1}", "key must be a string"),
        ("[{\"id\": 1}\n {\"id\": 2}]", "at line 2 column 2"),
        (r#"{"id": "o-1""#, "EOF"),
    ] {
        assert!(
            error(body).is_some_and(|it| it.contains("not valid JSON") && it.contains(expected)),
            "{:?}",
            error(body)
        );
    }
    for body in [r#"{"id": {n}}"#, "{\"id\": 1}\n{\"id\": 2}", "{uuid};100", "[INFO] order {n}"] {
        assert_eq!(error(body), None);
    }
    let request = keys(&[r#"curl localhost/orders --json '{"id": 1,}'"#], "", Uniqueness::None);
    assert!(request.unwrap_err().contains("trailing comma"));
}
