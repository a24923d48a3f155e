//! Defines the result of one test, and the summary of all.

use std::path::Path;

use figures::review::Judgement;
use outcome::{CheckKind, CheckRecord, Checks, Conclusion};
use results::explanation::Explanation;
use runner::Status;
use runner::error::CliError;
use serde::Serialize;

use super::against::TestReview;
use crate::arguments::Test;
use crate::output::Screen;
use crate::screens::explanation::{self, Layout};
use crate::snapshot::file::Comparison;

/// The version of the objects that `--json` prints.
const SCHEMA: u32 = 1;

/// The result of a test: its verdict, and the comparison with its snapshot.
#[derive(Clone, Copy, PartialEq, Eq, Default, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum State {
    /// The run passed, and matches its snapshot if it needs one.
    Pass,
    /// The run passed, and its snapshot was stored.
    Accepted,
    /// The run passed, and has no snapshot yet.
    New,
    /// The run passed, and differs from its snapshot.
    Changed,
    /// The verdict is a failure.
    Fail,
    /// The scenario or the file of its snapshot cannot be used.
    Invalid,
    /// The run has no verdict.
    #[default]
    Broken,
}

impl State {
    pub fn status(self) -> Status {
        match self {
            State::Pass | State::Accepted => Status::Good,
            State::New | State::Changed | State::Fail => Status::Failed,
            State::Invalid => Status::BadInput,
            State::Broken => Status::Broken,
        }
    }

    fn label(self) -> &'static str {
        match self {
            State::Pass => "PASS",
            State::Accepted => "ACCEPTED",
            State::New => "NEW",
            State::Changed => "CHANGED",
            State::Fail => "FAIL",
            State::Invalid => "INVALID",
            State::Broken => "BROKEN",
        }
    }
}

/// The result of one test, as `--json` prints it.
#[derive(Default, Serialize)]
#[serde(tag = "type", rename = "test")]
pub struct TestResult {
    schema: u32,
    pub name: String,
    pub file: String,
    pub variant: Option<String>,
    pub seed: Option<u64>,
    #[serde(rename = "status")]
    pub state: State,
    /// The verdict's sentence, or the error.
    pub reason: String,
    /// The harm of a run that fails, with its cause and its fix.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub explanation: Option<Explanation>,
    /// Whether no check failed, and a required one was not made.
    pub incomplete: bool,
    pub checks: Checks,
    /// The snapshot's file, unless only the verdict counts.
    pub snapshot: Option<String>,
    /// The lines of the difference from the snapshot.
    pub diff: Vec<String>,
    /// The guarantees that are weaker than in the snapshot.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub weaker: Vec<String>,
    /// The lines of the result of crash points, if they do not pass.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub table: Vec<String>,
    /// The last lines of the programs of a failing run.
    pub output: Vec<String>,
    pub warnings: Vec<String>,
    /// The run directory, if the run was kept.
    pub directory: Option<String>,
    /// The command that repeats the run.
    pub again: Option<String>,
    /// The command that opens the kept run in the app.
    pub view: Option<String>,
    pub wall_seconds: f64,
    /// The line below the test's name: the result of its flows, or the limit of its quick table.
    #[serde(skip)]
    pub remark: Option<String>,
    /// The snapshot that waits to be accepted.
    #[serde(skip)]
    pub pending: Option<Comparison>,
}

impl TestResult {
    /// Starts the result of a test, which is broken until it has a verdict.
    pub fn new(name: &str, file: &Path) -> TestResult {
        TestResult { schema: SCHEMA, name: name.to_owned(), file: file.display().to_string(), ..TestResult::default() }
    }

    /// The result of a file that gives no tests, or of a test that cannot start.
    pub fn of_error(name: &str, file: &Path, error: &CliError) -> TestResult {
        let mut result = TestResult::new(name, file);
        result.set_error(error);
        result
    }

