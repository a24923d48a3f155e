//! Whether a volume covers a broker's data.

use odradek_deployment::kafka::Storage;

use super::*;
use crate::support::lines;

#[test]
fn the_innermost_mount_of_the_log_directory_decides_the_storage() {
    let mounts = [
        ("volumes: ['data:/logs']", Storage::Persistent),
        ("volumes: ['${PWD}/data:/logs/a/:rw']", Storage::Persistent),
        ("volumes: [{ type: bind, source: ./data, target: /logs }]", Storage::Persistent),
        ("volumes: ['data:/log']", Storage::Container),
        ("volumes: ['data:/logs']\n    tmpfs: /logs/a:size=1g", Storage::Memory),
        ("volumes: ['data:/logs']\nvolumes:\n  data: { driver_opts: { type: tmpfs } }", Storage::Memory),
    ];
    for (mount, expected) in mounts {
        let deployment = compose(&apache(&format!("      KAFKA_LOG_DIRS: /logs/a\n    {mount}")), &[]);
        let storage = &first(&deployment).storage;
        assert_eq!((storage.value, storage.site.is_none()), (expected, expected == Storage::Persistent), "{mount}");
    }
}

#[test]
fn a_volume_beside_the_log_directory_is_ineffective_and_the_edit_moves_the_logs() {
    let deployment =
        compose(&apache("      KAFKA_LOG_DIRS: /tmp/logs\n    volumes: ['data:/var/lib/kafka/data']"), &[]);
    let storage = &first(&deployment).storage;
    let site = storage.site.as_ref().unwrap();
    assert_eq!((storage.value, lines(&deployment.ineffective)), (Storage::Container, vec![7]));
    assert_eq!((site.location.line, site.template.as_str()), (6, "KAFKA_LOG_DIRS: /var/lib/kafka/data"));
}

fn volumes(deployment: &Deployment) -> Vec<Edit> {
    kafka(deployment).nodes.iter().filter_map(|node| Some(node.storage.site.as_ref()?.edit("", ""))).collect()
}

/// The text after all storage edits, which must leave no node without a volume.
#[track_caller]
fn with_volumes(text: &str) -> String {
    let (text, deployment) = apply(text, &[], volumes).expect("the edits are automatic");
    assert!(kafka(&deployment).nodes.iter().all(|node| node.storage.value == Storage::Persistent), "{text}");
    text
}

#[test]
fn zookeeper_gets_volumes_for_its_data_and_its_log() {
    let added = "    volumes:\n      - zk-data:/var/lib/zookeeper/data\n      - zk-log:/var/lib/zookeeper/log\n  k1:";
    let expected = ZOOKEEPER_CLUSTER.replace("  k1:", added) + "volumes:\n  zk-data: {}\n  zk-log: {}\n";
    assert_eq!(with_volumes(ZOOKEEPER_CLUSTER), expected);
}

#[test]
fn the_data_moves_to_a_directory_that_the_image_can_write_in_a_new_volume() {
    let cases = [("apache/kafka", "/var/lib/kafka/data", ""), ("apache/kafka-native", "/home/appuser", "/data")];
    for (image, point, rest) in cases {
        let text = single(image, "      KAFKA_LOG_DIRS: /tmp/logs");
        let expected = text.replace("/tmp/logs", &format!("{point}{rest}"))
            + &format!("    volumes:\n      - kafka-data:{point}\nvolumes:\n  kafka-data: {{}}\n");
        assert_eq!(with_volumes(&text), expected);
    }
}

#[test]
fn each_usual_shape_gets_a_volume() {
    let shapes = [
        (single("bitnami/kafka:3.7", ""), "kafka-data:/bitnami/kafka\n"),
        (single("wurstmeister/kafka", ""), "KAFKA_LOG_DIRS: /kafka/data"),
        (single("confluentinc/cp-kafka", "    volumes: [/var/lib/kafka/data]"), "[\"kafka-data:/var/lib/kafka/data\"]"),
        (single("confluentinc/cp-kafka", "    tmpfs: /var/lib/kafka/data"), "- kafka-data:/var/lib/kafka/data"),
        (single("confluentinc/cp-kafka", "volumes: { kafka-data: }"), "kafka-data-2:/var/lib/kafka/data"),
        (apache("      KAFKA_METADATA_LOG_DIR: /tmp/m"), "KAFKA_METADATA_LOG_DIR: /var/lib/kafka/data"),
        ("services:\n  kafka:\n    image: apache/kafka\n".to_owned(), "kafka-data:/tmp\n"),
        (include_str!("../../../../../../tests/cases/assess/compose-apache-anchors.yml").to_owned(), "cedar-data:"),
    ];
    for (text, expected) in shapes {
        let text = with_volumes(&text);
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
fn a_volume_that_may_be_unwritable_or_shared_is_left_to_a_person() {
    let texts = [
        apache("    user: '1234'"),
        apache("      KAFKA_LOG_DIRS: /tmp/a,/tmp/b"),
        single("example/kafka", "      KAFKA_LOG_DIRS: /logs"),
        apache("  setup: { extends: kafka, command: kafka-topics --list }"),
    ];
    for text in texts {
        assert!(apply(&text, &[], volumes).is_none(), "{text}");
    }
}

#[test]
fn an_anonymous_volume_of_the_image_hides_a_volume_above_it() {
    let deployment = compose(&single("confluentinc/cp-kafka:7.7.0", "    volumes: ['data:/var/lib/kafka']"), &[]);
    assert_eq!(first(&deployment).storage.value, Storage::AnonymousVolume);
    assert_eq!(lines(&deployment.ineffective), [6]);
}
