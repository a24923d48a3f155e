//! Defines the result of one scenario and seed: its steps by failures.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use outcome::{CheckKind, CheckRecord, CheckResult, Checks, Conclusion};
use serde::{Deserialize, Serialize};

use super::{Accepted, FailedTrial, Failure, Finding, Inexact, Outcome};
use crate::Key;
use crate::json::Json;
use crate::programs::{Hashes, is_listing};

/// The file of a sweep's tables.
pub const TABLES: &str = "crash-points.jsonl";
/// The kind and the subject of the check of a table's cells.
pub const CELLS: (CheckKind, &str) = (CheckKind::Sweep, "crash points");

/// One line of `--json` and of the stored results.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Table {
    /// Always [`Table::TYPE`].
    #[serde(rename = "type")]
    pub kind: String,
    pub schema: u32,
    /// The scenario's name, with `/VARIANT` if it has one.
    pub scenario: String,
    pub seed: u64,
    /// The fingerprint of the run without faults, which all shards share.
    pub fingerprint: String,
    /// The hashes of the programs' files that any run has read or looked up.
    pub files: Hashes,
    /// Only in a shard: a hash of the scenario's plan and the commit of Odradek.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<Key>,
    /// Only in a shard: a hash of the contents of the runtimes and libraries that the run without faults has used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub installed: Option<Key>,
    /// The reason why no trial was run.
    pub obstacle: Option<Obstacle>,
    pub rows: Vec<Row>,
    /// The options that have selected the cells. Empty for a whole table.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub filter: String,
    /// Whether only the likeliest cells were selected.
    #[serde(default, rename = "quick", skip_serializing_if = "std::ops::Not::not")]
    pub is_quick: bool,
    /// The number of cells that a quick table lacks. Those that need a restart or a second instance are unknown, and not counted.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub left_out: usize,
    /// The checks without faults that have passed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub passed_checks: Vec<super::InputCheck>,
    /// Whether checks were selected by name, and no crash point.
    #[serde(default, rename = "only_checks", skip_serializing_if = "std::ops::Not::not")]
    pub has_only_checks: bool,
    /// The things that were not tried and have no cell, one sentence each.
    pub not_tried: Vec<String>,
    /// The steps that only a recovery has shown, each as `SERVICE: STEP`.
    pub recovery_steps: Vec<String>,
    pub warnings: Vec<String>,
    /// The number of runs, including those without faults and the repetitions of failures.
    pub runs: u64,
    pub wall_seconds: f64,
    /// The number of cells that an earlier sweep has stored.
    #[serde(default)]
    pub reused: u64,
    /// The number of cells that this shard need not try. A merge needs all.
    #[serde(skip)]
    pub left_to_other_shards: usize,
    /// Whether each cell of the first round that this table or shard had to try has a result.
    #[serde(default, rename = "finished")]
    pub is_finished: bool,
    /// Whether no check failed, and a required one was not made.
    #[serde(default)]
    pub incomplete: bool,
    /// The worst result of each check, from which the verdict follows.
    #[serde(default)]
    pub checks: Checks,
    /// The scenario's file. Older builds recorded none of the further fields.
    #[serde(default)]
    pub file: String,
    /// The arguments of `odradek` that repeat the whole table.
    #[serde(default)]
    pub again: String,
    /// The content of the scenario's file of accepted findings.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub accepted: Vec<Accepted>,
    /// With `--failed`: the names of the findings whose cells are repeated.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier_findings: Vec<String>,
    /// The result of [`Table::group`].
    #[serde(skip_deserializing)]
    pub findings: Vec<Finding>,
    /// The result of [`Table::fixed`].
    #[serde(default)]
    pub fixed: Vec<String>,
}

/// A fault of the scenario or its programs that shows before the trials.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Obstacle {
    pub summary: String,
    /// The lines that explain it.
    pub details: Vec<String>,
    pub is_error: bool,
    #[serde(default)]
    pub incomplete: bool,
    /// The folder of the run.
    pub directory: Option<PathBuf>,
}

