//! Reads the parts of a cluster that every system has: node counts, flaws, network, disks and phases.

use std::collections::BTreeSet;

use super::Reader;
use crate::diagnostic::unknown;
use crate::document::Item;
use crate::foreign::Section;
use crate::report::{Report, Span};
use crate::table::{Read, Spanned, Table};
use crate::{Cluster, Core, Disk, Duration, Latency, MetadataNodes, Network, Phases, Problem, Ratio, System, limits};

/// Reads `[cluster] system` ahead of the rest, whose names depend on it. Returns `None` if the value is invalid.
pub(crate) fn system(document: &Item, report: &mut Report) -> Option<System> {
    let Some(item) = document.get("cluster").and_then(|cluster| cluster.get("system")) else {
        return Some(System::default());
    };
    let name = String::read(item, report)?;
    let found = System::parse(&name);
    report.check(item.span, found.ok_or_else(|| unknown("system", &name, System::ALL.iter().map(|it| it.name()))))
}

pub(crate) fn nodes(reader: &mut Reader, table: &mut Table<'_>, key: &'static str, required: bool) -> Option<u32> {
    let count = match required {
        true => table.required::<Spanned<u32>>(key, &mut reader.report)?,
        false => table.optional::<Spanned<u32>>(key, &mut reader.report)?,
    };
    if count.value == 0 || count.value > limits::NODES {
        reader.report.error(count.span, Problem::new(format!("`{key}` must be from 1 to {}", limits::NODES)));
        return None;
    }
    Some(count.value)
}

/// Reads `restart`: a delay, or `None` for "never".
pub(crate) fn restart(reader: &mut Reader, table: &mut Table<'_>, default: Duration) -> Option<Duration> {
    match table.optional::<Spanned<String>>("restart", &mut reader.report) {
        Some(given) if given.value == "never" => None,
        Some(given) => reader.report.check(given.span, Duration::parse(&given.value)).or(Some(default)),
        None => Some(default),
    }
}

/// Checks that the broker exists, and has no `[[cluster.broker]]` yet.
pub(crate) fn check_broker_override(cluster: &Cluster, id: u32) -> Result<(), Problem> {
    if id == 0 || id > cluster.brokers {
        Err(Problem::new(format!("unknown broker {id}: ids are 1 to {}", cluster.brokers)))
    } else if cluster.overrides.iter().any(|broker| broker.id == id) {
        Err(Problem::new(format!("duplicate broker {id}")))
    } else {
        Ok(())
    }
}

pub(crate) fn flaws(reader: &mut Reader, table: &mut Table<'_>, has_controllers: bool) -> Vec<String> {
    let known = reader.names.system.catalogue().flaws;
    let mut names: Vec<String> = Vec::new();
    for Spanned { value: name, span } in
        table.optional::<Vec<Spanned<String>>>("flaws", &mut reader.report).unwrap_or_default()
    {
        let problem = match known.iter().find(|flaw| flaw.name == name) {
            None => Section::Flaws.explain(
                reader.names.system,
                &name,
                unknown("flaw", &name, known.iter().map(|flaw| flaw.name)),
            ),
            Some(flaw) if !flaw.implemented => Problem::with_help(
                format!("flaw `{name}` is in the catalogue but not supported yet"),
                "`odradek flaws` lists those that are",
            ),
            Some(flaw) if flaw.needs_controllers() && !has_controllers => Problem::with_help(
                format!("flaw `{name}` needs a cluster with controllers, and this one has ZooKeeper"),
                "write `controllers = 3` instead of `zookeepers = 3`",
            ),
            Some(_) if names.contains(&name) => Problem::new(format!("duplicate flaw `{name}`")),
            Some(_) => {
                names.push(name);
                continue;
            }
        };
        reader.report.error(span, problem);
    }
    names
}

pub(crate) fn network(reader: &mut Reader, root: &mut Table<'_>) -> Network {
    let latency = Latency { p50: Duration::from_millis(1), p99: Duration::from_millis(10) };
    let mut network = Network { latency, bandwidth: None, loss: Ratio(0) };
    if let Some(mut table) = root.table("network", &mut reader.report) {
        network.latency = table.optional("latency", &mut reader.report).unwrap_or(latency);
        network.bandwidth = table.optional("bandwidth", &mut reader.report);
        network.loss = table.optional("loss", &mut reader.report).unwrap_or_default();
        table.finish(&mut reader.report);
    }
    network
}

