//! Reads ClickHouse's native protocol.
//!
//! A block of rows has no length, so its end is unknown without decoding every type of column. But the two sides take turns, and the
//! first byte of the client's turn is the type of a packet. An insert has two turns: the statement, and the rows.

use super::{Exception, INSERT, label};
use crate::labels::MAX_CONTENT_BYTES;
use crate::protocols::{Parsed, Protocol, find};
use crate::{Item, Refusal, Role, Step, StepName, Stream};

const STREAM: Stream = Stream::Connection(0);
/// The types of the client's packets.
pub const HELLO: u8 = 0;
const QUERY: u8 = 1;
const DATA: u8 = 2;
const CANCEL: u8 = 3;
const PING: u8 = 4;
/// The type of the server's packet with an error.
const EXCEPTION: u8 = 2;
/// The name of the class of a server's error, after its length.
const EXCEPTION_NAME: &[u8] = b"\x0dDB::Exception";
/// The statement that the server gets in place of a refused one. It fails only after the server has read the rest of the turn.
const SUBSTITUTE: &str = "SELECT * FROM system.odradek_refused";

/// The part of the conversation that the client's next bytes belong to.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Turn {
    Hello,
    /// The turn after the server's greeting, in which an addendum may come before the first packet.
    First,
    /// The server has spoken last.
    New,
    Rows,
    /// The rest of a turn that has no further step.
    Rest,
}

pub struct Native {
    peer: String,
    turn: Turn,
    last_index: i64,
    /// The verb and the table of the latest statement.
    statement: StepName,
    /// The response to the steps of the current turn.
    response: Option<Step>,
}

/// Removes an integer in LEB128 from the start of `bytes`.
fn take_length(bytes: &mut &[u8]) -> Option<usize> {
    let last = bytes.iter().take(5).position(|byte| *byte < 0x80)?;
    Some(bytes.split_off(..=last)?.iter().rev().fold(0, |length, byte| length << 7 | usize::from(byte & 0x7f)))
}

fn take_text<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = take_length(bytes)?;
    bytes.split_off(..length)
}

fn encode_text(text: &str) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut length = text.len();
    while length >= 0x80 {
        bytes.push(length as u8 | 0x80);
        length >>= 7;
    }
    bytes.push(length as u8);
    bytes.extend(text.as_bytes());
    bytes
}

/// The position of the statement's length in a Query. The fields before it differ between revisions, but all end with an empty text,
/// the stage "complete" and the flag of compression.
fn statement_position(packet: &[u8]) -> Option<usize> {
    let is_before_statement = |at: &usize| {
        let [0, 2, 0 | 1, rest @ ..] = &packet[*at..] else { return false };
        let mut text = rest;
        let is_text = |byte: &u8| byte.is_ascii_graphic() || byte.is_ascii_whitespace();
        take_length(&mut text).is_some_and(|length| length > 0) && text.iter().take(4).all(is_text)
    };
    (0..packet.len()).find(is_before_statement).map(|at| at + 3)
}

/// The position of the first packet with an error.
fn exception_position(bytes: &[u8]) -> Option<usize> {
    // The packet's type and the code come before the name.
    let start = find(bytes, EXCEPTION_NAME)?.checked_sub(5)?;
    if bytes[start] == EXCEPTION { Some(start) } else { None }
}

/// Replaces the server's error for the substitute. `None` until that is complete.
fn replace_exception(bytes: &[u8], Exception { code, text }: &Exception) -> Option<Vec<u8>> {
    let start = exception_position(bytes)?;
    let mut rest = &bytes[start..];
    rest.split_off_first()?;
    loop {
        let [_code, _name, _message, _stack] =
            [rest.split_off(..4)?, take_text(&mut rest)?, take_text(&mut rest)?, take_text(&mut rest)?];
        let has_nested = *rest.split_off_first()? != 0;
        if !has_nested {
            break;
        }
    }
    let message = encode_text(&format!("DB::Exception: {text}"));
    Some([&bytes[..=start], &code.to_le_bytes(), EXCEPTION_NAME, &message, &[0, 0], rest].concat())
}

impl Native {
    pub fn new(peer: &str) -> Native {
        let peer = peer.to_owned();
        Native { peer, turn: Turn::Hello, last_index: 0, statement: StepName::default(), response: None }
    }

    fn step(&mut self, label: StepName, role: Role, content: &[u8]) -> Step {
        let mut step = Step::new(label.with_destination(&self.peer), role);
        for piece in content.chunks(MAX_CONTENT_BYTES) {
            self.last_index += 1;
            step.items.push(Item::new(STREAM, self.last_index, &[piece]));
        }
        let mut response = step.response();
        response.covers.extend(self.response.take().into_iter().flat_map(|earlier| earlier.covers));
        self.response = Some(response);
        step
    }

    fn on_statement(&mut self, text: &[u8]) -> Option<Step> {
        self.statement = StepName::default();
        let (label, role) = label(text)?;
        self.statement = label.clone();
        Some(Step { is_refusable: role == Role::Write, ..self.step(label, role, text) })
    }

    fn on_rows(&mut self, bytes: &[u8]) -> Step {
        let mut label = StepName::new("rows");
        if let Some(table) = self.statement.object() {
            label = label.with_object(table);
        }
        Step { cannot_fail: true, ..self.step(label, Role::Write, bytes) }
    }
}

impl Protocol for Native {
    fn on_sent(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        let may_be_query = self.turn == Turn::First || (self.turn == Turn::New && bytes[0] == QUERY);
        if may_be_query && let Some(position) = statement_position(bytes) {
            let text = take_text(&mut &bytes[position..])?;
            steps.extend(self.on_statement(text));
            self.turn = Turn::Rest;
            return Some(Parsed::Bytes(bytes.len()));
        }
        match (self.turn, bytes) {
            (Turn::Hello | Turn::First | Turn::Rest, _) | (Turn::New, [CANCEL | PING]) => {}
            _ if self.statement.verb() == INSERT => {
                steps.push(self.on_rows(bytes));
                self.turn = Turn::Rows;
            }
            // An empty block ends the turn of each statement, and the server may have spoken before it.
            (_, [DATA, ..]) => self.turn = Turn::Rest,
            _ => return Some(Parsed::Unknown),
        }
        Some(Parsed::Bytes(bytes.len()))
    }

    fn on_received(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        let error =
            exception_position(bytes).and_then(|start| take_text(&mut &bytes[start + 5 + EXCEPTION_NAME.len()..]));
        let error = error.map(String::from_utf8_lossy);
        steps.extend(self.response.take().map(|response| response.or_error(error.as_deref())));
        self.turn = if self.turn == Turn::Hello { Turn::First } else { Turn::New };
        Some(Parsed::Bytes(bytes.len()))
    }

    /// The server checks the number of parts before it asks for the rows, so the client sends none.
    fn refusals(&self, requests: &[u8]) -> Vec<Refusal> {
        let refusal = || {
            let (before, mut after) = requests.split_at(statement_position(requests)?);
            take_text(&mut after)?;
            let exception = Exception::of(self.statement.verb());
            let substitute = [before, &encode_text(SUBSTITUTE), after].concat();
            Some(Refusal::new(substitute, move |response| replace_exception(response, &exception)))
        };
        Vec::from_iter(refusal())
    }
}
