//! Applications that recover from a fault in time, late or never.

use trace::{EventKind, Phase};

use super::script::{Run, run, run_verbose};

/// An API that is killed once. Further keys may follow.
const API: &str = "phases = { warmup = '3s', chaos = '4s', settle = '8s', extension = '30s' }
    service = [{ name = 'app', command = ['sh', 'app.sh'], port = 80 }]
    caller = [{ name = 'browser', url = '{url:app}/', rate = '1/s', timeout = '2s' }]
    fault = [{ at = '2s', kind = 'kill-client', node = 'app-0', down = '1s' }]
    expect.never = ['events(fact) > 999']\n";

/// A program that prints both ends of a flow, and is killed once.
const FLOW: &str = r"phases = { warmup = '2s', chaos = '4s', settle = '8s', extension = '20s' }
    service = [{ name = 'app', command = ['sh', 'app.sh'], facts = { got = 'got (\S+)', done = 'done (\S+)' } }]
    fault = [{ at = '1s', kind = 'kill-client', node = 'app', down = '1s' }]
    expect.flows = [{ from = 'fact(got)', to = 'fact(done)', by = 'key' }]
    ";

/// Runs an API whose second process runs `restart` before it listens.
fn run_api(name: &str, restart: &str, scenario: &str) -> Run {
    run(name, &format!("[ -e started ] && {restart}; touch started; exec ./client http 0.0.0.0 80"), scenario)
}

/// A program whose first process finishes one input, and whose second runs `restart`.
fn flow_script(restart: &str) -> String {
    format!("if [ -e started ]; then {restart}; else touch started; echo got 1; echo done 1; fi; exec sleep 999")
}

fn run_flow(name: &str, restart: &str, scenario: &str) -> Run {
    run(name, &flow_script(restart), scenario)
}

/// The second at which settle ended. The trace must have the events of one run only.
fn end_of(run: &Run) -> u64 {
    let ends: Vec<_> =
        run.events.iter().filter(|it| it.kind == EventKind::PhaseBegan { phase: Phase::Verify }).collect();
    assert_eq!(ends.len(), 1);
    ends[0].at / 1_000_000_000
}

fn ending_early(scenario: &str) -> String {
    scenario.replace("settle = '8s'", "settle = '60s', ends_early = true")
}

#[test]
#[ignore = "slow"]
fn a_run_is_extended_only_until_its_api_has_recovered() {
    let (quick, slow) = (run_api("api-quick", "true", API), run_api("api-slow", "sleep 12", API));
    quick.assert_ends(0, &[]);
    slow.assert_ends(0, &["a caller had not recovered in time"]);
    assert_eq!(end_of(&quick), 15);
    assert!((22..40).contains(&end_of(&slow)), "{}", end_of(&slow));
}

#[test]
#[ignore = "slow"]
fn an_api_that_stays_down_fails_at_the_limit_unless_that_is_allowed() {
    let dead = run_api("api-dead", "exec sleep 999", API);
    dead.assert_ends(1, &["program/unavailable/app", "app has accepted no request of browser since"]);
    let allowed = run_api("api-allowed", "exec sleep 999", &format!("{API}expect.allow = ['program/unavailable/app']"));
    allowed.assert_ends(0, &[]);
    assert_eq!((end_of(&dead), end_of(&allowed)), (45, 15));
}

#[test]
fn an_allowance_for_an_unknown_service_is_refused() {
    run_api("api-misspelt", "true", &format!("{API}expect.allow = ['program/stalled/ap']"))
        .assert_ends(2, &["unknown service `ap`"]);
}

#[test]
#[ignore = "slow"]
fn one_broken_instance_of_two_fails_a_run_that_ends_early() {
    let scenario = ending_early(API).replace("port = 80", "port = 80, count = 2");
    run_api("api-half", "exec ./client ignore 0.0.0.0 80", &scenario).assert_ends(1, &["app accepted only"]);
}

#[test]
#[ignore = "slow"]
fn a_caller_without_a_request_after_the_fault_proves_nothing() {
    let run = run_api("api-rare", "true", &API.replace("1/s", "1/m"));
    run.assert_ends(1, &["it sent no request after the last fault"]);
}

#[test]
#[ignore = "slow"]
fn an_early_end_waits_for_an_eventually() {
    let scenario = ending_early(API) + "expect.eventually = [{ that = 'events(fact) >= 22', within = '29s' }]";
    let (plain, waiting) =
        (run_api("early-plain", "true", &ending_early(API)), run_api("early-waits", "true", &scenario));
    waiting.assert_ends(0, &[]);
    assert!(end_of(&plain) < 17 && (22..40).contains(&end_of(&waiting)), "{} {}", end_of(&plain), end_of(&waiting));
}

#[test]
#[ignore = "slow"]
fn a_flow_without_fresh_input_proves_nothing_unless_its_input_is_declared_finite() {
    run_flow("flow-idle", "true", FLOW).assert_ends(1, &["no new input arrived"]);
    let finite = run_flow("flow-finite", "true", &format!("{FLOW}expect.allow = ['flow/idle']"));
    finite.assert_ends(0, &[]);
    assert_eq!(end_of(&finite), 14);
}

