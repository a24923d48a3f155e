//! Runs a service against a stand-in for a search engine. tests/external/stores runs the real one.

use std::fs;
use std::path::PathBuf;
use std::sync::LazyLock;

use super::script::{Run, Script};
use crate::support::compile_c;

static PROGRAM: LazyLock<PathBuf> = LazyLock::new(|| compile_c("tests/programs/search.c"));

const ERRORS: [&str; 5] = ["sweep", "s.toml", "--crash-points", "--failure", "error"];

/// `keys` are further ones of the server.
fn run(name: &str, (action, mode): (&str, &str), keys: &str, arguments: &[&str]) -> Run {
    let scenario = format!(
        r#"phases = {{ warmup = "2s", chaos = "4s", settle = "4s" }}
        expect.flows = [{{ from = "fact(done)", to = "fact(stored)", by = "_id" }}]
        [[service]]
        name = "sink"
        count = 1
        command = ["engine/bin/opensearch", "sink", "{action}", "{mode}"]
        facts = {{ done = 'done (.+)' }}
        [[server]]
        name = "db"
        preset = "opensearch"
        path = "engine"
        queries = {{ stored = "orders" }}
        {keys}"#
    );
    let script = Script::new(&format!("search-{name}"), "", &scenario);
    fs::create_dir_all(script.path("service/engine/bin")).unwrap();
    fs::copy(&*PROGRAM, script.path("service/engine/bin/opensearch")).unwrap();
    script.finish(script.command_with(arguments).env("XDG_CACHE_HOME", script.path("cache")).output().unwrap())
}

#[test]
#[ignore = "slow"]
fn a_sink_that_ignores_the_errors_of_a_bulk_request_fails_with_each_action() {
    for action in ["index", "update", "delete"] {
        run(action, (action, "ignore"), "", &ERRORS).assert_ends(1, &["FAIL", "1 LOST"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_sink_that_retries_a_refused_bulk_request_passes() {
    run("retry", ("update", "retry"), "", &ERRORS).assert_ends(0, &["PASS: the flows hold at 1 selected crash point"]);
}

#[test]
#[ignore = "slow"]
fn a_write_whose_error_cannot_be_injected_makes_the_table_incomplete() {
    run("expect", ("index", "expect"), "", &ERRORS).assert_ends(1, &["INCOMPLETE", "cannot make db refuse this write"]);
}

#[test]
#[ignore = "slow"]
fn a_check_of_a_missing_index_or_of_an_aggregation_is_an_error() {
    for (name, check, reason) in [
        ("misspelt", "ordres", "there is no index `ordres`"),
        ("pattern", "orders,ordres-*", "there is no index `ordres-*`"),
        ("aggs", r#"orders {"size": 0, "aggs": {}}"#, "`aggs` is not supported"),
    ] {
        run(name, ("index", "retry"), &format!("checks.c = '{check}'"), &["run", "s.toml"]).assert_ends(3, &[reason]);
    }
}
