//! Checks that commands replace only their own output files, and never an input.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::support::{Folder, assert_contains, assert_status, command, file, odradek, odradek_with_stdin, printed};

/// A scenario named `tiny` that passes.
pub const TINY: &str = include_str!("../cases/files/tiny.toml");
/// The releases that have written a run and a sweep of [`TINY`] to tests/cases/files.
pub const RELEASES: [&str; 7] = ["53c3105", "a98499a", "050e878", "fc0996d", "72d6c16", "1e5bd1d0", "1054a160"];
/// A harmless fault that can be appended to [`TINY`].
pub const PAUSE: &str = "[[fault]]\nat = '500ms'\nkind = 'pause'\nnode = 'broker-1'\nfor = '100ms'\n";
/// Makes every run fail when appended to [`TINY`].
pub const FAILS: &str = "[expect]\nnever = [\"acked(t) > 1\"]\n";

/// Creates a folder that contains [`TINY`] as `tiny.toml`.
pub fn with_tiny(name: &str) -> Folder {
    Folder::with_file(name, "tiny.toml", TINY)
}

/// Like [`with_tiny`], with the fault that a sweep needs to pass.
pub fn with_tiny_and_fault(name: &str) -> Folder {
    Folder::with_file(name, "tiny.toml", format!("{TINY}{PAUSE}"))
}

/// All files below a folder, with their content.
fn contents(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    for path in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        match path.is_dir() {
            true => files.extend(contents(&path)),
            false => files.extend([(path.clone(), fs::read(&path).unwrap())]),
        }
    }
    files
}

fn names(folder: &Path) -> Vec<String> {
    contents(folder).keys().map(|path| path.strip_prefix(folder).unwrap().display().to_string()).collect()
}

/// Returns a name and the plan's intent for each run directory below `root`. The name is the first path component,
/// without the hash after `@`.
fn intents(root: &Path) -> Vec<(String, String)> {
    let plans = contents(root).into_iter().filter(|(path, _)| path.ends_with("plan.toml"));
    let intent = |(path, text): (PathBuf, Vec<u8>)| {
        let name = path.strip_prefix(root).unwrap().iter().next().unwrap().to_str().unwrap();
        let plan = scenario::parse_plan("plan.toml", std::str::from_utf8(&text).unwrap()).unwrap();
        (name.split_inclusive('@').next().unwrap().to_owned(), plan.intent)
    };
    plans.map(intent).collect()
}

fn with_intent(intent: &str) -> String {
    TINY.replace("One broker stores a few records.", intent)
}

#[test]
#[ignore = "slow"]
fn a_run_keeps_other_files_in_its_directory_and_removes_those_of_the_earlier_run() {
    let folder = with_tiny("keeps");
    let run = folder.0.join("runs/tiny/1");
    assert_status(&folder, "run tiny.toml", 0);
    assert_status(&folder, "report runs/tiny/1", 0);
    fs::copy(run.join("plan.toml"), run.join("my-plan.toml")).unwrap();
    fs::create_dir(run.join("notes")).unwrap();
    fs::write(run.join("notes/today.txt"), "mine").unwrap();
    assert_status(&folder, "run runs/tiny/1/my-plan.toml --trace none", 0);
    assert_eq!(names(&run), ["digest.txt", "my-plan.toml", "notes/today.txt", "plan.toml", "verdict.json"]);

    fs::write(run.join("report.html"), "<html>mine</html>").unwrap();
    assert_status(&folder, "run tiny.toml --set topic.t.partitions=2", 0);
    assert!(assert_status(&folder, "report runs/tiny/1", 2).contains("is not a report"));
    assert_eq!(fs::read_to_string(run.join("report.html")).unwrap(), "<html>mine</html>");
    assert_eq!(intents(&folder.0.join("runs")).len(), 1, "the copy did not take the directory from its scenario");
}

