//! Runs a shell script as a `[[server]]`. tests/external/servers runs the presets with their real servers.

use std::fs;

use super::script::{Run, Script};

/// A server that counts its starts in its data folder.
const SERVER: &str = "mkdir -p data; echo start >> data/log; echo ready; exec sleep 1000";

/// A scenario without a cluster, whose server has these further keys.
fn scenario(keys: &str, rest: &str) -> String {
    format!(
        r#"phases = {{ warmup = "2s", chaos = "4s", settle = "2s" }}
        {rest}
        [[server]]
        name = "db"
        command = ["sh", "app.sh"]
        port = 1
        ready = "^ready"
        {keys}"#
    )
}

fn run_in(script: &Script) -> Run {
    script.finish(script.command().env("XDG_CACHE_HOME", script.path("cache")).output().unwrap())
}

fn run(name: &str, script: &str, keys: &str, rest: &str) -> Run {
    run_in(&Script::new(&format!("server-{name}"), script, &scenario(keys, rest)))
}

const CRASH: &str = r#"fault = [{ at = "1s", kind = "crash", node = "servers", down = "1s" }]"#;
const PASSING_CHECK: &str = r#"checks = { none = ["true"] }"#;

#[test]
#[ignore = "slow"]
fn services_start_when_the_server_is_ready_and_queries_read_it_after_its_restart() {
    let rest = format!(
        r#"{CRASH}
        producer = [{{ name = "app", command = ["echo", "did start"], facts = {{ did = 'did (.+)' }} }}]
        expect.allow = ["flow/idle"]
        expect.flows = [{{ from = "fact(did)", to = "fact(stored)", by = "id" }}]"#
    );
    let run = run("order", &format!("sleep 1; {SERVER}"), r#"queries = { stored = ["cat", "data/log"] }"#, &rest);
    run.assert_ends(0, &["1 input, 2 outputs"]);
    assert_eq!(run.lines(), ["ready", "did start", "ready"]);
    assert_eq!(run.facts(), ["did start", "stored start", "stored start"]);
}

#[test]
#[ignore = "slow"]
fn init_is_repeated_only_when_a_file_that_it_read_changes_and_the_cache_changes_no_run() {
    let keys = format!(
        r#"init = {{ command = ["cp", "seed", "data/seed"] }}
        queries = {{ stored = ["cat", "data/seed"] }}
        {PASSING_CHECK}"#
    );
    let script = Script::new("server-init", SERVER, &scenario(&keys, ""));
    let runs = ["one", "one", "two"].map(|seed| {
        fs::write(script.path("service/seed"), seed).unwrap();
        let run = run_in(&script);
        run.assert_ends(0, &[]);
        assert_eq!(run.facts(), [format!("stored {seed}")]);
        (run.events, fs::read_dir(script.path("cache/odradek/servers")).unwrap().count())
    });
    assert_eq!(runs.each_ref().map(|(_, entries)| *entries), [1, 1, 2]);
    assert_eq!(runs[0].0, runs[1].0);
}

#[test]
#[ignore = "slow"]
fn a_row_of_a_check_fails_the_run_unless_it_is_expected_or_allowed() {
    let keys = r#"checks = { none = ["true"], started = ["cat", "data/log"] }"#;
    run("check", SERVER, keys, "").assert_ends(1, &["query/started", "returned 1 row: start"]);
    run("check-expected", SERVER, keys, r#"expect.violation = ["query/started"]"#).assert_ends(0, &[]);
    run("check-allowed", SERVER, keys, r#"expect.allow = ["query/started"]"#).assert_ends(0, &[]);
    run("check-vacuous", SERVER, keys, r#"expect.allow = ["query"]"#).assert_ends(1, &["proved nothing"]);
}

#[test]
#[ignore = "slow"]
fn a_failing_query_or_init_ends_the_run_with_its_own_error() {
    let command = r#"["sh", "-c", "echo no such table >&2; exit 1"]"#;
    let error = r#"sh ended with exit status 1: "no such table""#;
    run("query", SERVER, &format!("checks = {{ c = {command} }}"), "").assert_ends(3, &["the check `c`", error]);
    run("bad-init", SERVER, &format!("init = {{ command = {command} }}"), "").assert_ends(2, &["`init`", error]);
}

#[test]
#[ignore = "slow"]
fn a_server_that_does_not_start_or_recover_ends_the_run_with_its_own_error() {
    run("exits", "echo FATAL: bad option; exit 1", PASSING_CHECK, "").assert_ends(3, &["did not start", "bad option"]);
    run("silent", "exec sleep 1000", PASSING_CHECK, "").assert_ends(3, &["'^ready' within 60 s"]);
    let script = format!("[ ! -e data ] || {{ echo PANIC: bad log; exit 1; }}; {SERVER}");
    run("corrupt", &script, PASSING_CHECK, CRASH).assert_ends(1, &["program/not-recovered/db", "PANIC: bad log"]);
}

#[test]
fn a_preset_without_its_installation_is_refused() {
    let scenario = r#"server = [{ name = "db", preset = "postgres", path = "nowhere" }]"#;
    run_in(&Script::new("server-missing", "", scenario)).assert_ends(2, &["server `db`: there is no `postgres` at"]);
}
