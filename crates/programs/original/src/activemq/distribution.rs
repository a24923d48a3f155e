//! Lists the artifacts that make a release of ActiveMQ.

use crate::install::{Artifact, Distribution, Package};

/// The version of the logger, without which the brokers' logs are empty.
const SLF4J_VERSION: &str = "2.0.17";

pub(super) static DISTRIBUTION: Distribution = Distribution {
    key_files: &["activemq-broker-", "lib/activemq-broker-"],
    oldest: (5, 16),
    example: "6.3.3",
    package,
    first_run: |_| "activemq/mail",
};

fn package(version: &str) -> Package {
    let modules = ["activemq-broker", "activemq-kahadb-store", "activemq-amqp", "activemq-stomp"];
    let modules = modules.map(|it| Artifact::new("org.apache.activemq", it, version));
    let logger = ["slf4j-api", "slf4j-simple"].map(|it| Artifact::new("org.slf4j", it, SLF4J_VERSION));
    Package::Maven(modules.into_iter().chain(logger).collect())
}
