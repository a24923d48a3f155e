//! `odradek test --against`: runs each test in the base too, and reviews the differences.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use figures::review::{self, Judgement, Review, Side};
use figures::table::{Figures, Metric};
use outcome::Conclusion;
use plan::Plan;
use results::crash_points::{Outcome, Table};
use runner::directory::{self, Location};
use runner::error::CliError;
use runner::progress::SweepProgress;
use runner::{Pool, Report, Worker, shell_quote};
use serde::Serialize;

use super::base::Base;
use super::case::job;
use super::changed_lines::{self, ChangedLine};
use super::crash_points::{self, Tables};
use super::read_files::ReadFiles;
use super::shared_code::Sides;
use super::suite::{Case, Suite, paths};
use crate::arguments::Test;
use crate::arguments::command_line::program;
use crate::input::{self, originals};
use crate::screens::crash_points::text;
use crate::snapshot::{self, project};

/// The default number of seeds, without and with processes.
const SEEDS: [u64; 2] = [20, 3];

const NOT_COMPARED: &str = "NOT COMPARED";

/// The folders of the runs that are kept.
const BASE_RUNS: &str = "runs/review/base";
const NEW_RUNS: &str = "runs/review/new";

/// The comparison of one test, as `--json` prints it.
#[derive(Serialize)]
#[serde(tag = "type", rename = "review")]
pub struct TestReview {
    schema: u32,
    pub name: String,
    pub judgement: Judgement,
    #[serde(flatten)]
    pub review: Review,
    /// Whether the base has this test, and could not be run as it was.
    pub not_compared: bool,
    /// The reasons why the comparison is missing or limited.
    pub notes: Vec<String>,
    /// The lines of the files of `cluster.from` that give other values than in the base.
    pub changed_lines: Vec<ChangedLine>,
    /// The lanes of the two kept runs on one time axis.
    pub lanes: Vec<String>,
    /// The command that opens those runs in the app.
    pub view: Option<String>,
    #[serde(skip)]
    file: PathBuf,
}

impl TestReview {
    fn new(case: &Case, judgement: Judgement, note: Option<String>) -> TestReview {
        let (name, file, (review, lanes, view)) = (case.name.clone(), case.file.clone(), Default::default());
        TestReview {
            schema: 1,
            name,
            judgement,
            review,
            not_compared: false,
            notes: Vec::from_iter(note),
            changed_lines: Vec::new(),
            lanes,
            view,
            file,
        }
    }

    fn not_compared(case: &Case, reason: &str) -> TestReview {
        TestReview {
            not_compared: true,
            ..TestReview::new(case, Judgement::Different, Some(format!("not compared: {reason}")))
        }
    }

    /// The word in the review's heading.
    pub fn label(&self) -> &'static str {
        if self.not_compared && self.judgement != Judgement::Worse { NOT_COMPARED } else { self.judgement.label() }
    }

    /// The review's part in the exit status. A new failure counts apart, since the test itself may have failed.
    pub fn conclusion(&self, arguments: &Test) -> Conclusion {
        if self.judgement == Judgement::Worse && arguments.fail_if_worse {
            Conclusion::Fail
        } else if self.not_compared {
            Conclusion::Incomplete
        } else {
            Conclusion::Pass
        }
    }

    /// Whether runs fail clearly more often than in the base.
    pub fn has_new_failure(&self) -> bool {
        self.review.rows.iter().any(|row| row.name == Metric::FailedRuns.name() && row.judgement == Judgement::Worse)
    }
}

/// The tests that are not the same as in the base, from the worst.
pub fn differing(reviews: &[TestReview]) -> Vec<&TestReview> {
    let mut differing: Vec<&TestReview> = reviews.iter().filter(|it| it.judgement != Judgement::Same).collect();
    sorted::sort_by_key(&mut differing, |it| std::cmp::Reverse((it.label() == NOT_COMPARED, it.judgement)));
    differing
}

/// For example `Against main (1a2b3c4): 1 worse, 2 same`.
pub fn describe_reviews(reviews: &[TestReview], base: &str) -> String {
    let mut sorted: Vec<&TestReview> = differing(reviews);
    sorted.extend(reviews.iter().filter(|it| it.judgement == Judgement::Same));
    let groups = sorted.chunk_by(|one, next| one.label() == next.label());
    let counts: Vec<String> =
        groups.map(|group| format!("{} {}", group.len(), group[0].label().to_lowercase())).collect();
    format!("Against {base}: {}", counts.join(", "))
}

