//! Runs the load on a complete Odradek cluster with all oracles.

use odradek_scenario::Scenario;
use odradek_sim::RunRequest;

use crate::{PRODUCERS, VALUE};

/// A record's size in bytes beyond its value: the actual size in a batch, and the client's upper estimate for the next
/// record.
const OVERHEAD: u64 = 42;
const LARGEST: u64 = 71;
/// The size of a record batch header in bytes.
const HEADER: u64 = 61;

/// Runs a cluster from boot to verdict, and returns the number of acknowledged records.
pub fn run(batch: u64, replicas: u32) -> u64 {
    let value = VALUE as u64;
    // `batch.size` fits exactly `batch` records.
    let size = HEADER + batch * (value + OVERHEAD) - (value + OVERHEAD) / 2 + value + LARGEST;
    // Single records need a lower rate, because a connection has one request in progress at a time.
    let rate = if batch == 1 { 500 } else { 5000 };
    let text = format!(
        r#"
schema = 1
name = "compared"
intent = "Records of one size in batches of one size."
[cluster]
brokers = {replicas}
zookeepers = 1
[[topic]]
name = "load"
partitions = {PRODUCERS}
replication = {replicas}
[[producer]]
name = "load-service"
count = {PRODUCERS}
topic = "load"
rate = "{rate}/s"
keys = 64
value = "{VALUE}B"
config = {{ acks = "all", enable.idempotence = true, batch.size = {size}, linger.ms = "1s" }}
[[consumer]]
name = "reader"
topics = ["load"]
process = "0ms"
config = {{ auto.offset.reset = "earliest", max.poll.records = 5000 }}
[phases]
warmup = "4s"
chaos = "2s"
settle = "6s"
"#
    );
    let scenario = Scenario::parse("compared.toml", &text, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
    let plan = scenario.resolve(1, None).unwrap_or_else(|error| panic!("{error}"));
    let record = odradek_sim::run(&plan, RunRequest::default()).expect("a run").record;
    assert!(record.violations.is_empty(), "{}", record.reason);
    record.records.acked
}
