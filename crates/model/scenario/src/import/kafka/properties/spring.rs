//! Translates the `spring.kafka.*` keys of Spring Boot's application.properties to Kafka's names.

use plan::kafka::setting;
use plan::settings::{Kind, Scope};
use plan::{Duration, Problem};

use crate::systems::kafka::properties::format::Property;
use crate::systems::kafka::properties::harmless::is_listed;

const PREFIX: &str = "spring.kafka.";

/// The keys of `spring.kafka.producer` and `spring.kafka.consumer`, in lower case without dashes, and Kafka's names for them.
const TYPED_KEYS: [(&str, &str); 22] = [
    ("bootstrapservers", "bootstrap.servers"),
    ("clientid", "client.id"),
    ("acks", "acks"),
    ("retries", "retries"),
    ("batchsize", "batch.size"),
    ("buffermemory", "buffer.memory"),
    ("compressiontype", "compression.type"),
    ("transactionidprefix", "transactional.id"),
    ("keyserializer", "key.serializer"),
    ("valueserializer", "value.serializer"),
    ("groupid", "group.id"),
    ("autooffsetreset", "auto.offset.reset"),
    ("enableautocommit", "enable.auto.commit"),
    ("autocommitinterval", "auto.commit.interval.ms"),
    ("maxpollrecords", "max.poll.records"),
    ("maxpollinterval", "max.poll.interval.ms"),
    ("heartbeatinterval", "heartbeat.interval.ms"),
    ("fetchminsize", "fetch.min.bytes"),
    ("fetchmaxwait", "fetch.max.wait.ms"),
    ("isolationlevel", "isolation.level"),
    ("keydeserializer", "key.deserializer"),
    ("valuedeserializer", "value.deserializer"),
];

/// Keys below `spring.kafka`, or below one of its clients, that change no result.
const HARMLESS_KEYS: &str =
    "bootstrapservers clientid ssl.* security.* jaas.* admin.* template.defaulttopic *.observationenabled";
/// Application keys that do not concern Kafka, unless their name mentions it.
const APPLICATION_KEYS: &str = "spring.* server.* logging.* management.* info.* springdoc.* debug";

/// The meaning of a key for one client.
pub(super) enum Translation {
    /// A Kafka setting. Of two with the same name, Spring uses the one with the higher precedence.
    Setting { property: Property, precedence: u8 },
    /// A key that changes no result, or that concerns the application's other client.
    Harmless,
    /// Any other key.
    Unknown,
}

/// The line of the first `spring.kafka.*` key.
pub(super) fn first_line(properties: &[Property]) -> Option<usize> {
    properties.iter().find(|property| property.name.starts_with(PREFIX)).map(|property| property.line)
}

/// Checks that the file has no sections for profiles: the last section would win, whichever profile is active.
pub(super) fn check_profiles(properties: &[Property]) -> Result<(), (usize, Problem)> {
    let is_section = |it: &&Property| it.name.starts_with("spring.config.activate.") || it.name == "spring.profiles";
    let Some(section) = properties.iter().find(is_section) else { return Ok(()) };
    let help = "copy the settings that apply in one profile into a file of their own";
    Err((section.line, Problem::with_help("this file has sections for Spring's profiles", help)))
}

/// Translates a key for the producer or the consumer.
pub(super) fn translate(scope: Scope, property: &Property) -> Translation {
    let harmless_if = |is_harmless| if is_harmless { Translation::Harmless } else { Translation::Unknown };
    let Some(key) = property.name.strip_prefix(PREFIX) else {
        let names_kafka = ["kafka", "cloud.stream"].iter().any(|word| property.name.contains(word));
        return harmless_if(!names_kafka && is_listed(APPLICATION_KEYS, &property.name, ""));
    };
    let setting = |name: &str, value: String, precedence| Translation::Setting {
        property: Property { line: property.line, name: name.to_owned(), value },
        precedence,
    };
    let client_key = key.strip_prefix(scope.name()).and_then(|rest| rest.strip_prefix('.'));
    if let Some(name) = client_key.unwrap_or(key).strip_prefix("properties").filter(|rest| rest.starts_with(['.', '[']))
    {
        let name = name.trim_matches(['.', '[', ']']);
        return setting(name, property.value.clone(), if client_key.is_some() { 2 } else { 0 });
    }
    // Spring binds `batch-size`, `batchSize` and `batch_size` alike.
    let relaxed = client_key.unwrap_or(key).to_ascii_lowercase().replace(['-', '_'], "");
    if let Some((_, name)) = TYPED_KEYS.iter().find(|(typed, _)| client_key.is_some() && *typed == relaxed) {
        return setting(name, typed_value(scope, name, &property.value).unwrap_or_else(|| property.value.clone()), 1);
    }
    let other_client_keys = if scope == Scope::Producer { "consumer.* listener.*" } else { "producer.* template.*" };
    harmless_if(is_listed(HARMLESS_KEYS, &relaxed, "") || is_listed(other_client_keys, key, ""))
}

/// Converts a value from Spring's units or spelling to Kafka's; `None` if it uses neither.
fn typed_value(scope: Scope, name: &str, value: &str) -> Option<String> {
    let upper = value.to_ascii_uppercase();
    match setting(scope, name)?.kind {
        Kind::Milliseconds => {
            let nanos = Duration::parse(upper.strip_prefix("PT").unwrap_or(&upper)).ok()?.nanos();
            nanos.is_multiple_of(1_000_000).then(|| (nanos / 1_000_000).to_string())
        }
        // Spring's kilobyte has 1024 bytes.
        Kind::Bytes => [("KB", 10), ("MB", 20), ("GB", 30), ("B", 0)].into_iter().find_map(|(unit, shift)| {
            let count: u32 = upper.strip_suffix(unit)?.trim().parse().ok()?;
            Some((u64::from(count) << shift).to_string())
        }),
        _ => (name == "isolation.level").then(|| value.replace('-', "_")),
    }
}
