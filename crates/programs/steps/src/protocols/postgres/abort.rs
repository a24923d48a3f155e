//! Makes PostgreSQL abort a transaction as the victim of a deadlock, or with a serialization failure.
//!
//! The server gets a request for something that does not exist. So it really aborts the transaction, and sends as many responses as after
//! the real error.

use std::ops::Range;

use super::{Level, message};
use crate::protocols::find;
use crate::protocols::sql::{Dialect, Statement, statements};
use crate::{Refusal, Role};

/// The name of the missing portal or prepared statement, which the server's error quotes.
const MISSING: &str = "odradek-deadlock";
const DEADLOCK: &[u8] = b"SERROR\0VERROR\0C40P01\0Mdeadlock detected\0Fdeadlock.c\0RDeadLockReport\0\0";
/// The SQLSTATE of a serialization failure, as a fault's `code`.
const SERIALIZATION_FAILURE: u16 = 40001;
const CONCURRENT_UPDATE: &[u8] =
    b"SERROR\0VERROR\0C40001\0Mcould not serialize access due to concurrent update\0FnodeModifyTable.c\0RExecUpdate\0\0";
const DEPENDENCIES: &[u8] = b"SERROR\0VERROR\0C40001\0\
    Mcould not serialize access due to read/write dependencies among transactions\0\
    HThe transaction might succeed if retried.\0Fpredicate.c\0RPreCommit_CheckForSerializationFailure\0\0";

fn encode(kind: u8, body: &[u8]) -> Vec<u8> {
    [&[kind][..], &(body.len() as u32 + 4).to_be_bytes(), body].concat()
}

/// The errors with which other transactions can abort one statement.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub struct Hazards {
    can_deadlock: bool,
    conflict: Option<Conflict>,
}

/// The cause of a serialization failure (section 13.2 of PostgreSQL's manual).
#[derive(Clone, Copy, PartialEq, Eq)]
enum Conflict {
    /// Another transaction has changed a row since the snapshot.
    ConcurrentUpdate,
    /// A write would complete a cycle of dependencies.
    AtWrite,
    /// A commit would.
    AtCommit,
}

impl Hazards {
    /// `level` is that of the statement's own transaction.
    pub fn of(statement: &Statement, role: Role, level: Level) -> Hazards {
        let meets_rows = statement.changes_existing_rows() || statement.locks_rows();
        let conflict = match (level, role) {
            (Level::ReadCommitted, _) => None,
            _ if meets_rows => Some(Conflict::ConcurrentUpdate),
            (Level::Serializable, Role::Write) => Some(Conflict::AtWrite),
            (Level::Serializable, Role::Commit) => Some(Conflict::AtCommit),
            _ => None,
        };
        Hazards { can_deadlock: role == Role::Write || statement.locks_rows(), conflict }
    }
}

/// A statement within whole messages.
struct Position {
    message: Range<usize>,
    /// The range in the body of a Query. `None` for an Execute.
    in_query: Option<Range<usize>>,
}

fn positions(requests: &[u8]) -> Vec<Position> {
    let mut positions = Vec::new();
    let mut start = 0;
    while let Some((kind, body, length)) = message(&requests[start..]) {
        let position = |in_query| Position { message: start..start + length, in_query };
        match (kind, body) {
            (b'E', _) => positions.push(position(None)),
            (b'Q', [text @ .., 0]) => {
                positions.extend(statements(text, Dialect::Postgres).iter().map(|it| position(Some(it.range()))));
            }
            _ => {}
        }
        start += length;
    }
    positions
}

/// A deadlock and a serialization failure, each at the last statement that can get it. `hazards` begins with those of the last statement.
pub fn refusals(requests: &[u8], hazards: impl Iterator<Item = Hazards>) -> Vec<Refusal> {
    let statements: Vec<(Position, Hazards)> = positions(requests).into_iter().rev().zip(hazards).collect();
    let of_statement = |position: &Position, error: &'static [u8]| {
        Refusal::new(substitute(requests, position), move |response| replace_error(response, error))
    };
    let victim = statements.iter().find(|(_, hazards)| hazards.can_deadlock);
    let deadlock = victim.map(|(position, _)| of_statement(position, DEADLOCK));
    let failure = statements.iter().enumerate().find_map(|(index, (position, hazards))| match hazards.conflict? {
        Conflict::ConcurrentUpdate => Some(of_statement(position, CONCURRENT_UPDATE)),
        Conflict::AtWrite => Some(of_statement(position, DEPENDENCIES)),
        Conflict::AtCommit if index == 0 => of_commit(requests, position),
        Conflict::AtCommit => None,
    });
    deadlock.into_iter().chain(failure.map(|refusal| refusal.with_code(SERIALIZATION_FAILURE))).collect()
}

