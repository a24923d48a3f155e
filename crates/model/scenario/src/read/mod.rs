//! Reads the sections of a document into a draft plan, and collects all errors.
//!
//! `plan::tables` declares the keys. `fields.rs` reads those that have a field. The other files have the rules between keys,
//! the syntax of their types, and the keys that have no field.

mod bursts;
mod caller;
mod chaos;
pub(crate) mod clients;
pub(crate) mod cluster;
pub(crate) mod config;
pub(crate) mod dialect;
pub(crate) mod expect;
pub(crate) mod failures;
mod faults;
pub(crate) mod fields;
pub(crate) mod input;
pub(crate) mod original;
mod phases;
pub(crate) mod placeholders;
pub(crate) mod program;
mod quorum;
pub(crate) mod reader;
mod secrets;
pub(crate) mod security;
mod server;
mod size;
mod steps;
mod stubs;
pub(crate) mod swarm;
mod texts;
pub(crate) mod variants;
pub(crate) mod volume;
mod zones;

use plan::keys::{ReadBy, Section, TypedKey};
use plan::{Chaos, Plan, Problem, SCHEMA, SEED_LIMIT, System, root};

use self::dialect::{Deployment, Dialects};
pub(crate) use self::expect::CrashPoints;
use self::fields::Fields;
use self::reader::Reader;
use self::variants::Variant;
use crate::names::rules::check_name;
use crate::names::undeclared::has_programs;
use crate::syntax::document::Item;
use crate::table::Table;
use crate::table::report::Report;

/// All that a valid document says.
pub(crate) struct Sections {
    pub(crate) seed: Option<u64>,
    pub(crate) schedule_seed: Option<u64>,
    pub(crate) chaos: Option<Chaos>,
    pub(crate) variants: Vec<Variant>,
    /// The plan without anything that is drawn. Its seeds are placeholders.
    pub(crate) draft: Plan,
    pub(crate) crash_points: CrashPoints,
    pub(crate) single_instances: Vec<String>,
}

/// Chooses the dialects for a document with this `[cluster] system`.
pub(crate) type ChooseDialects = fn(&Item, System) -> Dialects;

/// Reads a document whose overrides have been applied. There may be sections even if the report has errors.
pub(crate) fn document(
    file: &str,
    document: &Item,
    choose: ChooseDialects,
    report: Report,
) -> (Option<Sections>, Report) {
    let mut reader = Reader::new(choose(document, System::default()), report);
    reader.plan.origin.file = file.to_owned();
    let document = secrets::resolve(&mut reader, document);
    let sections = document.and_then(|document| sections(&mut reader, &document, choose));
    (sections, reader.report)
}

fn sections(reader: &mut Reader, document: &Item, choose: ChooseDialects) -> Option<Sections> {
    let mut table = Table::root(document, &mut reader.report)?;
    // Other keys may have another meaning in another schema.
    check_schema(&mut table, &mut reader.report)?;
    // These tables have been read.
    table.entry(secrets::TABLE);
    let mut plan = std::mem::replace(&mut reader.plan, Plan::blank());
    reader.fields(&mut table, &mut plan);
    reader.plan = plan;
    check_name_and_intent(reader, &table);
    let (seed, schedule_seed) = seeds(reader, &table);
    let is_plan = seed.is_some();

    let system = cluster::system(document, &mut reader.report)?;
    reader.set_dialects(choose(document, system));
    reader.dialect.check_document(document, &mut reader.report)?;
    original::original(reader, &mut table);
    security::users(reader, &mut table);
    faults::check_buggify(reader, &table);
    size::check_faults(document, &mut reader.report)?;

    nodes(reader, &mut table, document, is_plan);
    reader.plan.network = whole_table(reader, &mut table, "network");
    zones::declare(reader, document);
    reader.plan.disk = whole_table(reader, &mut table, "disk");
    (reader.names.network, reader.names.disk) = (reader.plan.network.clone(), reader.plan.disk.clone());
    if !reader.plan.has_cluster() && (reader.plan.disk.size.is_some() || reader.plan.disk.bandwidth.is_some()) {
        let message = "`size` and `bandwidth` limit the disks of a cluster, and this scenario has none";
        let help = "use the faults `full-disk` and `slow-disk` for a program or a server";
        reader.report.error(table.key_span("disk"), Problem::with_help(message, help));
    }
    let phases = phases::phases(reader, &mut table, document);
    reader.plan.phases = phases.clone();
    reader.plan.faults = faults::faults(reader, &mut table, &phases);
    reader.plan.reseeds = faults::reseeds(reader, &mut table, &phases);
    let chaos = chaos::chaos(reader, &mut table, is_plan);
    let variants = variants::variants(reader, &mut table, is_plan);
    reader.plan.notes = faults::notes(reader, &mut table, &phases);
    reader.plan.expect = expect::expect(reader, &mut table, is_plan);
    reader.plan.control = variants::control(reader, &mut table);
    table.finish(&mut reader.report);
    if !reader.report.is_empty() {
        return None;
    }

    Some(Sections {
        seed,
        schedule_seed,
        chaos,
        variants,
        draft: finish_draft(reader, document)?,
        crash_points: reader.crash_points,
        single_instances: std::mem::take(&mut reader.single_instances),
    })
}

