//! Turns a broker's variables into settings as its image does, and reports the variables that have no effect.

use scenario::Scope;

use super::images::{Image, Vendor};
use super::service::{Service, Variable};
use super::topics::CREATE_TOPICS;
use crate::kafka::quorum::{BOOTSTRAP_SERVERS, VOTERS, ZOOKEEPER_CONNECT};
use crate::{Message, Settings};

/// The settings that are not simulated as such, and that decide the nodes and their storage.
const NODE_SETTINGS: [&str; 7] =
    ["process.roles", "node.id", "broker.id", "broker.rack", "log.dirs", "log.dir", "metadata.log.dir"];
/// The lists of hosts. An unresolved host in them changes no result.
const HOST_LISTS: [&str; 3] = [VOTERS, BOOTSTRAP_SERVERS, ZOOKEEPER_CONNECT];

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
pub(super) fn matters(setting: &str) -> bool {
    NODE_SETTINGS.contains(&setting) || scenario::setting(Scope::Broker, setting).is_some()
}

/// The setting that the image makes of a variable.
pub(super) fn setting_name(image: &Image, variable: &str) -> Option<String> {
    let rest = variable.strip_prefix("KAFKA_")?;
    let dotted = |name: &str| name.to_ascii_lowercase().replace('_', ".");
    match (image.vendor, rest.strip_prefix("CFG_")) {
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

/// Applies a service's variables on top of `settings`.
pub(super) fn apply(service: &Service, image: &Image, settings: &mut Settings) -> Result<(), Message> {
    let mut variables: Vec<(&String, &Variable)> = service.environment.iter().collect();
    variables.sort_by_key(|(name, _)| !name.starts_with(image.prefix));
    for (name, variable) in variables {
        let Some(setting) = setting_name(image, name) else { continue };
        match variable.text.resolved() {
            Ok("") if image.vendor == Vendor::Bitnami => {}
            Err(error) if matters(&setting) => return Err(error),
            Err(error) if setting == VOTERS && !variable.text.value.contains('@') => return Err(error),
            Err(_) if !HOST_LISTS.contains(&setting.as_str()) => {}
            _ => settings.insert(setting, variable.sourced(name)),
        }
    }
    Ok(())
}

/// The variables that are meant as settings, and that the image does not turn into `settings`.
pub(super) fn misnamed(service: &Service, image: &Image, settings: &Settings) -> Vec<Message> {
    let owner = image.owner();
    let check = |(name, variable): (&String, &Variable)| {
        let ignored = || Message::new(variable.text.location.clone(), format!("{owner} ignores {name}"));
        if name == CREATE_TOPICS && !matches!(image.vendor, Vendor::Wurstmeister | Vendor::Unknown) {
            return Some(ignored().help("create the topics with kafka-topics --create in another service"));
        }
        let dotted = name.to_ascii_lowercase().replace(['_', '-'], ".");
        let setting = ["kafka.cfg.", "kafka."].iter().find_map(|it| dotted.strip_prefix(it)).unwrap_or(&dotted);
        let is_redundant = settings.value(setting) == Some(variable.text.value.trim());
        // A name such as NODE_ID often feeds a script.
        let is_meant = matters(setting) && (setting != dotted || !NODE_SETTINGS.contains(&setting));
        let correct = format!("{}{}", image.prefix, setting.to_ascii_uppercase().replace('.', "_"));
        (is_meant && !is_redundant && setting_name(image, name).is_none())
            .then(|| ignored().help(format!("write {correct}")))
    };
    service.environment.iter().filter_map(check).collect()
}
