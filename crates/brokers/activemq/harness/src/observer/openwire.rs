//! Reads the commands of OpenWire.

use activemq_openwire::{
    self as openwire, AckType, Body, Command, ConsumerInfo, Kind, MessageAck, MessageId, ObjectId, Primitive,
    TransactionId, TransactionOperation,
};
use bytes::Bytes;
use trace::Settlement;

use super::command::{AckMode, Message, Notice, Range, Reader, Request, Source, StepNames};

const NAMES: StepNames = StepNames {
    send: "send",
    subscribe: "subscribe",
    deliver: "dispatch",
    acknowledge: "acknowledge",
    reject: "poison",
    commit: "commit",
    rollback: "rollback",
    error: "error",
};

const ADVISORY_PREFIX: &str = "ActiveMQ.Advisory.";

#[derive(Default)]
pub struct OpenWire {
    timeout_ms: u64,
    client_id: String,
}

impl Reader for OpenWire {
    fn timeout_ms(&self) -> u64 {
        self.timeout_ms
    }

    fn names(&self) -> &'static StepNames {
        &NAMES
    }

    fn on_sent(&mut self, frame: &Bytes) -> Option<(Request, Option<String>)> {
        let Ok(Command { id, needs_response, kind }) = Command::decode(frame) else {
            return Some((Request::Unreadable("a frame of OpenWire that cannot be decoded"), None));
        };
        let request = match kind {
            Kind::WireFormatInfo(info) => {
                self.timeout_ms = 2 * u64::try_from(info.max_inactivity_duration()).unwrap_or(0);
                return None;
            }
            Kind::ConnectionInfo(info) => {
                self.client_id = info.client_id.unwrap_or(info.connection_id.value);
                return None;
            }
            Kind::Message(sent) => Request::Send {
                transaction: sent.transaction_id.as_ref().map(transaction),
                message: read_message(*sent),
            },
            Kind::ConsumerInfo(info) => self.subscribe(info)?,
            Kind::RemoveInfo(info) => Request::Unsubscribe(match info.object_id {
                ObjectId::Connection(id) => id.value,
                ObjectId::Session(id) => id.to_string(),
                ObjectId::Consumer(id) => id.to_string(),
                ObjectId::Producer(_) => return None,
            }),
            Kind::MessageAck(ack) => settle(&ack)?,
            Kind::TransactionInfo(info) => {
                let id = transaction(&info.transaction_id?);
                match info.operation {
                    TransactionOperation::CommitOnePhase | TransactionOperation::CommitTwoPhase => Request::Commit(id),
                    TransactionOperation::Rollback => Request::Rollback(id),
                    // Any connection may commit a prepared transaction.
                    TransactionOperation::Prepare => Request::Unreadable("a two-phase commit of XA"),
                    _ => return None,
                }
            }
            _ => return None,
        };
        Some((request, needs_response.then(|| id.to_string())))
    }

    fn on_received(&mut self, frame: &Bytes) -> Option<Notice> {
        let describe = |it: openwire::Exception| it.class.rsplit('.').next().map(str::to_owned);
        Some(match Command::decode(frame).ok()?.kind {
            Kind::MessageDispatch(dispatch) => {
                let delivered = dispatch.message?;
                let (consumer, key) = (dispatch.consumer_id.to_string(), key(&delivered.message_id));
                Notice::Deliver { consumer, key, message: read_message(*delivered) }
            }
            Kind::Response(it) => Notice::Response { request: Some(it.correlation_id.to_string()), error: None },
            Kind::ExceptionResponse(it) => {
                Notice::Response { request: Some(it.correlation_id.to_string()), error: describe(it.exception) }
            }
            Kind::ConnectionError(it) => Notice::Response { request: None, error: describe(it.exception) },
            _ => return None,
        })
    }
}

