//! Reads the keys of `[cluster]` that every system has: the system itself, node counts and flaws.

use plan::diagnostic::unknown;
use plan::keys::TypedKey;
use plan::tables::cluster::{keys, machines};
use plan::{Machines, Problem, System, limits};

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

/// Returns a number of nodes if the table gives a valid one.
pub(crate) fn nodes(reader: &mut Reader, table: &Table<'_>, key: &TypedKey<u32>, count: u32) -> Option<u32> {
    let count = table.given(key, &count)?;
    if count.value == 0 || count.value > limits::NODES {
        reader.report.error(count.span, Problem::new(format!("`{key}` must be from 1 to {}", limits::NODES)));
        return None;
    }
    Some(count.value)
}

/// Reads the fields of `[cluster]`. `brokers` is required unless it has a default.
pub(crate) fn machines(reader: &mut Reader, table: &mut Table<'_>, default_brokers: Option<u32>) -> Machines {
    // These keys have been read.
    table.list_first(&[machines::FROM.name(), machines::SYSTEM.name()]);
    let mut cluster: Machines = reader.section(table);
    if default_brokers.is_none() {
        table.require_key(machines::BROKERS, &mut reader.report);
    }
    cluster.brokers = nodes(reader, table, machines::BROKERS, cluster.brokers).or(default_brokers).unwrap_or(3);
    reader.names.brokers = cluster.brokers;
    reader.record_config_locations("cluster", table, keys::CONFIG, &cluster.config);
    if cluster.tls {
        reader.record_location("cluster.tls", table.key_span(keys::TLS));
    }
    cluster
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

pub(crate) fn check_flaws(reader: &mut Reader, table: &Table<'_>, flaws: &[String], has_controllers: bool) {
    let known = reader.names.system.catalogue().flaws;
    let mut names: Vec<String> = Vec::new();
    for Spanned { value: name, span } in table.given_elements(keys::FLAWS, flaws) {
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
}
