//! Builds a Kafka cluster from the options of `odradek serve`.

use std::sync::Arc;

use runner::error::CliError;
use runner::shell_quote;
use serde_json::json;
use serve::{ClusterSettings, KafkaSetup, Layout, LayoutOptions};

use crate::arguments::Serve;
use crate::brokers::served::{ReadyBlock, ServedCluster, rabbitmq_options, refuse_options, to_cli_error};

const DEFAULT_CONTROLLER_PORT: u16 = 9192;
const PLAINTEXT: &str = "PLAINTEXT";
const MECHANISMS: &str = "sasl.enabled.mechanisms";

pub(super) fn configure(arguments: &Serve) -> Result<ServedCluster, CliError> {
    refuse_options(&rabbitmq_options(arguments), "RabbitMQ", "add --system rabbitmq, or leave it out")?;
    crate::brokers::served::refuse_activemq_options(arguments)?;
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
        if arguments.control.is_some() {
            file.check_for_verdict()?;
        }
        settings.extend(file.broker_settings(arguments.zookeepers(), arguments.controllers())?);
    }
    settings.extend(arguments.settings());
    let has_mechanisms = settings.iter().any(|setting| setting.trim_start().starts_with(MECHANISMS));
    let settings =
        ClusterSettings::parse(arguments.brokers(), &settings).map_err(to_cli_error)?.with_users(arguments.users()?);
    let mechanisms = served_mechanisms(arguments, &settings, has_mechanisms)?;
    let security = client_settings(arguments, &mechanisms)?;
    let controller_port = arguments.controller_port.unwrap_or(DEFAULT_CONTROLLER_PORT);
    let (layout, settings) = match arguments.controllers() {
        0 => (Layout::new(&options).map_err(to_cli_error)?, settings),
        controllers => (
            Layout::with_controllers(&options, controllers, controller_port).map_err(to_cli_error)?,
            settings.with_controllers(),
        ),
    };
    let setup = Arc::new(KafkaSetup { layout, settings });
    Ok(ServedCluster {
        setup: setup.clone(),
        ready: Box::new(move || ready_block(&setup.layout, &security, &mechanisms)),
    })
}

/// The mechanisms with which clients can log in; none without `--user`. Warns about the others.
fn served_mechanisms(arguments: &Serve, settings: &ClusterSettings, is_given: bool) -> Result<Vec<String>, CliError> {
    if arguments.user.is_empty() {
        if is_given {
            errln!("warning: `{MECHANISMS}` has no effect without --user NAME:PASSWORD");
        }
        return Ok(Vec::new());
    }
    if arguments.node.is_some() {
        let help = "leave out --node, so that all nodes run in one process";
        return Err(CliError::input(format!(
            "error: nodes of --node cannot log in to each other with --user\nhelp: {help}"
        )));
    }
    // The default enables every mechanism that is served.
    let (all, enabled) = (ClusterSettings::default().sasl_mechanisms(), settings.sasl_mechanisms());
    for name in enabled.iter().filter(|name| !all.contains(name)) {
        errln!("warning: `{MECHANISMS}`: the SASL mechanism `{name}` is not served");
    }
    let served: Vec<String> = all.iter().filter(|name| enabled.contains(name)).cloned().collect();
    if served.is_empty() {
        let help = format!("add --set {MECHANISMS}={}", all.join(","));
        return Err(CliError::input(format!("error: `{MECHANISMS}` has no mechanism that is served\nhelp: {help}")));
    }
    Ok(served)
}

/// The value of `security.protocol`, and the options that kcat needs besides it, without a password.
fn client_settings(arguments: &Serve, mechanisms: &[String]) -> Result<(&'static str, String), CliError> {
    let mut options = if arguments.tls { " -X ssl.ca.location={ca}".to_owned() } else { String::new() };
    if let Some((user, mechanism)) = arguments.users()?.first().zip(mechanisms.first()) {
        let user = shell_quote(&user.name);
        options += &format!(" -X sasl.mechanism={mechanism} -X sasl.username={user} -X sasl.password=\"$PASSWORD\"");
    }
    let protocol = match (mechanisms.is_empty(), arguments.tls) {
        (true, false) => PLAINTEXT,
        (true, true) => "SSL",
        (false, false) => "SASL_PLAINTEXT",
        (false, true) => "SASL_SSL",
    };
    Ok((protocol, options))
}

fn ready_block(layout: &Layout, (protocol, options): &(&str, String), mechanisms: &[String]) -> ReadyBlock {
    let bootstrap = layout.bootstrap();
    let (metadata_nodes, metadata_line) = match layout.controllers().len() {
        0 => (format!("{} members of the ensemble", layout.members().len()), ("zookeeper.connect", layout.zookeeper())),
        controllers => (format!("{controllers} controllers"), ("controllers", layout.bootstrap_controllers())),
    };
    let mut look = format!("kcat -b {} -L", bootstrap.split(',').next().unwrap_or_default());
    let mut addresses = vec![("bootstrap.servers", bootstrap)];
    if *protocol != PLAINTEXT {
        look += &format!(" -X security.protocol={protocol}{options}");
        addresses.push(("security.protocol", (*protocol).to_owned()));
    }
    // With users, the metadata nodes serve no clients.
    addresses.push(if mechanisms.is_empty() { metadata_line } else { ("sasl.mechanism", mechanisms.join(" or ")) });
    ReadyBlock {
        summary: format!("{} brokers, {metadata_nodes}", layout.brokers()),
        look: Some(look),
        addresses,
        fields: vec![
            ("zookeeper", json!(layout.zookeeper())),
            ("controllers", json!(layout.bootstrap_controllers())),
            ("security_protocol", json!(protocol)),
        ],
    }
}
