//! Checks that input files over their size limit are rejected before they exhaust memory.

use std::fs;
use std::process::Command;

use super::outputs::with_tiny;
use crate::support::{Folder, assert_status, printed, resolve_text};

/// Runs a shell command with 4 GB of address space, and asserts that it fails and names the limit. `$0` is the program.
fn assert_refused(folder: &Folder, script: &str, limit: &str) {
    let script = format!("ulimit -v 4000000; {script}");
    let mut shell = Command::new("sh");
    shell.args(["-c", &script, env!("CARGO_BIN_EXE_odradek-under-test")]).current_dir(&folder.0);
    let output = shell.output().unwrap();
    assert_eq!(output.status.code(), Some(2), "{script}: {}", printed(&output));
    assert!(printed(&output).contains(&format!("limit of {limit}")), "{script}: {}", printed(&output));
}

/// Makes a file 5 GB long. The added zeros take no space on disk.
fn enlarge(folder: &Folder, name: &str) {
    let file = fs::File::options().create(true).append(true).open(folder.0.join(name)).unwrap();
    file.set_len(5_000_000_000).unwrap();
}

#[test]
#[ignore = "slow"]
fn a_huge_text_input_is_refused_from_a_file_and_from_a_pipe() {
    let folder = with_tiny("huge-text");
    enlarge(&folder, "huge");
    for script in [
        r#""$0" plan huge"#,
        r#"yes '# comment' | "$0" plan -"#,
        r#"yes '# comment' | "$0" run /dev/stdin"#,
        r#""$0" replay huge"#,
        r#""$0" run tiny.toml --properties huge"#,
        r#""$0" new it --topics huge"#,
        r#""$0" merge huge"#,
    ] {
        assert_refused(&folder, script, "16 MiB");
    }
    assert_refused(&folder, r#""$0" sweep tiny.toml --seeds 1 --ledger huge"#, "64 MiB");
}

#[test]
#[ignore = "slow"]
fn a_huge_file_in_a_run_directory_or_a_sweep_is_refused() {
    let folder = with_tiny("huge-stored");
    assert_status(&folder, "run tiny.toml --out r", 0);
    assert_status(&folder, "sweep tiny.toml --variant written --seeds 1 --out s --allow-incomplete", 0);
    let trace = trace::TraceReader::new(fs::File::open(folder.0.join("r/trace.jsonl.zst")).unwrap()).unwrap();
    let header = trace::TraceWriter::new(Vec::new(), trace.header(), false).unwrap().finish().unwrap();
    folder.write("trace.jsonl", header);
    ["trace.jsonl", "r/verdict.json", "s/results.jsonl"].into_iter().for_each(|name| enlarge(&folder, name));
    assert_refused(&folder, r#""$0" show trace.jsonl"#, "64 MiB");
    assert_refused(&folder, r#""$0" export trace.jsonl --format csv"#, "64 MiB");
    assert_refused(&folder, r#""$0" report r"#, "16 MiB");
    assert_refused(&folder, r#""$0" sweep tiny.toml --seeds 1 --out s"#, "16 MiB");
}

#[test]
fn a_run_that_needs_more_memory_than_the_process_may_have_is_refused() {
    let folder = with_tiny("huge-values");
    folder.write("big.toml", include_str!("../cases/input/big-values.toml"));
    let many = "--set producer.p.rate=100000/s --set producer.p.value=200B";
    assert_refused(&folder, &format!(r#""$0" run big.toml {many}"#), "3.8GiB");
    assert_refused(&folder, &format!(r#""$0" check big.toml {many}"#), "3.8GiB");
    assert!(!folder.0.join("runs/m/1").exists());
}

#[test]
#[ignore = "slow"]
fn oversized_runs_are_refused_on_every_system() {
    let folder = Folder::new("huge-runs");
    folder.write("quorum.toml", include_str!("../cases/verdicts/rabbitmq-memory.toml"));
    folder.write("share.toml", include_str!("../cases/verdicts/share-group-memory.toml"));
    folder.write("topic.toml", SUBSCRIBERS);
    for arguments in [
        "quorum.toml --set producer.p0.rate=50000/s --set consumer.c0.process=1ms",
        "quorum.toml --set producer.p0.rate=20/s --set producer.p0.value=400kB --set consumer.c0.process=1s",
        "share.toml --set producer.p0.rate=100000/s --set producer.p0.value=200B",
        "topic.toml --set consumer.c.count=10 --set consumer.c.process=10ms",
        "topic.toml --set producer.p.count=1 --set producer.p.rate=20/s --set phases.chaos=72h --set consumer.c.process=10s",
    ] {
        assert_refused(&folder, &format!(r#""$0" run {arguments}"#), "3.8GiB");
    }
}

/// Half a million messages on ActiveMQ.
const SUBSCRIBERS: &str = include_str!("../cases/input/many-messages.toml");

#[test]
fn large_runs_that_fit_are_not_refused() {
    let exceeds = |text: &str, set: &[&str], traced| {
        let plan = resolve_text(text, set, 1);
        scenario::exceeds_memory(&plan, 4_096_000_000, traced).or(scenario::exceeds_resident_memory(
            &plan,
            2_500_000_000,
            traced,
        ))
    };
    let quorum = include_str!("../cases/verdicts/rabbitmq-memory.toml");
    assert_eq!(exceeds(SUBSCRIBERS, &[], true), None);
    assert_eq!(exceeds(quorum, &[], false), None, "its trace is streamed");
    assert!(exceeds(quorum, &[], true).is_some(), "its trace would not fit in memory");
    assert_eq!(exceeds(SUBSCRIBERS, &["producer.p.count=1", "producer.p.rate=20/s", "phases.chaos=23h"], false), None);
    assert_eq!(exceeds(quorum, &["producer.p0.rate=20/s", "producer.p0.value=400kB"], true), None, "it has no backlog");
    assert_eq!(exceeds(include_str!("../cases/verdicts/share-group-memory.toml"), &[], true), None);
    assert_eq!(
        exceeds(include_str!("../cases/verdicts/rate-not-reached.toml"), &["producer.shop.rate=90000/s"], true),
        None
    );
}

#[test]
fn the_estimate_of_memory_is_within_a_half_of_each_measured_peak() {
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("cases/memory");
    let mut wrong = Vec::new();
    for line in include_str!("../cases/memory/measured.txt").lines().filter(|line| !line.starts_with('#')) {
        let [mebibytes, file, set @ ..] = &line.split_whitespace().collect::<Vec<_>>()[..] else { panic!("{line}") };
        let plan = resolve_text(&std::fs::read_to_string(folder.join(file)).unwrap(), set, 1);
        let peak = mebibytes.parse::<u64>().unwrap() << 20;
        let [is_high_enough, is_too_high] =
            [peak / 2, peak * 3 / 2].map(|limit| scenario::exceeds_resident_memory(&plan, limit, false).is_some());
        if !is_high_enough || is_too_high {
            wrong.push((line, scenario::exceeds_resident_memory(&plan, 0, false)));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}
