//! Reads the declared destinations, the virtual topics and the policies.

use super::values::Values;
use super::xml::{Attribute, Element};
use crate::activemq::{Name, Part, PolicyMap, Setting, matches};
use crate::{Message, Sourced};

/// Each destination is compared with each policy.
const MAX_POLICIES: usize = 1000;
const MAX_DESTINATIONS: usize = 5000;
/// The name and the prefix of the virtual topic that a broker has by default.
const VIRTUAL_TOPICS: &str = "VirtualTopic.>";
const CONSUMER_PREFIX: &str = "Consumer.*.";

pub(super) fn read(broker: &Element, part: &mut Part, values: &mut Values<'_>) -> Result<(), Message> {
    for (kind, is_topic) in [("queue", false), ("topic", true)] {
        for element in broker.select(&["destinations", kind]) {
            // `name` only names the bean.
            let Some(attribute) = element.attribute("physicalName") else {
                let text = format!("a `{kind}` without physicalName declares nothing");
                values.no_effect(&element.location, kind, text, "write physicalName=\"NAME\"");
                continue;
            };
            part.destinations.extend(names(attribute, is_topic).map(|name| (name, element.location.clone())));
        }
    }
    let entries = broker.select(&["destinationPolicy", "policyMap", "policyEntries", "policyEntry"]);
    let patterns = entries.iter().flat_map(|entry| patterns(entry)).count();
    let virtual_topics = broker.select(&["destinationInterceptors", "*", "virtualDestinations", "virtualTopic"]);
    if part.destinations.len() > MAX_DESTINATIONS || patterns + virtual_topics.len() > MAX_POLICIES {
        let text = format!("the broker has more than {MAX_DESTINATIONS} destinations or {MAX_POLICIES} policies");
        return Err(Message::new(broker.location.clone(), text).help("assess a copy with one of each kind"));
    }
    read_virtual_topics(broker, &virtual_topics, part, values)?;
    let mut map = PolicyMap::default();
    for entry in broker.select(&["destinationPolicy", "policyMap", "defaultEntry", "policyEntry"]) {
        map.default = settings(entry, values)?;
        let everything = [false, true].map(|is_topic| Name { is_topic, text: ">".into() });
        part.destinations.extend(everything.map(|name| (name, entry.location.clone())));
    }
    for entry in entries {
        read_policy(entry, &mut map, part, values)?;
    }
    part.policies.push(map);
    Ok(())
}

/// The names in an attribute, which are separated by commas and may end with options.
fn names(attribute: &Attribute, is_topic: bool) -> impl Iterator<Item = Name> {
    let list = attribute.value.split('?').next().unwrap_or_default();
    list.split(',').map(str::trim).filter(|it| !it.is_empty()).map(move |it| Name { is_topic, text: it.to_owned() })
}

fn patterns(entry: &Element) -> impl Iterator<Item = Name> {
    let of_kind = |kind, is_topic| entry.attribute(kind).into_iter().flat_map(move |it| names(it, is_topic));
    of_kind("queue", false).chain(of_kind("topic", true))
}

/// Adds the queues into which virtual topics copy their messages.
fn read_virtual_topics(
    broker: &Element,
    elements: &[&Element],
    part: &mut Part,
    values: &mut Values<'_>,
) -> Result<(), Message> {
    let mut rules = Vec::new();
    for element in elements {
        let value = |name, default: &'static str| element.attribute(name).map_or(default, |it| it.value.as_str());
        rules.push((
            value("name", ">"),
            value("prefix", CONSUMER_PREFIX),
            value("postfix", ""),
            Some(&element.location),
        ));
    }
    if broker.select(&["destinationInterceptors"]).is_empty()
        && values.switch(broker, "useVirtualTopics", false)?.is_none()
    {
        rules.push((VIRTUAL_TOPICS, CONSUMER_PREFIX, "", None));
    }
    let declared = part.destinations.clone();
    for (topic, location) in declared.iter().filter(|(name, _)| name.is_topic) {
        let Some((_, prefix, postfix, _)) = rules.iter().find(|(name, ..)| matches(name, &topic.text)) else {
            continue;
        };
        let queues = format!("{prefix}{}{postfix}", topic.text);
        if !declared.iter().any(|(queue, _)| !queue.is_topic && matches(&queues, &queue.text)) {
            let text =
                format!("no queue {queues} is declared, so a consumer misses what is sent before it first connects");
            values.warnings.push(Message::new(location.clone(), text).help("declare the queue of each consumer"));
        }
    }
    for (name, prefix, postfix, location) in rules {
        let queues = Name { is_topic: false, text: format!("{prefix}{name}{postfix}") };
        part.destinations.extend(location.map(|location| (queues, location.clone())));
    }
    Ok(())
}

