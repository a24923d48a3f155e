//! Programs that use RabbitMQ's management API, or the port of a protocol that is not built in.

use super::script::{Run, run};

const RABBITMQ: &str = r#"
cluster = { system = "rabbitmq", brokers = 1 }
user = [{ name = "ops", password = "hunter2-hunter2" }]
phases = { warmup = "3s", chaos = "4s", settle = "6s" }
producer = [{ name = "shop", queue = "mail", rate = "2/s" }]
service = [{ name = "app", command = ["sh", "app.sh", "{management}"] }]
"#;

/// The Base64 of the user's name and password, and of `guest:guest`.
const OPS: &str = "b3BzOmh1bnRlcjItaHVudGVyMg==";
const GUEST: &str = "Z3Vlc3Q6Z3Vlc3Q=";

/// Runs a program that sends each `METHOD PATH [BODY]` with its login, and prints the status lines.
fn send(name: &str, requests: &[(&str, &str)], more_keys: &str) -> Run {
    let send = |(login, line): &(&str, &str)| {
        let (line, body) = line.split_at(line.find(" {").unwrap_or(line.len()));
        let headers = format!("Authorization: Basic {login}\r\nConnection: close\r\nContent-Length: {}", body.len());
        let request = format!("{line} HTTP/1.1\r\n{headers}\r\n\r\n{body}");
        format!("(printf '{}'; sleep 0.2) | ./client send broker-1 15672 | head -1\n", request.replace('%', "%%"))
    };
    let script = format!("echo $1\nsleep 3\n{}sleep 100", requests.iter().map(send).collect::<String>());
    run(name, &script, &format!("{RABBITMQ}{more_keys}"))
}

#[test]
#[ignore = "slow"]
fn declared_users_replace_guest_for_programs_and_built_in_services() {
    let requests = [(OPS, "GET /api/queues/%2F/mail"), (GUEST, "GET /api/overview")];
    let run = send("management-users", &requests, r#"queue = [{ name = "mail" }]"#);
    run.assert_ends(0, &["PASS", "HTTP login refused: there is no user 'guest'"]);
    let lines: Vec<_> = run.lines().into_iter().map(|line| line.trim_end().to_owned()).collect();
    assert_eq!(lines, ["http://broker-1:15672", "HTTP/1.1 200 OK", "HTTP/1.1 401 Unauthorized"]);
}

#[test]
#[ignore = "slow"]
fn messages_that_the_api_publishes_fetches_limits_or_purges_are_no_violations() {
    let requests = [
        r#"POST /api/queues/%2F/mail/get {"count": 2, "ackmode": "ack_requeue_false", "encoding": "auto"}"#,
        r#"PUT /api/policies/%2F/p {"pattern": "mail", "definition": {"max-length": 2}}"#,
        r#"POST /api/exchanges/%2F/amq.default/publish {"routing_key": "mail", "payload": "1", PROPERTIES}"#,
        "DELETE /api/policies/%2F/p",
        "DELETE /api/queues/%2F/mail/contents",
        r#"POST /api/exchanges/%2F/amq.default/publish {"routing_key": "mail", "payload": "2", PROPERTIES}"#,
    ];
    let requests = requests.map(|line| line.replace("PROPERTIES", r#""payload_encoding": "string", "properties": {}"#));
    let run =
        send("management-orders", &requests.each_ref().map(|it| (OPS, it.as_str())), r#"queue = [{ name = "mail" }]"#);
    run.assert_ends(0, &["PASS", "messages dropped: purged"]);
    assert!(run.lines()[1..].iter().all(|line| line.starts_with("HTTP/1.1 20")), "{:?}", run.lines());
}

#[test]
#[ignore = "slow"]
fn a_policy_from_the_api_with_a_missing_dead_letter_exchange_loses_messages() {
    let request = r#"PUT /api/policies/%2F/p
        {"pattern": "mail", "definition": {"message-ttl": 100, "dead-letter-exchange": "typo"}}"#;
    let run = send("management-typo", &[(OPS, &request.replace("\n       ", ""))], r#"queue = [{ name = "mail" }]"#);
    run.assert_ends(1, &["lost-write/dead-letter-dropped/unroutable", "\"typo\""]);
}

#[test]
fn a_connection_to_the_port_of_a_plugin_names_its_protocol_and_the_original() {
    let script = "for port in 61613 1883 5552; do ./client send broker-1 $port < /dev/null; done; sleep 100";
    let run = run("unserved-ports", script, &format!("{RABBITMQ}queue = [{{ name = \"mail\" }}]"));
    run.assert_ends(0, &["the port of STOMP, which needs --original", "the port of MQTT", "stream protocol"]);
}
