//! Tests which files of a folder form one cluster.

use crate::support::{kafka, read_folder};

const ZOOKEEPER: (&str, &str) = ("zookeeper.yml", "services:\n  zk:\n    image: zookeeper:3.9\n");

fn broker(name: &str) -> String {
    format!(
        "services:\n  {name}:\n    image: confluentinc/cp-kafka:7.5.0\n    environment: {{KAFKA_ZOOKEEPER_CONNECT: 'zk:2181'}}\n"
    )
}

fn topic(name: &str) -> String {
    format!("resource \"kafka_topic\" \"a\" {{\n  name = \"{name}\"\n  partitions = 3\n  replication_factor = 3\n}}\n")
}

#[test]
fn compose_files_with_parts_of_one_cluster_are_merged_and_alternatives_are_refused() {
    let init =
        "services:\n  init:\n    image: confluentinc/cp-kafka:7.5.0\n    command: kafka-topics --create --topic a\n";
    let (one, other) = (broker("one"), broker("other"));
    let files =
        [("common.yml", "version: '3'\nnetworks: {a: {}}\n"), ("init.yml", init), ("kafka.yml", &one), ZOOKEEPER];
    let deployment = read_folder(&files, None).unwrap();
    assert_eq!((kafka(&deployment).nodes.len(), &*kafka(&deployment).topics[0].name), (2, "a"));
    assert_eq!(deployment.files.len(), 4);
    for alternative in [&*other, "services:\n  zk2:\n    image: zookeeper:3.9\n", ZOOKEEPER.1] {
        let error = read_folder(&[("kafka.yml", &one), ("other.yml", alternative), ZOOKEEPER], None).unwrap_err();
        assert!(error.text.ends_with("compose files: kafka.yml, other.yml, zookeeper.yml"), "{error}");
    }
}

#[test]
fn folders_of_teams_are_no_environments_unless_they_differ_only_in_one() {
    let read = |folders: [&str; 5]| {
        let files = folders.map(|name| (format!("bus/{name}/main.tf"), topic(name)));
        read_folder(&Vec::from_iter(files.iter().map(|(path, text)| (&**path, &**text))), None)
    };
    assert_eq!(kafka(&read(["billing", "dev-tools", "iam", "sales", "staging-ept"]).unwrap()).topics.len(), 5);
    assert!(read(["billing", "dev-aws", "iam", "prod-aws", "sales"]).unwrap_err().text.contains("2 clusters"));
}

#[test]
fn diffs_and_earlier_results_are_never_configuration() {
    let diff = "--- a/x\n+++ b/x\n@@ -1 +1 @@\n image: apache/kafka\n CMD kafka-server-start\n broker.id=1\n";
    let one = broker("one");
    for result in [
        ("fix.yaml", "# Written by `odradek assess`, which may replace it.\nservices:\n  a: {image: rabbitmq}\n"),
        ("server.properties", diff),
        ("Dockerfile.patch", "FROM apache/kafka\n"),
        ("report.xml", "<!doctype html>\n<p>\nbroker.id=1\n"),
        ("out.json", r#"{"type": "assessment", "schema": 1, "vhost": "/", "queues": 1}"#),
        ("out.sarif", r#"{"runs": [{"tool": {"driver": {}}}], "rabbit_version": 1}"#),
    ] {
        let deployment = read_folder(&[("compose.yml", &one), result], None).unwrap_or_else(|error| panic!("{error}"));
        assert!(deployment.files.len() == 1 && deployment.skipped[0].text.contains("diff or a report"), "{}", result.0);
        assert!(read_folder(&[result], None).is_err());
    }
}

#[test]
fn a_refusal_names_the_resource_and_the_way_round_for_its_broker() {
    let amazon = "resource \"aws_mq_broker\" \"a\" {\n  engine_type = var.engine\n}\n";
    let variable = |engine: &str| format!("variable \"engine\" {{\n  default = \"{engine}\"\n}}\n");
    for (main, engine, name, help) in [
        (amazon, "RabbitMQ", "Amazon MQ (`aws_mq_broker`)", "management UI exports"),
        (amazon, "ActiveMQ", "Amazon MQ", "as activemq.xml, and name that file"),
        (amazon, "", "Amazon MQ", "exports, or for ActiveMQ its activemq.xml"),
        ("resource \"cloudamqp_instance\" \"a\" {}\n", "", "CloudAMQP (`cloudamqp_instance`)", "management UI exports"),
        ("resource \"aiven_kafka\" \"a\" {}\n", "", "Aiven (`aiven_kafka`)", "--describe --all`"),
    ] {
        let error = read_folder(&[("main.tf", main), ("variables.tf", &variable(engine))], None).unwrap_err();
        assert!(error.text.contains(name) && error.help.as_ref().unwrap().ends_with(help), "{error}");
    }
    for kind in ["rabbitmq", "activemq"] {
        assert!(read_folder(&[("main.tf", amazon)], Some(kind)).unwrap_err().text.contains("Amazon MQ"));
    }
    let error = read_folder(&[("bus.conf.j2", "cluster_partition_handling = {{ mode }}\n")], None).unwrap_err();
    assert!(!error.to_string().contains("kafka"), "{error}");
}
