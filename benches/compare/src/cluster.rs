//! Runs the load on a complete Odradek cluster with all oracles, through the program that `ODRADEK` names.

use std::process::{Command, Stdio};
use std::{env, fs};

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
chaos = "20s"
settle = "6s"
"#
    );
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (scenario, out) = (folder.path().join("compared.toml"), folder.path().join("run"));
    fs::write(&scenario, text).expect("the folder is writable");
    let program =
        env::var("ODRADEK").unwrap_or(concat!(env!("CARGO_MANIFEST_DIR"), "/../../target/release/odradek").into());
    let mut command = Command::new(&program);
    command.arg("run").arg(scenario).args(["--trace", "none", "--out"]).arg(&out).stdout(Stdio::null());
    let status = command.status().unwrap_or_else(|error| panic!("cannot run {program}: {error}"));
    assert!(status.success(), "the run ended with {status}");
    let verdict = fs::read(out.join("verdict.json")).expect("a run writes its verdict");
    let verdict: serde_json::Value = serde_json::from_slice(&verdict).expect("the verdict is JSON");
    verdict["records"]["acked"].as_u64().expect("the verdict counts the records")
}
