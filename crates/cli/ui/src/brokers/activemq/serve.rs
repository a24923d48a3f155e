//! Builds ActiveMQ brokers and their store from the options of `odradek serve`.

use std::sync::Arc;

use runner::error::CliError;
use serde_json::json;
use serve::ActiveMqProtocol::{OpenWire, Stomp};
use serve::{ActiveMqOptions, ActiveMqSetup};

use crate::arguments::Serve;
use crate::brokers::served::{
    ReadyBlock, ServedCluster, rabbitmq_options, refuse_kafka_options, refuse_options, to_cli_error,
};

pub(super) fn configure(arguments: &Serve) -> Result<ServedCluster, CliError> {
    refuse_kafka_options(arguments, "ActiveMQ's brokers share one store", "activemq.xml")?;
    refuse_options(&rabbitmq_options(arguments), "RabbitMQ", "leave it out")?;
    let default_port = ActiveMqOptions::default().port;
    let port = arguments.port.unwrap_or(default_port);
    let mut setup = ActiveMqSetup::new(&ActiveMqOptions {
        brokers: arguments.brokers(),
        port,
        bind: arguments.bind,
        advertise: arguments.advertise.clone(),
        settings: arguments.settings(),
    })
    .map_err(to_cli_error)?;
    setup.set_users(&arguments.users()?);
    let mut protocols = [(OpenWire, arguments.openwire_port), (Stomp, arguments.stomp_port)];
    // Given ports come first, so that a default gives way to them.
    protocols.sort_by_key(|(_, first_port)| first_port.is_none());
    for (protocol, first_port) in protocols {
        // A cluster on another --port may run beside the one that has the customary ports.
        if first_port.is_some() || port != default_port {
            setup.serve_from(protocol, first_port.unwrap_or(0)).map_err(to_cli_error)?;
        } else if let Err(taken) = setup.serve_on_default_ports(protocol) {
            let option = protocol.option();
            errln!("warning: port {taken} is taken, so free ports are used instead; choose them with {option}");
            setup.serve_from(protocol, 0).map_err(to_cli_error)?;
        }
    }
    let (setup, tls, has_users) = (Arc::new(setup), arguments.tls, !arguments.user.is_empty());
    Ok(ServedCluster { setup: setup.clone(), ready: Box::new(move || ready_block(&setup, tls, has_users)) })
}

fn ready_block(setup: &ActiveMqSetup, tls: bool, has_users: bool) -> ReadyBlock {
    let (primary, mut brokers) = (setup.first_primary().expect("a ready cluster has a primary"), setup.urls());
    if tls {
        brokers.iter_mut().for_each(|(_, url)| *url = url.replacen("amqp", "amqps", 1));
    }
    let (_, url) = brokers.iter().find(|(broker, _)| *broker == primary).expect("the primary is a broker");
    let mut addresses = vec![("primary", format!("{url} ({primary})"))];
    for (standby, url) in brokers.iter().filter(|(broker, _)| *broker != primary) {
        addresses.push(("standby", format!("{url} ({standby}; refuses connections until it takes over)")));
    }
    let scheme = if tls { "ssl" } else { "tcp" };
    let openwire: Vec<_> = setup.addresses_of(OpenWire).iter().map(|address| format!("{scheme}://{address}")).collect();
    let (openwire, stomp) = (format!("failover:({})", openwire.join(",")), setup.addresses_of(Stomp).join(","));
    addresses.push(("openwire", openwire.clone()));
    addresses.push(("stomp", if tls { format!("{stomp} (with TLS)") } else { stomp.clone() }));
    addresses.extend(has_users.then(|| ("login", "required in each protocol, as a user of --user".into())));
    let urls: Vec<&String> = brokers.iter().map(|(_, url)| url).collect();
    ReadyBlock {
        summary: match brokers.len() {
            1 => "1 ActiveMQ broker and its store".into(),
            count => format!("{count} ActiveMQ brokers and their shared store"),
        },
        addresses,
        look: None,
        fields: vec![
            ("primary", json!(primary.to_string())),
            ("url", json!(url)),
            ("urls", json!(urls)),
            ("openwire", json!(openwire)),
            ("stomp", json!(stomp)),
        ],
    }
}
