//! Tests that each order gets exactly one invoice while machines crash.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;

use billing::Database;
use odradek::Cluster;

thread_local! {
    /// Each run has its own thread, so this state lasts for one run and survives restarts of the services.
    static ORDERS: Cell<u64> = const { Cell::new(0) };
    static INVOICES: RefCell<BTreeSet<String>> = const { RefCell::new(BTreeSet::new()) };
}

struct Tables;

impl Database for Tables {
    fn next_order(&self) -> u64 {
        ORDERS.replace(ORDERS.get() + 1)
    }

    fn add_invoice(&self, order: &str) -> bool {
        INVOICES.with_borrow_mut(|invoices| invoices.insert(order.to_owned()))
    }
}

fn cluster() -> Cluster {
    Cluster::from_file("tests/cluster.toml")
        .service("shop", || billing::shop(Tables))
        .expect("each order has one invoice", odradek::each_once("ordered", "invoiced"))
}

#[test]
#[ignore = "slow"]
fn every_order_gets_one_invoice() {
    cluster().service("billing", || billing::billing(Tables)).seeds(0..seeds(20)).test();
}

#[test]
#[ignore = "slow"]
fn billing_that_leaves_commits_to_librdkafka_forgets_orders() {
    let test = || cluster().service("billing", || billing::careless_billing(Tables)).seeds(0..200).test();
    let failure = std::panic::catch_unwind(test).expect_err("a seed fails").downcast::<String>().unwrap();
    assert!(failure.contains("and never invoiced"), "{failure}");
    // Check that the output quoted in the guide is up to date.
    let failure = failure.replace(" --release", "").replace(" -p billing", "").replace("cargo test", "cargo sim");
    let sample = include_str!("../../../docs/guides/rust-services.md").split("```text\n").nth(1).unwrap();
    for part in sample.split("```").next().unwrap().split("...").flat_map(str::lines) {
        assert!(failure.contains(part), "docs/guides/rust-services.md has `{part}`, which is not in:\n{failure}");
    }
}

/// The number of seeds to run. Override it with `SEEDS=1000 cargo test -p billing`.
fn seeds(default: u64) -> u64 {
    std::env::var("SEEDS").ok().and_then(|seeds| seeds.parse().ok()).unwrap_or(default)
}
