//! Checks which requests and rows a flow counts.

use super::script::{Script, run};

const CALLER: &str = "url = '{url:api}', rate = '2/s', fields = { id = 'o-{n}' }, fact = 'accepted'";

/// A flow from the callers to a stub that stores each request, and responds with this status.
fn scenario(callers: &str, status: u16, flow_keys: &str) -> String {
    format!(
        "phases = {{ warmup = '1s', chaos = '2s', settle = '4s' }}
        service = [{{ name = 'app', command = ['sleep', '999'] }}]
        stub = [{{ name = 'api', routes = [{{ fact = 'stored', status = {status} }}] }}]
        caller = [{callers}]
        [[expect.flows]]
        from = 'fact(accepted)'\nto = 'fact(stored)'\nby = 'id'\ntimes = 'exactly-once'\n{flow_keys}"
    )
}

#[test]
#[ignore = "slow"]
fn the_same_request_of_two_callers_is_one_input_unless_something_distinguishes_them() {
    let twice = |name, keys: &str, flow_keys| {
        run(name, "", &scenario(&format!("{{ name = 'a', {keys} }}, {{ name = 'b', {keys} }}"), 200, flow_keys))
    };
    twice("repeat", CALLER, "").assert_ends(1, &["flow/duplicate", "is one input"]);
    twice("repeat-per-request", CALLER, "per = 'request'").assert_ends(0, &[]);
    twice("repeat-header", &format!("{CALLER}, headers = {{ Tenant = '{{client}}' }}"), "").assert_ends(0, &[]);
    twice("repeat-constant", &CALLER.replace("{n}", "1"), "").assert_ends(0, &["1 distinct id"]);
}

#[test]
fn a_redirect_is_accepted_only_if_the_caller_lists_its_status() {
    let redirected = |name, keys| run(name, "", &scenario(&format!("{{ name = 'a', {CALLER}{keys} }}"), 303, ""));
    redirected("see-other", "").assert_ends(1, &["give the caller accepted = [303]"]);
    redirected("see-other-invalid", ", accepted = [500]").assert_ends(2, &["statuses from 200 to 499"]);
    let accepted = redirected("see-other-listed", ", accepted = [303]");
    accepted.assert_ends(0, &["exactly once"]);
    assert!(!accepted.text.contains("gets status 303"), "{}", accepted.text);
}

#[test]
#[ignore = "slow"]
fn a_row_of_init_is_no_output_and_reading_it_changes_no_data() {
    let scenario = "phases = { warmup = '2s', chaos = '1s', settle = '2s' }
        producer = [{ name = 'app', command = ['echo', 'did start'], facts = { did = 'did (.+)' } }]
        expect.flows = [{ from = 'fact(did)', to = 'fact(stored)', by = 'id' }]
        [[server]]
        name = 'db'\ncommand = ['sh', 'app.sh']\nport = 1\nready = '^ready'
        init = { command = ['sh', '-c', 'echo seed > data/log'] }
        queries = { stored = ['sh', '-c', 'cat data/log; rm data/log'] }";
    let server = "mkdir -p data; echo ready; (sleep 1; echo start >> data/log) & exec sleep 1000";
    let script = Script::new("initial-rows", server, scenario);
    let run = script.finish(script.command().env("XDG_CACHE_HOME", script.path("cache")).output().unwrap());
    run.assert_ends(0, &["1 input, 1 output, 1 more row from `init`"]);
}
