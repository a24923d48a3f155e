//! Describes the clients of Spring AMQP: its template and its listener container.

use super::version::{self, Version};
use crate::formats::application::environment::Environment;
use crate::formats::application::section::Section;
use crate::rabbitmq::{Consumer, Part, Publisher};
use crate::reader::Reader;
use crate::{Message, Sourced};

pub(super) const ROOT: &str = "spring.rabbitmq";
const CONFIRM_TYPE: &str = "publisher-confirm-type";
/// The key that [`CONFIRM_TYPE`] replaces from Spring Boot 2.2.
const OLD_CONFIRMS: &str = "publisher-confirms";
const REQUEUE: &str = "default-requeue-rejected";
const RETRY: &str = "retry.enabled";
/// The keys of a listener container that are simulated.
const CONTAINER_KEYS: [&str; 4] = ["acknowledge-mode", "prefetch", REQUEUE, RETRY];
/// `AbstractMessageListenerContainer.DEFAULT_PREFETCH_COUNT`.
const DEFAULT_PREFETCH: u32 = 250;

/// Adds each client of which the keys give a sign, or both if there are only common keys and no bindings.
pub(super) fn read(
    environment: &Environment<'_>,
    name: &str,
    part: &mut Part,
    reader: &mut Reader<'_>,
) -> Result<(), Message> {
    let first = |keys: &[&str]| {
        let entries = keys.iter().filter_map(|key| environment.first(&[&format!("{ROOT}.{key}")]));
        entries.min_by_key(|entry| &entry.location)
    };
    let has_bindings = !part.publishers.is_empty() || !part.consumers.is_empty();
    let signs = ["template", CONFIRM_TYPE, OLD_CONFIRMS, "publisher-returns"];
    // Bindings use the keys for confirms too.
    let (publisher, consumer) = match (first(if has_bindings { &signs[..1] } else { &signs }), first(&["listener"])) {
        (None, None) if environment.below("spring.cloud.stream").next().is_none() => {
            (environment.first(&[ROOT]), environment.first(&[ROOT]))
        }
        signs => signs,
    };
    let section =
        |declaration| Section { environment, prefixes: vec![ROOT.to_owned()], declaration, owner: "Spring AMQP" };
    if let Some(keys) = publisher.map(section) {
        let (confirms, persistent) = (confirms(&keys, reader)?, keys.default(true));
        part.publishers.push(Publisher { name: name.to_owned(), origin: keys.origin(), confirms, persistent });
    }
    if let Some(keys) = consumer.map(section) {
        part.consumers.extend(listener(&keys, name, reader)?);
    }
    Ok(())
}

/// Whether the connection factory enables publisher confirms.
pub(super) fn confirms(keys: &Section<'_, '_>, reader: &mut Reader<'_>) -> Result<Sourced<bool>, Message> {
    if version::find(&keys.declaration.location, reader).is_some_and(|version| version < (2, 2)) {
        if let Some(entry) = keys.entry(CONFIRM_TYPE) {
            let text = format!("`{}` has no effect, because Spring Boot has no such key before 2.2", entry.key);
            let help = format!("write `{ROOT}.{OLD_CONFIRMS}`");
            reader.ineffective.push(Message::new(entry.location.clone(), text).about(&entry.key).help(help));
        }
        return Ok(keys.flag(OLD_CONFIRMS, false)?.with_site(Some(keys.set(&[(OLD_CONFIRMS, "true")]))));
    }
    let kind = keys.choice(CONFIRM_TYPE, &["none", "simple", "correlated"])?;
    if let Some(old) = keys.entry(OLD_CONFIRMS).filter(|old| kind.is_none() && old.value != "false") {
        let text = "this key of old versions of Spring Boot is not applied, so no confirms are simulated";
        let help = format!("write `{ROOT}.{CONFIRM_TYPE}`, which replaces it from version 2.2");
        reader.warnings.push(Message::new(old.location.clone(), text).help(help));
    }
    let confirms = kind.map_or(keys.default(false), |kind| kind.map(|kind| kind != "none"));
    Ok(confirms.with_site(Some(keys.set(&[(CONFIRM_TYPE, "correlated")]))))
}

/// Whether the container lets the broker take a message as acknowledged. Spring's `auto` is not that mode: the
/// container then acknowledges when the listener returns.
pub(super) fn auto_ack(keys: &Section<'_, '_>) -> Result<Sourced<bool>, Message> {
    let mode = keys.choice("acknowledge-mode", &["none", "manual", "auto"])?;
    let auto_ack = mode.map_or(keys.default(false), |mode| mode.map(|mode| mode == "none"));
    Ok(auto_ack.with_site(Some(keys.set(&[("acknowledge-mode", "auto")]))))
}

