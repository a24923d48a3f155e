//! Reads the messages that kcat, `kafka-console-consumer` and RabbitMQ's management API write.

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde_json::Value;
use strings::counted;

use super::json::Json;
use super::leaves::is_xml;

/// The beginnings of the columns that `kafka-console-consumer` prints before the headers.
const POSITIONS: [&str; 7] =
    ["CreateTime:", "LogAppendTime:", "NO_TIMESTAMP", "Partition:", "Offset:", "Delivery:", "Epoch:"];
const NO_HEADERS: &str = "NO_HEADERS";
/// The beginnings of the headers that a broker or Odradek has added.
const ADDED_HEADERS: [&str; 6] =
    ["x-death", "x-first-death", "x-last-death", "x-delivery-count", "x-acquired-count", "odradek"];
/// The properties of AMQP that a producer can set.
const PROPERTIES: [&str; 6] = ["content_type", "content_encoding", "type", "reply_to", "correlation_id", "app_id"];
/// The beginnings of the lines that `kafka-console-consumer` prints beside the records. Kafka 4.3 prints the second to standard output.
const REMARKS: [&str; 2] = ["Processed a total of ", "Option --"];

/// One message of a dump.
#[derive(Clone, Default)]
pub struct Recorded {
    /// The key of a Kafka record.
    pub key: Option<String>,
    /// The exchange and the routing key, unless the message was sent straight to its queue.
    pub route: Option<(String, String)>,
    pub value: String,
    pub headers: BTreeMap<String, String>,
    pub properties: BTreeMap<String, String>,
}

/// The messages of a dump in their order, with literal texts. Empty if the text is no dump.
pub fn parse(text: &str, notes: &mut Vec<String>) -> Result<Vec<Recorded>, String> {
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
    let values: Result<Vec<Value>, _> = serde_json::Deserializer::from_str(text).into_iter().collect();
    let have = |values: &[Value], names: [&str; 3]| {
        !values.is_empty() && values.iter().all(|value| names.iter().all(|name| value.get(name).is_some()))
    };
    let messages = match &values.unwrap_or_default()[..] {
        [Value::Array(messages)] if have(messages, ["payload", "payload_encoding", "routing_key"]) => {
            of_management_api(messages)?
        }
        records if have(records, ["topic", "partition", "offset"]) => of_kcat(records)?,
        _ if let Some(records) = of_console_consumer(&lines) => records,
        [_, _, ..] => {
            let note = "the file's lines are sent together, as the body of one message. To repeat the records of a topic, write them \
                        with `kcat -J`, or with `kafka-console-consumer --formatter-property print.key=true`";
            notes.push(note.to_owned());
            return Ok(Vec::new());
        }
        _ => return Ok(Vec::new()),
    };
    let count = messages.len();
    let mut messages: Vec<Recorded> = messages.into_iter().flatten().collect();
    if messages.is_empty() {
        return Err("no record of the dump has a value".to_owned());
    }
    if messages.len() < count {
        notes.push(format!(
            "the dump has {} without a value, which no history has",
            counted(count - messages.len(), "record")
        ));
    }
    for message in &mut messages {
        message.headers.retain(|name, _| !ADDED_HEADERS.iter().any(|added| name.starts_with(added)));
    }
    Ok(messages)
}

/// A text without its quotes, or any other value as JSON. `None` for null.
fn text_of(value: &Value) -> Option<String> {
    match value {
        Value::Null => None,
        Value::String(text) => Some(text.clone()),
        other => Some(other.to_string()),
    }
}

fn texts_of(object: &Value) -> BTreeMap<String, String> {
    let entries = object.as_object().into_iter().flatten();
    entries.filter_map(|(name, value)| Some((name.clone(), text_of(value)?))).collect()
}

