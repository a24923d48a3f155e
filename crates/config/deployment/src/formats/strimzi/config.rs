//! Reads `spec.kafka.config` as the operator passes it to the nodes.

use plan::Scope;

use super::resource::Resource;
use crate::formats::kubernetes_values::{instruction, quote};
use crate::{Message, Settings, Sourced};

/// The prefixes of the settings that the operator drops. Source: Strimzi's `KafkaClusterSpec`.
const FORBIDDEN_PREFIXES: [&str; 22] = [
    "advertised.",
    "authorizer.",
    "broker.",
    "controller.",
    "cruise.control.metrics.reporter.bootstrap.servers",
    "host.name",
    "inter.broker.listener.name",
    "listener.",
    "listeners",
    "log.dir",
    "metadata.log.dir",
    "node.id",
    "password.",
    "port",
    "process.roles",
    "sasl.",
    "security.",
    "ssl.",
    "super.user",
    "zookeeper.connect",
    "zookeeper.set.acl",
    "zookeeper.ssl",
];

/// The settings that the operator passes on although they match a forbidden prefix.
const EXCEPTIONS: [&str; 12] = [
    "broker.heartbeat.interval.ms",
    "broker.session.timeout.ms",
    "controller.quorum.election.backoff.max.ms",
    "controller.quorum.election.timeout.ms",
    "controller.quorum.fetch.timeout.ms",
    "controller.socket.timeout.ms",
    "sasl.server.max.receive.size",
    "ssl.cipher.suites",
    "ssl.enabled.protocols",
    "ssl.protocol",
    "ssl.secure.random.implementation",
    "zookeeper.connection.timeout.ms",
];

/// The settings of all brokers and controllers.
pub(super) fn read(kafka: &Resource, ineffective: &mut Vec<Message>) -> Result<Settings, Message> {
    kafka.report_duplicates(&["spec", "kafka", "config"], ineffective);
    if let Some(entry) = kafka.find(&["spec", "config"]) {
        let message =
            Message::new(entry.location.clone(), "`config` has no effect directly below `spec`").about("config");
        ineffective.push(message.help("move the settings to `spec.kafka.config`"));
    }
    let mut settings = match kafka.find(&["spec", "kafka", "config"]) {
        Some(config) => kafka.syntax.settings(config, Scope::Cluster)?,
        None => {
            let section = kafka.require(&["spec", "kafka"])?;
            let site = instruction(&section.location, "add `{name}: {value}` to `spec.kafka.config`");
            kafka.syntax.no_settings(&section.node, &["config"], site)
        }
    };
    for (name, entry) in settings.entries.extract_if(.., |name, _| is_forbidden(name)) {
        let Some(location) = entry.origin.location() else { continue };
        let help = match name.as_str() {
            "broker.rack" => "write `topologyKey: topology.kubernetes.io/zone` below `spec.kafka.rack`",
            _ => "remove the line",
        };
        let text = format!("{} has no effect, because Strimzi does not allow it in `config`", quote(&name));
        ineffective.push(Message::new(location.clone(), text).about(name.escape_debug()).help(help));
    }
    settings.entries.entry("min.insync.replicas".into()).or_insert_with(|| Sourced::default_of("1".into(), "Strimzi"));
    Ok(settings)
}

fn is_forbidden(name: &str) -> bool {
    let is_listener_limit = name.starts_with("listener.name.") && name.contains("connection");
    let lower_case = name.to_ascii_lowercase();
    FORBIDDEN_PREFIXES.iter().any(|prefix| lower_case.starts_with(prefix))
        && !EXCEPTIONS.contains(&name)
        && !is_listener_limit
}
