//! Builds a producer's messages, and reads the identity and the history of a delivered one.

use bytes::Bytes;
use harness::component::input::Record;
use queue_harness::message::{MessageInfo, MessageSource, number_in};
use rabbitmq_client::{AMQPValue, Content, FieldTable, Properties, ShortString};

use super::declare::text_table;

pub fn content(source: &mut MessageSource, number: u64) -> Content {
    let (publisher, Record { value, headers, properties, .. }) = (source.publisher, source.content(number));
    let property = |name: &str| properties.get(name).map(|value| value.clone().into());
    let properties = Properties {
        message_id: Some(source.id_property(number).into()),
        delivery_mode: Some(if publisher.persistent { 2 } else { 1 }),
        headers: (!headers.is_empty()).then(|| text_table(&headers)),
        priority: publisher.priority,
        expiration: publisher.expiration.map(|it| it.millis().to_string().into()),
        content_type: property("content_type"),
        content_encoding: property("content_encoding"),
        message_type: property("type"),
        reply_to: property("reply_to"),
        correlation_id: property("correlation_id"),
        app_id: property("app_id"),
        ..Properties::default()
    };
    Content { properties: properties.encode(), body: value.into() }
}

/// The id that a broker gives a message that is published with this content.
pub fn id(content: &Content) -> u64 {
    let id = Properties::decode(&content.properties).and_then(|properties| properties.message_id);
    trace::message_id(id.as_ref().map_or(&content.body, |id| id.as_str().as_bytes()))
}

/// The body of a message that was published in AMQP 1.0 with a value in place of data. RabbitMQ passes its sections on encoded.
fn decoded_body(content: &Content, message_type: Option<ShortString>) -> Option<Bytes> {
    message_type.filter(|it| it.as_str() == "amqp-1.0")?;
    amqp::v10::Message::decode(content.body.clone()).ok().map(|message| message.body_bytes())
}

/// A message with invalid properties is named by its body, so that the oracles report it as never published.
pub fn info(content: &Content) -> MessageInfo {
    let Properties { message_id, headers, message_type, .. } =
        Properties::decode(&content.properties).unwrap_or_default();
    let (id, headers) = (message_id.as_ref().map(|id| id.as_str()), headers.unwrap_or_default());
    let deaths = headers.inner().get("x-death").and_then(AMQPValue::as_array).into_iter().flatten();
    let deaths = deaths.filter_map(AMQPValue::as_field_table).map(|death| count(death, "count"));
    let decoded = decoded_body(content, message_type);
    MessageInfo {
        id: trace::message_id(id.map_or(decoded.as_ref().unwrap_or(&content.body), str::as_bytes)),
        number: id.and_then(number_in),
        delivery_count: count(&headers, "x-delivery-count"),
        deaths: deaths.fold(0, u32::saturating_add),
    }
}

/// The headers that are texts, numbers or booleans, each as a text.
pub fn texts(headers: &FieldTable) -> harness::judge::flows::Headers {
    let text = |value: &AMQPValue| {
        Some(match value {
            AMQPValue::LongString(it) => it.as_bytes().to_vec(),
            AMQPValue::ShortString(it) => it.as_str().into(),
            AMQPValue::Boolean(it) => it.to_string().into(),
            AMQPValue::ShortShortInt(it) => it.to_string().into(),
            AMQPValue::ShortShortUInt(it) => it.to_string().into(),
            AMQPValue::ShortInt(it) => it.to_string().into(),
            AMQPValue::ShortUInt(it) => it.to_string().into(),
            AMQPValue::LongInt(it) => it.to_string().into(),
            AMQPValue::LongUInt(it) => it.to_string().into(),
            AMQPValue::LongLongInt(it) => it.to_string().into(),
            AMQPValue::Double(it) => it.to_string().into(),
            _ => return None,
        })
    };
    headers.inner().iter().filter_map(|(name, value)| Some((name.to_string(), text(value)?.into()))).collect()
}

/// The value of a counter in a table; 0 if it is absent.
fn count(table: &FieldTable, name: &str) -> u32 {
    let value = match table.inner().get(name) {
        Some(AMQPValue::LongLongInt(value)) => *value,
        Some(AMQPValue::LongInt(value)) => i64::from(*value),
        _ => 0,
    };
    value.clamp(0, u32::MAX.into()) as u32
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(entries: Vec<(&str, AMQPValue)>) -> FieldTable {
        FieldTable::from(
            entries.into_iter().map(|(name, value)| (name.into(), value)).collect::<std::collections::BTreeMap<_, _>>(),
        )
    }

    #[test]
    fn deaths_are_summed_over_all_queues_and_reasons() {
        let death = |count| AMQPValue::FieldTable(table(vec![("count", AMQPValue::LongLongInt(count))]));
        let deaths = AMQPValue::FieldArray(vec![death(2), death(3)].into());
        let headers = Some(table(vec![("x-death", deaths), ("x-delivery-count", AMQPValue::LongLongInt(4))]));
        let properties = Properties { message_id: Some("shop-0:7".into()), headers, ..Properties::default() }.encode();
        let expected =
            MessageInfo { id: trace::message_id(b"shop-0:7"), number: Some(7), delivery_count: 4, deaths: 5 };
        assert_eq!(info(&Content { properties, body: Bytes::new() }), expected);
    }
}
