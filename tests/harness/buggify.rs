//! Tests buggify marks: every enabled mark fires, no disabled mark does, and the cluster tolerates all of them at once.

use std::collections::BTreeSet;

use ::plan::{BUGGIFY, Buggify, Value};
use outcome::Verdict;
use scenario::Options;
use sim::RunRequest;
use trace::{EventKind, Name, Phase};

use crate::support::{plan, run_traced};

fn has_family(mark: &Buggify) -> bool {
    mark.name.starts_with("errors/") || mark.name.starts_with("thresholds/")
}

fn fired(seed: u64, buggify: Vec<String>) -> (BTreeSet<Name>, Verdict, String) {
    let mut plan = plan("mail", seed, None, &Options::default());
    plan.buggify = buggify;
    if seed.is_multiple_of(2) {
        // With this version, followers ask the leader for the diverging offset after each election.
        plan.machines_mut().unwrap().config.set("inter.broker.protocol.version", Value::Text("2.6".to_owned()));
    }
    plan.expect.eventually.clear(); // the time bounds assume that no buggify mark slows the cluster
    let outcome = run_traced(&plan);
    let settle = |kind: &EventKind| matches!(kind, EventKind::PhaseBegan { phase: Phase::Settle });
    let end = outcome.events.iter().position(|event| settle(&event.kind)).expect("the run has a settle phase");
    let mark = |event: &trace::Event| match event.kind {
        EventKind::Mark { mark } => Some(mark),
        _ => None,
    };
    assert!(outcome.events[end..].iter().all(|event| mark(event).is_none()), "no mark may fire during settle");
    (outcome.events.iter().filter_map(mark).collect(), outcome.record.verdict, outcome.record.reason)
}

#[test]
#[ignore = "slow"]
fn every_enabled_mark_fires_and_the_cluster_tolerates_all_together() {
    let all: Vec<String> = BUGGIFY.iter().filter(|mark| !has_family(mark)).map(|mark| mark.name.to_owned()).collect();
    let mut seen = BTreeSet::new();
    for seed in 1..=4 {
        let (fired, verdict, reason) = fired(seed, all.clone());
        assert_eq!(verdict, Verdict::Pass, "seed {seed}: {reason}");
        seen.extend(fired);
    }
    assert_eq!(seen, all.iter().map(|mark| Name::new(mark)).collect());
}

/// Runs each scenario of `scenarios/search` with its settings and all marks of the families.
fn assert_all_family_marks_fire(runs: &[(&str, &[&str])]) {
    let mut unfired = None;
    for (name, set) in runs {
        let set = set.iter().map(|it| (*it).to_owned()).collect();
        let mut plan = plan(&format!("search/{name}"), 1, None, &Options { set, ..Options::default() });
        let marks = plan.system().catalogue().buggify.iter().filter(|mark| has_family(mark));
        plan.buggify = marks.map(|mark| mark.name.to_owned()).collect();
        let record = sim::run(&plan, RunRequest::default()).unwrap_or_else(|error| panic!("{error}")).record;
        assert_eq!(record.verdict, Verdict::Pass, "{name}: {}", record.reason);
        unfired.get_or_insert(plan.buggify).retain(|mark| !record.marks.contains_key(mark));
    }
    assert_eq!(unfired, Some(Vec::new()));
}

#[test]
#[ignore = "slow"]
fn every_error_and_threshold_of_kafka_fires_and_is_tolerated() {
    let snapshots = [
        "cluster.controllers=3",
        "cluster.config.metadata.log.max.record.bytes.between.snapshots=256",
        "cluster.config.metadata.max.retention.bytes=1",
    ];
    assert_all_family_marks_fire(&[("share-groups", &snapshots), ("replication", &["cluster.controllers=0"])]);
}

#[test]
#[ignore = "slow"]
fn every_error_and_threshold_of_the_queue_brokers_fires_and_is_tolerated() {
    assert_all_family_marks_fire(&[("rabbitmq-quorum", &["phases.chaos=30s", "chaos.vary={}"])]);
    assert_all_family_marks_fire(&[("activemq", &["phases.chaos=30s", "chaos.vary={}"])]);
}

#[test]
#[ignore = "slow"]
fn a_disabled_mark_never_fires() {
    let (fired, ..) = fired(1, vec!["broker/fetch-one-batch".to_owned()]);
    assert_eq!(fired, BTreeSet::from([Name::new("broker/fetch-one-batch")]));
    let (fired, ..) = self::fired(1, Vec::new());
    assert_eq!(fired, BTreeSet::new());
}