/// Reads the lines of `kcat -J`. A record without a value is `None`.
fn of_kcat(records: &[Value]) -> Result<Vec<Option<Recorded>>, String> {
    let topics = Vec::from_iter(BTreeSet::from_iter(records.iter().filter_map(|record| text_of(&record["topic"]))));
    if topics.len() > 1 {
        return Err(format!("the dump has the topics {}\nhelp: write a dump of one topic", topics.join(", ")));
    }
    let message = |record: &Value| {
        // Since release 1.5, the names and the values alternate in an array.
        let headers = match record["headers"].as_array() {
            Some(list) => {
                list.chunks(2).filter_map(|pair| Some((text_of(&pair[0])?, text_of(pair.get(1)?)?))).collect()
            }
            None => texts_of(&record["headers"]),
        };
        let key = text_of(&record["key"]);
        Some(Recorded { key, value: text_of(&record["payload"])?, headers, ..Recorded::default() })
    };
    Ok(records.iter().map(message).collect())
}

/// Reads the response to `POST /api/queues/VHOST/QUEUE/get`.
fn of_management_api(messages: &[Value]) -> Result<Vec<Option<Recorded>>, String> {
    let message = |(message, number): (&Value, usize)| {
        let mut value = text_of(&message["payload"]).unwrap_or_default();
        if message["payload_encoding"] == "base64" {
            let decoded = BASE64.decode(value.replace(char::is_whitespace, "")).ok();
            value = decoded.and_then(|bytes| String::from_utf8(bytes).ok()).ok_or_else(|| {
                format!(
                    "the body of message {number} is no text\nhelp: for Protobuf, give one message as JSON, and --proto"
                )
            })?;
        }
        if message["payload_bytes"].as_u64().is_some_and(|bytes| bytes > value.len() as u64) {
            return Err(format!("the body of message {number} is cut off\nhelp: get the messages without `truncate`"));
        }
        let mut properties = texts_of(&message["properties"]);
        properties.retain(|name, _| PROPERTIES.contains(&name.as_str()));
        let exchange = text_of(&message["exchange"]).filter(|exchange| !exchange.is_empty());
        let route = exchange.zip(text_of(&message["routing_key"]));
        Ok(Some(Recorded { key: None, route, value, headers: texts_of(&message["properties"]["headers"]), properties }))
    };
    messages.iter().zip(1..).map(message).collect()
}

/// `None` unless each line has a column before its value. Lines that begin with no position must end in JSON or XML, since a sample
/// may be a table with tabs.
fn of_console_consumer(lines: &[&str]) -> Option<Vec<Option<Recorded>>> {
    let is_position = |column: &&str| POSITIONS.iter().any(|beginning| column.starts_with(beginning));
    let lines = lines.iter().filter(|line| !REMARKS.iter().any(|remark| line.starts_with(remark)));
    let rows: Vec<Vec<&str>> = lines.map(|line| line.split('\t').collect()).collect();
    let has_headers = rows.iter().flatten().any(|column| *column == NO_HEADERS);
    let mut records = Vec::new();
    for row in &rows {
        let (&value, columns) = row.split_last()?;
        let first = columns.first().filter(|first| !first.is_empty())?;
        let is_document = value == "null" || is_xml(value) || Json::parse(value).is_some();
        if !is_position(first) && !is_document {
            return None;
        }
        let (headers, key) = match columns[columns.iter().take_while(|column| is_position(column)).count()..] {
            [] => (NO_HEADERS, "null"),
            [headers] if has_headers => (headers, "null"),
            [key] => (NO_HEADERS, key),
            [headers, key] => (headers, key),
            _ => return None,
        };
        let key = (key != "null").then(|| key.to_owned());
        let message = Recorded { key, value: value.to_owned(), headers: split_headers(headers), ..Default::default() };
        records.push((value != "null").then_some(message));
    }
    if records.is_empty() { None } else { Some(records) }
}

/// Reads `name:value,name:value`. The tool escapes nothing, so a part without a colon continues a value. A header without a
/// value is left out.
fn split_headers(column: &str) -> BTreeMap<String, String> {
    let mut headers: Vec<(String, String)> = Vec::new();
    for part in column.split(',') {
        match (part.split_once(':'), headers.last_mut()) {
            (Some((name, value)), _) => headers.push((name.to_owned(), value.to_owned())),
            (None, Some((_, value))) => value.extend([",", part]),
            (None, None) => {}
        }
    }
    headers.into_iter().filter(|(_, value)| value != "null").collect()
}
