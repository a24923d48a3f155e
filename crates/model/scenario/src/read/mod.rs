//! Reads a scenario: parses the document, applies overrides, then validates each section and collects all errors.

mod chaos;
pub(crate) mod clients;
pub(crate) mod cluster;
pub(crate) mod config;
pub(crate) mod effective;
mod expect;
pub(crate) mod failures;
pub(crate) mod faults;
mod size;
mod steps;
mod swarm;

use std::collections::BTreeMap;

use crate::diagnostic::unknown;
use crate::document::{self, Entry, Item, Node};
use crate::input::Files;
use crate::location::Location;
use crate::names::Names;
use crate::report::{Report, Span};
use crate::scenario::Source;
use crate::table::{Spanned, Table};
use crate::variants::{self, Layout};
use crate::{
    Cluster, Config, Consumer, Duration, Options, Plan, Problem, Producer, Program, Queueing, SCHEMA, Scenario,
    ScenarioError, Topic, dialect, overrides, program,
};
use plan::{Origin, SEED_LIMIT};

/// The state that the readers of all sections share.
pub(crate) struct Reader {
    pub(crate) report: Report,
    pub(crate) names: Names,
    pub(crate) locations: BTreeMap<String, Location>,
    /// The programs of the services that have been read.
    pub(crate) provisional_queues: Vec<String>,
    pub(crate) programs: Vec<Program>,
    pub(crate) mentions: program::read::endpoints::Mentions,
    pub(crate) producer_delays: BTreeMap<String, Duration>,
    pub(crate) bursts: BTreeMap<String, Vec<crate::Burst>>,
    pub(crate) fault_steps: BTreeMap<String, crate::AtStep>,
    pub(crate) original: crate::Original,
    pub(crate) original_sources: crate::original::settings::Sources,
    pub(crate) security: crate::Security,
    pub(crate) definitions: plan::rabbitmq::PlanDefinitions,
    pub(crate) ends_early: bool,
    pub(crate) programs_start: Option<crate::Duration>,
    pub(crate) inputs_start: Option<crate::Duration>,
    pub(crate) inputs_stop: Option<crate::Duration>,
    pub(crate) inputs_pause: Option<(crate::Duration, crate::Duration)>,
    pub(crate) restart_grid: Option<crate::Duration>,
    pub(crate) restart_backoff: Option<crate::Duration>,
    pub(crate) warmups: Option<u32>,
    pub(crate) extension: Option<crate::Duration>,
    pub(crate) tests_crash_points: bool,
    /// The places of `depends_on` and `health`, by program or server.
    pub(crate) start_keys: std::collections::BTreeMap<String, [Span; 2]>,
    pub(crate) single_instances: Vec<String>,
    pub(crate) inputs: BTreeMap<String, plan::input::Input>,
    pub(crate) timestamp_ages: BTreeMap<String, Duration>,
    pub(crate) tombstones: BTreeMap<String, crate::Ratio>,
    pub(crate) consumer_options: BTreeMap<String, crate::ConsumerOptions>,
    pub(crate) failure_policies: BTreeMap<String, crate::FailurePolicy>,
    pub(crate) groups: Vec<crate::Group>,
}

/// The cluster and the services that use it. Each system reads these sections itself.
pub(crate) struct Deployment {
    pub(crate) cluster: Cluster,
    pub(crate) topics: Vec<Topic>,
    pub(crate) queueing: Queueing,
    pub(crate) producers: Vec<Producer>,
    pub(crate) consumers: Vec<Consumer>,
}

impl Reader {
    fn new(report: Report) -> Reader {
        let (names, locations, programs, producer_delays, tombstones, consumer_options, failure_policies, groups) =
            Default::default();
        Reader {
            provisional_queues: Vec::new(),
            report,
            names,
            locations,
            programs,
            mentions: Default::default(),
            producer_delays,
            bursts: BTreeMap::new(),
            fault_steps: BTreeMap::new(),
            original: crate::Original::default(),
            original_sources: BTreeMap::new(),
            security: crate::Security::default(),
            definitions: Default::default(),
            ends_early: false,
            programs_start: None,
            inputs_start: None,
            inputs_stop: None,
            inputs_pause: None,
            restart_grid: None,
            restart_backoff: None,
            warmups: None,
            extension: None,
            tests_crash_points: false,
            start_keys: Default::default(),
            single_instances: Vec::new(),
            inputs: BTreeMap::new(),
            timestamp_ages: BTreeMap::new(),
            tombstones,
            consumer_options,
            failure_policies,
            groups,
        }
    }