pub(crate) fn disk(reader: &mut Reader, root: &mut Table<'_>) -> Disk {
    let sync = Latency { p50: Duration::from_millis(2), p99: Duration::from_millis(20) };
    let mut disk = Disk { sync };
    if let Some(mut table) = root.table("disk", &mut reader.report) {
        disk.sync = table.optional("sync", &mut reader.report).unwrap_or(sync);
        table.finish(&mut reader.report);
    }
    disk
}

/// Reads a time within chaos from a key that only a scenario with programs may have.
fn time_with_programs(
    reader: &mut Reader,
    table: &mut Table<'_>,
    key: &'static str,
    phases: &Phases,
) -> Option<Duration> {
    let at = table.optional(key, &mut reader.report)?;
    super::faults::check_within_chaos(reader, table.value_span(key), at, phases);
    require_programs(reader, table, key);
    Some(at)
}

fn require_programs(reader: &mut Reader, table: &Table<'_>, key: &'static str) {
    if reader.programs.is_empty() {
        let problem = Problem::with_help(format!("`{key}` needs a service with a `command`"), "remove it");
        reader.report.error(table.key_span(key), problem);
    }
}

fn inputs_pause(reader: &mut Reader, table: &mut Table<'_>, phases: &Phases) -> Option<(Duration, Duration)> {
    let (key, message) =
        match ["inputs_pause", "inputs_resume"].map(|key| time_with_programs(reader, table, key, phases)) {
            [None, None] => return None,
            [Some(start), Some(end)] if start < end => return Some((start, end)),
            [Some(_), None] => ("inputs_pause", "the inputs never resume"),
            [_, Some(_)] => ("inputs_resume", "the inputs have not paused by then"),
        };
    let help = "write both `inputs_pause` and a later `inputs_resume`";
    reader.report.error(table.value_span(key), Problem::with_help(message, help));
    None
}

/// Reads the keys with which runs save starts of their programs.
fn shared_starts(reader: &mut Reader, table: &mut Table<'_>) {
    const MAX_GRID: Duration = Duration::from_secs(60);
    reader.restart_grid = table.optional("restart_grid", &mut reader.report);
    reader.restart_backoff = table.optional("restart_backoff", &mut reader.report);
    reader.warmups = table.optional("warmups", &mut reader.report);
    let values = [
        (
            "restart_grid",
            reader.restart_grid.map(|it| it > Duration::ZERO && it <= MAX_GRID),
            "above 0s and at most 60s",
        ),
        ("restart_backoff", reader.restart_backoff.map(|it| it > Duration::ZERO), "above 0s"),
        ("warmups", reader.warmups.map(|count| count > 0), "at least 1"),
    ];
    for (key, is_valid, range) in values {
        if is_valid == Some(false) {
            reader.report.error(
                table.value_span(key),
                Problem::with_help(format!("`{key}` must be {range}"), "change or remove it"),
            );
        } else if is_valid.is_some() {
            require_programs(reader, table, key);
        }
    }
}

