//! Recognises the services of a document that are programs, before their tables are read.

use plan::tables::{container, program};

use super::document::Item;

/// The tables that describe a service.
pub(crate) const SERVICE_TABLES: [&str; 4] = ["producer", "consumer", "processor", "service"];

/// The keys of which either makes a table a program.
pub(crate) const START_KEYS: [&str; 2] = [program::process::COMMAND.name(), container::keys::IMAGE.name()];

pub(crate) fn is_program(table: &Item) -> bool {
    START_KEYS.iter().any(|key| table.get(key).is_some())
}
