//! Reads `[chaos] swarm`.

use plan::Problem;
use plan::diagnostic::unknown;
use plan::tables::chaos::keys;

use super::reader::Reader;
use crate::draw::swarm::families;
use crate::syntax::document::{Item, Node};
use crate::table::Table;
use crate::table::values::Spanned;

/// Checks the names of the families of settings.
pub(super) fn check(reader: &mut Reader, chaos: &Table<'_>, names: &[String]) {
    let known = families(reader.dialect);
    for (index, Spanned { value: name, span }) in chaos.given_elements(keys::SWARM, names).into_iter().enumerate() {
        if !known.contains(&name.as_str()) {
            reader.report.error(span, unknown("family of settings", &name, known.iter().copied()));
        } else if names[..index].contains(&name) {
            reader.report.error(span, Problem::new(format!("duplicate family `{name}`")));
        }
    }
}

/// Whether `[chaos] swarm` names this family. The cluster is read before `[chaos]`, and needs to know.
pub(crate) fn has_family(chaos: Option<&Item>, family: &str) -> bool {
    match chaos.and_then(|chaos| chaos.get(keys::SWARM.name())).map(|swarm| &swarm.node) {
        Some(Node::Array(names)) => names.iter().any(|name| name.text() == Some(family)),
        _ => false,
    }
}
