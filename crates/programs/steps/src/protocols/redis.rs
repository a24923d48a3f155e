//! Reads the commands and replies of Redis, in RESP2 and RESP3.

use std::collections::VecDeque;

use super::requests::{Requests, expect};
use super::{Parsed, Protocol, find, first_line, is_among};
use crate::labels::{MAX_CONTENT_BYTES, append, printable};
use crate::{Refusal, Role, Step, StepName, without_ids};

const ROUTINE: &str =
    "HELLO AUTH PING ECHO SELECT CLIENT INFO COMMAND CONFIG CLUSTER SCRIPT TIME QUIT UNWATCH READONLY";
const READS: &str = "GET MGET EXISTS TTL PTTL TYPE STRLEN GETRANGE GETBIT BITCOUNT PFCOUNT KEYS SCAN DBSIZE WATCH WAIT WAITAOF \
    HGET HMGET HGETALL HEXISTS HKEYS HVALS HLEN HSCAN LLEN LRANGE LINDEX LPOS SISMEMBER SMISMEMBER SMEMBERS SCARD SSCAN \
    SRANDMEMBER SINTER SUNION SDIFF ZSCORE ZMSCORE ZCARD ZCOUNT ZRANK ZREVRANK ZRANGE ZREVRANGE ZRANGEBYSCORE \
    ZREVRANGEBYSCORE ZSCAN XLEN XRANGE XREVRANGE XREAD XREADGROUP XPENDING XINFO EVAL_RO EVALSHA_RO FCALL_RO";
/// The commands whose first argument is no key.
const WITHOUT_KEY: &str = "SCAN WAIT WAITAOF XREAD XREADGROUP XGROUP XINFO LMPOP BLMPOP ZMPOP BZMPOP";
/// The commands after which replies no longer match requests.
const STREAMING: &str = "SUBSCRIBE PSUBSCRIBE SSUBSCRIBE MONITOR";
/// The usual commands that Redis refuses at its `maxmemory`. It refuses any command while a script runs for too long.
const GROWING: &str = "SET SETNX SETEX PSETEX MSET APPEND INCR INCRBY DECR DECRBY HSET HSETNX HMSET HINCRBY LPUSH RPUSH SADD ZADD ZINCRBY XADD";
const OUT_OF_MEMORY: &str = "-OOM command not allowed when used memory > 'maxmemory'.\r\n";
const BUSY: &str = "-BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.\r\n";
/// The command that the server gets in place of a refused one, and that its error quotes. In a transaction, it aborts the EXEC as those errors do.
const UNKNOWN_COMMAND: &str = "odradek-refused";

#[derive(Default)]
pub struct Redis {
    requests: Requests,
    /// The number of arguments that the current command lacks.
    missing_arguments: usize,
    /// The first arguments of the current command, which give its label.
    arguments: Vec<String>,
    content: Vec<u8>,
    /// The number of elements that the current reply lacks.
    missing_elements: usize,
    /// The response to each command, unless it is routine.
    expected: VecDeque<Option<Step>>,
}

/// A value without its nested values.
struct Element<'a> {
    kind: u8,
    text: &'a [u8],
    nested: usize,
    length: usize,
}

fn element(bytes: &[u8]) -> Option<Element<'_>> {
    let line = first_line(bytes)?;
    let (kind, text, length) = (line[0], line[1..].trim_ascii_end(), line.len());
    let count = str::from_utf8(text).ok().and_then(|text| text.parse::<u32>().ok()).map(|count| count as usize);
    Some(match (kind, count) {
        (b'$' | b'=' | b'!', Some(count)) => Element {
            kind,
            text: &bytes.get(length..length + count + 2)?[..count],
            nested: 0,
            length: length + count + 2,
        },
        (b'*' | b'~' | b'>', Some(nested)) => Element { kind, text, nested, length },
        (b'%', Some(pairs)) => Element { kind, text, nested: 2 * pairs, length },
        (b'$' | b'*', None) => Element { kind: b'_', text, nested: 0, length },
        _ => Element { kind, text, nested: 0, length },
    })
}

/// The name and the bytes of the first command that changes data, among whole commands.
fn first_write(bytes: &[u8]) -> Option<(String, std::ops::Range<usize>)> {
    let mut end = 0;
    loop {
        let start = end;
        let array = element(&bytes[start..]).filter(|array| array.kind == b'*')?;
        end += array.length;
        let command = String::from_utf8_lossy(element(&bytes[end..])?.text).to_ascii_uppercase();
        for _ in 0..array.nested {
            end += element(&bytes[end..])?.length;
        }
        if ![ROUTINE, READS, "MULTI EXEC DISCARD"].iter().any(|commands| is_among(&command, commands)) {
            return Some((command, start..end));
        }
    }
}

