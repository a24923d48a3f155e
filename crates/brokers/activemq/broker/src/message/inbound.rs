//! Converts an AMQP message to OpenWire, as ActiveMQ's inbound transformers do.

use activemq_openwire::{self as openwire, Body, Destination, MessageType, Primitive, PrimitiveMap, ProducerId};
use amqp::v10::{self, Header, OwnedKey, Properties, Value};

use super::amqp::{group_of, group_sequence_of};
use super::{Message, ORIGINAL_DESTINATION_ANNOTATION, PRODUCER_ID_ANNOTATION, PRODUCER_SEQUENCE_ANNOTATION, ids};

/// The beginning of the properties that keep the parts of an AMQP message for which JMS has no header.
pub const PREFIX: &str = "JMS_AMQP_";
pub const JAVA_OBJECT: &str = "application/x-java-serialized-object";
/// The connection in the ids of AMQP messages, whose producers have no ids of their own.
pub const AMQP_CONNECTION: &str = "ID:amqp";

/// The values of the property `JMS_AMQP_ORIGINAL_ENCODING`, which names the section that had the body.
pub mod encoding {
    pub const NONE: i16 = 1;
    pub const DATA: i16 = 2;
    pub const SEQUENCE: i16 = 3;
    pub const NULL: i16 = 4;
    pub const STRING: i16 = 5;
    pub const BINARY: i16 = 6;
    pub const MAP: i16 = 7;
    pub const LIST: i16 = 8;
}

/// The option `transport.transformer` of the AMQP connector.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Transformer {
    /// A `BytesMessage` has the whole encoded message.
    Native,
    /// The body decides the type of the JMS message.
    Jms,
}

/// A `BytesMessage` with the message's bytes, and with none of its headers.
pub fn opaque(stored: &Message, entry: u64) -> openwire::Message {
    // The Java client's check for duplicates needs small numbers, which rise for each producer.
    let producer_id = ProducerId { connection_id: AMQP_CONNECTION.into(), session_id: 0, value: (entry >> 30) as i64 };
    let producer_sequence_id = (entry & ((1 << 30) - 1)) as i64;
    openwire::Message {
        message_type: MessageType::Bytes,
        content: Some(stored.bytes.clone()),
        producer_id: Some(producer_id.clone()),
        message_id: openwire::MessageId { producer_id, producer_sequence_id, ..Default::default() },
        persistent: stored.is_persistent,
        expiration: stored.expiration,
        ..Default::default()
    }
}

/// The message of a client that stands for an OpenWire client always has its JMS type, and keeps its producer's id.
pub fn to_openwire(
    stored: &Message,
    amqp: &v10::Message,
    entry: u64,
    source: &Destination,
    transformer: Transformer,
) -> openwire::Message {
    let (header, properties) = (amqp.header(), amqp.properties());
    let mut message = openwire::Message {
        destination: source.clone(),
        original_destination: stored.dead_letter.as_ref().map(|cause| Destination::parse(&cause.destination)),
        priority: header.priority.0.min(9),
        redelivery_counter: header.delivery_count.try_into().unwrap_or(i32::MAX),
        user_id: properties.user_id.as_ref().map(|bytes| String::from_utf8_lossy(bytes).into()),
        jms_type: properties.subject.clone(),
        reply_to: properties.reply_to.as_deref().filter(|it| !it.trim().is_empty()).map(Destination::parse),
        correlation_id: properties.correlation_id.as_ref().map(ids::to_text),
        timestamp: properties.creation_time.as_ref().map_or(0, |time| time.milliseconds()),
        group_id: group_of(amqp).map(Into::into),
        group_sequence: group_sequence_of(amqp),
        ..opaque(stored, entry)
    };
    message.message_id.text_view = properties.message_id.as_ref().map(ids::to_text);
    if let Some(id) = &stored.producer {
        message.message_id.producer_id = ProducerId { connection_id: id.producer.clone(), ..ProducerId::default() };
        message.message_id.producer_sequence_id = id.sequence.cast_signed();
    }
    let is_jms = transformer == Transformer::Jms
        || stored.producer.is_some()
        || stored.dead_letter.as_ref().is_some_and(|cause| cause.is_from_openwire);
    let marker = match is_jms.then(|| jms_body(amqp)).flatten() {
        Some((body, encoding)) => {
            message.set_body(body);
            if encoding == encoding::NULL {
                message.message_type = MessageType::Text;
            }
            (format!("{PREFIX}ORIGINAL_ENCODING"), Primitive::Short(encoding))
        }
        None => (format!("{PREFIX}NATIVE"), Primitive::Bool(true)),
    };
    message.set_properties(&[jms_properties(amqp), vec![marker]].concat());
    message
}

