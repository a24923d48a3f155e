//! Tests `odradek serve --data`: which directories open, what can be read from them, and which files stay untouched.

use std::fs;
use std::time::Duration;

use client::{Consumer, ConsumerConfig, Producer, ProducerConfig};
use trace::{Name, Partition};

use crate::cli::serving::ServeProcess;
use crate::load::{Client, DEADLINE, Load, PARTITIONS, addresses, create_topic, create_topic_with};
use crate::support::data_directory::{assert_refused_untouched, snapshot, stop, unpack};
use crate::support::{Folder, file, odradek};

const ZOOKEEPER: &str = "--zookeeper-port 0 --zookeepers 3";
const KRAFT: &str = "--controller-port 0 --controllers 3";
const MANIFEST: &str = "data/odradek-data.json";

/// Starts a cluster on `data` and waits until it is ready. Returns the process and its `bootstrap.servers`.
fn start(folder: &Folder, options: &str) -> (ServeProcess, String) {
    // The archived offsets and transactional IDs keep ageing, and must not expire.
    let line = format!(
        "--port 0 --data data --set offsets.retention.minutes=2000000000 \
         --set transaction.remove.expired.transaction.cleanup.interval.ms=2000000000 {options}"
    );
    let mut serving = ServeProcess::start(&folder.0, &line.split_whitespace().collect::<Vec<_>>());
    let bootstrap = serving.ready()["bootstrap"].as_str().unwrap().to_owned();
    (serving, bootstrap)
}

fn orders() -> Vec<Partition> {
    (0..PARTITIONS).map(|index| Partition::new("orders", index)).collect()
}

fn consumer_config(settings: &[(&str, &str)]) -> ConsumerConfig {
    let settings = settings.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
    ConsumerConfig::from_settings(&settings.collect()).unwrap()
}

/// Reads the values of `orders`, sorted, up to the end that Fetch reports. Unlike ListOffsets, Fetch does not wait for
/// the high watermark.
fn read_values(bootstrap: &str, isolation: &str) -> Vec<String> {
    let servers = addresses(bootstrap);
    let config = consumer_config(&[("isolation.level", isolation), ("auto.offset.reset", "earliest")]);
    let reader = Client::start("reader", move |host| {
        Box::pin(async move {
            let consumer = Consumer::new(host, servers, config);
            consumer.assign_partitions(&orders());
            let mut values = Vec::new();
            while orders().into_iter().any(|partition| consumer.lag(partition) != Some(0)) {
                let records = consumer.poll(Duration::from_millis(20)).await.into_iter();
                values.extend(records.map(|record| String::from_utf8(record.value.unwrap().to_vec()).unwrap()));
            }
            values.sort();
            values
        })
    });
    reader.result()
}

fn committed_offsets(bootstrap: &str, group: &str) -> Vec<i64> {
    let (servers, config) = (addresses(bootstrap), consumer_config(&[("group.id", group)]));
    let reader = Client::start("member", move |host| {
        Box::pin(async move {
            let committed = Consumer::new(host, servers, config).committed(&orders(), DEADLINE / 4).await;
            committed.unwrap().values().map(|committed| committed.offset).collect()
        })
    });
    reader.result()
}

/// Returns the sorted values in the archived directories: twelve plain records, and three from each of these
/// transactions.
fn stored_values(transactions: &[&str]) -> Vec<String> {
    let transactional = transactions.iter().flat_map(|word| (0..3).map(move |n| format!("{word} {n}")));
    let mut values: Vec<String> = (0..12).map(|n| format!("order {n}")).chain(transactional).collect();
    values.sort();
    values
}

/// The archived directories have three partitions per internal topic, but are opened with the default of 50.
fn assert_offsets_are_kept(bootstrap: &str) {
    assert_eq!(committed_offsets(bootstrap, "mail"), [1, 2, 3]);
    assert_eq!(committed_offsets(bootstrap, "shipping"), [2, 3, 4]);
}

