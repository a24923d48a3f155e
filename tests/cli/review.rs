//! Tests that a harmful change never reads as harmless: in a snapshot, with `test --against`, and in `diff`.

use std::process::Command;

use super::outputs::TINY;
use crate::support::{Folder, assert_contains, assert_status, command, json_lines, printed};

const SCENARIO: &str = "scenarios/a.toml";

pub fn git(folder: &Folder, arguments: &str) -> String {
    let identity = ["-c", "user.name=test", "-c", "user.email=test@example.org"];
    let output = Command::new("git").args(identity).args(arguments.split(' ')).current_dir(&folder.0).output().unwrap();
    assert!(output.status.success(), "{}", printed(&output));
    printed(&output)
}

/// A repository whose one commit has this scenario with its snapshot.
fn committed(name: &str, scenario: &str) -> Folder {
    let folder = Folder::with_file(name, SCENARIO, scenario);
    folder.write(".gitignore", "/runs\n*.snap.new\n*.md\n");
    git(&folder, "init --quiet");
    assert_status(&folder, "test --accept", 0);
    git(&folder, "add .");
    git(&folder, "commit --quiet --message=base");
    folder
}

fn with_producer_config(config: &str) -> String {
    TINY.replace("[phases]", &format!("config = {{ {config} }}\n[phases]"))
}

#[test]
#[ignore = "slow"]
fn a_weaker_acks_is_named_although_no_seed_loses_a_record_and_the_working_tree_stays() {
    let folder = committed("review-weaker", TINY);
    folder.write(SCENARIO, with_producer_config("acks = 1"));
    let weaker = "WEAKER: p writes t: acks was all and is 1";
    assert_contains(&assert_status(&folder, "test", 1), &["CHANGED", weaker, "+   p writes t: acks=1"]);
    assert_status(&folder, "test --accept", 0);
    let before = git(&folder, "status --porcelain");
    let mut test = command(&folder.0, &["test", "--against", "HEAD", "--seeds", "2", "--fail-if-worse=false"]);
    let output = test.env("GITHUB_STEP_SUMMARY", "summary.md").output().unwrap();
    assert!(output.status.success(), "{}", printed(&output));
    for text in [printed(&output), folder.read("summary.md")] {
        assert_contains(&text, &["WORSE", "setting   producer.p.config.acks", "WEAKER    p writes t: acks", "1 worse"]);
    }
    assert_eq!(git(&folder, "status --porcelain"), before);
    let diff = assert_status(&folder, "diff runs/review/base/tiny/1 runs/review/new/tiny/1", 1);
    assert_contains(&diff, &["setting   producer.p.config.acks", "WEAKER    p writes t: acks"]);
}

#[test]
#[ignore = "slow"]
fn with_forty_topics_the_judgement_and_its_reason_come_first_and_equal_changes_are_one_row() {
    let with_acks = |acks: &str| {
        let client = |index| {
            format!("[[producer]]\nname = 'w{index}'\ntopic = 't{index}'\nrate = '1/s'\nconfig.acks = '{acks}'\n")
        };
        (0..40).fold(TINY.to_owned(), |text, index| {
            text + &format!("[[topic]]\nname = 't{index}'\nreplication = 1\n") + &client(index)
        })
    };
    let folder = committed("review-wide", &with_acks("all"));
    folder.write(SCENARIO, with_acks("1"));
    let output = command(&folder.0, &["test", "--against", "HEAD", "--seeds", "1"]).output().unwrap();
    let screen = String::from_utf8(output.stdout).unwrap();
    let start = screen.lines().take(15).collect::<Vec<_>>().join("\n");
    assert_contains(
        &start,
        &["=== WORSE a", "WEAKER    w0 writes t0 and 39 more: acks", "setting   producer.*.config.acks"],
    );
}

#[test]
#[ignore = "slow"]
fn a_harmless_change_is_only_different_and_a_removed_test_is_worse() {
    let folder = committed("review-harmless", TINY);
    let judgements = || {
        let output = command(&folder.0, &["test", "--against", "HEAD", "--json"]).output().unwrap();
        let reviews = json_lines(&output).into_iter().filter(|line| line["type"] == "review");
        Vec::from_iter(reviews.map(|review| review["judgement"].as_str().unwrap().to_owned()))
    };
    assert_eq!(judgements(), ["same"]);
    folder.write(SCENARIO, with_producer_config("linger.ms = 20"));
    assert_eq!(judgements(), ["different"]);
    git(&folder, "mv scenarios/a.toml scenarios/b.toml");
    assert_eq!(judgements(), ["different", "worse"]);
}

