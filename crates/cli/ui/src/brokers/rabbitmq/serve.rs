//! Builds a RabbitMQ cluster from the options of `odradek serve`.

use std::path::PathBuf;
use std::sync::Arc;

use runner::error::CliError;
use serde_json::json;
use serve::{ClusterSetup, RabbitMqOptions, RabbitMqSetup};

use crate::arguments::Serve;
use crate::brokers::served::{ReadyBlock, ServedCluster, refuse_kafka_options, to_cli_error};

pub(super) fn configure(arguments: &Serve) -> Result<ServedCluster, CliError> {
    refuse_kafka_options(arguments, "RabbitMQ's brokers store the metadata themselves", "rabbitmq.conf")?;
    crate::brokers::served::refuse_activemq_options(arguments)?;
    if arguments.node.is_some() && arguments.control.is_some() {
        return Err(CliError::input(
            "error: with RabbitMQ, --control needs the events of all brokers, and --node runs only one\n\
             help: leave out --node, or leave out --control and send signals to the processes",
        ));
    }
    let (settings, definitions) = split_definitions(arguments)?;
    let setup = RabbitMqSetup::new(&RabbitMqOptions {
        brokers: arguments.brokers(),
        port: arguments.port.unwrap_or(RabbitMqOptions::default().port),
        bind: arguments.bind,
        advertise: arguments.advertise.clone(),
        separate_processes: arguments.node.is_some(),
        virtual_hosts: arguments.vhost.clone(),
        settings,
    })
    .map_err(to_cli_error)?;
    let nodes = arguments
        .node
        .as_deref()
        .map_or(Ok(setup.nodes()), |name| setup.standalone_node(name).map(|it| vec![it]))
        .map_err(to_cli_error)?;
    let mut setup = setup.with_users(&arguments.users()?).map_err(to_cli_error)?.with_tls(arguments.tls);
    if let Some(path) = definitions {
        let refused = |reason: String| CliError::invalid(&path, reason);
        for warning in setup.load_definitions(&runner::files::input::text(&path)?).map_err(refused)? {
            errln!("warning: {}: {warning}", path.display());
        }
        let ignored = setup.ignored_policy_keys().join(", ");
        if arguments.control.is_some() && !ignored.is_empty() {
            return Err(refused(format!(
                "`serve` does not apply {ignored}, so its verdict would not hold for this file\n\
                 help: pass a copy without these keys, or leave out --control"
            )));
        }
    }
    let setup = setup.with_management(&nodes, arguments.management_port).map_err(to_cli_error)?;
    let (urls, management) = (setup.urls(), setup.management_urls());
    // A process that runs one node names that node, since the others may not have been started.
    let own = setup.nodes().iter().position(|node| *node == nodes[0]).unwrap_or(0);
    let ready = ReadyBlock {
        summary: format!("{} RabbitMQ brokers", arguments.brokers()),
        addresses: vec![
            ("bootstrap", setup.bootstrap()),
            ("url", setup.urls_without_secrets().swap_remove(own)),
            ("management", management.join(",")),
        ],
        look: None,
        fields: vec![
            ("url", json!(urls[own])),
            ("urls", json!(urls)),
            ("management", json!(management[0])),
            ("management_urls", json!(management)),
        ],
    };
    Ok(ServedCluster { setup: Arc::new(setup), ready: Box::new(move || ready.clone()) })
}

/// Separates the brokers' settings from the definitions file, which `rabbitmq.conf` has two names for.
fn split_definitions(arguments: &Serve) -> Result<(Vec<String>, Option<PathBuf>), CliError> {
    let (mut settings, mut paths) = (Vec::new(), Vec::from_iter(arguments.definitions.clone()));
    for setting in arguments.settings() {
        match setting.split_once('=').map(|(name, value)| (name.trim(), value.trim())) {
            Some(("load_definitions" | "definitions.local.path", path)) => paths.push(path.into()),
            Some(("definitions.import_backend", "local_filesystem")) => {}
            _ => settings.push(setting),
        }
    }
    if paths.len() > 1 {
        return Err(CliError::input("error: there are several definitions files\nhelp: give only --definitions FILE"));
    }
    Ok((settings, paths.pop()))
}
