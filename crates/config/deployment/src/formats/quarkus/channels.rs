//! Finds the channels of an application, with the connector of each.

use std::collections::{BTreeMap, BTreeSet};

use crate::Message;
use crate::formats::application::document::Entry;
use crate::formats::application::environment::Environment;
use crate::formats::application::section::Section;
use crate::reader::Reader;

pub(super) const KAFKA: &str = "smallrye-kafka";
pub(super) const RABBITMQ: &str = "smallrye-rabbitmq";
const ROOT: &str = "mp.messaging";
const OWNER: &str = "SmallRye Reactive Messaging";
/// The maximum number of channels of an application. Each repeats the connector's settings.
const MAX_CHANNELS: usize = 200;
/// The starts of the attributes that only one of the connectors has.
const SIGNS: [(&str, &[&str]); 2] = [
    (KAFKA, &["auto.offset.", "group.id", "acks", "key.", "value.", "commit-strategy", "bootstrap.", "enable."]),
    (RABBITMQ, &["queue.", "exchange.", "publish-confirms", "routing-keys", "default-routing-key", "auto-bind-dlq"]),
];

/// An incoming or outgoing channel.
pub(super) struct Channel<'a, 'b> {
    /// The name without quotes; `None` for the channels that only the code has.
    pub name: Option<&'a str>,
    /// The name of the channel's client.
    pub client: String,
    pub connector: &'static str,
    pub is_incoming: bool,
    /// The channel's attributes, and then those of its connector.
    pub attributes: Section<'a, 'b>,
}

/// Returns the enabled channels of Kafka and RabbitMQ, and reports the others.
pub(super) fn find<'a, 'b>(
    environment: &'b Environment<'a>,
    application: &str,
    reader: &mut Reader<'_>,
) -> Result<Vec<Channel<'a, 'b>>, Message> {
    let section = |prefixes, declaration| Section { environment, prefixes, declaration, owner: OWNER };
    let declared = declared(environment)?;
    let mut connectors = Vec::new();
    for (prefix, (_, entry)) in &declared {
        connectors.push(connector(&section(vec![prefix.clone()], *entry))?);
    }
    // Quarkus attaches a channel without a connector to the only one among the application's dependencies.
    let mut used: BTreeSet<String> = connectors.iter().flatten().cloned().collect();
    let global = [KAFKA, RABBITMQ].map(|connector| (connector, global_sign(environment, connector)));
    used.extend(global.iter().filter(|(_, sign)| sign.is_some()).map(|(connector, _)| (*connector).to_owned()));
    let only = used.first().filter(|_| used.len() == 1);

    let mut channels = Vec::new();
    for ((prefix, (name, entry)), connector) in declared.iter().zip(&connectors) {
        let left_out = |reason| Message::new(entry.location.clone(), format!("this channel is left out: {reason}"));
        let Some(connector) = connector.as_ref().or(only) else {
            let help = format!("set its `connector` to {KAFKA} or {RABBITMQ}");
            reader.warnings.push(left_out("no key names its connector").help(help));
            continue;
        };
        let Some(connector) = [KAFKA, RABBITMQ].into_iter().find(|known| known == connector) else {
            reader.warnings.push(left_out("only SmallRye's connectors of Kafka and RabbitMQ are read"));
            continue;
        };
        let attributes = section(vec![prefix.clone(), format!("{ROOT}.connector.{connector}")], *entry);
        if attributes.flag("enabled", true).is_ok_and(|is_enabled| !is_enabled.value) {
            reader.skipped.push(left_out("it is disabled"));
            continue;
        }
        let (is_incoming, client) = (prefix.starts_with("mp.messaging.incoming."), format!("{application}-{name}"));
        channels.push(Channel { name: Some(*name), client, connector, is_incoming, attributes });
    }
    let is_streams = environment.first(&["quarkus.kafka-streams", "kafka-streams"]).is_some();
    for (connector, sign) in global.into_iter().filter(|_| declared.is_empty() && !is_streams) {
        let Some(entry) = sign else { continue };
        let text = "no key names a channel, so an incoming and an outgoing one are assumed";
        reader.warnings.push(Message::new(entry.location.clone(), text));
        channels.extend([false, true].map(|is_incoming| {
            let attributes = section(vec![format!("{ROOT}.connector.{connector}")], entry);
            Channel { name: None, client: application.to_owned(), connector, is_incoming, attributes }
        }));
    }
    Ok(channels)
}

/// The name and the first entry of each channel, by the prefix of its keys.
fn declared<'a>(environment: &Environment<'a>) -> Result<BTreeMap<String, (&'a str, &'a Entry)>, Message> {
    let mut declared: BTreeMap<String, (&str, &Entry)> = BTreeMap::new();
    for direction in ["incoming", "outgoing"].map(|direction| format!("{ROOT}.{direction}")) {
        for entry in environment.below(&direction) {
            let rest = entry.key_after(&direction);
            let (quote, name) = match rest.strip_prefix('"').and_then(|rest| rest.split_once('"')) {
                Some((name, _)) => ("\"", name),
                None => ("", rest.split('.').next().unwrap_or(rest)),
            };
            let first = declared.entry(format!("{direction}.{quote}{name}{quote}")).or_insert((name, entry));
            if entry.location < first.1.location {
                first.1 = entry;
            }
            if declared.len() > MAX_CHANNELS {
                let text = format!("too many channels: the limit is {MAX_CHANNELS}");
                return Err(Message::new(entry.location.clone(), text));
            }
        }
    }
    Ok(declared)
}

/// The connector that a channel names, or of which its attributes give a sign.
fn connector(channel: &Section<'_, '_>) -> Result<Option<String>, Message> {
    let (environment, prefix) = (channel.environment, &channel.prefixes[0]);
    let named = environment.value(&channel.key("connector"))?.or(environment.value(&channel.key("type"))?);
    let has = |start: &&str| environment.below(prefix).any(|entry| entry.key_after(prefix).starts_with(start));
    let evident = || SIGNS.iter().find(|(_, starts)| starts.iter().any(has)).map(|(name, _)| (*name).to_owned());
    Ok(named.map(|name| name.value).or_else(evident))
}

/// The first key that configures a connector for all channels.
fn global_sign<'a>(environment: &Environment<'a>, connector: &str) -> Option<&'a Entry> {
    let own = format!("{ROOT}.connector.{connector}");
    match connector {
        KAFKA => environment.first(&[&own, "kafka", "quarkus.kafka"]),
        _ => environment.first(&[&own, "quarkus.rabbitmq", "rabbitmq-host", "rabbitmq-addresses", "rabbitmq-username"]),
    }
}
