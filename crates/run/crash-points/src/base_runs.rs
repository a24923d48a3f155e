//! Runs a scenario without faults to record its steps, and finds the reasons why trials would prove nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::time::Instant;

use outcome::{CheckKind, CheckRecord, Conclusion};
use plan::{Duration, Plan, Reference, Signature};
use results::crash_points::{Cell, FailedTrial, Failure, InputCheck, Load, Obstacle, Outcome, Row};
use runner::error::CliError;
use runner::programs::CAUSES_OF_DIFFERENCE;
use runner::programs::files::{self, Hashes};
use runner::progress::BatchProgress;
use runner::warnings::AllWarnings;
use runner::{Reached, Report, Worker, resume};
use steps::Role as StepRole;

use crate::base_run::BaseRun;
use crate::cost::Cost;
use crate::explore::{Executor, Search};
use crate::faults::is_delivery;
use crate::plans;
use crate::runs::Run;

const INPUTS_BEFORE_RESTART: usize = 4;

/// The runs whose steps the trials hit.
pub struct BaseRuns {
    /// The scenario without faults, with each load.
    pub as_written: Vec<BaseRun>,
    /// For each service that has one instance and also works with two, the runs with two.
    pub with_second_instance: BTreeMap<String, Vec<BaseRun>>,
    /// For each service that reads from a broker, a run in which it restarts.
    pub with_restart: BTreeMap<String, BaseRun>,
    pub cost: Cost,
    /// The project's files that each service has read.
    pub files: BTreeMap<String, Hashes>,
    /// The files of runtimes and libraries that the programs have read.
    pub installed: Hashes,
}

impl BaseRuns {
    /// The roles of a service's steps without faults.
    fn roles_of(&self, service: &str) -> Vec<StepRole> {
        let kinds = self.as_written.iter().flat_map(|base_run| &base_run.steps);
        kinds.filter(|kind| kind.service == service).map(|kind| kind.role).collect()
    }
}

/// The result of the runs of a row that has no fault at a step.
#[derive(Clone, Copy, PartialEq, Eq)]
enum WholeRun {
    Passed,
    /// A run has failed only by accepted findings.
    Known,
    Incomplete,
    Failed,
}