/// Compares each test with its counterpart. `tables` are the current ones.
pub fn review(base: &Base, cases: &[&Case], tables: &Tables, arguments: &Test) -> Result<Vec<TestReview>, CliError> {
    let mut of_base = load(base, arguments)?;
    let jobs = originals::jobs(arguments.jobs, cases.iter().map(|case| &case.plan));
    let mut reviewer = Reviewer { base, arguments, pool: Pool::new(Some(jobs)), tables };
    let mut reviews = Vec::new();
    for case in cases {
        let file = base.counterpart(&project::absolute(&case.file)?);
        let is_same_test = |it: &Case| {
            (Some(&it.file), it.scenario.variant(), it.is_crash_points)
                == (file.as_ref(), case.scenario.variant(), case.is_crash_points)
        };
        let invalid = of_base.invalid.iter().find(|it| Some(Path::new(&it.file)) == file.as_deref());
        reviews.push(match (of_base.cases.iter().position(is_same_test), invalid) {
            (Some(index), _) => {
                let compared = reviewer.compare([&of_base.cases.remove(index), case]);
                compared.unwrap_or_else(|error| TestReview::not_compared(case, &error.to_string()))
            }
            (None, Some(invalid)) => {
                TestReview::not_compared(case, &format!("the base has an error: {}", invalid.reason))
            }
            (None, None) => {
                TestReview::new(case, Judgement::Different, Some("the base does not have this test".into()))
            }
        });
    }
    let is_selected = |case: &&Case| arguments.filter.as_ref().is_none_or(|filter| case.name.contains(filter));
    let gone = Some("this test of the base is gone, or cannot run".to_owned());
    reviews
        .extend(of_base.cases.iter().filter(is_selected).map(|it| TestReview::new(it, Judgement::Worse, gone.clone())));
    withdraw_improvements(&mut reviews);
    Ok(reviews)
}

/// Loads the base's tests at the paths of the arguments.
fn load(base: &Base, arguments: &Test) -> Result<Suite, CliError> {
    let own: Vec<PathBuf> = paths(arguments)?.iter().map(|path| project::absolute(path)).collect::<Result<_, _>>()?;
    let paths: Vec<PathBuf> = own.iter().filter_map(|path| base.counterpart(path)).filter(|it| it.exists()).collect();
    if paths.is_empty() {
        return Ok(Suite::default());
    }
    Suite::load(&Test { paths, filter: None, snapshots: None, ..arguments.clone() })
}

/// A change that is worse in one test of a scenario is not better in another.
fn withdraw_improvements(reviews: &mut [TestReview]) {
    let worse = reviews.iter().filter(|it| it.judgement == Judgement::Worse);
    let files: BTreeSet<PathBuf> = worse.map(|it| it.file.clone()).collect();
    for test in reviews.iter_mut().filter(|it| it.judgement == Judgement::Better && files.contains(&it.file)) {
        test.review.withdraw_improvements();
        test.judgement = Judgement::Different;
    }
}

struct Reviewer<'a> {
    base: &'a Base,
    arguments: &'a Test,
    pool: Pool,
    tables: &'a Tables,
}

