//! `odradek sweep --crash-points`, and `odradek merge` of its shards.

use std::io::Write;
use std::path::{Path, PathBuf};

use crash_points::store::TABLES;
use crash_points::{Filter, Options, store};
use outcome::Conclusion;
use results::crash_points::{Table, name_of};
use runner::error::CliError;
use runner::{Limits, Pool, Status};

use crate::arguments::command_line::{crash_points_command, program};
use crate::arguments::{LONG_TIMEOUT, Merge, Sweep};
use crate::input::originals;
use crate::screens::crash_points::text;
use crate::screens::junit::JUNIT;
use crate::screens::markdown;
use crate::{input, output};

/// Prints a table for each scenario and seed.
pub fn sweep(arguments: &Sweep) -> Result<Status, CliError> {
    let out = out_of(arguments);
    let mut is_first = true;
    let format = Format::of(arguments.json, arguments.verbose);
    let on_table = &mut |table: &Table| print(table, std::mem::take(&mut is_first), format, &[&out]);
    let Swept { tables, has_invalid_files } = run_tables(arguments, on_table)?;
    print_total(&tables, arguments.json)?;
    let status = report(&tables, arguments.junit.as_deref(), arguments.allow_incomplete)?;
    Ok(if has_invalid_files { status.max(Status::BadInput) } else { status })
}

/// The result of [`run_tables`].
pub(super) struct Swept {
    pub tables: Vec<Table>,
    has_invalid_files: bool,
}

fn out_of(arguments: &Sweep) -> PathBuf {
    arguments.out.clone().unwrap_or_else(|| store::FOLDER.into())
}

/// Fills and stores the tables, and passes each to `on_table` when it is finished.
pub(super) fn run_tables(
    arguments: &Sweep,
    on_table: &mut dyn FnMut(&Table) -> Result<(), CliError>,
) -> Result<Swept, CliError> {
    // All input is checked before anything runs.
    let files = input::scenario_files(&arguments.scenarios)?;
    let loaded = super::sweep::load(arguments, &files)?;
    let (mut scenarios, mut plans) = (Vec::new(), Vec::new());
    for (file, scenario) in &loaded.scenarios {
        let plan = input::resolve(scenario, None, None)?;
        match crash_points::check(&plan) {
            Ok(()) => scenarios.push((*file, scenario)),
            Err(problem) if !plan.has_programs() && !arguments.scenarios.iter().any(|it| it == file) => {
                errln!("note: {} is skipped: {}", file.display(), problem.lines().next().unwrap_or_default());
            }
            Err(problem) => return Err(CliError::invalid(file, problem)),
        }
        crash_points::accepted::read(file)?;
        let plan = crash_points::without_faults(&plan);
        input::warn([&plan].into_iter().filter(|plan| plan.has_programs()));
        plans.push(plan);
    }
    if scenarios.is_empty() {
        return Err(CliError::input("error: no scenario has a service with a `command`, so there are no crash points"));
    }
    if let Some(name) = arguments.service.iter().find(|name| plans.iter().all(|plan| plan.program(name).is_none())) {
        let known: Vec<&str> = plans.iter().flat_map(|plan| plan.programs()).map(|it| it.service.as_str()).collect();
        return Err(CliError::input(format!(
            "error: --service {name}: the services with a `command` are {}",
            known.join(", ")
        )));
    }
    let out = out_of(arguments);
    arguments.junit.as_deref().map(|path| output::check(path, JUNIT)).transpose()?;
    output::check(&out.join(store::FILE), TABLES)?;
    let invalid: Vec<Table> =
        loaded.invalid.iter().map(|it| Table::of_invalid_file(it.display().to_string())).collect();
    let (service, step, failure) = (arguments.service.clone(), arguments.step.clone(), arguments.failure.clone());
    let check = arguments.check.clone();
    let mut filter = Filter { service, step, failure, check, is_quick: arguments.quick, earlier: Vec::new() };
    if arguments.failed {
        filter = Filter::of_failed_cells(failed_tables(&out)?);
        let has_failed = |name: &str| filter.earlier.iter().any(|table| table.scenario == name);
        scenarios.retain(|(_, scenario)| has_failed(&name_of(scenario.name(), scenario.variant())));
        if scenarios.is_empty() {
            return Err(CliError::input(format!(
                "error: --failed: no crash point of these scenarios has failed in {}",
                out.display()
            )));
        }
    }
    let options = Options {
        timeout: originals::timeout(arguments.timeout, LONG_TIMEOUT, &plans),
        limits: Limits::new(arguments.budget, arguments.fail_fast),
        has_budget: arguments.budget.is_some(),
        filter,
        is_verbose: true,
        uses_checkpoints: !arguments.no_checkpoints,
        shard: arguments.shard.unwrap_or((0, 1)),
        out: &out,
        again: &|file, variant| crash_points_command(file, &arguments.changes, variant),
    };
    let pool = &mut Pool::new(Some(originals::jobs(arguments.jobs, &plans)));
    let tables =
        crash_points::sweep(&scenarios, arguments.seeds.clone().unwrap_or(1..2), &invalid, &options, pool, on_table)?;
    Ok(Swept { tables, has_invalid_files: !invalid.is_empty() })
}