impl Search<'_> {
    /// Runs the plans without faults. Returns `None` if the table has an obstacle instead, or a signal has arrived.
    pub(super) fn record(&mut self, executor: &mut Executor<'_>) -> Result<Option<BaseRuns>, CliError> {
        self.record_plan(executor, plans::without_faults(&self.runs.plan))
    }

    fn record_plan(&mut self, executor: &mut Executor<'_>, single: Plan) -> Result<Option<BaseRuns>, CliError> {
        let mut jobs = with_loads(single.clone());
        // The cache repeats a sample of its runs from the start, which is enough for a quick table.
        let is_repeated = !self.runs.options.filter.is_quick || executor.checkpoints.is_none();
        if is_repeated {
            // A second worker begins with the repeated run, since the others can then use the first one's checkpoints.
            jobs.insert(1, (single.clone(), Load::Single));
        }
        let Some(mut runs) = self.run_all(executor, &jobs, "no-fault")? else { return Ok(None) };
        let repeated = if is_repeated {
            jobs.remove(1);
            runs.remove(1).report
        } else {
            runs[0].report.clone()
        };
        let differences = only_differences(&runs);
        if differences.iter().any(|signature| !single.expect.allow.contains(signature)) {
            // Each trial would show the same differences, so they are the finding of one check.
            self.require_check(InputCheck::Races, &jobs, &runs);
            let gap = |signature| format!("{signature} under faults, since it is violated without any");
            self.table.not_tried.extend(differences.iter().map(gap));
            let mut allowing = single;
            allowing.expect.allow.extend(differences);
            return self.record_plan(executor, allowing);
        }
        let table = &mut self.table;
        table.fingerprint = runs[0].report.outcome.record.fingerprint.clone();
        table.files = runs[0].report.programs.as_ref().map(|it| it.summary.files.clone()).unwrap_or_default();
        if self.runs.options.shard.1 > 1 {
            table.plan = Some(resume::key_of_scenario(self.runs.plan.clone(), self.runs.variant));
            table.installed = runs[0].report.programs.as_ref().map(|it| files::key_of_contents(&it.installed));
        }
        table.checks.merge(&plans::left_out(&self.runs.plan, &single));
        runs.iter().for_each(|run| table.checks.merge(&run.report.outcome.record.checks));
        table.obstacle = find_obstacle(&jobs, &runs, &repeated);
        if table.obstacle.is_some() {
            return Ok(None);
        }
        crate::unreached::add(table, &single, &runs);
        if runs.len() == 1 {
            table.not_tried.push("a backlog: only programs produce the inputs".into());
        }
        let limits = single.expect.never.iter().filter(|condition| plans::limits_delay(condition));
        table
            .not_tried
            .extend(limits.map(|it| format!("never {it} under the faults that last long, such as `peer-down`")));
        let cost = Cost::of(&single, &repeated);
        let peers = repeated.programs.as_ref().map(|it| it.peers.clone()).unwrap_or_default();
        let (files, installed) = repeated.programs.map(|it| (it.files_by_service, it.installed)).unwrap_or_default();
        let (as_written, (with_second_instance, with_restart)) = (base_runs_of(jobs, runs), Default::default());
        let base_runs = BaseRuns { as_written, with_second_instance, with_restart, cost, files, installed };
        for service in self.selected_services().iter().filter(|service| base_runs.roles_of(service).is_empty()) {
            self.table.not_tried.push(format!("{service}: it made no step after warm-up"));
        }
        for (service, peer) in base_runs.as_written[0].peers_without_steps(&peers) {
            if self.runs.options.filter.has_service(service) && !base_runs.roles_of(service).is_empty() {
                self.table
                    .not_tried
                    .push(format!("{service}'s connection to {peer}: its traffic after warm-up has no step"));
            }
        }
        Ok(Some(base_runs))
    }

    fn selected_services(&self) -> Vec<String> {
        let services = self.runs.plan.programs().map(|program| program.service.clone());
        services.filter(|service| self.runs.options.filter.has_service(service)).collect()
    }

    /// Makes the recordings that only some failures need, if these are selected.
    pub(super) fn record_restarts_and_second_instances(
        &mut self,
        executor: &mut Executor<'_>,
        base_runs: &mut BaseRuns,
    ) -> Result<(), CliError> {
        let filter = &self.runs.options.filter;
        let is_needed =
            |uses: fn(Failure) -> bool| Failure::ALL.into_iter().any(|it| filter.has_failure(it) && uses(it));
        for service in self.selected_services() {
            let (single, roles) = (&base_runs.as_written[0], base_runs.roles_of(&service));
            if is_needed(Failure::applies_to_start) {
                let restart = self.record_restart(executor, single, &service)?;
                base_runs.with_restart.extend(restart.map(|it| (service.clone(), it)));
            }
            let is_single_instance = self.scenario.single_instances().contains(&service);
            if roles.is_empty() || is_single_instance || !is_needed(Failure::uses_second_instance) {
                continue;
            }
            let Some(plan) = plans::with_second_instance(&single.plan, &service) else { continue };
            if roles.contains(&StepRole::Sync) {
                let reason = "it keeps its state in files, which another instance would not have";
                self.table.not_tried.push(format!("a second instance of {service}: {reason}"));
            } else if let Some(passed) = self.record_two_instances(executor, plan, &service)? {
                base_runs.with_second_instance.insert(service, passed);
            }
        }
        Ok(())
    }

    /// Makes a run that has no fault, but other inputs, if the scenario asks for it and it is selected.
    pub(super) fn try_inputs(
        &mut self,
        executor: &mut Executor<'_>,
        base_runs: &BaseRuns,
        check: InputCheck,
    ) -> Result<(), CliError> {
        let filter = &self.runs.options.filter;
        if !filter.has_check(check) || self.table.failed_checks().any(|(failed, _)| failed == check) {
            return Ok(());
        }
        let base = &base_runs.as_written[0].plan;
        let plan = match check {
            InputCheck::OddInputs => plans::with_odd_inputs(base),
            InputCheck::ManyInputs => plans::with_many_inputs(base, &self.runs.plan),
            InputCheck::Races => plans::with_other_schedule(base),
        };
        let Some(plan) = plan else {
            if filter.check.contains(&check) && filter.earlier.is_empty() {
                let reason = format!("--check {} needs `{}` in [expect]", check.slug(), check.key());
                self.table.checks.add(CheckRecord::held(CheckKind::Sweep, check.subject()).not_checked(reason));
            }
            return Ok(());
        };
        let jobs = [(plan, Load::Single)];
        if let Some(runs) = self.run_all(executor, &jobs, check.slug())? {
            self.require_check(check, &jobs, &runs);
        }
        Ok(())
    }

    /// Gives the table the result of a check that stands beside it.
    fn require_check(&mut self, check: InputCheck, jobs: &[(Plan, Load)], runs: &[Run]) {
        let cell = (other_inputs_row(&self.runs.plan, check), Failure::Error);
        let problem = format!("the scenario does not pass with {}", check.subject());
        match self.require_pass(jobs, runs, cell, check.subject().to_owned(), &problem, None) {
            WholeRun::Passed => self.table.passed_checks.push(check),
            WholeRun::Failed => self.runs.options.limits.on_failure(),
            WholeRun::Known | WholeRun::Incomplete => {}
        }
    }

    /// Returns `None` unless the runs pass.
    fn record_two_instances(
        &mut self,
        executor: &mut Executor<'_>,
        plan: Plan,
        service: &str,
    ) -> Result<Option<Vec<BaseRun>>, CliError> {
        let jobs = with_loads(plan);
        let Some(runs) = self.run_all(executor, &jobs, &format!("no-fault-two-{service}"))? else { return Ok(None) };
        let row = whole_run(service, "two instances without a fault");
        let (problem, help) =
            (format!("two instances of {service} do not pass even without a fault"), row.single_instance_help());
        let subject = format!("two instances of {service}");
        match self.require_pass(&jobs, &runs, (row, Failure::Rebalance), subject.clone(), &problem, Some(&help)) {
            WholeRun::Passed => return Ok(Some(base_runs_of(jobs, runs))),
            WholeRun::Failed => self.runs.options.limits.on_failure(),
            WholeRun::Known => self.leave_out(&subject),
            WholeRun::Incomplete => {}
        }
        Ok(None)
    }

    /// Returns `None` for a service that reads from no broker, or whose run does not pass.
    fn record_restart(
        &mut self,
        executor: &mut Executor<'_>,
        base: &BaseRun,
        service: &str,
    ) -> Result<Option<BaseRun>, CliError> {
        let input = base.steps.iter().find(|kind| kind.service == service && is_delivery(&base.plan, kind));
        // The service has committed some inputs by then, and is between two.
        let Some(input) = input.and_then(|kind| kind.occurrences.iter().take(INPUTS_BEFORE_RESTART).next_back()) else {
            return Ok(None);
        };
        let at = Duration::from_millis(input.at_ns / 1_000_000).plus(plans::RESTART);
        let jobs = vec![(plans::with_restart(&base.plan, service, at), Load::Single)];
        let Some(runs) = self.run_all(executor, &jobs, &format!("restart-{service}"))? else { return Ok(None) };
        let problem = format!("{service} does not pass a restart between two inputs");
        let cell = (whole_run(service, "a restart between two inputs"), Failure::Sigterm);
        let help = "The steps of its start were not tried";
        let subject = format!("a restart of {service}");
        match self.require_pass(&jobs, &runs, cell, subject.clone(), &problem, Some(help)) {
            WholeRun::Passed => return Ok(base_runs_of(jobs, runs).pop()),
            WholeRun::Known => self.leave_out(&subject),
            WholeRun::Failed | WholeRun::Incomplete => {}
        }
        Ok(None)
    }

    fn leave_out(&mut self, subject: &str) {
        self.table.not_tried.push(format!("the crash points that need {subject}, which has a known finding"));
    }

    /// The first run that has not passed gives a check with its result, and if it has failed also a cell, so that it is a finding.
    /// Without `help`, such a finding stands alone.
    fn require_pass(
        &mut self,
        jobs: &[(Plan, Load)],
        runs: &[Run],
        (mut row, failure): (Row, Failure),
        subject: String,
        problem: &str,
        help: Option<&str>,
    ) -> WholeRun {
        let saved =
            jobs.iter().zip(runs).find_map(|((_, load), run)| Some((*load, &run.report, run.directory.as_ref()?)));
        let Some((load, runner::Report { outcome: sim::Outcome { record, .. }, explanation, .. }, directory)) = saved
        else {
            return WholeRun::Passed;
        };
        if record.conclusion() == Conclusion::Fail {
            let (outcome, mut cell) = (Outcome::of(record, &[]), Cell::default());
            let mut trial =
                FailedTrial::new(record, explanation.as_ref(), outcome, &row.service, load, directory.clone());
            trial.adds_instance = failure == Failure::Rebalance;
            cell.add_failure(outcome, trial);
            cell.apply(&row.cell_name(failure), &self.runs.accepted, &self.runs.plan.expect.allow);
            let is_known = !cell.has_new_failure();
            row.cells.insert(failure, cell);
            self.table.rows.push(row);
            if is_known {
                return WholeRun::Known;
            }
            if help.is_none() {
                return WholeRun::Failed;
            }
        }
        let cause = record.checks.decisive().expect("the run did not pass");
        let mut check = CheckRecord::held(CheckKind::Sweep, subject);
        check.result = cause.result;
        check.reason =
            format!("{problem}: {}. The run is in {}", cause.reason.trim_end_matches('.'), directory.display());
        check.reason.extend(help.map(|help| format!(". {help}")));
        self.table.checks.add(check);
        if record.conclusion() >= Conclusion::Fail { WholeRun::Failed } else { WholeRun::Incomplete }
    }

    /// Returns `None` if a signal has arrived.
    fn run_all(
        &mut self,
        executor: &mut Executor<'_>,
        jobs: &[(Plan, Load)],
        name: &str,
    ) -> Result<Option<Vec<Run>>, CliError> {
        let (mut progress, started) = (BatchProgress::new("runs"), Instant::now());
        progress.start(&format!("{}: recording the steps", self.table.scenario), jobs.len() as u64);
        let (Executor { pool, checkpoints }, progress) = (executor, Mutex::new(progress));
        let progress = || progress.lock().expect("the lock is not poisoned");
        let run = |worker: &mut Worker, (index, (plan, load)): &(usize, &(Plan, Load))| {
            let label = match (load, index) {
                (Load::Backlog, _) => "-backlog",
                (Load::LastBacklog, _) => "-last-backlog",
                (Load::Single, 0) => "",
                (Load::Single, _) => "-again",
            };
            // With the cache, a repeated run would be compared with its own tape.
            let checkpoints = checkpoints.filter(|_| *load != Load::Single || *index == 0);
            let on_progress = &mut |reached: Reached| progress().show(reached.starting);
            self.runs.run(worker, plan, &format!("{name}{label}"), checkpoints, None, on_progress)
        };
        let runs = pool.map(&jobs.iter().enumerate().collect::<Vec<_>>(), run, || progress().step());
        progress().finish();
        self.table.wall_seconds += started.elapsed().as_secs_f64();
        self.recording_seconds += runs.iter().flatten().map(|run| run.report.total_cpu_seconds).sum::<f64>();
        runs.iter().flatten().for_each(|run| self.warnings.merge(&AllWarnings::of(&run.report)));
        Ok(Some(runs?).filter(|runs| runs.len() == jobs.len()))
    }
}

