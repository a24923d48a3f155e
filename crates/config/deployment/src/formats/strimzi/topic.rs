//! Reads `KafkaTopic` resources.

use std::collections::BTreeMap;

use plan::Scope;

use super::resource::Resource;
use crate::formats::kubernetes_values::{self, instruction, quote};
use crate::kafka::PartTopic;
use crate::reader::Reader;
use crate::{Location, Message};

/// Reads the topics of one cluster.
pub(super) fn read_all(
    resources: &[&Resource],
    kafka: Option<&Resource>,
    reader: &mut Reader<'_>,
) -> Result<Vec<PartTopic>, Message> {
    let lacks_operator = |kafka: &&Resource| kafka.find(&["spec", "entityOperator", "topicOperator"]).is_none();
    if let Some(kafka) = kafka.filter(lacks_operator).filter(|_| !resources.is_empty()) {
        let text =
            format!("{} has no Topic Operator, so a standalone one is assumed to apply its topics", kafka.title());
        let help = "if there is none, add `topicOperator: {}` below `spec.entityOperator`";
        reader.warnings.push(Message::new(kafka.location.clone(), text).help(help));
    }
    let (mut topics, mut owners) = (Vec::new(), BTreeMap::<String, Location>::new());
    for resource in resources {
        let topic = read(resource, reader)?;
        // The operator obeys the oldest resource of a topic, which is taken to be the first.
        if let Some(owner) = owners.get(&topic.name) {
            let text = format!("{} has no effect, because {owner} manages the same topic", resource.title());
            reader.ineffective.push(
                Message::new(topic.location, text)
                    .about(resource.name.escape_debug())
                    .help("remove one of the two resources"),
            );
        } else {
            owners.insert(topic.name.clone(), topic.location.clone());
            topics.push(topic);
        }
    }
    Ok(topics)
}

fn read(topic: &Resource, reader: &mut Reader<'_>) -> Result<PartTopic, Message> {
    topic.report_duplicates(&["spec", "config"], &mut reader.ineffective);
    report_unknown_keys(topic, &mut reader.ineffective)?;
    for (annotation, value) in [("strimzi.io/managed", "false"), ("strimzi.io/pause-reconciliation", "true")] {
        if topic.annotation(annotation)? == Some(value) {
            let text = format!("the operator does not apply {}, because of `{annotation}`", topic.title());
            let help =
                "the topic is simulated as written; add the output of `kafka-topics --describe` for its real state";
            reader.warnings.push(Message::new(topic.location.clone(), text).help(help));
        }
    }
    let count = |key| topic.document.get("spec").map_or(Ok(None), |spec| topic.syntax.count_in(spec, key));
    let name = topic.find(&["spec", "topicName"]).map(kubernetes_values::text).transpose()?;
    let settings = match topic.find(&["spec", "config"]) {
        Some(config) => topic.syntax.settings(config, Scope::Topic)?,
        None => {
            let site = instruction(&topic.location, "add `{name}: {value}` to `spec.config`");
            topic.syntax.no_settings(&topic.document, &["spec", "config"], site)
        }
    };
    Ok(PartTopic {
        name: name.unwrap_or(&topic.name).to_owned(),
        location: topic.location.clone(),
        partitions: count("partitions")?,
        replication: count("replicas")?,
        assignment: Vec::new(),
        settings,
    })
}

/// The API server drops or rejects the keys that the resource's schema lacks.
fn report_unknown_keys(topic: &Resource, ineffective: &mut Vec<Message>) -> Result<(), Message> {
    let Some(spec) = topic.find(&["spec"]) else { return Ok(()) };
    spec.node.text().map(|_| kubernetes_values::text(spec)).transpose()?;
    for entry in spec.node.entries() {
        let help = match &*entry.key {
            "topicName" | "partitions" | "replicas" | "config" => continue,
            key if key.starts_with("replica") => "write `replicas`",
            _ => "`spec` takes `topicName`, `partitions`, `replicas`, and the topic's settings in `config`",
        };
        let text = format!("{} has no effect in a KafkaTopic", quote(&entry.key));
        ineffective.push(Message::new(entry.location.clone(), text).about(entry.key.escape_debug()).help(help));
    }
    Ok(())
}
