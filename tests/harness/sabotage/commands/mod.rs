//! Takes each harm through each way to a verdict. No harm may pass, and the correct twin must pass everywhere.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::LazyLock;

use serde_json::Value;

use crate::support::{Folder, command, compile_c, file, printed, read_file, root};

/// A scenario in which `$harm` stands for the name of a harm.
struct Subject {
    scenario: &'static str,
    has_program: bool,
    /// The version that `--original` runs.
    original: &'static str,
    /// The value of `$harm` with which nothing goes wrong.
    twin: &'static str,
    harms: &'static [Harm],
}

struct Harm {
    name: &'static str,
    /// The kind and the subject of the check that must fail.
    check: (&'static str, &'static str),
    /// A part of the explanation in the text.
    text: &'static str,
    /// The kinds of component whose evidence shows the harm.
    components: &'static [&'static str],
}

#[rustfmt::skip] // one harm per line
const SUBJECTS: [Subject; 2] = [
    Subject { scenario: include_str!("app.toml"), has_program: true, original: "6.3.3", twin: "none", harms: &[
        Harm { name: "dead-api", check: ("service", "app"), text: "500", components: &["CallerComponent"] },
        Harm { name: "stuck-consumer", check: ("flow", "orders to fact(charged)"), text: "orders", components: &["QueueCluster"] },
        Harm { name: "lost-output", check: ("flow", "orders to fact(mailed)"), text: "no output", components: &["StubComponent"] },
        Harm { name: "repeated-output", check: ("flow", "fact(accepted) to fact(stored)"), text: "are too many", components: &["ProgramService", "AllPrograms"] },
        Harm { name: "refused-output", check: ("flow", "orders to fact(charged)"), text: "no output", components: &["StubComponent"] },
        Harm { name: "violated-never", check: ("never", "depth(alarms) > 0"), text: "depth(alarms) > 0 became true", components: &[] },
        Harm { name: "failed-query", check: ("query", "bad-rows"), text: "returned 1 row", components: &["AllServers"] },
    ] },
    Subject { scenario: include_str!("kafka.toml"), has_program: false, original: "4.3.2", twin: "crash", harms: &[
        Harm { name: "replace-disk", check: ("always", "lost-write"), text: "orders/0", components: &["Kafka", "BuiltInService", "Tools"] },
    ] },
];

// Each way is a list of commands, of which the last gives the verdict.
const RUN: &[&str] = &["run s.toml"];
const REPLAY: &[&str] = &["run s.toml --out r", "replay r/plan.toml"];
const SWEEP: &[&str] = &["sweep s.toml --variant written --seeds 1..2"];
const SHARDS: &[&str] = &[
    "sweep s.toml --variant written --seeds 1..3 --shard 0/2 --out a",
    "sweep s.toml --variant written --seeds 1..3 --shard 1/2 --out b",
    "merge a b",
];
const TEST: &[&str] = &["test s.toml --accept"];
// Each harm begins with a restart. The nightly test with pytest tries all failures.
const CRASH_POINTS: &[&str] = &["sweep s.toml --crash-points --failure kill-before,sigterm --fail-fast --jobs 1"];
const CRASH_POINT_SHARDS: &[&str] = &[
    "sweep s.toml --crash-points --failure kill-before,sigterm --fail-fast --jobs 1 --shard 0/2 --out a",
    "sweep s.toml --crash-points --failure kill-before,sigterm --fail-fast --jobs 1 --shard 1/2 --out b",
    "merge a b",
];
const SEED_WAYS: [&[&str]; 5] = [RUN, REPLAY, SWEEP, SHARDS, TEST];

/// The commands that cannot pass an application, with the reason.
const OTHER_COMMANDS: [(&str, &str); 5] = [
    ("shrink likelihood", "they begin with a failure"),
    ("check diff confirm", "they compare two runs"),
    ("assess flaws", "they run scenarios of their own"),
    ("serve fault state verdict", "they refuse programs, and judge a cluster in real time"),
    (
        "plan show report accept export redact view install images scenarios new explain completions worker",
        "they print no verdict of their own",
    ),
];