/// Returns the body with its encoding, or `None` if JMS has no such body.
fn jms_body(amqp: &v10::Message) -> Option<(Body, i16)> {
    let content_type = amqp.properties().content_type.as_ref().map_or("", |it| it.0.as_str());
    let binary = |bytes| if content_type == JAVA_OBJECT { Body::Object(bytes) } else { Body::Bytes(bytes) };
    Some(match amqp.body().ok()? {
        v10::Body::Data(bytes) if amqp.encoded_body().is_empty() => (binary(bytes), encoding::NONE),
        v10::Body::Data(bytes) => match is_utf8_text(content_type).then(|| str::from_utf8(&bytes)) {
            Some(Ok(text)) => (Body::Text(text.into()), encoding::DATA),
            _ => (binary(bytes), encoding::DATA),
        },
        v10::Body::Sequence(items) => (Body::Stream(primitives(&items)?), encoding::SEQUENCE),
        v10::Body::Value(Value::Null) => (Body::None, encoding::NULL),
        v10::Body::Value(Value::String(text)) => (Body::Text(text), encoding::STRING),
        v10::Body::Value(Value::Binary(bytes)) => (binary(bytes.into_vec().into()), encoding::BINARY),
        v10::Body::Value(value) => match primitive(&value)? {
            Primitive::Map(map) => (Body::Map(map), encoding::MAP),
            Primitive::List(items) => (Body::Stream(items), encoding::LIST),
            _ => return None,
        },
    })
}

fn is_utf8_text(content_type: &str) -> bool {
    let content_type = content_type.to_lowercase();
    let mut parts = content_type.split(';').map(str::trim);
    let is_text = match parts.next().and_then(|it| it.split_once('/')) {
        Some(("text", _) | ("application", "xml" | "xml-dtd" | "json" | "javascript" | "ecmascript")) => true,
        Some(("application", subtype)) => subtype.ends_with("+xml") || subtype.ends_with("+json"),
        _ => false,
    };
    is_text && parts.filter_map(|it| it.strip_prefix("charset=")).all(|it| it.trim_matches('"') == "utf-8")
}

/// Leaves out the values of types that JMS lacks.
fn jms_properties(amqp: &v10::Message) -> PrimitiveMap {
    let (header, properties) = (amqp.header(), amqp.properties());
    let text = |text: Option<&String>| text.cloned().map(Primitive::String);
    let flag = |is_set: bool| is_set.then_some(Primitive::Bool(true));
    let fields = [
        ("HEADER", flag(*header != Header::default())),
        ("FirstAcquirer", flag(header.first_acquirer)),
        ("PROPERTIES", flag(*properties != Properties::default())),
        ("ContentType", text(properties.content_type.as_ref().map(|it| &it.0))),
        ("ContentEncoding", text(properties.content_encoding.as_ref().map(|it| &it.0))),
        ("ReplyToGroupID", text(properties.reply_to_group_id.as_ref())),
    ];
    let mut map: PrimitiveMap =
        fields.into_iter().filter_map(|(name, value)| Some((format!("{PREFIX}{name}"), value?))).collect();
    let own = [PRODUCER_ID_ANNOTATION, PRODUCER_SEQUENCE_ANNOTATION, ORIGINAL_DESTINATION_ANNOTATION];
    for (key, value) in amqp.annotations().iter() {
        if let OwnedKey::Symbol(name) = key
            && !own.contains(&name.0.as_str())
        {
            map.extend(property(value).map(|value| (format!("{PREFIX}MA_{}", name.0), value)));
        }
    }
    for (name, value) in amqp.application_properties().iter() {
        if !matches!(name.as_str(), "JMSXGroupID" | "JMSXGroupSeq") {
            map.extend(property(value).map(|value| (name.clone(), value)));
        }
    }
    map
}

/// An unsigned number gets the signed type of its size, or the next larger one if it needs that.
fn property(value: &Value) -> Option<Primitive> {
    Some(match *value {
        Value::Ubyte(number) => number.try_into().map_or(Primitive::Short(number.into()), Primitive::Byte),
        Value::Ushort(number) => number.try_into().map_or(Primitive::Int(number.into()), Primitive::Short),
        Value::Uint(number) => number.try_into().map_or(Primitive::Long(number.into()), Primitive::Int),
        Value::Ulong(number) => Primitive::Long(number.cast_signed()),
        Value::Symbol(ref text) => Primitive::String(text.0.clone()),
        _ => primitive(value)?,
    })
}

fn primitives(values: &[Value]) -> Option<Vec<Primitive>> {
    values.iter().map(primitive).collect()
}

fn primitive(value: &Value) -> Option<Primitive> {
    Some(match value {
        Value::Null => Primitive::Null,
        Value::Bool(value) => Primitive::Bool(*value),
        Value::Byte(number) => Primitive::Byte(*number),
        Value::Short(number) => Primitive::Short(*number),
        Value::Int(number) => Primitive::Int(*number),
        Value::Long(number) => Primitive::Long(*number),
        Value::Float(number) => Primitive::Float(number.0),
        Value::Double(number) => Primitive::Double(number.0),
        Value::Char(character) => Primitive::Char(u32::from(*character).try_into().ok()?),
        Value::String(text) => Primitive::String(text.clone()),
        Value::Binary(bytes) => Primitive::Bytes(bytes.to_vec().into()),
        Value::List(items) => Primitive::List(primitives(items)?),
        Value::Map(map) => {
            let entry = |(key, value): (&Value, &Value)| match key {
                Value::String(name) => Some((name.clone(), primitive(value)?)),
                _ => None,
            };
            Primitive::Map(map.iter().map(entry).collect::<Option<_>>()?)
        }
        _ => return None,
    })
}