#[test]
#[ignore = "slow"]
fn running_the_plan_of_a_run_directory_never_changes_that_plan() {
    let folder = with_tiny("own-plan");
    assert_status(&folder, "run tiny.toml --trace none", 0);
    let plan = folder.0.join("runs/tiny/1/plan.toml");
    let edited = format!("# My comment.\n{}", fs::read_to_string(&plan).unwrap().replace("\"2/s\"", "\"3/s\""));
    assert!(edited.contains("3/s"));
    fs::write(&plan, &edited).unwrap();
    assert_status(&folder, "run runs/tiny/1/plan.toml", 0);
    assert!(assert_status(&folder, "replay runs/tiny/1", 0).contains("same fingerprint"));
    let changed = "run runs/tiny/1/plan.toml --set topic.t.partitions=2 --trace none";
    assert!(assert_status(&folder, changed, 0).contains("is written to runs/tiny@"));
    assert!(assert_status(&folder, &format!("{changed} --out runs/tiny/1"), 2).contains("an input"));
    assert!(assert_status(&folder, "run tiny.toml --trace none", 0).contains("is written to runs/tiny@"));
    assert_eq!(fs::read_to_string(&plan).unwrap(), edited);
}

#[test]
#[ignore = "slow"]
fn no_output_replaces_an_input_under_any_name() {
    let folder = with_tiny_and_fault("inputs");
    let path = |name: &str| folder.0.join(name);
    assert_status(&folder, "run tiny.toml --out r", 0);
    assert_status(&folder, "sweep tiny.toml --variant written --seeds 1 --out s", 0);
    symlink("r/trace.jsonl.zst", path("soft")).unwrap();
    symlink("r", path("folder")).unwrap();
    fs::hard_link(path("r/trace.jsonl.zst"), path("hard")).unwrap();
    fs::write(path("server.properties"), "min.insync.replicas=1\n").unwrap();
    fs::write(path("ledger.jsonl"), "").unwrap();
    let before = contents(&folder.0);
    for arguments in [
        "export r --format csv --out r/trace.jsonl.zst",
        "export r --format perfetto --out ./s/../r/trace.jsonl.zst",
        "export r --format csv --out soft",
        "export r --format csv --out hard",
        "export soft --format csv --out folder/trace.jsonl.zst",
        "export r --format csv --out r/plan.toml",
        "report r --out r/verdict.json",
        "report r --out hard",
        "shrink r --out folder",
        "shrink r/plan.toml --out r",
        "sweep tiny.toml --variant written --seeds 1 --out s --junit tiny.toml",
        "sweep tiny.toml --variant written --seeds 1 --out s --properties server.properties --junit server.properties",
        "merge s --junit s/results.jsonl",
        "merge s --ledger ledger.jsonl --junit ledger.jsonl",
    ] {
        assert!(assert_status(&folder, arguments, 2).contains("an input of this command"), "{arguments}");
    }
    let mut redirected =
        command(&folder.0, &["sweep", "-", "--variant", "written", "--seeds", "1", "--junit", "tiny.toml"]);
    let output = redirected.stdin(fs::File::open(path("tiny.toml")).unwrap()).output().unwrap();
    assert_contains(&printed(&output), &["an input of this command"]);
    assert!(contents(&folder.0) == before, "{:?}", names(&folder.0));
}

#[test]
#[ignore = "slow"]
fn a_users_file_with_the_name_of_an_output_is_not_overwritten() {
    let folder = with_tiny("lookalikes");
    folder.write("mine/plan.toml", TINY);
    folder.write("mine/results.jsonl", "{\"my\":\"only line\"}");
    let before = contents(&folder.0);
    assert!(assert_status(&folder, "run tiny.toml --out mine", 2).contains("not a run directory"));
    assert!(
        assert_status(&folder, "sweep tiny.toml --variant written --seeds 1 --out mine", 2).contains("not a result")
    );
    assert!(contents(&folder.0) == before, "{:?}", names(&folder.0));
}

