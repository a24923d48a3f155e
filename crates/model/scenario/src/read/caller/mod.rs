//! Reads `[[caller]]`.

pub(super) mod check;

use plan::input::Placeholders;
use plan::tables::caller::keys;
use plan::{Caller, Duration, Problem, limits};

use super::clients::declare_client;
use super::placeholders::check_placeholders;
use super::program::endpoints::note_placeholders;
use super::reader::Reader;
use super::stubs;
use super::texts;
use crate::names::rules::check_name;
use crate::syntax::span::Span;
use crate::table::Table;

/// The headers that delimit a request, which the caller writes itself.
const FRAMING_HEADERS: [&str; 3] = ["content-length", "transfer-encoding", "connection"];

/// Reads and declares the callers.
pub(crate) fn callers(reader: &mut Reader, root: &mut Table<'_>) -> Vec<Caller> {
    let tables = root.limited_tables("caller", "callers", limits::CALLERS, &mut reader.report);
    tables.into_iter().filter_map(|table| caller(reader, table)).collect()
}

fn caller(reader: &mut Reader, mut table: Table<'_>) -> Option<Caller> {
    let mut caller: Caller = reader.section(&mut table);
    if let Some(name) = table.given(keys::NAME, &caller.name) {
        declare_client(reader, &name, caller.count);
    }
    complete_request(reader, &mut table, &mut caller);
    caller.setup = setup(reader, &mut table);
    if caller.timeout == Duration::ZERO {
        reader.report.error(table.value_span(keys::TIMEOUT), Problem::new("`timeout` must be longer than 0s"));
    }
    table.check(keys::FACT, check_name(&caller.fact), &mut reader.report);
    if !table.gives(keys::FACT) {
        caller.fact = caller.name.clone();
    }
    table.check(keys::ACCEPTED, check_accepted(&caller.accepted), &mut reader.report);
    reader.names.facts.insert(caller.fact.clone());
    reader.names.callers.insert(caller.name.clone());
    let is_complete = table.gives(keys::URL) && table.gives(keys::RATE);
    table.finish(&mut reader.report);
    is_complete.then_some(caller)
}

/// Checks the keys that a caller shares with its set-up requests, and gives `method` its default.
fn complete_request(reader: &mut Reader, table: &mut Table<'_>, request: &mut Caller) {
    note_placeholders(reader, &request.url, table.value_span(keys::URL));
    check_template(reader, &request.url, table.value_span(keys::URL));
    if let Some(body) = &request.body {
        check_template(reader, body, table.value_span(keys::BODY));
    }
    if table.has(keys::FIELDS) && table.has(keys::BODY) {
        reader.report.error(table.key_span(keys::BODY), Problem::new("`fields` and `body` are mutually exclusive"));
    }
    table.check(keys::METHOD, check_method(&request.method), &mut reader.report);
    request.method.make_ascii_uppercase();
    if !table.gives(keys::METHOD) {
        request.method = if request.fields.is_some() || request.body.is_some() { "POST" } else { "GET" }.to_owned();
    }
    for (_, header) in texts::entries(table, keys::HEADERS) {
        check_template(reader, header.value, header.span);
    }
    texts::check(reader, table, keys::HEADERS, check_header);
}

fn setup(reader: &mut Reader, caller: &mut Table<'_>) -> Vec<Caller> {
    let mut requests = Vec::new();
    for mut table in caller.limited_tables(keys::SETUP, "set-up requests", limits::CALLERS, &mut reader.report) {
        let mut request = reader.section_with(&mut table, Caller::REQUEST_KEYS);
        complete_request(reader, &mut table, &mut request);
        if table.gives(keys::URL) {
            requests.push(request);
        }
        table.finish(&mut reader.report);
    }
    requests
}

fn check_accepted(statuses: &[u16]) -> Result<(), Problem> {
    if statuses.is_empty() || statuses.iter().any(|status| !(200..500).contains(status)) {
        let help = "write for example accepted = [200, 303], or leave it out for 200 to 299";
        return Err(Problem::with_help("`accepted` must list statuses from 200 to 499", help));
    }
    Ok(())
}

fn check_template(reader: &mut Reader, template: &str, span: Span) {
    check_placeholders(template, span, &Placeholders::NAMES, &mut reader.report);
}

fn check_method(method: &str) -> Result<(), Problem> {
    let help = || Some("write one method, such as \"POST\"".to_owned());
    stubs::check_method(method).map_err(|problem| Problem { help: help(), ..problem })
}

fn check_header(name: &str, value: &str) -> Result<(), Problem> {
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
