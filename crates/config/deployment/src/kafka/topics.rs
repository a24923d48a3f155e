//! Merges the descriptions of each topic, and completes them with the brokers' defaults.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use plan::limits::TOPIC_NAME_LENGTH;
use plan::{OFFSETS_TOPIC, Scope, TRANSACTIONS_TOPIC};

use super::{Node, Part, PartTopic, Topic};
use crate::{Message, Origin, Settings, Sourced};

/// The name of the topic that is assumed if no file names one.
const ASSUMED_TOPIC: &str = "any-topic";

/// Returns each topic once, in the order of first mention. A later description overrides an earlier one.
pub(super) fn merge(described: Vec<PartTopic>, warnings: &mut Vec<Message>) -> Result<Vec<PartTopic>, Message> {
    let (mut topics, mut indexes) = (Vec::<PartTopic>::new(), BTreeMap::new());
    for topic in described {
        check(&topic)?;
        match indexes.entry(topic.name.clone()) {
            Entry::Occupied(index) => override_with(&mut topics[*index.get()], topic, warnings),
            Entry::Vacant(vacant) => {
                vacant.insert(topics.len());
                topics.push(topic);
            }
        }
    }
    Ok(topics)
}

pub(super) fn is_valid_name(name: &str) -> bool {
    (1..=TOPIC_NAME_LENGTH).contains(&name.len())
        && ![".", ".."].contains(&name)
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c))
}

fn check(topic: &PartTopic) -> Result<(), Message> {
    if !is_valid_name(&topic.name) {
        let help =
            format!("use up to {TOPIC_NAME_LENGTH} letters, digits, `.`, `_` and `-`, and render a template first");
        return Err(Message::new(topic.location.clone(), "Kafka rejects the name of this topic").help(help));
    }
    for (count, noun) in [(&topic.partitions, "partition"), (&topic.replication, "replica")] {
        if let Some(count) = count.as_ref().filter(|count| count.value == 0) {
            let location = count.origin.location().unwrap_or(&topic.location).clone();
            return Err(Message::new(location, format!("the topic `{}` must have at least 1 {noun}", topic.name)));
        }
    }
    Ok(())
}

fn override_with(topic: &mut PartTopic, later: PartTopic, warnings: &mut Vec<Message>) {
    let known_conflicts = warnings.len();
    let counts = [
        (&mut topic.partitions, later.partitions, "partitions"),
        (&mut topic.replication, later.replication, "replicas"),
    ];
    for (count, later_count, noun) in counts {
        match (&count, later_count) {
            (Some(old), Some(new)) if old.value != new.value => {
                let (name, earlier) = (&topic.name, &old.origin);
                let text = format!("`{name}` is simulated with {} {noun}, not {} ({earlier})", new.value, old.value);
                warnings.push(Message::new(later.location.clone(), text));
                topic.assignment.clear();
                *count = Some(new);
            }
            (None, new) => *count = new,
            _ => {}
        }
    }
    if !later.assignment.is_empty() {
        topic.assignment = later.assignment;
    }
    for (name, new) in
        later.settings.entries.iter().filter(|(name, _)| plan::kafka::setting(Scope::Topic, name).is_some())
    {
        let differs = |old: &&Sourced<String>| !old.value.trim().eq_ignore_ascii_case(new.value.trim());
        if let Some(earlier) = topic.settings.get(name).filter(differs).and_then(|old| old.origin.location()) {
            let text = format!("`{}` is simulated with this value of `{name}`, not with that of {earlier}", topic.name);
            let help = "if the files are of different clusters, name only those of one";
            warnings.push(Message::new(new.origin.location().unwrap_or(&later.location).clone(), text).help(help));
        }
    }
    // The topic is listed with the line of the description whose values are simulated.
    if warnings.len() > known_conflicts {
        topic.location = later.location;
    }
    topic.settings.extend(later.settings);
}

/// Returns the described topics with their counts, then those that only clients name, or else an assumed one.
pub(super) fn complete(whole: &Part) -> Vec<Topic> {
    let defaults = |name: &str| {
        let (partitions, replication) = match name {
            OFFSETS_TOPIC => ("offsets.topic.num.partitions", "offsets.topic.replication.factor"),
            TRANSACTIONS_TOPIC => ("transaction.state.log.num.partitions", "transaction.state.log.replication.factor"),
            _ => ("num.partitions", "default.replication.factor"),
        };
        (broker_default(&whole.nodes, partitions), broker_default(&whole.nodes, replication))
    };
    let described = |topic: &PartTopic| {
        let (partitions, replication) = defaults(&topic.name);
        Topic {
            name: topic.name.clone(),
            origin: Origin::Line(topic.location.clone()),
            partitions: topic.partitions.clone().unwrap_or(partitions),
            replication: topic.replication.clone().unwrap_or(replication),
            assignment: topic.assignment.clone(),
            settings: topic.settings.clone(),
        }
    };
    let assumed = |name: &str, reason: &str| {
        let ((partitions, replication), origin) = (defaults(name), Origin::Assumed(reason.to_owned()));
        Topic { name: name.into(), origin, partitions, replication, assignment: vec![], settings: Settings::default() }
    };
    let mut topics: Vec<Topic> = whole.topics.iter().map(described).collect();
    let mut names: BTreeSet<&str> = whole.topics.iter().map(|topic| topic.name.as_str()).collect();
    for name in whole.producers.iter().chain(&whole.consumers).flat_map(|client| &client.topics) {
        if is_valid_name(name) && names.insert(name) {
            topics.push(assumed(name, "a client names it, and no file declares it"));
        }
    }
    if names.iter().all(|name| [OFFSETS_TOPIC, TRANSACTIONS_TOPIC].contains(name)) {
        topics.push(assumed(ASSUMED_TOPIC, "no file declares a topic"));
    }
    topics
}

/// The lowest value of a count among the brokers, any of which may create a topic. The site changes that setting.
fn broker_default(nodes: &[Node], name: &str) -> Sourced<u32> {
    let of_kafka = plan::kafka::setting(Scope::Broker, name).map(|it| it.default.value().to_string());
    let of_kafka = Sourced::default_of(of_kafka.unwrap_or_default(), "Kafka");
    let of_broker = |node: &Node| {
        let count = node.settings.get(name).unwrap_or(&of_kafka).clone().map(|text| text.parse().unwrap_or(1));
        count.with_site(node.settings.site_of(name))
    };
    let counts = nodes.iter().filter(|node| node.role.is_broker()).map(of_broker);
    counts.min_by_key(|count| count.value).expect("a cluster has a broker")
}
