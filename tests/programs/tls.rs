//! Checks programs that use TLS to reach stubs and brokers.

use super::script::{PRODUCER, Run, Script, run};
use crate::support::assert_exit;

const CLIENT: &str = env!("CARGO_BIN_EXE_tls-client");
const CHARGE: &str = r"printf 'POST /charge/o-7 HTTP/1.1\r\nConnection: close\r\n\r\n'";

fn with_stub(keys: &str) -> String {
    format!(
        "{PRODUCER}env = {{ URL = '{{url:pay}}' }}\n[[stub]]\nname = 'pay'\naliases = ['api.pay.example']\n\
         routes = [{{ path = '/charge/{{id}}', fact = 'charged' }}]\n{keys}\n\
         [expect]\nflows = [{{ from = 'orders', to = 'fact(charged)', by = 'key' }}]"
    )
}

fn charge(name: &str, client: &str, keys: &str) -> Run {
    run(name, &format!("./client produce o-7; echo $URL; {CHARGE} | {client} || true"), &with_stub(keys))
}

#[test]
#[ignore = "slow"]
fn a_stub_with_tls_serves_https_by_each_of_its_names_and_a_seed_repeats() {
    let script = format!("./client produce o-7; echo $URL; {CHARGE} | {CLIENT} api.pay.example 443");
    let script = Script::new("https", &script, &with_stub("tls = true"));
    let run = script.run();
    run.assert_ends(0, &["1 input, 1 output"]);
    assert!(["https://pay:443", "HTTP/1.1 200 OK"].iter().all(|it| run.lines().contains(&it.to_string())));
    assert_exit(&script.path("service"), &["check", "s.toml", "--seeds", "0..1"], 0);
}

#[test]
#[ignore = "slow"]
fn handshakes_and_responses_survive_short_reads() {
    let script = format!("./client produce o-7; for i in $(seq 12); do {CHARGE} | {CLIENT} pay 443; done");
    let run = run("https-short-reads", &script, &format!("network.short_reads = true\n{}", with_stub("tls = true")));
    run.assert_ends(0, &["PASS"]);
    assert_eq!(run.lines().iter().filter(|line| *line == "HTTP/1.1 200 OK").count(), 12);
}

#[test]
#[ignore = "slow"]
fn a_program_writes_more_than_its_send_buffer() {
    let body = "head -c 900000 /dev/zero";
    let requests = r"printf 'POST /charge/o-7 HTTP/1.1\r\nConnection: close\r\nContent-Length: 900000\r\n\r\n'";
    let script = format!("./client produce o-7; ({requests}; {body}) | {CLIENT} pay 443");
    run("https-large", &script, &with_stub("tls = true")).assert_ends(0, &["1 input, 1 output"]);
}

#[test]
#[ignore = "slow"]
fn a_program_that_does_not_trust_the_authority_is_told_where_it_is() {
    let run = charge("untrusted", &format!("{CLIENT} pay 443 ''"), "tls = true");
    run.assert_ends(1, &["pay:443: the client refused the certificate", "{ca} or {truststore}"]);
}

#[test]
#[ignore = "slow"]
fn a_program_without_tls_is_refused_by_a_stub_with_tls() {
    let run = charge("plain-to-tls", "./client send pay 443", "tls = true");
    run.assert_ends(1, &["pay:443: the client speaks HTTP without TLS"]);
    assert_eq!(run.facts(), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn a_program_with_tls_is_told_the_key_that_a_stub_lacks() {
    let run = charge("tls-to-plain", &format!("{CLIENT} pay 80"), "");
    run.assert_ends(1, &["sent TLS to pay:80", "tls = true"]);
}

#[test]
#[ignore = "slow"]
fn close_notify_after_a_request_gets_the_response_and_then_the_end_of_the_stream() {
    let request = r"printf 'POST /charge/o-7 HTTP/1.1\r\n\r\n'";
    let script = format!("./client produce o-7; {request} | HALF_CLOSE=1 {CLIENT} pay 443 && echo closed");
    let run = run("close-notify", &script, &with_stub("tls = true"));
    run.assert_ends(0, &["1 input, 1 output"]);
    assert_eq!(run.lines().last().unwrap(), "closed");
}

#[test]
#[ignore = "slow"]
fn a_program_at_a_port_of_tls_is_told_the_key_that_the_scenario_lacks() {
    let run = run("tls-port", &format!("{CLIENT} broker-1 9093 </dev/null; sleep 99"), PRODUCER);
    run.assert_ends(1, &["broker-1:9093, a port of TLS", "Write `tls = true` in [cluster]"]);
    assert!(!run.text.contains("Give it the address"), "{}", run.text);
    charge("https-port", &format!("{CLIENT} api.pay.example 443"), "").assert_ends(1, &["443, a port of TLS"]);
}

#[test]
#[ignore = "slow"]
fn a_client_that_leaves_a_handshake_without_an_alert_gets_a_warning() {
    let run = charge("no-alert", &format!("LEAVE=1 {CLIENT} pay 443"), "tls = true");
    run.assert_ends(1, &["pay:443: the client closed the connection before any request, probably at the certificate"]);
}

#[test]
#[ignore = "slow"]
fn a_mail_stub_with_tls_greets_after_the_handshake() {
    let script = format!(r"printf 'QUIT\r\n' | {CLIENT} mail 465; sleep 99");
    let run = run("smtps", &script, &format!("{PRODUCER}[[stub]]\nname = 'mail'\npreset = 'smtp'\ntls = true"));
    assert_eq!(run.lines().iter().map(|line| &line[..3]).collect::<Vec<_>>(), ["220", "221"]);
}

#[test]
#[ignore = "slow"]
fn each_queue_broker_responds_over_tls_at_the_customary_port() {
    for system in ["rabbitmq", "activemq"] {
        // A broker responds to an unknown version with its own protocol header, and closes the connection.
        let script =
            format!(r"echo $URL; printf 'AMQP\0\11\11\11' | {CLIENT} broker-1 5671 | head -c 4; echo; sleep 99");
        let scenario = format!(
            "[cluster]\nsystem = '{system}'\nbrokers = 1\ntls = true\n[phases]\nwarmup = '5s'\nchaos = '1s'\nsettle = '2s'\n\
             [[service]]\nname = 'app'\ncommand = ['sh', 'app.sh']\nenv = {{ URL = '{{url}}' }}"
        );
        let run = run(&format!("amqps-{system}"), &script, &scenario);
        let lines = run.lines();
        assert!(
            matches!(&lines[..], [url, header] if url.starts_with("amqps://") && header == "AMQP"),
            "{lines:?} {}",
            run.text
        );
    }
}

#[test]
fn a_cluster_with_tls_refuses_a_program_without_it() {
    let scenario = PRODUCER.replace("brokers = 1", "brokers = 1\ntls = true");
    let run = run("plain-to-kafka", "./client produce o-7; sleep 99", &scenario);
    run.assert_ends(1, &["never sent a request to a broker", "does not use TLS, which this port requires"]);
}
