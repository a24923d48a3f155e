//! Tests the command line: exit statuses, files, messages, and the follow-up commands that it prints.

use std::fs;

use super::evidence::PLANTED;
use crate::support::{
    Folder, assert_contains, assert_exit, assert_status, file, odradek, odradek_with_stdin, printed, read_file,
};

fn mail() -> String {
    file("scenarios/mail.toml").display().to_string()
}

/// Asserts exit status 2 (bad input) and a message that contains all of `expected`.
fn assert_refused(arguments: &[&str], expected: &[&str]) {
    let folder = Folder::new(&format!("refused-{}", arguments.join("-").replace(['/', '=', '.'], "_")));
    let output_text = printed(&assert_exit(&folder.0, arguments, 2));
    assert_contains(&output_text, expected);
    assert!(!output_text.contains("panicked"), "{arguments:?}: {output_text}");
}

fn assert_scenario_refused(name: &str, scenario: &str, expected: &[&str]) {
    let folder = Folder::with_file(name, "it.toml", scenario);
    assert_contains(&assert_status(&folder, "run it.toml", 2), expected);
}

#[test]
#[ignore = "slow"]
fn a_run_writes_its_directory_and_prints_commands_that_work() {
    let folder = Folder::new("run");
    let output = odradek(&folder.0, &["run", &mail(), "--seed", "1"]);
    let output_text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success(), "{}", printed(&output));
    for name in ["plan.toml", "verdict.json", "digest.txt", "trace.jsonl.zst"] {
        assert!(folder.0.join("runs/mail/1").join(name).is_file(), "{name} is missing");
    }
    let output_text = printed(&assert_exit(&folder.0, &printed_arguments(&output_text, "more:"), 0));
    for label in ["again:", "why:"].into_iter().filter(|label| *label == "again:" || output_text.contains("\nwhy:")) {
        let repeated = odradek(&folder.0, &printed_arguments(&output_text, label));
        assert!(repeated.status.success(), "{label} {}", printed(&repeated));
    }
    // `view` needs a display, so only its arguments are checked.
    assert_eq!(printed_arguments(&output_text, "look:"), ["view", "runs/mail/1"]);
    assert_eq!(printed_arguments(&output_text, "sweep:"), ["sweep", &mail(), "--seeds", "50"]);
    let replay = assert_exit(&folder.0, &["replay", "runs/mail/1"], 0);
    assert_contains(&printed(&replay), &["same fingerprint"]);
}

#[test]
#[ignore = "slow"]
fn a_failed_run_prints_its_violation_once_and_one_command_unless_verbose() {
    let (folder, mail) = (Folder::new("real"), mail());
    let arguments = ["run", &mail, "--set", r#"expect.never=["isr(email/0) < 3"]"#];
    let short = printed(&assert_exit(&folder.0, &arguments, 1));
    let commands = short.trim_end().rsplit("\n\n").next().unwrap();
    let labels: Vec<&str> = commands.lines().filter_map(|line| line.split(':').next()).collect();
    assert_eq!(labels, ["why"], "{short}");
    assert_contains(
        &short,
        &["see the verdict", "FAIL: The run violates never = \"isr(email/0) < 3\"", "has the ISR 1,3"],
    );
    let output = assert_exit(&folder.0, &[&arguments[..], &["--verbose"]].concat(), 1);
    let output_text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert_eq!(printed_arguments(&output_text, "real:"), ["confirm", "runs/mail/1", "--simulated"]);
    assert_refused(&["confirm", "mail", "--kafka", "."], &["no jar", "an unpacked release"]);
}

#[test]
fn confirm_names_the_option_for_the_scenarios_broker() {
    assert_refused(&["confirm", "mail"], &["is for Kafka", "--kafka DIR"]);
    assert_refused(&["confirm", "rabbitmq/mail", "--kafka", "."], &["is for RabbitMQ", "--rabbitmq DIR"]);
    assert_refused(&["confirm", "rabbitmq/mail", "--rabbitmq", "."], &["no RabbitMQ found in .", "conda prefix"]);
}

/// Returns the arguments of the command that is printed on the line with this label.
fn printed_arguments<'a>(output_text: &'a str, label: &str) -> Vec<&'a str> {
    let line = output_text
        .lines()
        .find(|line| line.starts_with(label))
        .unwrap_or_else(|| panic!("no {label} in {output_text}"));
    line[label.len()..].split_whitespace().skip(1).collect()
}

