//! Runs the test of a scenario with `expect.crash_points`, whose snapshot is the table of `sweep --crash-points`.

use std::path::Path;

use super::result::{State, TestResult};
use super::runner::{RUNS, compare};
use super::suite::Case;
use crate::Status;
use crate::arguments::{LONG_TIMEOUT, Test};
use crate::commands::{crash_points_command, program};
use crate::crash_points::{Options, explore, without_faults};
use crate::originals;
use crate::programs::files::shorten;
use crate::worker_pool::WorkerPool;

/// Runs a test on all workers. An error ends only this test.
pub fn run_case(pool: &mut WorkerPool, case: &Case, arguments: &Test) -> TestResult {
    let variant: Vec<String> = case.variant.iter().flat_map(|name| ["--variant".to_owned(), name.clone()]).collect();
    let mut result = TestResult::new(&case.name, &case.file);
    (result.variant, result.seed) = (case.variant.clone(), Some(case.plan.seed));
    result.snapshot = case.snapshot.as_deref().map(shorten);
    result.again = Some(format!("{} {}", program(), crash_points_command(&case.file, &arguments.changes(), &variant)));
    let timeout = originals::timeout(arguments.timeout, LONG_TIMEOUT, [&without_faults(&case.plan)]);
    let options = Options { timeout, deadline: None, fail_fast: false, shard: (0, 1), out: Path::new(RUNS) };
    let judged = explore(pool, (&case.file, case.variant.as_deref()), &case.plan, &options).and_then(|table| {
        (result.reason, result.wall_seconds) = (table.verdict_line(), table.wall_seconds);
        result.state = match table.status() {
            Status::Good => State::Pass,
            Status::Failed => State::Fail,
            _ => State::Broken,
        };
        match result.state {
            State::Pass => {
                let not_tried = table.describe_not_tried().into_iter().map(|text| format!("not tried: {text}"));
                result.warnings = not_tried.chain(table.warnings.clone()).collect();
            }
            _ => result.table = table.screen(&program()).render(false).lines().map(str::to_owned).collect(),
        }
        compare(case, || table.snapshot(), arguments.accept, &mut result)
    });
    if let Err(error) = judged {
        result.set_error(&error);
    }
    result
}
