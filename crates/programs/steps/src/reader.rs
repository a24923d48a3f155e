//! Defines a step, and the reader that finds the steps in the bytes of one connection.

use std::ops::RangeInclusive;
use std::rc::Rc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use trace::Name;

use crate::client::SharedClient;
use crate::labels::Mode;
use crate::name::StepName;
use crate::protocol_errors::ProtocolError;
use crate::refusal::Refusal;

/// The part that a step has in the work on a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// The program gets an input: a delivery, fetched records or a request.
    Input,
    /// A request that changes nothing, such as `SELECT` or `GET`.
    Read,
    /// A request with a lasting effect, such as a publish, `INSERT`, `POST` or a mail.
    Write,
    /// A request that makes the writes of a transaction permanent.
    Commit,
    /// A request that undoes the writes of a transaction.
    Rollback,
    /// The program declares an input finished: an acknowledgement, an offset commit or a 2xx response.
    Acknowledge,
    /// The program returns or refuses an input: a negative acknowledgement or a response with an error.
    Reject,
    /// A request that changes a subscription, a membership or a declaration, or the broker's end of one.
    Control,
    /// The program gets the successful response to one of its steps.
    Response,
    /// The program gets an error in response to one of its steps.
    Error,
    /// The program prints a line that is a fact.
    Fact,
    /// The program syncs a file.
    Sync,
}

impl Role {
    /// Whether the step belongs to an earlier request.
    pub fn is_response(self) -> bool {
        matches!(self, Role::Response | Role::Error)
    }
}

/// A sequence in which the items of steps have their indexes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Stream {
    /// One sequence of one connection, such as a channel's delivery tags. Its reader chooses the number.
    Connection(u64),
    /// A sequence that all connections of a process share, such as the offsets of the partition `orders/0`.
    Process(Name),
}

/// One record, message or request in a step.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Item {
    /// The bytes in which the id of a message may appear: keys, headers and bodies without compression, or a statement with its
    /// parameters. Empty if the item exists only so that a later step can cover it.
    pub content: Bytes,
    /// The sequence of `index`.
    pub stream: Stream,
    /// The number by which a later step covers the item: an offset, a delivery tag or the number of a request.
    pub index: i64,
    /// The hash of a message's body, by which its delivery is matched with its publish. `None` without a body.
    pub body_hash: Option<u64>,
}

/// The earlier items that a step responds to, acknowledges, rejects, commits or rolls back.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Cover {
    /// The sequence of the items.
    pub stream: Stream,
    /// The indexes of the items. May include items that an earlier step has covered.
    pub indexes: RangeInclusive<i64>,
}

/// One action of a program that another node or its disk can notice, or one input.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Step {
    /// The name that equal steps share, such as `COMMIT to db`, `Produce to invoices` or `basic.ack`.
    pub name: StepName,
    /// The step's part in the work.
    pub role: Role,
    /// The option that decides when the effect is final.
    pub mode: Mode,
    /// A short addition for the journey of a message, such as `status 503` or the name of an error. May be empty.
    pub detail: String,
    /// The records, messages or requests that the step carries.
    pub items: Vec<Item>,
    /// The earlier items that the step refers to.
    pub covers: Vec<Cover>,
    /// Whether the fault `error-response` can make a broker or a server refuse this request.
    pub is_refusable: bool,
    /// The `code` with which that fault gives another error than the usual one, if the request can get two.
    pub second_code: Option<u16>,
    /// Whether a write to a server has no error of its own: it continues an earlier request, gets no response, or only subscribes.
    pub cannot_fail: bool,
    /// The `code` with which that fault closes the step's connection as an operator does, if the protocol has one.
    pub close_code: Option<u16>,
    /// The tag, or the hash of the id, by which a delivery is settled, in a protocol that forbids settling it twice.
    pub delivery_key: Option<u64>,
    /// The error that the step is or reports, as far as its own connection shows. [`Deliveries`](crate::Deliveries) decides.
    pub protocol_error: Option<ProtocolError>,
}

impl Step {
    /// A step without a detail, items or covers.
    pub fn new(name: StepName, role: Role) -> Step {
        Step {
            name,
            role,
            mode: Mode::Plain,
            detail: String::new(),
            items: Vec::new(),
            covers: Vec::new(),
            is_refusable: false,
            second_code: None,
            cannot_fail: false,
            close_code: None,
            delivery_key: None,
            protocol_error: None,
        }
    }

    /// The topic, the queue or the peer from which an input comes.
    pub fn source(&self) -> Option<&str> {
        if self.role == Role::Input { self.name.source() } else { None }
    }
}

/// Finds the steps on one connection of a program. Routine traffic, such as handshakes, heartbeats, metadata, `BEGIN` and
/// empty fetches, has no steps. A reader never fails: bytes that it cannot parse end its steps.
///
/// On a connection to a broker each call has one whole frame. On any other, the bytes may be split or joined in any way.
pub trait StepReader {
    /// Reads bytes that the program writes, and returns the steps that they complete.
    fn on_sent(&mut self, bytes: &Bytes) -> Vec<Step>;

    /// Reads bytes that the program is about to get, and returns the steps that they complete.
    fn on_received(&mut self, bytes: &Bytes) -> Vec<Step>;

    /// The number of the last written bytes that begin a request to a server. That can be refused only if the server has not got them.
    fn unfinished_bytes(&self) -> usize {
        0
    }

    /// The ways to make a server refuse a step of the write that [`StepReader::on_sent`] has just read, the usual one first. `unsent` has
    /// the bytes that the server has not got, up to the unfinished ones.
    fn refusals(&self, _unsent: &[u8]) -> Vec<Refusal> {
        Vec::new()
    }

    /// The client library of the connection, if the protocol shows it.
    fn client(&self) -> Option<SharedClient> {
        None
    }

    /// The silence after which the heartbeats or the session that the program has negotiated expire, in milliseconds. 0 without any.
    fn timeout_ms(&self) -> u64 {
        0
    }
}

/// Creates the reader of a connection. The argument is the name of the peer's service, server or stub.
pub type NewStepReader = Rc<dyn Fn(&str) -> Box<dyn StepReader>>;

/// Replaces each word that has a digit with `*`, so that `/orders/o-17` and `/orders/o-18` name the same step.
pub fn without_ids(text: &str) -> String {
    let is_separator = |character: char| !character.is_alphanumeric() && !matches!(character, '-' | '_');
    let replace = |piece: &str| {
        let word = piece.trim_end_matches(is_separator);
        let has_digit = word.contains(|character: char| character.is_ascii_digit());
        format!("{}{}", if has_digit { "*" } else { word }, &piece[word.len()..])
    };
    text.split_inclusive(is_separator).map(replace).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn words_with_digits_are_replaced_and_separators_stay() {
        assert_eq!(super::without_ids("/orders/o-17/items"), "/orders/*/items");
        assert_eq!(super::without_ids("lock:9f3a:é"), "lock:*:é");
    }
}
