//! The faults that delay, refuse or repeat single requests, and the programs and inputs that start late or stop early.

use plan::{FaultType, Plan};
use scenario::Scenario;

use super::script::{PRODUCER, run};

const SCENARIO: &str = r#"
phases = { warmup = "1s", chaos = "8s", settle = "6s" }
stub = [{ name = "api", routes = [{ path = "/{id}", fact = "stored" }] }, { name = "mail", port = 25, preset = "smtp", fact = "mailed" }]
producer = [{ name = "app", command = ["bash", "app.sh"], facts = { sent = 'sent (\S+)' } }]
expect.flows = [{ from = "fact(sent)", to = "fact(stored)", by = "value" }]
"#;

/// Prints each id with the status of its request.
const POST: &str = r#"post() ( exec 3<>/dev/tcp/api/80; printf "POST /o-$1 HTTP/1.1\r\n\r\n" >&3; read -r _ s _ <&3; echo sent o-$1 $s )
    for n in 1 2 3 4 5 6; do post $n & sleep 2; done"#;

fn at_first_request(side: &str, fault: &str) -> String {
    format!(
        "{SCENARIO}fault = [{{ step = {{ service = 'app', {side} = 'any request' }}, from = 'emitter', to = 'peer', {fault} }}]"
    )
}

#[test]
#[ignore = "slow"]
fn a_stalled_connection_delays_a_request_or_its_response_while_the_next_one_overtakes() {
    let facts = |side| {
        let run = run(&format!("late-{side}"), POST, &at_first_request(side, "kind = 'stall-connection', for = '3s'"));
        run.assert_ends(0, &["stall-connection app-0 <-> api"]);
        run.facts()[2..6].join(", ")
    };
    assert_eq!(facts("before"), "stored o-3, sent o-3, stored o-2, sent o-2");
    assert_eq!(facts("after"), "stored o-2, stored o-3, sent o-3, sent o-2");
}

#[test]
#[ignore = "slow"]
fn a_refused_request_gets_the_status_and_is_no_output() {
    let run = run("error-http", POST, &at_first_request("before", "kind = 'error-response', code = 429, times = 2"));
    run.assert_ends(1, &["2 of 6 inputs have no output", "api refused its request with status 429"]);
    assert_eq!(run.lines()[..4], ["sent o-1 200", "sent o-2 429", "sent o-3 429", "sent o-4 200"]);
}

#[test]
#[ignore = "slow"]
fn a_code_that_no_request_can_get_makes_the_run_incomplete() {
    let run = run("error-code", POST, &at_first_request("before", "kind = 'error-response', code = 19"));
    run.assert_ends(1, &["INCOMPLETE", "no request on which it can act"]);
}

#[test]
#[ignore = "slow"]
fn a_refused_mail_gets_451_and_is_no_fact() {
    let script = r"sleep 2; for n in 1 2; do
        printf 'HELO a\r\nMAIL FROM:<a@b>\r\nRCPT TO:<c@d>\r\nDATA\r\nhi\r\n.\r\nQUIT\r\n' | ./client send mail 25 | grep -c ^451; done; true";
    let run = run(
        "error-smtp",
        script,
        &format!("{SCENARIO}fault = [{{ at = '0s', kind = 'error-response', from = 'app', to = 'mail', times = 1 }}]"),
    );
    assert_eq!((run.lines().join(" "), run.facts().len()), ("1 0".into(), 1));
}

#[test]
#[ignore = "slow"]
fn a_produce_request_that_is_refused_never_reaches_the_log() {
    let fault =
        "[[fault]]\nat = '0s'\nkind = 'error-response'\nfrom = 'app'\nto = 'brokers'\napi = 'Produce'\ntimes = 1";
    let run = run("error-kafka", "sleep 4; ./client produce a; ./client produce b", &format!("{PRODUCER}{fault}"));
    run.assert_ends(0, &["PASS: 1 acknowledged record"]);
    // A single replica is always in sync, so the error cannot be NOT_ENOUGH_REPLICAS.
    assert!(run.events.iter().any(|event| format!("{:?}", event.kind).contains("NOT_LEADER_OR_FOLLOWER")));
}