#[test]
#[ignore = "slow"]
fn an_output_replaces_only_an_empty_file_or_one_of_its_own_kind() {
    let folder = with_tiny_and_fault("kinds");
    assert_status(&folder, "run tiny.toml --out r", 0);
    let commands = [
        "sweep tiny.toml --variant written --seeds 1 --out s --junit",
        "report r --out",
        "export r --format csv --out",
        "export r --format perfetto --out",
        "export r --format shiviz --to 1ms --out",
        "export r --format svg --to 1ms --out",
    ];
    for (index, command) in commands.iter().enumerate() {
        folder.write(format!("out-{index}"), "");
        (0..2).for_each(|_| _ = assert_status(&folder, &format!("{command} out-{index}"), 0));
    }
    assert_status(&folder, "merge s --junit out-0", 0);
    let before = contents(&folder.0);
    for (index, command) in commands.iter().enumerate() {
        let other = (index + 1) % commands.len();
        assert!(assert_status(&folder, &format!("{command} out-{other}"), 2).contains("that Odradek wrote"));
    }
    assert!(contents(&folder.0) == before, "{:?}", names(&folder.0));
}

#[test]
#[ignore = "slow"]
fn an_output_option_that_names_a_scenario_is_refused_before_the_work_starts() {
    let folder = with_tiny_and_fault("forgotten-name");
    assert_status(&folder, "run tiny.toml --out r", 0);
    assert_status(&folder, "sweep tiny.toml --variant written --seeds 1 --out s", 0);
    folder.write("a.toml", TINY);
    fs::copy(folder.0.join("s/results.jsonl"), folder.0.join("results.jsonl")).unwrap();
    folder.write("server.properties", "broker.id=1\nlog.dirs=/data\n");
    let (before, scenarios) = (contents(&folder.0), folder.0.join("scenarios"));
    symlink(file("scenarios"), &scenarios).unwrap();
    for arguments in [
        "sweep --seeds 1 --junit a.toml tiny.toml",
        "sweep tiny.toml --variant written --seeds 1 --out s --junit s/results.jsonl",
        "merge --junit results.jsonl s/results.jsonl",
        "report r --out tiny.toml",
        "export r --format csv --out a.toml",
        "assess server.properties --html a.toml",
        "assess server.properties --sarif a.toml",
        "assess server.properties --patch a.toml",
        "serve --scenario tiny.toml --trace a.toml",
    ] {
        let text = assert_status(&folder, arguments, 2);
        assert!(text.contains("exists and is not") && text.lines().count() == 1, "{arguments}: {text}");
    }
    fs::remove_file(scenarios).unwrap();
    assert!(contents(&folder.0) == before, "{:?}", names(&folder.0));
}

#[test]
#[ignore = "slow"]
fn a_failed_export_keeps_the_old_file_and_an_export_to_stdout_appends() {
    let folder = with_tiny("atomic");
    assert_status(&folder, "run tiny.toml --out r", 0);
    let trace = trace::TraceReader::new(fs::File::open(folder.0.join("r/trace.jsonl.zst")).unwrap()).unwrap();
    let mut damaged = trace::TraceWriter::new(Vec::new(), trace.header(), false).unwrap();
    trace.for_each(|event| damaged.event(&event.unwrap()).unwrap());
    damaged.lines(b"damaged\n").unwrap();
    folder.write("damaged.jsonl", damaged.finish().unwrap());
    let old = "id,at_ns,node,cause,kind,description,fields\r\n";
    folder.write("old.csv", old);
    let before = contents(&folder.0);
    assert_status(&folder, "export damaged.jsonl --format csv --out old.csv", 2);
    assert!(contents(&folder.0) == before, "{:?}", names(&folder.0));

    let csv = assert_status(&folder, "export r --format csv", 0);
    assert_eq!(assert_status(&folder, "export r --format csv --out /dev/stdout", 0), csv, "a pipe");
    let appending = fs::File::options().append(true).open(folder.0.join("old.csv")).unwrap();
    let mut export = command(&folder.0, &["export", "r", "--format", "csv", "--out", "/dev/stdout"]);
    assert!(export.stdout(appending).status().unwrap().success());
    assert_eq!(folder.read("old.csv"), format!("{old}{csv}"));
}