    /// The program of a service that has been read, if it has one.
    pub(crate) fn program(&self, service: &str) -> Option<&Program> {
        self.programs.iter().find(|program| program.service == service)
    }

    /// Records the location of a part, for warnings.
    pub(crate) fn record_location(&mut self, path: impl Into<String>, span: Span) {
        if let Some(location) = self.report.location(span) {
            self.locations.insert(path.into(), location);
        }
    }

    /// Records the first of these spans that is in the file, or else the file's beginning.
    pub(crate) fn record_first_location(&mut self, path: String, spans: [Span; 2]) {
        self.record_location(path, spans.into_iter().find(|span| span.source == 0).unwrap_or(Span::new(0, 0..0)));
    }

    /// Records the locations of a table and of the settings under its `key`, below `path`.
    pub(crate) fn record_config_locations(&mut self, path: &str, table: &Table<'_>, key: &str, config: &Config) {
        self.record_location(path, table.span);
        self.record_setting_locations(path, table, key, config);
    }

    /// Records the locations of the settings under `key`, but not that of their owner.
    pub(crate) fn record_setting_locations(&mut self, path: &str, table: &Table<'_>, key: &str, config: &Config) {
        self.record_location(format!("{path}.config"), table.key_span(key));
        for (name, _) in config.given() {
            self.record_location(format!("{path}.config.{name}"), config::setting_span(table, key, name));
        }
    }
}

/// Reads and checks a scenario or plan.
pub(crate) fn scenario(file: &str, text: &str, options: &Options, files: &Files) -> Result<Scenario, ScenarioError> {
    let mut report = Report::new(file, text, &options.set, files);
    let Some(document) = document::parse(0, text, &mut report) else { return Err(report.into_error()) };
    let (scenario, report) = read(file, document.clone(), options, &[], report);
    if !report.is_empty() {
        return Err(report.into_error());
    }
    let scenario = scenario.expect("a scenario without errors was read");
    let scenario = Scenario {
        source: Source { text: text.into(), options: options.clone(), files: files.clone(), ..Source::default() },
        ..scenario
    };
    if let Some(chaos) = &scenario.chaos {
        // Validate both ends of every range now, rather than when some seed draws one.
        for settings in crate::chaos::extremes(chaos) {
            scenario.draft_with(&settings)?;
        }
    }
    // Validate every variant and its control run now, rather than when `--variant` or `--without-flaws` selects one.
    let controls: &[bool] =
        if options.without_flaws || scenario.draft.control.is_empty() { &[false] } else { &[false, true] };
    let variants: Vec<Option<String>> = match &options.variant {
        Some(variant) => vec![Some(variant.clone())],
        None => std::iter::once(None).chain(scenario.variants.iter().map(|it| Some(it.name.clone()))).collect(),
    };
    for variant in variants {
        for control in controls {
            let without_flaws = options.without_flaws || *control;
            // `--set` is meant for the default variant, and may name a key that the others lack.
            let is_selected = variant == options.variant || scenario.default_variant().is_none();
            // The release decides which settings and faults are valid in all of them.
            let set =
                options.set.iter().filter(|set| is_selected || set.starts_with("original.release=")).cloned().collect();
            let other = Options { set, without_flaws, variant: variant.clone() };
            if other == *options {
                continue; // read above
            }
            let report = read(file, document.clone(), &other, &[], Report::new(file, text, &other.set, files)).1;
            if !report.is_empty() {
                return Err(report.into_error());
            }
        }
    }
    Ok(scenario)
}

/// Reads only the draft plan, with the settings that a seed drew.
pub(crate) fn draft(
    file: &str,
    Source { text, options, files, .. }: &Source,
    drawn_settings: &[String],
) -> Result<Plan, ScenarioError> {
    let flags: Vec<String> = options.set.iter().chain(drawn_settings).cloned().collect();
    let mut report = Report::new(file, text, &flags, files);
    let Some(document) = document::parse(0, text, &mut report) else { return Err(report.into_error()) };
    match read(file, document, options, drawn_settings, report) {
        (Some(scenario), report) if report.is_empty() => Ok(scenario.draft),
        (_, report) => Err(report.into_error()),
    }
}

