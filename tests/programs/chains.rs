//! The runs that stand for several short trials of `sweep --crash-points`.

use super::script::{Run, Script};

const SCENARIO: &str = r#"
phases = { warmup = "1s", chaos = "6s", settle = "10s" }
stub = [{ name = "api", port = 80, routes = [{ path = "/d/{id}", fact = "stored" }, { path = "/*/*" }] }]
producer = [{ name = "app", command = ["bash", "app.sh"], facts = { accepted = 'accepted (\S+)' } }]
expect.flows = [{ from = "fact(accepted)", to = "fact(stored)", by = "value" }]
"#;

/// Sweeps one failure of a service that makes six requests for each input, and runs `on_error` if one fails.
fn sweep(name: &str, failure: &str, on_error: &str) -> Run {
    let request = r#"printf 'POST /%s/%s HTTP/1.1\r\nContent-Length: 0\r\n\r\n' $step $id"#;
    let service = format!(
        "post() {{ (exec 3<>/dev/tcp/api/80 && {request} >&3 && read -r _ status _ <&3 && [ $status = 200 ]); }}
         while :; do id=o-$((++n)); echo accepted $id
             for step in a b c d e f; do post || {{ {on_error}; }}; done; sleep 2
         done 2>/dev/null"
    );
    let script = Script::new(name, &service, SCENARIO);
    script.run_with(&["sweep", "s.toml", "--crash-points", "--jobs", "1", "--failure", failure])
}

#[test]
#[ignore = "slow"]
fn five_trials_that_leave_no_effect_share_one_run() {
    sweep("chain-fine", "request-lost", "post").assert_ends(0, &["4 runs", "PASS: the flows hold at"]);
}

#[test]
#[ignore = "slow"]
fn only_the_trial_that_repeats_an_output_leaves_its_chain() {
    let rows = ["/c/* to api - - - fine", "/d/* to api - - - twice", "/e/* to api - - - fine", "5 runs"];
    sweep("chain-twice", "response-lost", "post").assert_ends(0, &rows);
}

#[test]
#[ignore = "slow"]
fn the_trials_of_a_chain_that_fails_run_alone() {
    let rows = ["/b/* to api - - - fine", "/c/* to api - - - LOST", "/d/* to api - - - fine"];
    sweep("chain-lost", "request-lost", "[ $step = c ] && break; post").assert_ends(1, &rows);
}
