//! Runs callers against a stub, whose facts show the requests that arrived.

use std::fs;

use trace::EventKind;

use super::script::{Run, Script, run, run_verbose};
use crate::support::{assert_contains, command};

/// A caller of 5 requests a second, for 10 s. Further keys of the caller may follow.
const SCENARIO: &str = r#"
phases = { warmup = "1s", chaos = "6s", settle = "6s" }
service = [{ name = "app", command = ["sleep", "100"] }]
expect.flows = [{ from = "fact(accepted)", to = "fact(stored)", by = "id" }]
[[stub]]
name = "api"
routes = [
  { path = "/orders", fact = "stored", latency = "500ms", body = '{"number":7}' },
  { path = "/closed", status = 403, body = "Log in\nfirst" },
]
[[caller]]
name = "browser"
url = "{url:api}/orders"
rate = "5/s"
fields = { id = "o-{n}" }
fact = "accepted"
"#;

fn fault(keys: &str) -> String {
    format!("\n[[fault]]\nat = '1050ms'\n{keys}")
}

fn uncertain(run: &Run) -> Vec<String> {
    run.collect(|event| match &event.kind {
        EventKind::MayHaveDone { id, .. } => Some(id.to_string()),
        _ => None,
    })
}

#[test]
#[ignore = "slow"]
fn overlapping_requests_of_all_nodes_are_facts_with_their_responses() {
    let run = run_verbose("caller-plain", "", &format!("{SCENARIO}count = 2"));
    run.assert_ends(0, &["browser calls api", "browser 100 0 0 0 0.5 s", "100 inputs, 100 outputs"]);
    assert!(run.facts().contains(&r#"accepted {"id":"o-99","response":{"number":7}}"#.to_owned()));
}

#[test]
fn only_requests_that_were_sent_before_a_crash_are_uncertain() {
    let script =
        Script::new("caller-crash", "", &(SCENARIO.to_owned() + &fault("kind = 'crash'\nnode = 'api'\ndown = '2s'")));
    let run = script.run_verbose();
    run.assert_ends(0, &["browser-0 gets no response", "gets 2xx responses again", "browser 37 0 13 0"]);
    assert_eq!(uncertain(&run), [8, 9, 10].map(|n| format!(r#"{{"id":"o-{n}"}}"#)));

    let verdict = fs::read_to_string(script.path("service/runs/s/1/verdict.json")).unwrap();
    let verdict: serde_json::Value = serde_json::from_str(&verdict).unwrap();
    assert_eq!(verdict["callers"]["browser"]["unanswered"], 13);
    assert!(command(&script.path("service"), &["report", "runs/s/1"]).output().unwrap().status.success());
    let report = fs::read_to_string(script.path("service/runs/s/1/report.html")).unwrap();
    assert_contains(&report, &["<h2>Callers", "requests fail", "browser (caller) → api (stub)</td><td>40"]);
}

#[test]
fn retries_repeat_the_same_request_until_a_partition_heals() {
    let partition = fault("kind = 'partition'\nfrom = 'browser'\nto = 'api'\nfor = '2s'");
    let run = run_verbose(
        "caller-retries",
        "",
        &format!("{SCENARIO}timeout = '1s'\nretries = 5\nbackoff = '100ms'{partition}"),
    );
    run.assert_ends(0, &["timed out", "browser 50 0 0", "50 inputs"]);
    assert_eq!(run.facts().iter().filter(|fact| *fact == r#"stored {"id":"o-10"}"#).count(), 2);
    assert!(uncertain(&run).is_empty());
}

#[test]
#[ignore = "slow"]
fn the_open_requests_of_a_killed_caller_are_uncertain() {
    let kill = fault("kind = 'kill-client'\nnode = 'browser-0'\ndown = '1s'");
    let run = run("caller-killed", "", &format!("{SCENARIO}{kill}"));
    run.assert_ends(0, &["3 more requests with an unknown outcome"]);
}

#[test]
#[ignore = "slow"]
fn requests_beyond_the_bound_are_left_out_and_those_open_at_the_end_are_uncertain() {
    let scenario = SCENARIO.replace("500ms", "60s").replace("5/s", "30/s") + "timeout = '60s'";
    let run = run("caller-bound", "", &scenario);
    run.assert_ends(1, &["browser left out 44 requests", "256 got no response: the run ended"]);
    assert_eq!(uncertain(&run).len(), 256);
}

#[test]
#[ignore = "slow"]
fn a_caller_without_a_2xx_response_proves_nothing() {
    let run = run_verbose("caller-refused", "", &SCENARIO.replace("}/orders", "}/closed"));
    run.assert_ends(1, &["50 with 403", "proved nothing: caller browser", "50 got status 403 with `Log in first`"]);
}

#[test]
fn a_caller_sends_nothing_before_its_service_listens() {
    let run = run("caller-waits", "", &SCENARIO.replace("{url:api}", "http://app:81"));
    run.assert_ends(1, &["it sent no request, since nothing listened"]);
}

#[test]
fn a_flow_by_a_field_of_the_response_is_judged_although_some_requests_have_none() {
    let scenario = SCENARIO.replace(r#"by = "id""#, "by = { from = 'response.number', to = 'number' }");
    let scenario =
        scenario.replace("{ id =", "{ number = 7, id =") + &fault("kind = 'crash'\nnode = 'api'\ndown = '2s'");
    run("caller-response", "", &scenario).assert_ends(0, &["37 inputs"]);
}

#[test]
fn a_burst_adds_its_requests() {
    let burst = run_verbose("caller-burst", "", &format!("{SCENARIO}bursts = [{{ at = '1s', count = 7 }}]"));
    burst.assert_ends(0, &["browser 57 0 0"]);
}

#[test]
#[ignore = "slow"]
fn a_value_of_a_set_up_request_is_sent_and_a_missing_one_or_a_refusal_is_quoted() {
    let with_setup = |path: &str, field: &str| {
        let scenario = SCENARIO.replace("o-{n}", &format!("o-{{n}}-{{response:{field}}}"));
        let scenario = scenario.replace("routes = [", "routes = [{ path = '/login', body = '{\"user\":5}' },");
        run("caller-setup", "", &format!("{scenario}setup = [{{ url = '{{url:api}}/{path}' }}]"))
    };
    assert_eq!(with_setup("login", "user").facts()[..2], ["api /login", r#"stored {"id":"o-0-5"}"#]);
    with_setup("login", "name")
        .assert_ends(1, &[r#"a value for {response:name}; the last one came with `{"user":5}`"#]);
    with_setup("closed", "user")
        .assert_ends(1, &["the set-up request GET http://api/closed got status 403 with `Log in first`"]);
}

#[test]
fn the_set_up_requests_are_repeated_after_status_403() {
    let scenario = SCENARIO.replace("{url:api}/orders", "{url:api}/closed") + "setup = [{ url = '{url:api}/orders' }]";
    assert!(run("caller-login", "", &scenario).facts().iter().filter(|fact| *fact == "stored /orders").count() > 1);
}