#[test]
#[ignore = "slow"]
fn run_check_and_replay_use_the_schedule_seed_of_a_plan() {
    let folder = Folder::with_file("plan", "it.toml", PLANTED.replace("seed = 3", "seed = 3\nschedule_seed = 6"));
    let output_text = printed(&odradek(&folder.0, &["run", "it.toml", "--out", "it", "--verbose"]));
    let (_, fingerprint) = output_text.split_once(", fingerprint ").unwrap_or_else(|| panic!("{output_text}"));
    let fingerprint = fingerprint.split_whitespace().next().expect("a fingerprint follows");
    let again = printed(&odradek(&folder.0, &[printed_arguments(&output_text, "again:"), vec!["--verbose"]].concat()));
    assert!(again.contains(fingerprint), "{again}");
    let check = printed(&odradek(&folder.0, &["check", "it.toml"]));
    assert_contains(&check, &[&format!("seed 3: {fingerprint}"), "1 of 1 seeds"]);
    let verdict = folder.0.join("it/verdict.json");
    let elsewhere = fs::read_to_string(&verdict).unwrap().replace("\"commit\":\"", "\"commit\":\"not-");
    fs::write(&verdict, elsewhere).unwrap();
    let replay = printed(&odradek(&folder.0, &["replay", "it"]));
    assert!(replay.contains(&format!("same fingerprint: {fingerprint}")), "{replay}");
    assert!(replay.contains("recorded by another build: commit not-"), "{replay}");
}

#[test]
#[ignore = "slow"]
fn a_run_that_cannot_be_set_up_exits_with_status_3() {
    let folder = Folder::new("breaks");
    // Every request times out, so the topics cannot be created.
    let slow = PLANTED.replace("[phases]", "[network]\nlatency = { p50 = \"9s\", p99 = \"9s\" }\n[phases]");
    folder.write("slow.toml", slow);
    for command in ["run", "replay"] {
        assert_exit(&folder.0, &[command, "slow.toml"], 3);
    }
}

#[test]
#[ignore = "slow"]
fn a_run_with_a_violation_prints_the_view_and_why_commands() {
    let folder = Folder::new("look");
    let output =
        odradek(&folder.0, &["run", &file("scenarios/acks-one-loses.toml").display().to_string(), "--seed", "1", "-v"]);
    let output_text = String::from_utf8_lossy(&output.stdout).into_owned();
    let run = "runs/acks-one-loses/1";
    assert_eq!(printed_arguments(&output_text, "look:"), ["view", run, "--at", "violation:1", "--focus", "orders/0"]);
    assert!(odradek(&folder.0, &printed_arguments(&output_text, "why:")).status.success());
}

#[test]
#[ignore = "slow"]
fn the_state_at_a_time_names_every_group_with_its_members_and_commits() {
    let folder = Folder::new("groups");
    assert!(odradek(&folder.0, &["run", &mail(), "--seed", "1", "--trace", "full"]).status.success());
    let output = odradek(&folder.0, &["show", "runs/mail/1", "--at", "30s"]);
    let output_text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(
        !output_text.contains("setup"),
        "the setup client must not be listed as a node that is down: {output_text}"
    );
    let group: Vec<&str> = output_text.lines().skip_while(|line| !line.starts_with("group mail")).take(5).collect();
    assert!(group[0].contains("coordinated by broker-") && group[0].ends_with("Stable"), "{output_text}");
    let owns =
        |line: &&str, member: usize| line.contains(&format!("mail-service-{member} ")) && line.contains("owns email/");
    assert!((0..3).all(|member| owns(&group[1 + member], member)), "{output_text}");
    assert!((0..3).all(|partition| group[4].contains(&format!("email/{partition}:"))), "{output_text}");
}

