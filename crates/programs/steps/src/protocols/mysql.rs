//! Reads the text and the binary protocol of MySQL and MariaDB.

use std::collections::{BTreeMap, VecDeque};

use super::requests::{Requests, expect, remember};
use super::sql::{Dialect, Statement, statements};
use super::{Parsed, Protocol};
use crate::{Refusal, Role, Step};

const COM_QUIT: u8 = 0x01;
const COM_QUERY: u8 = 0x03;
const COM_BINLOG_DUMP: u8 = 0x12;
const COM_BINLOG_DUMP_GTID: u8 = 0x1e;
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
/// The packet of error 1213.
const DEADLOCK: &[u8] = b"\xff\xbd\x04#40001Deadlock found when trying to get lock; try restarting transaction";
/// The capability CLIENT_QUERY_ATTRIBUTES, with which a query begins with a list of attributes.
const QUERY_ATTRIBUTES: u32 = 1 << 27;

enum Expected {
    Responses(Vec<Step>),
    StatementId(Option<Statement>),
}

#[derive(Default)]
pub struct MySql {
    requests: Requests,
    has_logged_in: bool,
    /// The capabilities that both sides have announced so far.
    capabilities: Option<u32>,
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

fn encode(sequence: u8, payload: &[u8]) -> Vec<u8> {
    [&(payload.len() as u32).to_le_bytes()[..3], &[sequence], payload].concat()
}

/// The capabilities in the server's greeting. Their halves follow its version, at fixed distances.
fn server_capabilities(greeting: &[u8]) -> Option<u32> {
    let fields = greeting.splitn(2, |byte| *byte == 0).nth(1)?;
    let [low, high] = [13, 18].map(|at| fields.get(at..at + 2));
    Some(u32::from_le_bytes([low?, high?].concat().try_into().ok()?))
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
            let step = statement.step(&mut self.requests, parameters)?;
            let is_refusable = executed.len() == 1 && (step.role == Role::Write || statement.locks_rows());
            Some(Step { is_refusable, ..step })
        });
        let steps: Vec<Step> = steps.collect();
        expect(&mut self.expected, Expected::Responses(steps.iter().map(Step::response).collect()));
        Some(steps)
    }

    /// InnoDB rolls back the whole transaction of a deadlock's victim, so the server gets a ROLLBACK.
    fn deadlock(&self, write: &[u8]) -> Option<Refusal> {
        let (sequence, payload) = packet(write)?;
        if sequence != 0 || write.len() != 4 + payload.len() || self.expected.len() != 1 {
            return None;
        }
        let attributes: &[u8] = if self.capabilities? & QUERY_ATTRIBUTES == 0 { &[] } else { &[0, 1] };
        let request = encode(0, &[&[COM_QUERY], attributes, b"ROLLBACK"].concat());
        Some(Refusal::new(request, |response| {
            let (sequence, payload) = packet(response)?;
            Some([&encode(sequence, DEADLOCK), &response[4 + payload.len()..]].concat())
        }))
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
        if payload.starts_with(&DEADLOCK[..3]) {
            self.requests.set_in_transaction(false);
        }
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
            let of_client = payload.first_chunk().map(|flags| u32::from_le_bytes(*flags));
            self.capabilities = self.capabilities.zip(of_client).map(|(server, client)| server & client);
        } else if sequence == 0 && matches!(payload, [COM_BINLOG_DUMP | COM_BINLOG_DUMP_GTID, ..]) {
            return Some(Parsed::Subscription);
        } else if sequence == 0 {
            steps.extend(self.on_command(payload).unwrap_or_default());
        }
        Some(Parsed::Bytes(4 + payload.len()))
    }

    fn on_received(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        let (sequence, payload) = packet(bytes)?;
        if !self.has_logged_in {
            self.capabilities = server_capabilities(payload);
        }
        if sequence == 1 && !self.has_wrapped {
            steps.extend(self.on_response(payload).unwrap_or_default());
        }
        self.has_wrapped = sequence == 0 && self.has_logged_in && !matches!(payload, [0xfe | 0xff, ..]);
        Some(Parsed::Bytes(4 + payload.len()))
    }

    fn refusals(&self, requests: &[u8]) -> Vec<Refusal> {
        Vec::from_iter(self.deadlock(requests))
    }
}
