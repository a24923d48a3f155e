//! Reads `[[stub]]`.

use plan::keys::{Section, TypedKey};
use plan::tables::stub::{keys, route};
use plan::{Problem, Stub, StubPreset, StubRoute, limits};

use super::fields::ReadKey;
use super::reader::Reader;
use crate::names::rules::{check_name, check_selectable};
use crate::syntax::document::Item;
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
    let mut stub: Stub = reader.section(&mut table);
    if let Some(Spanned { value, span }) = table.given(keys::NAME, &stub.name) {
        let result = check_host_name(reader, &value);
        reader.report.check(span, result);
        reader.record_location(format!("stub.{value}"), span);
        reader.names.stubs.insert(value);
    }
    stub.preset = preset(reader, &mut table, &stub.name);
    if !table.gives(keys::PORT) {
        stub.port = match &stub.preset {
            Some(StubPreset::Smtp { .. }) if stub.tls => SMTPS_PORT,
            Some(preset) => preset.default_port(),
            None if stub.tls => HTTPS_PORT,
            None => DEFAULT_PORT,
        };
    }
    if !table.has(keys::PRESET) && !table.has(keys::ROUTES) {
        stub.routes = vec![default_route(&stub.name)];
    }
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
    let fact = table.spanned(keys::FACT, &mut reader.report);
    if let Some(fact) = &fact {
        reader.report.check(fact.span, check_name(&fact.value));
    }
    StubPreset::Smtp {
        fact: fact.map_or_else(|| stub.to_owned(), |fact| fact.value),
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

impl ReadKey for Vec<StubRoute> {
    fn read_key(reader: &mut Reader, table: &mut Table<'_>, key: &TypedKey<Self>, _: &Item) -> Option<Self> {
        let tables = table.limited_tables(key, "routes", limits::ROUTES, &mut reader.report);
        if table.has(keys::PRESET) {
            let problem = Problem::with_help("a stub with `preset` has no `routes`", "remove one of the two");
            return reader.report.check(table.key_span(key), Err(problem));
        }
        let stub = table.text(keys::NAME).unwrap_or_default();
        Some(tables.into_iter().map(|table| route(reader, table, stub)).collect())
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
    reader.fields(&mut table, &mut route);
    if let Some(method) = &mut route.method {
        reader.report.check(table.value_span(route::METHOD), check_method(method));
        method.make_ascii_uppercase();
    }
    reader.report.check(table.value_span(route::PATH), check_path(&route.path));
    table.check(route::FACT, check_name(&route.fact), &mut reader.report);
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