/// The trials at one kind of step.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Row {
    pub service: String,
    pub step: String,
    /// The step's place among those of its name for one input, from 0.
    #[serde(default)]
    pub position: usize,
    /// The number of occurrences for one input, after the first.
    #[serde(skip)]
    pub repeats: usize,
    /// The step before this one, if the row is for inputs that take another way through the service than the first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub follows: Option<String>,
    /// For a step of a recovery, the earlier failure that leads to it.
    pub after: Option<String>,
    /// Whether the row stands for a run without a fault at any step, such as one with a second instance.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_whole_run: bool,
    /// A failure that does not apply to the step has no cell.
    pub cells: BTreeMap<Failure, Cell>,
}

/// The worst outcome of one failure at one step, over the loads.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Cell {
    pub outcome: Outcome,
    /// The first trial that failed. `None` if the scenario permits the outcome.
    pub failed: Option<FailedTrial>,
    /// The trials with other loads that failed too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub also_failed: Vec<FailedTrial>,
    /// The check that an incomplete trial did not make.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

fn is_zero(count: &usize) -> bool {
    *count == 0
}

/// The value of [`Table::scenario`].
pub fn name_of(scenario: &str, variant: Option<&str>) -> String {
    variant.map_or(scenario.to_owned(), |variant| format!("{scenario}/{variant}"))
}

impl Cell {
    pub const NOT_TRIED: Cell =
        Cell { outcome: Outcome::NotTried, failed: None, also_failed: Vec::new(), reason: None };

    /// The outcome, in upper case if a trial failed, or `known` if all its findings are accepted.
    pub fn label(&self) -> String {
        match &self.failed {
            Some(_) if self.has_new_failure() => self.outcome.label().to_uppercase(),
            Some(_) if self.is_inexact() => Outcome::NotReached.label().into(),
            Some(_) if self.was_tried() => "known".into(),
            _ => self.outcome.label().into(),
        }
    }

    /// The trials that failed.
    pub fn trials(&self) -> impl Iterator<Item = &FailedTrial> {
        self.failed.iter().chain(&self.also_failed)
    }

    pub fn trials_mut(&mut self) -> impl Iterator<Item = &mut FailedTrial> {
        self.failed.iter_mut().chain(&mut self.also_failed)
    }

    /// Adds a trial that failed with this outcome.
    pub fn add_failure(&mut self, outcome: Outcome, trial: FailedTrial) {
        match self.failed {
            None => (self.outcome, self.failed) = (outcome, Some(trial)),
            Some(_) => {
                self.outcome = self.outcome.max(outcome);
                self.also_failed.push(trial);
            }
        }
    }

    /// Notes which violations are accepted. If all are, a trial without a result decides the cell.
    pub fn apply(&mut self, name: &str, accepted: &[Accepted], allow: &[String]) {
        self.trials_mut().for_each(|trial| trial.apply(name, accepted, allow));
        if self.reason.is_some() && !self.has_new_failure() {
            self.outcome = Outcome::NotReached;
        }
    }

    pub fn has_new_failure(&self) -> bool {
        self.trials().any(FailedTrial::is_new)
    }

    /// Whether only an [`Inexact`] permission keeps the cell from failing.
    pub fn is_inexact(&self) -> bool {
        !self.has_new_failure() && !self.trials().all(FailedTrial::is_known)
    }

    pub fn was_tried(&self) -> bool {
        !matches!(self.outcome, Outcome::NotTried | Outcome::NotReached)
    }
}

impl Obstacle {
    pub fn new(conclusion: Conclusion, summary: &str, details: Vec<String>) -> Obstacle {
        let (is_error, incomplete) = (conclusion == Conclusion::Error, conclusion == Conclusion::Incomplete);
        Obstacle { summary: summary.into(), details, is_error, incomplete, directory: None }
    }
}

impl Row {
    /// The step, with its number if the same step came before for the same input, or with the step that it follows.
    pub fn name(&self) -> String {
        match (&self.follows, self.position) {
            (Some(earlier), _) => format!("{} after {earlier}", self.step),
            (None, 0) => self.step.clone(),
            (None, position) => format!("{} #{}", self.step, position + 1),
        }
    }

    /// Says how to keep crash points from adding an instance.
    pub fn single_instance_help(&self) -> String {
        format!("If only one instance of {} ever runs, give it `count = 1`", self.service)
    }

    pub fn is_same(&self, other: &Row) -> bool {
        (&self.service, &self.step, self.position, &self.follows, &self.after)
            == (&other.service, &other.step, other.position, &other.follows, &other.after)
    }

