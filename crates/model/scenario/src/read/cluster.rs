//! Reads the keys of `[cluster]` that every system has: the system itself, node counts, aliases, `restart` and flaws.

use plan::diagnostic::unknown;
use plan::keys::{Custom, TypedKey};
use plan::tables::cluster::{keys, machines};
use plan::{Duration, Machines, Problem, System, limits};

use super::reader::Reader;
use crate::help::foreign::Section;
use crate::syntax::document::Item;
use crate::table::Table;
use crate::table::report::Report;
use crate::table::values::{Read, Spanned};

/// Reads `[cluster] system` ahead of the rest, whose names depend on it. Returns `None` if the value is invalid.
pub(crate) fn system(document: &Item, report: &mut Report) -> Option<System> {
    let Some(item) = document.get("cluster").and_then(|cluster| cluster.get(machines::SYSTEM.name())) else {
        return Some(System::default());
    };
    let name = String::read(item, report)?;
    let found = System::parse(&name);
    report.check(item.span, found.ok_or_else(|| unknown("system", &name, System::ALL.iter().map(|it| it.name()))))
}

pub(crate) fn nodes(reader: &mut Reader, table: &mut Table<'_>, key: &TypedKey<u32>, required: bool) -> Option<u32> {
    let count = match required {
        true => table.required_spanned(key, &mut reader.report)?,
        false => table.spanned(key, &mut reader.report)?,
    };
    if count.value == 0 || count.value > limits::NODES {
        reader.report.error(count.span, Problem::new(format!("`{key}` must be from 1 to {}", limits::NODES)));
        return None;
    }
    Some(count.value)
}

/// Reads `restart`: a delay, or `None` for "never".
pub(crate) fn restart(
    reader: &mut Reader,
    table: &mut Table<'_>,
    key: &TypedKey<Custom>,
    default: Duration,
) -> Option<Duration> {
    match table.spanned::<String>(key.name(), &mut reader.report) {
        Some(given) if given.value == "never" => None,
        Some(given) => reader.report.check(given.span, Duration::parse(&given.value)).or(Some(default)),
        None => Some(default),
    }
}

/// Checks that the broker exists, and has no `[[cluster.broker]]` yet.
pub(crate) fn check_broker_override(cluster: &Machines, id: u32) -> Result<(), Problem> {
    if id == 0 || id > cluster.brokers {
        Err(Problem::new(format!("unknown broker {id}: ids are 1 to {}", cluster.brokers)))
    } else if cluster.overrides.iter().any(|broker| broker.id == id) {
        Err(Problem::new(format!("duplicate broker {id}")))
    } else {
        Ok(())
    }
}

pub(crate) fn flaws(reader: &mut Reader, table: &mut Table<'_>, has_controllers: bool) -> Vec<String> {
    let known = reader.names.system.catalogue().flaws;
    let mut names: Vec<String> = Vec::new();
    for Spanned { value: name, span } in table.elements(keys::FLAWS, &mut reader.report).unwrap_or_default() {
        let problem = match known.iter().find(|flaw| flaw.name == name) {
            None => Section::Flaws.explain(
                reader.names.help,
                &name,
                unknown("flaw", &name, known.iter().map(|flaw| flaw.name)),
            ),
            Some(flaw) if !flaw.implemented => Problem::with_help(
                format!("flaw `{name}` is in the catalogue but not supported yet"),
                "`odradek flaws` lists those that are",
            ),
            Some(flaw) if flaw.needs_controllers() && !has_controllers => Problem::with_help(
                format!("flaw `{name}` needs a cluster with controllers, and this one has ZooKeeper"),
                "write `controllers = 3` instead of `zookeepers = 3`",
            ),
            Some(_) if names.contains(&name) => Problem::new(format!("duplicate flaw `{name}`")),
            Some(_) => {
                names.push(name);
                continue;
            }
        };
        reader.report.error(span, problem);
    }
    names
}

/// Reads `aliases`, and the keys of `[cluster]` that have a field.
pub(crate) fn aliases_and_fields(reader: &mut Reader, table: &mut Table<'_>, cluster: &mut Machines) {
    cluster.aliases = super::program::endpoints::cluster_aliases(reader, table);
    table.fields(cluster, &mut reader.report);
    if cluster.tls {
        reader.record_location("cluster.tls", table.key_span(keys::TLS));
    }
}