/// Returns `None` if the file has another schema than this build.
fn check_schema(table: &mut Table<'_>, report: &mut Report) -> Option<()> {
    if let Some(schema) = table.required_spanned(root::SCHEMA, report)
        && schema.value != u64::from(SCHEMA)
    {
        let message = format!("this file has schema {}, and this build reads schema {SCHEMA}", schema.value);
        report.error(schema.span, Problem::new(message));
        return None;
    }
    Some(())
}

fn check_name_and_intent(reader: &mut Reader, table: &Table<'_>) {
    table.check(root::NAME, check_name(&reader.plan.name), &mut reader.report);
    if table.gives(root::INTENT) && reader.plan.intent.trim().is_empty() {
        let problem = Problem::new("the intent is empty: say in a sentence what the scenario shows");
        reader.report.error(table.value_span(root::INTENT), problem);
    }
}

fn seeds(reader: &mut Reader, table: &Table<'_>) -> (Option<u64>, Option<u64>) {
    let mut given_seed = |key: &TypedKey<u64>, seed: u64| {
        let seed = table.given(key, &seed)?;
        if seed.value >= SEED_LIMIT {
            reader.report.error(seed.span, Problem::new(format!("`{key}` must be below 2^53")));
        }
        Some(seed.value)
    };
    let seed = given_seed(root::SEED, reader.plan.seed);
    let schedule_seed = given_seed(root::SCHEDULE_SEED, reader.plan.schedule_seed);
    if schedule_seed.is_some() && seed.is_none() {
        let problem = Problem::with_help("`schedule_seed` without `seed`", "a plan has both; a scenario has neither");
        reader.report.error(table.key_span(root::SCHEDULE_SEED), problem);
    }
    if reader.plan.learning.is_some() && seed.is_none() {
        let problem =
            Problem::with_help("`learning` without `seed`", "only the plans of `odradek new --learn` have this key");
        reader.report.error(table.key_span(root::LEARNING), problem);
    }
    (seed, schedule_seed)
}

/// Reads the tables that declare nodes, in the order in which they refer to each other.
fn nodes(reader: &mut Reader, table: &mut Table<'_>, document: &Item, is_plan: bool) {
    faults::declare_ids(reader, table);
    reader.names.has_programs = has_programs(document);
    server::declare(reader, document);
    reader.plan.stubs = stubs::stubs(reader, table);
    reader.plan.services = program::services::services(reader, table);
    let Deployment { mut cluster, producers, consumers } = reader.dialect.deployment(reader, table, is_plan);
    let topics = cluster.as_mut().and_then(plan::Cluster::topics_mut);
    original::topic_configs(reader, document, topics.map_or(&mut [], Vec::as_mut_slice));
    reader.plan.cluster = cluster;
    reader.plan.producers = producers;
    reader.plan.consumers = consumers;
    reader.plan.servers = server::servers(reader, table, is_plan);
    reader.plan.callers = caller::callers(reader, table);
}

/// Reads a table that may be left out, and whose keys all have fields.
fn whole_table<S>(reader: &mut Reader, root: &mut Table<'_>, name: &'static str) -> S
where
    S: for<'a, 'd> ReadBy<Fields<'a, 'd>>,
{
    let Some(mut table) = root.table(name, &mut reader.report) else { return S::blank() };
    let section = reader.section(&mut table);
    table.finish(&mut reader.report);
    section
}

/// Completes the plan of a document whose tables are valid, and makes the checks that need all of it.
fn finish_draft(reader: &mut Reader, document: &Item) -> Option<Plan> {
    let mut draft = std::mem::replace(&mut reader.plan, Plan::blank());
    draft.undeclared = reader.names.undeclared.take().into_iter().collect();
    draft.derive_routes();
    draft.apply_definitions();
    program::endpoints::check(&draft, &reader.mentions, &mut reader.report);
    caller::check::check(document, &draft, &mut reader.report);
    original::upgrades::check_targets(document, &draft, &mut reader.report);
    size::check_volume(document, &draft, &mut reader.report)?;
    input::check(document, &draft, &mut reader.report)?;
    Some(draft)
}