/// Whether a failed message is requeued, which takes each of some keys to have its value. The site sets the others.
pub(super) fn requeues(keys: &Section<'_, '_>, conditions: &[(Sourced<bool>, &str, &str)]) -> Sourced<bool> {
    let unmet = || conditions.iter().filter(|(is_met, ..)| !is_met.value);
    let Some((first, ..)) = unmet().next() else { return conditions[0].0.clone().with_site(None) };
    first.clone().with_site(Some(keys.set(&unmet().map(|(_, key, value)| (*key, *value)).collect::<Vec<_>>())))
}

/// The consumer of the default container factory; `None` if it reads streams.
fn listener(root: &Section<'_, '_>, name: &str, reader: &mut Reader<'_>) -> Result<Option<Consumer>, Message> {
    let kind = root.choice("listener.type", &["simple", "direct", "stream"])?.map_or("simple", |kind| kind.value);
    if kind == "stream" {
        reader.warnings.push(Message::new(root.declaration.location.clone(), "listeners of streams are not simulated"));
        return Ok(None);
    }
    let version = version::find(&root.declaration.location, reader);
    let (keys, prefetch) = match version {
        // Spring AMQP raised the default in 2.0.
        Some(version @ (..2, _)) => (old_container(root, version, reader), 1),
        _ => (container(root, kind, version, reader), DEFAULT_PREFETCH),
    };
    // After its last attempt, the retry interceptor rejects a message without requeueing it.
    let conditions =
        [(keys.flag(REQUEUE, true)?, REQUEUE, "true"), (keys.flag(RETRY, false)?.map(|is_on| !is_on), RETRY, "false")];
    Ok(Some(Consumer {
        name: name.to_owned(),
        origin: keys.origin(),
        queues: Vec::new(),
        auto_ack: auto_ack(&keys)?,
        prefetch: keys.count_or("prefetch", 0, prefetch)?,
        requeues: requeues(&keys, &conditions),
    }))
}

/// The keys of a listener container of this kind from Spring Boot 2.0, which is assumed if the version is not known.
fn container<'a, 'b>(
    root: &Section<'a, 'b>,
    kind: &str,
    version: Option<Version>,
    reader: &mut Reader<'_>,
) -> Section<'a, 'b> {
    let other = if kind == "simple" { "direct" } else { "simple" };
    for key in CONTAINER_KEYS {
        let help = format!("write `{ROOT}.listener.{kind}.{key}`");
        match (root.entry(&format!("listener.{key}")), version) {
            (Some(entry), Some(_)) => {
                let text = format!("`{}` has no effect, because Spring Boot has no such key from 2.0", entry.key);
                reader.ineffective.push(Message::new(entry.location.clone(), text).about(&entry.key).help(&help));
            }
            (Some(entry), None) => {
                let text = format!(
                    "`{}` is not applied: it works only before Spring Boot 2.0, and the version is not known",
                    entry.key
                );
                let help = format!("{help}, or assess the file below its pom.xml or build.gradle");
                reader.warnings.push(Message::new(entry.location.clone(), text).help(help));
            }
            (None, _) => {}
        }
        let is_unset = root.entry(&format!("listener.{kind}.{key}")).is_none();
        if let Some(entry) = root.entry(&format!("listener.{other}.{key}")).filter(|_| is_unset) {
            let text = format!("`{}` is not applied, because the type of the listeners is {kind}", entry.key);
            reader.warnings.push(Message::new(entry.location.clone(), text).help(help));
        }
    }
    root.at(vec![format!("{ROOT}.listener.{kind}")])
}

/// The keys of the listener container before Spring Boot 2.0. Only 1.5 also has them below `simple`.
fn old_container<'a, 'b>(root: &Section<'a, 'b>, version: Version, reader: &mut Reader<'_>) -> Section<'a, 'b> {
    let (old, new) = (format!("{ROOT}.listener"), format!("{ROOT}.listener.simple"));
    let given = CONTAINER_KEYS.iter().filter_map(|key| Some((key, root.entry(&format!("listener.simple.{key}"))?)));
    if version >= (1, 5) && given.clone().next().is_some() {
        return root.at(vec![new, old]);
    }
    for (key, entry) in given {
        let text = format!("`{}` has no effect, because Spring Boot has no such key before 1.5", entry.key);
        reader
            .ineffective
            .push(Message::new(entry.location.clone(), text).about(&entry.key).help(format!("write `{old}.{key}`")));
    }
    root.at(vec![old])
}
