//! Checks that the page of a sweep has the verdict and the labels that the terminal has shown.

use super::outputs::{FAILS, PAUSE, TINY, with_tiny_and_fault};
use crate::support::{Folder, assert_status};

/// The body of the page of a folder.
fn page_of(folder: &Folder, results: &str) -> String {
    assert_status(folder, &format!("report {results} --text-only"), 0);
    folder.read(format!("{results}/report.html")).split_once("<body>").unwrap().1.to_owned()
}

fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part}\n{text}");
    }
}

#[test]
#[ignore = "slow"]
fn a_sweep_that_fails_only_for_a_mark_fails_on_its_page_too() {
    let scenario = format!("{TINY}{PAUSE}[expect]\nsometimes = ['leader-changed']\n");
    let folder = Folder::with_file("page-of-mark", "tiny.toml", scenario);
    let mark = "never reached: tiny: leader-changed";
    assert_has(&assert_status(&folder, "sweep tiny.toml --variant written --seeds 2 --out s", 1), &[mark, "\nFAIL\n"]);
    assert_has(&page_of(&folder, "s"), &[mark, "verdict fail", "FAIL. 2 of 2 runs: 2 passed"]);
    // A shard leaves the mark to the merge.
    assert_status(&folder, "sweep tiny.toml --variant written --seeds 2 --shard 0/2 --out shard", 0);
    assert_has(&page_of(&folder, "shard"), &["verdict pass", "PASS so far. 1 of 2 runs"]);
}

#[test]
#[ignore = "slow"]
fn a_failure_has_the_same_label_and_age_on_the_page_as_in_the_terminal() {
    let folder = Folder::with_file("page-of-known", "tiny.toml", format!("{TINY}{PAUSE}{FAILS}"));
    assert_has(
        &assert_status(&folder, "sweep tiny.toml --variant written --seeds 1..2 --out a", 1),
        &["FAIL  ", "; new"],
    );
    assert_has(&page_of(&folder, "a"), &["<b>FAIL</b>", "1 run, new"]);
    assert_has(
        &assert_status(&folder, "sweep tiny.toml --variant written --seeds 2..3 --out b", 1),
        &["FAIL  ", "; known since"],
    );
    assert_has(&page_of(&folder, "b"), &["<b>FAIL</b>", "1 run, known"]);
    // The run is reused, and the other sweep has made its failure known.
    assert_has(
        &assert_status(&folder, "sweep tiny.toml --variant written --seeds 1..2 --out a", 1),
        &["reused", "; known since"],
    );
    assert_has(&page_of(&folder, "a"), &["1 run, known"]);
}

#[test]
#[ignore = "slow"]
fn a_page_has_the_reused_runs_of_a_resumed_sweep() {
    let folder = with_tiny_and_fault("page-of-resumed");
    for (seeds, count) in [("1..2", 1), ("1..4", 3)] {
        assert_status(&folder, &format!("sweep tiny.toml --variant written --seeds {seeds} --out s"), 0);
        let page = page_of(&folder, "s");
        assert_has(&page, &["verdict pass", &format!("PASS. {count} of {count} runs"), &format!(">{count}</td>")]);
    }
}