/// The signatures of the runs that have not passed, if all are differences from the undisturbed run.
fn only_differences(runs: &[Run]) -> BTreeSet<String> {
    let mut signatures = BTreeSet::new();
    for Run { report, .. } in runs.iter().filter(|run| run.directory.is_some()) {
        let record = &report.outcome.record;
        let own: Vec<&String> = record.violations.iter().filter(|it| !it.expected).map(|it| &it.signature).collect();
        let is_difference = |signature: &&String| Signature(signature).begins_with(Reference::SIGNATURE);
        if record.conclusion() != Conclusion::Fail || own.is_empty() || !own.iter().all(is_difference) {
            return BTreeSet::new();
        }
        signatures.extend(own.into_iter().cloned());
    }
    signatures
}

/// The row of a check that has failed.
pub(crate) fn other_inputs_row(plan: &Plan, check: InputCheck) -> Row {
    let program = plan.programs().next().expect("crash points need a program");
    whole_run(&program.service, &check.step())
}

fn whole_run(service: &str, description: &str) -> Row {
    let (service, step) = (service.to_owned(), description.to_owned());
    Row {
        service,
        step,
        position: 0,
        repeats: 0,
        follows: None,
        after: None,
        is_whole_run: true,
        cells: BTreeMap::new(),
    }
}

