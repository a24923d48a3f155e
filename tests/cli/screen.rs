//! Tests the output of `run`, and that `explain` knows the terms in it.

use std::process::Command;

use crate::support::{Folder, assert_contains, assert_exit, command, odradek, resolve_text};

fn run(arguments: &[&str]) -> String {
    let folder = Folder::new(&format!("screen-{}", arguments.join("-").replace('/', "-")));
    let output = assert_exit(&folder.0, &[&["run"], arguments].concat(), 0);
    String::from_utf8(output.stdout)
        .unwrap()
        .replace(env!("CARGO_BIN_EXE_odradek-under-test"), "cargo run --release --")
}

/// Returns the cells of the first line whose first cell is `first`.
fn row<'a>(screen: &'a str, first: &str) -> Vec<&'a str> {
    let cells = |line: &'a str| line.split("  ").map(str::trim).filter(|cell| !cell.is_empty()).collect::<Vec<_>>();
    screen
        .lines()
        .map(cells)
        .find(|cells| cells.first() == Some(&first))
        .unwrap_or_else(|| panic!("no {first}: {screen}"))
}

#[test]
#[ignore = "slow"]
fn the_mail_run_fits_50_lines_of_100_columns_and_has_one_verdict() {
    let screen = run(&["mail"]);
    assert!(screen.lines().count() <= 50, "{screen}");
    assert!(screen.lines().all(|line| line.chars().count() <= 100), "{screen}");
    assert_eq!(screen.matches("PASS").count(), 1, "{screen}");
    assert!(screen.contains("ISR 1,2,3 -> 1,3"), "{screen}");
    for detail in ["fingerprint", "p99", "log-matching", "duplicates", "again:", "\u{1b}"] {
        assert!(!screen.contains(detail), "{detail}: {screen}");
    }
}

#[test]
#[ignore = "slow"]
fn an_expected_loss_appears_in_the_verdict_line_and_the_table_but_not_in_the_json_reason() {
    let (screen, json) = (run(&["acks-one-loses", "--verbose"]), run(&["acks-one-loses", "--json"]));
    let record: serde_json::Value = serde_json::from_str(&json).unwrap();
    let [acked, lost] = ["acked", "lost"].map(|count| record["records"][count].as_u64().unwrap());
    assert_contains(
        &screen,
        &[&format!(
            "\nPASS: {lost} of {} acknowledged records were lost, as the scenario expects",
            figures::text::grouped(acked)
        )],
    );
    assert_eq!(row(&screen, "order-service")[2..5], [acked, 0, lost].map(|count| count.to_string()));
    assert_eq!(row(&screen, "mail-service")[5..7], [acked - lost, lost].map(|count| count.to_string()));
    assert_eq!(record["reason"], "PASS: the expected violation was found: lost-write");
}

#[test]
#[ignore = "slow"]
fn a_broker_that_has_exited_is_named_although_a_client_has_waited_earlier() {
    let long_timeout = "producer.order-service.config.request.timeout.ms=30s";
    let screen = run(&["flaws/halt-on-ahead-follower", "--set", long_timeout]);
    assert_contains(&screen, &["order-service  waits", "seen:  broker-1 ended by itself"]);
}

#[test]
#[ignore = "slow"]
fn a_terminal_gets_colour_unless_no_color_is_set() {
    let folder = Folder::new("colour");
    let program = command(&folder.0, &[]).get_program().to_owned();
    let has_colour = |no_color: &str| {
        // util-linux's `script` gives its command a terminal.
        let mut script = Command::new("script");
        script
            .args(["-qec", r#""$PROGRAM" run acks-all-loses-nothing --trace none 2>/dev/null"#, "/dev/null"])
            .current_dir(&folder.0);
        script
            .env("PROGRAM", &program)
            .env("TERM", "xterm")
            .env("NO_COLOR", no_color)
            .env_remove("CLICOLOR")
            .env_remove("CLICOLOR_FORCE");
        let output = script.output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8_lossy(&output.stdout).contains("\u{1b}[32mPASS")
    };
    if cfg!(target_os = "linux") && Command::new("script").arg("--version").output().is_ok() {
        assert_eq!((has_colour(""), has_colour("1")), (true, false));
    }
    let forced = command(&folder.0, &["run", "acks-all-loses-nothing", "--trace", "none"])
        .env("CLICOLOR_FORCE", "1")
        .env_remove("NO_COLOR")
        .output();
    assert!(String::from_utf8_lossy(&forced.unwrap().stdout).contains("\u{1b}[32mPASS"));
}

#[test]
#[ignore = "slow"]
fn explain_knows_the_headers_labels_fates_events_and_errors_that_are_printed() {
    let verbose = run(&["mail", "--verbose", "--trace", "none"]);
    let mut terms: Vec<&str> =
        ["service", "topic", "consumer", "group", "oracle"].iter().flat_map(|first| row(&verbose, first)).collect();
    terms.extend(verbose.lines().rev().take_while(|line| !line.is_empty()).filter_map(|line| line.split(' ').next()));
    terms.extend([
        "send to ack: p50 / p99 / max",
        "blocked: max / sum",
        "fingerprint",
        "ISR",
        "epoch",
        "healed",
        "fenced",
        "settle",
    ]);
    terms.extend([
        "VIOLATION",
        "rebalanced",
        "shrink",
        "OFFSET_OUT_OF_RANGE",
        "lost-write/acked-one/by-deposed-leader",
    ]);
    use judge::Fate::*;
    let fates = [
        Processed,
        ProcessedAgain,
        Unread,
        DeletedUnread,
        Superseded,
        Skipped,
        SentBeforeStart,
        CommittedOnly,
        TopicDeleted,
        Lost,
    ];
    terms.extend(fates.map(judge::Fate::label));
    terms.push("LeadershipDecided");
    let folder = Folder::new("explain-words");
    terms.retain(|word| !odradek(&folder.0, &["explain", word]).status.success());
    assert_eq!(terms, [""; 0]);
    assert!(trace::EventKind::names().iter().all(|name| trace::EventKind::documentation(name).is_some()));
}

#[test]
fn a_group_that_reads_a_processors_input_and_output_reprocesses_nothing_and_has_a_wait_per_topic() {
    let text = include_str!("../cases/screen/input-and-output.toml");
    let outcome = crate::support::run(&resolve_text(text, &[], 1));
    assert_eq!(outcome.record.groups["audit"].reprocessed, 0);
    let wait = |topic: &str| {
        outcome.services.iter().find(|it| it.service == "audit" && it.topic == topic).unwrap().longest_wait_ns
    };
    // The input waits for the group's first rebalance. The output is written only after it.
    assert!(wait("in") > 2_000_000_000 && wait("out") < 1_000_000_000, "{:?}", outcome.services);
}

#[test]
#[ignore = "slow"]
fn the_why_command_of_an_isolated_leaders_loss_has_the_history_of_the_lost_records() {
    let scenario = include_str!("../cases/screen/acks-one.toml");
    let folder = Folder::with_file("why-fenced", "orders.toml", scenario);
    assert_eq!(odradek(&folder.0, &["run", "orders.toml"]).status.code(), Some(1));
    let why = String::from_utf8(odradek(&folder.0, &["show", "runs/orders/1", "--why", "violation:1"]).stdout).unwrap();
    crate::support::assert_contains(&why, &["which: offsets ", "becomes the leader without them", "chain: "]);
}