fn read(
    file: &str,
    mut document: Item,
    options: &Options,
    drawn_settings: &[String],
    mut report: Report,
) -> (Option<Scenario>, Report) {
    let layout = Layout::of(&document);
    let chosen = layout.choose(options.variant.as_deref());
    // A line that all variants share may be wrong in only one of them.
    let is_ambiguous = layout.has_tables && (options.variant.is_some() || layout.default.is_none());
    report.variant = chosen.filter(|_| is_ambiguous).map(str::to_owned);
    variants::apply_tables(&mut document, chosen);
    apply_overrides(&mut document, options, chosen, drawn_settings, &mut report);
    let mut reader = Reader::new(report);
    let scenario = root(&mut reader, &document).map(|mut scenario| {
        scenario.draft.origin = Origin { file: file.into(), locations: std::mem::take(&mut reader.locations) };
        Scenario { layout, ..scenario }
    });
    if let (Some(variant_name), Some(scenario)) = (&options.variant, &scenario)
        && !scenario.variants.iter().any(|variant| variant.name == *variant_name)
    {
        let problem = match scenario.variants.as_slice() {
            [] => Problem::new(format!("{file} has no [[variant]]")),
            variants => unknown("variant", variant_name, variants.iter().map(|variant| variant.name.as_str())),
        };
        reader.report.flag_error(&format!("--variant {variant_name}"), problem);
    }
    (scenario, reader.report)
}

