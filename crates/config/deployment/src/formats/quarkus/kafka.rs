//! Describes a channel of SmallRye's Kafka connector, following `ReactiveKafkaProducer` and `ReactiveKafkaConsumer`.

use plan::{ClientLibrary, Scope};

use super::channels::Channel;
use crate::formats::application::document::{Entry, Position};
use crate::formats::application::section::Section;
use crate::kafka::{Client, Part};
use crate::reader::Reader;
use crate::{Message, Settings, Sourced};

const AUTO_COMMIT: &str = "enable.auto.commit";
const GROUP_ID: &str = "group.id";
const TRANSACTIONAL_ID: &str = "transactional.id";
/// The prefix of the settings of all Kafka clients.
const GLOBAL: &str = "kafka";
/// The first parts of the attributes that belong to the connector or to a serializer. Any with `-` does so too.
const OWN_ATTRIBUTES: [&str; 21] = [
    "apicurio",
    "batch",
    "broadcast",
    "checkpoint",
    "concurrency",
    "connector",
    "enabled",
    "key",
    "merge",
    "ordered",
    "partition",
    "partitions",
    "pattern",
    "reply",
    "requests",
    "retry",
    "schema",
    "specific",
    "topic",
    "topics",
    "waitForWriteCompletion",
];

pub(super) fn add(
    channel: &Channel<'_, '_>,
    application: &str,
    part: &mut Part,
    reader: &mut Reader<'_>,
) -> Result<(), Message> {
    let attributes = &channel.attributes;
    let mut client = Client {
        name: channel.client.clone(),
        origin: attributes.origin(),
        library: Sourced::default_of(ClientLibrary::Java, "Quarkus"),
        topics: topics(channel, reader)?,
        settings: settings(channel, reader)?,
        members: None,
    };
    let mut default = |name: &str, value: &str| {
        let value = attributes.default(value.to_owned()).with_site(Some(attributes.set(&[(name, "{value}")])));
        client.settings.entries.entry(name.to_owned()).or_insert(value);
    };
    default("reconnect.backoff.max.ms", "10000");
    if !channel.is_incoming {
        default("acks", "1");
        if let Some(entry) = attributes.entry("waitForWriteCompletion").filter(|entry| entry.value == "false") {
            let text = "a message is acknowledged before Kafka has stored its record, which is not simulated";
            reader.warnings.push(Message::new(entry.location.clone(), text).ignoring("waitForWriteCompletion"));
        }
        part.producers.push(client);
        return Ok(());
    }
    default(AUTO_COMMIT, "false");
    default(GROUP_ID, application);
    apply_strategies(attributes, &mut client.settings, reader)?;
    client.members = attributes.count("concurrency", 1)?.or(attributes.count("partitions", 1)?);
    part.consumers.push(client);
    Ok(())
}

/// The topics of a channel; empty for all.
fn topics(channel: &Channel<'_, '_>, reader: &mut Reader<'_>) -> Result<Vec<String>, Message> {
    let attributes = &channel.attributes;
    let Some(name) = channel.name else { return Ok(Vec::new()) };
    if attributes.flag("pattern", false)?.value {
        return Ok(Vec::new());
    }
    let key =
        attributes.key(if channel.is_incoming && attributes.entry("topic").is_none() { "topics" } else { "topic" });
    Ok(match attributes.environment.list(&key) {
        Ok(topics) if topics.is_empty() => vec![name.to_owned()],
        Ok(topics) => topics,
        Err(error) => {
            reader.warnings.push(Message { text: format!("{}, so all topics are assumed", error.text), ..error });
            Vec::new()
        }
    })
}

