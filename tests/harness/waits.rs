//! Changes each setting that the story can name for a wait, and checks that the wait changes.

use std::collections::{BTreeMap, BTreeSet};

use plan::{Plan, System};
use serde::Deserialize;
use sim::RunRequest;
use state::story::{Wait, wait_settings};

use crate::support::{Folder, odradek, printed, read_file, resolve_text};

#[derive(Deserialize)]
struct Cases {
    base: BTreeMap<String, String>,
    timeouts: BTreeMap<String, BTreeMap<String, TimeoutCase>>,
    #[serde(flatten)]
    by_system: BTreeMap<String, BTreeMap<String, Case>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    with: Vec<String>,
    to: Vec<String>,
    effect: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct TimeoutCase {
    with: Vec<String>,
}

fn cases() -> Cases {
    toml::from_str(&read_file("tests/cases/waits.toml")).unwrap()
}

fn plan<'a>(base: &str, changes: impl Iterator<Item = &'a String>) -> Plan {
    let text = format!("schema = 1\nname = 'waits'\nintent = 'A client waits.'\n{base}");
    resolve_text(&text, &Vec::from_iter(changes.map(String::as_str)), 1)
}

fn waits<'a>(base: &str, changes: impl Iterator<Item = &'a String>) -> Vec<Wait> {
    sim::run(&plan(base, changes), RunRequest::default()).unwrap().story.waits
}

#[test]
fn every_setting_that_a_wait_can_name_has_a_case() {
    let cases = cases();
    for system in System::ALL {
        let tested: BTreeSet<&str> = cases.by_system[&system.to_string()].keys().map(String::as_str).collect();
        assert_eq!(tested, wait_settings(*system).iter().copied().collect(), "{system}");
    }
}

#[test]
#[ignore = "slow"]
fn changing_the_setting_that_a_wait_names_shortens_that_wait() {
    let Cases { base, by_system, .. } = cases();
    for (system, cases) in &by_system {
        for (setting, case) in cases {
            let before = waits(&base[system], case.with.iter());
            let is_blamed = |wait: &&Wait| wait.setting.as_ref().is_some_and(|it| it.name == *setting);
            let Some(blamed) = before.iter().find(is_blamed) else {
                panic!("{system}: no wait names {setting}: {before:#?}")
            };
            let after = waits(&base[system], case.with.iter().chain(&case.to));
            let remaining = after.iter().filter(|wait| wait.client == blamed.client).max_by_key(|wait| wait.seconds);
            let has_changed = remaining.is_none_or(|wait| match &case.effect {
                Some(effect) => wait.effect.starts_with(effect) && !blamed.effect.starts_with(effect),
                None => 3 * wait.seconds <= 2 * blamed.seconds,
            });
            assert!(has_changed, "{system}, {setting}: {blamed:#?} became {remaining:#?}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_timeout_that_ends_a_wait_is_found_by_further_runs() {
    let Cases { base, timeouts, .. } = cases();
    let mut missed = Vec::new();
    for (system, cases) in &timeouts {
        for (setting, case) in cases {
            let folder = Folder::with_file("timeouts", "plan.toml", plan(&base[system], case.with.iter()).to_toml());
            odradek(&folder.0, &["run", "plan.toml", "--out", "run"]);
            let screen = printed(&odradek(&folder.0, &["show", "run", "--why", "wait:1"]));
            if !screen.split_once("fix:").is_some_and(|(_, fix)| fix.split_whitespace().any(|word| word == setting)) {
                missed.push(format!("{system}, {setting}: {screen}"));
            }
        }
    }
    assert!(missed.is_empty(), "{}", missed.join("\n"));
}
