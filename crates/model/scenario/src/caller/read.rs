//! Reads `[[caller]]`.

use indexmap::IndexMap;
use plan::input::Placeholders;

use crate::program::read::endpoints::note_placeholders;
use crate::program::read::{limit, stubs, texts};
use crate::queue::read::clients::integer;
use crate::read::Reader;
use crate::read::clients::{check_name, check_placeholders, declare_client, delay};
use crate::table::{Spanned, Table};
use crate::{Caller, Duration, Problem, Rate, limits};

/// The headers that delimit a request, which the caller writes itself.
const FRAMING_HEADERS: [&str; 3] = ["content-length", "transfer-encoding", "connection"];

/// Reads and declares the callers.
pub(crate) fn callers(reader: &mut Reader, root: &mut Table<'_>) -> Vec<Caller> {
    let tables = root.tables("caller", &mut reader.report);
    limit(reader, tables, "callers", limits::CALLERS).into_iter().filter_map(|table| caller(reader, table)).collect()
}

fn caller(reader: &mut Reader, mut table: Table<'_>) -> Option<Caller> {
    let name = table.required::<Spanned<String>>("name", &mut reader.report);
    let count = integer(reader, &mut table, "count", (1, limits::CALLERS as i64)).map_or(1, |count| count as u32);
    let name = name.map(|name| declare_client(reader, name, count)).unwrap_or_default();
    let caller = request(reader, &mut table);
    let rate = table.required::<Rate>("rate", &mut reader.report);
    crate::bursts::read(reader, &mut table, &name);
    let first_delay = delay(reader, &mut table, "delay");
    let setup = setup(reader, &mut table);
    let timeout = delay(reader, &mut table, "timeout");
    if timeout == Some(Duration::ZERO) {
        reader.report.error(table.value_span("timeout"), Problem::new("`timeout` must be longer than 0s"));
    }
    let retries = integer(reader, &mut table, "retries", (0, limits::RETRIES.into()));
    let backoff = delay(reader, &mut table, "backoff");
    let fact = stubs::text(reader, &mut table, "fact", check_name).unwrap_or_else(|| name.clone());
    let accepted = accepted(reader, &mut table);
    reader.names.facts.insert(fact.clone());
    reader.names.callers.insert(name.clone());
    table.finish(&mut reader.report);

    let mut caller = caller?;
    (caller.name, caller.count, caller.rate, caller.fact, caller.setup) = (name, count, rate?, fact, setup);
    caller.delay = first_delay.unwrap_or(caller.delay);
    caller.timeout = timeout.unwrap_or(caller.timeout);
    caller.retries = retries.map_or(caller.retries, |retries| retries as u32);
    caller.backoff = backoff.unwrap_or(caller.backoff);
    caller.accepted = accepted;
    Some(caller)
}

/// Reads the keys that a caller shares with its set-up requests.
fn request(reader: &mut Reader, table: &mut Table<'_>) -> Option<Caller> {
    let url = table.required::<Spanned<String>>("url", &mut reader.report).map(|url| {
        note_placeholders(reader, &url.value, url.span);
        template(reader, url)
    });
    let fields = crate::input::fields::fields(table, &Placeholders::NAMES, &mut reader.report);
    let body = table.optional("body", &mut reader.report).map(|body| template(reader, body));
    if table.has("fields") && table.has("body") {
        reader.report.error(table.key_span("body"), Problem::new("`fields` and `body` are mutually exclusive"));
    }
    let method = stubs::text(reader, table, "method", check_method).map(|method| method.to_ascii_uppercase());
    let method = method.or((fields.is_some() || body.is_some()).then(|| "POST".to_owned()));
    let headers = headers(reader, table);
    let mut request = Caller::new(String::new(), url?, Rate { count: 1, per: Duration::from_secs(1) });
    (request.method, request.fields, request.body, request.headers) =
        (method.unwrap_or(request.method), fields, body, headers);
    Some(request)
}

fn setup(reader: &mut Reader, caller: &mut Table<'_>) -> Vec<Caller> {
    let (tables, mut requests) = (caller.tables("setup", &mut reader.report), Vec::new());
    for mut table in limit(reader, tables, "set-up requests", limits::CALLERS) {
        requests.extend(request(reader, &mut table));
        table.finish(&mut reader.report);
    }
    requests
}

fn accepted(reader: &mut Reader, table: &mut Table<'_>) -> Vec<u16> {
    let Some(statuses) = table.optional::<Vec<u32>>("accepted", &mut reader.report) else { return Vec::new() };
    if statuses.is_empty() || statuses.iter().any(|status| !(200..500).contains(status)) {
        let help = "write for example accepted = [200, 303], or leave it out for 200 to 299";
        let problem = Problem::with_help("`accepted` must list statuses from 200 to 499", help);
        reader.report.error(table.value_span("accepted"), problem);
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
    let entries = table.entry("headers").and_then(|entry| entry.item.entries()).unwrap_or_default();
    for item in entries.iter().map(|entry| &entry.item) {
        check_placeholders(item.text().unwrap_or_default(), item.span, &Placeholders::NAMES, &mut reader.report);
    }
    texts(reader, table, "headers", check_header)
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
