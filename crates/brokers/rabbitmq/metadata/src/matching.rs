//! Decides whether a binding of a topic or headers exchange matches a message.

use amqp::v091::{AMQPValue, Exception, FieldTable};

use crate::exchange::precondition_failed;
use crate::value;

const MATCH_MODE: &str = "x-match";

/// Splits a key at its dots. The empty key has no word.
fn words(key: &str) -> impl Iterator<Item = &str> + Clone {
    key.split('.').skip(key.is_empty().into())
}

/// Matches in quadratic time at worst: after a mismatch, only the latest `#` needs to take one more word.
pub(crate) fn topic_matches(pattern: &str, key: &str) -> bool {
    let (mut pattern, mut key) = (words(pattern), words(key));
    let mut after_hash = None;
    loop {
        match pattern.next() {
            Some("#") => after_hash = Some((pattern.clone(), key.clone())),
            expected => match (expected, key.next()) {
                (None, None) => return true,
                (Some(expected), Some(word)) if expected == "*" || expected == word => {}
                _ => {
                    let Some((rest_of_pattern, rest_of_key)) = &mut after_hash else { return false };
                    if rest_of_key.next().is_none() {
                        return false;
                    }
                    (pattern, key) = (rest_of_pattern.clone(), rest_of_key.clone());
                }
            },
        }
    }
}

pub(crate) fn check_match_mode(arguments: &FieldTable) -> Result<(), Exception> {
    let Some(mode) = arguments.inner().get(MATCH_MODE) else { return Ok(()) };
    let term = value::erlang_term(mode);
    Err(precondition_failed(match (value::type_name(mode), value::text(mode)) {
        ("longstr", Some("all" | "any" | "all-with-x" | "any-with-x")) => return Ok(()),
        ("longstr", _) => format!("Invalid x-match field value {term}; expected all, any, all-with-x, or any-with-x"),
        (other, _) => format!("Invalid x-match field type {other} (value {term}); expected longstr"),
    }))
}

/// An argument without a value matches any header of its name. Arguments named `x-…` count only in the modes `…-with-x`.
pub(crate) fn headers_match(arguments: &FieldTable, headers: Option<&FieldTable>) -> bool {
    let mode = arguments.inner().get(MATCH_MODE).and_then(value::text).unwrap_or("all");
    let counts = |name: &str| name != MATCH_MODE && (mode.ends_with("-with-x") || !name.starts_with("x-"));
    let mut results = arguments.into_iter().filter(|(name, _)| counts(name.as_str())).map(|(name, expected)| {
        let header = headers.and_then(|headers| headers.inner().get(name));
        header.is_some_and(|header| *expected == AMQPValue::Void || value::equal(expected, header))
    });
    if mode.starts_with("any") { results.any(|matches| matches) } else { results.all(|matches| matches) }
}
