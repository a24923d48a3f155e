//! Converts messages between the two versions of AMQP, like RabbitMQ's `mc_amqpl` and `mc_amqp`.
//!
//! Queues hold every message in the form of 0-9-1, by which they route, expire and dead-letter it. A message from a 1.0
//! publisher also keeps its sections.

use amqp::v10::{
    self, AmqpError, Annotations, Body, Error, Header, MessageId, OwnedKey, Priority, Sections, Value, error,
};
use amqp::v091::{self, AMQPValue, Content, FieldTable, ShortString};
use rabbitmq_queue::{Delivery, Message};

use super::address::{MAX_NAME_BYTES, percent_decode, queue_address};
use super::link::to_error;
use super::value::{from_seconds, insert_header, short_string, to_seconds, to_v10};

/// The `type` of a 0-9-1 message whose body consists of encoded sections.
const ENCODED_BODY: &str = "amqp-1.0";
const TYPE_ANNOTATION: &str = "x-basic-type";

/// Returns the message for the queues, and the headers to route it by.
pub fn to_queue_message(
    exchange: &str,
    key: &str,
    sections: &v10::Message,
) -> Result<(Message, Option<FieldTable>), Error> {
    if key.len() > MAX_NAME_BYTES {
        return Err(error(AmqpError::InvalidField, format!("a routing key may have at most {MAX_NAME_BYTES} bytes")));
    }
    let mut properties = to_properties(sections);
    let body = if let Ok(Body::Data(bytes)) = sections.body() {
        bytes
    } else {
        properties.message_type = Some(ENCODED_BODY.into());
        sections.encoded_body()
    };
    let message = Message::new(exchange, key, &Content { properties: properties.encode(), body }, &properties)
        .map_err(to_error)?;
    Ok((message.with_sections(sections.bytes().clone(), trace::message_id(&sections.id_bytes())), properties.headers))
}

fn to_properties(sections: &v10::Message) -> v091::Properties {
    let (header, properties) = (sections.header(), sections.properties());
    let annotations = sections.annotations().iter();
    let mut headers = annotation_headers(&mut annotations.filter_map(|(key, value)| match key {
        OwnedKey::Symbol(name) => Some((name.as_str(), value)),
        OwnedKey::Ulong(_) => None,
    }));
    // Only the annotation `x-cc` adds routing keys.
    for (name, value) in sections.application_properties().iter().filter(|(name, _)| *name != "CC" && *name != "BCC") {
        insert_header(&mut headers, name, value);
    }
    let reply_to = properties.reply_to.as_ref();
    let reply_to = reply_to.and_then(|to| to.strip_prefix("/queues/").map_or(Some(to.clone()), percent_decode));
    v091::Properties {
        message_id: properties.message_id.as_ref().and_then(|id| id_to_v091(id, "x-message-id", &mut headers)),
        correlation_id: properties
            .correlation_id
            .as_ref()
            .and_then(|id| id_to_v091(id, "x-correlation-id", &mut headers)),
        headers: (!headers.inner().is_empty()).then_some(headers),
        content_type: properties.content_type.as_ref().and_then(|it| short_string(it)),
        content_encoding: properties.content_encoding.as_ref().and_then(|it| short_string(it)),
        delivery_mode: header.durable.then_some(2),
        priority: (header.priority != Priority::default()).then_some(header.priority.0),
        reply_to: reply_to.and_then(|it| short_string(&it)),
        expiration: header.ttl.map(|ttl| ttl.to_string().into()),
        timestamp: properties.creation_time.as_ref().map(to_seconds),
        message_type: match sections.annotations().get(&OwnedKey::from(TYPE_ANNOTATION)) {
            Some(Value::String(name)) => short_string(name),
            _ => None,
        },
        user_id: properties.user_id.as_ref().and_then(|it| short_string(str::from_utf8(it).ok()?)),
        app_id: properties.group_id.as_ref().and_then(|it| short_string(it)),
        cluster_id: None,
    }
}

/// The headers for annotations. Those that the broker sets itself are left out.
pub fn annotation_headers(annotations: &mut dyn Iterator<Item = (&str, &Value)>) -> FieldTable {
    let mut headers = FieldTable::default();
    for (name, value) in annotations {
        match name {
            "x-cc" => insert_header(&mut headers, "CC", value),
            "x-exchange" | "x-routing-key" | "x-death" => {}
            _ if name.starts_with("x-") && !name.starts_with("x-basic-") => insert_header(&mut headers, name, value),
            _ => {}
        }
    }
    headers
}

/// An id that is no short string goes into the header `name`.
fn id_to_v091(id: &MessageId, name: &str, headers: &mut FieldTable) -> Option<ShortString> {
    let value = match id {
        MessageId::Ulong(number) => return Some(number.to_string().into()),
        MessageId::Uuid(uuid) => return Some(uuid_urn(u128::from_be_bytes(*uuid.as_inner())).into()),
        MessageId::String(text) if short_string(text).is_some() => return short_string(text),
        MessageId::String(text) => AMQPValue::LongString(text.as_str().into()),
        MessageId::Binary(bytes) => AMQPValue::ByteArray(bytes.to_vec().into()),
    };
    headers.insert(name.into(), value);
    None
}

fn id_to_v10(id: &ShortString) -> MessageId {
    let digits = id.as_str().strip_prefix("urn:uuid:").map(|uuid| uuid.replace('-', ""));
    let uuid = digits.and_then(|digits| u128::from_str_radix(&digits, 16).ok());
    match uuid.filter(|uuid| uuid_urn(*uuid).eq_ignore_ascii_case(id.as_str())) {
        Some(uuid) => MessageId::Uuid(uuid.to_be_bytes().into()),
        None => MessageId::String(id.to_string()),
    }
}

