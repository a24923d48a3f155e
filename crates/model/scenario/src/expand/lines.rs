//! Lists the line of each table and value of the cluster and its clients.

use std::collections::BTreeMap;

use plan::WrittenValue;

use crate::syntax::document::{Item, Node, to_toml};
use crate::syntax::overrides::names;
use crate::table::report::Report;

const SECTIONS: [&str; 6] = ["cluster", "topic", "queue", "policy", "producer", "consumer"];

pub(super) fn of_values(document: &Item, report: &Report) -> BTreeMap<String, WrittenValue> {
    let mut values = BTreeMap::new();
    for section in SECTIONS {
        document.get(section).into_iter().for_each(|item| add(section, item, report, &mut values));
    }
    values
}

fn add(path: &str, item: &Item, report: &Report, values: &mut BTreeMap<String, WrittenValue>) {
    let toml = match &item.node {
        Node::Table(entries) => {
            entries.iter().for_each(|entry| add(&format!("{path}.{}", entry.key), &entry.item, report, values));
            String::new()
        }
        Node::Array(items) if items.iter().any(|item| item.entries().is_some()) => {
            let elements = items.iter().zip(names(items));
            return elements.for_each(|(item, name)| add(&format!("{path}.{name}"), item, report, values));
        }
        _ => to_toml(item),
    };
    values.extend(report.line_of(item.span).map(|line| (path.to_owned(), WrittenValue { line, toml })));
}
