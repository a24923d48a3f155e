//! Reads `[chaos]`.

use std::collections::BTreeMap;

use plan::diagnostic::unknown;
use plan::keys::{Custom, TypedKey};
use plan::tables::chaos::keys;
use plan::{Chaos, FaultType, Problem};

use super::faults::unknown_kind;
use super::reader::Reader;
use crate::draw::swarm::marks_of;
use crate::help::foreign::Section;
use crate::syntax::document::{Entry, Item, Node};
use crate::table::Table;
use crate::table::report::Report;
use crate::table::values::{Read, report_wrong_type};

pub(crate) fn chaos(reader: &mut Reader, root: &mut Table<'_>, is_plan: bool) -> Option<Chaos> {
    let mut table = root.table("chaos", &mut reader.report)?;
    let span = root.key_span("chaos");
    if is_plan {
        reader.report.error(span, Problem::new("a plan cannot have [chaos]: its faults are already drawn"));
    }
    let chaos: Chaos = reader.section(&mut table);
    let mut groups = reader.dialect.limited_groups().to_vec();
    groups.extend((!reader.names.servers.is_empty()).then_some(plan::Server::GROUP));
    let max_down = counts(&mut table, keys::MAX_DOWN, &groups, &mut reader.report);
    let catalogue = reader.names.system.catalogue();
    let drawable: Vec<&str> = reader.dialect.weights(reader.names.system).iter().map(|(name, _)| *name).collect();
    // A weight can also name a mix of kinds, such as `rebalance`.
    let mut known_kinds: Vec<&str> = catalogue.faults().map(|fault_type| fault_type.name()).collect();
    known_kinds.extend(drawable.iter().filter(|name| plan::fault_form(name).is_none()));
    let weights = counts(&mut table, keys::WEIGHTS, &known_kinds, &mut reader.report);
    if let Some(Entry { item: Item { node: Node::Table(entries), .. }, .. }) = table.entry(keys::WEIGHTS) {
        let is_not_drawable =
            |entry: &&Entry| known_kinds.contains(&entry.key.as_str()) && !drawable.contains(&entry.key.as_str());
        for entry in entries.iter().filter(is_not_drawable) {
            let message = match FaultType::parse(&entry.key).map(FaultType::group) {
                Some(plan::FaultGroup::Application) => format!("`{}` has no weight: `at_steps` draws it", entry.key),
                _ => format!("drawing `{}` is not supported yet", entry.key),
            };
            reader.report.error(entry.span, Problem::new(message));
        }
    }
    let destroys_data = drawable.iter().filter_map(|name| FaultType::parse(name)).any(FaultType::destroys_data);
    if chaos.unrestricted && !destroys_data {
        let help = "it lets `replace-disk` and `bit-rot` destroy every copy, and those faults are only for Kafka";
        reader
            .report
            .error(table.key_span(keys::UNRESTRICTED), Problem::with_help("`unrestricted` has no effect here", help));
    }
    super::swarm::check(reader, &table, &chaos.swarm);
    let has_marks = |family| marks_of(catalogue, family).next().is_some();
    if table.gives(keys::BUGGIFY)
        && chaos.buggify
        && !has_marks(None)
        && !chaos.swarm.iter().any(|family| has_marks(Some(family)))
    {
        let help =
            "leave it out: only Kafka has buggify marks outside the families `errors` and `thresholds` of `swarm`";
        reader.report.error(table.key_span(keys::BUGGIFY), Problem::with_help("`buggify` has no effect here", help));
    }
    if chaos.at_steps.0 > 0 && !reader.plan.has_programs() {
        let problem = Problem::with_help("`at_steps` needs a service with a `command`", "write `at_events` instead");
        reader.report.error(table.key_span(keys::AT_STEPS), problem);
    }
    if chaos.holds_all_apis
        && !weights.is_empty()
        && weights.get(FaultType::Hold.name()).is_none_or(|weight| *weight == 0)
    {
        let help = "add `hold` to `weights`, or leave `holds` out";
        reader.report.error(table.key_span(keys::HOLDS), Problem::with_help("`holds` has no effect here", help));
    }
    let mut vary = BTreeMap::new();
    if let Some(entry) = table.entry(keys::VARY) {
        if entry.item.entries().is_none() {
            report_wrong_type(&entry.item, "`vary` must be a table of paths and ranges", &mut reader.report);
        }
        for (path, _, item) in crate::syntax::overrides::flatten(entry.item.entries().unwrap_or(&[])) {
            let Some(range) = String::read(item, &mut reader.report) else { continue };
            if crate::draw::settings::check_range(&range).is_none() {
                let help = "write a range such as \"1..3\" or \"2s..30s\", or alternatives such as \"all|1\"";
                let message = format!("`{range}` is not a range or a list of alternatives");
                reader.report.error(item.span, Problem::with_help(message, help));
            }
            vary.insert(path, range);
        }
    }
    table.finish(&mut reader.report);
    Some(Chaos { max_down, weights, vary, ..chaos })
}

fn counts(table: &mut Table<'_>, key: &TypedKey<Custom>, known: &[&str], report: &mut Report) -> BTreeMap<String, u32> {
    let Some(inner) = table.table(key, report) else { return BTreeMap::new() };
    let mut counts = BTreeMap::new();
    for entry in inner.all() {
        if !known.contains(&entry.key.as_str()) {
            let problem = match FaultType::parse(&entry.key) {
                Some(_) if key.name() == keys::WEIGHTS.name() => unknown_kind(&entry.key, report.system),
                _ => Section::Selectors.explain(
                    report.help,
                    &entry.key,
                    unknown("name", &entry.key, known.iter().copied()),
                ),
            };
            report.error(entry.span, problem);
        }
        counts.extend(u32::read(&entry.item, report).map(|count| (entry.key.clone(), count)));
    }
    counts
}