fn uuid_urn(uuid: u128) -> String {
    let hex = format!("{uuid:032x}");
    format!("urn:uuid:{}-{}-{}-{}-{}", &hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..])
}

/// The message for a 1.0 consumer.
pub fn to_sections(delivery: &Delivery) -> v10::Message {
    let (message, properties) = (&delivery.message, delivery.message.properties());
    let (sections, published_headers) = match message.sections().and_then(|it| v10::Message::decode(it.clone()).ok()) {
        Some(sections) => (sections.clone(), to_properties(&sections).headers.unwrap_or_default()),
        None => (from_content(message, &properties), FieldTable::default()),
    };
    let mut annotations = sections.annotations().clone();
    for (name, value) in properties.headers.iter().flatten() {
        if published_headers.inner().get(name) != Some(value) {
            annotate(&mut annotations, message, name.as_str(), value);
        }
    }
    annotations.insert("x-exchange".into(), Value::String(message.exchange().into()));
    annotations.insert("x-routing-key".into(), Value::String(message.routing_key().into()));
    if delivery.delivery_count > 0 {
        annotations.insert("x-delivery-count".into(), Value::Long(delivery.delivery_count.cast_signed()));
    }
    let header = Header {
        durable: message.is_persistent(),
        priority: properties.priority.map(Priority).unwrap_or_default(),
        ttl: message.expiration().map(|ttl| ttl.try_into().unwrap_or(u32::MAX)),
        first_acquirer: !delivery.redelivered && !message.is_dead_letter(),
        delivery_count: message.failed_deliveries(),
    };
    sections.with_head(header, annotations)
}

/// Adds the annotation for a header, if it has one.
fn annotate(annotations: &mut Annotations, message: &Message, header: &str, value: &AMQPValue) {
    let (name, value) = match (header, value) {
        ("x-death", AMQPValue::FieldArray(deaths)) if message.is_dead_letter() => {
            let deaths = deaths.into_iter().filter_map(AMQPValue::as_field_table).filter_map(death_to_v10);
            ("x-opt-deaths", Some(Value::Array(deaths.collect())))
        }
        ("CC", _) => ("x-cc", to_v10(value)),
        _ if header.starts_with("x-") => (header, to_v10(value)),
        _ => return,
    };
    value.into_iter().for_each(|value| _ = annotations.insert(name.into(), value));
}

fn death_to_v10(death: &FieldTable) -> Option<Value> {
    let field = |name: &str| death.inner().get(name);
    let text = |name: &str| Some(field(name)?.as_long_string()?.to_string());
    let keys = field("routing-keys")?.as_array()?.into_iter().filter_map(AMQPValue::as_long_string);
    let ttl = text("original-expiration").and_then(|ttl| ttl.parse().ok()).map(|ttl| ("ttl", Value::Uint(ttl)));
    let fields = [
        ("queue", Value::String(text("queue")?)),
        ("reason", Value::Symbol(text("reason")?.into())),
        ("count", Value::Ulong(field("count")?.as_long_long_int()?.cast_unsigned())),
        ("first-time", to_v10(field("time")?)?),
        ("last-time", to_v10(field("time")?)?),
        ("exchange", Value::String(text("exchange")?)),
        ("routing-keys", Value::Array(keys.map(|key| Value::String(key.to_string())).collect())),
    ];
    Some(Value::Map(ttl.into_iter().chain(fields).map(|(name, value)| (Value::Symbol(name.into()), value)).collect()))
}

/// The bare message for one that was published with 0-9-1.
fn from_content(message: &Message, properties: &v091::Properties) -> v10::Message {
    let mut sections = Sections { properties: from_properties(properties), ..Sections::default() };
    for (name, value) in properties.headers.iter().flatten() {
        let is_simple = !matches!(value, AMQPValue::FieldArray(_) | AMQPValue::FieldTable(_));
        if let Some(value) = to_v10(value).filter(|_| is_simple && !name.as_str().starts_with("x-")) {
            sections.application_properties.insert(name.to_string(), value);
        }
    }
    let body = &message.content().body;
    if let Some(name) = &properties.message_type {
        sections.annotations.insert(TYPE_ANNOTATION.into(), Value::String(name.to_string()));
        if name.as_str() == ENCODED_BODY
            && let Some(message) = with_encoded_body(sections.clone(), body)
        {
            return message;
        }
    }
    v10::Message::new(Sections { body: Body::Data(body.clone()), ..sections })
}

/// Returns `None` if `body` does not consist of sections.
fn with_encoded_body(sections: Sections, body: &[u8]) -> Option<v10::Message> {
    let empty = v10::Message::new(sections);
    let before_body = &empty.bytes()[..empty.bytes().len() - empty.encoded_body().len()];
    v10::Message::decode([before_body, body].concat().into()).ok().filter(|it| !it.encoded_body().is_empty())
}

fn from_properties(properties: &v091::Properties) -> v10::Properties {
    v10::Properties {
        message_id: properties.message_id.as_ref().map(id_to_v10),
        correlation_id: properties.correlation_id.as_ref().map(id_to_v10),
        user_id: properties.user_id.as_ref().map(|user| user.as_str().as_bytes().to_vec().into()),
        reply_to: properties.reply_to.as_ref().map(|queue| queue_address(queue.as_str())),
        content_type: properties.content_type.as_ref().map(|it| it.as_str().into()),
        content_encoding: properties.content_encoding.as_ref().map(|it| it.as_str().into()),
        creation_time: properties.timestamp.map(from_seconds),
        group_id: properties.app_id.as_ref().map(ToString::to_string),
        ..v10::Properties::default()
    }
}
