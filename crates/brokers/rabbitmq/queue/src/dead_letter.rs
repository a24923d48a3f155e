//! Turns a message into a dead letter, and detects cycles by its header `x-death`.

use std::collections::BTreeMap;

use amqp::v091::{AMQPValue, Content, FieldTable, ShortString};

use crate::arguments::{integer, string, text_value};
use crate::message::Route;
use crate::{DeadLetterConfig, Message, Version};

/// The circumstances in which a message became a dead letter.
pub(crate) struct Death<'a> {
    pub queue: &'a str,
    /// `rejected`, `expired`, `maxlen` or `delivery_limit`.
    pub reason: &'a str,
    pub now: u64,
}

impl Message {
    /// Whether this dead letter must not go to the queue named `target`, because it has been there and no consumer has
    /// rejected it since.
    pub fn is_cycle(&self, target: &str) -> bool {
        if !self.is_dead_letter() {
            return false;
        }
        let deaths = deaths(self.properties().headers.unwrap_or_default().inner());
        deaths
            .iter()
            .take_while(|death| !has_text(death, "reason", "rejected"))
            .any(|death| has_text(death, "queue", target))
    }

    pub(crate) fn to_dead_letter(&self, death: &Death<'_>, target: &DeadLetterConfig, version: Version) -> Message {
        let mut properties = self.properties();
        let mut headers = properties.headers.take().unwrap_or_default().inner().clone();
        self.record_death(&mut headers, death, version);

        // The arguments are long strings, but a delivery has room for short ones only.
        let shorten = |name: &String| String::from(ShortString::truncated(name));
        let mut route = Route { exchange: shorten(&target.exchange), is_dead_letter: true, ..self.route().clone() };
        if let Some(key) = &target.routing_key {
            (route.keys, route.visible_keys) = (vec![shorten(key)], 1);
            if version == Version::V3_10 {
                headers.remove("CC");
            }
        }
        (properties.headers, properties.expiration) = (Some(headers.into()), None);
        let content = Content { properties: properties.encode(), body: self.content().body.clone() };
        Message::from_parts(route, content, &properties, None, self.extension().cloned().map(Box::new))
    }

    fn record_death(&self, headers: &mut BTreeMap<ShortString, AMQPValue>, death: &Death<'_>, version: Version) {
        // RabbitMQ 4 does not interpret an `x-death` that a client has published.
        let mut deaths = if self.is_dead_letter() || version == Version::V3_10 { deaths(headers) } else { Vec::new() };
        for (prefix, applies) in [("first", deaths.is_empty()), ("last", version == Version::V4_2)] {
            if applies {
                for (field, text) in [("exchange", self.exchange()), ("queue", death.queue), ("reason", death.reason)] {
                    headers.insert(format!("x-{prefix}-death-{field}").into(), text_value(text));
                }
            }
        }
        let is_same = |old: &FieldTable| has_text(old, "queue", death.queue) && has_text(old, "reason", death.reason);
        let mut table = deaths.iter().position(is_same).map_or_else(|| self.death_table(death), |at| deaths.remove(at));
        let count = table.inner().get("count").and_then(integer).unwrap_or(0);
        table.insert("count".into(), AMQPValue::LongLongInt(count.saturating_add(1)));
        let tables: Vec<_> = [table].into_iter().chain(deaths).map(AMQPValue::FieldTable).collect();
        headers.insert("x-death".into(), AMQPValue::FieldArray(tables.into()));
    }

    /// A new element of `x-death`, without its count.
    fn death_table(&self, death: &Death<'_>) -> FieldTable {
        let route = self.route();
        let keys: Vec<_> = route.keys[..route.visible_keys as usize].iter().map(|key| text_value(key)).collect();
        let mut table = FieldTable::default();
        table
            .insert("reason".into(), text_value(death.reason))
            .insert("queue".into(), text_value(death.queue))
            .insert("time".into(), AMQPValue::Timestamp(death.now / 1000))
            .insert("exchange".into(), text_value(&route.exchange))
            .insert("routing-keys".into(), AMQPValue::FieldArray(keys.into()));
        if let Some(expiration) = self.expiration() {
            table.insert("original-expiration".into(), text_value(&expiration.to_string()));
        }
        table
    }
}

/// The elements of `x-death`, newest first.
fn deaths(headers: &BTreeMap<ShortString, AMQPValue>) -> Vec<FieldTable> {
    let Some(AMQPValue::FieldArray(values)) = headers.get("x-death") else { return Vec::new() };
    values.into_iter().filter_map(AMQPValue::as_field_table).cloned().collect()
}

fn has_text(table: &FieldTable, key: &str, text: &str) -> bool {
    table.inner().get(key).and_then(string).is_some_and(|found| found == text)
}