fn assert_opens_with_all_data(archive: &str, kind: &str) {
    let folder = unpack(archive, "whole");
    let (serving, bootstrap) = start(&folder, &format!("{kind} --brokers 2"));
    assert_eq!(read_values(&bootstrap, "read_committed"), stored_values(&["committed"]));
    assert_eq!(read_values(&bootstrap, "read_uncommitted"), stored_values(&["committed", "aborted"]));
    assert_offsets_are_kept(&bootstrap);
    // The coordinator appends to the partition of the stored transactional ID only if it has loaded that ID.
    let logs = |folder: &Folder| {
        let mut files = snapshot(&folder.0.join("data/broker-1/data"));
        files.retain(|path, bytes| {
            path.to_string_lossy().contains("__transaction_state") && contains(bytes, b"billing")
        });
        // The append begins a new segment once the archive is older than `segment.ms`, so the sizes are summed by partition.
        let mut sizes = std::collections::BTreeMap::new();
        files
            .iter()
            .for_each(|(path, bytes)| *sizes.entry(path.parent().unwrap().to_owned()).or_insert(0) += bytes.len());
        sizes.into_iter().collect::<Vec<_>>()
    };
    let (before, servers) = (logs(&folder), addresses(&bootstrap));
    let producer = Client::start("billing", move |host| {
        Box::pin(async move {
            let config = ProducerConfig { transactional_id: Some(Name::new("billing")), ..ProducerConfig::default() };
            Producer::new(host, servers, config).init_transactions(DEADLINE / 4).await.unwrap();
        })
    });
    producer.result();
    let after = logs(&folder);
    assert!(after.len() == 1 && after[0].0 == before[0].0 && after[0].1 > before[0].1, "{before:?} {after:?}");
    stop(serving);
    assert!(folder.0.join(MANIFEST).is_file());
}

fn contains(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).any(|window| window == part)
}

#[test]
#[ignore = "slow"]
fn a_kraft_directory_of_a98499a_opens_with_its_records_offsets_and_transactions() {
    assert_opens_with_all_data("a98499a-kraft", KRAFT);
}

#[test]
#[ignore = "slow"]
fn a_directory_with_a_manifest_of_050e878_opens_with_its_records_offsets_and_transactions() {
    assert_opens_with_all_data("050e878-kraft", KRAFT);
}

#[test]
#[ignore = "slow"]
fn a_group_of_a98499a_keeps_its_offsets_when_it_converts_to_the_consumer_protocol() {
    let folder = unpack("a98499a-kraft", "conversion");
    let (serving, bootstrap) = start(&folder, &format!("{KRAFT} --brokers 2"));
    let settings = [("group.id", "mail"), ("group.protocol", "consumer"), ("enable.auto.commit", "false")];
    let (servers, config) = (addresses(&bootstrap), consumer_config(&settings));
    let member = Client::start("converted", move |host| {
        Box::pin(async move {
            let consumer = Consumer::new(host, servers, config);
            consumer.subscribe(&[Name::new("orders")]).unwrap();
            loop {
                if let Some(record) = consumer.poll(Duration::from_millis(20)).await.first() {
                    return (record.partition.index, record.offset);
                }
            }
        })
    });
    let (index, first_offset) = member.result();
    assert_eq!(first_offset, i64::from(index) + 1);
    assert_offsets_are_kept(&bootstrap);
    stop(serving);
    let (serving, bootstrap) = start(&folder, &format!("{KRAFT} --brokers 2"));
    assert_offsets_are_kept(&bootstrap);
    stop(serving);
}

#[test]
#[ignore = "slow"]
fn a_zookeeper_directory_of_a98499a_opens_with_its_records_offsets_and_transactions() {
    assert_opens_with_all_data("a98499a-zookeeper", ZOOKEEPER);
}

#[test]
#[ignore = "slow"]
fn a_directory_of_53c3105_opens_with_its_records_and_offsets() {
    let folder = unpack("53c3105-zookeeper", "whole");
    let (serving, bootstrap) = start(&folder, &format!("{ZOOKEEPER} --brokers 2"));
    assert_eq!(read_values(&bootstrap, "read_committed"), stored_values(&[]));
    assert_offsets_are_kept(&bootstrap);
    stop(serving);
}

#[test]
#[ignore = "slow"]
fn options_that_do_not_fit_a_directory_without_manifest_are_refused() {
    for (archive, own, other) in [
        ("53c3105-zookeeper", ZOOKEEPER, KRAFT),
        ("a98499a-zookeeper", ZOOKEEPER, KRAFT),
        ("a98499a-kraft", KRAFT, ZOOKEEPER),
    ] {
        let folder = unpack(archive, "refused");
        let help = format!("open it with `{} --brokers 2`", own.split_once(" 0 ").unwrap().1);
        let (smaller, larger) = (own.replace('3', "1"), own.replace('3', "5"));
        for options in [other, &smaller, &larger, &format!("{own} --brokers 1")] {
            assert_refused_untouched(&folder, &format!("--port 0 --data data --trace t.jsonl {options}"), &help);
        }
    }
}

