//! Builds a Kafka cluster from the options of `odradek serve`.

use std::sync::Arc;

use serde_json::json;
use serve::{ClusterSettings, KafkaSetup, Layout, LayoutOptions};

use crate::arguments::Serve;
use crate::commands::serve::{ReadyBlock, ServedCluster, refuse_options};
use crate::error::CliError;
use crate::rabbitmq::serve::rabbitmq_options;

const DEFAULT_CONTROLLER_PORT: u16 = 9192;

pub(super) fn configure(arguments: &Serve) -> Result<ServedCluster, CliError> {
    refuse_options(&rabbitmq_options(arguments), "RabbitMQ", "add --system rabbitmq, or leave it out")?;
    let options = LayoutOptions {
        brokers: arguments.brokers(),
        zookeepers: arguments.zookeepers(),
        port: arguments.port.unwrap_or(serve::KAFKA_PORT),
        zookeeper_port: arguments.zookeeper_port.unwrap_or(serve::ZOOKEEPER_PORT),
        bind: arguments.bind,
        advertise: arguments.advertise.clone(),
    };
    let mut settings = Vec::new();
    for file in &arguments.properties {
        settings.extend(file.broker_settings(arguments)?);
    }
    settings.extend(arguments.settings());
    let settings = ClusterSettings::parse(arguments.brokers(), &settings)?;
    let controller_port = arguments.controller_port.unwrap_or(DEFAULT_CONTROLLER_PORT);
    let (layout, settings) = match arguments.controllers() {
        0 => (Layout::new(&options)?, settings),
        controllers => (Layout::with_controllers(&options, controllers, controller_port)?, settings.with_controllers()),
    };
    let setup = Arc::new(KafkaSetup { layout, settings });
    Ok(ServedCluster { setup: setup.clone(), ready: Box::new(move || ready_block(&setup.layout)) })
}

fn ready_block(layout: &Layout) -> ReadyBlock {
    let bootstrap = layout.bootstrap();
    let (metadata_nodes, metadata_line) = match layout.controllers().len() {
        0 => (format!("{} members of the ensemble", layout.members().len()), ("zookeeper.connect", layout.zookeeper())),
        controllers => (format!("{controllers} controllers"), ("controllers", layout.bootstrap_controllers())),
    };
    ReadyBlock {
        summary: format!("{} brokers, {metadata_nodes}", layout.brokers()),
        look: Some(format!("kcat -b {} -L", bootstrap.split(',').next().unwrap_or_default())),
        addresses: vec![("bootstrap.servers", bootstrap), metadata_line],
        fields: vec![("zookeeper", json!(layout.zookeeper())), ("controllers", json!(layout.bootstrap_controllers()))],
    }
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