impl OpenWire {
    fn subscribe(&self, info: ConsumerInfo) -> Option<Request> {
        if info.browser || info.destination.name.starts_with(ADVISORY_PREFIX) {
            return None;
        }
        let consumer = info.consumer_id.to_string();
        let source = Source {
            address: info.destination.to_string(),
            client_id: self.client_id.clone(),
            is_durable: info.subscription_name.is_some(),
            name: info.subscription_name.unwrap_or_else(|| consumer.clone()),
            has_selector: info.selector.is_some_and(|it| !it.trim().is_empty()),
            // Also with `AUTO_ACKNOWLEDGE` the client sends acknowledgements.
            ack_mode: AckMode::Cumulative,
        };
        Some(Request::Subscribe { consumer, source })
    }
}

fn settle(ack: &MessageAck) -> Option<Request> {
    let outcome = match ack.ack_type {
        AckType::Standard | AckType::Individual | AckType::Unmatched => Settlement::Ack,
        AckType::Poison => Settlement::Reject,
        // The application never got the message, and the broker expires it.
        AckType::Expired => Settlement::Requeue,
        AckType::Delivered | AckType::Redelivered => return None,
    };
    let last = key(ack.last_message_id.as_ref()?);
    let (first, source) = (ack.first_message_id.as_ref().map(key), ack.destination.as_ref().map(ToString::to_string));
    let is_single = ack.ack_type == AckType::Individual || (ack.message_count == 1 && first.as_ref() == Some(&last));
    let range = Range { consumer: Some(ack.consumer_id.to_string()), first, last, source, is_single };
    Some(Request::Settle { range, outcome, transaction: ack.transaction_id.as_ref().map(transaction) })
}

/// Copies of one message of AMQP have the same text, but not the same key.
fn key(id: &MessageId) -> String {
    format!("{}:{}", id.producer_id, id.producer_sequence_id)
}

fn transaction(id: &TransactionId) -> String {
    format!("{id:?}")
}

pub(crate) fn read_message(message: openwire::Message) -> Box<Message> {
    let text = |(name, value): (String, Primitive)| Some((name, primitive_text(&value)?.into()));
    let group = message.group_id.clone().map(|id| ("JMSXGroupID".to_owned(), id.into()));
    let body = match message.body() {
        Ok(Body::Text(text)) => text.into(),
        Ok(Body::Bytes(bytes) | Body::Object(bytes)) => bytes,
        Ok(Body::Map(entries)) => json_object(&entries).into(),
        _ => message.content.clone().unwrap_or_default(),
    };
    Box::new(Message {
        properties: message.properties().unwrap_or_default().into_iter().filter_map(text).chain(group).collect(),
        id: Some(message.message_id.text_view.clone().unwrap_or_else(|| key(&message.message_id))),
        address: message.destination.to_string(),
        correlation_id: message.correlation_id,
        body,
        is_persistent: message.persistent,
        expires: message.expiration != 0,
        delivery_count: message.redelivery_counter.try_into().unwrap_or(0),
    })
}

fn primitive_text(value: &Primitive) -> Option<String> {
    Some(match value {
        Primitive::String(text) => text.clone(),
        Primitive::Bool(it) => it.to_string(),
        Primitive::Byte(it) => it.to_string(),
        Primitive::Short(it) => it.to_string(),
        Primitive::Int(it) => it.to_string(),
        Primitive::Long(it) => it.to_string(),
        Primitive::Float(it) => it.to_string(),
        Primitive::Double(it) => it.to_string(),
        Primitive::Null | Primitive::Char(_) | Primitive::Bytes(_) | Primitive::Map(_) | Primitive::List(_) => {
            return None;
        }
    })
}

/// The entries of a `MapMessage` as JSON with texts for values, in which flows can name fields.
fn json_object(entries: &[(String, Primitive)]) -> String {
    let fields = entries.iter().filter_map(|(name, value)| Some((name.clone(), primitive_text(value)?.into())));
    serde_json::Value::Object(fields.collect()).to_string()
}