    /// The name of a cell in a file of accepted findings, such as `billing: stall-kill at Produce to invoices`.
    pub fn cell_name(&self, failure: Failure) -> String {
        let recovery = if self.after.is_some() { ", in a recovery" } else { "" };
        format!("{}: {} at {}{recovery}", self.service, failure.slug(), self.name())
    }

    /// Describes the trial of one cell.
    pub fn describe(&self, failure: Failure) -> String {
        if self.is_whole_run {
            return format!("{}: {}", self.service, self.step);
        }
        let earlier = self.after.as_ref().map(|earlier| format!("{earlier}, then ")).unwrap_or_default();
        format!("{earlier}{}: {}", self.service, failure.describe(&self.name()))
    }
}

impl Table {
    pub const TYPE: &str = "crash-points";
    pub const SCHEMA: u32 = 1;

    pub fn new(scenario: String, seed: u64) -> Table {
        Table { kind: Table::TYPE.into(), schema: Table::SCHEMA, scenario, seed, ..Table::default() }
    }

    /// Reads a stored line.
    ///
    /// # Errors
    /// The reason why the line is no table.
    pub fn parse(line: &str) -> Result<Table, String> {
        let problem = match Table::from_json(line.as_bytes()) {
            Ok(table) if table.schema != Table::SCHEMA => format!("it has schema {}", table.schema),
            Ok(table) if !(0.0..1e9).contains(&table.wall_seconds) => "`wall_seconds` is out of range".into(),
            Ok(mut table) if table.checks.is_empty() => {
                table.conclude("the sweep is unfinished");
                return Ok(table);
            }
            Ok(mut table) => {
                table.group();
                return Ok(table);
            }
            Err(error) => error.to_string(),
        };
        Err(format!("not a table of this version: {problem}"))
    }

    /// The table of a file that has an error, so that neither its sweep nor a merge passes.
    pub fn of_invalid_file(file: String) -> Table {
        let obstacle = Obstacle::new(Conclusion::Fail, "the scenario is invalid", Vec::new());
        let mut table = Table { obstacle: Some(obstacle), ..Table::new(file, 0) };
        table.conclude("");
        table
    }

    pub fn cells(&self) -> impl Iterator<Item = (&Row, Failure, &Cell)> {
        self.rows.iter().flat_map(|row| row.cells.iter().map(move |(failure, cell)| (row, *failure, cell)))
    }

    /// Whether a selection, a limit or a missing shard has left out cells of the first round.
    pub fn is_partial(&self) -> bool {
        !self.filter.is_empty()
            || self.cells().any(|(row, _, cell)| row.after.is_none() && cell.outcome == Outcome::NotTried)
    }

    pub fn count(&self, outcome: Outcome) -> usize {
        self.cells().filter(|(.., cell)| cell.outcome == outcome).count()
    }

    /// Counts the cells that have a result, as in `6 of 12 crash points`.
    pub fn describe_tried(&self) -> String {
        let tried = self.crash_points().filter(|(.., cell)| cell.was_tried()).count();
        if tried < self.crash_points().count() {
            format!("{tried} of {}", self.describe_all())
        } else {
            self.describe_all()
        }
    }

    fn describe_all(&self) -> String {
        let noun = if self.filter.is_empty() || self.is_quick { "crash point" } else { "selected crash point" };
        figures::text::counted(self.crash_points().count() as u64, noun)
    }

