//! The rules of each image.

use super::*;
use crate::support::lines;

#[test]
fn the_tag_gives_the_version_of_apache_kafka() {
    let images = [
        ("apache/kafka-native:3.9.1", "3.9.1"),
        ("mirror.example:5000/confluentinc/cp-server:8.0.2", "4.0"),
        ("confluentinc/cp-kafka:6.2.1@sha256:00", "2.8"),
        ("confluentinc/confluent-local:7.6.0", "3.6"),
        ("${REPOSITORY}/cp-server:7.4.1", "3.4"),
        ("bitnami/kafka:3.6", "3.6"),
    ];
    for (image, version) in images {
        assert_eq!(kafka(&compose(&single(image, ""), &[])).version.value, version, "{image}");
    }
}

#[test]
fn apache_drops_its_own_file_once_a_variable_is_set() {
    let bare = compose("services:\n  kafka: { image: apache/kafka }", &[]);
    assert_eq!(first(&bare).settings.value(OFFSETS), Some("1"));
    assert_eq!(first(&compose(&apache(""), &[])).settings.value(OFFSETS), None);
    let without_roles = "services:\n  kafka: { image: apache/kafka, environment: [KAFKA_NUM_PARTITIONS=3] }";
    assert_refused(without_roles, &[], "sets neither process.roles nor zookeeper.connect");
}

#[test]
fn variables_that_the_image_ignores_are_ineffective() {
    for name in ["KAFKA_CFG_MIN_INSYNC_REPLICAS", "kafka_min_insync_replicas", MIN_ISR, "KAFKA_CREATE_TOPICS"] {
        let deployment = compose(&apache(&format!("      {name}: 2")), &[]);
        assert_eq!(first(&deployment).settings.value(MIN_ISR), None);
        assert_eq!(lines(&deployment.ineffective), [6], "{name}");
    }
}

#[test]
fn an_unknown_image_is_a_broker_by_its_environment() {
    let console = "  console:\n    image: example/kafka-console\n    environment: [KAFKA_ZOOKEEPER_CONNECT=zk]";
    let deployment = compose(&single("${IMAGE}", console), &[]);
    assert_eq!(names(&deployment), ["kafka"]);
    assert_eq!((lines(&deployment.warnings), lines(&deployment.skipped)), (vec![3], vec![6]));
}

#[test]
fn a_mounted_file_is_overridden_by_variables_or_switches_them_off() {
    let file = [("s.properties", "process.roles=broker,controller\nmin.insync.replicas=3\nnum.partitions=5")];
    let mount =
        |variable, target| format!("      {variable}: 2\n    volumes: ['./s.properties:{target}/server.properties']");
    let text = apache(&mount("KAFKA_MIN_INSYNC_REPLICAS", "/mnt/shared/config"));
    let deployment = compose(&text, &file);
    assert_eq!(first(&deployment).settings.value(MIN_ISR), Some("2"));
    assert_eq!(edit(first(&deployment), "num.partitions"), "s.properties:3 num.partitions=9");
    assert_refused(&text, &[], "c.yml:7: the file s.properties does not exist");

    let bitnami = single("bitnami/kafka:3.6", &mount("KAFKA_CFG_MIN_INSYNC_REPLICAS", "/bitnami/kafka/config"));
    let deployment = compose(&bitnami, &file);
    assert_eq!(first(&deployment).settings.value(MIN_ISR), Some("3"));
    assert_eq!(lines(&deployment.ineffective), [6]);

    let confluent = single("confluentinc/cp-kafka:7.7.0", &mount("KAFKA_MIN_INSYNC_REPLICAS", "/etc/kafka"));
    assert_eq!(lines(&compose(&confluent, &file).ineffective), [7]);
}

#[test]
fn a_service_with_a_command_is_a_broker_unless_it_ends_with_a_tool() {
    let commands = [
        ("kafka-configs.sh --describe; exec /entrypoint.sh /run.sh", Some(0)),
        ("sleep 5; /custom/start", Some(1)),
        ("for t in a; do kafka-topics.sh --create --topic a; done; echo created", None),
    ];
    for (command, warnings) in commands {
        let result = try_compose(&single("bitnami/kafka:3.7", &format!("    command: [sh, -c, '{command}']")), &[]);
        assert_eq!(result.ok().map(|deployment| deployment.warnings.len()), warnings, "{command}");
    }
}
