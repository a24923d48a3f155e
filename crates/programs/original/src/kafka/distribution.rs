//! Lists the artifacts that make a release of Kafka.

use super::version::parse_version;
use crate::install::{Artifact, Distribution, Package};

/// The version of the logger of Kafka 4.
const LOG4J_VERSION: &str = "2.25.5";

pub(super) static DISTRIBUTION: Distribution = Distribution {
    key_files: &["kafka_2.", "libs/kafka_2."],
    oldest: (2, 8),
    example: "4.3.2",
    package,
    first_run: |version| if has_zookeeper(version) { "mail" } else { "mail --set cluster.controllers=3" },
};

fn has_zookeeper(version: &str) -> bool {
    parse_version(version) < (4, 0)
}

fn package(version: &str) -> Package {
    // Before Kafka 4, `kafka-tools` brings in the logger, and the broker's artifact ZooKeeper.
    let mut artifacts =
        Vec::from(["kafka_2.13", "kafka-tools"].map(|it| Artifact::new("org.apache.kafka", it, version)));
    if !has_zookeeper(version) {
        // Kafka 4 leaves the logger to its distribution. The parts of Log4j must have one version.
        let parts = ["log4j-api", "log4j-core", "log4j-slf4j-impl"];
        artifacts.extend(parts.map(|it| Artifact::new("org.apache.logging.log4j", it, LOG4J_VERSION)));
    }
    Package::Maven(artifacts)
}