#[test]
#[ignore = "slow"]
fn run_with_json_prints_one_object_equal_to_verdict_json() {
    let folder = Folder::new("json");
    let output = odradek(&folder.0, &["run", &mail(), "--json", "--trace", "none"]);
    let output_text = String::from_utf8_lossy(&output.stdout);
    assert_eq!(output_text.lines().count(), 1, "{output_text}");
    let record: serde_json::Value = serde_json::from_str(&output_text).unwrap();
    assert_eq!(record["type"], "run");
    assert_eq!(record["verdict"], "pass");
    assert_eq!(record["records"]["lost"], 0);
    let stored = folder.read("runs/mail/1/verdict.json");
    assert_eq!(stored, output_text);
}

#[test]
#[ignore = "slow"]
fn bad_usage_and_missing_files_have_status_2() {
    assert_refused(&["run"], &["SCENARIO"]);
    assert_refused(&["run", "no-such.toml"], &["no-such.toml", "check the path"]);
    assert_refused(&["run", &mail(), "--seed", "minus"], &["--seed", "invalid seed"]);
    assert_refused(&["run", &mail(), "--seed", "9007199254740993"], &["2^53"]);
    assert_refused(&["check", &mail(), "--seeds", "5..5"], &["seed range `5..5` is empty"]);
    assert_refused(&["run", &mail(), "--set", "topic.email.partitoins=6"], &["--set", "did you mean", "partitions"]);
    assert_refused(&["run", &mail(), "--variant", "x"], &["--variant x", "has no [[variant]]"]);
    assert_refused(&["diff", "no-such.jsonl", "no-such.jsonl"], &["no-such.jsonl"]);
    assert_refused(&["completions", "csh"], &["possible values"]);
    assert_refused(&["explain", "nonsense"], &["nonsense"]);
    assert_refused(&["explain", "crsh"], &["did you mean `crash`?"]);
    assert_refused(&["new", "../evil"], &["invalid scenario name"]);
    assert_refused(&["show", "no-such.jsonl"], &["no-such.jsonl"]);
    assert_refused(&["replay", "nowhere"], &["nowhere"]);
}

#[test]
fn an_invalid_scenario_is_reported_with_file_line_column_and_suggestion() {
    let base = fs::read_to_string(mail()).unwrap();
    let unknown = base.replacen("replication", "replicaton", 1);
    assert_scenario_refused("unknown-key", &unknown, &["it.toml:", "replicaton", "did you mean `replication`"]);
    assert_scenario_refused("not-toml", "schema = = 1", &["it.toml:1:"]);
    let flawed = base.replacen("[cluster]", "[cluster]\nflaws = [\"hw-truncation-los\"]", 1);
    assert_scenario_refused("unknown-flaw", &flawed, &["hw-truncation-los", "did you mean", "hw-truncation-loss"]);
}

#[test]
fn a_file_that_is_not_a_trace_and_an_empty_file_get_different_errors() {
    let folder = Folder::with_file("traces", "foreign.jsonl", "hello\n");
    let output = assert_exit(&folder.0, &["show", "foreign.jsonl"], 2);
    assert_contains(&printed(&output), &["not an Odradek trace"]);
    folder.write("empty.jsonl", "");
    let output = odradek(&folder.0, &["show", "empty.jsonl"]);
    assert_contains(&printed(&output), &["empty"]);
}

