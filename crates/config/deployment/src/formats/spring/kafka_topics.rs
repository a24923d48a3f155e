//! Describes the topics that Spring Cloud Stream's Kafka binder creates, following `KafkaTopicProvisioner`.

use super::bindings::Binding;
use super::kafka_binder::BINDER;
use crate::kafka::PartTopic;
use crate::reader::Reader;
use crate::{Message, Settings};

/// The topics of a binding. If its destinations are unknown, `fallback` stands for them.
pub(super) fn created(
    binding: &Binding<'_, '_>,
    destinations: &[String],
    fallback: &str,
    reader: &mut Reader<'_>,
) -> Result<Vec<PartTopic>, Message> {
    let (common, binder, extended) = (&binding.common, binding.of_binder(BINDER), binding.extended());
    let environment = common.environment;
    if !binder.flag("auto-create-topics", true)?.value {
        return Ok(Vec::new());
    }
    let mut warn = |key: String, text: &str| {
        let entry = environment.first(&[&key]).filter(|entry| entry.value != "false");
        reader.warnings.extend(entry.map(|entry| Message::new(entry.location.clone(), text)));
    };
    warn(binder.key("auto-alter-topics"), "the binder's changes of a topic that another file declares are not applied");
    for prefix in &extended.prefixes {
        warn(format!("{prefix}.topic.replicas-assignments"), "the topic's assignment of replicas is not read");
    }

    // -1, the default, asks for the brokers' default.
    let range = -1..=i16::MAX.into();
    let replication = extended.number("topic.replication-factor", range.clone())?;
    let replication = replication.or(binder.number("replication-factor", range)?).filter(|count| count.value > 0);
    let needed = if binding.is_input {
        let of_application = common.at(vec![super::bindings::ROOT.to_owned()]).count_or("instance-count", 1, 1)?;
        let instances = common.number("consumer.instance-count", -1..=i32::MAX.into())?.filter(|it| it.value > 0);
        let instances = instances.map_or(of_application, |count| count.map(|count| count as u32));
        let members = common.count_or("consumer.concurrency", 1, 1)?;
        let product = members.value.saturating_mul(instances.value);
        if members.value > 1 { members } else { instances }.map(|_| product).with_site(None)
    } else {
        common.count_or("producer.partition-count", 1, 1)?
    };
    let minimum = binder.count_or("min-partition-count", 0, 1)?;
    let partitions = if needed.value > minimum.value { needed } else { minimum };

    let maps: Vec<String> = extended.prefixes.iter().map(|prefix| format!("{prefix}.topic.properties")).collect();
    let own_map = if destinations.is_empty() { &maps[1] } else { &maps[0] };
    let mut settings =
        Settings { site: Some(environment.site_below(own_map, common.declaration)), ..Settings::default() };
    for map in maps.iter().rev() {
        for entry in environment.below(map) {
            settings.insert(entry.key_after(map), environment.resolve(entry)?);
        }
    }
    let is_described = replication.is_some() || !settings.entries.is_empty();
    let fallback = (destinations.is_empty() && is_described).then_some(fallback);
    let topic = |name: &str| PartTopic {
        name: name.to_owned(),
        location: common.entry("destination").unwrap_or(common.declaration).location.clone(),
        partitions: Some(partitions.clone()),
        replication: replication.clone().map(|count| count.map(|count| count as u32)),
        assignment: Vec::new(),
        settings: settings.clone(),
    };
    Ok(destinations.iter().map(String::as_str).chain(fallback).map(topic).collect())
}
