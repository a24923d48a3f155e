//! Reads the simple and the extended query protocol of PostgreSQL, version 3.

mod abort;
mod isolation;
mod replication;

use std::collections::{BTreeMap, VecDeque};

use self::abort::Hazards;
use self::isolation::Isolation;
pub use self::isolation::Level;
use self::replication::Replication;
use super::requests::{Requests, expect, remember};
use super::sql::{Dialect, Statement, statements};
use super::{Parsed, Protocol};
use crate::labels::append;
use crate::{Item, Refusal, Role, Step, StepName, Stream};

#[expect(clippy::large_enum_variant, reason = "a connection has only a few at a time")]
enum Expected {
    /// The end of a statement, with its response unless it is routine.
    Completion { response: Option<Step>, is_commit: bool, hazards: Hazards },
    /// ReadyForQuery.
    Ready,
}

#[derive(Default)]
pub struct Postgres {
    requests: Requests,
    has_started: bool,
    /// Whether the next byte responds to an SSLRequest or a GSSENCRequest.
    is_negotiating: bool,
    /// Whether the latest statement came by Execute.
    is_extended: bool,
    /// By name. `None` is an empty statement.
    prepared: BTreeMap<Vec<u8>, Option<Statement>>,
    /// The statement and the parameters of each portal.
    portals: BTreeMap<Vec<u8>, (Option<Statement>, Vec<u8>)>,
    expected: VecDeque<Expected>,
    isolation: Isolation,
    /// `Some` from a CopyBothResponse on.
    replication: Option<Replication>,
}

/// The type, the body and the whole length of the message at the start of `bytes`.
fn message(bytes: &[u8]) -> Option<(u8, &[u8], usize)> {
    let (kind, rest) = bytes.split_first()?;
    let end = (u32::from_be_bytes(*rest.first_chunk()?) as usize).max(4);
    Some((*kind, rest.get(4..end)?, end + 1))
}

fn take_text<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let end = bytes.iter().position(|byte| *byte == 0)?;
    bytes.split_off(..=end).map(|text| &text[..end])
}

fn take_count(bytes: &mut &[u8]) -> Option<usize> {
    Some(u16::from_be_bytes(*bytes.split_off(..2)?.first_chunk()?).into())
}

/// The parameters of a Bind, one in each line. A binary one that can be an integer or a UUID also appears as that.
fn parameters(mut bytes: &[u8]) -> Option<Vec<u8>> {
    let format_count = take_count(&mut bytes)?;
    let (formats, mut content) = (bytes.split_off(..2 * format_count)?, Vec::new());
    for index in 0..take_count(&mut bytes)? {
        let length = i32::from_be_bytes(*bytes.split_off(..4)?.first_chunk()?);
        let value = bytes.split_off(..usize::try_from(length).unwrap_or(0))?;
        let is_binary = formats.get(if format_count == 1 { 1 } else { 2 * index + 1 }) == Some(&1);
        let number = || value.iter().fold(0, |number, byte| number << 8 | u128::from(*byte));
        let text = match value.len() {
            2 | 4 | 8 if is_binary && !value[0].is_ascii_graphic() => format!("{}\n", number()),
            16 if is_binary => {
                let hex = format!("{:032x}", number());
                [0..8, 8..12, 12..16, 16..20, 20..32].map(|part| &hex[part]).join("-") + "\n"
            }
            _ => String::new(),
        };
        [text.as_bytes(), value, b"\n"].into_iter().for_each(|part| append(&mut content, part));
    }
    Some(content)
}

impl Postgres {
    /// `level` is the server's default.
    pub fn new(peer: &str, level: Level) -> Postgres {
        Postgres { requests: Requests::new(peer), isolation: Isolation::new(level), ..Postgres::default() }
    }

    fn execute(&mut self, statement: Option<&Statement>, parameters: &[u8], steps: &mut Vec<Step>) {
        let step = statement.and_then(|it| it.step(&mut self.requests, parameters));
        let is_commit = step.as_ref().is_some_and(|step| step.role == Role::Commit);
        let mut hazards = Hazards::default();
        if let Some(statement) = statement {
            if let Some(step) = &step {
                hazards = Hazards::of(statement, step.role, self.isolation.level());
            }
            self.isolation.on_statement(statement);
        }
        let response = step.as_ref().map(Step::response);
        expect(&mut self.expected, Expected::Completion { response, is_commit, hazards });
        steps.extend(step.map(|step| Step { is_refusable: hazards != Hazards::default(), ..step }));
    }