impl Reviewer<'_> {
    /// Compares the base's test with the current one. Only a test that has changed gets further seeds, or the base's table.
    fn compare(&mut self, cases: [&Case; 2]) -> Result<TestReview, CliError> {
        let [old, new] = cases;
        let first = self.run(&cases.map(|case| (case, case.plan.seed)))?;
        let mut sides = [side(old, &first[0])?, side(new, &first[1])?];
        if first[0].fails_at_start() && !first[1].fails_at_start() {
            let output = first[0].programs.iter().flat_map(|programs| &programs.summary.last_lines);
            let last_line = output.last().map(|line| format!(" Its last output: {}", line.trim())).unwrap_or_default();
            let reason = format!(
                "the base does not start: {}.{last_line}",
                first[0].outcome.record.reason.trim_end_matches('.')
            );
            return Ok(TestReview::not_compared(new, &reason));
        }
        let read = [0, 1].map(|index| ReadFiles::of(&sides[index].plan, &first[index]));
        let both = Sides { base: self.base, plans: [&sides[0].plan, &sides[1].plan], read: read.each_ref() };
        let shared_file = || changed_lines::find_shared_file(self.base, cases.map(|case| &case.plan.origin));
        // The sides may differ in more than the change that they share, and that part is compared.
        let mut test = match both.find_shared_change().or_else(shared_file) {
            Some(reason) => TestReview::not_compared(new, &reason),
            None => {
                let notes = both.notes();
                let judgement = if notes.is_empty() { Judgement::Same } else { Judgement::Different };
                TestReview { notes, ..TestReview::new(new, judgement, None) }
            }
        };
        for ((side, read), root) in sides.iter_mut().zip(&read).zip([&self.base.root, &self.base.own_root]) {
            side.other_files = read.sources_below(root, &side.plan);
        }
        let mut rows =
            review::weaker_tests(&old.scenario, &new.scenario, [&sides[0].plan, &sides[1].plan], new.is_crash_points);
        rows.extend(review::changed_outputs(&first[0].outcome.record.flows, &first[1].outcome.record.flows));
        if rows.is_empty() && Review::of(&sides[0], &sides[1]).judgement() == Judgement::Same {
            return Ok(test);
        }
        if new.is_crash_points {
            errln!("note: {} differs from the base, so the base's crash points are tried too", new.name);
            let [of_base, current] = self.table_figures(cases)?;
            (sides[0].runs, sides[1].runs) = (vec![of_base], vec![current]);
        } else if cases.iter().all(|case| case.scenario.seed.is_none()) {
            let seeds = self.arguments.seeds.unwrap_or(SEEDS[usize::from(new.plan.has_processes())]);
            let runs: Vec<(&Case, u64)> = (2..=seeds).flat_map(|seed| cases.map(|case| (case, seed))).collect();
            errln!(
                "note: {} differs from the base, so both run with {}",
                new.name,
                figures::text::counted(seeds, "seed")
            );
            for (index, report) in self.run(&runs)?.iter().enumerate() {
                sides[index % 2].runs.push(Figures::of(&report.outcome.record));
            }
        }
        test.review = Review::of(&sides[0], &sides[1]).with(rows);
        test.changed_lines = changed_lines::find(self.base, cases.map(|case| &case.plan.origin));
        test.notes.extend(changed_lines::describe(&test.changed_lines));
        if test.not_compared {
            test.review.withdraw_improvements();
        }
        if !test.not_compared || test.review.judgement() == Judgement::Worse {
            test.judgement = test.judgement.max(test.review.judgement());
        }
        if !new.is_crash_points && test.judgement > Judgement::Different {
            let kept = self.keep(cases, test.review.seed().unwrap_or(new.plan.seed), &mut test);
            test.notes.extend(kept.err().map(|error| format!("the runs were not kept: {error}")));
        }
        Ok(test)
    }

    fn run(&mut self, runs: &[(&Case, u64)]) -> Result<Vec<Report>, CliError> {
        let arguments = self.arguments;
        let mut progress = SweepProgress::new(runs.len() as u64);
        let run = |worker: &mut Worker, &(case, seed): &(&Case, u64)| {
            worker.run(&job(case, &resolve(case, seed)?, arguments))
        };
        let reports = self.pool.map(runs, run, || progress.step(0));
        progress.finish();
        reports
    }

    /// The base's snapshot stands for its table if it equals the current one.
    fn table_figures(&mut self, [old, new]: [&Case; 2]) -> Result<[Figures; 2], CliError> {
        let table = self.tables.get(&new.name).ok_or_else(|| CliError::broken("the test has no table"))?;
        let figures = |table: &Table| {
            let failed = table.cells().filter(|(.., cell)| cell.failed.is_some()).count();
            Figures::of_table(table.checks.conclusion() >= Conclusion::Fail, failed, table.count(Outcome::Twice))
        };
        let stored = old.snapshot.as_deref().and_then(snapshot::file::read);
        // The snapshot of a quick table has no cells.
        if table.checks.conclusion() == Conclusion::Pass
            && !table.is_quick
            && stored.is_some_and(|it| snapshot::table::has_same_cells(&it, &text::snapshot(table)))
        {
            return Ok([figures(table), figures(table)]);
        }
        let of_base = crash_points::fill(&mut self.pool, old, table.is_quick, self.arguments, Path::new(BASE_RUNS))?;
        Ok([figures(&of_base), figures(table)])
    }

    /// Saves both runs of a seed, and draws their lanes.
    fn keep(&mut self, cases: [&Case; 2], seed: u64, test: &mut TestReview) -> Result<(), CliError> {
        let (arguments, source) = (self.arguments, directory::source_of(&cases[1].file));
        let sides = [(cases[0], BASE_RUNS), (cases[1], NEW_RUNS)];
        let keep = |worker: &mut runner::Worker, &(case, folder): &(&Case, &str)| {
            let (plan, root) = (resolve(case, seed)?, Path::new(folder));
            let location = Location::below(root, &plan.name, case.scenario.variant(), seed, source.clone());
            let location = location.among_others(root, &plan.to_toml(), case.name_is_taken);
            let job = job(case, &plan, arguments);
            let mut report = worker.run(&job)?.finished()?;
            worker.keep(&job, &mut report, &location, true).map(|()| location.directory)
        };
        let folders = self.pool.map(&sides, keep, || ())?;
        let [old, new] = [input::StoredRun::read(&folders[0])?, input::StoredRun::read(&folders[1])?];
        test.lanes = crate::screens::lanes::stacked([("base", &old), ("new", &new)]);
        let [old, new] = [0, 1].map(|side| shell_quote(&folders[side].display().to_string()).to_string());
        test.view = Some(format!("{} view {old} --beside {new}", program()));
        Ok(())
    }
}

/// The plan of a seed. A table has no faults of its own.
fn resolve(case: &Case, seed: u64) -> Result<Plan, CliError> {
    let plan =
        if seed == case.plan.seed { case.plan.clone() } else { input::resolve(&case.scenario, Some(seed), None)? };
    Ok(if case.is_crash_points { ::crash_points::without_faults(&plan) } else { plan })
}

fn side(case: &Case, report: &Report) -> Result<Side, CliError> {
    let with_hashes =
        report.programs.as_ref().map(|programs| scenario::parse_plan("plan.toml", &programs.plan)).transpose()?;
    let mut side = Side::new(with_hashes.unwrap_or_else(|| case.plan.clone()), report.outcome.guarantees.clone());
    side.runs.push(Figures::of(&report.outcome.record));
    Ok(side)
}
