//! Reads `[original]`.

pub(crate) mod settings;
pub(super) mod upgrades;

use plan::diagnostic::unknown;
use plan::keys::TypedKey;
use plan::tables::chaos;
use plan::tables::original::keys;
use plan::{Problem, Topic};

use self::settings::Owner;
use super::reader::Reader;
use crate::syntax::document::{Entry, Item, Node};
use crate::syntax::overrides::flatten;
use crate::table::Table;
use crate::table::report::Report;
use crate::table::values::report_wrong_type;

/// The path of the location of `[original]`.
pub(crate) const TABLE: &str = "original";

/// Begins the path of the location of each setting that was passed from the `config` of the cluster or a topic.
pub(crate) const PASSED: &str = "original.passed.";

/// Begins the path of the location of each key of `[chaos]` that has no effect.
pub(crate) const NOT_DRAWN: &str = "original.not-drawn.";

/// Reads `[original]` into the reader, except `topic_config`. The cluster is read later, since it depends on `release`.
pub(crate) fn original(reader: &mut Reader, root: &mut Table<'_>) {
    let Some(mut table) = root.table("original", &mut reader.report) else { return };
    reader.record_location(TABLE, root.key_span("original"));
    // `settings::add` fills this field, also from the `config` of the cluster.
    let config = table.take(keys::CONFIG);
    reader.plan.original = reader.section(&mut table);
    check_release(&table, keys::RELEASE, &mut reader.plan.original.release, &mut reader.report);
    if reader.plan.original.plugins.iter().any(String::is_empty) {
        reader.report.error(table.value_span(keys::PLUGINS), Problem::new("the name of a plugin is empty"));
    }
    if let Some(config) = config {
        for (name, span, item) in flatten(entries(config, &mut reader.report)) {
            settings::add(reader, Owner::Cluster, &name, span, item);
        }
    }
    table.entry(keys::TOPIC_CONFIG); // read by `topic_configs`
    table.finish(&mut reader.report);
    record_undrawn(reader, root);
}

/// Checks a folder or a version. A wrong value counts as a release too, so that it causes no further errors.
fn check_release(table: &Table<'_>, key: &TypedKey<Option<String>>, release: &mut Option<String>, report: &mut Report) {
    if release.as_deref() == Some("") {
        report.error(
            table.value_span(key),
            Problem::with_help(format!("`{key}` is empty"), "write a folder, or a version"),
        );
    }
    if table.has(key) {
        release.get_or_insert_default();
    }
}

/// Gives each topic its settings for the original: those of `original.topic_config`, and those passed from its `config`.
pub(crate) fn topic_configs(reader: &mut Reader, document: &Item, topics: &mut [Topic]) {
    read_topic_configs(reader, document, topics);
    for topic in topics {
        topic.original_config = reader.original_topic_configs.remove(&topic.name).unwrap_or_default();
    }
}

fn read_topic_configs(reader: &mut Reader, document: &Item, topics: &[Topic]) {
    let Some(item) = document.get("original").and_then(|table| table.get(keys::TOPIC_CONFIG.name())) else { return };
    if topics.is_empty() {
        let problem = Problem::with_help("`topic_config` needs a topic of Kafka", "leave it out");
        return reader.report.error(item.span, problem);
    }
    for entry in entries(item, &mut reader.report) {
        let names = || topics.iter().map(|topic| topic.name.as_str());
        for (path, span, item) in flatten(std::slice::from_ref(entry)) {
            // Without quotes, the name of a topic with dots is several keys.
            let longest = names().filter(|topic| path.starts_with(&format!("{topic}."))).max_by_key(|it| it.len());
            match names().find(|topic| *topic == entry.key).or(longest) {
                Some(topic) if topic == path => drop(entries(item, &mut reader.report)),
                Some(topic) => settings::add(reader, Owner::Topic(topic), &path[topic.len() + 1..], span, item),
                None => reader.report.error(entry.span, unknown("topic", &entry.key, names())),
            }
        }
    }
}

fn entries<'d>(item: &'d Item, report: &mut Report) -> &'d [Entry] {
    item.entries().unwrap_or_else(|| {
        report_wrong_type(item, "settings must be a table", report);
        &[]
    })
}

/// Records the keys of `[chaos]` that ask for draws which an original does not get.
fn record_undrawn(reader: &mut Reader, root: &mut Table<'_>) {
    let Some(chaos) = root.entry("chaos") else { return };
    if !reader.plan.original.is_selected() {
        return;
    }
    for key in [chaos::keys::BUGGIFY.name(), chaos::keys::AT_EVENTS.name(), chaos::keys::AT_WRITES.name()] {
        let is_on = |item: &&Item| !matches!(item.node, Node::Boolean(false)) && item.text() != Some("0%");
        if let Some(item) = chaos.item.get(key).filter(is_on) {
            reader.record_first_location(format!("{NOT_DRAWN}{key}"), [item.span, chaos.span]);
        }
    }
}
