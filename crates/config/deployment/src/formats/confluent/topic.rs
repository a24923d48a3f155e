//! Reads `KafkaTopic` resources, and finds their clusters.

use plan::Scope;

use super::GROUP;
use crate::Message;
use crate::formats::kubernetes::objects::{Object, Objects, entries_at, text_at};
use crate::formats::kubernetes_values::{self, Syntax, instruction, quote};
use crate::kafka::PartTopic;
use crate::reader::Reader;

/// The index of the cluster in which a topic is created. Without any cluster in the files, all topics are of one.
pub(super) fn owner<'a>(
    topic: &Object<'a>,
    kafkas: &[&Object<'a>],
    objects: &Objects<'a>,
) -> Result<Option<usize>, Message> {
    if kafkas.is_empty() {
        return Ok(Some(0));
    }
    let reference = |object: &Object<'a>, key| {
        let namespace = text_at(object.node, &["spec", key, "namespace"]).or(object.namespace);
        text_at(object.node, &["spec", key, "name"]).map(|name| (name, namespace))
    };
    let class = reference(topic, "kafkaRestClassRef")
        .map(|(name, namespace)| objects.get(GROUP, "KafkaRestClass", name, namespace));
    let source = class.transpose()?.flatten().unwrap_or(topic);
    let (name, namespace) =
        match (text_at(source.node, &["spec", "kafkaRest", "endpoint"]), reference(source, "kafkaClusterRef")) {
            (Some(endpoint), _) => {
                let mut labels = endpoint
                    .rsplit("//")
                    .next()
                    .unwrap_or(endpoint)
                    .split([':', '/'])
                    .take(1)
                    .flat_map(|it| it.split('.'));
                (labels.next(), labels.next().or(source.namespace))
            }
            (None, Some((name, namespace))) => (Some(name), namespace),
            // The operator finds the cluster of the namespace.
            (None, None) => (None, source.namespace),
        };
    let mut found = (0..kafkas.len())
        .filter(|it| name.is_none_or(|name| name == kafkas[*it].name) && kafkas[*it].may_be_in(namespace));
    Ok(found.next().filter(|_| found.next().is_none()))
}

pub(super) fn read(topic: &Object<'_>, reader: &mut Reader<'_>) -> Result<PartTopic, Message> {
    for entry in entries_at(topic.node, &["spec"]) {
        let help = match &*entry.key {
            "partitions" => "write `partitionCount`",
            "replicationFactor" => "write `replicas`",
            "config" => "write `configs`",
            "topicName" => "write `name`",
            _ => continue,
        };
        let text = format!("{} has no effect in a KafkaTopic of Confluent", quote(&entry.key));
        reader.ineffective.push(Message::new(entry.location.clone(), text).about(entry.key.escape_debug()).help(help));
    }
    let count = |key: &str| topic.node.get("spec").map_or(Ok(None), |spec| Syntax::Yaml.count_in(spec, key));
    let settings = match topic.find(&["spec", "configs"]) {
        Some(configs) => Syntax::QuotedYaml.settings(configs, Scope::Topic)?,
        None => {
            let site = instruction(&topic.location, "add `{name}: \"{value}\"` to `spec.configs`");
            Syntax::QuotedYaml.no_settings(topic.node, &["spec", "configs"], site)
        }
    };
    let name =
        topic.find(&["spec", "name"]).or(topic.find(&["metadata", "name"])).map(kubernetes_values::text).transpose()?;
    Ok(PartTopic {
        name: name.unwrap_or_default().to_owned(),
        location: topic.location.clone(),
        partitions: count("partitionCount")?,
        replication: count("replicas")?,
        assignment: Vec::new(),
        settings,
    })
}