#[test]
#[ignore = "slow"]
fn two_scenarios_with_the_same_name_get_separate_run_directories() {
    let folder = Folder::new("one-name");
    let write = |file: &str, intent: &str| folder.write(file, with_intent(intent));
    let assert_intents = |expected: [(&str, &str); 2]| {
        assert_eq!(intents(&folder.0.join("runs")), expected.map(|(name, intent)| (name.into(), intent.into())));
    };
    write("a.toml", "a");
    write("b.toml", "b");
    assert_status(&folder, "run a.toml b.toml --trace none", 0);
    assert_intents([("tiny", "a"), ("tiny@", "b")]);

    write("a.toml", "a, edited");
    write("b.toml", "b, edited");
    let record: Value = serde_json::from_slice(&odradek(&folder.0, &["run", "b.toml", "--json"]).stdout).unwrap();
    assert!(folder.0.join(record["directory"].as_str().unwrap()).join("trace.jsonl.zst").is_file());
    assert_status(&folder, "run ./a --trace none", 0);
    assert_intents([("tiny", "a, edited"), ("tiny@", "b, edited")]);

    fs::remove_file(folder.0.join("a.toml")).unwrap();
    for intent in ["piped", "piped again"] {
        assert!(odradek_with_stdin(&folder.0, &["run", "-"], with_intent(intent).as_bytes()).status.success());
        assert_intents([("tiny", intent), ("tiny@", "b, edited")]);
    }
}

#[test]
#[ignore = "slow"]
fn a_sweep_keeps_two_scenarios_with_the_same_name_apart() {
    let folder = Folder::new("one-name-sweep");
    for name in ["a", "b"] {
        folder.write(format!("{name}.toml"), with_intent(name) + FAILS);
    }
    assert_status(&folder, "sweep a.toml b.toml --variant written --seeds 1 --out s --junit s.xml", 1);
    assert_eq!(intents(&folder.0.join("s")), [("tiny".into(), "a".into()), ("tiny@".into(), "b".into())]);
    let xml = folder.read("s.xml");
    assert_contains(&xml, &["<testsuite name=\"tiny\"", "<testsuite name=\"tiny (b.toml)\""]);
}

#[test]
#[ignore = "slow"]
fn a_run_directory_of_an_earlier_release_is_read_and_replaced_by_its_own_scenario_only() {
    for release in RELEASES {
        let folder = with_tiny(&format!("stored-run-{release}"));
        let run = folder.0.join("runs/tiny/1");
        fs::create_dir_all(&run).unwrap();
        for (path, bytes) in contents(&file(&format!("tests/cases/files/{release}/run"))) {
            fs::write(run.join(path.file_name().unwrap()), bytes).unwrap();
        }
        for arguments in ["show runs/tiny/1", "report runs/tiny/1", "export runs/tiny/1 --format perfetto"] {
            assert_status(&folder, arguments, 0);
        }
        assert!(assert_status(&folder, "replay runs/tiny/1", 0).contains("same verdict"));
        let before = contents(&run);
        folder.write("other.toml", with_intent("other"));
        assert_status(&folder, "run other.toml --trace none", 0);
        assert!(contents(&run) == before, "{release}");
        assert_status(&folder, "run tiny.toml --trace none --set topic.t.partitions=2", 0);
        assert_eq!(names(&run), ["digest.txt", "plan.toml", "verdict.json"]);
    }
}

