//! Reads the text and the binary protocol of MySQL and MariaDB.

use std::collections::{BTreeMap, VecDeque};

use super::requests::{Requests, expect, remember};
use super::sql::{Dialect, Statement, statements};
use super::{Parsed, Protocol};
use crate::Step;

const COM_QUIT: u8 = 0x01;
const COM_QUERY: u8 = 0x03;
const COM_STMT_PREPARE: u8 = 0x16;
const COM_STMT_EXECUTE: u8 = 0x17;
const COM_STMT_SEND_LONG_DATA: u8 = 0x18;
const COM_STMT_CLOSE: u8 = 0x19;
const COM_STMT_BULK_EXECUTE: u8 = 0xfa;
/// The capabilities that change the framing: CLIENT_COMPRESS and CLIENT_SSL.
const OTHER_FRAMING: u16 = 0x0820;
const STATUS_IN_TRANSACTION: u8 = 1;
const STATUS_AUTOCOMMIT: u8 = 2;
/// MariaDB's id for the statement that was prepared last.
const LAST_PREPARED: [u8; 4] = [0xff; 4];

enum Expected {
    Responses(Vec<Step>),
    StatementId(Option<Statement>),
}

#[derive(Default)]
pub struct MySql {
    requests: Requests,
    has_logged_in: bool,
    /// Without autocommit, the end of one transaction begins the next.
    lacks_autocommit: bool,
    /// Whether the sequence id has wrapped around within a response, so that the next 1 begins no new one.
    has_wrapped: bool,
    prepared: BTreeMap<[u8; 4], Option<Statement>>,
    expected: VecDeque<Expected>,
}

/// The sequence id and the payload of the packet at the start of `bytes`.
fn packet(bytes: &[u8]) -> Option<(u8, &[u8])> {
    let (&[a, b, c, sequence], rest) = bytes.split_first_chunk()?;
    Some((sequence, rest.get(..u32::from_le_bytes([a, b, c, 0]) as usize)?))
}

/// The bytes after a length-encoded integer.
fn after_integer(bytes: &[u8]) -> Option<&[u8]> {
    match bytes.first()? {
        0xfc => bytes.get(3..),
        0xfd => bytes.get(4..),
        0xfe => bytes.get(9..),
        _ => bytes.get(1..),
    }
}

impl MySql {
    pub fn new(peer: &str) -> MySql {
        MySql { requests: Requests::new(peer), ..MySql::default() }
    }

    fn on_command(&mut self, payload: &[u8]) -> Option<Vec<Step>> {
        let (command, body) = payload.split_first()?;
        let (executed, parameters) = match *command {
            // The prefix is an empty list of query attributes.
            COM_QUERY => (statements(body.strip_prefix(&[0, 1]).unwrap_or(body), Dialect::MySql), &[][..]),
            COM_STMT_EXECUTE | COM_STMT_BULK_EXECUTE => {
                let (id, parameters) = body.split_first_chunk()?;
                (self.prepared.get(id).into_iter().flatten().cloned().collect(), parameters)
            }
            COM_STMT_PREPARE => {
                let statement = statements(body, Dialect::MySql).into_iter().next();
                self.prepared.insert(LAST_PREPARED, statement.clone());
                expect(&mut self.expected, Expected::StatementId(statement));
                return None;
            }
            COM_STMT_CLOSE => return self.prepared.remove(body.first_chunk::<4>()?).and(None),
            COM_QUIT | COM_STMT_SEND_LONG_DATA => return None,
            _ => Default::default(),
        };
        let steps = executed.iter().filter_map(|statement| {
            self.requests.is_in_transaction |= self.lacks_autocommit;
            statement.step(&mut self.requests, parameters)
        });
        let steps: Vec<Step> = steps.collect();
        expect(&mut self.expected, Expected::Responses(steps.iter().map(Step::response).collect()));
        Some(steps)
    }

    /// Reads the first packet of a response.
    fn on_response(&mut self, payload: &[u8]) -> Option<Vec<Step>> {
        let responses = match self.expected.pop_front()? {
            Expected::Responses(responses) => responses,
            Expected::StatementId(statement) => {
                remember(&mut self.prepared, *payload.strip_prefix(&[0])?.first_chunk()?, statement);
                return None;
            }
        };
        self.read_status(payload);
        // An error has a code, a marker and an SQLSTATE before its text.
        let error = payload.strip_prefix(&[0xff]).map(|it| String::from_utf8_lossy(it.get(8..).unwrap_or_default()));
        Some(responses.into_iter().map(|response| response.or_error(error.as_deref())).collect())
    }

    fn read_status(&mut self, payload: &[u8]) -> Option<()> {
        let status = after_integer(after_integer(payload.strip_prefix(&[0])?)?)?.first()?;
        self.lacks_autocommit = status & STATUS_AUTOCOMMIT == 0;
        if self.expected.is_empty() {
            self.requests.set_in_transaction(status & STATUS_IN_TRANSACTION != 0);
        }
        Some(())
    }
}

impl Protocol for MySql {
    fn on_sent(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        let (sequence, payload) = packet(bytes)?;
        if !std::mem::replace(&mut self.has_logged_in, true) {
            if payload.first_chunk().is_none_or(|flags| u16::from_le_bytes(*flags) & OTHER_FRAMING != 0) {
                return Some(Parsed::Unknown);
            }
        } else if sequence == 0 {
            steps.extend(self.on_command(payload).unwrap_or_default());
        }
        Some(Parsed::Bytes(4 + payload.len()))
    }

    fn on_received(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        let (sequence, payload) = packet(bytes)?;
        if sequence == 1 && !self.has_wrapped {
            steps.extend(self.on_response(payload).unwrap_or_default());
        }
        self.has_wrapped = sequence == 0 && self.has_logged_in && !matches!(payload, [0xfe | 0xff, ..]);
        Some(Parsed::Bytes(4 + payload.len()))
    }
}