    /// Derives the state from the checks. The comparison with the snapshot follows.
    pub fn set_checks(&mut self, checks: &Checks, allows_incomplete: bool) {
        (self.checks, self.incomplete) = (checks.clone(), checks.conclusion() == Conclusion::Incomplete);
        self.state = match Status::of(checks.conclusion(), allows_incomplete) {
            Status::Good => State::Pass,
            Status::Failed => State::Fail,
            _ => State::Broken,
        };
        if self.is_good() {
            self.warnings.extend(checks.missing().map(crate::screens::result::describe_check));
        }
    }

    /// Makes the test of a whole table incomplete, because its snapshot is that of a quick one.
    pub fn add_uncompared_cells(&mut self, allows_incomplete: bool) {
        let reason = "the snapshot is that of a quick sweep and lists no crash points, so a change to them would pass; \
                      --accept adds them";
        if !self.incomplete {
            self.reason = format!("INCOMPLETE: {reason}");
        }
        let mut checks = self.checks.clone();
        checks.add(CheckRecord::held(CheckKind::Run, "snapshot").not_checked(reason));
        // `set_checks` lists all missing checks again.
        let listed: Vec<String> = self.checks.missing().map(crate::screens::result::describe_check).collect();
        self.warnings.retain(|warning| !listed.contains(warning));
        self.set_checks(&checks, allows_incomplete);
    }

    /// The conclusion of the checks and the snapshot together.
    pub fn conclusion(&self) -> Conclusion {
        match self.state {
            State::Pass | State::Accepted | State::Fail => self.checks.conclusion(),
            State::New | State::Changed => Conclusion::Fail,
            State::Invalid | State::Broken => Conclusion::Error,
        }
    }

    pub fn label(&self) -> &'static str {
        if matches!(self.state, State::Pass | State::Fail) { self.conclusion().label() } else { self.state.label() }
    }

    /// Ends the test with an error. A failing verdict stays in the reason.
    pub fn set_error(&mut self, error: &CliError) {
        self.reason = if self.state == State::Fail { format!("{}\n{error}", self.reason) } else { error.to_string() };
        self.state = if error.status() == Status::BadInput { State::Invalid } else { State::Broken };
    }

    /// Stores the pending snapshot, if there is one. A failing run has none.
    pub fn accept(&mut self) {
        match self.pending.take().map(|comparison| comparison.accept()) {
            Some(Ok(())) => self.state = State::Accepted,
            Some(Err(error)) => self.set_error(&error),
            None => {}
        }
    }

    pub fn is_good(&self) -> bool {
        self.state.status() == Status::Good
    }

    /// Says why the test does not pass, or else what was stored.
    pub fn message(&self) -> String {
        let snapshot = self.snapshot.as_deref().unwrap_or_default();
        match self.state {
            State::New => format!("The run passes, and {snapshot} does not exist yet."),
            State::Changed => format!("The run passes, and differs from {snapshot}."),
            State::Accepted => format!("Stored in {snapshot}."),
            State::Fail if let Some(explanation) = &self.explanation => format!("FAIL: {}.", explanation.harm),
            State::Pass | State::Fail | State::Invalid | State::Broken => self.reason.clone(),
        }
    }

    /// The cause, the fix and the steps of a run that fails, which follow the message.
    pub fn explain(&self) -> Screen {
        let mut screen = Screen::default();
        if let Some(known) = self.explanation.as_ref() {
            explanation::add(&mut screen, known, Layout::BELOW_VERDICT);
        }
        screen
    }

    /// The commands that lead to the run, each with its label.
    pub fn commands(&self) -> impl Iterator<Item = (&'static str, &str)> {
        let commands = [("again", &self.again), ("look", &self.view)];
        commands.into_iter().filter_map(|(label, command)| Some((label, command.as_deref()?)))
    }
}

