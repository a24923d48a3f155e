//! Makes PostgreSQL abort a statement as it aborts the victim of a deadlock, for the fault `error-response`.
//!
//! The server gets a request for something that does not exist in place of the statement. So it really aborts the transaction, and sends
//! as many responses as after a deadlock. The program gets the error of a deadlock in place of the server's.

use super::postgres::message;
use super::sql::{Dialect, statements};

/// The name of the missing portal or prepared statement, which the server's error quotes.
const MISSING: &str = "odradek-deadlock";
const FIELDS: &[u8] = b"SERROR\0VERROR\0C40P01\0Mdeadlock detected\0Fdeadlock.c\0RDeadLockReport\0\0";

fn encode(kind: u8, body: &[u8]) -> Vec<u8> {
    [&[kind][..], &(body.len() as u32 + 4).to_be_bytes(), body].concat()
}

/// Replaces the last statement of a write. `None` unless the write is whole messages, and that statement has its own.
pub fn substitute(bytes: &[u8]) -> Option<Vec<u8>> {
    let (mut start, mut last) = (0, None);
    while start < bytes.len() {
        let (kind, body, length) = message(&bytes[start..])?;
        last = matches!(kind, b'Q' | b'E').then_some((kind, body, start..start + length)).or(last);
        start += length;
    }
    let (kind, body, range) = last?;
    let replacement = match kind {
        b'E' => format!("{MISSING}\0\0\0\0\0"),
        _ if statements(body.strip_suffix(b"\0")?, Dialect::Postgres).len() == 1 => format!("EXECUTE \"{MISSING}\"\0"),
        _ => return None,
    };
    Some([&bytes[..range.start], &encode(kind, replacement.as_bytes()), &bytes[range.end..]].concat())
}

/// Replaces the server's error for a substitute. `None` if these bytes lack it.
pub fn replace_error(bytes: &[u8]) -> Option<Vec<u8>> {
    let quote = bytes.windows(MISSING.len()).position(|it| it == MISSING.as_bytes())?;
    let error_at = |start: usize| match message(&bytes[start..])? {
        (b'E', [b'S', ..], length) if start + length > quote => Some(start..start + length),
        _ => None,
    };
    let range = (0..quote).rev().find_map(error_at)?;
    Some([&bytes[..range.start], &encode(b'E', FIELDS), &bytes[range.end..]].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_statement_of_whole_messages_is_replaced() {
        let (execute, sync) = (encode(b'E', &[0; 5]), encode(b'S', &[]));
        let write = [&execute[..], &execute, &sync].concat();
        let expected = [&execute[..], &encode(b'E', b"odradek-deadlock\0\0\0\0\0"), &sync].concat();
        assert_eq!([substitute(&write), substitute(&write[..write.len() - 1])], [Some(expected), None]);
        assert!(substitute(&encode(b'Q', b"delete from a\0")).is_some());
        assert_eq!(substitute(&encode(b'Q', b"begin; delete from a\0")), None);
    }

    #[test]
    fn the_error_for_a_substitute_becomes_a_deadlock_and_other_errors_stay() {
        let response = |fields: &[u8]| [encode(b'2', &[]), encode(b'E', fields), encode(b'Z', b"E")].concat();
        let of_server = response(b"SERROR\0C34000\0Mportal \"odradek-deadlock\" does not exist\0\0");
        assert_eq!(replace_error(&of_server), Some(response(FIELDS)));
        assert_eq!(replace_error(&response(b"SERROR\0C23505\0\0")), None);
    }
}
