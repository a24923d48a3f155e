//! A message as queues hold it.

use std::rc::Rc;

use amqp::v091::{AMQPValue, Content, Exception, FieldTable, Properties, Publish, ReplyCode};
use bytes::Bytes;

use crate::arguments::{check_expiry, type_name};
use crate::codec::Codec;

/// An estimate of the memory for a message in addition to its content, in bytes.
const OVERHEAD_BYTES: u64 = 256;

/// The longest exchange name or routing key that fits into a delivery, in bytes.
const MAX_NAME_BYTES: usize = 255;

/// A published message. Clones share one copy.
#[derive(Clone, Debug, PartialEq)]
pub struct Message(Rc<Inner>);

#[derive(Clone, Debug, PartialEq)]
struct Inner {
    route: Route,
    content: Content,
    id: u64,
    persistent: bool,
    priority: u8,
    expiration: Option<u64>,
    extension: Option<Box<Extension>>,
}

/// The additional state of a message that an AMQP 1.0 client has published, or whose delivery has failed.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Extension {
    sections: Option<Bytes>,
    /// The id in the trace that the sections have.
    id: Option<u64>,
    failed_deliveries: u32,
}

/// The bits of an encoded message's flags.
const DEAD_LETTER: u8 = 1;
const EXTENDED: u8 = 2;

/// The way by which a message reaches its queues.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Route {
    pub exchange: String,
    /// The routing key, then the keys of `CC`, then those of `BCC`.
    pub keys: Vec<String>,
    /// The number of keys that are not from `BCC`.
    pub visible_keys: u32,
    pub is_dead_letter: bool,
}

struct_codec!(Extension { sections, id, failed_deliveries });

impl Message {
    /// Checks a published message's `expiration`, `CC` and `BCC`, and removes `BCC`.
    pub fn from_publish(publish: &Publish) -> Result<Message, Exception> {
        Message::new(publish.exchange.as_str(), publish.routing_key.as_str(), &publish.content, &publish.properties)
    }

    /// The same as [`Message::from_publish`]. `properties` must be the decoded properties of `content`.
    pub fn new(exchange: &str, key: &str, content: &Content, properties: &Properties) -> Result<Message, Exception> {
        let expiration = parse_expiration(properties)?;
        let mut keys = vec![key.to_owned()];
        keys.extend(header_keys(properties, "CC")?);
        let visible_keys = keys.len() as u32;
        keys.extend(header_keys(properties, "BCC")?);

        let mut content = content.clone();
        if let Some(headers) = properties.headers.as_ref().filter(|headers| headers.contains_key("BCC")) {
            let mut headers = headers.inner().clone();
            headers.remove("BCC");
            content.properties = Properties { headers: Some(headers.into()), ..properties.clone() }.encode();
        }
        let route = Route { exchange: exchange.to_owned(), keys, visible_keys, is_dead_letter: false };
        Ok(Message::from_parts(route, content, properties, expiration, None))
    }

    pub(crate) fn from_parts(
        route: Route,
        content: Content,
        properties: &Properties,
        expiration: Option<u64>,
        extension: Option<Box<Extension>>,
    ) -> Self {
        let id = extension.as_ref().and_then(|extension| extension.id).unwrap_or_else(|| {
            trace::message_id(properties.message_id.as_ref().map_or(&content.body, |id| id.as_str().as_bytes()))
        });
        let (persistent, priority) = (properties.delivery_mode == Some(2), properties.priority.unwrap_or(0));
        Message(Rc::new(Inner { route, content, id, persistent, priority, expiration, extension }))
    }

    /// Adds the AMQP 1.0 sections that this message was converted from, and their id in the trace.
    pub fn with_sections(mut self, sections: Bytes, id: u64) -> Message {
        Rc::make_mut(&mut self.0).id = id;
        self.extended(|extension| (extension.sections, extension.id) = (Some(sections), Some(id)))
    }

    /// The encoded sections, if an AMQP 1.0 client has published the message.
    pub fn sections(&self) -> Option<&Bytes> {
        self.0.extension.as_ref()?.sections.as_ref()
    }

    /// AMQP 1.0's `delivery-count`: the failed deliveries from quorum queues, which a dead letter keeps.
    pub fn failed_deliveries(&self) -> u32 {
        self.0.extension.as_ref().map_or(0, |extension| extension.failed_deliveries)
    }

    pub(crate) fn extension(&self) -> Option<&Extension> {
        self.0.extension.as_deref()
    }

    /// Raises [`Message::failed_deliveries`].
    pub(crate) fn with_failed_delivery(self) -> Message {
        self.extended(|extension| extension.failed_deliveries = extension.failed_deliveries.saturating_add(1))
    }

    fn extended(mut self, change: impl FnOnce(&mut Extension)) -> Message {
        change(Rc::make_mut(&mut self.0).extension.get_or_insert_default());
        self
    }

    /// Adds or replaces headers.
    pub(crate) fn with_headers(mut self, headers: &FieldTable) -> Message {
        if !headers.inner().is_empty() {
            let mut properties = self.properties();
            for (name, value) in headers {
                properties.headers.get_or_insert_default().insert(name.clone(), value.clone());
            }
            Rc::make_mut(&mut self.0).content.properties = properties.encode();
        }
        self
    }

