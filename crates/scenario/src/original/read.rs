//! Reads `[original]`, and the key `upgrade_to` of faults.

use std::collections::BTreeMap;

use crate::document::{Item, Node};
use crate::overrides::flatten;
use crate::read::Reader;
use crate::report::Report;
use crate::table::{Table, report_wrong_type};

/// Reads `[original]` into the reader.
pub(crate) fn original(reader: &mut Reader, root: &mut Table<'_>) {
    let Some(mut table) = root.table("original", &mut reader.report) else { return };
    reader.original.release = table.optional("release", &mut reader.report);
    reader.original.plugins = table.optional("plugins", &mut reader.report).unwrap_or_default();
    if let Some(entry) = table.entry("config") {
        reader.original.config = settings(&entry.item, &mut reader.report);
    }
    table.finish(&mut reader.report);
}

/// Reads settings as the text that the original's own file would have.
fn settings(item: &Item, report: &mut Report) -> BTreeMap<String, String> {
    let Some(entries) = item.entries() else {
        report_wrong_type(item, "settings must be a table", report);
        return BTreeMap::new();
    };
    let setting = |(name, _, item): (String, _, &Item)| match &item.node {
        Node::Text(text) => Some((name, text.clone())),
        Node::Integer(number) => Some((name, number.to_string())),
        Node::Decimal(number) => Some((name, format!("{number:?}"))),
        Node::Boolean(switch) => Some((name, switch.to_string())),
        _ => {
            report_wrong_type(item, "a setting must be a text, a number, true or false", report);
            None
        }
    };
    flatten(entries).into_iter().filter_map(setting).collect()
}
