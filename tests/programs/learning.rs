//! A first attempt with `odradek new` and `--learn`, mostly on a service that charges each order of a queue.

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
const KILL: &str = "fault=[{ kind = 'kill-client', node = 'app', down = '1s', step = { service = 'app', before = 'POST /charges/* to payments' } }]";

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

    odradek(&script, "run scenarios/s.toml --set", &[KILL]).assert_ends(0, &["PASS"]);
    odradek(
        &script,
        "run scenarios/s.toml --out failed --set service.app.command=['bash','app.sh','auto'] --set",
        &[KILL],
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
fn the_whole_table_is_learned_unless_the_service_has_many_steps_or_a_server() {
    let calls = r"for step in a b c d e f g; do
      printf 'POST /charges/%s/%s HTTP/1.1\r\nConnection: close\r\n\r\n' $BASH_REMATCH $step | ./client send payments 80
    done";
    let many_steps = SERVICE.replace("|| continue", &format!("|| continue; {calls}"));
    let any_path =
        SCENARIO.replace(r#"{ path = "/charges/*" }"#, r#"{ path = "/charges/*" }, { path = "/charges/*/*" }"#);
    let server =
        "server = [{ name = 'db', port = 1, ready = 'ready', command = ['sh', '-c', 'echo ready; exec sleep 999'] }]";
    let with_server = format!("{SCENARIO}{server}");
    let cases =
        [(SERVICE, SCENARIO, "true"), (&*many_steps, &*any_path, "\"quick\""), (SERVICE, &*with_server, "\"quick\"")];
    for (service, scenario, value) in cases {
        let script = project("table", service, scenario);
        odradek(&script, "new s --learn", &MESSAGE).assert_ends(0, &["-> request to payments"]);
        let text = fs::read_to_string(script.path("service/scenarios/s.toml")).unwrap();
        let learned: toml::Table = text.parse().unwrap();
        assert_eq!(learned["expect"]["crash_points"].to_string(), value, "{text}");
    }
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

#[test]
fn an_unknown_host_is_offered_a_stub_with_which_learning_succeeds() {
    let scenario = String::from_iter(SCENARIO.split_inclusive('\n').filter(|line| !line.starts_with("stub")));
    let script = project("stub", SERVICE, &scenario);
    odradek(&script, "new s --learn", &MESSAGE).assert_ends(2, &["--stub 'http://payments'"]);
    odradek(&script, "new s --learn --stub http://payments", &MESSAGE).assert_ends(0, &["-> request to payments"]);
}

#[test]
fn a_scenario_that_is_given_by_its_path_gets_the_headers_and_keeps_its_encoding() {
    let service =
        SERVICE.replace("|| continue", "&& [[ $frame == *region:eu* && $frame == *type:Placed* ]] || continue");
    let script = project("path", &service, &SCENARIO.replace(r#", dir = "..""#, ""));
    let path = script.path("service/s.toml");
    let original = format!("\u{feff}{}", fs::read_to_string(&path).unwrap().replace('\n', "\r\n"));
    fs::write(&path, original).unwrap();
    odradek(&script, "new s.toml --learn --header region=eu --property type=Placed", &MESSAGE)
        .assert_ends(0, &["-> request to payments", "wrote s.toml"]);
    let text = fs::read_to_string(&path).unwrap();
    assert!(text.starts_with('\u{feff}') && text.contains("Learned"), "{text}");
    assert_eq!(text.matches('\n').count(), text.matches("\r\n").count());
}

#[test]
fn a_file_that_cannot_be_written_is_not_left_empty() {
    let script = Script::new("new-full", "", SCENARIO);
    let program = command(&script.path("service"), &[]).get_program().to_owned();
    let mut limited = std::process::Command::new("bash");
    limited.args(["-c", "trap '' XFSZ; ulimit -f 0; exec \"$0\" new shop"]).arg(program);
    let output = limited.current_dir(script.path("service")).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stderr).contains("scenarios/shop.toml"), "{output:?}");
    assert_eq!(fs::read_dir(script.path("service/scenarios")).unwrap().count(), 0);
}

#[test]
fn a_service_on_one_broker_is_told_of_the_offsets_topic_and_its_setting() {
    let scenario = r#"
cluster = { brokers = 1, controllers = "combined" }
topic = [{ name = "orders", replication = 1 }, { name = "invoices", replication = 1 }]
producer = [{ name = "input", topic = "orders", rate = "1/s", fields = { id = "o-{n}" } }]
service = [{ name = "app", command = ["sleep", "9999"] }]
phases = { warmup = "1s", chaos = "2s", settle = "5s", extension = "0s" }
expect.flows = [{ from = "orders", to = "invoices", by = "id" }]
"#;
    let phrases = ["cannot create __consumer_offsets", "offsets.topic.replication.factor=3, brokers: 1"];
    Script::new("one-broker", "", scenario).run().assert_ends(1, &phrases);
}

/// The service with a body in its requests, which `hook` must set.
fn with_body(hook: &str) -> String {
    let request = r"printf 'POST /charges/%s HTTP/1.1\r\nConnection: close\r\n\r\n' $BASH_REMATCH";
    let with_body =
        r"printf 'POST /charges/%s HTTP/1.1\r\nContent-Length: %s\r\nConnection: close\r\n\r\n%s' $id ${#body} $body";
    SERVICE.replace(request, &format!("id=$BASH_REMATCH; {hook}\n  {with_body}"))
}

fn learned_text(script: &Script) -> String {
    fs::read_to_string(script.path("service/scenarios/s.toml")).unwrap()
}

#[test]
#[ignore = "slow"]
fn values_that_harmless_changes_alter_are_excepted_and_one_that_a_restart_alters_is_not() {
    let hook = r#"[[ $frame == *redelivered:true* ]] && again=true || again=false
      body="{\"again\":$again,\"dice\":$((SRANDOM % 6)),\"minutes\":$minutes}""#;
    let service =
        format!("[[ -e started && -n $FORGETS ]] && minutes=0 || minutes=30; : >started\n{}", with_body(hook));
    let script = project("harmless", &service, SCENARIO);
    odradek(&script, "new s --learn", &MESSAGE).assert_ends(0, &["-> request to payments"]);
    let learned: toml::Table = learned_text(&script).parse().unwrap();
    let except = learned["expect"]["reference"]["except"].to_string();
    assert_eq!(except, r#"["request to payments: again", "request to payments: dice"]"#);
    odradek(&script, "run scenarios/s.toml --set", &[KILL]).assert_ends(0, &["PASS"]);
    odradek(&script, "run scenarios/s.toml --set service.app.env.FORGETS='yes' --set", &[KILL])
        .assert_ends(1, &["minutes"]);
}

#[test]
#[ignore = "slow"]
fn each_history_of_a_dump_must_end_as_without_faults() {
    let hook = r#"[[ $frame == *paid* ]] && : >$STORE/$id
      [[ -e $STORE/$id ]] && body='{"refund":true}' || body='{"refund":false}'
      [[ $frame != *cancelled* ]] ||"#;
    let service = format!("STORE=states${{FORGETS:+$SRANDOM}}; mkdir -p $STORE\n{}", with_body(hook));
    let script = project("dump", &service, SCENARIO);
    let event = |(order, kind)| format!("{order}\t{{\"order_id\": \"{order}\", \"type\": \"{kind}\"}}\n");
    let events = [("o-1", "paid"), ("o-2", "created"), ("o-2", "cancelled"), ("o-1", "cancelled")];
    fs::write(script.path("service/dump.txt"), events.map(event).concat()).unwrap();
    odradek(&script, "new s --learn --message orders=@dump.txt", &[]).assert_ends(0, &["2 kinds of input"]);
    let kills = "fault=[{ kind = 'kill-client', node = 'app', down = '1s', step = { service = 'app', before = 'POST /charges/* to payments' } },
        { kind = 'kill-client', node = 'app', down = '1s', step = { service = 'app', before = 'POST /charges/* to payments', nth = 3 } }]";
    odradek(&script, "run scenarios/s.toml --set phases.chaos=10s --set", &[kills]).assert_ends(0, &["PASS"]);
    odradek(&script, "run scenarios/s.toml --set phases.chaos=10s --set service.app.env.FORGETS='yes' --set", &[kills])
        .assert_ends(1, &["has `false` in `refund` instead of `true`"]);
    let repeats = "fault=[{ at = '0s', kind = 'repeat-input', node = 'input', for = '8s' }]";
    odradek(&script, "run scenarios/s.toml --set phases.chaos=10s --set", &[repeats]).assert_ends(0, &["PASS"]);
}

#[test]
#[ignore = "slow"]
fn the_messages_that_a_service_sends_to_its_own_input_are_reported_and_not_judged() {
    let send = r"|| continue; printf 'SEND\ndestination:/queue/orders\n\ntick\0' >&3";
    let service = SERVICE.replace("|| continue", send);
    let script = project("traffic", &service, &SCENARIO.replace("client-individual", "auto"));
    odradek(&script, "new s --learn", &MESSAGE).assert_ends(0, &["queue orders has other traffic too"]);
    assert!(learned_text(&script).contains(r#"sent_by = ["input"]"#));
    odradek(&script, "run scenarios/s.toml --verbose", &[]).assert_ends(0, &["excluded by `sent_by`"]);
}

#[test]
#[ignore = "slow"]
fn a_subscription_without_a_message_is_listed_and_otherwise_makes_the_table_incomplete() {
    let service =
        SERVICE.replace("\nwhile", "\nprintf 'SUBSCRIBE\\nid:2\\ndestination:/queue/ActiveMQ.DLQ\\n\\n\\0' >&3\nwhile");
    let script = project("unreached", &service, SCENARIO);
    let gap = "queue ActiveMQ.DLQ: its subscriber got no message";
    odradek(&script, "new s --learn", &MESSAGE).assert_ends(0, &[gap, "--message 'ActiveMQ.DLQ={...}'"]);
    let table = "sweep scenarios/s.toml --crash-points --jobs 1 --failure kill-after --step POST";
    odradek(&script, table, &[]).assert_ends(0, &[gap]);
    odradek(&script, table, &["--set", "expect.unreached=[]"])
        .assert_ends(1, &["INCOMPLETE: no input reached queue ActiveMQ.DLQ"]);
}

#[test]
fn a_failure_of_learning_quotes_the_error_of_the_service_and_names_a_stored_run() {
    let script =
        project("quoted", &SERVICE.replace("|| continue", "&& echo 'Error: no such table'; continue"), SCENARIO);
    let folder = "runs/learn/s/1-following-the-inputs";
    odradek(&script, "new s --learn", &MESSAGE).assert_ends(2, &["app-0 | Error: no such table", folder]);
    odradek(&script, &format!("show {folder} --output"), &[]).assert_ends(0, &["no such table"]);
}

#[test]
#[ignore = "slow"]
fn learning_that_ends_after_it_has_followed_an_input_keeps_the_scenario_and_can_continue() {
    let script = Script::new("learn-continued", SERVICE, SCENARIO);
    let in_the_way = script.path("service/runs/learn/s/1-making-harmless-changes");
    fs::create_dir_all(&in_the_way).unwrap();
    fs::write(in_the_way.join("notes.txt"), "").unwrap();
    let more = [&MESSAGE[..], &["--command", "bash app.sh client-individual"]].concat();
    odradek(&script, "new s --system activemq --stub http://payments --learn", &more).assert_ends(2, &["To continue"]);
    fs::remove_dir_all(in_the_way).unwrap();
    odradek(&script, "new scenarios/s.toml --learn", &[])
        .assert_ends(0, &["queue orders -> request to payments", "of an unfinished command"]);
    assert!(!script.path("service/runs/learn/s/unfinished.jsonl").exists());
}

#[test]
#[ignore = "slow"]
fn the_runs_of_an_unfinished_command_are_reused_unless_the_service_has_changed() {
    let script = project("resumed", SERVICE, SCENARIO);
    let in_the_way = script.path("service/runs/learn/s/1-trying-the-checks");
    fs::create_dir_all(&in_the_way).unwrap();
    fs::write(in_the_way.join("notes.txt"), "").unwrap();
    odradek(&script, "new s --learn", &MESSAGE).assert_ends(2, &["is not a run directory"]);
    odradek(&script, "new s --learn", &MESSAGE).assert_ends(2, &["reused 4 runs"]);
    fs::remove_dir_all(in_the_way).unwrap();
    fs::write(script.path("service/app.sh"), with_body(r#"body='{"fee":5}'"#)).unwrap();
    let run = odradek(&script, "new s --learn", &MESSAGE);
    run.assert_ends(0, &["-> request to payments"]);
    assert!(!run.text.contains("reused") && learned_text(&script).contains("fee = 5"), "{}", run.text);
}

#[test]
#[ignore = "slow"]
fn a_queue_of_activemq_may_have_two_colons_in_its_name() {
    let script = Script::new("learn-colons", &SERVICE.replace("orders", r"users\c\caudit"), SCENARIO);
    let compose = "services:\n  mq: { image: 'apache/activemq-classic:6.1.4' }\n";
    fs::write(script.path("service/compose.yaml"), compose).unwrap();
    odradek(&script, "new a --system activemq --command true --reads users::audit --writes done", &[])
        .assert_ends(0, &[]);
    let line = "new s --from compose.yaml --no-images --stub http://payments --learn --message";
    odradek(&script, line, &[r#"users::audit={"id": "o-1"}"#, "--command", "app=bash app.sh client-individual"])
        .assert_ends(0, &["queue users::audit -> request to payments"]);
}

#[test]
fn the_messages_of_a_history_are_published_with_their_own_routing_keys() {
    let scenario = r#"
cluster = { system = "rabbitmq", brokers = 1 }
phases = { warmup = "1s", chaos = "2s", settle = "4s" }
queue = [{ name = "paid" }, { name = "others" }]
binding = [{ exchange = "amq.direct", queue = "paid", routing_key = "order.paid" }, { exchange = "amq.direct", queue = "others", routing_key = "order.created" }]
[[producer]]
name = "shop"
rate = "2/s"
exchange = "amq.direct"
routing_key = "order.created"
histories = [[{ value = "created {n}" }, { key = "order.paid", value = "paid {n}" }]]
"#;
    let script = Script::new("routing-keys", "", scenario);
    script.run_with(&["run", "s.toml", "--out", "run"]).assert_ends(0, &["PASS"]);
    script.run_with(&["show", "run", "--kind", "MessageEnqueued"]).assert_ends(0, &["paid", "others"]);
}

#[test]
#[ignore = "slow"]
fn several_commands_are_several_services_and_a_queue_may_have_signs_in_its_name() {
    let script = Script::new("learn-commands", &SERVICE.replace("orders", "shop/new orders@eu"), SCENARIO);
    let line = "new s --system activemq --stub http://payments --learn --message";
    let more = [
        r#"shop/new orders@eu={"id": "o-1"}"#,
        "--command",
        "sleep 9999",
        "--command",
        "bash app.sh client-individual",
    ];
    odradek(&script, line, &more).assert_ends(0, &["queue shop/new orders@eu -> request to payments"]);
    odradek(&script, "new t --system rabbitmq --command true --reads shop:orders --writes done", &[])
        .assert_ends(0, &[]);
}