fn read_policy(entry: &Element, map: &mut PolicyMap, part: &mut Part, values: &mut Values<'_>) -> Result<(), Message> {
    let location = &entry.location;
    match ["queue", "topic", "tempQueue", "tempTopic"].map(|name| entry.attribute(name).is_some()) {
        [true, true, ..] => {
            values.warn(location, "ActiveMQ applies this policy to only one of its queue and its topic")
        }
        [false, false, false, false] => {
            values.no_effect(
                location,
                "policyEntry",
                "this `policyEntry` names no destination",
                "write queue=\">\" or topic=\">\"",
            );
        }
        _ => {}
    }
    let settings = settings(entry, values)?;
    for name in patterns(entry) {
        if name.text.split('.').any(|segment| segment.len() > 1 && segment.contains(['*', '>'])) {
            let text = format!("`{}` has no wildcard, because a wildcard is a whole segment of a name", name.text);
            values.no_effect(location, &name.text, text, "write PREFIX.> or PREFIX.*");
            continue;
        }
        if map.entries.contains_key(&name) {
            let text = format!("{} has several policies, of which ActiveMQ applies any one", name.text);
            values.warnings.push(Message::new(location.clone(), text).help("merge them; all are simulated together"));
        }
        map.entries.entry(name.clone()).or_default().extend(settings.iter().cloned());
        part.destinations.push((name, location.clone()));
    }
    let only_for = [("pendingMessageLimitStrategy", "topic", "queue"), ("pendingQueuePolicy", "queue", "topic")];
    for (name, own, other) in only_for {
        let is_misplaced = entry.attribute(other).is_some() && entry.attribute(own).is_none();
        for element in entry.select(&[name]).into_iter().filter(|_| is_misplaced) {
            values.no_effect(&element.location, name, format!("`{name}` applies only to a {own}"), "remove it");
        }
    }
    Ok(())
}

fn settings(entry: &Element, values: &mut Values<'_>) -> Result<Vec<Sourced<Setting>>, Message> {
    let mut settings = Vec::new();
    if let Some((bytes, attribute)) = values.size(entry, "memoryLimit")? {
        settings.push(values.of_attribute(Setting::MemoryLimit(bytes), attribute, "1 gb"));
    }
    if let Some(attribute) = values.switch(entry, "producerFlowControl", false)? {
        settings.push(values.of_attribute(Setting::NoFlowControl, attribute, "true"));
    }
    for strategy in entry.select(&["deadLetterStrategy", "*"]) {
        if strategy.name == "discarding" {
            settings.push(values.of_element(Setting::DiscardsDeadLetters, strategy, "sharedDeadLetterStrategy"));
        }
        if let Some(attribute) = values.switch(strategy, "processExpired", false)? {
            settings.push(values.of_attribute(Setting::DiscardsExpired, attribute, "true"));
        }
        if let Some((millis @ 1.., attribute)) = values.number(strategy, "expiration")? {
            let text = format!("dead letters expire after {} s, which is not simulated", millis.div_ceil(1000));
            values.warn(&attribute.location, text);
        }
    }
    if entry.attribute("topic").is_none() {
        for cursor in entry.select(&["pendingQueuePolicy", "vmQueueCursor"]) {
            settings.push(values.of_element(Setting::MemoryCursor, cursor, "storeCursor"));
        }
    }
    if entry.attribute("queue").is_none() {
        for strategy in entry.select(&["pendingMessageLimitStrategy", "constantPendingMessageLimitStrategy"]) {
            let Some((count, attribute)) = values.number(strategy, "limit")? else { continue };
            settings.push(values.of_attribute(Setting::PendingLimit(count), attribute, "-1"));
        }
    }
    Ok(settings)
}
