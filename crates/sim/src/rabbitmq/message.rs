//! Builds a producer's messages, and reads the identity and the history of a delivered one.

use bytes::Bytes;
use rabbitmq_client::{AMQPValue, Content, FieldTable, Properties};
use scenario::{Publisher, Renderer};
use trace::{Name, RecordText, Text};

use super::declare::text_table;

/// The maximum length of a body in a trace, in bytes.
const MAX_TEXT_BYTES: usize = 256;

/// Generates the messages of one node. Message `number` depends only on the seed, the node and the number.
pub struct MessageSource<'a> {
    node: Name,
    publisher: &'a Publisher,
    renderer: Renderer,
}

impl<'a> MessageSource<'a> {
    pub fn new(node: Name, publisher: &'a Publisher, renderer: Renderer) -> MessageSource<'a> {
        MessageSource { node, publisher, renderer }
    }

    /// The message's id in events.
    pub fn id(&self, number: u64) -> u64 {
        trace::message_id(self.id_property(number).as_bytes())
    }

    fn id_property(&self, number: u64) -> String {
        format!("{}:{number}", self.node)
    }

    pub fn routing_key(&self, number: u64) -> String {
        self.publisher.routing_key_for(self.renderer.key_number(number))
    }

    pub fn content(&mut self, number: u64) -> Content {
        let headers = self.publisher.headers_for(self.renderer.key_number(number));
        let properties = Properties {
            message_id: Some(self.id_property(number).into()),
            delivery_mode: Some(if self.publisher.persistent { 2 } else { 1 }),
            headers: (!headers.is_empty()).then(|| text_table(&headers)),
            priority: self.publisher.priority,
            expiration: self.publisher.expiration.map(|it| it.millis().to_string().into()),
            ..Properties::default()
        };
        Content { properties: properties.encode(), body: Bytes::copy_from_slice(self.renderer.render(number).1) }
    }

    /// The message's `message-id` and the beginning of its body, for a full trace.
    pub fn text(&mut self, number: u64, timestamp: i64) -> Text {
        let key = self.id_property(number);
        let body = self.renderer.render(number).1;
        let value = String::from_utf8_lossy(&body[..body.len().min(MAX_TEXT_BYTES)]).into_owned();
        Text(Some(Box::new(RecordText { key, value, timestamp })))
    }
}

/// The parts of a received message that events report.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MessageInfo {
    /// The message's id in events.
    pub id: u64,
    /// The message's number at its producer, if a built-in producer sent it.
    pub number: Option<u64>,
    /// The header `x-delivery-count`.
    pub delivery_count: u32,
    /// The sum of the counts in the header `x-death`.
    pub deaths: u32,
}

impl MessageInfo {
    /// A message with invalid properties is named by its body, so that the oracles report it as never published.
    pub fn of(content: &Content) -> MessageInfo {
        let Properties { message_id, headers, .. } = Properties::decode(&content.properties).unwrap_or_default();
        let (id, headers) = (message_id.as_ref().map(|id| id.as_str()), headers.unwrap_or_default());
        let deaths = headers.inner().get("x-death").and_then(AMQPValue::as_array).into_iter().flatten();
        let deaths = deaths.filter_map(AMQPValue::as_field_table).map(|death| count(death, "count"));
        MessageInfo {
            id: trace::message_id(id.map_or(&content.body, str::as_bytes)),
            number: id.and_then(|id| id.rsplit_once(':')?.1.parse().ok()),
            delivery_count: count(&headers, "x-delivery-count"),
            deaths: deaths.fold(0, u32::saturating_add),
        }
    }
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
        assert_eq!(MessageInfo::of(&Content { properties, body: Bytes::new() }), expected);
    }
}
