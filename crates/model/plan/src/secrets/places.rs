//! Decides which parts of a scenario's text are secrets, by the text and by the key that it has. The rules apply in every table.

use std::ops::Range;

use super::of_request;
use super::texts::Text;
use crate::System;
use crate::diagnostics::secrets::find::{self, is_secret_name};
use crate::plan::placeholders;
use crate::tables::input::{Placeholders, SetupResponse};

/// The values that are no secret under any name.
const PUBLIC_VALUES: [&str; 11] = ["true", "false", "yes", "no", "on", "off", "0", "1", "none", "guest", "changeit"];
/// The top-level tables that only describe values, or say where they are.
const DESCRIBING_TABLES: [&str; 2] = ["expect", "secret"];
/// The keys of a service or a server that hold patterns, schemas and hashes, in which `token=X` assigns nothing.
const DESCRIBING_KEYS: [&str; 4] = ["facts", "ready", "schema", "hashes"];
/// The tables whose keys are the names of queries, and say nothing about their values.
const QUERY_TABLES: [&str; 2] = ["queries", "checks"];
/// The tables with the content of a message or a request.
const CONTENT_KEYS: [&str; 5] = ["fields", "samples", "body", "headers", "properties"];

/// The secret parts of a text. They may overlap.
pub(super) fn secrets_in(text: &Text) -> Vec<Range<usize>> {
    let path: Vec<&str> = text.path.iter().map(String::as_str).collect();
    let value = text.value.as_str();
    if path.first().is_none_or(|table| DESCRIBING_TABLES.contains(table))
        || path.get(2).is_some_and(|key| DESCRIBING_KEYS.contains(key))
    {
        return Vec::new();
    }
    // A password may have braces or a dollar sign.
    if matches!(path[..], ["user" | "server", _, "password"]) && !is_hidden(value) {
        return Vec::from_iter(Some(0..value.len()));
    }
    let mut found = find::in_urls(value);
    found.extend(find::in_assignments(value));
    found.extend(marked_by_key(&path, value));
    if find::is_secret_option(&text.previous, value) {
        found.push(find::in_value(value));
    }
    found.retain(|range| !is_public(&value[range.clone()]));
    found
}

/// The parts of a value that its key marks as secret.
fn marked_by_key(path: &[&str], value: &str) -> Vec<Range<usize>> {
    let whole = vec![find::in_value(value)];
    let is_request = path.contains(&"caller");
    let is_content = path.iter().skip(2).any(|key| CONTENT_KEYS.contains(key));
    match *path {
        [.., table, _] if QUERY_TABLES.contains(&table) => Vec::new(),
        [.., "headers", name] if is_request && !of_request::is_harmless_header(name) => of_request::in_header(value),
        // The headers of a message mostly say its type and its route, which results show.
        [.., "headers", name] if of_request::is_secret_field(name) || whole[0].start > 0 => {
            of_request::in_header(value)
        }
        [.., "url"] if is_request && !is_content => of_request::in_query(value),
        [.., name] if is_content && of_request::is_secret_field(name) || is_secret_name(name) => whole,
        _ if is_content => of_request::in_body(value),
        [_, _, "env", _] if looks_like_key(value) => whole,
        [.., name] if value.contains("://") && find::words(name).iter().any(|word| word.ends_with("hook")) => {
            Vec::from_iter(find::last_segment(value))
        }
        _ => Vec::new(),
    }
}

/// Whether a value is one token with a random part, as in `sk_live_…`. A path, a URL and a list of options are none.
fn looks_like_key(value: &str) -> bool {
    let is_token = !value.starts_with(['/', '.', '~']) && !value.contains("://") && !value.contains([' ', '{']);
    is_token && value.split(|it: char| !it.is_ascii_alphanumeric()).any(strings::is_random)
}

/// Whether a value is empty, masked, or a reference.
fn is_hidden(value: &str) -> bool {
    value.bytes().all(|byte| byte == b'*') || super::references(value).next().is_some()
}

fn is_public(value: &str) -> bool {
    let is_variable = value.strip_prefix('$').is_some_and(|name| !name.contains(char::is_lowercase));
    is_variable
        || is_hidden(value)
        || PUBLIC_VALUES.iter().any(|it| it.eq_ignore_ascii_case(value))
        || placeholders_in(value).next().is_some()
}

/// The placeholders of a text, with their braces.
pub(super) fn placeholders_in(text: &str) -> impl Iterator<Item = Range<usize>> {
    let is_known = |name: &str| {
        let mut of_systems = System::ALL.iter().flat_map(|system| system.catalogue().placeholders);
        Placeholders::NAMES_WITH_KEY.contains(&name)
            || placeholders::NAMES.contains(&name)
            || ["ca", "truststore"].contains(&name)
            || name.starts_with(placeholders::PASSWORD)
            || name.starts_with(super::REFERENCE)
            || placeholders::split(name).is_some()
            || Placeholders::cycle_of(name).is_some()
            || Placeholders::uuid_number(name).is_some()
            || SetupResponse::placeholders(text).any(|it| it == name)
            || of_systems.any(|(own, _)| *own == name)
    };
    let known = placeholders::find(text).filter(move |(_, name)| is_known(name));
    known.map(|(start, name)| start..start + name.len() + "{}".len())
}
