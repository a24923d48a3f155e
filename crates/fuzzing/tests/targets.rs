//! Runs every target on its seeds and on a few thousand mutations of them.

#![allow(clippy::disallowed_methods, reason = "the corpus is read from files")]

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use odradek_fuzzing::{TARGETS, Target, mutation, seeds};

/// Feeds a target its seeds, then `mutations` mutated inputs.
fn feed(name: &str, mutations: usize) {
    let mut target = Target::named(name).expect("unknown target");
    let mut seeds: Vec<Vec<u8>> = seeds::of_target(name).into_iter().map(|(_, bytes)| bytes.to_vec()).collect();
    if matches!(name, "kafka-frames" | "broker-core") {
        seeds.extend(captured());
    }
    for seed in &seeds {
        target.feed(seed);
    }
    let mut rng = mutation::SplitMix64(0x0d_7a_de_c5);
    for _ in 0..mutations {
        target.feed(&mutation::mutate(&seeds, &mut rng));
    }
}

/// Requests captured from real clients by tests/external/real-clients/capture.py.
fn captured() -> Vec<Vec<u8>> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../fuzz/corpus-captured");
    let entries = fs::read_dir(folder).expect("cannot open the captured requests");
    let mut paths: Vec<_> = entries.map(|entry| entry.expect("cannot list the corpus").path()).collect();
    paths.sort();
    assert!(!paths.is_empty());
    paths.into_iter().map(|path| fs::read(path).expect("cannot read a corpus file")).collect()
}

#[test]
fn mutated_kafka_frames_cause_no_panic() {
    feed("kafka-frames", 20_000);
}

#[test]
fn mutated_sasl_logins_need_the_password() {
    feed("sasl-login", 20_000);
}

#[test]
fn mutated_record_batches_cause_no_panic() {
    feed("record-batches", 20_000);
}

#[test]
fn mutated_jute_frames_cause_no_panic() {
    feed("jute-frames", 20_000);
}

#[test]
fn mutated_amqp_frames_cause_no_panic() {
    feed("amqp-frames", 20_000);
}

#[test]
#[ignore = "slow"]
fn mutated_amqp10_frames_cause_no_panic() {
    feed("amqp10-frames", 5_000);
}

#[test]
fn mutated_stomp_frames_cause_no_panic() {
    feed("stomp-frames", 20_000);
}

#[test]
fn mutated_openwire_frames_cause_no_panic() {
    feed("openwire-frames", 20_000);
}

#[test]
fn mutated_management_requests_cause_no_panic() {
    feed("management-requests", 10_000);
}

#[test]
#[ignore = "slow"]
fn a_log_recovers_from_any_segment() {
    feed("log-segment", 3_000);
}

#[test]
#[ignore = "slow"]
fn a_running_broker_survives_mutated_requests_and_serves_the_next_client() {
    feed("broker-core", 20_000);
}

#[test]
fn every_target_has_seeds_with_distinct_names() {
    for target in TARGETS {
        let seeds = seeds::of_target(target);
        let names: BTreeSet<_> = seeds.iter().map(|(name, _)| name).collect();
        assert!(!seeds.is_empty() && names.len() == seeds.len(), "{target}");
    }
}