    pub(crate) fn route(&self) -> &Route {
        &self.0.route
    }

    /// The exchange that the message was published or dead-lettered to.
    pub fn exchange(&self) -> &str {
        &self.0.route.exchange
    }

    /// The routing key that deliveries name.
    pub fn routing_key(&self) -> &str {
        &self.0.route.keys[0]
    }

    /// All keys to route by: the routing key and those of the headers `CC` and `BCC`.
    pub fn routing_keys(&self) -> &[String] {
        &self.0.route.keys
    }

    /// The encoded properties and the body.
    pub fn content(&self) -> &Content {
        &self.0.content
    }

    /// Decodes the properties again.
    pub fn properties(&self) -> Properties {
        Properties::decode(&self.0.content.properties).expect("the properties were decoded when the message was made")
    }

    /// The message's id in the trace.
    pub fn id(&self) -> u64 {
        self.0.id
    }

    /// Whether the delivery mode is 2.
    pub fn is_persistent(&self) -> bool {
        self.0.persistent
    }

    /// Whether the message came from another queue.
    pub fn is_dead_letter(&self) -> bool {
        self.0.route.is_dead_letter
    }

    /// The `priority` property, or 0.
    pub fn priority(&self) -> u8 {
        self.0.priority
    }

    /// The `expiration` property, in milliseconds.
    pub fn expiration(&self) -> Option<u64> {
        self.0.expiration
    }

    /// The size that counts towards `x-max-length-bytes`.
    pub fn body_bytes(&self) -> u64 {
        self.0.content.body.len() as u64
    }

    /// An estimate of the memory that the message takes in a queue, in bytes.
    pub fn memory_bytes(&self) -> u64 {
        let keys: usize = self.routing_keys().iter().map(|key| key.len() + size_of::<u64>()).sum();
        self.body_bytes() + (self.0.content.properties.len() + keys) as u64 + OVERHEAD_BYTES
    }
}

impl Codec for Message {
    fn write(&self, out: &mut Vec<u8>) {
        let Inner { route, content, extension, .. } = &*self.0;
        route.exchange.write(out);
        route.keys.write(out);
        route.visible_keys.write(out);
        out.push((u8::from(route.is_dead_letter) * DEAD_LETTER) | (u8::from(extension.is_some()) * EXTENDED));
        content.properties.write(out);
        content.body.write(out);
        extension.iter().for_each(|extension| extension.write(out));
    }

    fn read(input: &mut Bytes) -> Option<Message> {
        let (exchange, keys, visible_keys) = (Codec::read(input)?, Codec::read(input)?, Codec::read(input)?);
        let flags = u8::read(input).filter(|flags| *flags <= DEAD_LETTER | EXTENDED)?;
        let route = Route { exchange, keys, visible_keys, is_dead_letter: flags & DEAD_LETTER != 0 };
        let is_valid = (1..=route.keys.len()).contains(&(route.visible_keys as usize))
            && route.exchange.len().max(route.keys[0].len()) <= MAX_NAME_BYTES;
        let content = Content { properties: Bytes::read(input)?, body: Bytes::read(input)? };
        let properties = Properties::decode(&content.properties)?;
        let expiration = parse_expiration(&properties).ok()?;
        let extension = if flags & EXTENDED != 0 { Some(Box::new(Extension::read(input)?)) } else { None };
        is_valid.then(|| Message::from_parts(route, content, &properties, expiration, extension))
    }
}

public_codec!(Message, "message");

fn parse_expiration(properties: &Properties) -> Result<Option<u64>, Exception> {
    let Some(text) = properties.expiration.as_ref().map(|text| text.as_str()) else { return Ok(None) };
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let leftover = unsigned.trim_start_matches(|character: char| character.is_ascii_digit());
    let result = if leftover.len() == unsigned.len() {
        Err("no_integer".to_owned())
    } else if !leftover.is_empty() {
        Err(format!("{{leftover_string,{leftover:?}}}"))
    } else {
        text.parse().map_err(|_| format!("{{value_too_large,{text}}}")).and_then(check_expiry)
    };
    result.map(Some).map_err(|reason| {
        Exception::new(ReplyCode::PreconditionFailed, format!("invalid expiration '{text}': {reason}"))
    })
}

/// The routing keys in the header `CC` or `BCC`. Elements that are not strings are ignored.
fn header_keys(properties: &Properties, header: &str) -> Result<Vec<String>, Exception> {
    match properties.headers.as_ref().map(FieldTable::inner).and_then(|headers| headers.get(header)) {
        None => Ok(Vec::new()),
        Some(AMQPValue::FieldArray(values)) => {
            Ok(values.into_iter().filter_map(AMQPValue::as_long_string).map(ToString::to_string).collect())
        }
        Some(other) => Err(Exception::new(
            ReplyCode::PreconditionFailed,
            format!("invalid message: {{unacceptable_type_in_header,\"{header}\",{}}}", type_name(other)),
        )),
    }
}
