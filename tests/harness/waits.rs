//! Changes each setting that the story can blame for a wait, and checks that the wait changes.

use std::collections::{BTreeMap, BTreeSet};

use plan::System;
use serde::Deserialize;
use sim::RunRequest;
use state::story::{Wait, wait_settings};

use crate::support::{read_file, resolve_text};

#[derive(Deserialize)]
struct Cases {
    base: BTreeMap<String, String>,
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

fn cases() -> Cases {
    toml::from_str(&read_file("tests/cases/waits.toml")).unwrap()
}

fn waits<'a>(base: &str, changes: impl Iterator<Item = &'a String>) -> Vec<Wait> {
    let text = format!("schema = 1\nname = 'waits'\nintent = 'A client waits.'\n{base}");
    let plan = resolve_text(&text, &Vec::from_iter(changes.map(String::as_str)), 1);
    sim::run(&plan, RunRequest::default()).unwrap().story.waits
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
    let Cases { base, by_system } = cases();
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
