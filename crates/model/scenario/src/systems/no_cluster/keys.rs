//! Refuses the keys and values that need a cluster, before any section of the scenario is read.

use plan::keys::Declaration;
use plan::tables::{chaos, container, expect, phases, program, service};
use plan::{FaultGroup, FaultType, System, placeholders, root};

use super::needs_cluster;
use crate::help::foreign;
use crate::read::expect::programs::not_an_oracle;
use crate::syntax::document::{Entry, Item, Node};
use crate::table::report::Report;

/// The tables that a scenario without a cluster may have.
#[rustfmt::skip]
const TABLES: &[&str] = &[
    "producer", "consumer", "secret", "stub", "network", "phases", "fault", "note", "expect", "variant", "control", "chaos", "reseed", "caller",
    "server", "service",
];
/// The placeholders for the addresses of brokers.
const BROKER_PLACEHOLDERS: [&str; 3] = ["bootstrap", "url", "urls"];

pub(super) fn check(document: &Item, report: &mut Report) {
    check_keys(document, "", &[&without_cluster(root::DECLARATIONS), TABLES].concat(), report);
    for table in ["producer", "consumer", "service"] {
        document.elements(table).iter().for_each(|service| check_service(service, table, report));
    }
    if let Some(settle) = document.get("phases").and_then(|phases| phases.get("settle")) {
        check_keys(settle, "phases.settle", &without_cluster(phases::settle::DECLARATIONS), report);
    }
    for kind in document.elements("fault").iter().filter_map(|fault| fault.get("kind")) {
        if let Some(name) = kind.text().filter(|name| acts_on_cluster(name)) {
            let alternative = "choose a fault on a process, a link, a disk or a clock";
            report.error(kind.span, needs_cluster(format_args!("the fault `{name}`"), alternative));
        }
    }
    if let Some(chaos) = document.get("chaos") {
        check_chaos(chaos, report);
    }
    if let Some(expect) = document.get("expect") {
        check_expect(expect, report);
    }
}

/// The names of those keys that are declared to work without a cluster.
fn without_cluster(keys: &[Declaration]) -> Vec<&'static str> {
    keys.iter().filter(|key| key.works_without_cluster).map(|key| key.name).collect()
}

/// Reports the keys of the table at `path` that are not `allowed`. The reader reports those that no system has.
fn check_keys(table: &Item, path: &str, allowed: &[&str], report: &mut Report) {
    for entry in table.entries().unwrap_or_default().iter().filter(|entry| !allowed.contains(&entry.key.as_str())) {
        // A variant removes a list by making it empty.
        let is_empty = matches!(&entry.item.node, Node::Array(items) if items.is_empty());
        if !is_empty && System::ALL.iter().any(|system| foreign::has_key(*system, path, &entry.key)) {
            refuse_key(entry, report);
        }
    }
}

fn refuse_key(entry: &Entry, report: &mut Report) {
    report.error(entry.span, needs_cluster(format_args!("`{}`", entry.key), "leave it out"));
}

fn check_service(service: &Item, table: &str, report: &mut Report) {
    if table != "service" && service.entries().is_some() && !crate::syntax::programs::is_program(service) {
        let span = service.get("name").unwrap_or(service).span;
        return report.error(span, needs_cluster("a built-in service", "give this service a `command`"));
    }
    let groups = [
        service::keys::DECLARATIONS,
        program::process::DECLARATIONS,
        program::keys::DECLARATIONS,
        container::keys::DECLARATIONS,
    ];
    let allowed: Vec<&str> = groups.into_iter().flatten().map(|key| key.name).collect();
    check_keys(service, table, &allowed, report);
    let variables = entries(service, "env").iter().map(|entry| &entry.item);
    for item in ["entrypoint", "command", "health"].iter().flat_map(|key| service.elements(key)).chain(variables) {
        let names = placeholders::find(item.text().unwrap_or_default()).map(|(_, name)| name);
        for name in names.filter(|name| BROKER_PLACEHOLDERS.contains(name)) {
            let alternative = "write `{url:NAME}` for the URL of a service, a server or a stub";
            report.error(item.span, needs_cluster(format_args!("the placeholder `{{{name}}}`"), alternative));
        }
    }
}

/// Whether this is a kind of fault that acts only on brokers, their protocols or their built-in clients.
fn acts_on_cluster(kind: &str) -> bool {
    FaultType::parse(kind).is_some_and(|kind| {
        kind.group() == FaultGroup::Operator
            || matches!(kind, FaultType::BitRot | FaultType::LogDirError)
            || matches!(kind, FaultType::NewAddress | FaultType::SlowConsumer | FaultType::Hold)
    })
}

fn check_chaos(chaos: &Item, report: &mut Report) {
    check_keys(chaos, "chaos", &without_cluster(chaos::keys::DECLARATIONS), report);
    // A weight that is no kind of fault names a mix of kinds, such as Kafka's `rebalance`.
    let is_mix = |key: &str| {
        let mut weights = System::ALL.iter().flat_map(|system| system.catalogue().chaos_weights);
        FaultType::parse(key).is_none() && weights.any(|(name, _)| *name == key)
    };
    let is_machine_group = |key: &str| {
        let mut groups = System::ALL.iter().flat_map(|system| crate::systems::of_system(*system).limited_groups());
        key != "clients" && groups.any(|group| *group == key)
    };
    let weights = entries(chaos, "weights").iter().filter(|it| acts_on_cluster(&it.key) || is_mix(&it.key));
    let limits = entries(chaos, "max_down").iter().filter(|it| is_machine_group(&it.key));
    weights.chain(limits).for_each(|entry| refuse_key(entry, report));
}

fn check_expect(expect: &Item, report: &mut Report) {
    check_keys(expect, "expect", &without_cluster(expect::keys::DECLARATIONS), report);
    for item in ["always", "allow", "violation"].into_iter().flat_map(|key| expect.elements(key)) {
        // The reader checks the entries about flows and programs.
        if let Some(slug) = item.text().filter(|slug| *slug != "default" && not_an_oracle(slug).is_none()) {
            let alternative = "leave it out: without one, `flows`, `never` and `eventually` judge the run";
            report.error(item.span, needs_cluster(format_args!("the oracle or anomaly `{slug}`"), alternative));
        }
    }
}

fn entries<'d>(table: &'d Item, key: &str) -> &'d [Entry] {
    table.get(key).and_then(Item::entries).unwrap_or_default()
}
