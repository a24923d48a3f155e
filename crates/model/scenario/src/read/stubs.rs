//! Reads `[[stub]]`.

use plan::keys::{Section, TypedKey};
use plan::tables::stub::{keys, route};
use plan::{Problem, Stub, StubPreset, StubRoute, limits};

use super::reader::Reader;
use crate::names::rules::{check_name, check_selectable};
use crate::table::Table;
use crate::table::values::{Spanned, one_of};

const DEFAULT_PORT: u16 = 80;
const HTTPS_PORT: u16 = 443;
const SMTPS_PORT: u16 = 465;

/// Reads and declares the stubs.
pub(crate) fn stubs(reader: &mut Reader, root: &mut Table<'_>) -> Vec<Stub> {
    let tables = root.limited_tables("stub", "stubs", limits::STUBS, &mut reader.report);
    tables.into_iter().map(|table| stub(reader, table)).collect()
}

fn stub(reader: &mut Reader, mut table: Table<'_>) -> Stub {
    let name = table.required_spanned(keys::NAME, &mut reader.report).map(|Spanned { value, span }| {
        let result = check_host_name(reader, &value);
        reader.report.check(span, result);
        reader.record_location(format!("stub.{value}"), span);
        reader.names.stubs.insert(value.clone());
        value
    });
    let name = name.unwrap_or_default();
    let preset = preset(reader, &mut table, &name);
    let mut stub: Stub = table.section(&mut reader.report);
    let default_port = match &preset {
        Some(StubPreset::Smtp { .. }) if stub.tls => SMTPS_PORT,
        Some(preset) => preset.default_port(),
        None if stub.tls => HTTPS_PORT,
        None => DEFAULT_PORT,
    };
    stub.port = table.optional(keys::PORT, &mut reader.report).unwrap_or(default_port);
    stub.routes = routes(reader, &mut table, &name);
    stub.aliases = super::program::endpoints::aliases(reader, &mut table, keys::ALIASES, &name);
    stub.name = name;
    stub.preset = preset;
    reader.names.facts.extend(stub.facts().map(str::to_owned));
    if !matches!(stub.preset, Some(StubPreset::Smtp { .. })) {
        reject_smtp_keys(reader, &mut table);
    }
    table.finish(&mut reader.report);
    stub
}

/// Reads a preset's own keys, given the stub's name.
type ReadPreset = fn(&mut Reader, &mut Table<'_>, &str) -> StubPreset;

const PRESETS: &[(&str, ReadPreset)] = &[("smtp", smtp), ("schema-registry", |_, _, _| StubPreset::SchemaRegistry)];

fn preset(reader: &mut Reader, table: &mut Table<'_>, stub: &str) -> Option<StubPreset> {
    let read = one_of(&table.entry(keys::PRESET)?.item, "preset", PRESETS, &mut reader.report)?;
    Some(read(reader, table, stub))
}

fn smtp(reader: &mut Reader, table: &mut Table<'_>, stub: &str) -> StubPreset {
    StubPreset::Smtp {
        fact: text(reader, table, keys::FACT, check_name).unwrap_or_else(|| stub.to_owned()),
        latency: table.value(keys::LATENCY, &mut reader.report),
    }
}

fn reject_smtp_keys(reader: &mut Reader, table: &mut Table<'_>) {
    for key in [keys::FACT.name(), keys::LATENCY.name()] {
        if table.entry(key).is_some() {
            let help = "for HTTP, it belongs to a route: write routes = [{ path = \"/charge\", status = 200 }]";
            let problem = Problem::with_help(format!("`{key}` of a stub requires preset = \"smtp\""), help);
            reader.report.error(table.key_span(key), problem);
        }
    }
}

fn routes(reader: &mut Reader, table: &mut Table<'_>, stub: &str) -> Vec<StubRoute> {
    let tables = table.limited_tables(keys::ROUTES, "routes", limits::ROUTES, &mut reader.report);
    match (table.has(keys::PRESET), table.has(keys::ROUTES)) {
        (false, false) => vec![default_route(stub)],
        (false, true) => tables.into_iter().map(|table| route(reader, table, stub)).collect(),
        (true, false) => Vec::new(),
        (true, true) => {
            let problem = Problem::with_help("a stub with `preset` has no `routes`", "remove one of the two");
            reader.report.error(table.key_span(keys::ROUTES), problem);
            Vec::new()
        }
    }
}

fn check_host_name(reader: &Reader, name: &str) -> Result<(), Problem> {
    if name.contains([':', '/']) {
        let help = "write only the host, such as \"payments\"; `port` and `routes` have the rest of the URL";
        return Err(Problem::with_help(format!("`{name}` is not a host name"), help));
    }
    check_name(name)?;
    check_selectable(reader.names.dialect, name)?;
    if name == "localhost" || !name.starts_with(|c: char| c.is_ascii_alphabetic()) {
        let help = "choose a name such as \"payments\"; localhost with the stub's `port` leads to the stub too";
        Err(Problem::with_help(format!("a stub cannot be named `{name}`"), help))
    } else if name.contains(|c: char| c.is_ascii_uppercase()) {
        let help = format!("write \"{}\"", name.to_ascii_lowercase());
        Err(Problem::with_help("a stub's name is a host name, and must be in lower case", help))
    } else if reader.names.stubs.contains(name) {
        Err(Problem::new(format!("duplicate stub `{name}`")))
    } else {
        Ok(())
    }
}

/// The route that answers every request at once, with an empty body.
fn default_route(stub: &str) -> StubRoute {
    StubRoute { fact: stub.to_owned(), ..StubRoute::blank() }
}

fn route(reader: &mut Reader, mut table: Table<'_>, stub: &str) -> StubRoute {
    let mut route = default_route(stub);
    table.fields(&mut route, &mut reader.report);
    if let Some(method) = &mut route.method {
        reader.report.check(table.value_span(route::METHOD), check_method(method));
        method.make_ascii_uppercase();
    }
    reader.report.check(table.value_span(route::PATH), check_path(&route.path));
    route.fact = text(reader, &mut table, route::FACT, check_name).unwrap_or(route.fact);
    table.finish(&mut reader.report);
    route
}

pub(crate) fn check_method(method: &str) -> Result<(), Problem> {
    match !method.is_empty() && method.bytes().all(|byte| byte.is_ascii_alphabetic()) {
        true => Ok(()),
        false => Err(Problem::with_help(
            format!("`{method}` is not an HTTP method"),
            "write one method, such as \"POST\", or leave `method` out for any",
        )),
    }
}

fn check_path(path: &str) -> Result<(), Problem> {
    let id_segments = usize::from(path.split('/').any(|segment| segment == StubRoute::ID));
    match path.starts_with(['/', '*']) && !path.contains(['?', ' ']) && path.matches('{').count() == id_segments {
        true => Ok(()),
        false => Err(Problem::with_help(
            format!("`{path}` is not the path of a request"),
            "begin with `/`, leave out the host and the query, and write `*` for a part that varies: \"/orders/*\"; \
             one whole segment may be `{id}`",
        )),
    }
}

pub(crate) fn text(
    reader: &mut Reader,
    table: &mut Table<'_>,
    key: &TypedKey<String>,
    check: fn(&str) -> Result<(), Problem>,
) -> Option<String> {
    let Spanned { value, span } = table.spanned(key, &mut reader.report)?;
    reader.report.check(span, check(&value));
    Some(value)
}
