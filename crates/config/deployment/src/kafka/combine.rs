//! Combines the parts of a Kafka cluster, and fills in what they leave open.

use std::collections::BTreeMap;

use super::validation::Validator;
use super::{Cluster, Part, created_topics, nodes, topics, version};
use crate::part::Remarks;
use crate::{Message, Settings};

/// Combines at least one part. Where parts disagree, the later one wins.
pub(crate) fn combine(parts: Vec<Part>, remarks: &mut Remarks<'_>) -> Result<Cluster, Message> {
    let mut whole = merge(parts);
    created_topics::add(&mut whole);
    whole.topics = topics::merge(std::mem::take(&mut whole.topics), remarks.warnings)?;
    nodes::complete(&mut whole, remarks)?;
    let version = version::resolve(&mut whole)?;

    let mut validator = Validator::new(remarks.first_location.clone());
    for node in &mut whole.nodes {
        validator.validate_node(node)?;
    }
    for topic in &mut whole.topics {
        validator.validate_topic(topic)?;
    }
    for producer in &mut whole.producers {
        validator.validate_client(producer, plan::Scope::Producer)?;
    }
    for consumer in &mut whole.consumers {
        validator.validate_client(consumer, plan::Scope::Consumer)?;
    }
    validator.report(remarks);

    let topics = topics::complete(&whole);
    Ok(Cluster {
        version,
        nodes: whole.nodes,
        topics,
        producers: whole.producers,
        consumers: whole.consumers,
        platform: whole.platform,
    })
}

fn merge(parts: Vec<Part>) -> Part {
    let mut whole = Part::default();
    for part in parts {
        whole.version = part.version.or(whole.version);
        whole.platform = part.platform.or(whole.platform);
        whole.nodes.extend(part.nodes);
        whole.may_have_more_brokers |= part.may_have_more_brokers;
        whole.dynamic_settings.extend(part.dynamic_settings);
        merge_by_id(&mut whole.broker_settings, part.broker_settings);
        whole.topics.extend(part.topics);
        whole.created_topics.extend(part.created_topics);
        whole.producers.extend(part.producers);
        whole.consumers.extend(part.consumers);
    }
    whole
}

fn merge_by_id(earlier: &mut BTreeMap<u32, Settings>, later: BTreeMap<u32, Settings>) {
    for (id, settings) in later {
        earlier.entry(id).or_default().extend(settings);
    }
}
