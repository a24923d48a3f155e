//! Checks that text from scenarios and traces is escaped, so that no terminal, CI runner or shell interprets it.

use std::fs;
use std::process::Command;

use serde_json::Value;
use trace::{EventKind, Name, TraceReader, TraceWriter};

use super::outputs::{FAILS, TINY};
use crate::support::{Folder, assert_status, command, printed};

const HOSTILE: &str = "x\n::error::forged\r\u{1b}[31mRED\u{9b}2J \"##[error]\\ \u{202e}\nPASS forged";

/// Asserts that `text` contains [`HOSTILE`], and only in escaped form.
fn assert_escaped(label: &str, text: &str) {
    assert!(text.contains("forged"), "{label} should show the text: {text}");
    for line in text.lines() {
        let is_command = line.trim_start().starts_with("::") || line.contains("##[");
        assert!(!is_command && !line.contains(state::is_unprintable), "{label}: {line:?}");
    }
}

fn hostile_scenario() -> String {
    let text = Value::from(HOSTILE).to_string();
    let scenario = TINY.replace("\"One broker stores a few records.\"", &text);
    format!("{scenario}{FAILS}[[note]]\nat = \"1s\"\ntext = {{ en = {text} }}\n")
}

#[test]
#[ignore = "slow"]
fn notes_and_intents_are_printed_escaped_and_stored_unchanged() {
    let folder = Folder::with_file("hostile-scenario", "scenarios/it.toml", hostile_scenario());
    for (arguments, status) in [("run it --out r", 1), ("plan it", 0), ("scenarios", 0), ("replay r/plan.toml", 1)] {
        let text = assert_status(&folder, arguments, status);
        assert_escaped(arguments, &text);
        assert!(!text.contains("\nPASS forged"), "{arguments}: {text}");
    }
    assert_escaped("digest.txt", &folder.read("r/digest.txt"));
    assert_escaped("the report", &assert_status(&folder, "report r --out /dev/stdout", 0));
    let plan = String::from_utf8(command(&folder.0, &["plan", "it", "--toml"]).output().unwrap().stdout).unwrap();
    assert_escaped("plan --toml", &plan);
    for text in [plan, folder.read("r/plan.toml")] {
        assert_eq!(scenario::parse_plan("plan.toml", &text).unwrap().intent, HOSTILE);
    }
}

#[test]
fn errors_quote_arguments_and_scenarios_escaped() {
    let folder =
        Folder::with_file("hostile-errors", "it.toml", TINY.replace("\"tiny\"", &Value::from(HOSTILE).to_string()));
    for arguments in [&["plan", "it.toml"][..], &["plan", HOSTILE], &["run", "it.toml", "--seed", HOSTILE]] {
        let output = command(&folder.0, arguments).output().unwrap();
        assert_eq!(output.status.code(), Some(2));
        assert_escaped(&format!("{arguments:?}"), &printed(&output));
    }
}

#[test]
#[ignore = "slow"]
fn text_in_a_trace_is_escaped_by_show_diff_and_every_export() {
    let folder = Folder::with_file("hostile-trace", "it.toml", TINY);
    assert_status(&folder, "run it.toml --out r", 0);
    let trace = TraceReader::new(fs::File::open(folder.0.join("r/trace.jsonl.zst")).unwrap()).unwrap();
    let header = trace::Header { scenario: HOSTILE.into(), ..trace.header().clone() };
    let mut writer = TraceWriter::new(Vec::new(), &header, false).unwrap();
    for event in trace.take(3) {
        let (node, kind) = (Name::new(HOSTILE), EventKind::NodePanicked { message: Name::new(HOSTILE) });
        writer.event(&trace::Event { node, kind, ..event.unwrap() }).unwrap();
    }
    folder.write("it.jsonl", writer.finish().unwrap());
    for arguments in ["show it.jsonl", "show it.jsonl --why 2", "show it.jsonl --kind NodePanicked"] {
        assert_escaped(arguments, &assert_status(&folder, arguments, 0));
    }
    assert_escaped("diff", &assert_status(&folder, "diff it.jsonl r", 1));
    let export = |format: &str| assert_status(&folder, &format!("export it.jsonl --format {format}"), 0);
    ["perfetto", "shiviz", "svg", "csv"].into_iter().for_each(|format| assert_escaped(format, &export(format)));
    assert_eq!(export("csv").lines().count(), 4);
    let perfetto: Value = serde_json::from_str(&export("perfetto")).unwrap();
    assert!(perfetto["traceEvents"].as_array().unwrap().iter().any(|entry| entry["args"]["name"] == HOSTILE));
}

#[test]
#[ignore = "slow"]
fn text_in_results_is_escaped_in_every_report_of_a_merge() {
    let folder = Folder::with_file("hostile-results", "it.toml", format!("{TINY}{FAILS}"));
    assert_status(&folder, "sweep it.toml --variant written --seeds 1 --out s", 1);
    let mut line: Value = serde_json::from_str(folder.read("s/results.jsonl").lines().last().unwrap()).unwrap();
    for field in ["/scenario", "/variant", "/reason", "/again", "/violations/0/signature"] {
        *line["record"].pointer_mut(field).unwrap() = HOSTILE.into();
    }
    folder.write("s/results.jsonl", format!("{line}\n"));
    let output = command(&folder.0, &["merge", "s", "--junit", "it.xml"]).env("GITHUB_STEP_SUMMARY", "it.md").output();
    assert_escaped("the summary", &printed(&output.unwrap()));
    for name in ["it.xml", "it.md"] {
        assert_escaped(name, &folder.read(name));
    }
    let json = assert_status(&folder, "merge s --json", 1);
    assert_escaped("the JSON", &json);
    assert_eq!(serde_json::from_str::<Value>(&json).unwrap()["signatures"][0]["summary"], HOSTILE);
}

#[test]
#[ignore = "slow"]
fn the_again_command_in_the_job_summary_matches_the_printed_one_and_survives_shell_parsing() {
    for (index, intent) in
        ["see `$(echo RAN)` <b> & ``it's``", "a | b \\| c", "two\nlines ##[x] \u{1b}'!"].iter().enumerate()
    {
        let folder = Folder::with_file(&format!("again-{index}"), "it.toml", format!("{TINY}{FAILS}"));
        let set = format!("intent={intent}");
        let mut sweep =
            command(&folder.0, &["sweep", "it.toml", "--variant", "written", "--seeds", "1", "--set", &set]);
        let text = printed(&sweep.env("GITHUB_STEP_SUMMARY", "it.md").output().unwrap());
        let again =
            text.lines().find_map(|line| line.trim().strip_prefix("again: ")).unwrap_or_else(|| panic!("{text}"));
        let markdown = folder.read("it.md");
        assert!(
            markdown.contains(&format!(
                "  again: {again}
```"
            )),
            "{again}\n{markdown}"
        );
        let arguments = Command::new("bash").args(["-c", &format!("printf '%s\\0' {again}")]).output().unwrap().stdout;
        let arguments: Vec<&str> = std::str::from_utf8(&arguments).unwrap().split_terminator('\0').skip(1).collect();
        assert_eq!(arguments, ["run", "it.toml", "--seed", "0", "--set", &set]);
    }
}
