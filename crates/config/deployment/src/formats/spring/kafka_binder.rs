//! Describes the bindings of Spring Cloud Stream's Kafka binder, following `KafkaMessageChannelBinder`.

use plan::Scope;

use super::bindings::{Binding, ROOT};
use super::clients::{apply_container, client, members, topics};
use super::kafka_topics;
use super::settings::{GROUP_ID, Keys, TRANSACTIONAL_ID};
use crate::Message;
use crate::formats::application::environment::Environment;
use crate::kafka::{Client, Part};
use crate::reader::Reader;

pub(super) const BINDER: &str = "spring.cloud.stream.kafka.binder";
/// Stands for the name of a binding that only the code has.
const UNKNOWN_BINDING: &str = "BINDING";

/// The keys of a binding that stand for a producer's setting.
const PRODUCER_KEYS: [(&str, &str); 3] =
    [("batch-timeout", "linger.ms"), ("buffer-size", "batch.size"), ("compression-type", "compression.type")];

/// Adds a client for each binding to Kafka, and the topics that it creates. Returns whether there is one.
pub(super) fn read(
    environment: &Environment<'_>,
    bindings: &[Binding<'_, '_>],
    application: &str,
    part: &mut Part,
    reader: &mut Reader<'_>,
) -> Result<bool, Message> {
    for binding in bindings.iter().filter(|binding| binding.binder_type == "kafka") {
        add(binding, part, reader)?;
    }
    // Without bindings in the file, the application's functions have bindings with default names.
    if let Some(entry) = environment.below(BINDER).next().filter(|_| *part == Part::default()) {
        for is_input in [false, true] {
            let (name, client) = (UNKNOWN_BINDING, application.to_owned());
            let common = Binding::common_keys(environment, name, entry);
            add(&Binding { name, client, binder_type: "kafka", binder: None, is_input, common }, part, reader)?;
        }
    }
    Ok(*part != Part::default())
}

fn add(binding: &Binding<'_, '_>, part: &mut Part, reader: &mut Reader<'_>) -> Result<(), Message> {
    let mut client = if binding.is_input { consumer(binding, reader)? } else { producer(binding, reader)? };
    let fallback = if binding.name == UNKNOWN_BINDING { "any-topic" } else { binding.name };
    if binding.extended().flag("destination-is-pattern", false).is_ok_and(|is_pattern| !is_pattern.value) {
        client.topics = topics(binding.common.environment, &binding.common.key("destination"), reader);
        match kafka_topics::created(binding, &client.topics, fallback, reader) {
            Ok(topics) => part.created_topics.extend(topics),
            Err(error) => {
                let text = format!("{}, so the topic is simulated with the brokers' defaults", error.text);
                reader.warnings.push(Message { text, ..error });
            }
        }
    }
    if binding.is_input { &mut part.consumers } else { &mut part.producers }.push(client);
    Ok(())
}

/// The keys that all bindings of the binder share.
fn binder_keys<'a, 'b>(binding: &Binding<'a, 'b>, scope: Scope) -> Keys<'a, 'b> {
    let (mut keys, binders) = (Keys::new(binding.common.environment, scope), binding.of_binder(BINDER).prefixes);
    binders.iter().rev().for_each(|binder| keys.add_shared_map(&format!("{binder}.configuration")));
    binders.iter().rev().for_each(|binder| keys.add_map(&format!("{binder}.{}-properties", scope.name())));
    keys
}

/// The client with the binder's keys, and then the maps below `prefixes` in falling precedence.
fn configured(
    binding: &Binding<'_, '_>,
    mut keys: Keys<'_, '_>,
    prefixes: &[String],
    reader: &mut Reader<'_>,
) -> Result<Client, Message> {
    prefixes.iter().rev().for_each(|prefix| keys.add_map(&format!("{prefix}.configuration")));
    let (mut settings, declaration) = (keys.translate(reader)?, binding.common.declaration);
    let own_map = match binding.name {
        UNKNOWN_BINDING if !prefixes[0].contains(".transaction.") => format!("{BINDER}.{}-properties", binding.side()),
        _ => format!("{}.configuration", prefixes[0]),
    };
    settings.site = Some(binding.common.environment.site_below(&own_map, declaration));
    Ok(client(&binding.client, declaration, settings))
}

fn producer(binding: &Binding<'_, '_>, reader: &mut Reader<'_>) -> Result<Client, Message> {
    let (environment, binder, extended) = (binding.common.environment, binding.of_binder(BINDER), binding.extended());
    let mut keys = binder_keys(binding, Scope::Producer);
    // With transactions, all bindings share one producer, and their own producer settings are ignored.
    let mut client = if binder.entry("transaction.transaction-id-prefix").is_some() {
        let prefixes: Vec<String> = binder.prefixes.iter().map(|it| format!("{it}.transaction.producer")).collect();
        let mut client = configured(binding, keys, &prefixes, reader)?;
        client.settings.insert(TRANSACTIONAL_ID, binder.default(binding.client.clone()));
        client
    } else {
        for (key, name) in PRODUCER_KEYS {
            extended.entry(key).into_iter().for_each(|entry| keys.add_fallback(entry, name));
        }
        configured(binding, keys, &extended.prefixes, reader)?
    };
    // The default is `all` only from version 5.0.2, and no key gives the version.
    let acks = environment.value(&binder.key("required-acks"))?.unwrap_or_else(|| binder.default("1".to_owned()));
    client.settings.entries.entry("acks".to_owned()).or_insert(acks);
    Ok(client)
}

fn consumer(binding: &Binding<'_, '_>, reader: &mut Reader<'_>) -> Result<Client, Message> {
    let (common, extended) = (&binding.common, binding.extended());
    let (environment, location) = (common.environment, &common.declaration.location);
    let mut client = configured(binding, binder_keys(binding, Scope::Consumer), &extended.prefixes, reader)?;
    let (settings, group) = (&mut client.settings, common.entry("group"));
    let reset = common.default(if group.is_some() { "earliest" } else { "latest" }.to_owned());
    settings.entries.entry("auto.offset.reset".to_owned()).or_insert(reset);
    if let Some(start) = environment.value(&extended.key("start-offset"))? {
        settings.insert("auto.offset.reset", start.map(|start| start.to_ascii_lowercase()));
    }
    match group.map(|group| environment.resolve(group)) {
        Some(Ok(group)) => settings.insert(GROUP_ID, group),
        None if settings.get(GROUP_ID).is_none() => {
            let text = "a binding without `group` has no offsets after a restart, which is not simulated";
            reader.warnings.push(Message::new(location.clone(), text));
        }
        _ => {}
    }
    apply_container(environment.value(&extended.key("ack-mode"))?, settings, reader);
    if extended.entry("enable-dlq").is_none_or(|entry| entry.value == "false") {
        let text = "a binding skips a record whose processing keeps failing, which is not simulated";
        let help = format!("to keep such records, set `enable-dlq` for the binding below `{ROOT}.kafka`");
        reader.warnings.push(Message::new(location.clone(), text).help(help));
    }
    client.members = members(environment, &common.key("consumer.concurrency"))?;
    Ok(client)
}
