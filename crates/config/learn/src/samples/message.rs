//! Holds a sample message or a dump, and writes the keys of its producer.

use plan::System;
use plan::input::Placeholders;
use plan::write::text;
use toml_edit::InlineTable;

use super::histories::Histories;
use super::template::with_literal_words;
use super::unique::{self, Uniqueness};
use super::{ReadFile, dump, histories};

/// A record or a message whose body is a template, or the messages of a dump.
pub struct Message {
    /// A topic, a queue, or `EXCHANGE:ROUTING_KEY`. With `EXCHANGE:`, the messages of a dump keep their routing keys.
    pub destination: String,
    /// The sample, or the first message of a dump.
    body: String,
    histories: Histories,
    /// The parts of a file that are not sent as they are.
    pub(super) notes: Vec<String>,
    /// The keys `format` and `schema`, or nothing.
    format: String,
}

/// The facts about a scenario on which the keys of a new producer depend.
#[derive(Default)]
pub(crate) struct Setting<'a> {
    pub system: System,
    /// The key that only Kafka needs, where a consumer may skip the records from before its start.
    pub delay: &'a str,
    /// The message then has bytes, since only then does ActiveMQ send `content-length`, as STOMP's clients do.
    pub is_for_stomp: bool,
    /// Whether a queue has the destination's whole name, so that a colon in it follows no exchange.
    pub is_queue: bool,
    /// The text of the scenario, whose ids the new ones must differ from.
    pub scenario: &'a str,
}

impl Message {
    /// Reads `DESTINATION=BODY` or `DESTINATION=@FILE`, whose file may be a dump. `proto` is `FILE` or `FILE#MESSAGE`, with a path from the scenario's folder.
    ///
    /// # Errors
    /// If the value has another form, or its file cannot be read.
    pub fn parse(value: &str, proto: Option<&str>, read: ReadFile<'_>) -> Result<Message, String> {
        let parts =
            value.split_once('=').filter(|(destination, _)| !destination.is_empty() && !destination.contains('{'));
        let (destination, body) =
            parts.ok_or("expected DESTINATION=BODY\nhelp: write 'orders={\"id\": \"o-1\"}', or orders=@order.json")?;
        let mut notes = Vec::new();
        let mut histories = Histories::default();
        let mut body = body.to_owned();
        if let Some(path) = body.strip_prefix('@') {
            let content = read(path.as_ref())?;
            let messages = dump::parse(&content, &mut notes).map_err(|error| format!("{path}: {error}"))?;
            histories = histories::choose(messages, &mut notes);
            let exchange = histories.things.iter().flatten().find_map(|message| Some(&message.route.as_ref()?.0));
            if let Some(exchange) = exchange.filter(|_| !destination.ends_with(':')) {
                notes.push(format!(
                    "the dump's messages go to {destination}. To keep their routing keys, write --message '{exchange}:=@{path}'"
                ));
            }
            body = histories.things.first().map_or(content, |history| history[0].value.clone());
        }
        let body = body.trim().to_owned();
        if histories.things.is_empty() {
            super::json::check(&body)?;
        }
        let schema = |proto: &str| {
            proto
                .split_once('#')
                .map_or(text(proto), |(file, name)| format!("{{ file = {}, message = {} }}", text(file), text(name)))
        };
        let format =
            proto.map(|proto| format!("format = \"plain-protobuf\"\nschema = {}\n", schema(proto))).unwrap_or_default();
        Ok(Message { destination: destination.to_owned(), body, histories, notes, format })
    }

    /// The producer's keys after its name and rate. A dump has its own unique values.
    pub(crate) fn keys(&self, setting: &Setting<'_>, uniqueness: Uniqueness) -> String {
        let Message { destination, body, format, .. } = self;
        let Setting { system, delay, is_for_stomp, is_queue, .. } = *setting;
        let has_key = |name| system.keys_of("producer").any(|key| key.name == name);
        let keeps_routes = has_key("exchange") && !is_queue && destination.ends_with(':');
        let first_route = self.histories.things.first().and_then(|history| history[0].route.as_ref());
        let address = match destination.rsplit_once(':') {
            Some((exchange, key)) if has_key("exchange") && !is_queue => {
                let key = first_route.filter(|_| keeps_routes).map_or(key, |(_, key)| key);
                format!("exchange = {}\nrouting_key = {}\n", text(exchange), text(key))
            }
            _ => format!("{} = {}\n", plan::Terms::of(system).topic, text(destination)),
        };
        let of_system = match () {
            _ if has_key("delay") => &format!("{delay}key = \"{{uuid}}\"\n"),
            // ActiveMQ passes a message of an AMQP client to other protocols with its framing.
            _ if has_key("message_type") && format.is_empty() && !is_for_stomp => {
                "client = \"jms\"\nmessage_type = \"text\"\n"
            }
            _ if has_key("message_type") => "client = \"jms\"\n",
            _ if format.is_empty() && body.starts_with(['{', '[']) => {
                "properties = { content_type = \"application/json\" }\n"
            }
            _ => "",
        };
        let content = if self.histories.things.is_empty() {
            let body = if unique::is_marked(body) { body.clone() } else { uniqueness.in_body(body, destination) };
            format!("template = {}", text(&with_literal_words(&body, &Placeholders::NAMES_WITH_KEY)))
        } else {
            format!("histories = {}", self.histories_to_toml(setting.scenario, has_key("properties"), keeps_routes))
        };
        format!("{address}{of_system}{format}{content}\n")
    }

    /// Writes each message on a line of its own. A broker without properties has keys of records.
    fn histories_to_toml(&self, scenario: &str, has_properties: bool, keeps_routes: bool) -> String {
        let mut toml = "[\n".to_owned();
        for history in histories::with_fresh_ids(&self.histories, &self.destination, scenario) {
            toml += "    [\n";
            for message in history {
                let mut table = InlineTable::new();
                if !has_properties {
                    table.extend(message.key.map(|key| ("key", key)));
                } else if keeps_routes {
                    table.extend(message.route.map(|(_, key)| ("key", key)));
                }
                table.insert("value", message.value.into());
                if !message.headers.is_empty() {
                    table.insert("headers", InlineTable::from_iter(message.headers).into());
                }
                if has_properties && !message.properties.is_empty() {
                    table.insert("properties", InlineTable::from_iter(message.properties).into());
                }
                toml += &format!("        {table},\n");
            }
            toml += "    ],\n";
        }
        toml + "]"
    }
}