/// The number of tests in each state, as `--json` prints it.
#[derive(Serialize)]
#[serde(tag = "type", rename = "summary")]
pub struct Summary {
    schema: u32,
    tests: usize,
    passed: usize,
    accepted: usize,
    new: usize,
    changed: usize,
    failed: usize,
    invalid: usize,
    broken: usize,
    /// The incomplete tests. They also count as `failed`, or with `--allow-incomplete` as `passed`.
    incomplete_tests: usize,
    /// With `--against`: the tests that fail only in further seeds, which pass in the base.
    new_failures: usize,
    /// With `--against`: the tests that are worse than in the base, and those whose base could not be run as it was.
    pub worse: usize,
    not_compared: usize,
    #[serde(skip)]
    allowed: usize,
    #[serde(skip)]
    pub conclusion: Conclusion,
    /// The snapshots that no test uses.
    pub orphans: Vec<String>,
    pub wall_seconds: f64,
    #[serde(skip)]
    pub status: Status,
}

impl Summary {
    pub fn of(results: &[TestResult], orphans: Vec<String>, wall_seconds: f64) -> Summary {
        let count = |state| results.iter().filter(|result| result.state == state).count();
        let incomplete = |state| results.iter().filter(|result| result.state == state && result.incomplete).count();
        Summary {
            schema: SCHEMA,
            tests: results.len(),
            passed: count(State::Pass),
            accepted: count(State::Accepted),
            new: count(State::New),
            changed: count(State::Changed),
            failed: count(State::Fail),
            invalid: count(State::Invalid),
            broken: count(State::Broken),
            incomplete_tests: incomplete(State::Pass) + incomplete(State::Fail),
            new_failures: 0,
            worse: 0,
            not_compared: 0,
            allowed: incomplete(State::Pass),
            conclusion: results.iter().map(TestResult::conclusion).max().unwrap_or(Conclusion::Pass),
            orphans,
            wall_seconds,
            status: results.iter().map(|result| result.state.status()).max().unwrap_or(Status::Good),
        }
    }

    /// Fails the summary if a seed fails only after the change, or if a review says so.
    pub fn add_reviews(&mut self, results: &[TestResult], reviews: &[TestReview], arguments: &Test) {
        let has_failed = |name: &String| results.iter().any(|it| it.name == *name && it.state == State::Fail);
        self.new_failures = reviews.iter().filter(|it| it.has_new_failure() && !has_failed(&it.name)).count();
        self.worse = reviews.iter().filter(|it| it.judgement == Judgement::Worse).count();
        self.not_compared = reviews.iter().filter(|it| it.not_compared).count();
        let of_reviews = reviews.iter().map(|review| review.conclusion(arguments));
        for conclusion in of_reviews.chain((self.new_failures > 0).then_some(Conclusion::Fail)) {
            self.status = self.status.max(Status::of(conclusion, arguments.allow_incomplete));
            self.conclusion = self.conclusion.max(conclusion);
        }
    }

    /// For example `3 tests: 2 passed, 1 changed`.
    pub fn line(&self) -> String {
        let counts = [
            (self.passed - self.allowed, "passed"),
            (self.accepted, "accepted"),
            (self.new, "new"),
            (self.changed, "changed"),
            (self.failed + self.allowed - self.incomplete_tests, "failed"),
            (self.incomplete_tests, "incomplete"),
            (self.invalid, "invalid"),
            (self.broken, "broken"),
            (self.new_failures, "failing in further seeds"),
            (self.worse, "worse than the base"),
            (self.not_compared, "not compared with the base"),
        ];
        let counts = counts.iter().filter(|(count, _)| *count > 0).map(|(count, label)| format!("{count} {label}"));
        format!("{}: {}", strings::counted(self.tests, "test"), counts.collect::<Vec<_>>().join(", "))
    }

    /// Says how to store the pending snapshots, if there are any.
    pub fn help(&self) -> Option<&'static str> {
        (self.new + self.changed > 0).then_some("If this is intended, run the tests again with --accept or --review.")
    }
}