/// Aborts the commit at the end of a write. A commit that fails ends its transaction, so a rollback follows, whose responses are hidden.
fn of_commit(requests: &[u8], position: &Position) -> Option<Refusal> {
    let ends_exchange = position.in_query.is_some() || requests.ends_with(&encode(b'S', &[]));
    if !ends_exchange {
        return None;
    }
    let request = [substitute(requests, position), encode(b'Q', b"ROLLBACK\0")].concat();
    Some(Refusal::new(request, |response| {
        let hidden = [encode(b'Z', b"E"), encode(b'C', b"ROLLBACK\0")].concat();
        let start = find(response, &hidden)?;
        replace_error(&[&response[..start], &response[start + hidden.len()..]].concat(), DEPENDENCIES)
    }))
}

/// Replaces one statement. The server skips those that follow it, as it does after the real error.
fn substitute(requests: &[u8], Position { message, in_query }: &Position) -> Vec<u8> {
    let replacement = match in_query {
        None => encode(b'E', format!("{MISSING}\0\0\0\0\0").as_bytes()),
        Some(range) => {
            let body = &requests[message.start + 5..message.end];
            let statement = format!("EXECUTE \"{MISSING}\"");
            encode(b'Q', &[&body[..range.start], statement.as_bytes(), &body[range.end..]].concat())
        }
    };
    [&requests[..message.start], &replacement, &requests[message.end..]].concat()
}

/// Replaces the server's error for a substitute. An earlier statement may fail first, and its error stays. `None` without any error.
fn replace_error(bytes: &[u8], fields: &[u8]) -> Option<Vec<u8>> {
    let error_at = |start: usize| match message(&bytes[start..])? {
        (b'E', [b'S', ..], length) => Some(start..start + length),
        _ => None,
    };
    let range = (0..bytes.len()).find_map(error_at)?;
    if find(&bytes[range.clone()], MISSING.as_bytes()).is_none() {
        return Some(bytes.to_vec());
    }
    Some([&bytes[..range.start], &encode(b'E', fields), &bytes[range.end..]].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    const OF_SERVER: &[u8] = b"SERROR\0C34000\0Mportal \"odradek-deadlock\" does not exist\0\0";

    #[test]
    fn the_last_statement_that_can_deadlock_is_replaced_and_the_others_stay() {
        let hazards = [Hazards::default(), Hazards { can_deadlock: true, conflict: None }, Hazards::default()];
        let substitute = |requests: &[u8]| refusals(requests, hazards.into_iter()).remove(0).request;
        let execute = encode(b'E', &[0; 5]);
        let expected = [&execute[..], &encode(b'E', b"odradek-deadlock\0\0\0\0\0"), &execute].concat();
        assert_eq!(substitute(&execute.repeat(3)), expected);
        let expected = encode(b'Q', b"begin;EXECUTE \"odradek-deadlock\"; commit\0");
        assert_eq!(substitute(&encode(b'Q', b"begin; delete from a; commit\0")), expected);
    }

    #[test]
    fn the_error_for_a_substitute_becomes_a_deadlock_and_other_errors_stay() {
        let response = |fields: &[u8]| [encode(b'2', &[]), encode(b'E', fields), encode(b'Z', b"E")].concat();
        assert_eq!(replace_error(&response(OF_SERVER), DEADLOCK), Some(response(DEADLOCK)));
        let other = response(b"SERROR\0C23505\0\0");
        assert_eq!(replace_error(&other, DEADLOCK), Some(other));
    }

    #[test]
    fn an_aborted_commit_leaves_no_open_transaction() {
        let hazards = Hazards { can_deadlock: false, conflict: Some(Conflict::AtCommit) };
        let mut refusal = refusals(&encode(b'Q', b"COMMIT\0"), [hazards].into_iter()).remove(0);
        assert_eq!(refusal.on_arrival(&[encode(b'E', OF_SERVER), encode(b'Z', b"E")].concat()), None);
        let response = refusal.on_arrival(&[encode(b'C', b"ROLLBACK\0"), encode(b'Z', b"I")].concat());
        assert_eq!(response, Some([encode(b'E', DEPENDENCIES), encode(b'Z', b"I")].concat()));
    }
}
