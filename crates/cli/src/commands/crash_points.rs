//! `odradek sweep --crash-points`, and `odradek merge` of its shards.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Instant;

use super::program;
use crate::arguments::{LONG_TIMEOUT, Merge, Sweep};
use crate::crash_points::{self, Options, Table, store};
use crate::error::CliError;
use crate::sweep::markdown;
use crate::worker_pool::WorkerPool;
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
    let out = arguments.out.clone().unwrap_or_else(|| Path::new("runs").join("crash-points"));
    arguments.junit.as_deref().map(|path| output::check(path, output::Kind::Junit)).transpose()?;
    output::check(&out.join(store::FILE), output::Kind::CrashPoints)?;
    let invalid = |file: &&Path| Table::missing(file.display().to_string(), 0, "the scenario is invalid");
    let invalid: Vec<Table> = loaded.invalid.iter().map(invalid).collect();

    let options = Options {
        timeout: originals::timeout(arguments.timeout, LONG_TIMEOUT, &plans),
        deadline: arguments.budget.map(|budget| Instant::now() + budget),
        fail_fast: arguments.fail_fast,
        shard: arguments.shard.unwrap_or((0, 1)),
        out: &out,
    };
    let (mut pool, mut tables) = (WorkerPool::start(Some(originals::jobs(arguments.jobs, &plans)))?, Vec::new());
    let seeds = arguments.seeds.clone().unwrap_or(1..2);
    for (seed, (file, scenario)) in seeds.flat_map(|seed| scenarios.iter().map(move |it| (seed, it))) {
        let name = crash_points::name_of(scenario.name(), scenario.variant());
        let next = Table::missing(name, seed, "a sweep ended before this table");
        store::write(&out, &[&tables[..], &[next], &invalid].concat())?;
        if arguments.fail_fast && tables.iter().any(|table: &Table| table.status() != Status::Good) {
            break;
        }
        if !tables.is_empty() && options.deadline.is_some_and(|deadline| Instant::now() >= deadline) {
            errln!(
                "warning: the budget has ended, so {} with seed {seed} and all later tables are left out",
                file.display()
            );
            break;
        }
        let table =
            crash_points::explore(&mut pool, (file, scenario.variant()), &scenario.resolve(seed, None)?, &options)?;
        print(&table, tables.is_empty(), arguments.json)?;
        tables.push(table);
        store::write(&out, &[&tables[..], &invalid].concat())?;
    }
    arguments.junit.iter().try_for_each(|path| crash_points::write_junit(path, &tables))?;
    Ok(if loaded.invalid.is_empty() { status(&tables) } else { status(&tables).max(Status::BadInput) })
}

/// Joins the tables of shards. A cell of the first round that no shard has tried fails the result.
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
        table.must_be_complete = true;
        print(table, index == 0, arguments.json)?;
    }
    arguments.junit.iter().try_for_each(|path| crash_points::write_junit(path, &tables))?;
    Ok(status(&tables))
}

fn status(tables: &[Table]) -> Status {
    tables.iter().map(Table::status).max().unwrap_or(Status::Failed)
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
