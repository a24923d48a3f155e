//! `odradek sweep --crash-points`, and `odradek merge` of its shards.

use std::io::Write;
use std::path::{Path, PathBuf};

use runner::{Limits, Pool, interrupt};
use scenario::Scenario;
use sim::Conclusion;

use super::program;
use crate::arguments::{LONG_TIMEOUT, Merge, Sweep};
use crate::crash_points::{self, Journal, Options, Search, Table, store};
use crate::error::CliError;
use crate::sweep::markdown;
use crate::{Status, input, originals, output};

/// Prints a table for each scenario and seed.
pub fn sweep(arguments: &Sweep) -> Result<Status, CliError> {
    // All input is checked before anything runs.
    let files = input::scenario_files(&arguments.scenarios)?;
    let loaded = super::sweep::load(arguments, &files)?;
    let (mut scenarios, mut plans) = (Vec::new(), Vec::new());
    for (file, scenario) in &loaded.scenarios {
        let plan = input::resolve(scenario, None, None)?;
        match crash_points::check(&plan) {
            Ok(()) => scenarios.push((*file, scenario)),
            Err(problem) if plan.programs.is_empty() && !arguments.scenarios.iter().any(|it| it == file) => {
                errln!("note: {} is skipped: {}", file.display(), problem.lines().next().unwrap_or_default());
            }
            Err(problem) => return Err(CliError::input(format!("error: {}: {problem}", file.display()))),
        }
        let plan = crash_points::without_faults(&plan);
        input::warn([&plan].into_iter().filter(|plan| !plan.programs.is_empty()));
        plans.push(plan);
    }
    if scenarios.is_empty() {
        return Err(CliError::input("error: no scenario has a service with a `command`, so there are no crash points"));
    }
    if let Some(name) =
        arguments.filter.service.iter().find(|name| plans.iter().all(|plan| plan.program(name).is_none()))
    {
        let known: Vec<&str> = plans.iter().flat_map(|plan| &plan.programs).map(|it| it.service.as_str()).collect();
        return Err(CliError::input(format!(
            "error: --service {name}: the services with a `command` are {}",
            known.join(", ")
        )));
    }
    let out = arguments.out.clone().unwrap_or_else(|| Path::new("runs").join("crash-points"));
    arguments.junit.as_deref().map(|path| output::check(path, output::Kind::Junit)).transpose()?;
    output::check(&out.join(store::FILE), output::Kind::CrashPoints)?;
    let invalid: Vec<Table> =
        loaded.invalid.iter().map(|it| Table::of_invalid_file(it.display().to_string())).collect();
    let options = Options {
        timeout: originals::timeout(arguments.timeout, LONG_TIMEOUT, &plans),
        limits: Limits::new(arguments.budget, arguments.fail_fast),
        filter: arguments.filter.clone(),
        is_verbose: true,
        uses_checkpoints: !arguments.no_checkpoints,
        shard: arguments.shard.unwrap_or((0, 1)),
        out: &out,
    };
    let pool = &mut Pool::new(Some(originals::jobs(arguments.jobs, &plans)));
    let tables = fill_tables(arguments, &scenarios, &invalid, &options, pool)?;
    let status = report(&tables, arguments.junit.as_deref(), arguments.allow_incomplete)?;
    Ok(if invalid.is_empty() { status } else { status.max(Status::BadInput) })
}

/// Runs the first round of every table before any second round. Stores and prints the tables.
fn fill_tables(
    arguments: &Sweep,
    scenarios: &[(&Path, &Scenario)],
    invalid: &[Table],
    options: &Options<'_>,
    pool: &mut Pool,
) -> Result<Vec<Table>, CliError> {
    let store = |searches: &[Search<'_>]| {
        let tables: Vec<Table> = searches.iter().map(Search::table).chain(invalid.iter().cloned()).collect();
        store::write(options.out, &tables).map(|()| tables)
    };
    let (mut journal, mut searches, mut printed) = (Journal::open(options.out)?, Vec::new(), 0);
    interrupt::defer();
    // The tables of the first seed that does not finish stand for all later ones.
    'seeds: for seed in arguments.seeds.clone().unwrap_or(1..2) {
        for (file, scenario) in scenarios {
            searches.push(Search::new(file, scenario, scenario.resolve(seed, None)?, options));
        }
        for index in searches.len() - scenarios.len()..searches.len() {
            store(&searches)?;
            if !options.limits.may_start() {
                break 'seeds;
            }
            searches[index].first_round(pool, &mut journal)?;
            let table = searches[index].table();
            if Status::of(table.checks.conclusion(), true) != Status::Good {
                options.limits.on_failure();
            }
            if arguments.budget.is_none() {
                print(&table, index == 0, arguments.json)?;
                printed += 1;
            }
        }
    }
    if arguments.budget.is_some() && options.limits.may_start() {
        store(&searches)?;
        searches.iter_mut().try_for_each(|search| search.second_round(pool, &mut journal))?;
    }
    let tables = store(&searches)?;
    (printed..searches.len()).try_for_each(|index| print(&tables[index], index == 0, arguments.json))?;
    print_total(&tables, arguments.json)?;
    Ok(tables)
}

/// Joins the tables of shards. A cell of the first round that no shard has tried makes the result incomplete.
pub fn merge(arguments: &Merge) -> Result<Status, CliError> {
    if arguments.corpus.is_some() {
        return Err(CliError::input(
            "error: these are results of --crash-points, which have no corpus; remove --corpus",
        ));
    }
    let find = |argument: &PathBuf| {
        let message =
            format!("error: {} has no results of --crash-points, as the others do; check the path", argument.display());
        store::find(argument).ok_or_else(|| CliError::input(message))
    };
    let mut tables: Vec<Table> = Vec::new();
    for file in arguments.results.iter().map(find) {
        let file = file?;
        for table in store::read(&file)? {
            match tables.iter_mut().find(|it| (&it.scenario, it.seed) == (&table.scenario, table.seed)) {
                Some(first) => first.merge(table).map_err(|difference| {
                    CliError::input(format!(
                        "error: {} is of another sweep: {difference}; run all shards again",
                        file.display()
                    ))
                })?,
                None => tables.push(table),
            }
        }
    }
    for (index, table) in tables.iter_mut().enumerate() {
        table.conclude("a shard is missing or unfinished");
        print(table, index == 0, arguments.json)?;
    }
    print_total(&tables, arguments.json)?;
    report(&tables, arguments.junit.as_deref(), arguments.allow_incomplete)
}

fn conclusion(tables: &[Table]) -> Conclusion {
    tables.iter().map(|table| table.checks.conclusion()).max().unwrap_or(Conclusion::Incomplete)
}

/// Writes the JUnit report, and returns the exit status.
fn report(tables: &[Table], junit: Option<&Path>, allows_incomplete: bool) -> Result<Status, CliError> {
    junit.iter().try_for_each(|path| crash_points::write_junit(path, tables, allows_incomplete))?;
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

fn print(table: &Table, is_first: bool, is_json: bool) -> Result<(), CliError> {
    let screen = table.screen(&program());
    markdown::append_with(|| markdown::block(&screen.render(false)));
    if is_json {
        return Ok(output::stdout().write_all(store::to_lines(std::slice::from_ref(table))?.as_bytes())?);
    }
    if !is_first {
        writeln!(output::stdout())?;
    }
    Ok(screen.print()?)
}