/// The stored tables that have a failed cell.
fn failed_tables(out: &Path) -> Result<Vec<Table>, CliError> {
    let file = out.join(store::FILE);
    if !file.exists() {
        return Err(CliError::input(format!(
            "error: --failed: {} has no earlier table; run the whole one first",
            out.display()
        )));
    }
    // The sweep replaces the file, so it must not count as an input.
    let tables = store::parse(&file, &output::text_of(&file))?;
    Ok(tables.into_iter().filter(|table| !table.findings.is_empty()).collect())
}

/// Joins the tables of shards. A cell of the first round that no shard has tried makes the result incomplete.
pub fn merge(arguments: &Merge) -> Result<Status, CliError> {
    if arguments.corpus.is_some() {
        return Err(CliError::input(
            "error: these are results of --crash-points, which have no corpus; remove --corpus",
        ));
    }
    let (mut tables, folders) =
        (store::read_all(&arguments.results)?, Vec::from_iter(arguments.results.iter().map(PathBuf::as_path)));
    for (index, table) in tables.iter_mut().enumerate() {
        table.conclude("a shard is missing or unfinished");
        print(table, index == 0, Format::of(arguments.json, arguments.verbose), &folders)?;
    }
    print_total(&tables, arguments.json)?;
    report(&tables, arguments.junit.as_deref(), arguments.allow_incomplete)
}

fn conclusion(tables: &[Table]) -> Conclusion {
    tables.iter().map(|table| table.checks.conclusion()).max().unwrap_or(Conclusion::Incomplete)
}

/// Writes the JUnit report, and returns the exit status.
fn report(tables: &[Table], junit: Option<&Path>, allows_incomplete: bool) -> Result<Status, CliError> {
    junit.iter().try_for_each(|path| crate::screens::crash_points::junit::write(path, tables, allows_incomplete))?;
    Ok(Status::of(conclusion(tables), allows_incomplete))
}

/// Ends the text of several tables with the verdict of all.
fn print_total(tables: &[Table], is_json: bool) -> Result<(), CliError> {
    if tables.len() > 1 && !is_json {
        let passed = tables.iter().filter(|table| table.checks.conclusion() == Conclusion::Pass).count();
        writeln!(output::stdout(), "\n{}: {passed} of {} tables pass", conclusion(tables).label(), tables.len())?;
    }
    Ok(())
}

/// The form of the output.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Format {
    Short,
    Verbose,
    Json,
}

impl Format {
    fn of(is_json: bool, is_verbose: bool) -> Format {
        match (is_json, is_verbose) {
            (true, _) => Format::Json,
            (false, true) => Format::Verbose,
            (false, false) => Format::Short,
        }
    }
}

fn print(table: &Table, is_first: bool, format: Format, folders: &[&Path]) -> Result<(), CliError> {
    let screen = text::screen(table, &program(), folders, format == Format::Verbose);
    runner::progress::report_warnings(&table.warnings, table.checks.conclusion());
    markdown::append(|| markdown::block(&screen.render(false)));
    if format == Format::Json {
        return Ok(output::stdout().write_all(store::to_lines(std::slice::from_ref(table))?.as_bytes())?);
    }
    if !is_first {
        writeln!(output::stdout())?;
    }
    Ok(screen.print()?)
}
