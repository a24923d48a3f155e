//! Starts runs from the gallery and from the map, and plays them once they have opened.

mod gallery;

use std::path::{Path, PathBuf};

use crate::app::command::Command;
use crate::app::runs::ForkDialog;
use crate::app::start::gallery::GalleryState;
use crate::app::{App, lessons};
use crate::layout::format_time;
use crate::model::{At, Model};
use crate::panels::start::OpenVariant;
use crate::run::{Experiment, Job, QuickFault, Scenarios, WrittenFault, fork, fork_time, writable_runs_dir};

/// The time before an added fault from which a fork plays, in ns.
const LEAD_IN: u64 = 2_000_000_000;

/// The state of the gallery and of the runs that it started.
#[derive(Default)]
pub(crate) struct StartState {
    /// The playback that begins when the trace of the last job opens.
    pub(super) playback: Option<Playback>,
    /// The folder that the last job writes to, if the app chose it.
    pub(super) folder: Option<PathBuf>,
    /// The folder for runs, if it is not the default one.
    runs_dir: Option<PathBuf>,
    scenarios: Option<Scenarios>,
    gallery: Option<GalleryState>,
    /// The trace that was opened last, if it is one of several variants.
    variant: Option<(PathBuf, OpenVariant)>,
}

/// The point from which a new run plays.
#[derive(Clone, Copy)]
pub(super) enum Playback {
    FromStart,
    /// From shortly before the added fault, which begins at this time in ns.
    Fork(u64),
}

impl StartState {
    pub(super) fn has_shown_gallery(&self) -> bool {
        self.gallery.is_some()
    }
}

impl App {
    /// Overrides the folder to which runs are written.
    pub fn keep_runs_in(&mut self, folder: PathBuf) {
        self.start_state.runs_dir = Some(folder);
    }

    /// The scenarios of the program, which is started on the first call.
    fn scenarios(&mut self) -> Scenarios {
        let known = self.start_state.scenarios.take().filter(|scenarios| scenarios.program() == self.program);
        self.start_state.scenarios.insert(known.unwrap_or_else(|| Scenarios::fetch(self.program.clone()))).clone()
    }

    /// Runs a scenario, given by its file or its built-in name, and plays it.
    pub fn watch(&mut self, scenario: &str) {
        self.show_gallery();
        self.start_state.gallery.iter_mut().for_each(|gallery| gallery.pending = Some(scenario.to_owned()));
    }

    /// Chooses the folder of a job that is about to start, and the playback that follows it.
    pub(super) fn prepare_job(&mut self, job: &mut Job) {
        let runs_dir = self.start_state.runs_dir.clone();
        self.start_state.folder = job.write_below(|| runs_dir.unwrap_or_else(writable_runs_dir));
        self.start_state.playback = match &mut self.session {
            Some(session) if job.out.is_some() => {
                session.view.playing = false;
                fork_time(&session.model, session.view.focus.event).ok().map(Playback::Fork)
            }
            Some(session) if !session.view.preset.is_for_watching() => None,
            _ => job.wish.as_ref().map(|_| Playback::FromStart),
        };
    }

    /// Reruns the plan with `fault` at the focus.
    pub(super) fn inject(&mut self, fault: QuickFault) {
        self.fork_with(|model, now| with_fault(model, now, fault.to_toml(model, now)?));
    }

    /// Reruns the plan with a change.
    pub(super) fn try_experiment(&mut self, experiment: Experiment) {
        self.fork_with(|model, now| match experiment.to_fault() {
            Some(fault) => with_fault(model, now, fault),
            None => Ok((experiment.rerun(model)?, None)),
        });
    }

    /// Starts the job that `build` returns with its fault, if it adds one.
    fn fork_with(&mut self, build: impl FnOnce(&Model, usize) -> Result<(Job, Option<WrittenFault>), String>) {
        let second = self.beside.as_mut().and_then(|it| std::mem::take(&mut it.is_fault_target).then_some(&it.session));
        let is_second = second.is_some();
        let Some(session) = second.or(self.session.as_ref()) else { return };
        let (model, now) = (&session.model, session.view.focus.event);
        let has_programs = model.plan().is_some_and(plan::Plan::has_processes);
        let (job, fault) = match build(model, now) {
            Ok(forked) => forked,
            Err(problem) => return self.fail(problem),
        };
        self.failure = None;
        if is_second {
            // The second run becomes the one that the new fork is compared with.
            self.session = self.beside.take().map(|beside| beside.session);
            self.run(Command::CloseBeside);
        }
        if !has_programs {
            return self.start_run(job);
        }
        // The dialog names the programs before they start.
        let (kind, text) = fault.map(|fault| (fault.kind.name(), fault.text)).unwrap_or_default();
        self.session.iter_mut().for_each(|session| session.view.playing = false);
        self.dialogs().fork = Some(ForkDialog { kind, text, problem: None });
    }

    /// Called after a loaded trace has been shown.
    pub(super) fn on_trace_opened(&mut self, is_beside: bool) {
        let first_file = self.session.as_ref().and_then(|session| session.file.clone());
        if !is_beside {
            // A fork of the former trace has nothing to be compared with.
            self.running.take_if(|running| running.job.out.is_some());
            let with_variant = |file: PathBuf| Some((file.clone(), OpenVariant::of(&file, || self.scenarios())?));
            self.start_state.variant = first_file.clone().and_then(with_variant);
        }
        let opened = if is_beside { self.beside.as_ref().and_then(|it| it.session.file.clone()) } else { first_file };
        let is_from_job = |folder: &Path| opened.as_ref().is_some_and(|file| file.starts_with(folder));
        if self.running.is_some() || !self.start_state.folder.as_deref().is_some_and(is_from_job) {
            return;
        }
        match self.start_state.playback.take() {
            Some(Playback::FromStart) => self.play_from_start(),
            Some(Playback::Fork(at)) => self.play_fork(at),
            None => {}
        }
    }

    /// Plays both runs from shortly before `at` (ns), where they begin to differ.
    pub(super) fn play_fork(&mut self, at: u64) {
        let Some(session) = &mut self.session else { return };
        let is_postponed = session.model.at(session.view.focus.event) < at;
        session.view.playing = false;
        self.run(Command::GoTo(At::Time(at.saturating_sub(LEAD_IN))));
        self.run(Command::Play);
        self.session.iter_mut().for_each(|session| lessons::pause_after_experiment(&mut session.view, at));
        if let Some(session) = self.session.as_mut().filter(|_| is_postponed) {
            session.view.notice =
                Some(format!("The warm-up has no faults, so this one begins at {}.", format_time(at)));
        }
    }

    /// Starts a run that waited for its variants, and gives the toolbar those of the open run.
    pub(super) fn poll_start(&mut self, context: &egui::Context) {
        self.poll_gallery(context);
        let file = self.session.as_ref().and_then(|session| session.file.as_ref());
        let variant = self.start_state.variant.as_ref().filter(|(trace, _)| Some(trace) == file);
        OpenVariant::publish(context, variant.map(|(_, variant)| variant));
    }
}

fn with_fault(model: &Model, now: usize, fault: WrittenFault) -> Result<(Job, Option<WrittenFault>), String> {
    Ok((fork(model, now, &fault.text)?, Some(fault)))
}