#[test]
#[ignore = "slow"]
fn slices_on_one_track_of_a_perfetto_export_nest() {
    let folder = Folder::new("nesting");
    let slow = |id: &str, at: &str| {
        format!(
            "[[fault]]\nid = \"{id}\"\nat = \"{at}\"\nkind = \"slow-link\"\nfrom = \"p-0\"\nto = \"broker-{id}\"\n\
             latency = {{ p50 = \"5ms\", p99 = \"9ms\" }}\nfor = \"1s\"\noptional = true\n"
        )
    };
    let scenario = TINY.replace("brokers = 1", "brokers = 3").replace("replication = 1", "replication = 3");
    folder.write("it.toml", scenario + &slow("1", "100ms") + &slow("2", "600ms"));
    assert_status(&folder, "run it.toml --out r", 0);
    let export: Value = serde_json::from_str(&assert_status(&folder, "export r --format perfetto", 0)).unwrap();
    let nanoseconds = |micros: &Value| (micros.as_f64().unwrap() * 1e3).round() as i64;
    let mut tracks: BTreeMap<_, Vec<(i64, i64)>> = BTreeMap::new();
    let mut faults = 0;
    for slice in export["traceEvents"].as_array().unwrap().iter().filter(|entry| entry["ph"] == "X") {
        let start = nanoseconds(&slice["ts"]);
        let track = tracks.entry((slice["pid"].as_u64(), slice["tid"].as_u64())).or_default();
        track.push((start, start + nanoseconds(&slice["dur"])));
        faults += usize::from(slice["name"].as_str().unwrap().contains("slow-link"));
    }
    assert_eq!(faults, 2);
    let mut within_a_microsecond = 0;
    for slices in tracks.values_mut() {
        slices.sort_by_key(|(start, end)| (*start, -end));
        within_a_microsecond += slices.windows(2).filter(|pair| (1..1_000).contains(&(pair[1].0 - pair[0].0))).count();
        let mut enclosing: Vec<i64> = Vec::new();
        for (start, end) in slices {
            enclosing.retain(|outer| outer > start);
            assert!(enclosing.iter().all(|outer| outer >= end), "{start}..{end} outlasts one of {enclosing:?}");
            enclosing.push(*end);
        }
    }
    assert!(within_a_microsecond > 0, "the run has frames that follow each other closely");
}

#[test]
fn commands_reach_files_and_standard_output_only_through_the_modules_that_guard_them() {
    let raw = ["fs::write(", "fs::read(", "fs::read_to_string(", "fs::rename(", "fs::remove_", "File::", "OpenOptions"];
    let guards = ["files/", "output/", "directory/draft.rs"];
    // These create only new files and folders, and remove only their own temporary ones.
    let exempt = ["commands/new", "commands/serve", "commands/confirm", "trace_spool.rs"];
    let roots =
        ["crates/cli/ui/src", "crates/run/runner/src", "crates/run/sweep/src", "crates/run/crash-points/src"].map(file);
    let mut found = Vec::new();
    for (path, text) in roots.iter().flat_map(|root| contents(root)) {
        let name = roots.iter().find_map(|root| path.strip_prefix(root).ok()).unwrap().display().to_string();
        if guards.iter().chain(&exempt).any(|allowed| name.starts_with(allowed)) {
            continue;
        }
        let mut text = String::from_utf8(text).unwrap();
        for own_type in ["OutputFile::", "SettingsFile::", "VerdictFile::"] {
            text = text.replace(own_type, "");
        }
        let code = text.split("#[cfg(test)]").next().unwrap();
        found.extend(raw.iter().filter(|call| code.contains(**call)).map(|call| format!("{name}: {call}")));
        let prints_no_user_text = ["worker/process.rs", "commands/completions.rs"].contains(&name.as_str());
        if code.contains("io::stdout()") && !code.contains("Printable::new") && !prints_no_user_text {
            found.push(format!("{name}: io::stdout()"));
        }
    }
    assert!(found.is_empty(), "use the modules `input` and `output` instead of {found:?}");
}

#[test]
#[ignore = "slow"]
fn a_trace_that_cannot_be_written_fails_the_run_and_keeps_the_earlier_one() {
    let folder = with_tiny("trace-write-error");
    assert_status(&folder, "run tiny.toml --out r", 0);
    let before = contents(&folder.0);
    // With SIGXFSZ ignored, a write beyond the size limit fails like one to a full disk.
    let script = r#"trap '' XFSZ; ulimit -f 8; "$0" run tiny.toml --seed 2 --out r"#;
    let mut shell = std::process::Command::new("sh");
    shell.args(["-c", script, env!("CARGO_BIN_EXE_odradek-under-test")]).current_dir(&folder.0);
    let output = shell.output().unwrap();
    assert_eq!(output.status.code(), Some(3), "{}", printed(&output));
    assert_contains(&printed(&output), &["trace.jsonl.zst: File too large"]);
    assert!(contents(&folder.0) == before, "{:?}", names(&folder.0));
}