#[test]
#[ignore = "slow"]
fn a_flow_whose_fresh_input_comes_after_the_planned_end_passes() {
    run_flow("flow-rare", "sleep 25; echo got 2; echo done 2", FLOW).assert_ends(0, &["2 inputs, 2 outputs"]);
}

#[test]
#[ignore = "slow"]
fn a_flow_that_may_lose_inputs_fails_if_it_loses_all_after_the_fault() {
    let scenario = FLOW.replace("'key'", "'key', times = 'at-most-once'");
    run_flow("flow-stalled", "echo got 2", &scenario).assert_ends(1, &["flow/stalled/"]);
}

#[test]
#[ignore = "slow"]
fn an_output_after_the_planned_end_passes_unless_within_or_the_extension_is_shorter() {
    let job = "echo got 2; sleep 22; echo done 2";
    let passed = run_verbose("flow-job", &flow_script(job), FLOW);
    passed.assert_ends(0, &["longest delay", "2 0 0 22.0 s", "repeated with 20.0 s more"]);
    assert_eq!(end_of(&passed), 34);
    run_flow("flow-late", job, &FLOW.replace("'key'", "'key', within = '21s'")).assert_ends(1, &["flow/late/"]);
    run_flow("flow-unextended", job, &FLOW.replace("'20s'", "'0s'")).assert_ends(1, &["flow/missing/"]);
}

#[test]
#[ignore = "slow"]
fn a_consumer_that_waits_for_a_standby_to_return_is_stalled() {
    let scenario = r#"cluster = { system = "activemq", brokers = 2 }
        queue = [{ name = "orders" }]
        phases = { warmup = "8s", chaos = "80s", settle = "12s" }
        producer = [{ name = "shop", queue = "orders", rate = "12/m", client = "jms", fields = { id = "o-{n}" } }]
        consumer = [{ name = "app", queues = ["orders"], command = ["bash", "app.sh"], facts = { done = 'done (\S+)' } }]
        fault = [{ at = "1s", kind = "crash", node = "broker-2" }]
        expect.flows = [{ from = "orders", to = "fact(done)", by = "id" }]"#;
    let script = r#"exec 3<>/dev/tcp/broker-1/61613
        frame() { printf '%s\n' $1 '' >&3; printf '\0' >&3; }
        frame 'CONNECT accept-version:1.2 host:bus'
        frame 'SUBSCRIBE id:work destination:/queue/orders ack:client-individual'
        while IFS= read -r -d '' message <&3; do
            [[ $message =~ $'\n'ack:([^$'\n']*) ]] || continue
            [[ $message == *'"o-3"'* ]] && sleep PAUSE
            echo "done ${message##*$'\n\n'}"; frame "ACK id:${BASH_REMATCH[1]}"
        done"#;
    run("stall-long", &script.replace("PAUSE", "73"), scenario).assert_ends(1, &["program/stalled/app"]);
    run("stall-short", &script.replace("PAUSE", "50"), scenario).assert_ends(0, &[]);

    // A service does not declare what it reads, and here it is not the only program.
    let services = r#"service = [{ name = "idle", command = ["sleep", "999"] }, { name = "app","#;
    let scenario = scenario.replace(r#"consumer = [{ name = "app", queues = ["orders"],"#, services);
    run("stall-of-service", &script.replace("PAUSE", "73"), &scenario).assert_ends(1, &["program/stalled/app"]);
    run("wait-of-service", &script.replace("PAUSE", "50"), &scenario).assert_ends(0, &[]);
}

#[test]
#[ignore = "slow"]
fn an_unknown_step_gets_no_warning_beside_an_alternative_that_is_known() {
    let has_warning = |name: &str| {
        let fault = |step| {
            format!(
                "{{ step = {{ service = 'app', after = 'fact {step}' }}, kind = 'pause', node = 'emitter', for = '1s', optional = true }}, "
            )
        };
        let scenario = FLOW.replace("fault = [", &format!("fault = [{}{}", fault("other"), fault(name)));
        let run =
            run_flow(&format!("step-{name}"), "echo got 2; echo done 2; sleep 2; echo got 3; echo done 3", &scenario);
        run.assert_ends(0, &[]);
        run.text.contains("did not fire")
    };
    assert!(has_warning("misspelt") && !has_warning("done"));
}

#[test]
#[ignore = "slow"]
fn an_allowance_for_one_lack_of_recovery_covers_no_other() {
    let lossy = FLOW.replace("by = 'key'", "by = 'key', times = 'at-most-once'");
    let stalled =
        run_flow("allowed-idle", "sleep 1; echo got 2", &format!("{lossy}expect.allow = ['flow/idle', 'flow/late']"));
    stalled.assert_ends(1, &["flow/stalled"]);
    let allowances = "expect.allow = ['flow/idle', 'flow/stalled', 'flow/late']";
    let lost = run_flow("allowed-all", "echo got 2; sleep 1; echo got 3; echo done 3", &format!("{FLOW}{allowances}"));
    lost.assert_ends(1, &["1 of 3 inputs"]);
    let dead = run_api("allowed-stall", "exec sleep 999", &format!("{API}expect.allow = ['program/stalled/app']"));
    dead.assert_ends(1, &["program/unavailable/app"]);
}
