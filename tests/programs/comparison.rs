//! Tests the keys that look beyond arrival: `reference`, `odd_inputs`, `max_growth`, `short_reads` and `undecided`.

use super::script::{Script, run};

/// Reads with STOMP, and posts each order with its fee to a stub. `HOOK` stands before the request.
const SERVICE: &str = r#"
exec 3<>/dev/tcp/localhost/61613
printf 'CONNECT\naccept-version:1.2\n\n\0SUBSCRIBE\nid:1\ndestination:/queue/orders\nack:client-individual\n\n\0' >&3
while read -r -d '' frame <&3; do
  [[ $frame =~ ack:([^[:space:]]+) ]] || continue
  ack=${BASH_REMATCH[1]} fee=5 id=
  [[ $frame =~ \"id\":\"(o-[0-9]+)\" ]] && id=${BASH_REMATCH[1]}
  key=$id
  HOOK
  body="{\"id\":\"$id\",\"fee\":$fee}"
  [[ -z $id ]] || printf 'POST /charges HTTP/1.1\r\nContent-Length: %s\r\nKey: %s\r\nConnection: close\r\n\r\n%s' ${#body} $key $body | ./client send payments 80 || exit
  printf 'ACK\nid:%s\n\n\0' $ack >&3
done
"#;
const SCENARIO: &str = r#"
cluster = { system = "activemq", brokers = 1 }
queue = [{ name = "orders" }]
producer = [{ name = "shop", queue = "orders", rate = "1/s", client = "jms", message_type = "text", fields = { id = "o-{n}" } }]
stub = [{ name = "payments", routes = [{}] }]
service = [{ name = "app", command = ["bash", "app.sh"] }]
[phases]
warmup = "2s"
chaos = "3s"
settle = "12s"
extension = "0s"
[expect]
flows = [{ from = "orders", to = "fact(payments)", by = "id" }]
"#;
const KILL: &str = "[[fault]]\nkind = 'kill-client'\nnode = 'app'\ndown = '1s'\nstep = { service = 'app', before = 'POST /charges to payments' }\n";
const NO_FEE_AT_REDELIVERY: &str = "[[ $frame == *redelivered:true* ]] && fee=0";

fn service(hook: &str) -> String {
    SERVICE.replace("HOOK", hook)
}

#[test]
fn a_value_that_only_a_redelivery_changes_differs_from_the_reference_unless_it_is_excepted() {
    let scenario = |reference: &str| format!("{SCENARIO}reference = {{ inputs = 3, {reference} }}\n{KILL}");
    let broken = service(NO_FEE_AT_REDELIVERY);
    run("reference-differs", &broken, &scenario("except = []"))
        .assert_ends(1, &["from the undisturbed run in request to payments", "has `0` in `fee` instead of `5`"]);
    run("reference-except", &broken, &scenario("except = ['request to payments: fee']")).assert_ends(0, &["PASS"]);
    run("reference-same", &service(""), &scenario("except = []"))
        .assert_ends(0, &["with the effects of the undisturbed run"]);
}

#[test]
fn a_reference_without_except_words_keeps_the_words_of_its_release_and_lists_them() {
    let broken = service(NO_FEE_AT_REDELIVERY).replace(r#"\"fee\""#, r#"\"duration\""#);
    let scenario = |keys: &str| format!("{SCENARIO}reference = {{ inputs = 3, {keys} }}\n{KILL}");
    run("reference-former", &broken, &scenario("except = []"))
        .assert_ends(0, &["has no `except_words`", "duration, latency"]);
    run("reference-words", &broken, &scenario("except_words = []")).assert_ends(1, &["has `0` in `duration`"]);
}

#[test]
fn a_repeat_is_no_duplicate_only_if_it_keeps_the_idempotency_key_of_its_route() {
    let once = SCENARIO.replace(r#"by = "id""#, r#"by = "id", times = "exactly-once""#)
        + &KILL.replace("before = '", "after = '");
    let with_header = once.replace("routes = [{}]", "routes = [{ idempotency_header = 'key' }]");
    run("key-ignored", &service(""), &once).assert_ends(1, &["flow/duplicate"]);
    run("key-kept", &service(""), &with_header).assert_ends(0, &["PASS"]);
    run("key-changed", &service("[[ $frame == *redelivered:true* ]] && key=again"), &with_header)
        .assert_ends(1, &["flow/duplicate"]);
}

/// The odd inputs 4, 6, 8 and 10 have a number in `id`, a number in `note`, no `id` and no `note`.
fn with_odd_inputs() -> String {
    let fields = r#"fields = { id = "o-{n}", note = "x" }"#;
    SCENARIO.replace(r#"fields = { id = "o-{n}" }"#, fields).replace("[expect]", "odd_inputs = true\n[expect]")
}

#[test]
fn a_service_that_stops_at_an_odd_input_fails_and_one_that_skips_it_passes() {
    run("odd-skipped", &service(""), &with_odd_inputs()).assert_ends(0, &["PASS"]);
    run("odd-blocks", &service("[[ -n $id ]] || sleep 999"), &with_odd_inputs())
        .assert_ends(1, &["An input that has a number in `id` (shop-0:4) was shown to cause this", "fix:"]);
}

#[test]
fn a_crash_loop_names_the_input_that_fails_alone_and_not_the_last_that_was_sent() {
    let scenario = with_odd_inputs().replace("\"12s\"", "\"60s\"");
    let exits_late = service("[[ $frame != *'\"note\":7'* ]] || { sleep 5; echo 'TypeError: note'; exit 1; }");
    let phrases = [
        "FAIL: The service app crashes again after each restart",
        "An input that has a number in `note` (shop-0:6) was shown to cause this",
        "TypeError: note",
        "fix: Let the service set such an input aside",
        "app: POST /charges to payments missing",
    ];
    run("odd-crashes", &exits_late, &scenario).assert_ends(1, &phrases);
}

#[test]
fn inputs_that_fail_only_together_are_both_named_and_a_failure_without_any_names_none() {
    run("odd-together", &service("[[ -n $id ]] || (( ++errors < 2 )) || sleep 999"), &with_odd_inputs())
        .assert_ends(1, &["has a number in `id` (shop-0:4) and one that lacks `id` (shop-0:8) together were shown"]);
    run("odd-innocent", &service("[[ $id != o-7 ]] || sleep 999"), &with_odd_inputs())
        .assert_ends(1, &["No odd input was shown to cause this"]);
}

#[test]
fn odd_only_selects_the_odd_inputs_and_refuses_an_unknown_source() {
    let only =
        |names| with_odd_inputs().replace("odd_inputs = true", &format!("odd_inputs = true\nodd_only = [{names}]"));
    let blocks = service("[[ -n $id ]] || sleep 999");
    run("odd-only-others", &blocks, &only("'shop-0:6'")).assert_ends(0, &["PASS"]);
    run("odd-only-later", &blocks, &only("'shop-0:6', 'shop-0:8'")).assert_ends(1, &["lacks `id` (shop-0:8)"]);
    run("odd-only-unknown", &blocks, &only("'shop-1:6'")).assert_ends(2, &["unknown source of inputs `shop-1`"]);
}

/// Acknowledges an input without `note`, which the end of the loop acknowledges too.
const EARLY_ACK: &str = r"[[ $frame == *note* || -z $id ]] || printf 'ACK\nid:%s\n\n\0' $ack >&3";

#[test]
fn a_second_acknowledgement_fails_although_the_flow_holds_unless_it_is_allowed() {
    let phrases = [
        "FAIL: The service app breaks the broker's protocol",
        "An input that lacks `note` (shop-0:10) was shown to cause this",
        "app acknowledged or rejected one delivery twice",
    ];
    let scenario = with_odd_inputs().replace("\"3s\"", "\"9s\"");
    run("acknowledged-twice", &service(EARLY_ACK), &scenario).assert_ends(1, &phrases);
    let allowed = format!("{scenario}allow = ['program/protocol-error/app']\n");
    run("acknowledged-twice-allowed", &service(EARLY_ACK), &allowed).assert_ends(0, &["PASS"]);
}

#[test]
#[ignore = "slow"]
fn a_table_prints_the_finding_for_odd_inputs_once_and_stores_its_input_with_the_run() {
    let crashes = service("[[ -n $id ]] || { echo 'KeyError: id'; exit 1; }");
    let script = Script::new("odd-table", &crashes, &format!("{SCENARIO}odd_inputs = true\n"));
    let table = script.run_with(&["sweep", "s.toml", "--crash-points", "--quick"]);
    table.assert_ends(1, &["STUCK The service app crashes again after each restart", "(shop-0:4)", "fix:"]);
    table.assert_ends(1, &["checks without a fault: odd-inputs STUCK", "(no fault, new)"]);
    assert!(!table.text.contains("\n  odd inputs"), "{}", table.text);
    assert_eq!(table.text.matches("is in a crash loop").count(), 1, "{}", table.text);
    let verdict = std::fs::read(script.path("service/runs/crash-points/s/1-odd-inputs/verdict.json")).unwrap();
    let verdict: serde_json::Value = serde_json::from_slice(&verdict).unwrap();
    assert_eq!(verdict["odd_inputs"]["inputs"][0]["name"], "shop-0:4");
}

#[test]
#[ignore = "slow"]
fn a_check_without_faults_is_selected_repeated_and_accepted_without_any_crash_point() {
    let crashes = service("[[ -n $id || -n $FIXED ]] || exit 1");
    let script = Script::new("odd-alone", &crashes, &format!("{SCENARIO}odd_inputs = true\n"));
    let sweep =
        |more: &[&str]| script.run_with(&[&["sweep", "s.toml", "--crash-points", "--jobs", "1"], more].concat());
    sweep(&["--check", "many-inputs"]).assert_ends(1, &["INCOMPLETE", "needs `max_growth`"]);
    sweep(&["--check", "odd-inputs"])
        .assert_ends(1, &["1 new finding; the check odd-inputs fails (STUCK)", "(shop-0:4)"]);
    sweep(&["--failed", "--set", "service.app.env.FIXED='yes'"])
        .assert_ends(0, &["PASS: the flows hold with odd inputs, 1 fixed"]);
    sweep(&["--check", "odd-inputs"]).assert_ends(1, &["1 new finding"]);
    script.run_with(&["accept", "--all", "--reason", "Only our producers write here"]).assert_ends(0, &["accepted"]);
    assert!(!script.path("service/runs/accept").exists());
    sweep(&["--check", "odd-inputs"]).assert_ends(0, &["no new finding"]);
}

#[test]
#[ignore = "slow"]
fn a_race_is_the_finding_of_its_own_check_and_leaves_the_crash_points_their_verdict() {
    let hook = "[[ -z $FIXED && $last == $EPOCHSECONDS ]] && fee=0; last=$EPOCHSECONDS";
    let scenario = format!("{SCENARIO}reference = {{ inputs = 3, except_words = [] }}\n");
    let script = Script::new("race-alone", &service(hook), &scenario);
    let sweep =
        |more: &[&str]| script.run_with(&[&["sweep", "s.toml", "--crash-points", "--jobs", "1"], more].concat());
    sweep(&["--check", "races"])
        .assert_ends(1, &["the check races fails (DIFFERS)", "has `0` in `fee` instead of `5`"]);
    sweep(&["--failed", "--set", "service.app.env.FIXED='yes'"])
        .assert_ends(0, &["PASS: the flows hold with overlapping inputs, 1 fixed"]);
    sweep(&["--check", "races"]).assert_ends(1, &["1 new finding"]);
    script.run_with(&["accept", "--all", "--reason", "A ticket"]).assert_ends(0, &["accepted"]);
    assert!(!script.path("service/runs/accept").exists());
    let phrases =
        ["races known", "not tried: flow/differs/request-to-payments under faults", "at 1 selected crash point"];
    sweep(&["--failure", "kill-after", "--step", "POST"]).assert_ends(0, &phrases);
}

#[test]
fn a_service_that_keeps_a_connection_or_a_process_for_each_input_exceeds_its_growth() {
    let scenario = format!("{SCENARIO}max_growth = 5\n");
    run("growth-none", &service(""), &scenario).assert_ends(0, &["PASS"]);
    run("growth-connections", &service("exec {kept}<>/dev/tcp/payments/80"), &scenario)
        .assert_ends(1, &["open connections at the end"]);
    run("growth-threads", &service("sleep 999 3>&- &"), &scenario).assert_ends(1, &["threads at the end"]);
}

#[test]
fn with_short_reads_a_large_frame_arrives_in_pieces() {
    let script = "exec 3<>/dev/tcp/localhost/61613
        printf 'CONNECT\\naccept-version:1.2\\n\\n\\0SUBSCRIBE\\nid:1\\ndestination:/queue/orders\\n\\n\\0' >&3
        dd bs=65536 of=/dev/null count=12 <&3 2>&1 | grep -o '^[0-9]* bytes'; sleep 999";
    let scenario = SCENARIO
        .replace(r#"fields = { id = "o-{n}" }"#, r#"value = "9kB""#)
        .replace("chaos = \"3s\"", "chaos = \"12s\"");
    let bytes_in_twelve_reads = |key: &str| {
        let lines = run("short-reads", script, &format!("{key}\n{scenario}")).lines();
        lines[0].trim_end_matches(" bytes").parse::<u32>().unwrap()
    };
    assert!(bytes_in_twelve_reads("") > 90_000);
    assert!(bytes_in_twelve_reads("network.short_reads = true") < 45_000);
}

#[test]
#[ignore = "slow"]
fn with_short_reads_a_client_that_takes_a_read_for_a_frame_fails_and_one_that_buffers_passes() {
    let scenario = format!("network.short_reads = true\n{}", SCENARIO.replace("1/s", "10/s"));
    let one_read = "frame=$(dd bs=65536 count=1 status=none <&3 | tr -d '\\0')";
    let naive = service("").replace("read -r -d '' frame <&3", one_read);
    run("short-reads-whole", &naive, &scenario.replace("short_reads = true", "short_reads = false"))
        .assert_ends(0, &[]);
    run("short-reads-naive", &naive, &scenario).assert_ends(1, &["no output"]);
    run("short-reads-buffered", &service(""), &scenario).assert_ends(0, &["PASS"]);
}

#[test]
#[ignore = "slow"]
fn an_undecided_effect_makes_a_table_incomplete() {
    let script = Script::new("undecided", &service(""), &format!("{SCENARIO}undecided = ['mail: a missing mail']\n"));
    script
        .run_with(&["sweep", "s.toml", "--crash-points", "--failure", "kill-after", "--step", "POST"])
        .assert_ends(1, &["INCOMPLETE: a loss could go unnoticed in mail: a missing mail"]);
}