    fn on_request(&mut self, kind: u8, mut body: &[u8], steps: &mut Vec<Step>) -> Option<()> {
        match kind {
            b'Q' => {
                self.is_extended = false;
                for statement in statements(take_text(&mut body)?, Dialect::Postgres) {
                    self.execute(Some(&statement), &[], steps);
                }
                expect(&mut self.expected, Expected::Ready);
            }
            b'P' => {
                let (name, text) = (take_text(&mut body)?, take_text(&mut body)?);
                remember(&mut self.prepared, name.to_vec(), statements(text, Dialect::Postgres).into_iter().next());
            }
            b'B' => {
                let (portal, name) = (take_text(&mut body)?, take_text(&mut body)?);
                let statement = self.prepared.get(name).cloned().flatten();
                remember(&mut self.portals, portal.to_vec(), (statement, parameters(body).unwrap_or_default()));
            }
            b'E' => {
                self.is_extended = true;
                let (statement, parameters) = self.portals.get(take_text(&mut body)?).cloned().unwrap_or_default();
                self.execute(statement.as_ref(), &parameters, steps);
            }
            b'C' => match *body.split_off_first()? {
                b'S' => drop(self.prepared.remove(take_text(&mut body)?)),
                _ => drop(self.portals.remove(take_text(&mut body)?)),
            },
            b'd' => steps.extend(self.replication.as_mut()?.on_sent(body)),
            b'S' | b'F' => expect(&mut self.expected, Expected::Ready),
            // The server ignores a Sync between the Execute of a COPY and the end of its data.
            b'c' | b'f' if self.is_extended && matches!(self.expected.back(), Some(Expected::Ready)) => {
                self.expected.pop_back();
            }
            _ => {}
        }
        Some(())
    }

    /// Removes the next statement before ReadyForQuery.
    fn next_completion(&mut self) -> Option<(Option<Step>, bool)> {
        let Expected::Completion { response, is_commit, .. } = self.expected.front_mut()? else { return None };
        let completion = (response.take(), *is_commit);
        self.expected.pop_front();
        Some(completion)
    }

    fn on_response(&mut self, kind: u8, body: &[u8]) -> Option<Step> {
        match kind {
            // CommandComplete, EmptyQueryResponse and PortalSuspended. The COMMIT of a failed transaction rolls back.
            b'C' | b'I' | b's' => {
                let (response, is_commit) = self.next_completion()?;
                let response = response?.with_detail(if body.ends_with(b" 0\0") { "0 rows" } else { "" });
                Some(response.or_error((is_commit && body == b"ROLLBACK\0").then_some("rolled back")))
            }
            b'W' => {
                self.replication = Some(Replication::new(self.requests.peer()));
                self.next_completion()?.0
            }
            b'd' => self.replication.as_mut()?.on_received(body),
            // A NotificationResponse begins with the id of the sender's process.
            b'A' => {
                let name = StepName::new("notification").with_source(self.requests.peer());
                let item = Item { body_hash: None, ..Item::new(Stream::Connection(1), 0, &[body.get(4..)?]) };
                Some(Step::new(name, Role::Input).with_item(item))
            }
            b'E' => {
                let text = body.split(|byte| *byte == 0).find_map(|field| field.strip_prefix(b"M")).unwrap_or_default();
                let response = std::iter::from_fn(|| self.next_completion()).find_map(|it| it.0)?;
                Some(response.or_error(Some(&String::from_utf8_lossy(text))))
            }
            b'Z' => {
                while matches!(self.expected.pop_front(), Some(Expected::Completion { .. })) {}
                if self.expected.is_empty() {
                    self.requests.set_in_transaction(body != b"I");
                    if body == b"I" {
                        self.isolation.on_idle();
                    }
                }
                None
            }
            _ => None,
        }
    }
}

impl Protocol for Postgres {
    fn on_sent(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        if self.has_started {
            let (kind, body, length) = message(bytes)?;
            self.on_request(kind, body, steps);
            return Some(Parsed::Bytes(length));
        }
        let length = u32::from_be_bytes(*bytes.first_chunk()?) as usize;
        if !(8..1 << 16).contains(&length) {
            return Some(Parsed::Unknown);
        }
        // The codes of requests other than the StartupMessage begin with 1234.
        self.is_negotiating = bytes.get(4..length)?.starts_with(&1234_u16.to_be_bytes());
        self.has_started = !self.is_negotiating;
        self.isolation.on_startup(&bytes[8..length]);
        Some(Parsed::Bytes(length))
    }

    fn on_received(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        if std::mem::take(&mut self.is_negotiating) {
            return Some(if bytes.starts_with(b"N") { Parsed::Bytes(1) } else { Parsed::Unknown });
        }
        let (kind, body, length) = message(bytes)?;
        steps.extend(self.on_response(kind, body));
        Some(Parsed::Bytes(length))
    }

    fn refusals(&self, requests: &[u8]) -> Vec<Refusal> {
        let latest_first = self.expected.iter().rev().filter_map(|expected| match expected {
            Expected::Completion { hazards, .. } => Some(*hazards),
            Expected::Ready => None,
        });
        abort::refusals(requests, latest_first)
    }
}
