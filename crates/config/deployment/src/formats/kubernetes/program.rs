//! Decides whether a container runs a broker, ZooKeeper or something else.

use super::objects::{items_at, text_at};
use super::workload::{Container, Process};
use crate::Sourced;
use crate::formats::images::{BITNAMI, Image, UNKNOWN_IMAGE, UNKNOWN_ZOOKEEPER, is_start_script};

pub(super) const KAFKA_START: &str = "kafka-server-start";
pub(super) const ZOOKEEPER_START: &str = "zookeeper-server-start";
const KAFKA_PORT: &str = "9092";
/// A container that has none of these words in its image, its name or its command is not followed.
const WORDS: [&str; 7] = ["kafka", "zookeeper", "rabbitmq", "activemq", "cp-server", "confluent-local", "broker"];
/// The words in the name of an image that is a tool or a client.
const TOOL_IMAGES: &str = "exporter ui connect manager rest registry mirror mirrormaker operator client console \
    monitor proxy bridge consumer producer cruise perf admin minion lag streams web navigator tools cli artemis";
/// The beginnings of the programs with which a container ends if it uses a broker's image for the tools in it.
const TOOLS: &str = "kafka- connect- cub sleep tail zkCli zookeeper-shell rabbitmqctl rabbitmqadmin rabbitmq-diag curl";

#[derive(Clone, Copy)]
pub(super) enum Program {
    Kafka(&'static Image),
    ZooKeeper(&'static Image),
    RabbitMq,
    ActiveMq,
}

/// Whether a container is worth following.
pub(super) fn is_candidate(container: &Container<'_>) -> bool {
    let texts = ["image", "name"].into_iter().filter_map(|key| text_at(container.node, &[key]));
    let mut texts = texts.chain(container.words().filter_map(|word| word.text()));
    let mut variables = items_at(container.node, &["env"]).iter().filter_map(|item| text_at(item, &["name"]));
    texts.any(|text| WORDS.iter().any(|word| text.contains(word)))
        || variables.any(|name| name.ends_with("_PROCESS_ROLES") || name.ends_with("_ZOOKEEPER_CONNECT"))
        || [KAFKA_PORT, "3888"].iter().any(|port| container.has_port(port))
}

/// Whether the image has the tools of Kafka or RabbitMQ.
pub(super) fn has_tools(container: &Container<'_>) -> bool {
    container.image().kafka().is_some() || container.image().is_rabbitmq()
}

pub(super) fn recognise(container: &Container<'_>, process: &Process) -> Option<Program> {
    let (reference, variables) = (container.image(), process.variables(None));
    let configures_broker = |prefix: &str| {
        let has = |name: &str| variables.contains_key(&format!("{prefix}{name}"));
        let has_address =
            ["LISTENERS", "ADVERTISED_LISTENERS", "ADVERTISED_HOST_NAME", "BROKER_ID"].into_iter().any(has);
        has("PROCESS_ROLES") || has("ZOOKEEPER_CONNECT") && has_address
    };
    let image = reference.kafka().unwrap_or(if configures_broker(BITNAMI.prefix) { &BITNAMI } else { &UNKNOWN_IMAGE });
    let runs = |program| process.call_of(program).is_some();
    if runs(KAFKA_START) {
        return Some(Program::Kafka(image));
    }
    if [ZOOKEEPER_START, "zkServer", "start-zookeeper"].into_iter().any(runs) {
        return Some(Program::ZooKeeper(reference.zookeeper().unwrap_or(&UNKNOWN_ZOOKEEPER)));
    }
    let name = reference.name();
    let is_tool_image = name.split(['-', '_']).any(|word| TOOL_IMAGES.split_whitespace().any(|tool| tool == word));
    let last = process.calls.last().and_then(|call| call.arguments.first());
    let ends_with_tool = last.is_some_and(|it| TOOLS.split(' ').any(|tool| it.program().starts_with(tool)));
    let runs_script = process.calls_of(|word| is_start_script(word.as_str())).next().is_some();
    // A command that is not understood starts the server if the container has other signs of one.
    let starts = |port: &str, is_configured: bool| {
        let has_signs = is_configured || container.has_port(port) || container.is_stateful();
        !process.has_command
            || runs_script
            || has_signs && !ends_with_tool && !process.calls.is_empty()
            || has_signs && !process.unread.is_empty()
    };
    let is_named = |product: &str, port| name == product || name.contains(product) && container.has_port(port);
    let is_configured = configures_broker(UNKNOWN_IMAGE.prefix) || configures_broker(BITNAMI.prefix);
    // A service of the user's own often shares its variables with the brokers.
    let is_own_broker =
        is_configured && (name.contains("kafka") || container.has_port(KAFKA_PORT) || container.is_stateful());
    let is_named_broker = text_at(container.node, &["name"]) == Some("kafka") && container.has_port(KAFKA_PORT);
    if runs("rabbitmq-server") {
        Some(Program::RabbitMq)
    } else if is_tool_image || reference.repository.contains("redpanda") {
        None
    } else if reference.zookeeper().is_some() || is_named("zookeeper", "2181") {
        starts("2181", false).then(|| Program::ZooKeeper(reference.zookeeper().unwrap_or(&UNKNOWN_ZOOKEEPER)))
    } else if is_named("rabbitmq", "5672") {
        starts("5672", false).then_some(Program::RabbitMq)
    } else if is_named("activemq", "61616") || name == "activemq-classic" {
        starts("61616", false).then_some(Program::ActiveMq)
    } else if reference.kafka().is_some() || is_named("kafka", KAFKA_PORT) || is_own_broker || is_named_broker {
        starts(KAFKA_PORT, is_configured).then_some(Program::Kafka(image))
    } else {
        None
    }
}

/// The version of Apache Kafka.
pub(super) fn version(container: &Container<'_>) -> Option<Sourced<String>> {
    container.image().kafka_version(container.image_location())
}
