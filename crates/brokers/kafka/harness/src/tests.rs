//! Tests which conditions an exemption of a partition excuses.

use harness::conclude::is_excused;
use judge::LivenessExemption;
use plan::Condition;
use scenario::Scenario;
use trace::{Name, Partition};

use crate::cluster::Kafka;

const PIPELINE: &str = r#"
    schema = 1
    name = "pipeline"
    intent = "A processor between two topics, and an unrelated topic."
    cluster = { brokers = 1, zookeepers = 1 }
    topic = [{ name = "orders", partitions = 2 }, { name = "invoices" }, { name = "logs" }]
    producer = [{ name = "shop", topic = "orders", rate = "1/s" }, { name = "agent", topic = "logs", rate = "1/s" }]
    processor = [{ name = "biller", group = "billing", from = ["orders"], to = "invoices" }]
    consumer = [{ name = "archive", topics = ["orders"] }, { name = "books", topics = ["invoices"] }]
"#;

#[track_caller]
fn assert_excuses(topic: &str, group: Option<&str>, excused: &[&str], required: &[&str]) {
    let plan = Scenario::parse("pipeline.toml", PIPELINE, &Default::default())
        .expect("a scenario")
        .resolve(1, None)
        .expect("a plan");
    let exemption =
        LivenessExemption { partition: Partition::new(topic, 0), group: group.map(Name::new), proof: String::new() };
    for text in excused.iter().chain(required) {
        let missed = Condition::parse(plan::System::Kafka, text, None).expect("the condition parses");
        assert_eq!(is_excused(&missed, &[&exemption], &plan, &Kafka::default()), excused.contains(text), "{text}");
    }
}

#[test]
fn partition_that_cannot_recover_excuses_its_users_and_the_traffic_downstream() {
    let excused = ["isr(orders/0) == 3", "lag(billing) == 0", "acked(shop) > 9", "delivered(books) > 9"];
    let required = ["isr(orders/1) == 3", "lag(books) == 0", "acked(logs) > 9", "members(billing) == 1"];
    assert_excuses("orders", None, &excused, &required);
}

#[test]
fn partition_of_the_offsets_topic_excuses_only_groups() {
    assert_excuses("__consumer_offsets", None, &["members(billing) == 1"], &["lag(archive) == 0"]);
}

#[test]
fn partition_unreadable_for_one_reader_excuses_only_that_reader() {
    let required = ["lag(archive) == 0", "members(billing) == 2", "isr(orders/0) == 3"];
    assert_excuses("orders", Some("billing"), &["lag(billing) == 0", "lag(biller) == 0"], &required);
    assert_excuses("orders", Some("archive-0"), &["lag(archive) == 0"], &["lag(billing) == 0"]);
}
