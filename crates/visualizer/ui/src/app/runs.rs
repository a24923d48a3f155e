//! Starts runs from the app: holds the state of their dialogs, and handles finished jobs.

use std::path::{Path, PathBuf};

use scenario::FaultType;
use trace::{Name, Partition};

use crate::app::App;
use crate::model::Likelihood;
use crate::run::{Job, RunOptions, Running, Scenarios, fault_template, variants};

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
    /// Whether one of the cached variants is the default.
    pub(crate) has_default_variant: bool,
}

impl RunDialog {
    /// The variants of the typed scenario.
    pub fn variants(&mut self) -> &[String] {
        if self.variants.0 != self.wish.scenario {
            self.variants = (self.wish.scenario.clone(), variants(&self.wish.scenario));
            self.has_default_variant = crate::run::has_default_variant(&self.wish.scenario);
        }
        &self.variants.1
    }
}

/// The state of the dialog that reruns the plan with an extra fault.
pub struct ForkDialog {
    /// The name of the fault kind chosen last.
    pub kind: &'static str,
    /// The fault in the TOML of a scenario.
    pub text: String,
    /// The error from validating `text`.
    pub problem: Option<String>,
}

impl ForkDialog {
    /// Prefills the dialog with a crash of the selected node.
    pub fn new(node: Option<Name>, partition: Option<Partition>) -> ForkDialog {
        let crash = FaultType::Crash.form();
        ForkDialog { kind: crash.name, text: fault_template(crash, node, partition), problem: None }
    }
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
    pub(super) fn start_run(&mut self, job: Job) {
        if let Some(options) = &job.wish {
            self.last_options = options.clone();
        }
        match Running::start(&self.program, job) {
            Ok(running) => self.running = Some(running),
            Err(problem) => self.open_run_dialog(Some(problem)),
        }
    }

    /// Polls the current job, and opens its result when it has finished.
    pub(super) fn poll_job(&mut self, context: &egui::Context) {
        let Some(running) = &mut self.running else { return };
        let Some(result) = running.poll() else {
            context.request_repaint_after(std::time::Duration::from_millis(100));
            return;
        };
        let Some(running) = self.running.take() else { return };
        let (job, ran) = (&running.job, &running.ran);
        if let Some(trace) = &job.about {
            match (result, &running.answer) {
                (Ok(()), Some(answer)) => self.save_likelihood(trace, answer),
                (Ok(()), None) => {}
                (Err(problem), _) => self.failure = Some(problem),
            }
            return;
        }
        match (result, &job.sweep) {
            (Err(problem), _) if job.out.is_some() => self.failure = Some(problem),
            (Err(problem), _) => self.open_run_dialog(Some(problem)),
            (Ok(()), Some(_)) => match ran.iter().find(|run| run.verdict != "pass") {
                Some(failed) => {
                    let variant = failed.variant.clone().unwrap_or_default();
                    let options = job.wish.clone().unwrap_or_default();
                    let single_run = RunOptions { seeds: failed.seed.to_string(), variant, ..options }.job();
                    single_run.into_iter().for_each(|job| self.start_run(job));
                }
                None => self.open_run_dialog(Some(format!("All {} runs of {} pass.", ran.len(), job.title))),
            },
            (Ok(()), None) => {
                let folders: Vec<PathBuf> = ran.iter().map(crate::run::FinishedRun::folder).collect();
                match (&job.out, folders.as_slice()) {
                    (Some(fork), _) => self.load(fork, self.session.is_some()),
                    (None, [first, second, ..]) => self.open_both(first, second),
                    (None, folders) => folders.iter().for_each(|folder| self.open(folder)),
                }
            }
        }
    }
}
