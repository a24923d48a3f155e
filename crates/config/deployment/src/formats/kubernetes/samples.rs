//! The sample files that Kafka's distribution ships, which scripts pass to a server or copy and change.

use super::workload::Container;
use crate::Origin;
use crate::formats::images::{SAMPLE, SINGLE_NODE};
use crate::shell::text::{Position, Text};

pub(super) const OWNER: &str = "Kafka's sample configuration";

/// The lines of every sample for a broker that repeat a default of Kafka. Scripts replace them with `sed`.
const REPEATED_DEFAULTS: [(&str, &str); 2] = [("num.partitions", "1"), ("log.retention.hours", "168")];
const WITH_ZOOKEEPER: [(&str, &str); 3] =
    [("broker.id", "0"), ("zookeeper.connect", "localhost:2181"), ("log.dirs", "/tmp/kafka-logs")];

/// Whether `config/server.properties` of a container's image is for KRaft, as it is from Kafka 4.0.
pub(super) fn uses_kraft(container: &Container<'_>) -> bool {
    let image = container.image();
    match super::program::version(container) {
        Some(version) => version.value.split('.').next().is_some_and(|major| !matches!(major, "0" | "1" | "2" | "3")),
        None => image.kafka().is_some(),
    }
}

/// The sample that is at a path of Kafka's distribution.
pub(super) fn file(path: &str, uses_kraft: bool) -> Option<Text> {
    let is_at = |ending: &str| path.ends_with(ending);
    let lines = if is_at("kraft/server.properties") || is_at("config/server.properties") && uses_kraft {
        [SAMPLE, &REPEATED_DEFAULTS, &SINGLE_NODE].concat()
    } else if is_at("config/server.properties") {
        [SAMPLE, &REPEATED_DEFAULTS, &WITH_ZOOKEEPER].concat()
    } else if is_at("config/zookeeper.properties") {
        vec![("dataDir", "/tmp/zookeeper")]
    } else {
        return None;
    };
    let text: String = lines.iter().flat_map(|(name, value)| [name, "=", value, "\n"]).collect();
    Some(Text::new(&text, &Position::fixed(Origin::Default(OWNER.into()))))
}