/// A key up to its first colon, since the rest is usually an id, which need not have a digit.
fn key_label(key: &str) -> String {
    printable(&without_ids(&key.split_once(':').map_or(key.to_owned(), |(prefix, _)| format!("{prefix}:*"))))
}

impl Redis {
    pub fn new(peer: &str) -> Redis {
        Redis { requests: Requests::new(peer), ..Redis::default() }
    }

    fn step(&mut self, command: &str) -> Option<Step> {
        let key = match command {
            "MULTI" => {
                self.requests.is_in_transaction = true;
                return None;
            }
            "EXEC" => return self.requests.end_transaction(&StepName::new(command), Role::Commit),
            "DISCARD" => return self.requests.end_transaction(&StepName::new(command), Role::Rollback),
            _ if is_among(command, ROUTINE) => return None,
            _ if is_among(command, WITHOUT_KEY) => None,
            // A script and the number of its keys come first.
            _ if command.starts_with("EVAL") || command.starts_with("FCALL") => {
                self.arguments.get(3).filter(|_| self.arguments[2] != "0")
            }
            _ => self.arguments.get(1),
        };
        let mut label = StepName::new(command);
        if let Some(key) = key {
            label = label.with_object(&key_label(key));
        }
        let role = if is_among(command, READS) { Role::Read } else { Role::Write };
        Some(Step { is_refusable: role == Role::Write, ..self.requests.step(&label, role, &[&self.content]) })
    }
}

impl Protocol for Redis {
    fn on_sent(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        if bytes.first() != Some(if self.missing_arguments == 0 { &b'*' } else { &b'$' }) {
            return Some(Parsed::Unknown);
        }
        let Element { text, nested, length, .. } = element(bytes)?;
        if self.missing_arguments == 0 {
            (self.missing_arguments, self.arguments, self.content) = (nested, Vec::new(), Vec::new());
            return Some(Parsed::Bytes(length));
        }
        if self.arguments.len() < 4 {
            self.arguments.push(String::from_utf8_lossy(&text[..text.len().min(MAX_CONTENT_BYTES)]).into_owned());
        }
        append(&mut self.content, text);
        append(&mut self.content, b"\n");
        self.missing_arguments -= 1;
        if self.missing_arguments == 0 {
            let command = printable(&self.arguments[0].to_ascii_uppercase());
            if is_among(&command, STREAMING) {
                return Some(Parsed::Subscription);
            }
            let step = self.step(&command);
            expect(&mut self.expected, step.as_ref().map(Step::response));
            steps.extend(step);
        }
        Some(Parsed::Bytes(length))
    }

    fn on_received(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        let Element { kind, text, nested, length } = element(bytes)?;
        // A push responds to no command.
        if self.missing_elements == 0
            && kind != b'>'
            && let Some(Some(response)) = self.expected.pop_front()
        {
            let is_aborted = kind == b'_' && response.name.verb() == "EXEC";
            steps.push(match kind {
                b'-' | b'!' => response.or_error(Some(&String::from_utf8_lossy(text))),
                b'_' => response.with_detail("nil").or_error(is_aborted.then_some("a watched key has changed")),
                _ => response,
            });
        }
        self.missing_elements = self.missing_elements.saturating_sub(1).saturating_add(nested);
        Some(Parsed::Bytes(length))
    }

    fn is_within_request(&self) -> bool {
        self.missing_arguments > 0
    }

    fn refusals(&self, write: &[u8]) -> Vec<Refusal> {
        let Some((command, range)) = first_write(write) else { return Vec::new() };
        let substitute = format!("*1\r\n${}\r\n{UNKNOWN_COMMAND}\r\n", UNKNOWN_COMMAND.len());
        let error = if is_among(&command, GROWING) { OUT_OF_MEMORY } else { BUSY };
        vec![Refusal::new(
            [&write[..range.start], substitute.as_bytes(), &write[range.end..]].concat(),
            move |response| {
                let quote = find(response, UNKNOWN_COMMAND.as_bytes())?;
                let start = response[..quote].iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
                let end = start + first_line(&response[start..])?.len();
                Some([&response[..start], error.as_bytes(), &response[end..]].concat())
            },
        )]
    }
}
