//! Tests that each accepted payment is answered while machines fail. Run with `cargo sim`.

use std::panic::catch_unwind;
use std::sync::Arc;

use odradek::Cluster;
use payments::ledger::Ledger;
use payments::{checkout, worker};

const BROKERS: &str = "localhost:9092";

thread_local! {
    /// Each run has its own thread, so the ledger lasts for one run and survives restarts of the workers.
    static LEDGER: Arc<Ledger> = Arc::default();
}

fn cluster(store_early: bool) -> Cluster {
    let config = move || worker::Config { brokers: BROKERS.into(), store_early };
    Cluster::from_file("tests/cluster.toml")
        .service("checkout", || checkout::run(BROKERS))
        .service("worker", move || worker::run(config(), LEDGER.with(Arc::clone), odradek::sigterm()))
        .expect("each payment is answered", odradek::at_least_once("accepted", "answered"))
}

#[test]
fn storing_offsets_after_handling_answers_each_payment() {
    cluster(false).seeds(0..500).test();
}

#[test]
fn storing_offsets_early_loses_a_payment_when_a_worker_stops() {
    let failure = catch_unwind(|| cluster(true).seeds(0..200).test()).expect_err("a seed fails");
    let failure = failure.downcast::<String>().unwrap();
    assert!(failure.contains("fails: service/each payment is answered"), "{failure}");

    let trace = failure.lines().find_map(|line| line.strip_prefix("look:  odradek view ")).unwrap();
    let shrunk = std::fs::read_to_string(std::path::Path::new(trace).with_file_name("plan.toml")).unwrap();
    for part in ["\"checkout\"", "\"worker\"", "\"receipts\"", "\"payments.dlq\"", "[[fault]]"] {
        assert!(shrunk.contains(part), "the shrunk plan lacks {part}:\n{shrunk}");
    }
}
