//! Decides whether a service runs Kafka, ZooKeeper or something else.

use super::commands::Commands;
use super::service::{CommandLine, Service};
use crate::Message;
use crate::formats::images::{self, BITNAMI, Image, UNKNOWN_IMAGE, UNKNOWN_ZOOKEEPER, Vendor};
use crate::reader::Reader;

/// The programs with which a container ends if it uses a broker's image only for the tools in it.
const TOOLS: [&str; 9] = [
    "kafka-topics",
    "kafka-configs",
    "kafka-acls",
    "kafka-console-producer",
    "kafka-console-consumer",
    "cub",
    "sleep",
    "tail",
    "true",
];

#[derive(Clone, Copy)]
pub(super) enum Program {
    Kafka(&'static Image),
    ZooKeeper(&'static Image),
    Other,
}

/// A service with the program that runs in it.
pub(super) struct Container {
    pub service: Service,
    pub program: Program,
    pub commands: Commands,
}

impl Container {
    pub fn new(mut service: Service, reader: &mut Reader<'_>) -> Result<Container, Message> {
        let missing_file = service.load_env_files(reader);
        let calls_tool = |line: &CommandLine| line.words.iter().any(|word| word.contains("kafka-"));
        let has_tools = service.reference().name().contains("kafka") || service.reference().kafka().is_some();
        let uses_kafka = has_tools || [&service.entrypoint, &service.command].into_iter().flatten().any(calls_tool);
        let commands = if uses_kafka { Commands::of(&service, reader)? } else { Commands::default() };
        reader.warnings.extend(commands.unread.iter().cloned());
        let mut container = Container { service, program: Program::Other, commands };
        container.program = container.recognise(reader);
        match (container.program, missing_file) {
            (Program::Kafka(_) | Program::ZooKeeper(_), Some(error)) => return Err(error),
            (Program::Other, Some(error)) if container.service.name.contains("kafka") => reader.warnings.push(error),
            _ => {}
        }
        Ok(container)
    }

    /// Whether the command starts Kafka without the image's script, which turns variables into settings.
    pub fn bypasses_image_script(&self) -> bool {
        self.commands.calls("kafka-server-start").next().is_some() && !self.runs_image_script()
    }

    /// Whether the container uses its image only for a tool.
    pub fn ends_with_tool(&self) -> bool {
        self.commands.end_with(&TOOLS)
    }

    fn runs_image_script(&self) -> bool {
        self.commands.list.iter().flatten().any(|argument| images::is_start_script(&argument.text))
    }

    fn recognise(&self, reader: &mut Reader<'_>) -> Program {
        let Container { service, commands, .. } = self;
        let has = |name: &str| service.environment.contains_key(name);
        let configures_broker = |prefix: &str| {
            let has = |name: &str| has(&format!("{prefix}{name}"));
            let has_address = ["LISTENERS", "ADVERTISED_LISTENERS", "ADVERTISED_HOST_NAME"].into_iter().any(has);
            has("PROCESS_ROLES") || has("ZOOKEEPER_CONNECT") && has_address
        };
        let has_broker_environment = configures_broker("KAFKA_") || configures_broker(BITNAMI.prefix);
        let runs = |tool| commands.calls(tool).next().is_some();
        let name = service.reference().name();
        let known = service.reference().kafka();
        let image = known.unwrap_or(if configures_broker(BITNAMI.prefix) { &BITNAMI } else { &UNKNOWN_IMAGE });
        if super::evidence::compatible(service).is_some() {
            return Program::Other;
        }
        if let Some(image) = service.reference().zookeeper() {
            return if runs("zkCli") { Program::Other } else { Program::ZooKeeper(image) };
        }
        if runs("kafka-server-start") || self.runs_image_script() && (known.is_some() || has_broker_environment) {
            return Program::Kafka(image);
        }
        if runs("zookeeper-server-start") || name.ends_with("zookeeper") || has("ZOO_MY_ID") || has("ZOO_SERVER_ID") {
            return Program::ZooKeeper(&UNKNOWN_ZOOKEEPER);
        }
        // A service of the user's own often shares a file of variables with the brokers.
        let is_built_broker = name.contains("kafka") || has("KAFKA_NODE_ID") || has("KAFKA_CFG_NODE_ID");
        let may_be_broker = is_built_broker || ["kafka", "broker"].iter().any(|word| service.name.contains(word));
        let has_broker_environment =
            has_broker_environment && (known.is_some() || may_be_broker || has("KAFKA_BROKER_ID"));
        match service.command.as_ref().or(service.entrypoint.as_ref()) {
            None if known.is_some() || has_broker_environment || name == "kafka" => Program::Kafka(image),
            Some(line) if has_broker_environment && !self.ends_with_tool() => {
                if image.vendor != Vendor::Unknown {
                    let text = "this command is assumed to start the broker as the image's own script does";
                    reader.warnings.push(Message::new(line.location.clone(), text));
                }
                Program::Kafka(image)
            }
            _ => Program::Other,
        }
    }
}
