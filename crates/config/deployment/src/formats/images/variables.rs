//! Knows the variables that the images turn into settings.

use plan::Scope;

use super::{Image, Vendor};
use crate::Settings;
use crate::kafka::quorum::{BOOTSTRAP_SERVERS, VOTERS, ZOOKEEPER_CONNECT};

/// The variable from which wurstmeister's image creates topics.
pub(crate) const CREATE_TOPICS: &str = "KAFKA_CREATE_TOPICS";
/// The variables that list the members of an ensemble.
pub(crate) const ZOOKEEPER_SERVERS: [&str; 2] = ["ZOOKEEPER_SERVERS", "ZOO_SERVERS"];
/// The settings that are not simulated as such, and that decide the nodes and their storage.
const NODE_SETTINGS: [&str; 7] =
    ["process.roles", "node.id", "broker.id", "broker.rack", "log.dirs", "log.dir", "metadata.log.dir"];
/// The lists of hosts. An unresolved host in them changes no result.
pub(crate) const HOST_LISTS: [&str; 3] = [VOTERS, BOOTSTRAP_SERVERS, ZOOKEEPER_CONNECT];

/// The beginnings of the names, after `KAFKA_`, that configure the JVM, logging, a script or an add-on of Confluent.
const NOT_SETTINGS: &str = "
    VERSION HOME DEBUG JMX_ LOG4J_ TOOLS_LOG4J_ CREATE_TOPICS KRAFT_ ENABLE_KRAFT REST_ KAFKA_REST_ CONFLUENT_TELEMETRY_
    CONFLUENT_REPORTERS_ CONFLUENT_METADATA_ CONFLUENT_SCHEMA_REGISTRY_ CONFLUENT_SECURITY_ CONFLUENT_AUTHORIZER_
    CONFLUENT_OIDC_ CONFLUENT_SSL_ CONFLUENT_BASIC_AUTH_
    CONFLUENT_CONSUMER_LAG_ CONFLUENT_BALANCER_TOPIC_ CONFLUENT_CLUSTER_LINK_METADATA_ LDAP_";

/// The settings that Bitnami's image also takes without `CFG_`. Such a variable overrides the one with `CFG_`.
const BITNAMI_ALIASES: &str = "
    ADVERTISED_LISTENERS AUTO_CREATE_TOPICS_ENABLE BROKER_ID CONTROLLER_QUORUM_VOTERS DEFAULT_REPLICATION_FACTOR
    DELETE_TOPIC_ENABLE LISTENERS LOG_DIRS LOG_FLUSH_INTERVAL_MESSAGES LOG_FLUSH_INTERVAL_MS LOG_MESSAGE_FORMAT_VERSION
    LOG_RETENTION_BYTES LOG_RETENTION_HOURS LOG_SEGMENT_BYTES MESSAGE_MAX_BYTES NODE_ID NUM_IO_THREADS NUM_NETWORK_THREADS
    NUM_PARTITIONS NUM_RECOVERY_THREADS_PER_DATA_DIR OFFSETS_TOPIC_REPLICATION_FACTOR PROCESS_ROLES
    TRANSACTION_STATE_LOG_MIN_ISR TRANSACTION_STATE_LOG_REPLICATION_FACTOR ZOOKEEPER_CONNECT
    ZOOKEEPER_CONNECTION_TIMEOUT_MS";

/// Whether the value of a setting can change a result.
pub(crate) fn matters(setting: &str) -> bool {
    NODE_SETTINGS.contains(&setting) || plan::kafka::setting(Scope::Broker, setting).is_some()
}

impl Image {
    /// The setting that an image of Kafka makes of a variable.
    pub fn setting_name(&self, variable: &str) -> Option<String> {
        let rest = variable.strip_prefix("KAFKA_")?;
        let dotted = |name: &str| name.to_ascii_lowercase().replace('_', ".");
        match (self.vendor, rest.strip_prefix("CFG_")) {
            (Vendor::Bitnami, Some(rest)) => Some(dotted(rest)),
            (Vendor::Bitnami, None) => match rest {
                "LOGS_DIRS" => Some("log.dirs".to_owned()),
                "SEGMENT_BYTES" => Some("log.segment.bytes".to_owned()),
                "MAX_MESSAGE_BYTES" => Some("message.max.bytes".to_owned()),
                _ => BITNAMI_ALIASES.split_whitespace().any(|alias| alias == rest).then(|| dotted(rest)),
            },
            (_, Some(_)) => None,
            _ if rest.ends_with("OPTS") || NOT_SETTINGS.split_whitespace().any(|start| rest.starts_with(start)) => None,
            (Vendor::Wurstmeister, None) => Some(dotted(rest)),
            (_, None) => Some(dotted(rest).replace("...", "-").replace("..", "_")),
        }
    }

    /// The simulated setting that an image of ZooKeeper makes of a variable. The images write `tickTime` as `TICK_TIME`.
    pub fn zookeeper_setting_name(&self, variable: &str) -> Option<&'static str> {
        let rest = variable.strip_prefix(self.prefix)?.replace('_', "");
        let mut known = plan::kafka::all_settings().filter(|setting| setting.scope == Scope::ZooKeeper);
        known.find(|setting| setting.name.eq_ignore_ascii_case(&rest)).map(|setting| setting.name)
    }

    /// The variable to write instead, if `variable` is meant as a setting that the image ignores and `settings` lack.
    pub fn correct_name(&self, variable: &str, value: &str, settings: &Settings) -> Option<String> {
        let dotted = variable.to_ascii_lowercase().replace(['_', '-'], ".");
        let setting = ["kafka.cfg.", "kafka."].iter().find_map(|it| dotted.strip_prefix(it)).unwrap_or(&dotted);
        let is_redundant = settings.value(setting) == Some(value.trim());
        // A name such as NODE_ID often feeds a script.
        let is_meant = matters(setting) && (setting != dotted || !NODE_SETTINGS.contains(&setting));
        (is_meant && !is_redundant && self.setting_name(variable).is_none()).then(|| self.variable_name(setting))
    }

    /// The variable that gives a setting of Kafka.
    pub fn variable_name(&self, setting: &str) -> String {
        format!("{}{}", self.prefix, setting.to_ascii_uppercase().replace('.', "_"))
    }
}