/// Applies `[control]`, the drawn settings, the variant and `--set`, in this order. Then removes the flaws for a
/// control run.
fn apply_overrides(
    document: &mut Item,
    options: &Options,
    variant: Option<&str>,
    drawn_settings: &[String],
    report: &mut Report,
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
fn apply_set_table(document: &mut Item, set: &Item, report: &mut Report) {
    for (path, span, item) in overrides::flatten(set.entries().unwrap_or(&[])) {
        report.check(span, overrides::apply(document, &path, item.clone()));
    }
}

/// Applies the `PATH=VALUE` flag with this number.
fn apply_flag(document: &mut Item, number: usize, flag: &str, report: &mut Report) {
    let span = Span::new(number, 0..0);
    match flag.split_once('=') {
        Some((path, value)) => {
            let item = document::value(number, value.trim(), report);
            report.check(span, overrides::apply(document, path.trim(), item));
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

fn root(reader: &mut Reader, document: &Item) -> Option<Scenario> {
    let mut table = Table::root(document, &mut reader.report)?;
    let schema = table.required::<Spanned<u64>>("schema", &mut reader.report);
    if let Some(schema) = &schema
        && schema.value != u64::from(SCHEMA)
    {
        let message = format!("this file has schema {}, and this build reads schema {SCHEMA}", schema.value);
        reader.report.error(schema.span, Problem::new(message));
        return None; // other keys may have another meaning in that schema
    }
    let name = table.required::<Spanned<String>>("name", &mut reader.report);
    if let Some(name) = &name {
        reader.report.check(name.span, clients::check_name(&name.value));
    }
    let intent = table.required::<Spanned<String>>("intent", &mut reader.report);
    if let Some(intent) = intent.as_ref().filter(|intent| intent.value.trim().is_empty()) {
        reader
            .report
            .error(intent.span, Problem::new("the intent is empty: say in a sentence what the scenario shows"));
    }
    let (seed, schedule_seed) = seeds(reader, &mut table);
    let system = cluster::system(document, &mut reader.report)?;
    (reader.names.system, reader.report.system) = (system, system);
    let dialect = dialect::of_document(document, system);
    (reader.names.dialect, reader.report.dialect) = (dialect, dialect);
    dialect.check_document(document, &mut reader.report)?;
    crate::original::read::original(reader, &mut table);
    crate::security::users(reader, &mut table);
    let buggify = faults::buggify(reader, &mut table);

    size::check_faults(document, &mut reader.report)?;
    faults::declare_ids(reader, &mut table);
    reader.names.has_programs = program::undeclared::has_programs(document);
    crate::server::read::declare(reader, document);
    let stubs = program::read::stubs::stubs(reader, &mut table);
    let services = program::read::services::services(reader, &mut table);
    let Deployment { cluster, topics, queueing, producers, consumers } =
        dialect.deployment(reader, &mut table, seed.is_some());
    crate::original::read::topic_configs(reader, document, &topics);
    let servers = crate::server::read::servers(reader, &mut table, seed.is_some());
    let callers = crate::caller::read::callers(reader, &mut table);
    let network = cluster::network(reader, &mut table);
    let disk = cluster::disk(reader, &mut table);
    let (phases, core) = cluster::phases(reader, &mut table, &cluster);
    let faults = faults::faults(reader, &mut table, &phases);
    let reseeds = faults::reseeds(reader, &mut table, &phases);
    let chaos = chaos::chaos(reader, &mut table, seed.is_some());
    let variants = expect::variants(reader, &mut table, seed.is_some());
    let notes = faults::notes(reader, &mut table, &phases);
    let (expect, flows) = expect::expect(reader, &mut table, &phases, seed.is_some());
    let control = expect::control(reader, &mut table);
    table.finish(&mut reader.report);
    if !reader.report.is_empty() {
        return None;
    }
    let mut draft = Plan {
        name: name?.value,
        intent: intent?.value,
        seed: 0,
        schedule_seed: 0,
        buggify,
        system,
        cluster,
        original: std::mem::take(&mut reader.original),
        security: std::mem::take(&mut reader.security),
        topics,
        queueing,
        definitions: std::mem::take(&mut reader.definitions),
        producers,
        consumers,
        producer_delays: std::mem::take(&mut reader.producer_delays),
        bursts: std::mem::take(&mut reader.bursts),
        inputs: std::mem::take(&mut reader.inputs),
        timestamp_ages: std::mem::take(&mut reader.timestamp_ages),
        tombstones: std::mem::take(&mut reader.tombstones),
        consumer_options: std::mem::take(&mut reader.consumer_options),
        failure_policies: std::mem::take(&mut reader.failure_policies),
        groups: std::mem::take(&mut reader.groups),
        programs: std::mem::take(&mut reader.programs),
        services,
        cluster_aliases: std::mem::take(&mut reader.mentions.cluster_aliases),
        stubs,
        servers,
        callers,
        undeclared: reader.names.undeclared.take().into_iter().collect(),
        provisional_queues: std::mem::take(&mut reader.provisional_queues),
        flows,
        network,
        disk,
        phases,
        learning: None,
        ends_early: reader.ends_early,
        programs_start: reader.programs_start,
        inputs_start: reader.inputs_start,
        inputs_stop: reader.inputs_stop,
        inputs_pause: reader.inputs_pause,
        restart_grid: reader.restart_grid,
        restart_backoff: reader.restart_backoff,
        warmups: reader.warmups,
        extension: reader.extension,
        core,
        faults,
        fault_steps: std::mem::take(&mut reader.fault_steps),
        reseeds,
        notes,
        expect,
        control,
        origin: Origin::default(),
    };
    draft.derive_routes();
    draft.apply_definitions();
    program::read::endpoints::check(&draft, &reader.mentions, &mut reader.report);
    crate::caller::check::check(document, &draft, &mut reader.report);
    crate::original::upgrades::check_targets(document, &draft, &mut reader.report);
    size::check_volume(document, &draft, &mut reader.report)?;
    crate::input::check(document, &draft, &mut reader.report)?;
    Some(Scenario {
        seed,
        schedule_seed,
        chaos,
        variants,
        draft,
        tests_crash_points: reader.tests_crash_points,
        single_instances: std::mem::take(&mut reader.single_instances),
        layout: Layout::default(),
        source: Source::default(),
    })
}

fn seeds(reader: &mut Reader, table: &mut Table<'_>) -> (Option<u64>, Option<u64>) {
    let mut seed = |key: &'static str| {
        let seed = table.optional::<Spanned<u64>>(key, &mut reader.report)?;
        if seed.value >= SEED_LIMIT {
            reader.report.error(seed.span, Problem::new(format!("`{key}` must be below 2^53")));
        }
        Some(seed.value)
    };
    let (seed, schedule_seed) = (seed("seed"), seed("schedule_seed"));
    if schedule_seed.is_some() && seed.is_none() {
        let problem = Problem::with_help("`schedule_seed` without `seed`", "a plan has both; a scenario has neither");
        reader.report.error(table.key_span("schedule_seed"), problem);
    }
    (seed, schedule_seed)
}
