//! Describes the bindings of Spring Cloud Stream's Kafka binder, following `KafkaMessageChannelBinder`.

use std::collections::BTreeMap;

use scenario::Scope;

use super::clients::{apply_container, client, members, topics};
use super::document::{Entry, relaxed};
use super::environment::Environment;
use super::settings::{GROUP_ID, Keys, TRANSACTIONAL_ID};
use crate::kafka::{Client, Part};
use crate::reader::Reader;
use crate::{Message, Sourced};

const ROOT: &str = "spring.cloud.stream";
const OWNER: &str = "Spring Cloud Stream";
/// The maximum number of bindings of an application. Each repeats the binder's settings.
const MAX_BINDINGS: usize = 200;

/// The keys of a binding that stand for a producer's setting.
const PRODUCER_KEYS: [(&str, &str); 3] = [
    ("producer.batch-timeout", "linger.ms"),
    ("producer.buffer-size", "batch.size"),
    ("producer.compression-type", "compression.type"),
];

/// Adds a client for each binding to Kafka. Returns whether there is one.
pub(super) fn read(
    environment: &Environment<'_>,
    application: &str,
    part: &mut Part,
    reader: &mut Reader<'_>,
) -> Result<bool, Message> {
    let mut bindings: BTreeMap<String, (&str, &Entry)> = BTreeMap::new();
    for prefix in [format!("{ROOT}.bindings"), format!("{ROOT}.kafka.bindings")] {
        for entry in environment.below(&prefix) {
            let name = entry.key_after(&prefix).split('.').next().unwrap_or_default();
            bindings.entry(relaxed(name)).or_insert((name, entry));
            if bindings.len() > MAX_BINDINGS {
                let text = format!("too many bindings: the limit is {MAX_BINDINGS}");
                return Err(Message::new(entry.location.clone(), text));
            }
        }
    }
    for (name, entry) in bindings.into_values() {
        let binding = Binding { environment, name, entry };
        let Some(binders) = binding.binder_prefixes()? else {
            let message =
                Message::new(entry.location.clone(), "this binding is left out: no key ties it to the Kafka binder");
            reader.skipped.push(message.help("if it uses Kafka, set `spring.cloud.stream.default-binder` to kafka"));
            continue;
        };
        let name = format!("{application}-{name}");
        match binding.scope() {
            Some(Scope::Producer) => part.producers.push(binding.client(&name, Scope::Producer, &binders, reader)?),
            Some(scope) => part.consumers.push(binding.client(&name, scope, &binders, reader)?),
            None => reader.warnings.push(
                Message::new(entry.location.clone(), "this binding is left out: only code says whether it is an input")
                    .help("give it a `group` if it is an input, or a key below `producer` if it is an output"),
            ),
        }
    }
    // Without bindings in the file, the application's functions have bindings with default names.
    let binders = [format!("{ROOT}.kafka.binder")];
    if let Some(entry) = environment.below(&binders[0]).next().filter(|_| *part == Part::default()) {
        let binding = Binding { environment, name: "BINDING", entry };
        part.producers.push(binding.client(application, Scope::Producer, &binders, reader)?);
        part.consumers.push(binding.client(application, Scope::Consumer, &binders, reader)?);
    }
    Ok(*part != Part::default())
}

struct Binding<'a, 'b> {
    environment: &'b Environment<'a>,
    name: &'a str,
    entry: &'a Entry,
}

impl Binding<'_, '_> {
    /// The binding's own key if it is set, and else that of all bindings. `section` is empty or `.kafka`.
    fn key(&self, section: &str, key: &str) -> String {
        let own = format!("{ROOT}{section}.bindings.{}.{key}", self.name);
        if self.environment.get(&own).is_some() { own } else { format!("{ROOT}{section}.default.{key}") }
    }

    /// The prefixes of the binder's keys in rising precedence; `None` unless it is the Kafka binder.
    fn binder_prefixes(&self) -> Result<Option<Vec<String>>, Message> {
        let environment = self.environment;
        let has = |prefix: &str| environment.below(prefix).next().is_some();
        if has(&format!("{ROOT}.kafka.streams.bindings.{}", self.name)) {
            return Ok(None);
        }
        let common = format!("{ROOT}.kafka.binder");
        let named = environment.value(&self.key("", "binder"))?;
        let named = named.or(environment.value(&format!("{ROOT}.default-binder"))?).map(|name| name.value);
        let binders = format!("{ROOT}.binders");
        let only = environment.below(&binders).next().and_then(|it| it.key_after(&binders).split('.').next());
        let Some(name) = named.as_deref().or(only) else {
            let is_streams = has(&format!("{ROOT}.kafka.streams"));
            let is_kafka = has(&common) || (!is_streams && (has(&format!("{ROOT}.kafka")) || has("spring.kafka")));
            return Ok(is_kafka.then(|| vec![common]));
        };
        let kind = environment.value(&format!("{binders}.{name}.type"))?;
        let is_kafka = kind.as_ref().map_or(name, |kind| &kind.value) == "kafka";
        Ok(is_kafka.then(|| vec![common.clone(), format!("{binders}.{name}.environment.{common}")]))
    }

