//! Defines the cluster that a broker builds for `odradek serve`, and refuses the options of other brokers.

use std::sync::Arc;

use runner::error::CliError;
use serve::ActiveMqProtocol::{OpenWire, Stomp};
use serve::{ClusterSetup, ServeError};

use crate::arguments::Serve;

/// The cluster that the options describe.
pub struct ServedCluster {
    pub setup: Arc<dyn ClusterSetup>,
    /// Called when the cluster is ready.
    pub ready: Box<dyn Fn() -> ReadyBlock>,
}

/// The parts of the ready block that depend on the kind of broker.
#[derive(Clone)]
pub struct ReadyBlock {
    /// The numbers of nodes, such as `3 brokers, 3 controllers`.
    pub summary: String,
    /// The addresses for clients, each with its label.
    pub addresses: Vec<(&'static str, String)>,
    /// A command that lists the cluster's contents. `{ca}` stands for the file with the certificate authority.
    pub look: Option<String>,
    /// Further fields of the JSON object.
    pub fields: Vec<(&'static str, serde_json::Value)>,
}

/// Fails for the first option that is marked as given. These options apply only to the broker `product`.
pub fn refuse_options(options: &[(&str, bool)], product: &str, help: &str) -> Result<(), CliError> {
    match options.iter().find(|(_, is_given)| *is_given) {
        Some((option, _)) => Err(CliError::input(format!("error: {option} applies only to {product}\nhelp: {help}"))),
        None => Ok(()),
    }
}

pub fn to_cli_error(error: ServeError) -> CliError {
    let message = format!("error: {error}");
    if matches!(error, ServeError::Thread { .. }) { CliError::broken(message) } else { CliError::input(message) }
}

/// Fails for Kafka's options. `metadata` says why a queue broker has no such nodes, and `file` has its settings.
pub fn refuse_kafka_options(arguments: &Serve, metadata: &str, file: &str) -> Result<(), CliError> {
    let metadata_options = [
        ("--zookeepers", arguments.zookeepers.is_some()),
        ("--zookeeper-port", arguments.zookeeper_port.is_some()),
        ("--controllers", arguments.controllers.is_some()),
        ("--controller-port", arguments.controller_port.is_some()),
    ];
    refuse_options(&metadata_options, "Kafka", &format!("leave it out; {metadata}"))?;
    refuse_options(&[("--topic", !arguments.topic.is_empty())], "Kafka", "declare queues with your client")?;
    let properties = [("--properties", !arguments.properties.is_empty())];
    refuse_options(&properties, "Kafka", &format!("give each setting of {file} as --set NAME=VALUE"))
}

/// The options that only RabbitMQ has, each with whether it is given.
pub fn rabbitmq_options(arguments: &Serve) -> [(&'static str, bool); 3] {
    [
        ("--vhost", !arguments.vhost.is_empty()),
        ("--definitions", arguments.definitions.is_some()),
        ("--management-port", arguments.management_port.is_some()),
    ]
}

/// Fails for an option that only ActiveMQ has.
pub fn refuse_activemq_options(arguments: &Serve) -> Result<(), CliError> {
    let ports = [(OpenWire, arguments.openwire_port), (Stomp, arguments.stomp_port)];
    let options = ports.map(|(protocol, port)| (protocol.option(), port.is_some()));
    refuse_options(&options, "ActiveMQ", "add --system activemq, or leave it out")
}
