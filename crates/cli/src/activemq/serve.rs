//! Builds ActiveMQ brokers and their store from the options of `odradek serve`.

use std::sync::Arc;

use serde_json::json;
use serve::{ActiveMqOptions, ActiveMqSetup};

use crate::arguments::Serve;
use crate::commands::serve::{ReadyBlock, ServedCluster, refuse_options};
use crate::error::CliError;
use crate::kafka::serve::refuse_kafka_options;
use crate::rabbitmq::serve::rabbitmq_options;

pub(super) fn configure(arguments: &Serve) -> Result<ServedCluster, CliError> {
    refuse_kafka_options(arguments, "ActiveMQ's brokers share one store", "activemq.xml")?;
    refuse_options(&rabbitmq_options(arguments), "RabbitMQ", "leave it out")?;
    let setup = Arc::new(ActiveMqSetup::new(&ActiveMqOptions {
        brokers: arguments.brokers(),
        port: arguments.port.unwrap_or(ActiveMqOptions::default().port),
        bind: arguments.bind,
        advertise: arguments.advertise.clone(),
        settings: arguments.settings(),
    })?);
    Ok(ServedCluster { setup: setup.clone(), ready: Box::new(move || ready_block(&setup)) })
}

fn ready_block(setup: &ActiveMqSetup) -> ReadyBlock {
    let (primary, brokers) = (setup.first_primary().expect("a ready cluster has a primary"), setup.urls());
    let (_, url) = brokers.iter().find(|(broker, _)| *broker == primary).expect("the primary is a broker");
    let mut addresses = vec![("primary", format!("{url} ({primary})"))];
    for (standby, url) in brokers.iter().filter(|(broker, _)| *broker != primary) {
        addresses.push(("standby", format!("{url} ({standby}; refuses connections until it takes over)")));
    }
    addresses.push(("protocol", "AMQP 1.0 only; OpenWire (tcp://, port 61616) is not served".into()));
    let urls: Vec<&String> = brokers.iter().map(|(_, url)| url).collect();
    ReadyBlock {
        summary: match brokers.len() {
            1 => "1 ActiveMQ broker and its store".into(),
            count => format!("{count} ActiveMQ brokers and their shared store"),
        },
        addresses,
        look: None,
        fields: vec![("primary", json!(primary.to_string())), ("url", json!(url)), ("urls", json!(urls))],
    }
}
