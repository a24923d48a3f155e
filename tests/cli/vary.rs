//! Tests `sweep --vary`, and the table of figures in the terminal, in JSON and on the page.

use serde_json::Value;

use super::outputs::{FAILS, PAUSE, TINY, with_tiny_and_fault};
use crate::support::{Folder, assert_contains, assert_status};

fn json(folder: &Folder, command: &str) -> Vec<Value> {
    let text = assert_status(folder, &format!("{command} --json"), 0);
    text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect()
}

fn row_names(summary: &Value) -> Vec<&str> {
    summary["figures"][0]["rows"].as_array().unwrap().iter().map(|row| row["name"].as_str().unwrap()).collect()
}

#[test]
#[ignore = "slow"]
fn each_value_has_a_row_in_the_given_order_also_if_it_is_reused_or_merged() {
    let folder = with_tiny_and_fault("vary-order");
    let sweep = |values: &str| json(&folder, &format!("sweep tiny.toml --seeds 3 --vary producer.p.rate={values}"));
    let first = sweep("20/s,5/s");
    assert_eq!(row_names(&first[6]), ["20/s", "5/s"]);
    let lines = sweep("5/s,10/s,20/s");
    let (summary, runs) = lines.split_last().unwrap();
    assert_eq!((runs.len(), &summary["reused"]), (9, &6.into()));
    assert_eq!(row_names(summary), ["5/s", "10/s", "20/s"]);
    for row in summary["figures"][0]["rows"].as_array().unwrap() {
        let option = format!("producer.p.rate={}", row["name"].as_str().unwrap());
        let own = runs.iter().filter(|run| run["again"].as_str().unwrap().contains(&option));
        let mut waits: Vec<f64> = own.map(|run| run["blocked_seconds"]["t"].as_f64().unwrap()).collect();
        waits.sort_by(f64::total_cmp);
        let cell = row["cells"].as_array().unwrap().iter().find(|cell| cell["metric"] == "write-wait").unwrap();
        assert_eq!([&cell["median"], &cell["worst"]], [waits[1], waits[2]], "{row}");
    }
    assert_eq!(json(&folder, "merge runs/sweep")[0]["figures"], summary["figures"]);
}

#[test]
#[ignore = "slow"]
fn a_weaker_value_is_marked_in_the_terminal_and_in_the_plot() {
    let folder = with_tiny_and_fault("vary-weaker");
    let sentence = "1: acks=1 instead of all (p writes t)";
    let screen = assert_status(&folder, "sweep tiny.toml --seeds 2 --vary producer.p.config.acks=1,all", 0);
    assert_contains(
        &screen,
        &["tiny by producer.p.config.acks: median / worst of 2 runs each", "\n1    WEAKER  ", sentence],
    );
    assert_status(&folder, "report runs/sweep --text-only", 0);
    assert_contains(&folder.read("runs/sweep/report.html"), &["<svg class=\"plot\"", "<g class=\"weaker\">", sentence]);
}

#[test]
#[ignore = "slow"]
fn the_failing_runs_of_each_value_have_their_own_folder_and_a_command_that_repeats_them() {
    let folder = Folder::with_file("vary-failures", "tiny.toml", format!("{TINY}{PAUSE}{FAILS}"));
    let screen = assert_status(&folder, "sweep tiny.toml --seeds 1 --vary topic.t.partitions=1,2", 1);
    for partitions in [1, 2] {
        let plan = folder.read(format!("runs/sweep/tiny/topic.t.partitions={partitions}/0/plan.toml"));
        assert_contains(&plan, &[&format!("partitions = {partitions}")]);
    }
    let worst = screen.lines().find(|line| line.starts_with("worst: ")).unwrap();
    let (_, arguments) = worst.split_once(" run ").unwrap();
    assert_contains(arguments, &["--set"]);
    assert_status(&folder, &format!("run {}", arguments.replace('\'', "")), 1);
}

#[test]
fn a_bad_value_a_secret_and_several_scenarios_are_refused_before_any_run() {
    let folder = with_tiny_and_fault("vary-refused");
    for (arguments, error) in [
        ("tiny.toml --vary topic.t.partitions=1,many", "topic.t.partitions=many"),
        ("tiny.toml --vary secret.key.value=a,b", "cannot change the secret"),
        ("tiny.toml mail --vary topic.t.partitions=1,2", "needs one scenario"),
        ("tiny.toml --guided --vary topic.t.partitions=1,2", "cannot be used with"),
    ] {
        assert_contains(&assert_status(&folder, &format!("sweep --seeds 1 {arguments}"), 2), &[error]);
    }
    assert!(!folder.0.join("runs").exists());
}
