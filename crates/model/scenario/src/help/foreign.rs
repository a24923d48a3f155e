//! Explains a key or a name that belongs to another kind of broker than the scenario's.

use plan::{Catalogue, Problem, System};

use super::dialect::Help;
use crate::syntax::document::Entry;

/// The catalogue table in which a name is looked up.
#[derive(Clone, Copy)]
pub(crate) enum Section {
    Selectors,
    Functions,
    Marks,
    Flaws,
    Settings,
    Apis,
    Oracles,
}

impl Section {
    fn has(self, catalogue: &Catalogue, name: &str) -> bool {
        match self {
            Section::Selectors => catalogue.selectors.iter().any(|it| it.name == name),
            Section::Functions => catalogue.functions.iter().any(|it| it.name == name),
            Section::Marks => catalogue.has_mark(name),
            Section::Flaws => catalogue.flaws.iter().any(|it| it.name == name),
            Section::Settings => catalogue.all_settings().any(|it| it.name == name),
            Section::Oracles => catalogue.oracles.iter().any(|it| it.slug == name),
            Section::Apis => catalogue.apis.contains(&name),
        }
    }

    /// Replaces the help of a problem about the unknown `name`, if only another system has that name, or if it is one
    /// from the broker's own configuration.
    pub(crate) fn explain(self, dialect: &dyn Help, name: &str, problem: Problem) -> Problem {
        let help = match (owner(dialect.system(), |it| self.has(it.catalogue(), name)), self) {
            (Some(owner), _) => Some(dialect.foreign_name_help(owner, name)),
            (None, Section::Settings | Section::Marks) => dialect.own_name_help(name),
            _ => None,
        };
        Problem { help: help.or(problem.help), ..problem }
    }
}

/// The other system that has something that `system` lacks.
fn owner(system: System, has: impl Fn(System) -> bool) -> Option<System> {
    System::ALL.iter().copied().find(|other| has(*other)).filter(|_| !has(system))
}

/// Whether a table of the system's scenarios has this key, or a table of this name inside it.
pub(crate) fn has_key(system: System, table: &str, key: &str) -> bool {
    system.keys_of(table).any(|known| known.name == key) || system.has_table(&child_path(table, key))
}

/// Help for a key of `table` that only another system has.
pub(crate) fn key_help(dialect: &dyn Help, table: &str, entry: &Entry) -> Option<String> {
    let owner = owner(dialect.system(), |system| has_key(system, table, &entry.key));
    dialect.foreign_key_help(owner, table, entry)
}

/// Appends `key` to a table's path.
pub(crate) fn child_path(path: &str, key: &str) -> String {
    if path.is_empty() { key.to_owned() } else { format!("{path}.{key}") }
}
