//! Describes the clients of Spring for Apache Kafka: its template and its listener container.

use plan::{ClientLibrary, Scope};

use super::settings::{AUTO_COMMIT, Keys};
use crate::formats::application::document::{Entry, relaxed};
use crate::formats::application::environment::Environment;
use crate::kafka::{Client, Part};
use crate::reader::Reader;
use crate::{Message, Origin, Settings, Sourced};

/// Adds each client of which the keys give a sign, or both if there are only common keys.
pub(super) fn read(
    environment: &Environment<'_>,
    name: &str,
    part: &mut Part,
    reader: &mut Reader<'_>,
) -> Result<(), Message> {
    let first = |sections: &[&str]| {
        let entries = sections.iter().flat_map(|section| environment.below(&format!("spring.kafka{section}")));
        entries.min_by_key(|entry| &entry.location)
    };
    let (producer, consumer) = match (first(&[".producer", ".template"]), first(&[".consumer", ".listener"])) {
        (None, None) if first(&[".streams"]).or(environment.below("spring.cloud.stream").next()).is_none() => {
            (first(&[""]), first(&[""]))
        }
        signs => signs,
    };
    if let Some(entry) = producer {
        let mut settings = Keys::new(environment, Scope::Producer).translate(reader)?;
        settings.site = Some(environment.site_below("spring.kafka.producer.properties", entry));
        let topics = topics(environment, "spring.kafka.template.default-topic", reader);
        part.producers.push(Client { topics, ..client(name, entry, settings) });
    }
    if let Some(entry) = consumer {
        let mut settings = Keys::new(environment, Scope::Consumer).translate(reader)?;
        settings.site = Some(environment.site_below("spring.kafka.consumer.properties", entry));
        apply_container(environment.value("spring.kafka.listener.ack-mode")?, &mut settings, reader);
        let text = "Spring's default error handler skips a record after 10 failed attempts, which is not simulated";
        let help = "to keep such records, give the error handler a DeadLetterPublishingRecoverer";
        reader.warnings.push(Message::new(entry.location.clone(), text).help(help));
        let members = members(environment, "spring.kafka.listener.concurrency")?;
        part.consumers.push(Client { members, ..client(name, entry, settings) });
    }
    Ok(())
}

/// A client of all topics, which `entry` declares.
pub(super) fn client(name: &str, entry: &Entry, settings: Settings) -> Client {
    Client {
        name: name.to_owned(),
        origin: Origin::Line(entry.location.clone()),
        library: Sourced::default_of(ClientLibrary::Java, "Spring Boot"),
        topics: Vec::new(),
        settings,
        members: None,
    }
}

/// The topics that a key names. If they are unresolved, the client is taken to use all topics.
pub(super) fn topics(environment: &Environment<'_>, key: &str, reader: &mut Reader<'_>) -> Vec<String> {
    environment.list(key).unwrap_or_else(|error| {
        reader.warnings.push(Message { text: format!("{}, so all topics are assumed", error.text), ..error });
        Vec::new()
    })
}

/// The number of consumers that a listener container starts.
pub(super) fn members(environment: &Environment<'_>, key: &str) -> Result<Option<Sourced<u32>>, Message> {
    let Some(entry) = environment.get(key) else { return Ok(None) };
    let text = environment.resolve(entry)?;
    let invalid = || Message::new(entry.location.clone(), format!("`{}` must be a positive whole number", entry.key));
    let count = text.value.parse().ok().filter(|count| *count > 0).ok_or_else(invalid)?;
    Ok(Some(text.map(|_| count)))
}

/// Applies the listener container's rules for commits (`KafkaMessageListenerContainer.determineAutoCommit`).
pub(super) fn apply_container(ack_mode: Option<Sourced<String>>, settings: &mut Settings, reader: &mut Reader<'_>) {
    let Some(auto_commit) = settings.get(AUTO_COMMIT) else {
        return settings.insert(AUTO_COMMIT, Sourced::default_of("false".to_owned(), "Spring's listener container"));
    };
    let (Some(mode), true) = (ack_mode, auto_commit.value.eq_ignore_ascii_case("true")) else { return };
    let Origin::Line(location) = mode.origin else { return };
    let (subject, text) = if relaxed(&mode.value).starts_with("manual") {
        (
            "spring-refuses-to-start-the-listener",
            "Spring refuses to start the listener, because this manual ack mode is combined with auto commit; \
         auto commit is simulated",
        )
    } else {
        ("the-ack-mode-has-no-effect", "the ack mode has no effect, because the consumer commits automatically")
    };
    let help = format!("turn auto commit off ({}), or remove the ack mode", auto_commit.origin);
    reader.ineffective.push(Message::new(location, text).about(subject).help(help));
}