    /// The direction, from the name of a function's binding, else from the keys, else from a customary name.
    fn scope(&self) -> Option<Scope> {
        let has = |side: &str| {
            let prefixes = ["", ".kafka"].map(|section| format!("{ROOT}{section}.bindings.{}.{side}", self.name));
            prefixes.iter().any(|it| self.environment.get(it).is_some() || self.environment.below(it).next().is_some())
        };
        let name = self.name.to_ascii_lowercase();
        let signs = [
            (name.contains("-in-"), name.contains("-out-")),
            (has("consumer"), has("producer")),
            (name.contains("input") || name.ends_with("-in"), name.contains("output") || name.ends_with("-out")),
            (has("group"), false),
        ];
        let (is_input, _) = signs.into_iter().find(|(is_input, is_output)| is_input != is_output)?;
        Some(if is_input { Scope::Consumer } else { Scope::Producer })
    }

    fn client(&self, name: &str, scope: Scope, binders: &[String], reader: &mut Reader<'_>) -> Result<Client, Message> {
        let (environment, side) = (self.environment, scope.name());
        let binder_value = |key: &str| {
            let entry = binders.iter().rev().find_map(|binder| environment.get(&format!("{binder}.{key}")));
            entry.map(|entry| environment.resolve(entry)).transpose()
        };
        let mut keys = Keys::new(environment, scope);
        binders.iter().for_each(|binder| keys.add_shared_map(&format!("{binder}.configuration")));
        binders.iter().for_each(|binder| keys.add_map(&format!("{binder}.{side}-properties")));
        // With transactions, all bindings share one producer, and their own producer settings are ignored.
        let is_transactional =
            scope == Scope::Producer && binder_value("transaction.transaction-id-prefix") != Ok(None);
        let own_map = if is_transactional {
            format!("{}.transaction.producer.configuration", binders[0])
        } else {
            keys.add_map(&format!("{ROOT}.kafka.default.{side}.configuration"));
            format!("{ROOT}.kafka.bindings.{}.{side}.configuration", self.name)
        };
        keys.add_map(&own_map);
        for (key, name) in PRODUCER_KEYS.into_iter().filter(|_| scope == Scope::Producer && !is_transactional) {
            if let Some(entry) = environment.get(&self.key(".kafka", key)) {
                keys.add_fallback(entry, name);
            }
        }
        let mut settings = keys.translate(reader)?;
        settings.site = Some(environment.site_below(&own_map, self.entry));
        let default = |value: &str| Sourced::default_of(value.to_owned(), OWNER);
        let mut count = None;
        if scope == Scope::Producer {
            let acks = binder_value("required-acks")?.unwrap_or_else(|| default("1"));
            settings.entries.entry("acks".to_owned()).or_insert(acks);
            if is_transactional {
                settings.insert(TRANSACTIONAL_ID, default(name));
            }
        } else {
            let group = environment.get(&self.key("", "group"));
            let reset = default(if group.is_some() { "earliest" } else { "latest" });
            settings.entries.entry("auto.offset.reset".to_owned()).or_insert(reset);
            if let Some(start) = environment.value(&self.key(".kafka", "consumer.start-offset"))? {
                settings.insert("auto.offset.reset", start.map(|start| start.to_ascii_lowercase()));
            }
            match group.map(|group| environment.resolve(group)) {
                Some(Ok(group)) => settings.insert(GROUP_ID, group),
                None if settings.get(GROUP_ID).is_none() => {
                    let text = "a binding without `group` has no offsets after a restart, which is not simulated";
                    reader.warnings.push(Message::new(self.entry.location.clone(), text));
                }
                _ => {}
            }
            apply_container(environment.value(&self.key(".kafka", "consumer.ack-mode"))?, &mut settings, reader);
            if environment.get(&self.key(".kafka", "consumer.enable-dlq")).is_none_or(|it| it.value == "false") {
                let text = "a binding skips a record whose processing keeps failing, which is not simulated";
                let message = Message::new(self.entry.location.clone(), text);
                reader.warnings.push(message.help("to keep such records, set `enable-dlq` for the Kafka binding"));
            }
            count = members(environment, &self.key("", "consumer.concurrency"))?;
        }
        let topics = topics(environment, &self.key("", "destination"), reader);
        Ok(Client { topics, members: count, ..client(name, self.entry, settings) })
    }
}
