//! Publishes a message, and gets messages from a queue.

use amqp::v091::{Content, Method, Properties, ShortString};
use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use rabbitmq_definitions::table_to_json;
use serde_json::{Map, Value, json};

use super::{exchanges, queues};
use crate::Response;
use crate::body::{invalid, number, short, table, text};
use crate::call::{Call, Handled};
use crate::session::Job;

/// The size of the bodies from which a response takes no further message, in bytes.
const MAX_FETCHED_BYTES: usize = 64 << 20;
const ACK_MODES: [&str; 4] = ["ack_requeue_true", "ack_requeue_false", "reject_requeue_true", "reject_requeue_false"];

pub fn publish(call: &Call) -> Handled {
    let (vhost, exchange) = exchanges::find(call).map_err(|_| Response::not_found("exchange_not_found"))?;
    let body = call.body(&["routing_key", "properties", "payload", "payload_encoding"])?;
    let payload = body["payload"].as_str().ok_or_else(|| Response::bad_request("payload_not_string"))?;
    let payload = match body["payload_encoding"].as_str() {
        Some("string") => payload.into(),
        Some("base64") => BASE64.decode(payload).map_err(|_| invalid("not_base64", &body["payload"]))?,
        _ => return Err(invalid("unsupported_encoding", &body["payload_encoding"])),
    };
    let (exchange, routing_key) = (short(&exchange.name)?, short(text(&body["routing_key"])?)?);
    let method = Method::BasicPublish { ticket: 0, exchange, routing_key, mandatory: true, immediate: false };
    let content = Content { properties: read_properties(&body["properties"])?.encode(), body: payload.into() };
    call.connect(vhost, Job::Publish { method, content, is_routed: true })
}

pub fn get(call: &Call) -> Handled {
    let (vhost, queue) = queues::find(call).map_err(|_| Response::not_found("queue_not_found"))?;
    let body = call.body(&["ackmode", "count", "encoding"])?;
    let mode = text(&body["ackmode"])?;
    let Some(ack_mode) = ACK_MODES.into_iter().find(|known| *known == mode) else {
        let valid = ACK_MODES.join(", ");
        return Err(Response::bad_request(format!("Invalid ackmode value: {mode}. Valid values are: {valid}")));
    };
    let encoding = body["encoding"].as_str().filter(|name| ["auto", "base64"].contains(name));
    let encoding = encoding.ok_or_else(|| Response::bad_request("Unsupported encoding. Please use auto or base64."))?;
    let fetch = Fetch {
        queue: short(&queue.name)?,
        ack_mode,
        count: number(&body["count"])?,
        max_payload_bytes: body.get("truncate").map_or(Ok(usize::MAX), number)?,
        is_base64: encoding == "base64",
        messages: Vec::new(),
        bytes: 0,
    };
    call.connect(vhost, Job::Fetch(fetch))
}

/// The state of a request for messages.
pub(crate) struct Fetch {
    queue: ShortString,
    ack_mode: &'static str,
    count: usize,
    max_payload_bytes: usize,
    is_base64: bool,
    /// The messages so far, each with its delivery tag.
    messages: Vec<(u64, Value)>,
    bytes: usize,
}

impl Fetch {
    pub fn rejects(&self) -> bool {
        self.ack_mode == "reject_requeue_false"
    }

    /// Returns the next methods, and the response if they are the last. All messages are settled at the end, so that
    /// a requeued one is not fetched again.
    pub fn on_reply(&mut self, reply: Method, content: Option<Content>) -> (Vec<Method>, Option<Response>) {
        let (is_empty, no_ack) = (matches!(reply, Method::BasicGetEmpty { .. }), self.ack_mode == "ack_requeue_false");
        content.into_iter().for_each(|content| self.add(&reply, &content));
        if !is_empty && self.messages.len() < self.count && self.bytes < MAX_FETCHED_BYTES {
            return (vec![Method::BasicGet { ticket: 0, queue: self.queue.clone(), no_ack }], None);
        }
        let settle = |(delivery_tag, _): &(u64, Value)| match self.ack_mode {
            "ack_requeue_true" => Method::BasicNack { delivery_tag: *delivery_tag, multiple: false, requeue: true },
            mode => Method::BasicReject { delivery_tag: *delivery_tag, requeue: mode == "reject_requeue_true" },
        };
        let settlements = self.messages.iter().filter(|_| !no_ack).map(settle).collect();
        (settlements, Some(Response::json(200, self.messages.drain(..).map(|(_, message)| message).collect())))
    }

    fn add(&mut self, reply: &Method, content: &Content) {
        let Method::BasicGetOk { delivery_tag, redelivered, exchange, routing_key, message_count } = reply else {
            return;
        };
        let payload = &content.body[..content.body.len().min(self.max_payload_bytes)];
        let text = str::from_utf8(payload).ok().filter(|_| !self.is_base64);
        let message = json!({
            "exchange": exchange.as_str(),
            "routing_key": routing_key.as_str(),
            "redelivered": redelivered,
            "message_count": message_count,
            "properties": describe_properties(Properties::decode(&content.properties).unwrap_or_default()),
            "payload_bytes": content.body.len(),
            "payload": text.map_or_else(|| BASE64.encode(payload), str::to_owned),
            "payload_encoding": if text.is_some() { "string" } else { "base64" },
        });
        self.bytes += payload.len();
        self.messages.push((*delivery_tag, message));
    }
}

/// The properties that are texts, by their names in JSON.
fn texts(properties: &mut Properties) -> [(&'static str, &mut Option<ShortString>); 10] {
    [
        ("content_type", &mut properties.content_type),
        ("content_encoding", &mut properties.content_encoding),
        ("correlation_id", &mut properties.correlation_id),
        ("reply_to", &mut properties.reply_to),
        ("expiration", &mut properties.expiration),
        ("message_id", &mut properties.message_id),
        ("type", &mut properties.message_type),
        ("user_id", &mut properties.user_id),
        ("app_id", &mut properties.app_id),
        ("cluster_id", &mut properties.cluster_id),
    ]
}

fn read_properties(object: &Value) -> Result<Properties, Response> {
    let field = |name| object.get(name).filter(|value| !value.is_null());
    let mut properties = Properties {
        headers: field("headers").map(|_| table(object, "headers")).transpose()?,
        delivery_mode: field("delivery_mode").map(number).transpose()?,
        priority: field("priority").map(number).transpose()?,
        timestamp: field("timestamp").map(number).transpose()?,
        ..Properties::default()
    };
    for (name, property) in texts(&mut properties) {
        *property = field(name).map(|value| short(text(value)?)).transpose()?;
    }
    Ok(properties)
}

/// RabbitMQ writes an empty list for a message without properties.
fn describe_properties(mut properties: Properties) -> Value {
    let mut object = Map::new();
    let mut add = |name: &str, value: Option<Value>| object.extend(value.map(|value| (name.to_owned(), value)));
    add("headers", properties.headers.as_ref().map(table_to_json));
    add("delivery_mode", properties.delivery_mode.map(Value::from));
    add("priority", properties.priority.map(Value::from));
    add("timestamp", properties.timestamp.map(Value::from));
    texts(&mut properties).into_iter().for_each(|(name, text)| add(name, text.as_ref().map(|it| it.as_str().into())));
    if object.is_empty() { json!([]) } else { object.into() }
}