fn with_loads(plan: Plan) -> Vec<(Plan, Load)> {
    let backlog = plans::with_backlog(&plan).map(|plan| (plan, Load::Backlog));
    let last = backlog.as_ref().and_then(|(plan, _)| plans::with_last_backlog(plan)).map(|it| (it, Load::LastBacklog));
    std::iter::once((plan, Load::Single)).chain(backlog).chain(last).collect()
}

fn base_runs_of(jobs: Vec<(Plan, Load)>, runs: Vec<Run>) -> Vec<BaseRun> {
    let base_run = |((plan, load), Run { report, .. })| BaseRun {
        plan,
        load,
        steps: report.programs.map(|it| it.steps).unwrap_or_default(),
        flows: report.outcome.record.flows,
    };
    jobs.into_iter().zip(runs).map(base_run).collect()
}

/// Finds the reason why trials would prove nothing. `repeated` is a second run of the first plan.
fn find_obstacle(jobs: &[(Plan, Load)], runs: &[Run], repeated: &Report) -> Option<Obstacle> {
    if let Some(((_, load), Run { report, directory })) = jobs.iter().zip(runs).find(|(_, run)| run.directory.is_some())
    {
        let backlog = if *load != Load::Single { ", when inputs arrive in a burst" } else { "" };
        let result = if report.outcome.record.incomplete { "is incomplete" } else { "fails" };
        let output = report.programs.iter().flat_map(|it| it.summary.last_lines.clone());
        let details = output.chain(report.outcome.record.reason.lines().map(str::to_owned)).collect();
        let summary = format!("the scenario {result} without any fault{backlog}");
        return Some(Obstacle {
            directory: directory.clone(),
            ..Obstacle::new(report.outcome.record.conclusion(), &summary, details)
        });
    }
    if runs[0].report.outcome.record.fingerprint != repeated.outcome.record.fingerprint {
        let summary = "two runs without faults differ, so a trial would not reach its step again";
        return Some(Obstacle::new(
            Conclusion::Fail,
            summary,
            CAUSES_OF_DIFFERENCE.lines().map(str::to_owned).collect(),
        ));
    }
    let has_steps = runs.iter().flat_map(|run| &run.report.programs).any(|programs| !programs.steps.is_empty());
    let help = "steps count from the start of chaos; shorten `warmup`, or let the inputs continue".to_owned();
    (!has_steps).then(|| Obstacle::new(Conclusion::Incomplete, "no program made a step after warm-up", vec![help]))
}