/// The settings below `kafka`, then those of the connector, then those of the channel.
fn settings(channel: &Channel<'_, '_>, reader: &mut Reader<'_>) -> Result<Settings, Message> {
    let (attributes, environment) = (&channel.attributes, channel.attributes.environment);
    let scope = if channel.is_incoming { Scope::Consumer } else { Scope::Producer };
    let own_keys: &[&str] = if channel.is_incoming { &[GROUP_ID, AUTO_COMMIT] } else { &[TRANSACTIONAL_ID] };
    let is_simulated = |name: &str| plan::kafka::setting(scope, name).is_some() || own_keys.contains(&name);
    let mut entries = std::collections::BTreeMap::<String, &Entry>::new();
    for prefix in [GLOBAL].into_iter().chain(attributes.prefixes.iter().rev().map(String::as_str)) {
        for entry in environment.below(prefix) {
            let (written, dotted) = (entry.key_after(prefix), entry.key_after(prefix).replace(['-', '_'], "."));
            // Quarkus turns `-` into `.` only below `kafka`.
            let name = if prefix == GLOBAL { dotted.to_ascii_lowercase() } else { written.replace('_', ".") };
            let is_own = name.contains('-') || OWN_ATTRIBUTES.contains(&name.split('.').next().unwrap_or_default());
            // The shared prefixes also have the settings of the other kind of client.
            let is_of_channel = channel.name.is_some() && prefix == attributes.prefixes[0];
            if is_simulated(&name) || (is_of_channel && !is_own && name != "type") {
                entries.insert(name, entry);
            } else if is_simulated(&dotted) {
                let text = format!("`{written}` has no effect, because the connector passes it on under this name");
                reader
                    .ineffective
                    .push(Message::new(entry.location.clone(), text).about(written).help(format!("write `{dotted}`")));
            }
        }
    }
    let site = environment.site_below(&attributes.prefixes[0], attributes.declaration);
    let mut settings = Settings { site: Some(site), ..Settings::default() };
    for (name, entry) in entries {
        if matches!(&entry.position, Position::InMap { key, .. } if key.contains('.')) && is_simulated(&name) {
            let text = "this key is simulated, but Quarkus may not apply it, because it quotes a YAML key with dots";
            let help = "write each part of the name as a map of its own";
            reader.warnings.push(Message::new(entry.location.clone(), text).help(help));
        }
        if name == GROUP_ID && entry.value.contains("quarkus.uuid") {
            let text = "the group is new after each restart and has no offsets, which is not simulated";
            reader.warnings.push(Message::new(entry.location.clone(), text));
        }
        match environment.resolve(entry) {
            Ok(value) => settings.insert(name, value),
            // The name of a group or of a transaction changes no result.
            Err(_) if name == GROUP_ID || name == TRANSACTIONAL_ID => {
                let reason = "the name has a placeholder without a value";
                settings.insert(name, Sourced::assumed("unresolved".to_owned(), reason));
            }
            Err(error) if is_simulated(&name) => return Err(error),
            Err(_) => {}
        }
    }
    Ok(settings)
}

/// Reports the strategies that are not simulated. The default ones commit what was processed, and stop at a failure.
fn apply_strategies(
    attributes: &Section<'_, '_>,
    settings: &mut Settings,
    reader: &mut Reader<'_>,
) -> Result<(), Message> {
    let environment = attributes.environment;
    let auto_commit = settings.entries.get_mut(AUTO_COMMIT).filter(|entry| entry.value.eq_ignore_ascii_case("true"));
    let mut warn = |key: &str, text: &str| {
        let warning = attributes.entry(key).map(|entry| Message::new(entry.location.clone(), text));
        reader.warnings.extend(warning.map(|warning| warning.about_setting(key)));
    };
    let strategy = environment.value(&attributes.key("commit-strategy"))?;
    match (strategy.as_ref().map(|strategy| &*strategy.value), auto_commit) {
        (None | Some("throttled" | "latest"), _) => {}
        // Without auto commit, this strategy would never commit.
        (Some("ignore"), Some(auto_commit)) => {
            auto_commit.site = Some(attributes.set(&[(AUTO_COMMIT, "{value}"), ("commit-strategy", "throttled")]));
        }
        (Some(_), _) => warn("commit-strategy", "the channel commits no offsets to Kafka, which is not simulated"),
    }
    match environment.value(&attributes.key("failure-strategy"))?.as_ref().map(|strategy| &*strategy.value) {
        None | Some("fail" | "dead-letter-queue") => {}
        Some("ignore") => {
            warn("failure-strategy", "the channel skips a record whose processing fails, which is not simulated")
        }
        Some(_) => warn("failure-strategy", "this failure strategy is not simulated"),
    }
    for key in ["share-group", "share-group.enabled"] {
        if attributes.flag(key, false)?.value {
            warn(key, "the share group is simulated as a consumer group");
        }
    }
    Ok(())
}
