//! Defines the result of one scenario and seed: its steps by failures.

use std::collections::BTreeMap;
use std::path::PathBuf;

use outcome::{CheckKind, CheckRecord, CheckResult, Checks, Conclusion};
use serde::{Deserialize, Serialize};

use super::{Failure, Outcome};
use crate::Key;
use crate::programs::{Hashes, is_listing};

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
    /// Whether no check failed, and a required one was not made.
    #[serde(default)]
    pub incomplete: bool,
    /// The worst result of each check, from which the verdict follows.
    #[serde(default)]
    pub checks: Checks,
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
    /// For a step of a recovery, the earlier failure that leads to it.
    pub after: Option<String>,
    /// A failure that does not apply to the step has no cell.
    pub cells: BTreeMap<Failure, Cell>,
}

/// The worst outcome of one failure at one step, over the loads.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Cell {
    pub outcome: Outcome,
    /// `None` if the scenario permits the outcome.
    pub failed: Option<FailedTrial>,
    /// The check that an incomplete trial did not make.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FailedTrial {
    pub load: Load,
    pub signature: String,
    pub summary: String,
    /// The number of the violation in its run, from 1.
    pub violation: Option<usize>,
    /// The known mistake that the trial proves.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mistake: Option<trace::Mistake>,
    /// The folder of the run.
    pub directory: PathBuf,
    /// Whether the trial has a second instance of the service, which the scenario lacks.
    #[serde(default)]
    pub adds_instance: bool,
}

/// The inputs that a service has when a failure hits it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Load {
    Single,
    Backlog,
    /// A backlog that no input follows, so that nothing repairs the state before the checks of servers.
    LastBacklog,
}

/// The value of [`Table::scenario`].
pub fn name_of(scenario: &str, variant: Option<&str>) -> String {
    variant.map_or(scenario.to_owned(), |variant| format!("{scenario}/{variant}"))
}

impl Cell {
    pub const NOT_TRIED: Cell = Cell { outcome: Outcome::NotTried, failed: None, reason: None };

    /// The outcome, in upper case if the trial failed.
    pub fn label(&self) -> String {
        if self.failed.is_some() { self.outcome.label().to_uppercase() } else { self.outcome.label().into() }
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
    /// The step, with its number if the same step came before for the same input.
    pub fn name(&self) -> String {
        if self.position == 0 { self.step.clone() } else { format!("{} #{}", self.step, self.position + 1) }
    }

    pub fn is_same(&self, other: &Row) -> bool {
        (&self.service, &self.step, self.position, &self.after)
            == (&other.service, &other.step, other.position, &other.after)
    }

    /// Describes the trial of one cell.
    pub fn describe(&self, failure: Failure) -> String {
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

    pub fn count(&self, outcome: Outcome) -> usize {
        self.cells().filter(|(.., cell)| cell.outcome == outcome).count()
    }

    /// Counts the cells that have a result, as in `6 of 12 crash points`.
    pub fn describe_tried(&self) -> String {
        let (tried, all) = (self.cells().filter(|(.., cell)| cell.was_tried()).count(), self.cells().count());
        let noun = if self.filter.is_empty() { "crash point" } else { "selected crash point" };
        let total = figures::text::counted(all as u64, noun);
        if tried < all { format!("{tried} of {total}") } else { total }
    }

    /// Puts the check of the cells before those of the runs. `reason` says why cells may not have been tried.
    pub fn conclude(&mut self, reason: &str) {
        let of_runs = self.checks.iter().filter(|check| (check.kind, check.subject.as_str()) != CELLS).cloned();
        self.checks = std::iter::once(self.check_cells(reason)).chain(of_runs).collect();
        self.incomplete = self.checks.conclusion() == Conclusion::Incomplete;
    }

    /// Checks that no cell failed, and that each of the first round has a result.
    fn check_cells(&self, reason: &str) -> CheckRecord {
        let failed = |outcome: Outcome| {
            let count = self.cells().filter(|(.., cell)| cell.outcome == outcome && cell.failed.is_some()).count();
            (count > 0).then(|| format!("{count} {}", outcome.label()))
        };
        let failures = Outcome::FAILURES.map(failed);
        let (failures, tried) = (failures.into_iter().flatten().collect::<Vec<_>>().join(", "), self.describe_tried());
        let in_first_round =
            |outcome| self.cells().filter(|(row, _, cell)| row.after.is_none() && cell.outcome == outcome).count();
        let check = CheckRecord::held(CELLS.0, CELLS.1);
        let mut check = match self.obstacle.as_ref().map(|it| (it, format!("{}; no crash point was tried", it.summary)))
        {
            Some((obstacle, reason)) if obstacle.incomplete => check.not_checked(reason),
            Some((_, reason)) => check.failed(reason),
            None if !failures.is_empty() => check.failed(format!("{failures}, at {tried}")),
            None if in_first_round(Outcome::NotTried) > self.left_to_other_shards => {
                check.not_checked(format!("only {tried} were tried: {reason}"))
            }
            None if in_first_round(Outcome::NotReached) > 0 => check.not_checked(format!("only {tried} have a result")),
            None if self.cells().count() == 0 => check.not_checked(format!("no crash point matches {}", self.filter)),
            None if self.cells().count() == self.left_to_other_shards => {
                check.not_checked("no crash point was tried; use fewer shards")
            }
            None => check,
        };
        if self.count(Outcome::Error) > 0 || self.obstacle.as_ref().is_some_and(|obstacle| obstacle.is_error) {
            check.result = CheckResult::Error;
        }
        check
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
