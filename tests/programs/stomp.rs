//! Programs that speak STOMP to ActiveMQ, and the oracles' verdicts on their transactions and browsers.

use super::script::{Run, run};

const SCENARIO: &str = r#"
cluster = { system = "activemq", brokers = 1, aliases = ["bus"] }
queue = [{ name = "orders" }, { name = "invoices" }]
phases = { warmup = "1s", chaos = "2s", settle = "4s" }
producer = [{ name = "shop", queue = "orders", rate = "1/s", client = "jms", fields = { id = "o-{n}" } }]
consumer = [{ name = "app", queues = ["orders"], command = ["bash", "app.sh"] }]
expect.flows = [{ from = "orders", to = "invoices", by = "id", times = "exactly-once" }]
"#;

fn run_service(name: &str, work: &str) -> Run {
    run(name, &service(work), SCENARIO)
}

/// A service that browses and consumes `orders`. It runs `work` for each message that it consumes, with `$ack` and `$body`.
fn service(work: &str) -> String {
    format!(
        r#"exec 3<>/dev/tcp/bus/61613
        frame() {{ printf '%s\n' $1 '' >&3; printf '%s\0' "$2" >&3; }}
        invoice() {{ frame "SEND destination:/queue/invoices persistent:true transaction:$1" "$body"; }}
        frame 'CONNECT accept-version:1.2 host:bus'
        frame 'SUBSCRIBE id:work destination:/queue/orders ack:client-individual'
        while IFS= read -r -d '' message <&3; do
            [[ $message =~ subscription:work && $message =~ $'\n'ack:([^$'\n']*) ]] || continue
            ack=${{BASH_REMATCH[1]}} body=${{message##*$'\n\n'}} count=$((count + 1))
            frame "SUBSCRIBE id:browser-$count destination:/queue/orders browser:true"
            {work}
        done"#
    )
}

const BEGIN: &str = r#"frame 'BEGIN transaction:t'; invoice t; frame "ACK id:$ack transaction:t""#;

#[test]
fn an_aborted_transaction_and_a_browser_raise_no_alarm() {
    let work = format!("{BEGIN}; frame 'ABORT transaction:t'; {BEGIN}; frame \"COMMIT transaction:t receipt:$count\"");
    run_service("stomp-commit", &work).assert_ends(0, &["exactly once (5 inputs, 5 outputs)"]);
}

#[test]
#[ignore = "slow"]
fn an_acknowledgement_outside_an_aborted_transaction_loses_the_output() {
    let work = r#"frame 'BEGIN transaction:t'; invoice t; frame 'ABORT transaction:t'; frame "ACK id:$ack""#;
    run_service("stomp-abort", work).assert_ends(1, &["flow/missing", "5 of 5 inputs have no output"]);
}

#[test]
#[ignore = "slow"]
fn an_acknowledgement_in_a_transaction_that_is_never_committed_finishes_nothing() {
    let work = r#"frame "BEGIN transaction:$count"; invoice $count; frame "ACK id:$ack transaction:$count""#;
    run_service("stomp-open", work).assert_ends(1, &["flow/unfinished", "unseen/unfinished"]);
}

#[test]
#[ignore = "slow"]
fn the_verdict_of_a_service_without_heartbeats_names_the_connection_that_a_power_loss_ended() {
    let work = format!("{BEGIN}; frame \"COMMIT transaction:t receipt:$count\"");
    let fault = r#"fault = [{ at = "1500ms", kind = "power-loss", node = "broker-1", keep = "all", down = "1s" }]"#;
    let scenario = SCENARIO.replace(r#"chaos = "2s", settle = "4s""#, r#"chaos = "4s", settle = "60s""#) + fault;
    let cause = "which succeeded. Queue orders: app-0 has not noticed the end of its connection";
    run("stomp-half-open", &service(&work), &scenario).assert_ends(1, &["flow/unfinished", cause]);
}

/// The scenario without its flow, and with these keys of `[expect]`.
fn without_flow(keys: &str) -> String {
    format!("{}[expect]\n{keys}", SCENARIO.split("expect.flows").next().unwrap())
}

const DROP: &str = r#"frame "ACK id:$ack""#;

#[test]
fn a_consuming_service_that_nothing_checks_is_incomplete_unless_the_scenario_lists_it() {
    run("stomp-unchecked", &service(DROP), &without_flow(""))
        .assert_ends(1, &["INCOMPLETE", "no flow or query covers its work", r#"unchecked_services = ["app"]"#]);
    run("stomp-listed", &service(DROP), &without_flow("unchecked_services = ['app']"))
        .assert_ends(0, &["PASS", "the work of app"]);
    run("stomp-misspelt", "", &without_flow("unchecked_services = ['ap']")).assert_ends(2, &["`app`"]);
}

#[test]
#[ignore = "slow"]
fn the_flow_of_one_service_does_not_cover_the_service_that_consumes_its_outputs() {
    let mailer = r#"{ name = "mailer", queues = ["invoices"], command = ["bash", "app.sh", "invoices"] }"#;
    let scenario = SCENARIO.replace(r#""app.sh"] }"#, &format!(r#""app.sh"] }}, {mailer}"#));
    let work = format!(r#"if [ "$1" ]; then {DROP}; else {BEGIN}; frame "COMMIT transaction:t receipt:$count"; fi"#);
    let script = service(&work)
        .replace("/queue/orders ack:client-individual'", "/queue/'\"${1:-orders}\"' ack:client-individual'");
    run("stomp-second", &script, &scenario).assert_ends(1, &["INCOMPLETE", r#"unchecked_services = ["mailer"]"#]);
}
