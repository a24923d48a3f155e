//! Detects the kind of broker that a data directory belongs to.

use std::path::Path;

use scenario::System;

use super::entries::{list, parse_node};
use super::manifest::MANIFEST;
use crate::{Node, ServeError, activemq, kafka, rabbitmq};

/// Refuses a directory that belongs to another system than `wanted`.
pub(crate) fn check_system(root: &Path, wanted: System) -> Result<(), ServeError> {
    let stored = match system_of_manifest(root) {
        Some(system) => Some(system),
        None => list(root)?.iter().find_map(|name| system_of_folder(root, name)),
    };
    let Some(stored) = stored.filter(|stored| *stored != wanted) else { return Ok(()) };
    let problem = format!(
        "contains {} cluster, and these options start {} cluster\n\
         help: open it with `--system {stored}`, or choose another --data",
        product(stored),
        product(wanted)
    );
    Err(ServeError::Data { path: root.to_owned(), problem })
}

fn product(system: System) -> String {
    let article = if system == System::ActiveMq { "an" } else { "a" };
    format!("{article} {}", system.title())
}

/// Returns `None` for a manifest that is missing or damaged. The system's own reader reports the damage.
fn system_of_manifest(root: &Path) -> Option<System> {
    let manifest: serde_json::Value = serde_json::from_slice(&std::fs::read(root.join(MANIFEST)).ok()?).ok()?;
    match manifest["kind"].as_str()? {
        "zookeeper" | "kraft" => Some(System::Kafka),
        "rabbitmq" => Some(System::RabbitMq),
        "activemq" => Some(System::ActiveMq),
        _ => None,
    }
}

/// The system whose node has written its data into the entry `name`.
pub(crate) fn system_of_folder(root: &Path, name: &str) -> Option<System> {
    let has = |folder| root.join(name).join(folder).is_dir();
    match parse_node(name).or((name == activemq::STORE_NODE).then_some(Node::Store))? {
        Node::Store => has(activemq::JOURNAL_DIR).then_some(System::ActiveMq),
        Node::Broker(_) if has(rabbitmq::DATA_DIR) => Some(System::RabbitMq),
        Node::Broker(_) => has(kafka::directory::LOG_DIR).then_some(System::Kafka),
        Node::Member(_) | Node::Controller(_) => Some(System::Kafka),
    }
}
