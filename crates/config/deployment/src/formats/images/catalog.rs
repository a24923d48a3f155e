//! The images of Kafka and ZooKeeper. The facts are from each image's Dockerfile and start scripts.

use super::{Image, Vendor};

/// The settings in which Kafka's sample `server.properties` differs from Kafka's defaults.
pub(crate) const SAMPLE: &[(&str, &str)] = &[
    ("offsets.topic.replication.factor", "1"),
    ("transaction.state.log.replication.factor", "1"),
    ("transaction.state.log.min.isr", "1"),
];
/// The settings of Kafka's sample file for one KRaft node, beyond [`SAMPLE`].
pub(crate) const SINGLE_NODE: [(&str, &str); 3] =
    [("process.roles", "broker,controller"), ("node.id", "1"), ("log.dirs", "/tmp/kraft-combined-logs")];
const ZOOKEEPER_SAMPLE: &[(&str, &str)] = &[("tickTime", "2000"), ("initLimit", "10"), ("syncLimit", "5")];

pub(crate) const UNKNOWN_IMAGE: Image = Image {
    names: &[],
    vendor: Vendor::Unknown,
    prefix: "KAFKA_",
    defaults: &[],
    directories: &[],
    volumes: &[],
    data_directory: "/var/lib/kafka/data",
    mount_points: &[],
    settings_files: &[],
};

const APACHE: Image = Image {
    names: &["apache/kafka"],
    vendor: Vendor::Apache,
    directories: &["/tmp/kafka-logs"],
    volumes: &["/var/lib/kafka/data"],
    mount_points: &["/var/lib/kafka/data"],
    settings_files: &["/mnt/shared/config/server.properties"],
    ..UNKNOWN_IMAGE
};

const CONFLUENT: Image = Image {
    names: &["confluentinc/cp-kafka", "confluentinc/cp-server", "confluentinc/cp-enterprise-kafka"],
    vendor: Vendor::Confluent,
    directories: &["/var/lib/kafka/data"],
    volumes: &["/var/lib/kafka/data"],
    mount_points: &["/var/lib/kafka/data"],
    ..UNKNOWN_IMAGE
};

pub(crate) const BITNAMI: Image = Image {
    names: &["bitnami/kafka", "bitnamilegacy/kafka", "bitnamisecure/kafka"],
    vendor: Vendor::Bitnami,
    prefix: "KAFKA_CFG_",
    defaults: SAMPLE,
    directories: &["/bitnami/kafka/data"],
    volumes: &[],
    data_directory: "/bitnami/kafka/data",
    mount_points: &["/bitnami/kafka"],
    settings_files: &["/bitnami/kafka/config/server.properties", "/opt/bitnami/kafka/config/server.properties"],
};

pub(super) const KAFKA: &[Image] = &[
    APACHE,
    // This image has no /var/lib/kafka.
    Image {
        names: &["apache/kafka-native"],
        volumes: &[],
        data_directory: "/home/appuser/data",
        mount_points: &["/home/appuser"],
        ..APACHE
    },
    CONFLUENT,
    Image {
        names: &["confluentinc/confluent-local"],
        defaults: &[
            ("process.roles", "broker,controller"),
            ("node.id", "1"),
            ("offsets.topic.replication.factor", "1"),
            ("transaction.state.log.replication.factor", "1"),
            ("transaction.state.log.min.isr", "1"),
            ("group.initial.rebalance.delay.ms", "0"),
        ],
        directories: &["/tmp/kraft-combined-logs"],
        ..CONFLUENT
    },
    BITNAMI,
    Image {
        names: &["wurstmeister/kafka"],
        vendor: Vendor::Wurstmeister,
        defaults: &[
            ("offsets.topic.replication.factor", "1"),
            ("transaction.state.log.replication.factor", "1"),
            ("transaction.state.log.min.isr", "1"),
            ("group.initial.rebalance.delay.ms", "0"),
        ],
        directories: &["/kafka/kafka-logs-$HOSTNAME"],
        volumes: &["/kafka"],
        data_directory: "/kafka/data",
        mount_points: &["/kafka"],
        settings_files: &["/opt/kafka/config/server.properties"],
        ..UNKNOWN_IMAGE
    },
];

pub(crate) const UNKNOWN_ZOOKEEPER: Image = Image { prefix: "ZOO_", ..UNKNOWN_IMAGE };

pub(super) const ZOOKEEPER: &[Image] = &[
    Image {
        names: &["confluentinc/cp-zookeeper"],
        vendor: Vendor::Confluent,
        prefix: "ZOOKEEPER_",
        directories: &["/var/lib/zookeeper/data", "/var/lib/zookeeper/log"],
        volumes: &["/var/lib/zookeeper/data", "/var/lib/zookeeper/log"],
        mount_points: &["/var/lib/zookeeper/data", "/var/lib/zookeeper/log"],
        ..UNKNOWN_ZOOKEEPER
    },
    Image {
        names: &["bitnami/zookeeper", "bitnamilegacy/zookeeper"],
        vendor: Vendor::Bitnami,
        defaults: ZOOKEEPER_SAMPLE,
        directories: &["/bitnami/zookeeper/data"],
        mount_points: &["/bitnami/zookeeper"],
        ..UNKNOWN_ZOOKEEPER
    },
    Image {
        names: &["wurstmeister/zookeeper"],
        vendor: Vendor::Wurstmeister,
        defaults: ZOOKEEPER_SAMPLE,
        directories: &["/opt/zookeeper-3.4.13/data"],
        volumes: &["/opt/zookeeper-3.4.13/data"],
        mount_points: &["/opt/zookeeper-3.4.13/data"],
        ..UNKNOWN_ZOOKEEPER
    },
    Image {
        names: &["zookeeper", "library/zookeeper"],
        vendor: Vendor::Apache,
        defaults: &[("tickTime", "2000"), ("initLimit", "5"), ("syncLimit", "2")],
        directories: &["/data", "/datalog"],
        volumes: &["/data", "/datalog"],
        mount_points: &["/data", "/datalog"],
        ..UNKNOWN_ZOOKEEPER
    },
];
