//! Checks the tables of `external/originals/allowances`, whose script `run` shows each allowance on the original.

use std::collections::{BTreeMap, BTreeSet};

use outcome::Verdict;
use plan::System;
use scenario::Scenario;
use toml::Table;

use crate::support::{read_file, run, runs_all_seeds};

fn read(name: &str) -> String {
    read_file(&format!("tests/external/originals/allowances/{name}.toml"))
}

/// The row of each allowance. The parser refuses a second row with the same name.
fn rows(system: System) -> BTreeMap<String, Table> {
    let rows: Table = read(system.name()).parse().unwrap_or_else(|error| panic!("{system}.toml: {error}"));
    rows.into_iter().map(|(name, row)| (name, row.as_table().expect("a row is a table").clone())).collect()
}

#[test]
fn every_allowance_has_one_row_with_its_evidence_or_the_reason_for_none() {
    for system in System::ALL.iter().copied() {
        let rows = rows(system);
        let allowances: BTreeSet<&str> = system.allowance_rules().iter().map(|rule| rule.slug).collect();
        assert_eq!(rows.keys().map(String::as_str).collect::<BTreeSet<_>>(), allowances, "the rows of {system}.toml");
        for (name, row) in &rows {
            let mut keys: Vec<&str> = row.keys().map(String::as_str).filter(|key| *key != "log").collect();
            keys.sort_unstable();
            let has_queries = row.get("evidence").and_then(|it| it.as_array()).is_some_and(|it| !it.is_empty());
            let is_confirmed = keys == ["evidence", "release", "scenario"] && has_queries;
            assert!(is_confirmed || keys == ["unconfirmed"], "{system}.toml: `{name}` has the keys {keys:?}");
        }
    }
}

/// The scenarios run only with `ODRADEK_ALL_SEEDS`, since they take several seconds.
#[test]
fn each_scenario_has_the_allowances_of_its_rows_and_needs_them_on_the_built_in_brokers() {
    for system in System::ALL.iter().copied() {
        let mut allowances: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for (allowance, row) in rows(system) {
            if let Some(scenario) = row.get("scenario").and_then(|it| it.as_str()) {
                allowances.entry(format!("{system}/{scenario}")).or_default().insert(allowance);
            }
        }
        for (name, allowances) in allowances {
            let plan = Scenario::parse(&name, &read(&name), &Default::default())
                .and_then(|scenario| scenario.resolve(1, None));
            let mut plan = plan.unwrap_or_else(|error| panic!("{error}"));
            let allowed: BTreeSet<String> = plan.expect.allow.iter().cloned().collect();
            assert_eq!(allowed, allowances, "the `allow` of {name}");
            if !runs_all_seeds() {
                continue;
            }
            let record = run(&plan).record;
            assert_eq!(record.verdict, Verdict::Pass, "{name}: {}", record.reason);
            plan.expect.allow.clear();
            let violations = run(&plan).record.violations;
            for allowance in allowances {
                assert!(violations.iter().any(|it| it.signature.contains(&allowance)), "{name} has no `{allowance}`");
            }
        }
    }
}