#[test]
#[ignore = "slow"]
fn a_removed_fault_is_weaker_and_fails_unless_the_option_permits_it() {
    let fault = |at: &str| format!("[[fault]]\nat = '{at}'\nkind = 'pause'\nnode = 'broker-1'\nfor = '100ms'\n");
    let folder = committed("review-fault", &format!("{TINY}{}{}", fault("100ms"), fault("500ms")));
    let review = |scenario: String, options: &str, status| {
        folder.write(SCENARIO, scenario);
        assert_status(&folder, &format!("test --accept --against HEAD --seeds 1{options}"), status)
    };
    assert!(!review(format!("{TINY}{}{}", fault("200ms"), fault("500ms")), " --fail-if-worse", 0).contains("WEAKER"));
    for (option, status, element) in
        [("", 1, "<failure"), (" --fail-if-worse", 1, "<failure"), (" --fail-if-worse=false", 0, "<skipped")]
    {
        let text = review(format!("{TINY}{}", fault("500ms")), &format!("{option} --junit runs/junit.xml"), status);
        assert_contains(&text, &["WEAKER    fault pause-1", "1 worse than the base\n"]);
        assert_contains(&folder.read("runs/junit.xml"), &["a against the base", element, "WEAKER"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_scenario_that_the_base_branch_has_gained_is_not_missed() {
    let folder = committed("review-behind", TINY);
    git(&folder, "checkout --quiet -b later");
    folder.write("scenarios/b.toml", TINY);
    for command in ["add .", "commit --quiet --message=later", "checkout --quiet -"] {
        git(&folder, command);
    }
    assert_contains(
        &assert_status(&folder, "test --against later --fail-if-worse", 0),
        &["later (merge base ", "1 same"],
    );
}

#[test]
#[ignore = "slow"]
fn a_sweep_takes_all_variants_and_is_incomplete_if_no_run_has_a_fault() {
    let search =
        "{ name = 'search', set = { 'phases.chaos' = '10s', chaos = { weights = { pause = 1 }, gap = '1s' } } }";
    let variants = format!("variant = [{{ name = 'written', default = true }}, {search}]\n");
    let folder = Folder::with_file("review-undrawn", SCENARIO, format!("{variants}{TINY}"));
    let written = assert_status(&folder, "sweep scenarios --seeds 1 --variant written", 1);
    assert_contains(&written, &["missing: a run with a fault", "its variant `search` draws them", "INCOMPLETE"]);
    assert_contains(&assert_status(&folder, "merge runs/sweep", 1), &["missing: a run with a fault"]);
    assert_status(&folder, "sweep scenarios --seeds 1 --variant written --allow-incomplete", 0);
    for option in ["", " --all-variants"] {
        let all = assert_status(&folder, &format!("sweep scenarios --seeds 1{option}"), 0);
        assert!(all.contains("2 of 2 runs") && !all.contains("no faults were drawn"), "{all}");
    }
}

#[test]
#[ignore = "slow"]
fn a_sweep_of_a_scenario_without_random_faults_or_variants_adds_the_built_in_search() {
    let folder = super::outputs::with_tiny_and_fault("review-built-in");
    let variants = |options: &str| {
        let arguments = Vec::from_iter("sweep tiny.toml --seeds 1 --json".split(' ').chain(options.split_whitespace()));
        let lines = json_lines(&command(&folder.0, &arguments).output().unwrap());
        let runs = lines.iter().filter(|line| line.get("fingerprint").is_some());
        runs.map(|run| run["variant"].as_str().unwrap_or("none").to_owned()).collect::<std::collections::BTreeSet<_>>()
    };
    assert_eq!(Vec::from_iter(variants("--out both")), ["none", "search"]);
    assert_eq!(Vec::from_iter(variants("--out one --variant written")), ["none"]);
    assert_eq!(Vec::from_iter(variants("--out set --set fault.pause-1.for=200ms")), ["none"]);
}

#[test]
#[ignore = "slow"]
fn a_folder_of_this_checkout_and_a_branch_without_a_common_ancestor_are_refused() {
    let folder = committed("review-refused", TINY);
    assert_contains(&assert_status(&folder, "test --against scenarios", 2), &["a part of this checkout"]);
    git(&folder, "branch earlier");
    git(&folder, "checkout --quiet --orphan alone");
    git(&folder, "commit --quiet --message=alone");
    assert_contains(&assert_status(&folder, "test --against earlier", 2), &["no common ancestor"]);
    let commit = git(&folder, "rev-parse earlier");
    assert_contains(&assert_status(&folder, &format!("test --against {}", commit.trim()), 0), &["1 same"]);
}

#[test]
#[ignore = "slow"]
fn another_folder_serves_as_the_base_and_an_unknown_name_is_refused() {
    let (base, folder) = (committed("review-base", TINY), committed("review-new", &with_producer_config("acks = 0")));
    assert_contains(
        &assert_status(&folder, &format!("test --seeds 1 --against {}", base.0.display()), 1),
        &["1 worse"],
    );
    assert_contains(&assert_status(&folder, "test --against=--help", 2), &["is no commit of this repository"]);
}

#[test]
#[ignore = "slow"]
fn a_snapshot_without_guarantees_has_changed_until_accept_adds_them() {
    let folder = committed("review-earlier", TINY);
    let current = folder.read("snapshots/a.snap");
    folder.write("snapshots/a.snap", format!("{}PASS\n", current.split("guarantees\n").next().unwrap()));
    assert_contains(&assert_status(&folder, "test", 1), &["CHANGED", "guarantees"]);
    assert_status(&folder, "test --accept", 0);
    assert_eq!(folder.read("snapshots/a.snap"), current);
}

#[test]
#[ignore = "slow"]
fn the_scenarios_of_new_pass_without_a_warning_and_fail_for_the_common_harmful_changes() {
    let folder = Folder::new("review-templates");
    let early_acks = ["consumer.mailer.ack=auto", "consumer.mailer.ack=before-processing"];
    for (system, changes) in [
        ("kafka", &["producer.order-service.config.acks=1", "producer.order-service.config.acks=0"][..]),
        ("rabbitmq", &["producer.shop.confirms=false", early_acks[0], early_acks[1]]),
        ("activemq", &["producer.shop.persistent=false", early_acks[0], early_acks[1]]),
    ] {
        assert_status(&folder, &format!("new {system} --system {system}"), 0);
        let run = format!("run scenarios/{system}.toml");
        assert!(!assert_status(&folder, &run, 0).contains("warning"), "{system}");
        changes.iter().for_each(|change| drop(assert_status(&folder, &format!("{run} --set {change}"), 1)));
    }
}

#[test]
fn explain_has_the_section_of_the_guide_that_a_remedy_names() {
    let text = assert_status(&Folder::new("review-explain"), "explain no-flush-on-sigterm", 0);
    assert_contains(&text, &["a mistake of services", "At shutdown the service commits"]);
}
