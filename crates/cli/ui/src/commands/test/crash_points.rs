//! Runs the test of a scenario with `expect.crash_points`, whose snapshot is the table of `sweep --crash-points`.

use std::collections::BTreeMap;
use std::path::Path;

use crash_points::{Filter, Journal, Options, Search, store, without_faults};
use results::crash_points::Table;
use runner::error::CliError;
use runner::{Limits, Pool};

use super::case::{RUNS, compare};
use super::result::{State, TestResult};
use super::suite::Case;
use crate::arguments::command_line::{crash_points_command, program};
use crate::arguments::{LONG_TIMEOUT, Test};
use crate::input::originals;
use crate::output;
use crate::screens::crash_points::text;

/// The tables of the tests so far, by the name of the test.
pub type Tables = BTreeMap<String, Table>;

/// Runs a test on all workers, and stores its table with the earlier `tables`. An error ends only this test.
pub fn run_case(pool: &mut Pool, case: &Case, arguments: &Test, tables: &mut Tables) -> TestResult {
    let is_quick = arguments.quick || case.scenario.has_quick_table();
    let command = crash_points_command(&case.file, &arguments.changes(), case.scenario.variant());
    let mut result = case.new_result(&if is_quick { format!("{command} --quick") } else { command });
    let out = Path::new(RUNS);
    let filled =
        output::check(&out.join(store::FILE), store::TABLES).and_then(|()| fill(pool, case, is_quick, arguments, out));
    let judged = filled.and_then(|table| {
        tables.insert(case.name.clone(), table.clone());
        store::write(out, &Vec::from_iter(tables.values().cloned()))?;
        (result.reason, result.wall_seconds) = (table.verdict_line(), table.wall_seconds);
        result.set_checks(&table.checks, arguments.allow_incomplete);
        match result.state {
            State::Pass => {
                result.remark = is_quick.then(|| table.verdict_line());
                let not_tried = table.describe_not_tried().into_iter().map(|it| format!("not tried: {it}"));
                let fixed = table.fixed.iter().map(|name| format!("fixed: {name}"));
                result.warnings.extend(fixed.chain(not_tried).chain(table.warnings.clone()));
            }
            _ => {
                result.table =
                    text::screen(&table, &program(), &[out], false).render(false).lines().map(str::to_owned).collect()
            }
        }
        compare(case, |_| text::snapshot(&table), arguments, &mut result)
    });
    if let Err(error) = judged {
        result.set_error(&error);
    }
    result
}

/// Tries the crash points of a test. Failing runs are kept below `out`.
pub fn fill(pool: &mut Pool, case: &Case, is_quick: bool, arguments: &Test, out: &Path) -> Result<Table, CliError> {
    let options = Options {
        timeout: originals::timeout(arguments.timeout, LONG_TIMEOUT, [&without_faults(&case.plan)]),
        limits: Limits::default(),
        has_budget: false,
        filter: Filter { is_quick, ..Filter::default() },
        is_verbose: false,
        uses_checkpoints: !arguments.no_checkpoints,
        shard: (0, 1),
        out,
        again: &|file, variant| crash_points_command(file, &arguments.changes(), variant),
    };
    let mut search = Search::new(&case.file, &case.scenario, case.plan.clone(), &options)?;
    search.first_round(pool, &mut Journal::default())?;
    search.explain_findings(pool);
    Ok(search.table())
}
