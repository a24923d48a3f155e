//! Applies the changes of `[control]`, a variant and the command line to a document.

use plan::Problem;

use super::document::{self, Entry, ErrorSink, Item, Node};
use super::span::Span;
use super::{overrides, variants};
use crate::options::Options;

/// Applies `[control]`, the drawn settings, the variant and `--set`, in this order. Then removes the flaws for a
/// control run.
pub(crate) fn apply_overrides(
    document: &mut Item,
    options: &Options,
    variant: Option<&str>,
    drawn_settings: &[String],
    report: &mut dyn ErrorSink,
) {
    let set = document.get("control").and_then(|control| control.get("set")).cloned();
    if let (true, Some(set)) = (options.without_flaws, &set) {
        apply_set_table(document, set, report);
    }
    // Errors cite flags by number, and those of the command line come first.
    let flags = options.set.len();
    drawn_settings.iter().enumerate().for_each(|(index, drawn)| apply_flag(document, flags + index + 1, drawn, report));
    if let Some(set) = variant.and_then(|name| variants::find(document, name)?.get("set")).cloned() {
        apply_set_table(document, &set, report);
    }
    options.set.iter().enumerate().for_each(|(index, set)| apply_flag(document, index + 1, set, report));
    if options.without_flaws {
        clear_list(document, "cluster", "flaws");
        remove_key(document, "expect", "violation");
    }
}

/// Applies a table of paths and values.
fn apply_set_table(document: &mut Item, set: &Item, report: &mut dyn ErrorSink) {
    for (path, span, item) in overrides::flatten(set.entries().unwrap_or(&[])) {
        if let Err(problem) = overrides::apply(document, &path, item.clone()) {
            report.error(span, problem);
        }
    }
}

/// Applies the `PATH=VALUE` flag with this number.
pub(crate) fn apply_flag(document: &mut Item, number: usize, flag: &str, report: &mut dyn ErrorSink) {
    let span = Span::new(number, 0..0);
    match flag.split_once('=') {
        Some((path, value)) => {
            let item = document::value(number, value.trim(), report);
            if let Err(problem) = overrides::apply(document, path.trim(), item) {
                report.error(span, problem);
            }
        }
        None => report
            .error(span, Problem::with_help("a `=` is missing", "write PATH=VALUE, such as topic.orders.partitions=6")),
    }
}

/// Empties a list but keeps its key, whose presence can select other defaults.
fn clear_list(document: &mut Item, table: &str, key: &str) {
    let Node::Table(entries) = &mut document.node else { return };
    for entry in entries.iter_mut().filter(|entry| entry.key == table) {
        let Node::Table(inner) = &mut entry.item.node else { continue };
        for entry in inner.iter_mut().filter(|entry| entry.key == key) {
            entry.item.node = Node::Array(Vec::new());
        }
    }
}

fn remove_key(document: &mut Item, table: &str, key: &str) {
    let Node::Table(entries) = &mut document.node else { return };
    for entry in entries.iter_mut().filter(|entry| entry.key == table) {
        if let Node::Table(inner) = &mut entry.item.node {
            inner.retain(|entry: &Entry| entry.key != key);
        }
    }
}
