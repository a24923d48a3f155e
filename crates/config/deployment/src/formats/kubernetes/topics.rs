//! Reads the topics that a Job or another pod creates, with `kafka-topics --create` or `KAFKA_CREATE_TOPICS`.

use std::collections::BTreeSet;

use super::Remarks;
use super::clusters::{host, is_external, names_of};
use super::member::Member;
use super::workload::{Container, Process};
use crate::formats::images::{CREATE_TOPICS, Vendor};
use crate::formats::kubernetes_values::instruction;
use crate::kafka::{PartTopic, Role};
use crate::shell::Argument;
use crate::shell::text::UNKNOWN;
use crate::{Location, Message, Origin, Settings, Sourced};

fn calls(process: &Process) -> impl Iterator<Item = &[Argument]> {
    process.calls_of(|word| matches!(word.program(), "kafka-topics" | "kafka-configs")).map(|(_, arguments)| arguments)
}

pub(super) fn are_created_by(process: &Process) -> bool {
    calls(process).flatten().any(|word| matches!(word.as_str(), "--create" | "--alter"))
}

/// The topics that are created in `cluster`, which is empty if the files have no workload of Kafka.
pub(super) fn read(
    creators: &[(Container<'_>, Process)],
    cluster: &[&Member<'_>],
    all: &[Member<'_>],
    remarks: &mut Remarks,
) -> Vec<PartTopic> {
    let own_names: BTreeSet<String> = cluster.iter().flat_map(|member| names_of(member)).collect();
    let all_names: BTreeSet<String> = all.iter().filter(|it| it.has(Role::is_broker)).flat_map(names_of).collect();
    let is_only = all.iter().all(|it| !it.has(Role::is_broker) || cluster.iter().any(|own| std::ptr::eq(*own, it)));
    let mut topics = Vec::new();
    for (container, process) in creators {
        let is_of = |member: &Member<'_>| std::ptr::eq(member.container.workload, container.workload);
        let is_own = cluster.iter().any(|member| is_of(member));
        let is_target = |address: &str| {
            let labels: Vec<&str> = host(address).split('.').collect();
            let is_near = |member: &&Member<'_>| {
                let workload = member.container.workload;
                workload.may_be_in(container.workload.namespace) && labels.len() == 1
                    || labels.len() > 1 && workload.namespace.is_none_or(|it| labels[1..].contains(&it))
            };
            let is_named = own_names.contains(labels[0]) || !all_names.contains(labels[0]) && !is_external(address);
            is_only || is_own || !all.iter().any(is_of) && is_named && cluster.iter().any(is_near)
        };
        let fallback = &container.node.location;
        for call in calls(process) {
            let server = option(call, "--bootstrap-server").chain(option(call, "--zookeeper")).next();
            let flag = |name: &str| call.iter().find(|word| word.as_str() == name).map(|it| location_of(it, fallback));
            let problem = match (flag("--create"), flag("--alter")) {
                _ if !is_target(server.map_or("", |server| server.value)) => None,
                (Some(location), _) => {
                    let topic = created_topic(call, fallback).map(|topic| topics.push(topic));
                    topic
                        .is_none()
                        .then_some((location, "this topic is left out, because its arguments are not understood"))
                }
                (None, Some(location)) if flag("users").is_none() => {
                    Some((location, "the change that this command makes is not applied"))
                }
                (None, _) => None,
            };
            let help = "add a file with the output of kafka-topics --describe";
            remarks.warnings.extend(problem.map(|(location, text)| Message::new(location, text).help(help)));
        }
        let takes_variable = container.image().kafka().is_none_or(|image| image.vendor == Vendor::Wurstmeister);
        if let Some(list) = process.variables(None).get(CREATE_TOPICS).filter(|_| is_own && takes_variable) {
            topics.extend(listed_topics(list, fallback, remarks));
        }
    }
    // Only the first request to create a topic succeeds.
    let mut names = BTreeSet::new();
    topics.retain(|topic| names.insert(topic.name.clone()));
    topics
}

/// An option that is written `--name value` or `--name=value`.
struct Given<'a> {
    value: &'a str,
    word: &'a Argument,
    /// The option as it is written.
    raw: String,
}

fn option<'a>(call: &'a [Argument], name: &'a str) -> impl Iterator<Item = Given<'a>> {
    call.iter().enumerate().filter_map(move |(index, word)| match word.as_str().strip_prefix(name)? {
        "" => call.get(index + 1).map(|next| Given { value: next.as_str(), word, raw: format!("{name} {}", next.raw) }),
        rest => Some(Given { value: rest.strip_prefix('=')?, word, raw: word.raw.to_string() }),
    })
}

fn location_of(word: &Argument, fallback: &Location) -> Location {
    word.position().origin.location().unwrap_or(fallback).clone()
}

fn created_topic(call: &[Argument], fallback: &Location) -> Option<PartTopic> {
    let name = option(call, "--topic").next().filter(|name| PartTopic::is_name(name.value))?;
    let sourced = |given: &Given<'_>, new: String| {
        let location = location_of(given.word, fallback);
        let site = instruction(&location, format!("in this command, write `{new}`"));
        let site = site.edited_by(given.word.position().replace(&given.raw, &new));
        Sourced { value: (), origin: Origin::Line(location), site: Some(site) }
    };
    let count = |name| match option(call, name).next() {
        Some(given) => {
            given.value.parse().ok().map(|count| Some(sourced(&given, format!("{name} {{value}}")).map(|()| count)))
        }
        None => option(call, "--replica-assignment").next().is_none().then_some(None),
    };
    let location = location_of(name.word, fallback);
    let addition = name.word.position().insert_after(&name.raw, " --config {name}={value}");
    let site = instruction(&location, "give this command `--config {name}={value}`").edited_by(addition);
    let mut settings = Settings { site: Some(site), ..Settings::default() };
    for given in option(call, "--config") {
        let (name, value) = given.value.split_once('=').filter(|_| !given.value.contains(UNKNOWN))?;
        settings.insert(name, sourced(&given, "--config {name}={value}".into()).map(|()| value.to_owned()));
    }
    let (partitions, replication) = (count("--partitions")?, count("--replication-factor")?);
    Some(PartTopic { name: name.value.to_owned(), location, partitions, replication, assignment: Vec::new(), settings })
}

/// The topics of wurstmeister's variable, each of which is `name:partitions:replicas[:cleanup.policy]`.
fn listed_topics(list: &Sourced<String>, fallback: &Location, remarks: &mut Remarks) -> Vec<PartTopic> {
    let location = list.origin.location().unwrap_or(fallback);
    let entries: Vec<&str> = list.value.split([',', '\n']).map(str::trim).filter(|it| !it.is_empty()).collect();
    let topic = |entry: &&str| {
        let fields: Vec<&str> = entry.split(':').collect();
        let [name, partitions, replicas, ref policy @ ..] = fields[..] else { return None };
        let count = |text: &str, noun: &str| {
            let site = instruction(location, format!("in {CREATE_TOPICS}, give {name} {{value}} {noun}"));
            Some(Sourced { value: text.parse().ok()?, origin: list.origin.clone(), site: Some(site) })
        };
        let mut settings = Settings::default();
        if let Some(policy) = policy.first() {
            settings.insert("cleanup.policy", list.clone().with_site(None).map(|_| (*policy).to_owned()));
        }
        let (partitions, replication) = (Some(count(partitions, "partitions")?), Some(count(replicas, "replicas")?));
        let name = PartTopic::is_name(name).then(|| name.to_owned())?;
        Some(PartTopic { name, location: location.clone(), partitions, replication, assignment: Vec::new(), settings })
    };
    let topics: Vec<PartTopic> = entries.iter().filter_map(topic).collect();
    if topics.len() < entries.len() {
        let message =
            Message::new(location.clone(), format!("an entry of {CREATE_TOPICS} is not understood, and is left out"));
        remarks.warnings.push(message.help("write each topic as NAME:PARTITIONS:REPLICAS, with commas between them"));
    }
    topics
}