    /// The verdict with its reason.
    pub fn verdict_line(&self) -> String {
        let count = |is_known| self.findings.iter().filter(|it| it.accepted.is_some() == is_known).count() as u64;
        let (new, known) = (figures::text::counted(count(false), "new finding"), count(true));
        let others = [(known, "known"), (self.fixed.len() as u64, "fixed")].into_iter().filter(|(count, _)| *count > 0);
        let others: String = others.map(|(count, label)| format!(", {count} {label}")).collect();
        let shard = if self.left_to_other_shards > 0 { "this shard's " } else { "" };
        let limit = match (self.is_quick, self.left_out) {
            (false, _) => String::new(),
            (true, 0) => "; this quick table leaves out those that need a restart or a second instance".to_owned(),
            (true, left_out) => format!("; this quick table leaves out at least {left_out} more"),
        };
        let reason = match self.checks.decisive() {
            Some(check) if count(false) > 0 && check.conclusion() >= Conclusion::Fail => {
                format!("{new}{others}; {}", check.reason)
            }
            Some(check) if check.kind == CheckKind::Sweep => check.reason.clone(),
            Some(check) => format!("{}: {}", check.name(), check.describe_result()),
            None if self.crash_points().next().is_none() && known > 0 => {
                format!("no new finding without a fault{others}")
            }
            None if self.crash_points().next().is_none() => {
                let subjects: Vec<&str> = self.passed_checks.iter().map(|check| check.subject()).collect();
                format!("the flows hold with {}{others}", subjects.join(" and with "))
            }
            None if known > 0 => format!("no new finding at {shard}{}{others}{limit}", self.describe_tried()),
            None => format!("the flows hold at {shard}{}{others}{limit}", self.describe_tried()),
        };
        format!("{}: {reason}", self.checks.conclusion().label())
    }

    /// Puts the check of the cells before those of the runs. `reason` says why cells may not have been tried.
    pub fn conclude(&mut self, reason: &str) {
        self.group();
        self.fixed = self.fixed();
        let is_open = |(row, _, cell): &(&Row, Failure, &Cell)| {
            row.after.is_none() && (!cell.was_tried() || cell.outcome == Outcome::Error)
        };
        self.is_finished = self.obstacle.is_none() && self.cells().filter(is_open).count() <= self.left_to_other_shards;
        let of_runs = self.checks.iter().filter(|check| (check.kind, check.subject.as_str()) != CELLS).cloned();
        self.checks = std::iter::once(self.check_cells(reason)).chain(of_runs).collect();
        self.incomplete = self.checks.conclusion() == Conclusion::Incomplete;
    }

    /// Checks that no cell failed, and that each of the first round has a result.
    fn check_cells(&self, reason: &str) -> CheckRecord {
        let tried = self.describe_tried();
        let count = self.crash_points().count();
        let in_first_round =
            |outcome| self.cells().filter(|(row, _, cell)| row.after.is_none() && cell.outcome == outcome).count();
        let check = CheckRecord::held(CELLS.0, CELLS.1);
        let mut check = match self.obstacle.as_ref().map(|it| (it, format!("{}; no crash point was tried", it.summary)))
        {
            Some((obstacle, reason)) if obstacle.incomplete => check.not_checked(reason),
            Some((_, reason)) => check.failed(reason),
            None if let Some(reason) = self.describe_failures() => check.failed(reason),
            None if let Some(reason) = self.describe_inexact_cells() => check.not_checked(reason),
            None if in_first_round(Outcome::NotTried) > self.left_to_other_shards => {
                check.not_checked(format!("only {tried} were tried: {reason}"))
            }
            None if in_first_round(Outcome::NotReached) > 0 => check.not_checked(format!("only {tried} have a result")),
            None if count == 0 && self.has_only_checks && self.describe_checks().is_some() => check,
            None if count == 0 => check.not_checked(format!("no crash point matches {}", self.filter)),
            None if count == self.left_to_other_shards => {
                check.not_checked("no crash point was tried; use fewer shards")
            }
            None => check,
        };
        if self.count(Outcome::Error) > 0 || self.obstacle.as_ref().is_some_and(|obstacle| obstacle.is_error) {
            check.result = CheckResult::Error;
        }
        check
    }

    /// Counts the crash points and names the checks that have a new failure, if any has.
    fn describe_failures(&self) -> Option<String> {
        let failed: Vec<&Cell> =
            self.crash_points().map(|(.., cell)| cell).filter(|cell| cell.has_new_failure()).collect();
        let mut clauses = Vec::new();
        if !failed.is_empty() {
            let with_count = |outcome: Outcome| match failed.iter().filter(|cell| cell.outcome == outcome).count() {
                0 => None,
                count => Some(format!("{count} {}", outcome.label().to_uppercase())),
            };
            let outcomes: Vec<String> = Outcome::FAILURES.into_iter().filter_map(with_count).collect();
            let verb = if failed.len() == 1 { "fails" } else { "fail" };
            let rest = match self.crash_points().filter(|(.., cell)| !cell.was_tried()).count() {
                0 => String::new(),
                1 => ", and 1 was not tried".to_owned(),
                not_tried => format!(", and {not_tried} were not tried"),
            };
            clauses.push(format!("{} of {} {verb} ({}){rest}", failed.len(), self.describe_all(), outcomes.join(", ")));
        }
        for (check, cell) in self.failed_checks().filter(|(_, cell)| cell.has_new_failure()) {
            clauses.push(format!("the check {} fails ({})", check.slug(), cell.label()));
        }
        if clauses.is_empty() { None } else { Some(clauses.join("; ")) }
    }

