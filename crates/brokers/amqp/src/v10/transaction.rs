//! Local transactions (part 4). The types of performatives have no place for a coordinator or a transactional state, so
//! these travel beside a performative, which keeps an empty target or the state's outcome.

use bytes::{Bytes, BytesMut};

use super::composite::{compose, identify};
use super::error::{DecodeError, invalid};
use super::field::Field;
use super::frame::encode_performative_value;
use super::{Binary, Body, Error, Frame, Message, Payload, Performative, Sections, Value};

const TARGET: u64 = 0x29;
const COORDINATOR: u64 = 0x30;
const DECLARE: u64 = 0x31;
const DISCHARGE: u64 = 0x32;
const DECLARED: u64 = 0x33;
const TRANSACTIONAL_STATE: u64 = 0x34;

/// The part of an attach, a transfer or a disposition that concerns transactions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Transactional {
    /// The link's target is the coordinator.
    Coordinator,
    /// The delivery's state belongs to the transaction with this id.
    Enlisted(Vec<u8>),
    /// The outcome of a declare, with the id of the new transaction.
    Declared(Vec<u8>),
}

/// A message to the coordinator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Control {
    /// Begins a transaction.
    Declare {
        /// Whether the transaction is to be a part of a distributed one.
        is_global: bool,
    },
    /// Ends a transaction.
    Discharge {
        /// The transaction's id.
        id: Vec<u8>,
        /// True for a rollback.
        fail: bool,
    },
}

impl Control {
    /// Reads the body of a message.
    ///
    /// # Errors
    /// If the body is neither a declare nor a discharge.
    pub fn from_message(message: &Message) -> Result<Control, DecodeError> {
        let mut body = if let Body::Value(value) = message.body()? { value } else { Value::Null };
        match composite(&mut body) {
            Some((DECLARE, fields)) => Ok(Control::Declare { is_global: take(fields, 0) != Value::Null }),
            Some((DISCHARGE, fields)) => Ok(Control::Discharge {
                id: take_id(fields)?,
                fail: Option::from_value(take(fields, 1))? == Some(true),
            }),
            _ => Err(invalid("expected a declare or a discharge")),
        }
    }

    /// The message to send to the coordinator.
    pub fn to_message(&self) -> Message {
        let value = match self {
            Control::Declare { is_global } => compose(DECLARE, is_global.then(|| id_value(&[])).into_iter().collect()),
            Control::Discharge { id, fail } => compose(DISCHARGE, vec![id_value(id), Value::Bool(*fail)]),
        };
        Message::new(Sections { body: Body::Value(value), ..Sections::default() })
    }
}

impl Frame {
    /// As [`Frame::take`], which refuses frames with a transactional part.
    ///
    /// # Errors
    /// As [`Frame::take`].
    pub fn take_transactional(
        buffer: &mut BytesMut,
        max_frame_size: usize,
    ) -> Result<Option<(Frame, Option<Transactional>)>, Error> {
        Frame::take_with(buffer, max_frame_size, extract)
    }

    /// As [`Frame::encode`], with a transactional part in an attach, a transfer or a disposition.
    pub fn encode_transactional(&self, part: &Transactional) -> Bytes {
        match &self.payload {
            Payload::Amqp(performative, message) => encode_with(self.channel, performative, message, Some(part)),
            _ => self.encode(),
        }
    }
}

pub(super) fn encode_with(
    channel: u16,
    performative: &Performative,
    message: &[u8],
    part: Option<&Transactional>,
) -> Bytes {
    let mut value = performative.to_value();
    if let Some((part, (code, fields))) = part.zip(composite(&mut value))
        && let Some(index) = index_in(code)
    {
        fields.resize(fields.len().max(index + 1), Value::Null);
        fields[index] = match part {
            Transactional::Coordinator => compose(COORDINATOR, vec![Value::Symbol("amqp:local-transactions".into())]),
            Transactional::Enlisted(id) => compose(TRANSACTIONAL_STATE, vec![id_value(id), take(fields, index)]),
            Transactional::Declared(id) => compose(DECLARED, vec![id_value(id)]),
        };
    }
    encode_performative_value(channel, value, message)
}

/// Removes the transactional part from a performative.
fn extract(performative: &mut Value) -> Result<Option<Transactional>, DecodeError> {
    let Some((code, fields)) = composite(performative) else { return Ok(None) };
    let Some(field) = index_in(code).and_then(|index| fields.get_mut(index)) else { return Ok(None) };
    let (part, rest) = match composite(field) {
        Some((COORDINATOR, _)) => (Transactional::Coordinator, compose(TARGET, Vec::new())),
        Some((TRANSACTIONAL_STATE, fields)) if code != 0x12 => {
            (Transactional::Enlisted(take_id(fields)?), take(fields, 1))
        }
        Some((DECLARED, fields)) if code != 0x12 => (Transactional::Declared(take_id(fields)?), Value::Null),
        _ => return Ok(None),
    };
    *field = rest;
    Ok(Some(part))
}

/// The index of an attach's target, or of the state of a transfer or a disposition.
fn index_in(performative: u64) -> Option<usize> {
    match performative {
        0x12 => Some(6),
        0x14 => Some(7),
        0x15 => Some(4),
        _ => None,
    }
}

fn composite(value: &mut Value) -> Option<(u64, &mut Vec<Value>)> {
    let Value::Described(described) = value else { return None };
    let Value::List(fields) = &mut described.value else { return None };
    Some((identify(&described.descriptor)?.0, fields))
}

fn take(fields: &mut [Value], index: usize) -> Value {
    fields.get_mut(index).map_or(Value::Null, |field| std::mem::replace(field, Value::Null))
}

fn take_id(fields: &mut [Value]) -> Result<Vec<u8>, DecodeError> {
    Binary::from_value(take(fields, 0)).map(Binary::into_vec).map_err(|it| it.within("txn-id"))
}

fn id_value(id: &[u8]) -> Value {
    Value::Binary(id.to_vec().into())
}
