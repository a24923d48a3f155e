//! Tests programs that wait in a loop without a system call.

use std::fs;

use super::script::{Run, Script};

/// Further keys of the service may follow.
const SERVICE: &str = r#"
expect.flows = [{ from = "fact(waits)", to = "fact(ends)", by = "value" }]
[[service]]
name = "app"
command = ["sh", "app.sh"]
facts = { waits = "counts (passes)", ends = '\d (passes)' }
"#;
const SCRIPT: &str = "echo counts passes; ./client await; ./client await; sleep 9999";

fn odradek(script: &Script, arguments: &[&str]) -> Run {
    script.finish(script.command_with(arguments).env("ODRADEK_SPIN_SECONDS", "0.4").output().unwrap())
}

#[test]
#[ignore = "slow"]
fn a_loop_that_counts_while_it_waits_is_added_to_the_plan_and_its_run_repeats() {
    let script = Script::new("spin-counts", SCRIPT, SERVICE);
    let first = odradek(&script, &["run", "s.toml"]);
    first.assert_ends(0, &["a thread of app reached the CPU limit without waiting", "made that loop yield"]);
    assert_eq!(first.lines().len(), 3);
    let plan = fs::read_to_string(script.path("service/runs/s/1/plan.toml")).unwrap();
    let loops = plan.lines().find(|line| line.starts_with("loops")).expect(&plan);
    odradek(&script, &["replay", "runs/s/1"]).assert_ends(0, &[]);

    let scenario = fs::read_to_string(script.path("service/s.toml")).unwrap();
    fs::write(script.path("service/s.toml"), scenario + loops).unwrap();
    let second = odradek(&script, &["run", "s.toml"]);
    assert!(!second.text.contains("made that loop yield"), "{}", second.text);
    assert_eq!(second.lines(), first.lines());
}

#[test]
#[ignore = "slow"]
fn a_loop_without_a_free_debug_register_yields_and_its_run_is_marked_as_not_repeatable() {
    let loops = "loops = { 0x10 = '1s', 0x20 = '1s', 0x30 = '1s', 0x40 = '1s' }";
    let script = Script::new("spin-forced", SCRIPT, &[SERVICE, loops].concat());
    let run = odradek(&script, &["run", "s.toml"]);
    run.assert_ends(0, &["app-0 does not repeat from here on, because a thread spins in"]);
    assert_eq!(run.lines().len(), 3);
}
