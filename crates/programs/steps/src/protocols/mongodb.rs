//! Reads the commands of MongoDB in OP_MSG. Drivers use the older OP_QUERY only for the handshake.

use std::collections::BTreeMap;

use formats::bson::{self, Value};

use super::requests::{Requests, remember};
use super::{Parsed, Protocol};
use crate::labels::{MAX_CONTENT_BYTES, stable_name};
use crate::{Refusal, Role, Step, StepName};

const HEADER_LENGTH: usize = 16;
const OP_MSG: u32 = 2013;
const OP_COMPRESSED: u32 = 2012;
/// The flag of a request to which the server sends no reply.
const MORE_TO_COME: u32 = 2;
/// The size from which a reply is taken for a success without decoding it, in bytes.
const MAX_DECODED_REPLY: usize = 64 << 10;
const ROUTINE: &str =
    "hello ismaster ping buildinfo saslstart saslcontinue endsessions killcursors getparameter connectionstatus";
const READS: &str = "find getmore aggregate count distinct listcollections listindexes listdatabases";

#[derive(Default)]
pub struct MongoDb {
    requests: Requests,
    /// The responses, by the id of their request.
    expected: BTreeMap<u32, Step>,
}

fn number(bytes: &[u8], at: usize) -> Option<u32> {
    bytes.get(at..)?.first_chunk().map(|bytes| u32::from_le_bytes(*bytes))
}

/// The message at the start of `bytes`.
fn message(bytes: &[u8]) -> Option<&[u8]> {
    bytes.get(..HEADER_LENGTH.max(number(bytes, 0)? as usize))
}

/// The body of an OP_MSG, and the first documents of its sequences as JSON.
fn sections(message: &[u8]) -> Option<(Value, Vec<u8>)> {
    let mut rest = message.get(HEADER_LENGTH + 4..).filter(|_| number(message, 12) == Some(OP_MSG))?;
    let (mut body, mut documents) = (None, Vec::new());
    // A checksum of four bytes may follow the sections.
    while let Some(length) = number(rest, 1) {
        let (kind, section) = rest.split_off(..=length as usize)?.split_first()?;
        if *kind == 0 {
            body = bson::decode(section);
            continue;
        }
        let mut sequence = section.get(4..)?.splitn(2, |byte| *byte == 0).nth(1)?;
        while let Some(length) = number(sequence, 0).filter(|_| documents.len() < MAX_CONTENT_BYTES) {
            documents.extend(serde_json::to_vec(&bson::decode(sequence.split_off(..length as usize)?)?).ok()?);
        }
    }
    Some((body?, documents))
}

fn text(value: &Value) -> Option<&str> {
    if let Value::Text(text) = value { Some(text) } else { None }
}

fn error(reply: &Value) -> Option<&str> {
    let write_errors = reply.get("writeErrors").elements();
    [reply, reply.get("writeConcernError")].into_iter().chain(write_errors).find_map(|it| text(it.get("errmsg")))
}

/// An OP_MSG with this body, and with the ids of another message.
fn with_body(message: &[u8], body: &Value) -> Option<Vec<u8>> {
    let body = bson::encode(body).ok()?;
    let length = (HEADER_LENGTH + 5 + body.len()) as u32;
    Some([&length.to_le_bytes(), &message[4..HEADER_LENGTH], &[0; 5], &body].concat())
}

