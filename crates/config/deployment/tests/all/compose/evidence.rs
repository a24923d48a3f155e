//! Services that evidently run a broker and are not read.

use super::*;
use crate::support::lines;

/// A file that is enough for an assessment with assumed brokers.
const CLIENT: (&str, &str) = ("producer.properties", "bootstrap.servers=bus:9092\nacks=all\n");

fn beside_client(services: &str) -> Result<Deployment, Message> {
    try_read(&[("c.yml", &format!("services:\n  {services}")), CLIENT], &[], &Options::default())
}

#[test]
fn a_broker_that_is_not_read_is_an_error_that_names_it() {
    let services = [
        ("kafka: { build: . }", "`kafka`, which runs Kafka"),
        ("bus: { build: { context: ./docker/kafka/ } }", "`bus`, which runs Kafka"),
        ("bus: { image: example/kafka-kraft }", "`bus`, which runs Kafka"),
        ("bus: { image: example/kafka-zookeeper, ports: ['9092:9092'] }", "`bus`, which runs Kafka"),
        ("bus: { image: example/all-in-one, environment: [ADV_HOST=a] }", "`bus`, which runs Kafka"),
        ("bus: { image: a }\n  app: { image: b, environment: [KAFKA_SERVERS=bus:9092] }", "`bus`, which runs Kafka"),
        ("bus: { image: 'redpandadata/redpanda:v24.2.7', command: redpanda start }", "runs Redpanda"),
        ("bus: { image: cloudamqp/lavinmq, ports: [15672] }", "runs LavinMQ"),
        ("bus: { image: apache/kafka, profiles: [full] }", "pass --profile full"),
    ];
    for (service, expected) in services {
        let error = beside_client(service).unwrap_err().to_string();
        assert!(error.starts_with("c.yml:2") && error.contains(expected), "{error}");
    }
}

#[test]
fn clients_and_tools_are_no_brokers() {
    let services = [
        "orders: { build: ., ports: ['9092:9092'] }",
        "kafka-ui: { image: provectuslabs/kafka-ui, ports: [9092] }",
        "console: { image: redpandadata/console }",
        "broker: { image: eclipse-mosquitto }",
        "topics: { image: apache/kafka, command: /create.sh }",
    ];
    for service in services {
        assert!(beside_client(service).is_ok(), "{service}");
    }
}

#[test]
fn an_unread_broker_beside_one_that_is_read_is_a_warning() {
    assert_eq!(lines(&compose(&apache("  kafka-2: { build: . }"), &[]).warnings), [6]);
}

#[test]
fn a_broker_in_a_compose_file_that_is_left_out_is_an_error_if_the_main_one_has_none() {
    let files = [("compose.yml", "services:\n  db: { image: postgres }"), ("bus/compose.yml", &apache("")), CLIENT];
    assert_eq!(try_folder(&files).unwrap_err().location.to_string(), "bus/compose.yml:2");
}