#[test]
#[ignore = "slow"]
fn a_request_loop_fails_and_its_allowance_hides_no_other_violation() {
    // SyncGroup version 0 of an unknown member, 500 times a second.
    let script = r#"sleep 1; ./client produce a; exec 3<>/dev/tcp/broker-1/9092; cat <&3 >/dev/null &
        for _ in {1..50}; do
            for id in {10..59}; do printf "\0\0\0\x18\0\x0e\0\0\0\0\0\x$id\0\0\0\x01g\0\0\0\x01\0\x01m\0\0\0\0" >&3; done; sleep 0.1
        done; kill $!"#;
    let scenario = PRODUCER.replace("\"sh\"", "\"bash\"");
    run("request-loop", script, &scenario).assert_ends(1, &["request loop", "SyncGroup"]);
    let allowed = format!("{scenario}[expect]\nallow = ['program/request-loop']\n");
    run("request-loop-allowed", script, &allowed).assert_ends(0, &["PASS"]);
    run("request-loop-and-crashes", &format!("[ -e ran ] && exit 1; touch ran; {script}; exit 1"), &allowed)
        .assert_ends(1, &["crash-loop"]);
}

#[test]
#[ignore = "slow"]
fn an_allowed_reordering_hides_no_missing_output() {
    let scenario = r#"phases = { warmup = "1s", chaos = "1s", settle = "10s", extension = "0s" }
        producer = [{ name = "app", command = ["bash", "app.sh"], facts = { got = 'got (\S+)', done = 'done (\S+)' } }]
        expect.flows = [{ from = "fact(got)", to = "fact(done)", by = "id", order = "customer" }]"#;
    let script = |outputs| {
        format!(
            r#"say() {{ echo $1 '{{"customer":1,"id":'$2'}}'; }}; for n in 1 2 3; do say got $n; done; for n in {outputs}; do say done $n; done"#
        )
    };
    let allowed = format!("{scenario}\nexpect.allow = ['flow/reordered']");
    run("reordered", &script("1 3 2"), scenario).assert_ends(1, &["flow/reordered"]);
    run("reordered-allowed", &script("1 3 2"), &allowed).assert_ends(0, &["1 reordered as `allow` permits"]);
    run("reordered-and-lost", &script("3 2"), &allowed).assert_ends(1, &["flow/missing"]);
}

const CALLER: &str = "phases = { warmup = '1s', chaos = '2s', settle = '4s' }
    service = [{ name = 'app', command = ['sleep', '999'] }]
    stub = [{ name = 'api', routes = [{ fact = 'stored' }] }]
    caller = [{ name = 'web', url = '{url:api}', rate = '2/s', fields = { id = '{uuid}' }, fact = 'accepted' }]
    fault = [{ at = '100ms', kind = 'repeat-input', node = 'web', for = '1s' }]
    expect.flows = [{ from = 'fact(accepted)', to = 'fact(stored)', by = 'id', times = 'exactly-once' }]";

#[test]
fn a_repeated_request_is_one_input_whose_second_output_is_a_duplicate() {
    run("repeat-caller", "", CALLER).assert_ends(1, &["flow/duplicate", "2 of 12 outputs are too many"]);
}

#[test]
#[ignore = "slow"]
fn a_jms_producer_sends_a_repeated_input_only_after_the_outcome_of_the_first() {
    let scenario = "cluster = { system = 'activemq', brokers = 1 }
        phases = { warmup = '2s', chaos = '6s', settle = '10s' }
        queue = [{ name = 'orders' }]
        producer = [{ name = 'shop', queue = 'orders', rate = '2/s', client = 'jms' }]
        consumer = [{ name = 'billing', queues = ['orders'] }]
        fault = [
            { at = '0s', kind = 'repeat-input', node = 'shop', for = '4s' },
            { at = '0s', kind = 'slow-link', from = 'shop', to = 'brokers', latency = { p50 = '50ms', p99 = '60ms' }, for = '5s' },
        ]";
    run("repeat-jms", "", scenario).assert_ends(0, &["PASS"]);
}