#[test]
#[ignore = "slow"]
fn added_brokers_and_log_directories_keep_the_data_and_are_required_afterwards() {
    for (archive, kind) in [("a98499a-zookeeper", ZOOKEEPER), ("a98499a-kraft", KRAFT)] {
        let folder = unpack(archive, "grown");
        let (serving, bootstrap) = start(&folder, &format!("{kind} --brokers 3 --set log.dirs=/a,/b"));
        assert_eq!(read_values(&bootstrap, "read_committed"), stored_values(&["committed"]));
        assert_offsets_are_kept(&bootstrap);
        create_topic_with(&bootstrap, "bills", 3);
        assert!(stop(serving).contains("note: broker-3 is new"));
        let help = "--brokers 3 --set log.dirs=data,data-2`";
        assert_refused_untouched(&folder, &format!("--port 0 --data data {kind} --brokers 3"), help);
        // Now only the manifest records the third broker.
        fs::remove_dir_all(folder.0.join("data/broker-3")).unwrap();
        assert_refused_untouched(&folder, &format!("--port 0 --data data {kind} --brokers 2 --set log.dirs=a,b"), help);
    }
}

#[test]
fn foreign_files_and_unknown_manifests_are_refused() {
    for (path, text, expected) in [
        ("data/notes.txt", "mine", "contains no cluster"),
        ("data/broker-1/data/meta.properties", "node.id=1", "`broker-1`, which `odradek serve` did not write"),
        (MANIFEST, r#"{"version":2}"#, "format version 2"),
        (MANIFEST, "{", "is damaged"),
    ] {
        let folder = Folder::new("foreign-data");
        folder.write(path, text);
        assert_refused_untouched(&folder, &format!("--port 0 --data data {KRAFT}"), expected);
    }
}

#[test]
#[ignore = "slow"]
fn a_trace_replaces_only_a_trace_that_no_process_is_writing() {
    let folder = unpack("a98499a-kraft", "trace");
    folder.write("server.properties", "num.partitions=2\n");
    fs::copy(file("scenarios/mail.toml"), folder.0.join("mail.toml")).unwrap();
    let cluster = format!("--port 0 {KRAFT} --brokers 2");
    for options in [
        format!("{cluster} --properties server.properties --trace server.properties"),
        format!("{cluster} --data data --trace data/broker-1/data/orders-0/00000000000000000000.log"),
        "--scenario mail.toml --trace server.properties".to_owned(),
    ] {
        assert_refused_untouched(&folder, &options, "is not a trace");
    }
    for _ in 0..2 {
        let (serving, _) = start(&folder, &format!("{KRAFT} --brokers 2 --trace t.jsonl.zst"));
        let line = format!("serve {cluster} --trace t.jsonl.zst");
        let second = odradek(&folder.0, &line.split_whitespace().collect::<Vec<_>>());
        assert!(String::from_utf8_lossy(&second.stderr).contains("being written by another process"));
        assert_eq!(second.status.code(), Some(2));
        stop(serving);
    }
}

/// The high watermark is never checkpointed here, so every leader restarts with a high watermark of 0.
fn assert_readable_when_ready_after_a_kill(name: &str, options: &str) {
    let folder = Folder::new(name);
    let options = format!("{options} --set replica.high.watermark.checkpoint.interval.ms=3600000");
    let (serving, bootstrap) = start(&folder, &options);
    create_topic(&bootstrap, "orders");
    let load = Load::start("load", &bootstrap, "orders");
    load.wait_for(50);
    let acknowledged = load.finish();
    drop(serving); // kill -9
    let (_serving, bootstrap) = start(&folder, &options);
    assert_eq!(read_values(&bootstrap, "read_committed").len(), acknowledged.len());
}

#[test]
#[ignore = "slow"]
fn a_killed_kraft_cluster_is_ready_only_when_all_records_can_be_read() {
    let sessions = "--set broker.session.timeout.ms=3000 --set broker.heartbeat.interval.ms=500";
    assert_readable_when_ready_after_a_kill("killed-kraft", &format!("--controller-port 0 --controllers 1 {sessions}"));
}

#[test]
#[ignore = "slow"]
fn a_killed_zookeeper_cluster_is_ready_only_when_all_records_can_be_read() {
    let sessions = "--set zookeeper.session.timeout.ms=3000";
    assert_readable_when_ready_after_a_kill(
        "killed-zookeeper",
        &format!("--zookeeper-port 0 --zookeepers 1 {sessions}"),
    );
}
