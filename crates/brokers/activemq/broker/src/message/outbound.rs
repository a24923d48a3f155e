//! Converts an OpenWire message to AMQP, as ActiveMQ's outbound transformer does.

use activemq_openwire::{self as openwire, Body, Destination, DestinationKind, MessageType, Primitive, PrimitiveMap};
use amqp::v10::{self, Header, MessageId, OwnedKey, Priority, Properties, Sections, Timestamp, Value};

use super::ids;
use super::inbound::{AMQP_CONNECTION, JAVA_OBJECT, PREFIX, encoding};

/// The id of a message in events. It is the same as the id of the message that an AMQP consumer gets in its place.
pub fn openwire_message_id(message: &openwire::Message) -> u64 {
    let is_native = find(&message.properties().unwrap_or_default(), "NATIVE").is_some();
    match message_id(message) {
        Some(MessageId::String(text)) if !is_native => trace::message_id(text.as_bytes()),
        _ => trace::message_id(&to_amqp(message).id_bytes()),
    }
}

/// `None` for an AMQP message that had no id.
fn message_id(message: &openwire::Message) -> Option<MessageId> {
    let id = &message.message_id;
    match &id.text_view {
        Some(text) => Some(ids::from_text(text)),
        None => (id.producer_id.connection_id != AMQP_CONNECTION).then(|| MessageId::String(id.to_string())),
    }
}

/// Returns the property with this name after [`PREFIX`].
fn find<'a>(properties: &'a PrimitiveMap, name: &str) -> Option<&'a Primitive> {
    properties.iter().find(|(key, _)| key.strip_prefix(PREFIX) == Some(name)).map(|(_, value)| value)
}

/// A body that cannot be decoded becomes data, with the bytes that the producer sent.
pub fn to_amqp(message: &openwire::Message) -> v10::Message {
    let jms = message.properties().unwrap_or_default();
    let body = message.body().unwrap_or_else(|_| Body::Bytes(message.content.clone().unwrap_or_default()));
    if let (Some(Primitive::Bool(true)), Body::Bytes(bytes)) = (find(&jms, "NATIVE"), &body)
        && let Ok(native) = v10::Message::decode(bytes.clone())
    {
        return native;
    }
    let text = |name| match find(&jms, name) {
        Some(Primitive::String(text)) => Some(text.clone()),
        _ => None,
    };
    let time = |milliseconds| (milliseconds != 0).then(|| Timestamp::from_milliseconds(milliseconds));
    let object_type = (message.message_type == MessageType::Object).then(|| JAVA_OBJECT.to_owned());
    let mut sections = Sections {
        header: Header {
            durable: message.persistent,
            priority: Priority(message.priority),
            ttl: None,
            first_acquirer: find(&jms, "FirstAcquirer") == Some(&Primitive::Bool(true)),
            delivery_count: message.redelivery_counter.try_into().unwrap_or(0),
        },
        properties: Properties {
            message_id: message_id(message),
            user_id: message.user_id.clone().map(|text| text.into_bytes().into()),
            to: Some(message.destination.to_string()),
            subject: message.jms_type.clone(),
            reply_to: message.reply_to.as_ref().map(ToString::to_string),
            correlation_id: message.correlation_id.as_deref().map(ids::from_text),
            content_type: text("ContentType").or(object_type).map(Into::into),
            content_encoding: text("ContentEncoding").map(Into::into),
            absolute_expiry_time: time(message.expiration),
            creation_time: time(message.timestamp),
            group_id: message.group_id.clone(),
            group_sequence: message.group_sequence.try_into().ok().filter(|it| *it > 0),
            reply_to_group_id: text("ReplyToGroupID"),
        },
        body: amqp_body(body, message.message_type, find(&jms, "ORIGINAL_ENCODING")),
        ..Sections::default()
    };
    let mut annotate = |name: &str, value| sections.annotations.insert(OwnedKey::Symbol(name.into()), value);
    annotate("x-opt-jms-dest", kind_of(&message.destination));
    if let Some(reply_to) = &message.reply_to {
        annotate("x-opt-jms-reply-to", kind_of(reply_to));
    }
    for (name, primitive) in jms {
        match name.strip_prefix(PREFIX).map(|rest| rest.strip_prefix("MA_")) {
            Some(Some(annotation)) => annotate(annotation, value(primitive)),
            Some(None) => None,
            None => sections.application_properties.insert(name, value(primitive)),
        };
    }
    v10::Message::new(sections)
}

fn kind_of(destination: &Destination) -> Value {
    Value::Byte(match destination.kind {
        DestinationKind::Queue => 0,
        DestinationKind::Topic => 1,
        DestinationKind::TempQueue => 2,
        DestinationKind::TempTopic => 3,
    })
}

fn amqp_body(body: Body, message_type: MessageType, original: Option<&Primitive>) -> v10::Body {
    let was = |encoding| original == Some(&Primitive::Short(encoding));
    match body {
        Body::None if message_type == MessageType::Text => v10::Body::Value(Value::Null),
        Body::None => v10::Body::default(),
        Body::Text(text) if was(encoding::DATA) => v10::Body::Data(text.into()),
        Body::Text(text) => v10::Body::Value(Value::String(text)),
        Body::Bytes(bytes) | Body::Object(bytes) if was(encoding::BINARY) => {
            v10::Body::Value(value(Primitive::Bytes(bytes)))
        }
        Body::Bytes(bytes) | Body::Object(bytes) => v10::Body::Data(bytes),
        Body::Map(map) => v10::Body::Value(value(Primitive::Map(map))),
        Body::Stream(items) if was(encoding::SEQUENCE) => v10::Body::Sequence(items.into_iter().map(value).collect()),
        Body::Stream(items) => v10::Body::Value(value(Primitive::List(items))),
    }
}

fn value(primitive: Primitive) -> Value {
    match primitive {
        Primitive::Null => Value::Null,
        Primitive::Bool(flag) => Value::Bool(flag),
        Primitive::Byte(number) => Value::Byte(number),
        Primitive::Char(unit) => Value::Char(char::from_u32(unit.into()).unwrap_or(char::REPLACEMENT_CHARACTER)),
        Primitive::Short(number) => Value::Short(number),
        Primitive::Int(number) => Value::Int(number),
        Primitive::Long(number) => Value::Long(number),
        Primitive::Double(number) => Value::Double(number.into()),
        Primitive::Float(number) => Value::Float(number.into()),
        Primitive::String(text) => Value::String(text),
        Primitive::Bytes(bytes) => Value::Binary(bytes.to_vec().into()),
        Primitive::Map(map) => Value::Map(map.into_iter().map(|(name, it)| (Value::String(name), value(it))).collect()),
        Primitive::List(items) => Value::List(items.into_iter().map(value).collect()),
    }
}
