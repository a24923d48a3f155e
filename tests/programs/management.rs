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

/// Runs a program that sends requests without a body, and prints the status lines.
fn send(name: &str, requests: &[(&str, &str)], more_keys: &str) -> Run {
    let send = |(login, line): &(&str, &str)| {
        let request = format!("{line} HTTP/1.1\\r\\nAuthorization: Basic {login}\\r\\nConnection: close\\r\\n\\r\\n");
        format!("(printf '{}'; sleep 0.2) | ./client send broker-1 15672 | head -1\n", request.replace('%', "%%"))
    };
    let script = format!("echo $1\nsleep 3\n{}sleep 100", requests.iter().map(send).collect::<String>());
    run(name, &script, &format!("{RABBITMQ}{more_keys}"))
}

#[test]
fn declared_users_replace_guest_for_programs_and_built_in_services() {
    let requests = [(OPS, "GET /api/queues/%2F/mail"), (GUEST, "GET /api/overview")];
    let run = send("management-users", &requests, r#"queue = [{ name = "mail" }]"#);
    run.assert_ends(0, &["PASS", "HTTP login refused: there is no user 'guest'"]);
    let lines: Vec<_> = run.lines().into_iter().map(|line| line.trim_end().to_owned()).collect();
    assert_eq!(lines, ["http://broker-1:15672", "HTTP/1.1 200 OK", "HTTP/1.1 401 Unauthorized"]);
}

#[test]
fn a_connection_to_the_port_of_a_plugin_names_its_protocol_and_the_original() {
    let script = "for port in 61613 1883 5552; do ./client send broker-1 $port < /dev/null; done; sleep 100";
    let run = run("unserved-ports", script, &format!("{RABBITMQ}queue = [{{ name = \"mail\" }}]"));
    run.assert_ends(0, &["the port of STOMP, which needs --original", "the port of MQTT", "stream protocol"]);
}
