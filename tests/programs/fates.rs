//! The fates of an input for which a program writes no output, and the results that a crash-point sweep may reuse or merge.

use std::fs;

use super::script::{Run, Script, run};

const SCENARIO: &str = r#"
cluster = { system = "activemq", brokers = 1, aliases = ["bus"] }
queue = [{ name = "orders" }, { name = "invoices" }, { name = "later" }]
phases = { warmup = "1s", chaos = "4s", settle = "10s" }
producer = [{ name = "shop", queue = "orders", rate = "1/s", client = "jms", fields = { id = "o-{n}" } }]
consumer = [{ name = "app", queues = ["orders"], command = ["bash", "app.sh"] }]
expect.flows = [{ from = "orders", to = "invoices", by = "id", times = "exactly-once" }]
"#;

/// A service that sends an invoice for each order but `o-3`, for which it runs `instead`. `retry SECONDS` returns the orders in the
/// queue `later` after that time.
fn service(instead: &str) -> String {
    format!(
        r#"frame() {{ printf '%s\n' $1 '' >&3; printf '%s\0' "$2" >&3; }}
        send() {{ frame "SEND destination:/queue/$1 persistent:true" "$body"; }}
        consume() {{
            exec 3<>/dev/tcp/bus/61613
            frame 'CONNECT accept-version:1.2 host:bus'
            frame "SUBSCRIBE id:1 destination:/queue/$1 ack:client-individual"
            while IFS= read -r -d '' message <&3; do
                [[ $message =~ $'\n'ack:([^$'\n']*) ]] || continue
                ack=${{BASH_REMATCH[1]}} body=${{message##*$'\n\n'}}
                eval "$2"
                frame "ACK id:$ack"
            done
        }}
        retry() {{ consume later "sleep $1; send orders" & }}
        fail() {{ {instead}; }}
        consume orders 'if [[ $body == *\"o-3\"* && ! $has_failed ]]; then has_failed=1; fail; else send invoices; fi'"#
    )
}

fn run_service(name: &str, instead: &str, keys: &str) -> Run {
    run(&format!("fate-{name}"), &service(instead), &format!("{SCENARIO}{keys}"))
}

#[test]
#[ignore = "slow"]
fn a_retry_after_five_minutes_passes_exactly_once_and_a_later_one_is_incomplete() {
    run_service("retried", "send later; retry 300", "").assert_ends(0, &["exactly once (10 inputs, 10 outputs)"]);
    run_service("waiting", "send later; retry 3000", "").assert_ends(1, &["INCOMPLETE", "it is still in later"]);
}

#[test]
#[ignore = "slow"]
fn an_allowed_waiting_input_does_not_excuse_a_reader_of_another_queue_that_has_stopped() {
    let scenario = SCENARIO.replace(
        r#"command = ["bash", "app.sh"] }"#,
        r#"command = ["bash", "app.sh"] }, { name = "mail", queues = ["invoices"], command = ["bash", "app.sh", "mail"] }"#,
    );
    let run_with = |name: &str, mail: &str| {
        let reader = format!("[ \"$1\" ] && consume invoices '{mail}'\nconsume orders");
        let script = service("send later; retry 3000").replace("consume orders", &reader);
        run(name, &script, &format!("{scenario}expect.allow = ['flow/waiting']\nexpect.unchecked_services = ['mail']"))
    };
    run_with("fate-waiting-allowed", "true").assert_ends(0, &["1 waiting as `allow` permits"]);
    run_with("fate-waiting-beside-harm", "sleep 100000").assert_ends(1, &["invoices"]);
}

#[test]
#[ignore = "slow"]
fn a_copy_that_nothing_reads_is_parked_and_passes_only_if_that_is_allowed() {
    run_service("parked", "send later", "").assert_ends(1, &["1 of 10 inputs is parked", "accept the finding"]);
    run_service("accepted", "send later", "expect.allow = ['flow/parked']")
        .assert_ends(0, &["1 parked as `allow` permits"]);
    run_service("gone", "true", "expect.allow = ['flow/parked']").assert_ends(1, &["flow/missing"]);
}

const REQUESTS: &str = r#"
phases = { warmup = "1s", chaos = "6s", settle = "10s" }
stub = [{ name = "api", port = 80, routes = [{ path = "/orders/{id}", fact = "stored" }] }]
producer = [{ name = "app", command = ["bash", "app.sh"], facts = { accepted = 'accepted (\S+)' } }]
expect.flows = [{ from = "fact(accepted)", to = "fact(stored)", by = "value" }]
"#;
/// Exits if a response takes over 2 s, and looks for a file among its libraries.
const CRASH_ONLY: &str = r#"while sleep 3; do
    id=o-$EPOCHSECONDS; exec 3<>/dev/tcp/api/80
    printf 'POST /orders/%s HTTP/1.1\r\nContent-Length: 0\r\n\r\n' $id >&3
    read -r -t 2 <&3 || exit 1
    [ -e node_modules/extra ]; echo accepted $id
done"#;

fn sweep(script: &Script, line: &str) -> Run {
    script.run_with(&Vec::from_iter(format!("sweep s.toml --crash-points --jobs 1 --step POST {line}").split(' ')))
}

#[test]
#[ignore = "slow"]
fn a_service_that_exits_during_a_stall_needs_no_kill() {
    sweep(&Script::new("fate-exit", CRASH_ONLY, REQUESTS), "--failure stall-kill").assert_ends(0, &["PASS"]);
}

#[test]
#[ignore = "slow"]
fn a_result_is_not_reused_once_an_installed_file_exists_that_the_program_only_looked_for() {
    let script = Script::new("fate-lookup", CRASH_ONLY, REQUESTS);
    fs::create_dir(script.path("service/node_modules")).unwrap();
    sweep(&script, "--failure kill-after").assert_ends(0, &[]);
    sweep(&script, "--failure kill-after").assert_ends(0, &["reused: 1 "]);
    fs::write(script.path("service/node_modules/extra"), "").unwrap();
    sweep(&script, "--failure kill-after").assert_ends(0, &["results are not used: ", "node_modules/extra"]);
}

#[test]
#[ignore = "slow"]
fn the_shards_of_two_scenarios_with_the_same_run_without_faults_are_not_merged() {
    let script = Script::new("fate-merge", CRASH_ONLY, REQUESTS);
    let shard = |keys| sweep(&script, &format!("--failure kill-after,kill-before --shard {keys}")).assert_ends(0, &[]);
    shard("0/2 --out a");
    shard("1/2 --out b --set expect.allow=['flow/missing']");
    script.run_with(&["merge", "a", "b"]).assert_ends(2, &["the scenarios or the commits of Odradek differ"]);
}
