//! Reads `[[caller]]`.

pub(super) mod check;

use indexmap::IndexMap;
use plan::input::Placeholders;
use plan::keys::Section;
use plan::tables::caller::keys;
use plan::{Caller, Duration, Problem, limits};

use super::clients::declare_client;
use super::placeholders::check_placeholders;
use super::program::endpoints::note_placeholders;
use super::program::texts;
use super::reader::Reader;
use super::stubs;
use crate::names::rules::check_name;
use crate::table::Table;
use crate::table::values::Spanned;

/// The headers that delimit a request, which the caller writes itself.
const FRAMING_HEADERS: [&str; 3] = ["content-length", "transfer-encoding", "connection"];

/// Reads and declares the callers.
pub(crate) fn callers(reader: &mut Reader, root: &mut Table<'_>) -> Vec<Caller> {
    let tables = root.limited_tables("caller", "callers", limits::CALLERS, &mut reader.report);
    tables.into_iter().filter_map(|table| caller(reader, table)).collect()
}

fn caller(reader: &mut Reader, mut table: Table<'_>) -> Option<Caller> {
    let name = table.required_spanned(keys::NAME, &mut reader.report);
    let mut caller: Caller = table.section(&mut reader.report);
    caller.name = name.map(|name| declare_client(reader, name, caller.count)).unwrap_or_default();
    let has_url = request(reader, &mut table, &mut caller);
    let rate = table.required(keys::RATE, &mut reader.report);
    caller.bursts = super::bursts::read(reader, &mut table, keys::BURSTS);
    caller.setup = setup(reader, &mut table);
    if caller.timeout == Duration::ZERO {
        reader.report.error(table.value_span(keys::TIMEOUT), Problem::new("`timeout` must be longer than 0s"));
    }
    caller.fact = stubs::text(reader, &mut table, keys::FACT, check_name).unwrap_or_else(|| caller.name.clone());
    caller.accepted = accepted(reader, &mut table);
    reader.names.facts.insert(caller.fact.clone());
    reader.names.callers.insert(caller.name.clone());
    table.finish(&mut reader.report);
    if !has_url {
        return None;
    }
    caller.rate = rate?;
    Some(caller)
}

/// Reads the keys that a caller shares with its set-up requests. Returns whether there is a URL.
fn request(reader: &mut Reader, table: &mut Table<'_>, request: &mut Caller) -> bool {
    let url = table.required_spanned(keys::URL, &mut reader.report);
    let has_url = url.is_some();
    if let Some(url) = url {
        note_placeholders(reader, &url.value, url.span);
        request.url = template(reader, url);
    }
    request.fields = super::input::fields::fields(table, keys::FIELDS, &Placeholders::NAMES, &mut reader.report);
    request.body = table.spanned(keys::BODY, &mut reader.report).map(|body| template(reader, body));
    if table.has(keys::FIELDS) && table.has(keys::BODY) {
        reader.report.error(table.key_span(keys::BODY), Problem::new("`fields` and `body` are mutually exclusive"));
    }
    request.method = match stubs::text(reader, table, keys::METHOD, check_method) {
        Some(method) => method.to_ascii_uppercase(),
        None if request.fields.is_some() || request.body.is_some() => "POST".to_owned(),
        None => "GET".to_owned(),
    };
    request.headers = headers(reader, table);
    has_url
}

fn setup(reader: &mut Reader, caller: &mut Table<'_>) -> Vec<Caller> {
    let mut requests = Vec::new();
    for mut table in caller.limited_tables(keys::SETUP, "set-up requests", limits::CALLERS, &mut reader.report) {
        let mut setup = Caller::blank();
        if request(reader, &mut table, &mut setup) {
            requests.push(setup);
        }
        table.finish(&mut reader.report);
    }
    requests
}

fn accepted(reader: &mut Reader, table: &mut Table<'_>) -> Vec<u16> {
    let Some(statuses) = table.optional(keys::ACCEPTED, &mut reader.report) else { return Vec::new() };
    if statuses.is_empty() || statuses.iter().any(|status| !(200..500).contains(status)) {
        let help = "write for example accepted = [200, 303], or leave it out for 200 to 299";
        let problem = Problem::with_help("`accepted` must list statuses from 200 to 499", help);
        reader.report.error(table.value_span(keys::ACCEPTED), problem);
    }
    statuses.into_iter().map(|status| status as u16).collect()
}

fn template(reader: &mut Reader, Spanned { value, span }: Spanned<String>) -> String {
    check_placeholders(&value, span, &Placeholders::NAMES, &mut reader.report);
    value
}

fn check_method(method: &str) -> Result<(), Problem> {
    let help = || Some("write one method, such as \"POST\"".to_owned());
    stubs::check_method(method).map_err(|problem| Problem { help: help(), ..problem })
}

fn headers(reader: &mut Reader, table: &mut Table<'_>) -> IndexMap<String, String> {
    let entries = table.entry(keys::HEADERS).and_then(|entry| entry.item.entries()).unwrap_or_default();
    for item in entries.iter().map(|entry| &entry.item) {
        check_placeholders(item.text().unwrap_or_default(), item.span, &Placeholders::NAMES, &mut reader.report);
    }
    texts(reader, table, keys::HEADERS, check_header)
}

fn check_header(_: &Reader, name: &str, value: &str) -> Result<(), Problem> {
    // RFC 9110, section 5.6.2.
    let is_token = |byte: u8| byte.is_ascii_alphanumeric() || b"!#$%&'*+-.^_`|~".contains(&byte);
    if name.is_empty() || !name.bytes().all(is_token) {
        Err(Problem::with_help(format!("`{name}` is not the name of a header"), "use letters, digits and `-`"))
    } else if FRAMING_HEADERS.iter().any(|header| header.eq_ignore_ascii_case(name)) {
        Err(Problem::with_help(format!("a caller writes the header `{name}` itself"), "remove it"))
    } else if value.contains(|character: char| character.is_control() && character != '\t') {
        Err(Problem::new("a header cannot contain a line break or another control character"))
    } else {
        Ok(())
    }
}