pub(crate) fn phases(reader: &mut Reader, root: &mut Table<'_>, cluster: &Cluster) -> (Phases, Core) {
    let seconds = Duration::from_secs;
    let mut phases = Phases { warmup: seconds(10), chaos: seconds(60), settle: seconds(60) };
    let mut core = Core::All;
    if let Some(mut table) = root.table("phases", &mut reader.report) {
        for (key, phase) in [("warmup", &mut phases.warmup), ("chaos", &mut phases.chaos)] {
            *phase = table.optional(key, &mut reader.report).unwrap_or(*phase);
            check_phase_length(reader, table.value_span(key), key, *phase);
        }
        let settle_is_table = table.entry("settle").is_some_and(|entry| entry.item.entries().is_some());
        if !settle_is_table {
            phases.settle = table.optional("settle", &mut reader.report).unwrap_or(phases.settle);
            check_phase_length(reader, table.value_span("settle"), "settle", phases.settle);
        } else if let Some(mut settle) = table.table("settle", &mut reader.report) {
            phases.settle = settle.required("for", &mut reader.report).unwrap_or(phases.settle);
            check_phase_length(reader, settle.value_span("for"), "settle", phases.settle);
            core = live_core(reader, &mut settle, cluster);
            settle.finish(&mut reader.report);
        }
        reader.ends_early = table.optional("ends_early", &mut reader.report).unwrap_or(false);
        if reader.ends_early && reader.programs.is_empty() {
            let problem =
                Problem::with_help("`ends_early` needs a service with a `command`", "shorten `settle` instead");
            reader.report.error(table.key_span("ends_early"), problem);
        }
        [reader.programs_start, reader.inputs_start, reader.inputs_stop] =
            ["programs_start", "inputs_start", "inputs_stop"]
                .map(|key| time_with_programs(reader, &mut table, key, &phases));
        if reader.inputs_start.zip(reader.inputs_stop).is_some_and(|(start, stop)| stop <= start) {
            let problem =
                Problem::with_help("the inputs stop before they start", "make `inputs_stop` later than `inputs_start`");
            reader.report.error(table.value_span("inputs_stop"), problem);
        }
        reader.inputs_pause = inputs_pause(reader, &mut table, &phases);
        shared_starts(reader, &mut table);
        reader.extension = table.optional("extension", &mut reader.report);
        if let Some(extension) = reader.extension {
            check_phase_length(reader, table.value_span("extension"), "extension", extension);
            if reader.programs.is_empty() && reader.names.callers.is_empty() {
                let message = "`extension` needs a caller, or a service with a `command`";
                reader
                    .report
                    .error(table.key_span("extension"), Problem::with_help(message, "change `settle` instead"));
            }
        }
        table.finish(&mut reader.report);
    }
    (phases, core)
}

/// Reads `core`: `"random"`, or a list of node names.
fn live_core(reader: &mut Reader, settle: &mut Table<'_>, cluster: &Cluster) -> Core {
    let span = settle.value_span("core");
    let Some(entry) = settle.entry("core") else { return Core::All };
    if entry.item.text().is_some_and(|text| text == "random") {
        settle.optional::<String>("core", &mut reader.report);
        return Core::Random;
    }
    let names = settle.optional::<Vec<String>>("core", &mut reader.report).unwrap_or_default();
    reader.names.dialect.check_core(reader, span, cluster, &names);
    Core::Nodes(names)
}

/// Checks that the machines exist, and have a quorum of those that store the metadata.
pub(crate) fn check_quorum(reader: &mut Reader, span: Span, cluster: &Cluster, names: &[String]) {
    let machines = |stem: &str, count: u32| (1..=count).map(|id| format!("{stem}-{id}")).collect::<Vec<_>>();
    let metadata_nodes = match cluster.metadata_nodes() {
        // The brokers store the metadata themselves.
        MetadataNodes { count: 0, .. } => MetadataNodes { group: "brokers", stem: "broker", count: cluster.brokers },
        separate => separate,
    };
    let ensemble = machines(metadata_nodes.stem, metadata_nodes.count);
    let known: BTreeSet<String> = machines("broker", cluster.brokers).into_iter().chain(ensemble.clone()).collect();
    for name in names.iter().filter(|name| !known.contains(*name)) {
        reader.report.error(span, unknown("machine", name, known.iter().map(String::as_str)));
    }
    let members = ensemble.iter().filter(|member| names.contains(member)).count();
    let quorum = ensemble.len() / 2 + 1;
    if members < quorum {
        let message = format!("the core has {members} {}, and a quorum is {quorum}", metadata_nodes.group);
        reader.report.error(span, Problem::with_help(message, "the cluster cannot recover without a quorum"));
    }
}

/// Limits the length of a phase. Simulated years are probably a typo, and the sum of the phases must not overflow.
fn check_phase_length(reader: &mut Reader, span: Span, key: &str, phase: Duration) {
    if phase > limits::PHASE {
        reader.report.error(span, Problem::new(format!("`{key}` must be at most {} days", limits::PHASE_DAYS)));
    }
}