#[test]
fn a_folder_that_is_not_a_run_directory_is_never_replaced() {
    let folder = Folder::with_file("precious", "precious/thesis.txt", "ten years of work");
    assert_exit(&folder.0, &["run", &mail(), "--out", "precious"], 2);
    let shrink = assert_exit(&folder.0, &["shrink", &mail(), "--out", "precious"], 2);
    assert!(printed(&shrink).contains("not a run directory"), "before any work: {}", printed(&shrink));
    assert_eq!(folder.read("precious/thesis.txt"), "ten years of work");
}

#[test]
#[ignore = "slow"]
fn a_new_scenario_runs_as_it_was_written() {
    let folder = Folder::new("new");
    assert_exit(&folder.0, &["new", "first"], 0);
    assert_exit(&folder.0, &["run", "scenarios/first.toml", "--trace", "none"], 0);
    // An existing scenario is never overwritten.
    assert_exit(&folder.0, &["new", "first"], 2);
}

#[test]
#[ignore = "slow"]
fn view_says_how_to_build_a_missing_visualizer() {
    // Copy the binary into an empty folder, so that there is no visualizer next to it.
    let folder = Folder::new("view");
    let own = folder.0.join("odradek");
    fs::copy(env!("CARGO_BIN_EXE_odradek-under-test"), &own).unwrap();
    let output = std::process::Command::new(&own).arg("view").env("PATH", "").output().unwrap();
    assert_eq!(output.status.code(), Some(2), "{}", printed(&output));
    assert_contains(&printed(&output), &["help: cargo install --locked --path "]);
}

#[test]
#[ignore = "slow"]
fn plan_explain_flaws_and_scenarios_print_their_output() {
    let folder = Folder::new("answers");
    for (arguments, word) in [
        (vec!["plan", &mail()], "settle"),
        (vec!["explain", "partition"], "partition"),
        (vec!["explain"], "conditions"),
        (vec!["explain", "lost-write/acked-one/after-election"], "lost-write: an oracle"),
        (vec!["flaws"], "hw-truncation-loss"),
    ] {
        let output = assert_exit(&folder.0, &arguments, 0);
        assert!(printed(&output).contains(word), "{arguments:?}: {}", printed(&output));
    }
    let output = odradek(crate::support::root(), &["scenarios"]);
    assert!(output.status.success() && printed(&output).contains("\nmail "), "{}", printed(&output));
}

#[test]
#[ignore = "slow"]
fn shipped_scenarios_are_part_of_the_program() {
    let folder = Folder::new("shipped");
    let output = odradek(&folder.0, &["scenarios"]);
    assert!(output.status.success() && printed(&output).contains("hazards/min-insync-one "), "{}", printed(&output));
    assert!(printed(&output).starts_with("basics ") && !printed(&output).contains("flaws/"), "{}", printed(&output));
    assert_contains(&printed(&odradek(&folder.0, &["scenarios", "--all"])), &["flaws/hw-truncation-loss "]);
    assert_exit(&folder.0, &["run", "hazards/min-insync-one", "--trace", "none"], 0);
    // A local file takes precedence over the shipped scenario of the same name.
    let own = fs::read_to_string(mail()).unwrap().replacen("\"mail\"", "\"mine\"", 1);
    folder.write("scenarios/mail.toml", own);
    assert!(printed(&odradek(&folder.0, &["plan", "mail"])).starts_with("mine, seed 1"));
    assert_refused(&["run", "mial"], &["mial", "similar name", "mail"]);
}

