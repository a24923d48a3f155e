//! Reads `[chaos] swarm`.

use super::Reader;
use crate::Problem;
use crate::chaos::swarm::families;
use crate::diagnostic::unknown;
use crate::table::{Spanned, Table};

/// Reads the names of the families of settings.
pub(super) fn swarm(reader: &mut Reader, chaos: &mut Table<'_>) -> Vec<String> {
    let known = families(reader.names.dialect);
    let mut names = Vec::new();
    for Spanned { value: name, span } in
        chaos.optional::<Vec<Spanned<String>>>("swarm", &mut reader.report).unwrap_or_default()
    {
        if !known.contains(&name.as_str()) {
            reader.report.error(span, unknown("family of settings", &name, known.iter().copied()));
        } else if names.contains(&name) {
            reader.report.error(span, Problem::new(format!("duplicate family `{name}`")));
        }
        names.push(name);
    }
    names
}