impl Subject {
    /// Calls `test` with a folder for the twin, and one for each harm.
    fn for_each_case(&self, test: impl Fn(&Path, Option<&Harm>)) {
        static APP: LazyLock<PathBuf> = LazyLock::new(|| compile_c("tests/harness/sabotage/commands/app.c"));
        for harm in self.harms.iter().map(Some).chain([None]) {
            let name = harm.map_or(self.twin, |harm| harm.name);
            let folder = Folder::with_file(
                &format!("{}-{name}", std::thread::current().name().unwrap().replace(':', "")),
                "s.toml",
                self.scenario.replace("$harm", name),
            );
            std::os::unix::fs::symlink(&*APP, folder.0.join("app")).unwrap();
            test(&folder.0, harm);
        }
    }
}

fn printed_in_one_line(output: &Output) -> String {
    printed(output).split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Asserts that the exit status, the text, the JSON and the JUnit report of a way all give the right verdict.
fn assert_verdict(folder: &Path, way: &[&str], harm: Option<&Harm>) {
    let run = |line: &str| command(folder, &line.split(' ').collect::<Vec<_>>()).output().unwrap();
    let (last, first) = way.split_last().unwrap();
    first.iter().for_each(|line| drop(run(line)));
    let output = run(last);
    let text = format!("{last}, {}: {}", harm.map_or("twin", |harm| harm.name), printed_in_one_line(&output));
    assert_eq!(output.status.code(), Some(harm.is_some().into()), "{text}");
    assert_eq!(
        (text.contains("FAIL"), text.contains("PASS") || text.contains("ACCEPTED")),
        (harm.is_some(), harm.is_none()),
        "{text}"
    );
    assert!(harm.is_none_or(|harm| text.contains(harm.text)), "{text}");
    let json = match last.split(' ').next() {
        Some("replay") => return,
        Some("run") => fs::read(folder.join("runs/s/1/verdict.json")).unwrap(),
        // A sweep now reuses its results.
        _ => {
            let again = run(&format!("{last} --json --junit junit.xml"));
            let junit = fs::read_to_string(folder.join("junit.xml")).unwrap();
            assert_eq!((again.status, junit.contains("<failure")), (output.status, harm.is_some()), "{text}\n{junit}");
            again.stdout
        }
    };
    let result: Value = serde_json::Deserializer::from_slice(&json).into_iter().next().unwrap().unwrap();
    let mut failed = result["checks"].as_array().unwrap().iter().filter(|check| check["result"] == "failed");
    match harm.map(|harm| harm.check) {
        Some((kind, subject)) => {
            assert!(failed.any(|it| it["kind"] == kind && it["subject"] == subject), "{text}\n{result}")
        }
        None => assert_eq!(failed.next(), None, "{text}"),
    }
    assert_eq!(result["incomplete"], false, "{text}");
}

#[test]
#[ignore = "slow"]
fn only_the_twin_passes_run_replay_sweep_merge_and_test() {
    for subject in &SUBJECTS {
        subject.for_each_case(|folder, harm| SEED_WAYS.iter().for_each(|way| assert_verdict(folder, way, harm)));
    }
}

#[test]
#[ignore = "slow"]
fn only_the_twin_passes_crash_points_and_their_shards() {
    for subject in SUBJECTS.iter().filter(|subject| subject.has_program) {
        subject.for_each_case(|folder, harm| {
            assert_verdict(folder, CRASH_POINTS, harm);
            // The twin's shards reuse its cells, which take most of this test's time.
            for shard in ["a", "b"].map(|name| folder.join(name)).iter().filter(|_| harm.is_none()) {
                fs::create_dir(shard).unwrap();
                for name in ["cells.jsonl", "installed.jsonl"] {
                    fs::copy(folder.join("runs/crash-points").join(name), shard.join(name)).unwrap();
                }
            }
            assert_verdict(folder, CRASH_POINT_SHARDS, harm);
        });
    }
}

#[test]
#[ignore = "slow"]
fn a_setup_that_only_the_first_start_makes_fails_while_its_peer_is_down() {
    const HARM: Harm = Harm { name: "failed-setup", check: ("service", "app"), text: "500", components: &[] };
    let way = ["sweep s.toml --crash-points --failure down-at-start --jobs 1"];
    Subject { harms: &[HARM], ..SUBJECTS[0] }.for_each_case(|folder, harm| assert_verdict(folder, &way, harm));
}

#[test]
#[ignore = "slow"]
fn a_row_that_later_inputs_repair_fails_in_the_trial_without_them() {
    const HARM: Harm = Harm {
        name: "stale-row",
        check: ("query", "bad-rows"),
        text: "with a backlog and no later input",
        components: &[],
    };
    let way = ["sweep s.toml --crash-points --failure kill-before --step ACK --jobs 1"];
    Subject { harms: &[HARM], ..SUBJECTS[0] }.for_each_case(|folder, harm| assert_verdict(folder, &way, harm));
}

#[test]
#[ignore = "needs pytest: .ci/suites sabotage"]
fn nightly_only_the_twin_passes_pytest() {
    for subject in &SUBJECTS {
        subject.for_each_case(|folder, harm| {
            fs::write(folder.join("test_way.py"), include_str!("test_way.py")).unwrap();
            let (filter, count) = if subject.has_program { ("test_", 3) } else { ("not crash_points", 2) };
            let mut pytest = Command::new("pytest");
            pytest.args(["-q", "-k", filter]).current_dir(folder).env("PYTHONPATH", file("python/src"));
            let text =
                printed_in_one_line(&pytest.env("ODRADEK", env!("CARGO_BIN_EXE_odradek-under-test")).output().unwrap());
            match harm {
                None => assert!(text.contains(&format!("{count} passed")), "{text}"),
                Some(harm) => {
                    assert_eq!(text.matches("E odradek.ScenarioFailed:").count(), count, "{text}");
                    assert!(text.contains(harm.text), "{text}");
                }
            }
        });
    }
}

#[test]
#[ignore = "needs the original brokers: .ci/nightly sabotage"]
fn nightly_only_the_twin_passes_on_the_original() {
    for subject in &SUBJECTS {
        let run = format!("run s.toml --set phases.warmup=15s --original {}", subject.original);
        subject.for_each_case(|folder, harm| assert_verdict(folder, &[&run], harm));
    }
}

#[test]
fn every_command_is_a_way_to_a_verdict_or_has_a_reason_not_to_be() {
    let source = read_file("crates/cli/ui/src/lib.rs");
    let commands: BTreeSet<String> = names_after(&source, "Command::").map(str::to_lowercase).collect();
    let ways = SEED_WAYS.iter().filter_map(|way| way.last()?.split(' ').next());
    let listed = ways.chain(OTHER_COMMANDS.iter().flat_map(|(names, _)| names.split(' ')));
    assert_eq!(commands, listed.map(str::to_owned).collect());
}

#[test]
#[ignore = "slow"]
fn every_kind_of_component_has_a_harm() {
    let (mut paths, mut components) = (vec![root().join("crates")], BTreeSet::new());
    while let Some(path) = paths.pop() {
        paths.extend(fs::read_dir(&path).into_iter().flatten().map(|entry| entry.unwrap().path()));
        if path.extension().is_some_and(|extension| extension == "rs") {
            components.extend(names_after(&fs::read_to_string(path).unwrap(), "Component for ").map(str::to_owned));
        }
    }
    let listed = SUBJECTS.iter().flat_map(|subject| subject.harms).flat_map(|harm| harm.components);
    assert_eq!(components, listed.map(|name| name.to_string()).collect());
}

/// The identifiers that follow `prefix` in Rust code.
fn names_after<'a>(source: &'a str, prefix: &'a str) -> impl Iterator<Item = &'a str> {
    source.split(prefix).skip(1).filter_map(|rest| rest.split(|it: char| !it.is_alphanumeric()).next())
}
