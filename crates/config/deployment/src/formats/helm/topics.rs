//! Reads the topics that the chart's provisioning job creates.

use std::collections::BTreeSet;

use plan::Scope;

use super::values::Values;
use crate::Message;
use crate::formats::kubernetes_values::{self, Syntax, find, instruction, quote};
use crate::kafka::PartTopic;
use crate::syntax::yaml::Node;

pub(super) fn read(values: &Values, ineffective: &mut Vec<Message>) -> Result<Vec<PartTopic>, Message> {
    let Some(list) = values.find(&["provisioning", "topics"]) else { return Ok(Vec::new()) };
    if !values.is_on(&["provisioning", "enabled"], false)? {
        let message = Message::new(list.location.clone(), "these topics are not created, because provisioning is off")
            .about("these-topics-are-not-created-because");
        ineffective.push(message.help(format!("set `{}` to true", values.name(&["provisioning", "enabled"]))));
        return Ok(Vec::new());
    }
    if list.node.items().is_empty() {
        return Err(Message::new(list.location.clone(), "`topics` must be a list, in which each item has a `name`"));
    }
    let (mut topics, mut names) = (Vec::new(), BTreeSet::new());
    for item in list.node.items() {
        let topic = read_topic(values, item, ineffective)?;
        if names.insert(topic.name.clone()) {
            topics.push(topic);
        } else {
            let text = format!("this item has no effect, because an earlier one creates {}", quote(&topic.name));
            ineffective.push(
                Message::new(topic.location, text).about(topic.name.escape_debug()).help("remove one of the two items"),
            );
        }
    }
    Ok(topics)
}

fn read_topic(values: &Values, item: &Node, ineffective: &mut Vec<Message>) -> Result<PartTopic, Message> {
    let name = find(item, &["name"]).ok_or_else(|| Message::new(item.location.clone(), "this topic has no `name`"))?;
    for entry in item.entries() {
        let help = match &*entry.key {
            "name" | "partitions" | "replicationFactor" | "config" => continue,
            key if key.starts_with("replica") => "write `replicationFactor`",
            _ => "a topic takes `name`, `partitions`, `replicationFactor`, and its settings in `config`",
        };
        let text = format!("{} has no effect in a provisioned topic", quote(&entry.key));
        ineffective.push(Message::new(entry.location.clone(), text).about(entry.key.escape_debug()).help(help));
    }
    // The job always passes both counts, so the brokers' defaults never apply.
    let count = |key, common_key| match Syntax::Yaml.count_in(item, key)? {
        Some(count) => Ok(count),
        None => values.count(&["provisioning", common_key], 1),
    };
    let settings = match find(item, &["config"]) {
        Some(config) => Syntax::QuotedYaml.settings(config, Scope::Topic)?,
        None => {
            let site = instruction(&name.location, "add `{name}: \"{value}\"` to the topic's `config`");
            Syntax::QuotedYaml.no_settings(item, &["config"], site)
        }
    };
    Ok(PartTopic {
        name: kubernetes_values::text(name)?.to_owned(),
        location: name.location.clone(),
        partitions: Some(count("partitions", "numPartitions")?),
        replication: Some(count("replicationFactor", "replicationFactor")?),
        assignment: Vec::new(),
        settings,
    })
}