#[test]
#[ignore = "slow"]
fn a_scenario_may_come_from_standard_input_in_any_unicode_encoding() {
    let folder = Folder::new("stdin");
    let clean = fs::read_to_string(mail()).unwrap();
    let wide: Vec<u8> = format!("\u{feff}{clean}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let plans = [clean.clone().into_bytes(), clean.replace('\n', "\r\n").into_bytes(), wide].map(|bytes| {
        let output = odradek_with_stdin(&folder.0, &["plan", "-", "--toml"], &bytes);
        assert!(output.status.success(), "{}", printed(&output));
        printed(&output)
    });
    assert!(plans.iter().all(|plan| *plan == plans[0]));
    let output = odradek_with_stdin(&folder.0, &["run", "-", "--trace", "none", "--verbose"], clean.as_bytes());
    let output_text = printed(&output);
    assert_eq!(printed_arguments(&output_text, "again:")[..2], ["run", "runs/mail/1/plan.toml"], "{output_text}");
    assert!(odradek(&folder.0, &printed_arguments(&output_text, "again:")).status.success());
    let output = odradek_with_stdin(&folder.0, &["run", "-"], b"schema = 1\n# Gr\xfc\xdfe\n");
    assert_eq!(output.status.code(), Some(2));
    assert_contains(&printed(&output), &["standard input: line 2 is not UTF-8; save the file as UTF-8"]);
}

#[test]
#[ignore = "slow"]
fn diff_reports_the_first_divergence_and_the_next_event_of_both_runs() {
    let folder = Folder::new("diff");
    // A tenth of the records keeps the traces short.
    let rates = ["--set", "producer.member-service.rate=2/s", "--set", "producer.order-service.rate=2/s"];
    for (out, set) in [("a", "fault.leader-crash.down=15s"), ("b", "fault.leader-crash.down=16s")] {
        assert_exit(&folder.0, &[&["run", &mail(), "--set", set, "--out", out][..], &rates].concat(), 0);
    }
    assert_exit(&folder.0, &["diff", "a", "a/trace.jsonl.zst"], 0);
    let different = odradek(&folder.0, &["diff", "a", "b"]);
    let output_text = printed(&different);
    assert_eq!(different.status.code(), Some(1), "{output_text}");
    assert_contains(
        &output_text,
        &[
            "crash at=2s down=15s node=leader(email/0)  crash at=2s down=16s",
            "events are equal",
            "left goes on with",
            "right goes on with",
        ],
    );
    let json = odradek(&folder.0, &["diff", "a", "b", "--json"]);
    let object: serde_json::Value = serde_json::from_slice(&json.stdout).unwrap();
    assert_eq!((&object["equal"], &object["same_plan"]), (&false.into(), &false.into()));
    // The broker restarts after 15 seconds in one run only, so the runs cannot differ earlier.
    assert!(object["left"]["event"]["at"].as_u64() >= Some(27_000_000_000), "{}", object["left"]);
}

#[test]
fn every_shell_gets_its_completions() {
    let folder = Folder::new("completions");
    for shell in ["bash", "zsh", "fish", "powershell", "elvish"] {
        let output = odradek(&folder.0, &["completions", shell]);
        assert!(output.status.success() && printed(&output).contains("sweep"), "{shell}: {}", printed(&output));
    }
}

#[test]
fn the_shell_snippet_of_docs_ci_yields_seeds_that_sweep_accepts() {
    let docs = read_file("docs/guides/ci.md");
    let lines =
        docs.split("```sh\n").find(|block| block.starts_with("first=")).expect("docs/guides/ci.md has the snippet");
    let lines = lines.split("```").next().unwrap();
    for (commit, first) in [("0123456789abcdef", "19088743000"), ("ffffffffffffffff", "4294967295000")] {
        let script = format!("{lines}\nprintf %s \"$seeds\"");
        let output = std::process::Command::new("sh").args(["-c", &script]).env("COMMIT", commit).output().unwrap();
        let seeds = String::from_utf8(output.stdout).unwrap();
        assert!(seeds.starts_with(&format!("{first}..")), "{seeds}");
        // The error must be about the missing file, not about the seeds.
        assert_refused(&["sweep", "no-such.toml", "--seeds", &seeds], &["no-such.toml"]);
    }
    assert_eq!(docs.matches("0x$(printf %.8s \"$").count(), 3, "the examples use the same lines");
}
