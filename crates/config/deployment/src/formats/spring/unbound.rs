//! Reports the keys that look like a client's settings and do not reach a simulated client.

use plan::Scope;

use crate::Message;
use crate::formats::application::document::{Entry, relaxed};
use crate::formats::application::environment::Environment;
use crate::reader::Reader;

/// Reports the keys outside those of the clients. Returns the warning about the application's own prefix, if any.
pub(super) fn report(environment: &Environment<'_>, reader: &mut Reader<'_>) -> Option<Message> {
    let mut warn = |entry: Option<&Entry>, text: &str, help: &str| {
        let message = Message::new(entry?.location.clone(), text).help(help);
        reader.warnings.push(message.clone());
        Some(message)
    };
    let first = |prefix| environment.get(prefix).or_else(|| environment.below(prefix).next());
    let streams = first("spring.kafka.streams").or_else(|| first("spring.cloud.stream.kafka.streams"));
    warn(streams, "Kafka Streams is not simulated", "only producers and consumers are read");
    let text = "retry topics are not simulated";
    warn(first("spring.kafka.retry"), text, "the assessment covers the main topics only");
    let own = environment.below("").filter(|entry| {
        let is_bound =
            entry.canonical.starts_with("spring.kafka.") || entry.canonical.starts_with("spring.cloud.stream.");
        !is_bound && entry.canonical.contains("kafka") && setting_named_by(entry).is_some()
    });
    // A key that a placeholder refers to is in effect.
    let spring = environment.below("spring").filter_map(|entry| environment.resolve(entry).ok());
    let referenced: std::collections::BTreeSet<_> = spring.filter_map(|it| it.origin.location().cloned()).collect();
    let own = own.filter(|entry| !referenced.contains(&entry.location) || entry.canonical.starts_with("spring."));
    let own_prefix = warn(
        own.min_by_key(|entry| &entry.location),
        "Kafka settings outside `spring.kafka` are not read: only the application's code binds them",
        "write the settings that the code passes to its clients into a properties file, and assess that",
    );
    let sections = ["producer", "consumer", "properties", "streams", "admin", "retry", "ssl", "jaas", "security"];
    for entry in environment.below("spring.kafka") {
        let section = entry.canonical.split('.').nth(2).unwrap_or_default();
        if !sections.contains(&section) && setting_named_by(entry).is_some() {
            report_key(entry, None, reader);
        }
    }
    own_prefix
}

/// Reports the keys that are not read, whatever the broker is.
pub(super) fn report_unread(environment: &Environment<'_>, reader: &mut Reader<'_>) {
    if let Some(entry) = environment.first(&["spring.config.import"]) {
        let text = "the imported configuration is not read, and may change the result";
        let warning =
            Message::new(entry.location.clone(), text).help("copy its settings for the broker into this file");
        reader.warnings.push(warning.ignoring(Message::UNREAD_SETTINGS));
    }
    if let Some(entry) = environment.first(&["spring.activemq", "spring.artemis", "spring.jms"]) {
        let warning = Message::new(entry.location.clone(), "the application's JMS clients are not read");
        reader
            .warnings
            .push(warning.help("check that they send persistent messages, and acknowledge each after processing it"));
    }
}

/// Reports a key below `spring.kafka` that Spring Boot does not have.
pub(super) fn report_key(entry: &Entry, scope: Option<Scope>, reader: &mut Reader<'_>) {
    let location = entry.location.clone();
    match setting_named_by(entry) {
        Some((own_scope, name)) => {
            let scope = scope.filter(|scope| plan::kafka::setting(*scope, name).is_some()).unwrap_or(own_scope);
            let text = format!("`{}` has no effect, because Spring Boot has no such key", entry.key);
            let help = format!("write `spring.kafka.{}.properties.{name}`", scope.name());
            reader.ineffective.push(Message::new(location, text).about(&entry.key).help(help));
        }
        None => {
            let text = format!("`{}` is no key of Spring Boot, so only the application's code can use it", entry.key);
            reader.skipped.push(Message::new(location, text));
        }
    }
}

/// The client setting with which a key ends, in any spelling and with or without its unit.
fn setting_named_by(entry: &Entry) -> Option<(Scope, &'static str)> {
    let parts: Vec<&str> = entry.canonical.rsplit('.').take(6).collect();
    let endings: Vec<String> = (1..=parts.len()).map(|count| parts[..count].iter().rev().copied().collect()).collect();
    let is_client = |scope| matches!(scope, Scope::Producer | Scope::Consumer);
    // Spring Boot has a key of its own for the addresses, and they change no assessment.
    let settings = plan::kafka::all_settings().filter(|it| is_client(it.scope) && it.name != "bootstrap.servers");
    let settings = settings.map(|it| (it.scope, it.name));
    settings.chain([(Scope::Consumer, super::settings::AUTO_COMMIT)]).find(|(_, name)| {
        let name = relaxed(name).replace('.', "");
        endings.iter().any(|ending| *ending == name || Some(ending.as_str()) == name.strip_suffix("ms"))
    })
}