#[test]
#[ignore = "slow"]
fn inputs_that_stop_before_the_healing_leave_the_recovery_unchecked() {
    let scenario = CALLER.replace("settle =", "inputs_stop = '700ms', settle =").replace("exactly", "at-least");
    run("inputs-stop", "", &scenario).assert_ends(1, &["INCOMPLETE", "sent no request after the last fault"]);
    let allowed = format!("{scenario}\nexpect.allow = ['flow/idle', 'program/unavailable']");
    run("inputs-stop-allowed", "", &allowed).assert_ends(0, &["(4 inputs, 5 outputs"]);
}

#[test]
fn a_program_and_a_caller_that_start_late_do_nothing_before_their_times() {
    let scenario = CALLER.replace("settle =", "programs_start = '1s', inputs_start = '500ms', settle =");
    let scenario = scenario.replace("['sleep', '999']", "['bash', 'app.sh']").replace("exactly", "at-least");
    let run = run("late-start", "echo started; sleep 999", &scenario);
    run.assert_ends(0, &["PASS"]);
    let first = |text| run.events.iter().find(|event| format!("{:?}", event.kind).contains(text)).unwrap();
    let half_seconds = |text| first(text).at / 500_000_000;
    assert_eq!((half_seconds("CallEnded"), half_seconds("\"started\"")), (3, 4));
}

#[test]
fn a_pause_of_the_inputs_needs_a_later_end() {
    for (keys, text) in [("inputs_pause = '1s'", "never resume"), ("inputs_resume = '1s'", "have not paused")] {
        run("pause-refused", "", &CALLER.replace("settle =", &format!("{keys}, settle ="))).assert_ends(2, &[text]);
    }
}

#[test]
fn inputs_that_stop_before_they_start_are_refused() {
    let scenario = CALLER.replace("settle =", "inputs_start = '1s', inputs_stop = '1s', settle =");
    run("inputs-reversed", "", &scenario).assert_ends(2, &["the inputs stop before they start"]);
}

#[test]
fn a_stall_and_the_selector_peer_are_refused_without_a_step() {
    for (fault, name) in [
        ("kind = 'stall-connection', from = 'app', to = 'api'", "stall-connection"),
        ("kind = 'crash', node = 'peer'", "peer"),
    ] {
        let scenario = format!("{SCENARIO}fault = [{{ at = '0s', {fault} }}]");
        run(name, "", &scenario).assert_ends(2, &[&format!("`{name}` requires `step`")]);
    }
}

#[test]
#[ignore = "slow"]
fn the_search_of_a_new_scenario_draws_each_failure_at_steps_and_its_plans_read_back() {
    for system in plan::System::ALL.iter().copied() {
        let list = |word: &str| vec![word.to_owned()];
        let (name, dir) = ("app".into(), ".".into());
        let template =
            scenario::ProgramTemplate { system, name, command: list("true"), dir, reads: list("a"), writes: list("b") };
        let text = template.render_ordered();
        let options = scenario::Options { variant: Some("search".into()), ..Default::default() };
        let search = Scenario::parse("", &text, &options).unwrap();
        let plans: Vec<Plan> = (0..40).map(|seed| search.resolve(seed, None).unwrap()).collect();
        plans
            .iter()
            .for_each(|plan| assert_eq!(scenario::parse_plan("", &plan.to_toml()).unwrap().faults, plan.faults));
        let kinds = || plans.iter().flat_map(|plan| &plan.faults).map(|fault| &fault.kind);
        for wanted in
            [FaultType::StallConnection, FaultType::ErrorResponse, FaultType::RepeatInput, FaultType::AddMember]
        {
            assert!(kinds().any(|kind| kind.fault_type() == wanted), "{wanted:?}");
        }
        assert!(kinds().any(|kind| kind.lasts() > Some(system.catalogue().long_outages.session)));
    }
}
