//! Checks that the table in `tests/external/planted` is complete. Its suite makes the runs.

use std::collections::{BTreeMap, BTreeSet};

use ::plan::System;
use serde::Deserialize;
use toml::{Table, Value};

use crate::support::{file, read_file};

const RUNS: &str = "tests/external/planted/runs.toml";
const BUGS: &str = "tests/external/planted/bugs.toml";

/// The rows for the signatures of Kafka, or for those of the queue brokers.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Rows {
    runs: Vec<Run>,
    without_run: Vec<WithoutRun>,
}

#[derive(Deserialize)]
struct Run {
    fires: Vec<String>,
    scenario: String,
    #[serde(default)]
    bugs: Vec<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WithoutRun {
    signatures: Vec<String>,
    reason: String,
}

fn rows() -> BTreeMap<String, Rows> {
    toml::from_str(&read_file(RUNS)).unwrap()
}

/// A system's signatures, except those that only add an allowance's cause to another. `sabotage/allowances` tests each cause.
fn signatures_of(system: System) -> BTreeSet<&'static str> {
    let all: BTreeSet<&str> = system.signatures().iter().map(String::as_str).collect();
    let is_cause = |ending: &str| system.catalogue().allowances.iter().any(|allowance| allowance.slug == ending);
    let adds_cause = |signature: &str| {
        signature.rsplit_once('/').is_some_and(|(beginning, ending)| all.contains(beginning) && is_cause(ending))
    };
    all.iter().copied().filter(|signature| !adds_cause(signature)).collect()
}

#[test]
fn each_signature_has_either_a_run_in_which_it_fires_or_a_reason() {
    let tables = rows();
    for (table, system) in [("kafka", System::Kafka), ("queue", System::RabbitMq), ("queue", System::ActiveMq)] {
        let Rows { runs, without_run } = &tables[table];
        assert!(without_run.iter().all(|row| !row.reason.is_empty()), "a row of {RUNS} lacks its reason");
        let fired: BTreeSet<&str> = runs.iter().flat_map(|run| &run.fires).map(String::as_str).collect();
        let excused: BTreeSet<&str> = without_run.iter().flat_map(|row| &row.signatures).map(String::as_str).collect();
        assert_eq!(&fired & &excused, BTreeSet::new(), "these have a run, so remove their reason from {RUNS}");
        let (listed, all) = (&fired | &excused, signatures_of(system));
        assert_eq!(&all - &listed, BTreeSet::new(), "add a run for these to [{table}] in {RUNS}");
        assert_eq!(&listed - &all, BTreeSet::new(), "no oracle reports these, so remove them from {RUNS}");
    }
}

#[test]
fn each_run_has_its_scenario_and_its_bugs_and_each_bug_has_a_run() {
    let files: BTreeMap<String, Table> = toml::from_str(&read_file(BUGS)).unwrap();
    let planted: BTreeSet<&String> = files.values().flat_map(Table::keys).collect();
    let runs: Vec<Run> = rows().into_values().flat_map(|rows| rows.runs).collect();
    assert_eq!(runs.iter().flat_map(|run| &run.bugs).collect::<BTreeSet<_>>(), planted);
    for Run { scenario, .. } in &runs {
        assert!(file(&format!("{scenario}.toml")).is_file(), "{RUNS} names {scenario}, which does not exist");
    }
}

#[test]
fn the_code_around_each_planted_bug_occurs_once_in_its_file() {
    let without_spaces = |text: &str| text.split_whitespace().collect::<String>();
    let files: BTreeMap<String, Table> = toml::from_str(&read_file(BUGS)).unwrap();
    let mut outdated = Vec::new();
    for (path, bugs) in &files {
        let source = without_spaces(&read_file(&format!("crates/brokers/{path}")));
        for (bug, value) in bugs {
            let edits = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
            for edit in edits.iter().filter_map(Value::as_str) {
                let context: String =
                    edit.split("<+").map(|part| part.split_once("+>").map_or(part, |it| it.1)).collect();
                if source.matches(&without_spaces(&context)).count() != 1 {
                    outdated.push(bug);
                }
            }
        }
    }
    assert!(outdated.is_empty(), "the code has changed, so update these edits in {BUGS}: {outdated:?}");
}
