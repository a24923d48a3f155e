//! Checks the reach of the wide search in `scenarios/search`: which features it leaves out, and how often its checks are excused.

use std::collections::{BTreeMap, BTreeSet};

use ::plan::{Fallback, Kind, Plan, System};
use scenario::Options;
use serde::Deserialize;
use toml::{Table, Value};

use crate::support::{file, plan, read_file, run};

/// The features that no search scenario uses, each with its reason.
const UNSEARCHED: &str = "tests/cases/unsearched.toml";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Unsearched {
    features: Vec<String>,
    reason: String,
}

fn plans(seeds: u64) -> Vec<Plan> {
    let mut plans = Vec::new();
    for entry in std::fs::read_dir(file("scenarios/search")).unwrap() {
        let name = format!("search/{}", entry.unwrap().path().file_stem().unwrap().display());
        plans.extend((0..seeds).map(|seed| plan(&name, seed, None, &Options::default())));
    }
    plans
}

/// A feature is a kind of fault, an argument of a queue, or a value of a switch or a choice that is not its default.
fn all_features() -> BTreeSet<String> {
    let mut features: BTreeSet<String> = ::plan::FAULTS.iter().map(|form| format!("fault {}", form.name)).collect();
    features.extend(scenario::QUEUE_ARGUMENTS.iter().map(|argument| format!("rabbitmq {}", argument.name)));
    for system in System::ALL.iter().copied() {
        for setting in system.catalogue().settings.iter().copied().flatten().filter(|it| it.implemented()) {
            let values = match (setting.kind, setting.default) {
                (Kind::Boolean, Fallback::Boolean(default)) => vec![(!default).to_string()],
                (Kind::Choice(choices), default) => {
                    let others = choices.iter().filter(|choice| Fallback::Text(choice) != default);
                    others.map(ToString::to_string).collect()
                }
                _ => Vec::new(),
            };
            features.extend(values.iter().map(|value| format!("{} {}={value}", system.name(), setting.name)));
        }
    }
    features
}

/// Adds each key below `value` as `SYSTEM KEY` and as `SYSTEM KEY=VALUE`. `key` is the path from the nearest table of settings.
fn add_keys(system: System, key: &str, value: &Value, used: &mut BTreeSet<String>) {
    match value {
        Value::Table(table) => {
            for (name, inner) in table {
                let is_setting = !key.is_empty() && key != "config" && key != "arguments";
                let is_table_of_settings = name == "config" || name == "arguments";
                let path = if is_setting && !is_table_of_settings { format!("{key}.{name}") } else { name.clone() };
                add_keys(system, &path, inner, used);
            }
        }
        Value::Array(items) => items.iter().for_each(|item| add_keys(system, key, item, used)),
        _ => {
            let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            used.insert(format!("{} {key}", system.name()));
            used.insert(format!("{} {key}={text}", system.name()));
        }
    }
}

#[test]
#[ignore = "slow"]
fn each_feature_that_no_search_scenario_uses_is_listed_with_a_reason() {
    let mut used = BTreeSet::new();
    for plan in plans(150) {
        used.extend(plan.faults.iter().map(|fault| format!("fault {}", fault.kind.name())));
        add_keys(plan.system(), "", &Value::Table(plan.to_toml().parse::<Table>().unwrap()), &mut used);
    }
    let groups: BTreeMap<String, Vec<Unsearched>> = toml::from_str(&read_file(UNSEARCHED)).unwrap();
    let groups: Vec<Unsearched> = groups.into_values().flatten().collect();
    assert!(groups.iter().all(|group| !group.reason.is_empty()), "each entry of {UNSEARCHED} needs a reason");
    let listed: BTreeSet<String> = groups.into_iter().flat_map(|group| group.features).collect();
    let unused = &all_features() - &used;
    assert!(
        unused == listed,
        "add these to a search scenario, or to {UNSEARCHED}: {:#?}\nremove these from that file: {:#?}",
        &unused - &listed,
        &listed - &unused
    );
}

#[test]
#[ignore = "slow"]
fn no_check_of_the_search_is_excused_on_most_of_its_occasions() {
    let mut occasions: BTreeMap<String, outcome::ExemptionRecord> = BTreeMap::new();
    for plan in plans(20) {
        for (signature, of_run) in run(&plan).record.oracles.into_iter().flat_map(|oracle| oracle.exemptions) {
            occasions.entry(signature).or_default().add(of_run.total, of_run.excused);
        }
    }
    assert!(occasions.contains_key("prefetch/received"), "{occasions:#?}");
    assert!(occasions.values().all(|it| it.percent() <= 50), "{occasions:#?}");
}
