//! Starts runs from the app: holds the state of their dialogs, and handles finished jobs.

use std::path::{Path, PathBuf};

use plan::Plan;
use trace::Name;

use crate::app::App;
use crate::app::focus::Focus;
use crate::model::{Likelihood, Model};
use crate::run::{FinishedRun, Job, RunOptions, Running, Scenarios, Targets, fork_time, variants};

/// The state of the dialog that starts a run.
#[derive(Default)]
pub struct RunDialog {
    /// The values of the dialog's fields.
    pub wish: RunOptions,
    /// The scenarios that `odradek scenarios` lists.
    pub scenarios: Scenarios,
    /// The result of the last job if it left no trace: an error, or that all seeds passed.
    pub answer: Option<String>,
    /// Whether the dialog was just opened, so that its first field takes keyboard focus.
    pub opened: bool,
    /// The cached variant names, keyed by the scenario's file.
    variants: (String, Vec<String>),
}

impl RunDialog {
    /// The variants of the typed scenario, if it is a file.
    pub fn variants(&mut self) -> &[String] {
        if self.variants.0 != self.wish.scenario {
            self.variants = (self.wish.scenario.clone(), variants(&self.wish.scenario));
        }
        &self.variants.1
    }
}

/// The names for the example of a fault. A running broker replaces a target that is down, which no fault would hit.
pub(crate) fn fault_targets(focus: Focus, model: &Model, plan: &Plan) -> Targets {
    let state = model.state_at(fork_time(model, focus.event).map_or(focus.event, |at| model.index_at(at)));
    let is_up = |node: &Name| state.nodes.get(node).is_some_and(|node| node.up);
    let queue_leader = || state.queue(focus.queue?.as_str())?.leader;
    let partition_leader = || state.partitions.get(&focus.partition?)?.leader.map(trace::broker_name);
    let target = match focus.node.or_else(queue_leader).or_else(partition_leader).filter(is_up) {
        Some(_) => focus.fault_target(),
        None => state.nodes.keys().copied().find(|node| trace::broker_id(*node).is_some() && is_up(node)),
    };
    Targets::of(plan, target, focus.partition)
}

impl App {
    /// Opens the run dialog with the last options, and shows `message` in it.
    pub(super) fn open_run_dialog(&mut self, message: Option<String>) {
        let scenarios = Scenarios::fetch(self.program.clone());
        let dialog = RunDialog {
            wish: self.last_options.clone(),
            scenarios,
            answer: message,
            opened: true,
            ..RunDialog::default()
        };
        self.dialogs().run = Some(dialog);
    }

    /// Runs `odradek likelihood` for the focused violation of the open run, or else for its main one.
    pub(super) fn start_likelihood(&mut self) {
        let Some(session) = &mut self.session else { return };
        let folder = session.file.as_deref().and_then(Path::parent).filter(|folder| folder.join("plan.toml").is_file());
        let (Some(trace), Some(folder)) = (&session.file, folder) else {
            session.view.notice = Some("This needs a run that was opened from its folder, with its plan.".into());
            return;
        };
        let violations = &session.model.outline().violations;
        if violations.is_empty() {
            session.view.notice = Some("This run did not fail.".into());
            return;
        }
        let mut arguments = vec!["likelihood".to_owned(), folder.display().to_string(), "--json".to_owned()];
        let focus = session.view.focus.event;
        if let Some(item) = violations.iter().find(|item| item.index == focus || item.commits == Some(focus)) {
            arguments.extend(["--signature".to_owned(), item.signature.to_string()]);
        }
        let title = format!("{} with other chances from each instant on", session.name());
        let about = Some(trace.clone());
        self.start_run(Job { title, arguments, about, ..Job::default() });
    }

    /// Saves the output of `odradek likelihood`, and shows it if its trace is still open.
    fn save_likelihood(&mut self, trace: &Path, output: &str) {
        if let Err(problem) = Likelihood::keep(trace, output) {
            self.failure = Some(format!("It is not kept: {problem}"));
        }
        if let Some(session) = self.session.as_mut().filter(|session| session.file.as_deref() == Some(trace)) {
            session.likelihood = Likelihood::read(output);
        }
    }

    /// Starts a job, replacing the current one.
    pub(super) fn start_run(&mut self, mut job: Job) {
        self.prepare_job(&mut job);
        match Running::start(&self.program, job.clone()) {
            Ok(running) => self.running = Some(running),
            Err(problem) => self.report_problem(&job, problem),
        }
    }

    /// Shows why a job left no trace: in the run dialog with the job's options, or for a fork above the panels.
    fn report_problem(&mut self, job: &Job, problem: String) {
        if job.out.is_some() || job.about.is_some() {
            self.failure = Some(problem);
            return;
        }
        self.last_options = job.wish.clone().unwrap_or_default();
        self.open_run_dialog(Some(problem));
    }

    /// Polls the current job, and opens its result when it has finished.
    pub(super) fn poll_job(&mut self, context: &egui::Context) {
        self.poll_start(context);
        self.poll_test(context);
        let Some(running) = &mut self.running else { return };
        let Some(result) = running.poll() else {
            context.request_repaint_after(std::time::Duration::from_millis(100));
            return;
        };
        let Some(running) = self.running.take() else { return };
        let (job, ran) = (&running.job, &running.ran);
        match (result, &job.about, &job.out) {
            (Err(problem), ..) => self.report_problem(job, problem),
            (Ok(()), Some(trace), _) => running.answer.iter().for_each(|answer| self.save_likelihood(trace, answer)),
            (Ok(()), None, Some(fork)) => {
                self.leave_gallery();
                self.load(fork, self.session.is_some());
            }
            (Ok(()), None, None) if job.sweep.is_some() => self.on_sweep_finished(job, ran),
            (Ok(()), None, None) => match self.folders_of(ran).as_slice() {
                [first, second, ..] => self.open_both(first, second),
                // A run that a point of a sweep has started leads back to that sweep.
                [folder] if self.session.is_none() => self.load(folder, false),
                folders => folders.iter().for_each(|folder| self.open(folder)),
            },
        }
    }

    /// Runs the first failing seed again with a trace, or reports that all seeds pass.
    fn on_sweep_finished(&mut self, job: &Job, ran: &[FinishedRun]) {
        self.last_options = job.wish.clone().unwrap_or_default();
        let Some(failed) = ran.iter().find(|run| run.verdict != "pass") else {
            return self.open_run_dialog(Some(format!("All {} runs of {} pass.", ran.len(), job.title)));
        };
        let variant = failed.variant.clone().unwrap_or_default();
        let single_run = RunOptions { seeds: failed.seed.to_string(), variant, ..self.last_options.clone() }.job();
        single_run.into_iter().for_each(|job| self.start_run(job));
        // The run opens at its violation instead of playing.
        self.start_state.playback = None;
    }

    /// The directories of the finished runs. Several variants each have one below the job's folder.
    fn folders_of(&self, ran: &[FinishedRun]) -> Vec<PathBuf> {
        let folder_of = |run: &FinishedRun| match (&self.start_state.folder, &run.variant) {
            (Some(folder), Some(variant)) if ran.len() > 1 => folder.join(variant),
            (Some(folder), _) => folder.clone(),
            (None, _) => run.folder(),
        };
        ran.iter().map(folder_of).collect()
    }
}
