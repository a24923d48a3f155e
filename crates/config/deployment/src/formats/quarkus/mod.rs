//! Reads the channels of a Quarkus application from application.properties and application.yaml.

mod channels;
mod kafka;
mod profiles;
mod rabbitmq;

use std::sync::LazyLock;

use regex_lite::Regex;

use super::application::environment::Environment;
use super::application::{Application, Framework, add_clients};
use crate::Message;
use crate::reader::Reader;

/// Whether a text configures MicroProfile Reactive Messaging in its top-level keys.
pub(super) fn has_channel(text: &str) -> bool {
    static FLAT: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r#"(?m)^["']?(%[\w,-]+\.)?mp\.messaging[.:]"#).expect("the pattern is valid"));
    static NESTED: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"(?m)^(mp|["']%[\w,-]+["']):.*(\n([ #].*)?)*?\n +messaging:"#).expect("the pattern is valid")
    });
    (text.contains("mp.messaging") && FLAT.is_match(text))
        || (text.contains("mp:") && text.contains(" messaging:") && NESTED.is_match(text))
}

/// Whether a text has a top-level key of Quarkus.
pub(super) fn has_key(text: &str) -> bool {
    text.lines().any(|line| ["quarkus.", "quarkus:", "%", "\"%", "'%"].iter().any(|start| line.starts_with(start)))
}

pub(super) fn read(application: &Application<'_>, reader: &mut Reader<'_>) -> Result<(), Message> {
    let documents = profiles::active_documents(application, reader)?;
    let environment = Environment::new(Framework::Quarkus, documents.iter().collect(), reader.options);
    let name = environment.value("quarkus.application.name").ok().flatten();
    let name = name.map_or_else(|| application.fallback_name(), |name| name.value);
    if let Some(entry) = environment.first(&["quarkus.config.locations"]) {
        let text = "the other configuration files are not read, and may change the result";
        reader.warnings.push(Message::new(entry.location.clone(), text).ignoring(Message::UNREAD_SETTINGS));
    }
    for (keys, text) in [
        (&["quarkus.kafka-streams", "kafka-streams"], "Kafka Streams is not simulated"),
        (&["quarkus.artemis", "quarkus.qpid-jms"], "the application's JMS clients are not read"),
    ] {
        reader.warnings.extend(environment.first(keys).map(|entry| Message::new(entry.location.clone(), text)));
    }
    let channels = channels::find(&environment, &name, reader)?;
    let of = |connector| channels.iter().filter(move |channel| channel.connector == connector);
    let has_clients = add_clients(
        reader,
        |part, reader| of(channels::KAFKA).try_for_each(|channel| kafka::add(channel, &name, part, reader)),
        |part, reader| of(channels::RABBITMQ).try_for_each(|channel| rabbitmq::add(channel, part, reader)),
    );
    if !has_clients {
        let text = "this application configures no channel of Kafka or RabbitMQ";
        reader.skipped.push(Message::new(application.start(), text));
    }
    Ok(())
}
