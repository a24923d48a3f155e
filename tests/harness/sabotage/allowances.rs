//! Adds each harm beside every allowance, in a scenario that has the allowance's cause.
//!
//! A row is a variant in `allowances/SYSTEM.toml`, and serves the entries of its `allow`.

use outcome::Verdict;
use plan::{Plan, System};
use scenario::{Options, Scenario};

use super::harm::Harm;
use crate::support::{read_file, run, runs_all_seeds};

/// The rows of the default sample, each with one harm.
const SAMPLE: [(&str, Harm); 8] = [
    ("stray-log", Harm::DroppedRecord),
    ("late-update-metadata", Harm::StuckConsumer),
    ("superseded-registration", Harm::SilentProducer),
    ("position-in-a-deleted-topic", Harm::HungConsumer),
    ("overtaken-retry", Harm::SilentProducer),
    ("reused-leader-epoch", Harm::StuckConsumer),
    ("partitioned", Harm::CrashLoop),
    ("async-send", Harm::DroppedRecord),
];

/// The name and plan of each row of a system.
fn rows(system: System) -> Vec<(String, Plan)> {
    let path = format!("tests/harness/sabotage/allowances/{system}.toml");
    let text = read_file(&path);
    let parse = |variant| {
        let options = Options { variant, ..Options::default() };
        Scenario::parse(&path, &text, &options).unwrap_or_else(|error| panic!("{error}"))
    };
    let resolve = |name: &String| parse(Some(name.clone())).resolve(1, None).unwrap_or_else(|error| panic!("{error}"));
    parse(None).variants.iter().map(|variant| (variant.name.clone(), resolve(&variant.name))).collect()
}

/// Whether the harm is the allowed anomaly itself, or cannot take place beside its cause.
fn is_related(harm: Harm, system: System, allowance: &str) -> bool {
    match allowance {
        "lost-write" => harm == Harm::DroppedRecord,
        "unseen" => harm == Harm::HungConsumer && system != System::Kafka,
        // These two begin when no primary is left.
        "liveness/lock-held" => matches!(harm, Harm::HungConsumer | Harm::DroppedRecord),
        _ => false,
    }
}

/// Runs a row without its allowances, with them and with each harm, and describes the wrong results.
fn wrong_results(plan: &Plan, harms: &[Harm]) -> Vec<String> {
    let mut strict = plan.clone();
    let allow = std::mem::take(&mut strict.expect.allow);
    let violations = run(&strict).record.violations;
    let is_present = |entry: &&String| violations.iter().any(|it| it.signature.contains(entry.as_str()));
    let mut wrong: Vec<String> = allow.iter().filter(|it| !is_present(it)).map(|it| format!("no `{it}`")).collect();
    let control = run(plan).record;
    wrong.extend((control.verdict != Verdict::Pass).then(|| format!("no harm: {}", control.reason)));
    for harm in harms.iter().filter(|harm| !allow.iter().any(|entry| is_related(**harm, plan.system(), entry))) {
        let harmed = harm.add_to(plan);
        wrong.extend(harm.check(&harmed, &run(&harmed)).err());
    }
    wrong
}

#[test]
#[ignore = "slow"]
fn every_allowance_of_every_system_has_a_row() {
    for system in System::ALL {
        let allowed: Vec<String> = rows(*system).into_iter().flat_map(|(_, plan)| plan.expect.allow).collect();
        for rule in system.allowance_rules() {
            assert!(allowed.iter().any(|it| it == rule.slug), "allowances/{system}.toml lacks `{}`", rule.slug);
        }
    }
}

#[test]
#[ignore = "slow"]
fn an_unrelated_harm_beside_an_allowance_fails_the_run_and_is_named() {
    let rows: Vec<(String, Plan)> = System::ALL.iter().copied().flat_map(rows).collect();
    assert!(SAMPLE.iter().all(|(name, _)| rows.iter().any(|(row, _)| row == name)), "the sample names a missing row");
    let mut wrong = Vec::new();
    for (name, plan) in &rows {
        let is_selected = |harm: &Harm| runs_all_seeds() || SAMPLE.contains(&(name, *harm));
        let harms: Vec<Harm> = Harm::ALL.into_iter().filter(is_selected).collect();
        if !harms.is_empty() {
            wrong.extend(wrong_results(plan, &harms).iter().map(|it| format!("{}, {name}: {it}", plan.system())));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
