//! Takes the settings of the brokers, of a topic or of a client from a deployment, for `--properties`.

use deployment::kafka::{Client, Cluster, Role};
use deployment::{Deployment, Location, Message, Origin, Settings};
use plan::{ClientLibrary, Scope};
use runner::error::CliError;
use scenario::{Destination, Properties, Property, Topology};

use super::{error, kafka_cluster, remarks};

/// The settings for one destination in a scenario.
pub struct Imported {
    /// The settings, whose lines are those of `file`.
    pub properties: Properties,
    /// The file that declares the broker, topic or client.
    pub file: String,
    /// Warnings about the files.
    pub warnings: Vec<Message>,
}

/// A broker, topic or client that a file declares.
struct Candidate<'a> {
    name: &'a str,
    location: &'a Location,
    settings: &'a Settings,
    is_librdkafka: bool,
}

/// Takes the settings of the first broker, or of the topic or client that is the only one or has the destination's name.
///
/// # Errors
/// If the deployment has no such broker, topic or client.
pub fn settings(deployment: &Deployment, destination: Destination<'_>) -> Result<Imported, CliError> {
    let (cluster, scope) = (kafka_cluster(deployment)?, destination.scope);
    let candidates = candidates(cluster, scope);
    let chosen = choose(&candidates, destination).map_err(|text| error(deployment, &text))?;
    let line = |origin: &Origin| {
        origin.location().filter(|it| it.file == chosen.location.file).unwrap_or(chosen.location).line
    };
    let given = chosen.settings.entries.iter().filter(|(_, entry)| !matches!(entry.origin, Origin::Assumed(_)));
    let list = given.map(|(name, it)| Property { line: line(&it.origin), name: name.clone(), value: it.value.clone() });
    // A broker's scope spares the check that the file is not a topic's.
    let list_scope = if scope == Scope::Cluster { Scope::Broker } else { scope };
    let mut properties = Properties::from_list(list.collect(), list_scope, plan::settings::Quoting::Value)
        .map_err(|(_, it)| error(deployment, &it.message))?;
    properties.is_librdkafka = chosen.is_librdkafka;

    let mut warnings: Vec<Message> = remarks(deployment).cloned().collect();
    if scope == Scope::Cluster {
        properties.topology = topology(cluster, line);
        warnings.extend(candidates.iter().find_map(|other| difference(chosen, other)));
    }
    Ok(Imported { properties, file: chosen.location.file.to_string(), warnings })
}

fn candidates<'a>(cluster: &'a Cluster, scope: Scope) -> Vec<Candidate<'a>> {
    let candidate = |name: &'a str, origin: &'a Origin, settings: &'a Settings| {
        Some(Candidate { name, location: origin.location()?, settings, is_librdkafka: false })
    };
    let client = |it: &'a Client| {
        let is_librdkafka = it.library.value == ClientLibrary::Librdkafka;
        Some(Candidate { is_librdkafka, ..candidate(&it.name, &it.origin, &it.settings)? })
    };
    match scope {
        Scope::Producer => cluster.producers.iter().filter_map(client).collect(),
        Scope::Consumer => cluster.consumers.iter().filter_map(client).collect(),
        Scope::Topic => cluster.topics.iter().filter_map(|it| candidate(&it.name, &it.origin, &it.settings)).collect(),
        _ => {
            let brokers = cluster.nodes.iter().filter(|node| node.role.is_broker());
            // A file may give the settings of brokers whose number is assumed.
            let origin = |it: &'a deployment::kafka::Node| {
                let origins =
                    std::iter::once(&it.origin).chain(it.settings.entries.values().map(|entry| &entry.origin));
                origins.into_iter().find(|origin| origin.location().is_some())
            };
            brokers.filter_map(|it| candidate(&it.name, origin(it)?, &it.settings)).collect()
        }
    }
}

fn choose<'a>(candidates: &'a [Candidate<'a>], destination: Destination<'_>) -> Result<&'a Candidate<'a>, String> {
    let Some((noun, name)) = destination.path.split_once('.') else {
        let help = "for a topic or a client, write topic.NAME=, producer.NAME= or consumer.NAME= before the file";
        return candidates.first().ok_or(format!("this describes no broker\nhelp: {help}"));
    };
    match candidates {
        [] => Err(format!("this describes no {noun}")),
        [only] => Ok(only),
        _ => candidates.iter().find(|candidate| candidate.name == name).ok_or_else(|| {
            let names: Vec<&str> = candidates.iter().take(10).map(|candidate| candidate.name).collect();
            format!("this describes several {noun}s, and none is `{name}`\nhelp: among them are {}", names.join(", "))
        }),
    }
}

/// A warning about the most important setting in which another broker differs from the chosen one.
fn difference(chosen: &Candidate<'_>, other: &Candidate<'_>) -> Option<Message> {
    let names = chosen.settings.entries.keys().chain(other.settings.entries.keys());
    let differing =
        names.filter(|name| *name != "log.dirs" && chosen.settings.value(name) != other.settings.value(name));
    let name = differing.min_by_key(|name| !plan::settings::affects_guarantees(name))?;
    let text = format!("`{}` has another `{name}` than `{}`, whose settings all brokers get", other.name, chosen.name);
    Some(
        Message::new(other.location.clone(), text)
            .help("give it a [[cluster.broker]] in the scenario")
            .about_setting(name),
    )
}

/// The metadata nodes, unless they are assumed.
fn topology(cluster: &Cluster, line: impl Fn(&Origin) -> usize) -> Option<Topology> {
    let nodes: Vec<_> = cluster.nodes.iter().filter(|node| node.role.stores_metadata()).collect();
    let first = nodes.first().filter(|node| node.origin.location().is_some())?;
    let is_kraft = first.role != Role::ZooKeeper;
    let combined = is_kraft.then_some(first.role == Role::Combined);
    Some(Topology { line: line(&first.origin), is_kraft, count: Some(nodes.len() as u32), combined })
}
