//! Reads `[chaos] swarm`.

use plan::Problem;
use plan::diagnostic::unknown;
use plan::tables::chaos::keys;

use super::reader::Reader;
use crate::draw::swarm::families;
use crate::syntax::document::{Item, Node};
use crate::table::Table;
use crate::table::values::Spanned;

/// Reads the names of the families of settings.
pub(super) fn swarm(reader: &mut Reader, chaos: &mut Table<'_>) -> Vec<String> {
    let known = families(reader.dialect);
    let mut names = Vec::new();
    for Spanned { value: name, span } in chaos.elements(keys::SWARM, &mut reader.report).unwrap_or_default() {
        if !known.contains(&name.as_str()) {
            reader.report.error(span, unknown("family of settings", &name, known.iter().copied()));
        } else if names.contains(&name) {
            reader.report.error(span, Problem::new(format!("duplicate family `{name}`")));
        }
        names.push(name);
    }
    names
}

/// Whether `[chaos] swarm` names this family. The cluster is read before `[chaos]`, and needs to know.
pub(crate) fn has_family(chaos: Option<&Item>, family: &str) -> bool {
    match chaos.and_then(|chaos| chaos.get(keys::SWARM.name())).map(|swarm| &swarm.node) {
        Some(Node::Array(names)) => names.iter().any(|name| name.text() == Some(family)),
        _ => false,
    }
}
