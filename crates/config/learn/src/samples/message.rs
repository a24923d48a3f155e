//! Holds a sample message, and writes the keys of its producer.

use plan::System;
use plan::input::Placeholders;
use plan::write::text;

use super::ReadFile;
use super::template::with_literal_words;
use super::unique::{self, Uniqueness};

/// A record or a message whose body is a template.
pub struct Message {
    /// A topic, a queue, or `EXCHANGE:ROUTING_KEY`.
    pub destination: String,
    body: String,
    /// The keys `format` and `schema`, or nothing.
    format: String,
}

impl Message {
    /// Reads `DESTINATION=BODY` or `DESTINATION=@FILE`. `proto` is `FILE` or `FILE#MESSAGE`, with a path from the scenario's folder.
    ///
    /// # Errors
    /// If the value has another form, or its file cannot be read.
    pub fn parse(value: &str, proto: Option<&str>, read: ReadFile<'_>) -> Result<Message, String> {
        let parts =
            value.split_once('=').filter(|(destination, _)| !destination.is_empty() && !destination.contains('{'));
        let (destination, body) =
            parts.ok_or("expected DESTINATION=BODY\nhelp: write 'orders={\"id\": \"o-1\"}', or orders=@order.json")?;
        let body = body.strip_prefix('@').map_or(Ok(body.to_owned()), |path| read(path.as_ref()))?.trim().to_owned();
        super::json::check(&body)?;
        let schema = |proto: &str| {
            proto
                .split_once('#')
                .map_or(text(proto), |(file, name)| format!("{{ file = {}, message = {} }}", text(file), text(name)))
        };
        let format =
            proto.map(|proto| format!("format = \"plain-protobuf\"\nschema = {}\n", schema(proto))).unwrap_or_default();
        Ok(Message { destination: destination.to_owned(), body, format })
    }

    /// `delay` is the key that only Kafka needs, where a consumer may skip the records from before its start.
    /// With `is_for_stomp` the message has bytes, since only then does ActiveMQ send `content-length`, as STOMP's clients do.
    pub(crate) fn keys(&self, system: System, uniqueness: Uniqueness, delay: &str, is_for_stomp: bool) -> String {
        let Message { destination, body, format } = self;
        let body = if unique::is_marked(body) { body.clone() } else { uniqueness.in_body(body, destination) };
        let address = match destination.rsplit_once(':') {
            Some((exchange, key)) => format!("exchange = {}\nrouting_key = {}\n", text(exchange), text(key)),
            None => format!("{} = {}\n", plan::Terms::of(system).topic, text(destination)),
        };
        let has_key = |name| system.keys_of("producer").any(|key| key.name == name);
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
        let template = text(&with_literal_words(&body, &Placeholders::NAMES_WITH_KEY));
        format!("{address}{of_system}{format}template = {template}\n")
    }
}