/// In a transaction, a conflict with another one, which aborts it. Otherwise the error of a server that is shutting down.
fn refusal(request: &[u8]) -> Option<Refusal> {
    let (command, _) = sections(message(request).filter(|first| first.len() == request.len())?)?;
    let error = |code, name: &str, text: &str| {
        let reply = Value::of("ok", Value::Double(0.0)).with("errmsg", text.into());
        reply.with("code", Value::Integer(code)).with("codeName", name.into())
    };
    let labelled = |error: Value, label: &str| error.with("errorLabels", Value::Array(vec![label.into()]));
    let shutdown = error(91, "ShutdownInProgress", "The server is in quiesce mode and will shut down");
    let ping = Value::of("ping", Value::Integer(1));
    let (substitute, reply) = match (command.get("txnNumber"), command.get("autocommit")) {
        (Value::Integer(number), Value::Boolean(false)) => {
            let abort = Value::of("abortTransaction", Value::Integer(1))
                .with("lsid", Value::of("id", Value::of("$uuid", command.get("lsid").get("id").clone())))
                .with("txnNumber", Value::of("$numberLong", Value::Text(number.to_string())))
                .with("autocommit", Value::Boolean(false));
            let conflict = error(112, "WriteConflict", "Write conflict during plan execution");
            (abort, labelled(conflict, "TransientTransactionError"))
        }
        (Value::Integer(_), _) => (ping, labelled(shutdown, "RetryableWriteError")),
        _ => (ping, shutdown),
    };
    Some(Refusal::new(with_body(request, &substitute.with("$db", "admin".into()))?, move |response| {
        let of_server = message(response)?;
        Some([&with_body(of_server, &reply)?, &response[of_server.len()..]].concat())
    }))
}

impl MongoDb {
    pub fn new(peer: &str) -> MongoDb {
        MongoDb { requests: Requests::new(peer), ..MongoDb::default() }
    }

    fn step(&mut self, message: &[u8]) -> Option<Step> {
        let (Value::Document(mut fields), documents) = sections(message)? else { return None };
        let (command, argument) = fields.first()?;
        let is_among = |commands: &str| super::is_among(&command.to_ascii_lowercase(), commands);
        let role = match command.as_str() {
            "commitTransaction" => Role::Commit,
            "abortTransaction" => Role::Rollback,
            _ if is_among(ROUTINE) => return None,
            _ if is_among(READS) => Role::Read,
            _ => Role::Write,
        };
        let collection = text(argument).or_else(|| text(fields.get("collection")?));
        let mut label = StepName::new(&stable_name(command));
        if let Some(collection) = collection {
            label = label.with_object(&stable_name(collection));
        }
        if matches!(role, Role::Commit | Role::Rollback) {
            // A transaction can span the connections of a pool, so its writes may be unknown here, and the name has none.
            let covers = self.requests.end_transaction(&label, role).map(|step| step.covers).unwrap_or_default();
            return Some(Step { covers, ..self.requests.step(&label, role, &[]) });
        }
        self.requests.is_in_transaction = fields.contains_key("autocommit");
        fields.retain(|key, _| !key.starts_with('$') && key != "lsid" && key != "txnNumber");
        Some(self.requests.step(&label, role, &[&documents, &serde_json::to_vec(&fields).ok()?]))
    }
}

impl Protocol for MongoDb {
    fn on_sent(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        let message = message(bytes)?;
        if number(message, 12) == Some(OP_COMPRESSED) {
            return Some(Parsed::Unknown);
        }
        if let Some(mut step) = self.step(message) {
            step.cannot_fail = number(message, HEADER_LENGTH).is_some_and(|flags| flags & MORE_TO_COME != 0);
            step.is_refusable = step.role == Role::Write && !step.cannot_fail;
            remember(&mut self.expected, number(message, 4)?, step.response());
            steps.push(step);
        }
        Some(Parsed::Bytes(message.len()))
    }

    fn on_received(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        let message = message(bytes)?;
        if let Some(response) = self.expected.remove(&number(message, 8)?) {
            let reply = Some(message).filter(|it| it.len() < MAX_DECODED_REPLY).and_then(sections);
            steps.push(response.or_error(reply.as_ref().and_then(|(body, _)| error(body))));
        }
        Some(Parsed::Bytes(message.len()))
    }

    fn refusals(&self, requests: &[u8]) -> Vec<Refusal> {
        Vec::from_iter(refusal(requests))
    }
}
