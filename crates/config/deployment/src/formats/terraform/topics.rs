//! Reads the resources that create topics.

use super::settings;
use super::value::Value;
use crate::kafka::PartTopic;
use crate::{Location, Message, Sourced};

/// The arguments of a type of resource.
pub(super) struct Schema {
    name: &'static str,
    partitions: &'static str,
    settings: &'static str,
    is_confluent_cloud: bool,
}

/// The arguments of a type of resource, if it is a topic.
pub(super) fn schema(kind: &str) -> Option<Schema> {
    let (name, partitions, settings) = match kind {
        "kafka_topic" => ("name", "partitions", "config"),
        "aws_msk_topic" => ("name", "partition_count", "configs"),
        "confluent_kafka_topic" => ("topic_name", "partitions_count", "config"),
        _ => return None,
    };
    Some(Schema { name, partitions, settings, is_confluent_cloud: kind == "confluent_kafka_topic" })
}

impl Schema {
    pub fn read(&self, instance: &Value, at: &Location) -> Result<PartTopic, Message> {
        let count = |name| -> Result<_, Message> {
            // -1 asks for the brokers' default.
            let value = instance.argument(name)?.filter(|value| !value.to_number(at).is_ok_and(|it| it == -1.0));
            value.map(|value| Ok(value.source(value.to_count(value.location(at))?, at))).transpose()
        };
        let mut topic = PartTopic {
            name: instance.required(self.name, at)?.text(at)?.to_string(),
            location: at.clone(),
            partitions: count(self.partitions)?,
            replication: count("replication_factor")?,
            assignment: Vec::new(),
            settings: settings::from_map(instance, self.settings, at)?,
        };
        if self.is_confluent_cloud {
            let owner = "Confluent Cloud";
            topic.partitions.get_or_insert(Sourced::default_of(6, owner));
            topic.replication = Some(Sourced::default_of(3, owner));
            let minimum = topic.settings.entries.entry("min.insync.replicas".to_owned());
            minimum.or_insert(Sourced::default_of("2".to_owned(), owner));
        }
        Ok(topic)
    }
}
