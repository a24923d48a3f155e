//! Adds each harm to the scenarios of every system, client profile and kind of consumer.

use outcome::Verdict;
use plan::System;
use scenario::Scenario;

use super::harm::Harm;
use super::scenarios::{Generated, generate};
use crate::support::{run, runs_all_seeds, take};

/// Runs the scenario as it is and with each harm, and describes the wrong results.
fn wrong_results(Generated { label, text }: &Generated, seed: u64, harms: &[Harm]) -> Vec<String> {
    let plan = Scenario::parse(label, text, &Default::default()).and_then(|scenario| scenario.resolve(seed, None));
    let plan = plan.unwrap_or_else(|error| panic!("{error}"));
    let control = run(&plan).record;
    let mut wrong = Vec::from_iter((control.verdict != Verdict::Pass).then(|| format!("no harm: {}", control.reason)));
    for harm in harms {
        let harmed = harm.add_to(&plan);
        wrong.extend(harm.check(&harmed, &run(&harmed)).err());
    }
    if !wrong.is_empty() {
        wrong.insert(0, format!("\n{label}, seed {seed}:\n{text}"));
    }
    wrong
}

#[test]
#[ignore = "slow"]
fn every_harm_fails_the_run_and_is_named_on_every_system() {
    let mut wrong = Vec::new();
    for seed in take(1..=8, 1) {
        for (index, scenario) in System::ALL.iter().flat_map(|system| generate(*system, seed)).enumerate() {
            // The sample gives each scenario two harms, in rotation.
            let count = if runs_all_seeds() { Harm::ALL.len() } else { 2 };
            let harms: Vec<Harm> = Harm::ALL.into_iter().cycle().skip(2 * index).take(count).collect();
            wrong.extend(wrong_results(&scenario, seed, &harms));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
