//! `odradek new --learn`, on a service that charges each order of a queue.

use std::fs;

use super::script::{Run, Script};
use crate::support::command;

/// Reads with STOMP, and sends each body to a stub. The first argument is the mode of acknowledgement.
const SERVICE: &str = r#"
exec 3<>/dev/tcp/localhost/61613
printf 'CONNECT\naccept-version:1.2\n\n\0SUBSCRIBE\nid:1\ndestination:/queue/orders\nack:%s\n\n\0' $1 >&3
while read -r -d '' frame <&3; do
  [[ $frame =~ o-[0-9]+ ]] || continue
  printf 'POST /charges/%s HTTP/1.1\r\nConnection: close\r\n\r\n' $BASH_REMATCH | ./client send payments 80 || exit
  [[ $frame =~ ack:([^[:space:]]+) ]] && printf 'ACK\nid:%s\n\n\0' ${BASH_REMATCH[1]} >&3
done
"#;
const SCENARIO: &str = r#"
cluster = { system = "activemq", brokers = 1 }
phases = { warmup = "1s", chaos = "2s", settle = "12s" }  # too short
stub = [{ name = "payments", routes = [{ path = "/charges/*" }, { status = 422, body = "no such shop" }] }]
service = [{ name = "app", command = ["bash", "app.sh", "client-individual"], dir = ".." }]
"#;
const MESSAGE: [&str; 2] = ["--message", r#"orders={"id": "o-1"}"#];

fn project(name: &str, service: &str, scenario: &str) -> Script {
    let script = Script::new(&format!("learn-{name}"), service, scenario);
    fs::create_dir(script.path("service/scenarios")).unwrap();
    fs::copy(script.path("service/s.toml"), script.path("service/scenarios/s.toml")).unwrap();
    script
}

fn odradek(script: &Script, line: &str, more: &[&str]) -> Run {
    script.finish(command(&script.path("service"), &Vec::from_iter(line.split(' '))).args(more).output().unwrap())
}

#[test]
#[ignore = "slow"]
fn with_the_learned_flow_only_the_service_that_acknowledges_first_fails_and_the_report_shows_where() {
    let script = project("flow", SERVICE, SCENARIO);
    odradek(&script, "new s --learn", &MESSAGE).assert_ends(0, &["queue orders -> request to payments"]);
    let text = fs::read_to_string(script.path("service/scenarios/s.toml")).unwrap();
    assert!(text.contains(r#"{ warmup = "11s", chaos = "2s", settle = "12s" }  # too short"#), "{text}");

    let kill = "fault=[{ kind = 'kill-client', node = 'app', down = '1s', step = { service = 'app', before = 'POST /charges/* to payments' } }]";
    odradek(&script, "run scenarios/s.toml --set", &[kill]).assert_ends(0, &["PASS"]);
    odradek(
        &script,
        "run scenarios/s.toml --out failed --set service.app.command=['bash','app.sh','auto'] --set",
        &[kill],
    )
    .assert_ends(1, &["has no output"]);
    odradek(&script, "report failed", &[]).assert_ends(0, &[]);
    let page = fs::read_to_string(script.path("service/failed/report.html")).unwrap();
    assert!(page.contains(r#"queue orders → <b class="bad">request to payments (o-7310"#));
}

#[test]
#[ignore = "slow"]
fn a_slow_service_gets_inputs_at_half_its_speed() {
    let script = project("slow", &SERVICE.replace("|| continue", "|| continue; sleep 2"), SCENARIO);
    odradek(&script, "new s --learn", &MESSAGE).assert_ends(0, &["-> request to payments"]);
    assert!(fs::read_to_string(script.path("service/scenarios/s.toml")).unwrap().contains(r#"rate = "14/m""#));
}

#[test]
#[ignore = "slow"]
fn a_sample_in_plain_protobuf_is_followed_by_its_field() {
    let script = project("protobuf", SERVICE, SCENARIO);
    fs::write(script.path("service/a.proto"), "syntax = 'proto3'; message Other {} message Order { string id = 1; }")
        .unwrap();
    odradek(&script, "new s --learn --proto a.proto#Order", &MESSAGE).assert_ends(0, &["-> request to payments"]);
    assert!(
        fs::read_to_string(script.path("service/scenarios/s.toml"))
            .unwrap()
            .contains(r#"{ from = "id", to = "segment(2)" }"#)
    );
}

#[test]
fn failed_starts_a_refused_sample_and_a_lost_input_are_explained_and_change_no_file() {
    let broken = SCENARIO.replace(
        "service = [",
        "service = [{ name = 'a', command = ['absent'] }, { name = 'b', command = ['sleep', '99'], port = 81 }, ",
    );
    let cases: [(_, _, _, &[&str]); 3] = [
        ("echo error: no key; exit 1", &*broken, MESSAGE, &["does not start", "`absent`", "b-0", "error: no key"]),
        ("sleep 999", SCENARIO, ["--request", "curl payments/shops"], &["refused", "status 422 with `no such shop`"]),
        (
            &*SERVICE.replace("o-[0-9]+", "o-"),
            SCENARIO,
            MESSAGE,
            &["no input could be followed", "request to payments (6 items)"],
        ),
    ];
    for (service, scenario, sample, phrases) in cases {
        let script = project("errors", service, scenario);
        odradek(&script, "new s --learn", &sample).assert_ends(2, phrases);
        assert!(fs::read_to_string(script.path("service/scenarios/s.toml")).unwrap().ends_with(scenario));
    }
}