    /// Says which permissions could hide a new bug, if a cell depends on one.
    fn describe_inexact_cells(&self) -> Option<String> {
        let cells: Vec<&Cell> = self.cells().map(|(.., cell)| cell).filter(|cell| cell.is_inexact()).collect();
        if cells.is_empty() {
            return None;
        }
        let violations = cells.iter().flat_map(|cell| cell.trials()).flat_map(|trial| &trial.violations);
        let permissions: BTreeSet<String> = violations.flat_map(|it| &it.inexact).map(Inexact::describe).collect();
        let place = match self.crash_points().filter(|(.., cell)| cell.is_inexact()).count() {
            0 => "in a check without a fault".to_owned(),
            count => format!("at {count} of {}", self.describe_all()),
        };
        Some(format!(
            "{} could hide a new bug {place}. If what happens there is intended, record it with `odradek accept`",
            Vec::from_iter(permissions).join(" and "),
        ))
    }

    /// Adds the cells of another shard of the same scenario and seed.
    ///
    /// # Errors
    /// The difference that shows that the tables are of two sweeps.
    pub fn merge(&mut self, other: Table) -> Result<(), &'static str> {
        if self.obstacle.is_some() || other.obstacle.is_some() {
            // A shard that never began this table hides no result, and its cells remain untried.
            let rank = |table: &Table| {
                table
                    .obstacle
                    .as_ref()
                    .map_or(1, |it| if it.incomplete && table.fingerprint.is_empty() { 0 } else { 2 })
            };
            if rank(&other) >= rank(self) {
                *self = other;
            }
            return Ok(());
        }
        // A file that only one shard has read cannot have changed the results of the other.
        let differs =
            |(path, hash)| self.files.get::<String>(path).is_some_and(|ours| ours != hash) && !is_listing(path);
        if other.files.iter().any(differs) {
            return Err("the programs' files differ");
        }
        let conflicts =
            |ours: Option<Key>, theirs: Option<Key>| ours.zip(theirs).is_some_and(|(ours, theirs)| ours != theirs);
        if conflicts(self.installed, other.installed) {
            return Err("the runtimes or libraries of the programs differ");
        }
        if self.fingerprint != other.fingerprint {
            return Err("the runs without faults differ, so the scenario, the build or the machine does");
        }
        if self.filter != other.filter {
            return Err("--service, --step or --failure differ");
        }
        if self.accepted != other.accepted {
            return Err("the accepted findings differ");
        }
        if conflicts(self.plan, other.plan) {
            return Err("the scenarios or the commits of Odradek differ");
        }
        (self.plan, self.installed) = (self.plan.or(other.plan), self.installed.or(other.installed));
        self.files.extend(other.files);
        for row in other.rows {
            match self.rows.iter_mut().find(|it| it.is_same(&row)) {
                Some(ours) => {
                    for (failure, cell) in row.cells {
                        if cell.outcome != Outcome::NotTried || !ours.cells.contains_key(&failure) {
                            ours.cells.insert(failure, cell);
                        }
                    }
                }
                None => self.rows.push(row),
            }
        }
        self.checks.extend(other.checks.iter().cloned());
        self.reused = self.reused.saturating_add(other.reused);
        let lists = [&mut self.not_tried, &mut self.recovery_steps, &mut self.warnings];
        for (ours, mut theirs) in lists.into_iter().zip([other.not_tried, other.recovery_steps, other.warnings]) {
            theirs.retain(|entry| !ours.contains(entry));
            ours.append(&mut theirs);
        }
        (self.runs, self.wall_seconds) =
            (self.runs.saturating_add(other.runs), self.wall_seconds.max(other.wall_seconds));
        Ok(())
    }
}
